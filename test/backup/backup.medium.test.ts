/** Tests BACKUP and RESTORE: a full restore, point-in-time recovery, and errors that leave nothing restored. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import { DirectoryTarget } from '../../backup/directory-target.ts';
import { verifyTarget } from '../../backup/verify.ts';
import { type Disk, MemoryDisk } from '../../base/index.ts';
import { type BackedServer, openBackedServer, refusal, run, untilShipped } from './backed-server.ts';

const [OLD, NEW] = ['11111111-2222-4333-8444-555555555555', '99999999-2222-4333-8444-555555555555'];

/** Returns corrupted versions of a file, each with the expected error message. */
function harmedForms(bytes: Buffer, isRecord: boolean): readonly (readonly [Buffer, RegExp])[] {
  if (isRecord) {
    const json = bytes.toString().replace(/\n[0-9a-f]{8}\n$/, '');
    const newer = json.replace(/"format": \d+/, '"format": 2');
    const signed = Buffer.from(`${newer}\n${crc32(newer).toString(16).padStart(8, '0')}\n`);
    return [
      [signed, /has format 2, and this version of Shoal reads 1/],
      [Buffer.from(newer), /manifest.json is damaged/],
    ];
  }
  const changed = Buffer.from(bytes);
  changed[bytes.length >> 1]! ^= 1;
  return [
    [changed, /does not match its checksum/],
    [bytes.subarray(0, -40), /has \d+ bytes instead of|unexpected end of file/],
  ];
}

async function refusesHarmed(disk: Disk, fresh: BackedServer): Promise<void> {
  const [copy] = await disk.list('/backup/copies');
  for (const name of ['manifest.json', '000001.data']) {
    const path = `/backup/copies/${copy}/${name}`;
    const bytes = Buffer.from((await disk.readFile(path)) ?? []);
    for (const [contents, reason] of harmedForms(bytes, name.endsWith('.json'))) {
      await disk.replaceFile(path, contents);
      assert.match((await verifyTarget(new DirectoryTarget(disk, '/backup'))).faults.join(), reason);
      assert.match(await refusal(fresh, "RESTORE DATABASE * FROM 'local:///backup'"), reason);
      assert.deepEqual(await fresh.rows('SHOW DATABASES LIKE "shop"'), []);
    }
    await disk.replaceFile(path, bytes);
  }
}

const SCHEMA = [
  'CREATE DATABASE shop',
  'USE shop',
  'CREATE TABLE item (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20), UNIQUE KEY (name))',
  "INSERT INTO item (name) VALUES ('tea'), ('cake'), ('bun')",
  'DELETE FROM item WHERE id = 2',
  'CREATE VIEW names AS SELECT name FROM item',
  'CREATE TRIGGER loud BEFORE INSERT ON item FOR EACH ROW SET NEW.name = UPPER(NEW.name)',
  'CREATE GLOBAL BINDING USING SELECT name FROM item USE INDEX ()',
  'CREATE RESOURCE GROUP reports RU_PER_SEC = 2000',
];
const LATER = [
  "INSERT INTO item (name) VALUES ('milk')",
  'CREATE TABLE sale (id INT PRIMARY KEY)',
  "CREATE USER anna IDENTIFIED BY 'secret'",
  'GRANT SELECT ON shop.* TO anna',
  'CREATE PLACEMENT POLICY wide FOLLOWERS = 4',
  'ALTER TABLE sale PLACEMENT POLICY = wide',
  'ALTER RESOURCE GROUP reports RU_PER_SEC = 3000',
  'DROP GLOBAL BINDING FOR SELECT name FROM item',
  'CREATE GLOBAL BINDING USING SELECT id FROM sale USE INDEX ()',
  'SET PERSIST wait_timeout = 77',
];
const MISTAKES = [
  'DROP TABLE item',
  'SET PERSIST wait_timeout = 88',
  'DROP RESOURCE GROUP reports',
  'CREATE PLACEMENT POLICY late FOLLOWERS = 2',
];
const CHECKS = [
  'CHECKSUM TABLE shop.item, shop.sale',
  'SHOW CREATE TABLE shop.item',
  'SELECT * FROM shop.names ORDER BY 1',
  'SHOW GRANTS FOR anna',
  'SHOW CREATE TABLE shop.sale',
  'SELECT policy_name, followers FROM information_schema.placement_policies',
  'SHOW GLOBAL BINDINGS',
  'SHOW CREATE RESOURCE GROUP reports',
  "SELECT authentication_string FROM mysql.user WHERE user = 'anna'",
  'SELECT @@GLOBAL.wait_timeout, @@GLOBAL.gtid_executed',
];

