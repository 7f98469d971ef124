/** A snapshot holds the current contents of a database, and nothing of its history. */

import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { inflateRawSync } from 'node:zlib';
import { createConnection } from 'mysql2/promise';
import { Shoal, Snapshot } from '../../embedded/index.ts';
import { startServer } from '../support/server-process.ts';

/** It is short enough to stay in one piece in an index key, and to have one encoding in Base64. */
const SECRET = 'zzzzzzz';
const ENCODED_SECRET = /zzzzzzz|enp6|7a7a7a/i;
const TABLE = 'CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(20) COLLATE utf8mb4_bin, n INT)';
const ROWS = `INSERT INTO t VALUES (1, '${SECRET}', NULL), (20, 'kept', 2)`;
const FILLED = `${TABLE}; ${ROWS};`;
const PARTITIONED = `${TABLE} PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (9), PARTITION b VALUES LESS THAN (99));
  ALTER TABLE t ADD UNIQUE (s) GLOBAL; ${ROWS};`;
const MASK = "UPDATE t SET s = 'masked' WHERE id = 1";

const HISTORIES: Record<string, string> = {
  'an overwritten value': `${FILLED} CREATE INDEX i ON t (s); CREATE FULLTEXT INDEX f ON t (s); ${MASK}`,
  'a deleted row': `${FILLED} CREATE UNIQUE INDEX i ON t (s); DELETE FROM t WHERE id = 1`,
  'a dropped table': `${FILLED} ANALYZE TABLE t; RENAME TABLE t TO ${SECRET}; DROP TABLE ${SECRET}; ${TABLE}`,
  'a dropped database': `${TABLE}; CREATE DATABASE ${SECRET}; USE ${SECRET}; ${FILLED} DROP DATABASE ${SECRET}; USE test`,
  'a truncated table': `${FILLED} ANALYZE TABLE t UPDATE HISTOGRAM ON s; TRUNCATE t`,
  'a dropped column': `${FILLED} ALTER TABLE t ADD d INT DEFAULT 4; ALTER TABLE t DROP s`,
  'a dropped index': `${FILLED} CREATE INDEX i ON t (s); DROP INDEX i ON t; ${MASK}`,
  'a dropped functional index': `${FILLED} CREATE INDEX i ON t ((UPPER(s))); DROP INDEX i ON t; ALTER TABLE t DROP s`,
  'a dropped partition': `${PARTITIONED} ALTER TABLE t DROP PARTITION a`,
  'a truncated partition': `${PARTITIONED} ALTER TABLE t TRUNCATE PARTITION a`,
  'a rebuilt table': `${FILLED} ALTER TABLE t MODIFY n TEXT; ${MASK}`,
  statistics: `${FILLED} ANALYZE TABLE t UPDATE HISTOGRAM ON s; ${MASK}`,
  'a former default': `${FILLED} ALTER TABLE t ADD d CHAR(9) DEFAULT '${SECRET}'; ALTER TABLE t ALTER d DROP DEFAULT; UPDATE t SET s = '', d = ''`,
  'the text of DDL': `CREATE TABLE t SELECT 1 AS id, '${SECRET}' AS s; ${MASK}`,
  'dropped objects': `${TABLE}; CREATE VIEW v AS SELECT '${SECRET}'; DROP VIEW v; CREATE USER ${SECRET}; DROP USER ${SECRET};
    CREATE PROCEDURE p() DO '${SECRET}'; DROP PROCEDURE p`,
  'statement logs': `SET GLOBAL log_output = 'TABLE', general_log = 1, slow_query_log = 1; SET long_query_time = 0; ${FILLED} ${MASK}`,
  'a prepared XA transaction': `${TABLE}; XA START 'x'; ${ROWS}; XA END 'x'; XA PREPARE 'x'`,
};

async function reloaded(db: Shoal): Promise<Shoal> {
  return Shoal.create({ from: await Snapshot.fromBytes(await (await db.snapshot()).toBytes()) });
}

for (const [name, script] of Object.entries(HISTORIES)) {
  test(`the bytes of a snapshot reveal nothing through ${name}`, async () => {
    await using db = await Shoal.create();
    await db.run(script);
    const bytes = await (await db.snapshot()).toBytes();
    equal(ENCODED_SECRET.exec(inflateRawSync(bytes.subarray(12)).toString('latin1'))?.[0], undefined);
    await using copy = await Shoal.create({ from: await Snapshot.fromBytes(bytes.buffer) });
    for (const sql of [
      'TABLE t ORDER BY id',
      'SHOW CREATE TABLE t',
      'SELECT column_name FROM information_schema.column_statistics',
    ])
      deepEqual((await copy.query(sql)).rows, (await db.query(sql)).rows);
    await copy.run('ADMIN CHECK TABLE t; ALTER TABLE t ADD later INT; DROP TABLE t; FLASHBACK TABLE t');
  });
}

