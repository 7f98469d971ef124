/** Tests INSERT, REPLACE and CREATE TABLE that select AS OF TIMESTAMP, and SHOW under tidb_snapshot. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { openClockedServer } from './clocked-server.ts';

const OLD = 't AS OF TIMESTAMP @t';

async function open(t: TestContext) {
  const server = await openClockedServer(t);
  await server.run(`CREATE DATABASE d; USE d;
    CREATE TABLE t (id INT PRIMARY KEY, v INT DEFAULT 7 COMMENT 'old', w TEXT, KEY (v), FULLTEXT (w));
    INSERT INTO t VALUES (1, 10, 'apple'), (2, 20, 'pear'), (3, 30, 'plum');
    CREATE VIEW big AS SELECT id FROM t WHERE v > 10; CREATE PROCEDURE p() SELECT 1`);
  await server.mark();
  return server;
}

test('a write statement reads historical data only from the tables that have AS OF TIMESTAMP', async (t) => {
  const { run, check } = await open(t);
  await run('DELETE FROM t WHERE id < 3; UPDATE t SET v = 0');
  await run(`BEGIN; INSERT INTO t SELECT * FROM ${OLD} AS old WHERE id NOT IN (SELECT id FROM t)`);
  await check('SELECT id, v FROM t ORDER BY id', '1 10', '2 20', '3 0');
  await check('ROLLBACK; SELECT id FROM t', '3');
  await run(`INSERT INTO t SELECT * FROM ${OLD} AS old WHERE id > 1 ON DUPLICATE KEY UPDATE v = old.v + 1`);
  await check('SELECT id, v FROM t ORDER BY id', '2 20', '3 31');
  await check(`REPLACE INTO t SELECT * FROM ${OLD}; SELECT id, v FROM t ORDER BY id`, '1 10', '2 20', '3 30');
});

test('AS OF TIMESTAMP returns historical rows through every access path, with and without pushdown', async (t) => {
  const { run, check } = await open(t);
  await run('DELETE FROM t; INSERT INTO t VALUES (2, 99, NULL); DROP VIEW big; CREATE TABLE got (n INT)');
  const queries = {
    [`SELECT COUNT(*) FROM ${OLD}`]: '3',
    [`SELECT v FROM ${OLD} WHERE id = 2 FOR UPDATE`]: '20',
    [`SELECT id FROM ${OLD} WHERE v = 30`]: '3',
    [`SELECT id FROM ${OLD} ORDER BY w DESC LIMIT 1`]: '3',
    [`SELECT id FROM ${OLD} WHERE MATCH (w) AGAINST ('apple')`]: '1',
    [`SELECT t.v - old.v FROM t JOIN ${OLD} AS old USING (id)`]: '79',
    [`SELECT (SELECT MAX(v) FROM ${OLD} AS old WHERE old.id <= t.id) FROM t`]: '20',
    'SELECT SUM(id) FROM big AS OF TIMESTAMP @t': '5',
  };
  for (const pushDown of ['OFF', 'ON']) {
    await run(`SET shoal_coprocessor = ${pushDown}`);
    for (const [query, expected] of Object.entries(queries))
      await check(`DELETE FROM got; INSERT INTO got ${query}; SELECT n FROM got`, expected);
  }
});

test('CREATE TABLE with AS OF copies a dropped table, also in a procedure or with the time as a parameter', async (t) => {
  const { run, check } = await open(t);
  await run(`DROP TABLE t; CREATE TABLE t SELECT id, v FROM ${OLD}`);
  assert.match((await run('SHOW CREATE TABLE t')).join(), /`v` int DEFAULT '7' COMMENT 'old'/);
  await check(`CREATE TEMPORARY TABLE own SELECT id FROM ${OLD}; SELECT COUNT(*) FROM own`, '3');
  await run(`PREPARE s FROM 'INSERT INTO t SELECT id + ?, v FROM t AS OF TIMESTAMP ? WHERE w = ?'`);
  await check("SET @n = 10, @w = 'pear'; EXECUTE s USING @n, @t, @w; SELECT MAX(id) FROM t", '12');
  await run(
    'CREATE PROCEDURE undo_at(moment DATETIME(6)) INSERT INTO t SELECT 20, MAX(v) FROM t AS OF TIMESTAMP moment',
  );
  await check('CALL undo_at(@t); SELECT v FROM t WHERE id = 20', '30');
});

test('a write with AS OF fails for system or temporary tables, under tidb_snapshot, and after GC', async (t) => {
  const { run, fails, pass } = await open(t);
  await fails(`CREATE TABLE c SELECT * FROM information_schema.TABLES AS OF TIMESTAMP @t`, 8135, /no history/);
  await fails(`CREATE TEMPORARY TABLE t (id INT); CREATE TABLE c SELECT * FROM ${OLD}`, 8135, /no history/);
  await fails(`DROP TEMPORARY TABLE t; SET tidb_snapshot = @t; REPLACE INTO t SELECT * FROM ${OLD}`, 1105);
  await run("SET tidb_snapshot = ''");
  await pass(3_600_000);
  await fails(`REPLACE INTO t SELECT * FROM ${OLD}`, 9006);
});

test('SHOW and information_schema describe the schema as it was at the time set in tidb_snapshot', async (t) => {
  const { run, check, fails } = await open(t);
  const shows = [
    'SHOW DATABASES',
    'SHOW CREATE DATABASE d',
    'SHOW FULL TABLES FROM d',
    'SHOW CREATE TABLE d.t',
    'SHOW CREATE VIEW d.big',
    'SHOW CREATE PROCEDURE d.p',
    'SHOW COLUMNS FROM d.t',
    'DESCRIBE d.t',
    "SELECT index_name FROM information_schema.STATISTICS WHERE table_schema = 'd'",
  ];
  await run('USE mysql');
  const before = new Map<string, readonly string[]>();
  for (const show of shows) before.set(show, await run(show));
  await run('DROP DATABASE d; CREATE DATABASE e');
  for (const enter of ['SET tidb_snapshot = @t', 'START TRANSACTION READ ONLY AS OF TIMESTAMP @t']) {
    await run(enter);
    for (const [show, rows] of before) await check(show, ...rows);
    await fails('SHOW TABLES FROM e', 1049);
    await fails("COMMIT; SET tidb_snapshot = ''; SHOW TABLES FROM d", 1049);
  }
});
