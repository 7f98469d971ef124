/** BACKUP and RESTORE of single databases and tables, into a server that is in use. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DirectoryTarget } from '../../backup/directory-target.ts';
import { manifestsIn } from '../../backup/layout.ts';
import { verifyTarget } from '../../backup/verify.ts';
import { MemoryDisk } from '../../base/index.ts';
import { type BackedServer, openBackedServer, refusal, run, untilShipped } from './backed-server.ts';

const [ONE, OTHER] = ['11111111-2222-4333-8444-555555555555', '99999999-2222-4333-8444-555555555555'];
const TARGET = "'local:///backups'";

const SHOP = [
  'CREATE DATABASE shop',
  'USE shop',
  'CREATE TABLE customer (id TINYINT PRIMARY KEY AUTO_INCREMENT, name VARCHAR(20), UNIQUE (name))',
  `CREATE TABLE orders (id INT PRIMARY KEY, customer TINYINT, note TEXT, FULLTEXT (note), CONSTRAINT positive CHECK (id > 0),
    FOREIGN KEY (customer) REFERENCES customer (id) ON DELETE CASCADE)`,
  'CREATE TABLE visit (day INT, at DATETIME, KEY (at)) TTL = at + INTERVAL 99 YEAR PARTITION BY HASH (day) PARTITIONS 3',
  'CREATE TRIGGER counted AFTER INSERT ON orders FOR EACH ROW INSERT INTO visit VALUES (NEW.id, 20200101)',
  'CREATE FUNCTION total() RETURNS INT READS SQL DATA RETURN (SELECT COUNT(*) FROM orders)',
  'CREATE PROCEDURE fixed() SELECT * FROM shop.orders',
  'CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO DELETE FROM visit',
  'CREATE VIEW names AS SELECT name, total() AS n FROM customer',
  "INSERT INTO customer (name) VALUES ('ann'), ('bob')",
  "INSERT INTO orders VALUES (1, 1, 'green tea'), (2, 2, 'black coffee'), (3, 2, NULL)",
  'CREATE DATABASE hr',
  "CREATE TABLE hr.salary SELECT 'confidential' AS amount",
];

/** The checksums of all tables of a database, after CHECK TABLE has compared them with their indexes. */
async function contents({ rows }: BackedServer, database: string): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const table of await rows(`SHOW FULL TABLES FROM ${database} WHERE Table_type <> 'VIEW'`)) {
    const name = `${database}.${table.split(' ')[0]}`;
    assert.deepEqual(await rows(`CHECK TABLE ${name}`), [`${name} check status OK`]);
    lines.push(...(await rows(`CHECKSUM TABLE ${name}`)).map((line) => line.slice(database.length + 1)));
  }
  return lines;
}

test('a database and tables are restored under other names, next to the originals', async () => {
  await using server = await openBackedServer(new MemoryDisk(), ONE);
  const { rows } = server;
  await run(server, ...SHOP, `BACKUP DATABASE * TO ${TARGET}`);
  const before = await contents(server, 'shop');
  await run(server, 'DELETE FROM customer WHERE id = 2');

  assert.match(await refusal(server, `RESTORE DATABASE shop FROM ${TARGET}`), /^1007 .*AS/);
  assert.match(await refusal(server, `RESTORE TABLE orders FROM ${TARGET}`), /^1050 .*AS/);
  assert.match(
    await refusal(server, `RESTORE TABLE typo FROM ${TARGET}`),
    /`shop`.`typo` is not in the backup taken at/,
  );
  assert.match(await refusal(server, `RESTORE TABLE orders AS a, visit AS a FROM ${TARGET}`), /^1066/);
  assert.match(await refusal(server, `RESTORE TABLE orders AS mysql.a FROM ${TARGET}`), /^1044/);

  await run(server, `RESTORE DATABASE shop AS old FROM ${TARGET}`);
  const warnings = (await rows('SHOW WARNINGS')).join('\n');
  assert.match(warnings, /procedure 'fixed' .* may still refer to the database 'shop'/);
  assert.match(warnings, /event 'nightly' is disabled/);
  assert.deepEqual(await contents(server, 'old'), before);
  assert.match((await rows('SHOW CREATE TABLE old.visit')).join(), /TTL_ENABLE='OFF'/);
  await run(server, "INSERT INTO old.customer (name) VALUES ('cy')", "INSERT INTO old.orders VALUES (4, 3, 'tea')");
  assert.deepEqual(await rows('SELECT * FROM old.names ORDER BY name'), ['ann 4', 'bob 4', 'cy 4']);
  assert.deepEqual(await rows("SELECT id FROM old.orders WHERE MATCH (note) AGAINST ('tea') ORDER BY id"), ['1', '4']);
  assert.deepEqual(await rows('SELECT COUNT(*) FROM old.visit UNION ALL SELECT COUNT(*) FROM visit'), ['4', '3']);

  await run(server, `RESTORE TABLE orders AS o, customer AS c, hr.salary AS extra.pay FROM ${TARGET}`);
  assert.match(
    (await rows('SHOW WARNINGS')).join('\n'),
    /constraint 'positive'[\s\S]*trigger 'counted' was not restored/,
  );
  await run(server, 'DELETE FROM c WHERE id = 1');
  assert.deepEqual(await rows('SELECT id FROM o UNION ALL SELECT id FROM orders'), ['2', '3', '1']);
  assert.deepEqual(await rows('SELECT * FROM extra.pay'), ['confidential']);
});