test('a saved snapshot keeps counters, programs, accounts and special indexes', async () => {
  await using db = await Shoal.create();
  await db.run(`CREATE TABLE t (id SERIAL, s TEXT, p POINT NOT NULL SRID 0, FULLTEXT (s), SPATIAL (p));
    CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.s = CONCAT(NEW.s, ' leaves');
    INSERT INTO t (s, p) VALUES ('green', POINT(1, 1)), ('black', POINT(2, 2)); DELETE FROM t WHERE id = 2;
    CREATE VIEW v AS SELECT id, MATCH (s) AGAINST ('green') AS score FROM t WHERE MATCH (s) AGAINST ('leaves'); CREATE USER u`);
  await using copy = await reloaded(db);
  for (const sql of [
    "INSERT INTO t (s, p) VALUES ('white', POINT(3, 3))",
    'TABLE v ORDER BY id',
    'SHOW GRANTS FOR u',
    'ADMIN CHECK TABLE t',
  ])
    deepEqual(await copy.query(sql), await db.query(sql));
});

test('a database from a snapshot refuses to read the time before it', async () => {
  await using db = await Shoal.create();
  const changes = db.changes()[Symbol.asyncIterator]();
  await db.run(`${FILLED} DROP TABLE t`);
  const { token } = (await changes.next()).value;
  await changes.return?.();
  for (const copy of [await reloaded(db), await Shoal.create({ from: await db.snapshot() })]) {
    await rejects(copy.run('FLASHBACK TABLE t'), { name: 'SqlError' });
    await rejects(copy.changes({ from: token })[Symbol.asyncIterator]().next(), /not kept any more/);
    await copy.close();
  }
  await db.run('FLASHBACK TABLE t');
});

test('snapshots during online schema changes and large commits are consistent', async () => {
  await using db = await Shoal.create();
  await db.run(TABLE);
  await db.query('INSERT INTO t VALUES ?', [Array.from({ length: 5000 }, (_, i) => [i, `s${i}`, 0])]);
  db.faults.slowDisk(2);
  const snapshots: Snapshot[] = [];
  let isRunning = true;
  const work = db.run('CREATE INDEX i ON t (s); UPDATE t SET n = 1; ALTER TABLE t MODIFY n CHAR(3)').finally(() => {
    isRunning = false;
  });
  await using other = await db.session();
  while (isRunning) {
    snapshots.push(await db.snapshot());
    await other.query('DO SLEEP(0.002)');
  }
  await work;
  ok(snapshots.length > 3);
  for (const snapshot of snapshots.filter((_, i) => i % Math.ceil(snapshots.length / 10) === 0)) {
    await using copy = await Shoal.create({ from: await Snapshot.fromBytes(await snapshot.toBytes()) });
    deepEqual((await copy.query('SELECT COUNT(*) AS c FROM t GROUP BY n')).rows, [{ c: 5000 }]);
    await copy.run('ADMIN CHECK TABLE t; ALTER TABLE t ADD later INT');
  }
});

test('a snapshot holds no credential for another system, and only its owner can read its file', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-snapshot-'));
  t.after(() => rm(directory, { recursive: true, force: true }));
  const dataDirectory = join(directory, 'data');
  const server = await startServer({ dataDirectory });
  t.after(() => server.kill());
  const client = await createConnection(server.url);
  await client.query(`CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PASSWORD = '${SECRET}'`);
  await client.query(`BACKUP LOGS TO '${join(directory, 'backup')}'`);
  await client.query('CREATE DATABASE d');
  await client.query(`CREATE TABLE d.t (id INT) CONNECTION = 'mysql://user:${SECRET}@host/d/t'`);
  await client.end();
  await server.kill();
  await using db = await Shoal.create({ dataDir: dataDirectory });
  const path = join(directory, 'saved');
  await (await db.snapshot()).save(path);
  const contents = inflateRawSync((await readFile(path)).subarray(12)).toString('latin1');
  equal(/zzzzzzz|mshoal:backup/.exec(contents)?.[0], undefined);
  ok(contents.includes('mysql://user:xxxxxx@host/d/t'));
  if (process.platform !== 'win32') equal((await stat(path)).mode & 0o777, 0o600);
});

test('concurrent saves to one path succeed', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-saves-'));
  t.after(() => rm(directory, { recursive: true }));
  await using db = await Shoal.create();
  const snapshot = await db.snapshot();
  await Promise.all(Array.from({ length: 8 }, () => snapshot.save(join(directory, 'saved'))));
  deepEqual(await readdir(directory), ['saved']);
});
