import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf, startSqlServer } from './sql-server.ts';

const PACKED = Buffer.from(Float32Array.of(1, 2).buffer);
const READER = { user: 'reader', database: 'd' };

async function definitionOf(connection: Connection, table = 't'): Promise<string> {
  return String((await rowsOf(connection, `SHOW CREATE TABLE ${table}`))[0]?.['Create Table']);
}

async function vectorOf(connection: Connection): Promise<unknown> {
  return (await rowsOf(connection, 'SELECT e FROM t'))[0]?.['e'];
}

describe('CDC mode', () => {
  let server: Awaited<ReturnType<typeof startSqlServer>>;
  let root: Connection;
  let reader: Connection;

  before(async () => {
    server = await startSqlServer();
    root = await server.connect({ multipleStatements: true });
    await root.query(`CREATE DATABASE d; USE d; CREATE USER reader, app;
      GRANT SELECT, RELOAD, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO reader, app; GRANT ALL ON d.* TO app;
      CREATE TABLE t (id INT PRIMARY KEY GLOBAL, day DATE NOT NULL, code INT UNIQUE GLOBAL, e VECTOR(2), VECTOR INDEX (e))
        COMMENT 'a\r\nb' TTL = day + INTERVAL 99 YEAR PARTITION BY KEY (day) PARTITIONS 2;
      INSERT INTO t VALUES (1, '2026-01-01', 1, '[1,2]')`);
    reader = await server.connect(READER);
  });
  after(() => server.close());

  it('shows a replication account the columns, keys and values of the binlog', async () => {
    assert.deepEqual([await vectorOf(root), await vectorOf(reader)], ['[1,2]', PACKED]);
    const plain = (await definitionOf(reader)).replace(/\/\*T!.*?\*\/ ?/g, '');
    assert.match(plain, /`e` longblob .*PRIMARY KEY \(`id`,`day`\).* KEY `e` \(`e`\(1\)\)/s);
    assert.doesNotMatch(plain, /vector|unique|global/i);
    assert.equal((await rowsOf(reader, "SHOW COLUMNS FROM t LIKE 'e'"))[0]?.['Type'], 'longblob');
    const keys = await rowsOf(reader, 'SHOW INDEX FROM t WHERE Non_unique = 0');
    assert.deepEqual(
      keys.map((row) => row['Column_name']),
      ['id', 'day'],
    );
  });

  it('prints a definition from which Shoal creates the original table', async () => {
    const shown = await definitionOf(reader);
    assert.ok(shown.includes("COMMENT='a\\r\\nb'"));
    await root.query(shown.replace('`t`', 'copy'));
    assert.equal(await definitionOf(root, 'copy'), (await definitionOf(root)).replace('`t`', '`copy`'));
  });

  it('is off for applications, for dump programs, and without detection', async () => {
    const others = [
      await server.connect({ ...READER, user: 'app' }),
      await server.connect({ ...READER, connectAttributes: { program_name: 'mysqldump' } }),
    ];
    await root.query('SET GLOBAL shoal_cdc_detection = OFF');
    others.push(await server.connect(READER));
    await root.query('SET GLOBAL shoal_cdc_detection = ON');
    for (const other of others)
      assert.deepEqual([await definitionOf(other), await vectorOf(other)], [await definitionOf(root), '[1,2]']);
  });

  it("overrides the global vector format, but not the session's own", async () => {
    await root.query('SET GLOBAL shoal_vector_format = TEXT');
    const session = await server.connect(READER);
    assert.deepEqual(await vectorOf(session), PACKED);
    await session.query('SET shoal_vector_format = TEXT');
    assert.equal(await vectorOf(session), '[1,2]');
  });

  it('has a warning for a global primary key that the binlog cannot carry', async () => {
    await root.query('CREATE TABLE n (id INT PRIMARY KEY GLOBAL, p INT) PARTITION BY HASH (p)');
    assert.match(JSON.stringify(await rowsOf(root, 'SHOW WARNINGS')), /without its global primary key/);
    assert.equal(await definitionOf(reader, 'n'), await definitionOf(root, 'n'));
    await root.query('ALTER TABLE n MODIFY p INT NOT NULL');
    assert.deepEqual(await rowsOf(root, 'SHOW WARNINGS'), []);
    assert.match(await definitionOf(reader, 'n'), /PRIMARY KEY \(`id`,.*`p`\)/);
  });
});