test('a partial backup has only the selected objects, and is never used as a full backup', async () => {
  const disk = new MemoryDisk();
  await using source = await openBackedServer(disk, ONE);
  await run(source, ...SHOP);
  assert.match(await refusal(source, `BACKUP DATABASE shop, typo TO ${TARGET}`), /^1049/);
  assert.match(await refusal(source, `BACKUP TABLE typo TO ${TARGET}`), /^1146/);
  const [first = ''] = await source.rows(`BACKUP DATABASE shop TO ${TARGET}`);
  const early = await contents(source, 'shop');
  await run(source, 'UPDATE orders SET note = 1', `BACKUP TABLE orders TO ${TARGET} LAST_BACKUP = 'newest'`);
  await run(source, 'UPDATE orders SET note = 2', `BACKUP DATABASE shop TO ${TARGET} LAST_BACKUP = 'newest'`);

  const target = new DirectoryTarget(disk, '/backups');
  const manifests = await manifestsIn(target);
  assert.deepEqual(
    manifests.map(({ base }) => base),
    [undefined, undefined, manifests[0]?.ts],
  );
  assert.deepEqual([await target.list('copies'), await target.list('increments')], [[], []]);
  assert.deepEqual((await verifyTarget(target)).faults, []);
  const data = await target.get(`partial/${manifests[0]?.ts}/000001.data`);
  assert.doesNotMatch(data?.toString('latin1') ?? 'salary', /salary|confidential|root.*authentication/);

  await using other = await openBackedServer(disk, OTHER);
  assert.match(
    await refusal(other, `RESTORE DATABASE * FROM ${TARGET}`),
    /no backup of all databases.*RESTORE DATABASE `shop`/,
  );
  assert.match(await refusal(other, `RESTORE DATABASE hr FROM ${TARGET}`), /no backup of DATABASE `hr`/);
  await run(other, `RESTORE DATABASE shop FROM ${TARGET}`, 'USE shop');
  assert.deepEqual(await contents(other, 'shop'), await contents(source, 'shop'));
  for (const object of ['TABLE shop.customer', 'TABLE shop.orders', 'VIEW shop.names', 'EVENT shop.nightly'])
    assert.deepEqual(await other.rows(`SHOW CREATE ${object}`), await source.rows(`SHOW CREATE ${object}`));
  await run(other, `RESTORE DATABASE shop AS early FROM ${TARGET} BACKUP_TS = '${first.split(' ')[2]}'`);
  assert.deepEqual(await contents(other, 'early'), early);
});

test('a restore that fails leaves neither a table nor rows', async () => {
  const disk = new MemoryDisk();
  await using server = await openBackedServer(disk, ONE);
  await run(server, 'CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY, v LONGTEXT)');
  await run(server, "INSERT INTO d.t VALUES (1, 'a'), (2, REPEAT('b', 1100000)), (3, REPEAT('c', 1100000))");
  await run(server, `BACKUP TABLE d.t TO ${TARGET}`, 'DROP TABLE d.t');
  const target = new DirectoryTarget(disk, '/backups');
  const name = `partial/${(await manifestsIn(target))[0]?.ts}/000001.data`;
  const bytes = Buffer.from((await target.get(name)) ?? []);
  await target.put(name, Buffer.from(bytes).fill(0, bytes.length - 100, bytes.length - 99));
  const keys = await server.countKeys('t');
  assert.match(await refusal(server, `RESTORE TABLE d.t FROM ${TARGET}`), /does not match its checksum/);
  assert.deepEqual([await server.rows('SHOW TABLES FROM d'), await server.countKeys('t')], [[], keys]);
  await target.put(name, bytes);
  await run(server, `RESTORE TABLE d.t FROM ${TARGET}`);
  assert.deepEqual(await server.rows('SELECT SUM(LENGTH(v)) FROM d.t'), ['2200001']);
});