test('a full backup and the binlog after it restore a server to the moment before a mistake', async () => {
  const disk = new MemoryDisk();
  await using old = await openBackedServer(disk, OLD);
  await disk.makeDirectory('/letters');
  await disk.replaceFile('/letters/mine.txt', Buffer.from('dear'));
  for (const [statement, reason] of [
    ["BACKUP DATABASE * TO 'local:///letters'", /^8124 .*not empty and holds no backups \(mine.txt\)/],
    ["BACKUP DATABASE * TO 'gcs://bucket'", /gcs:\/\/ is not supported/],
    ["BACKUP DATABASE * TO 's3://shop/x?secret-access-key=hush&what=1'", /^8124 .*unknown parameter 'what'/],
    ["BACKUP DATABASE * TO TO 's3://shop/x?secret-access-key=hush'", /^1064 .*secret-access-key=xxxxxx'/],
    ["BACKUP DATABASE * TO 'here'", /is not an absolute path/],
    ["BACKUP DATABASE shop TO 'local:///b'", /^1049 /],
    ["RESTORE DATABASE * FROM 'local:///nothing'", /^8125 .*there is no backup/],
  ] as const)
    assert.match(await refusal(old, statement), reason);

  const shown = 'SELECT QUERY_SAMPLE_TEXT FROM performance_schema.events_statements_summary_by_digest';
  assert.doesNotMatch((await old.rows(shown)).join(), /hush/);

  await run(old, ...SCHEMA, "BACKUP LOGS TO 'local:///backup'");
  // The first file is needed only if it has a commit from after the log backup was started.
  await run(old, 'CREATE DATABASE scratch', 'DROP DATABASE scratch', 'FLUSH BINARY LOGS');
  await run(old, "BACKUP DATABASE * TO 'local:///backup'", ...LATER);
  const wanted: (readonly string[])[] = [];
  for (const sql of CHECKS) wanted.push(await old.rows(sql));
  const [moment = ''] = await old.rows('SELECT NOW(6)');
  await run(old, ...MISTAKES);
  await untilShipped(old);
  const { faults, logs } = await verifyTarget(new DirectoryTarget(disk, '/backup'));
  // The log is shipped from the point where shipping was started, although it had rotated before the first upload.
  assert.deepEqual([faults, logs.map(({ first }) => first)], [[], ['binlog.000001']]);
  assert.match(await refusal(old, "RESTORE DATABASE * FROM 'local:///backup'"), /not empty, it has a database, shop/);

  await using fresh = await openBackedServer(disk, NEW);
  await refusesHarmed(disk, fresh);
  const restore = "RESTORE DATABASE * FROM 'local:///backup' RESTORED_TS =";
  assert.match(await refusal(fresh, `${restore} '2099-01-01'`), /ends at .*: choose an earlier time, or 'end'/);
  await run(fresh, `${restore} '${moment}'`);
  for (const [i, sql] of CHECKS.entries()) assert.deepEqual(await fresh.rows(sql), wanted[i], sql);
  await run(fresh, "INSERT INTO shop.item (name) VALUES ('new')");
  assert.deepEqual(await fresh.rows('SELECT * FROM shop.item ORDER BY id'), ['1 tea', '3 bun', '4 MILK', '5 NEW']);
  assert.match(await refusal(fresh, "INSERT INTO shop.item (name) VALUES ('tea')"), /^1062 /);
  assert.deepEqual(await fresh.rows('CHECK TABLE shop.item'), ['shop.item check status OK']);
});

test('a point-in-time restore tolerates a missing binlog file only if all its commits precede the backup', async () => {
  const disk = new MemoryDisk();
  await using old = await openBackedServer(disk, OLD);
  await run(old, 'CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY)', "BACKUP LOGS TO 'local:///backup'");
  await run(old, "BACKUP DATABASE * TO 'local:///backup'", 'FLUSH BINARY LOGS');
  await untilShipped(old);
  await run(old, 'INSERT INTO d.t VALUES (1)', 'FLUSH BINARY LOGS', 'INSERT INTO d.t VALUES (2)');
  await untilShipped(old);
  const folder = `/backup/log/${await disk.list('/backup/log')}`;
  const restore = "RESTORE DATABASE * FROM 'local:///backup' RESTORED_TS = 'end'";
  await disk.remove(`${folder}/binlog.000001`);
  await using fresh = await openBackedServer(disk, NEW);
  await run(fresh, restore);
  assert.deepEqual(await fresh.rows('SELECT id FROM d.t'), ['1', '2']);

  await disk.remove(`${folder}/binlog.000002`);
  await using other = await openBackedServer(disk, NEW);
  assert.match(await refusal(other, restore), /binlog.000001 is missing/);
  assert.deepEqual(await other.rows('SHOW DATABASES LIKE "d"'), []);
});

test('a point-in-time restore replays FLASHBACK, and a restored cluster starts with no recoverable dropped tables', async () => {
  const disk = new MemoryDisk();
  await using old = await openBackedServer(disk, OLD);
  await run(old, "BACKUP LOGS TO 'local:///backup'", 'CREATE DATABASE d', 'CREATE TABLE d.t (id SERIAL, v INT)');
  await run(old, 'CREATE TRIGGER d.up BEFORE INSERT ON d.t FOR EACH ROW SET NEW.v = NEW.v + 1');
  await run(old, 'CREATE VIEW d.v AS SELECT v FROM d.t', 'INSERT INTO d.t (v) VALUES (1), (2)', 'DROP DATABASE d');
  await run(old, "BACKUP DATABASE * TO 'local:///backup'", 'FLASHBACK DATABASE d');
  await run(old, 'TRUNCATE d.t', 'FLASHBACK TABLE d.t');
  await untilShipped(old);
  await using early = await openBackedServer(disk, NEW);
  await run(early, "RESTORE DATABASE * FROM 'local:///backup' BACKUP_TS = 'newest'");
  assert.match(await refusal(early, 'FLASHBACK DATABASE d'), /^1105 /);
  await using late = await openBackedServer(disk, NEW);
  await run(late, "RESTORE DATABASE * FROM 'local:///backup' RESTORED_TS = 'end'", 'INSERT INTO d.t (v) VALUES (3)');
  assert.deepEqual(await late.rows('SELECT v FROM d.v ORDER BY v'), ['2', '3', '4']);
});

test('AUTO_RANDOM and SHARD_ROW_ID_BITS keep generating new ids after a restore from a full backup or the binlog', async () => {
  const disk = new MemoryDisk();
  await using old = await openBackedServer(disk, OLD);
  const fill = (name: string): string[] => [
    `CREATE TABLE d.${name} (id BIGINT PRIMARY KEY AUTO_RANDOM(3), v INT)`,
    `CREATE TABLE d.${name}_heap (v INT) SHARD_ROW_ID_BITS = 2`,
    ...insert(name),
  ];
  const insert = (name: string): string[] =>
    [name, `${name}_heap`].map((to) => `INSERT INTO d.${to} (v) VALUES (1), (2)`);
  await run(old, 'CREATE DATABASE d', "BACKUP LOGS TO 'local:///backup'", ...fill('copied'));
  await run(old, "BACKUP DATABASE * TO 'local:///backup'", ...fill('logged'));
  await untilShipped(old);
  await using fresh = await openBackedServer(disk, NEW);
  await run(fresh, "RESTORE DATABASE * FROM 'local:///backup' RESTORED_TS = 'end'");
  for (const name of ['copied', 'logged']) {
    await run(fresh, ...insert(name));
    assert.deepEqual(await fresh.rows(`SELECT COUNT(DISTINCT id & (1 << 60) - 1) FROM d.${name}`), ['4']);
    assert.deepEqual(await fresh.rows(`SELECT COUNT(*) FROM d.${name}_heap`), ['4']);
    assert.match((await fresh.rows(`SHOW CREATE TABLE d.${name}_heap`)).join(), /SHARD_ROW_ID_BITS=2/);
  }
});

test('a backup does not contain the password of a replication channel', async () => {
  const disk = new MemoryDisk();
  await using server = await openBackedServer(disk, OLD);
  await run(
    server,
    'CREATE DATABASE copied',
    "CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'source', SOURCE_PASSWORD = 'hush'",
    "BACKUP DATABASE * TO 'local:///backup' COMPRESSION_LEVEL = 0",
  );
  const folder = `/backup/copies/${(await disk.list('/backup/copies'))[0]}`;
  let contents = '';
  for (const name of await disk.list(folder)) contents += Buffer.from((await disk.readFile(`${folder}/${name}`)) ?? []);
  assert.deepEqual([contents.includes('copied'), contents.includes('hush')], [true, false]);
});

test('a restore keeps tagged GTIDs, and can stop at one', async () => {
  const disk = new MemoryDisk();
  await using old = await openBackedServer(disk, OLD);
  await run(
    old,
    'CREATE DATABASE d',
    'CREATE TABLE d.t (n INT)',
    "BACKUP LOGS TO 'local:///b'",
    "BACKUP DATABASE * TO 'local:///b'",
  );
  await run(old, "SET gtid_next = 'AUTOMATIC:job'", ...[1, 2, 3].map((n) => `INSERT INTO d.t VALUES (${n})`));
  await untilShipped(old);
  await using fresh = await openBackedServer(disk, NEW);
  await run(fresh, `RESTORE DATABASE * FROM 'local:///b' RESTORED_GTID = '${OLD}:job:2'`);
  assert.match((await fresh.rows('SELECT MAX(n), @@gtid_executed FROM d.t')).join(), /^2 .*:job:1-2/s);
});