for (const scope of ['DATABASE *', 'DATABASE shop']) {
  test(`tables are restored to a point in time from a backup of ${scope}`, async () => {
    await using server = await openBackedServer(new MemoryDisk(), ONE);
    const { rows } = server;
    await run(server, ...SHOP, `BACKUP LOGS TO ${TARGET}`, `BACKUP ${scope} TO ${TARGET}`);
    await run(
      server,
      "UPDATE hr.salary, customer SET amount = 'secret', name = UPPER(name)",
      'DELETE FROM customer WHERE id = 1',
      'ALTER TABLE hr.salary ADD bonus INT',
      'USE hr',
      'CREATE TABLE draft SELECT * FROM shop.orders',
      'ALTER TABLE draft ADD PRIMARY KEY (id), ADD price INT DEFAULT 5',
      'RENAME TABLE shop.orders TO shop.retired, draft TO shop.orders, salary TO pay',
      'USE shop',
      'CREATE VIEW nested AS SELECT * FROM names',
      ...["XA START 'a'", 'UPDATE orders SET price = 6', "XA END 'a'", "XA PREPARE 'a'", "XA ROLLBACK 'a'"],
      ...["XA START 'b'", 'UPDATE orders SET price = price + 2', "XA END 'b'", "XA PREPARE 'b'", "XA COMMIT 'b'"],
      ...['BEGIN', 'DELETE FROM visit WHERE day = 1', 'SAVEPOINT s', 'DELETE FROM visit', 'ROLLBACK TO s', 'COMMIT'],
      `RESTORE TABLE customer AS again FROM ${TARGET}`,
      "INSERT INTO again (name) VALUES ('dee')",
    );
    const expected = await contents(server, 'shop');
    const [executed = ''] = await rows('SELECT @@GLOBAL.gtid_executed');
    const until = `RESTORED_GTID = '${executed.replace(/:\d+-/, ':')}'`;
    await run(server, 'UPDATE orders SET price = 0', 'DROP TABLE hr.pay, orders');
    await untilShipped(server);

    assert.match(
      await refusal(server, `RESTORE TABLE orders FROM ${TARGET} RESTORED_TS = 'end'`),
      /is not in the backup at/,
    );
    assert.match(
      await refusal(server, `RESTORE TABLE orders FROM ${TARGET} RESTORED_GTID = '${ONE}:9999'`),
      /does not contain/,
    );
    await run(server, `RESTORE TABLE orders FROM ${TARGET} ${until}`);
    assert.deepEqual(await rows('SELECT id, price FROM orders'), ['2 7', '3 7']);
    await run(server, `RESTORE DATABASE shop AS old FROM ${TARGET} ${until}`);
    assert.deepEqual(await contents(server, 'old'), expected);
    assert.deepEqual(await rows('SELECT * FROM old.nested'), ['BOB 2']);
    assert.deepEqual(await rows('SHOW TABLES FROM hr'), []);
  });
}

test('global indexes refer to the new partitions of a table that is restored under another name', async () => {
  await using server = await openBackedServer(new MemoryDisk(), ONE);
  await run(server, 'CREATE DATABASE d', 'USE d');
  for (const [at, key] of ['(id)', '(s, id)', '(s) GLOBAL'].entries()) {
    await run(
      server,
      `CREATE TABLE t${at} (id INT, s VARCHAR(9), v INT, PRIMARY KEY ${key}, UNIQUE (v) GLOBAL, KEY (v DESC, s(1)) GLOBAL) PARTITION BY HASH (id) PARTITIONS 3`,
      // The partition ids are then no longer in ascending order.
      `ALTER TABLE t${at} TRUNCATE PARTITION p0`,
      `INSERT INTO t${at} VALUES (0, 'a', NULL), (1, 'ab', NULL), (2, 'ac', 7)`,
    );
  }
  await run(server, `BACKUP DATABASE d TO ${TARGET}`, `RESTORE DATABASE d AS e FROM ${TARGET}`);
  assert.deepEqual(await contents(server, 'e'), await contents(server, 'd'));
  assert.match(await refusal(server, "INSERT INTO e.t2 VALUES (3, 'x', 7)"), /^1062/);
});

test('a restore replays the removal of a large partition, which keeps the global indexes', async () => {
  await using server = await openBackedServer(new MemoryDisk(), ONE);
  await run(
    server,
    'CREATE DATABASE d',
    'CREATE TABLE d.t (id INT PRIMARY KEY GLOBAL, p INT) PARTITION BY HASH (p) PARTITIONS 2',
    `INSERT INTO d.t VALUES ${Array.from({ length: 1001 }, (_, i) => `(${i}, ${Math.sign(i)})`)}`,
    `BACKUP LOGS TO ${TARGET}`,
    `BACKUP DATABASE * TO ${TARGET}`,
  );
  const tableId = () => server.sql.session.session.planner.catalog.snapshot().table('d', 't')?.id;
  const before = tableId();
  await run(server, 'ALTER TABLE d.t TRUNCATE PARTITION p1', 'INSERT INTO d.t VALUES (7, 2)');
  assert.equal(tableId(), before);
  await untilShipped(server);
  await run(server, `RESTORE DATABASE d AS e FROM ${TARGET} RESTORED_TS = 'end'`, 'ADMIN CHECK TABLE e.t');
  assert.deepEqual(await server.rows('SELECT id FROM e.t ORDER BY id'), ['0', '7']);
});
