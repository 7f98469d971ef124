/** Tests the status counters, the statement history and the table I/O summaries over the MySQL protocol. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf, type SqlServer, startSqlServer } from './sql-server.ts';

let server: SqlServer;
let root: Connection;

before(async () => {
  server = await startSqlServer();
  root = await server.connect({ multipleStatements: true });
  await root.query(`CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, KEY by_a (a));
    INSERT INTO t VALUES (1, 1, 1), (2, 2, 2), (3, 3, 3)`);
});
after(() => server.close());

async function lines(sql: string, connection = root): Promise<string[]> {
  return (await rowsOf(connection, sql)).map((row) => Object.values(row).map(String).join(' '));
}

/** Returns the session's matching counters that the statements have raised. */
async function countsOf(pattern: string, sql: string): Promise<string> {
  await root.query('FLUSH STATUS');
  await root.query(sql);
  const filter = `Variable_name RLIKE '${pattern}' AND Value <> '0' AND Variable_name <> 'Com_show_status'`;
  return (await lines(`SHOW STATUS WHERE ${filter}`)).join(', ');
}

async function globalStatus(name: string): Promise<number> {
  return Number((await rowsOf(root, `SHOW GLOBAL STATUS LIKE '${name}'`))[0]?.['Value']);
}

test('each statement counts once under its command, with or without a cached plan', async () => {
  assert.equal(
    await countsOf('^Com_|^Questions', 'SELECT a FROM t WHERE id = 1;'.repeat(5)),
    'Com_select 5, Questions 6',
  );
  assert.equal(
    await countsOf(
      '^Com_',
      `BEGIN; INSERT INTO t SELECT 9, 9, 9; WITH c AS (SELECT 9 AS id) UPDATE t JOIN c USING (id) SET b = 0;
      SET @a = (SELECT 1); SHOW TABLES; ROLLBACK`,
    ),
    'Com_begin 1, Com_insert_select 1, Com_rollback 1, Com_set_option 1, Com_show_tables 1, Com_update_multi 1',
  );
  await root.query('CREATE PROCEDURE p() IF (SELECT COUNT(*) FROM t) > 0 THEN DELETE FROM t WHERE id = 9; END IF');
  assert.equal(await countsOf('^Com_|^Questions', 'CALL p()'), 'Com_call_procedure 1, Com_delete 1, Questions 2');
});

test('rows, scans, sorts and temporary tables are counted', async () => {
  const counts = (sql: string) => countsOf('^(Handler|Select|Sort|Created_tmp_tables)', sql);
  assert.equal(await counts('SELECT b FROM t WHERE id = 1'), 'Handler_read_key 1');
  assert.equal(await counts('SELECT b FROM t WHERE id > 1'), 'Handler_read_key 1, Handler_read_next 2, Select_range 1');
  assert.equal(
    await counts('SELECT b, COUNT(*) FROM t GROUP BY b ORDER BY 2'),
    'Created_tmp_tables 1, Handler_read_rnd_next 3, Select_scan 1, Sort_rows 3, Sort_scan 1',
  );
  for (const view of ['sorting', 'temp_tables'])
    assert.deepEqual(
      await lines(`SELECT exec_count FROM sys.x$statements_with_${view} WHERE query LIKE '%GROUP BY%'`),
      ['1'],
    );
  assert.equal(
    await counts('SELECT * FROM t JOIN t AS u USING (b)'),
    'Handler_read_rnd_next 6, Select_full_join 1, Select_scan 1',
  );
  assert.equal(
    await counts(
      'BEGIN; INSERT INTO t VALUES (8, 8, 8), (9, 9, 9); UPDATE t SET b = 0 WHERE id = 8; DELETE FROM t WHERE id = 9; ROLLBACK',
    ),
    'Handler_delete 1, Handler_read_key 2, Handler_rollback 1, Handler_update 1, Handler_write 2',
  );
});

test('bytes, prepared statements and lost connections are counted', { timeout: 60_000 }, async () => {
  const client = await server.connect();
  const bytes = async () =>
    (
      await rowsOf(
        root,
        `SELECT variable_value AS n FROM performance_schema.status_by_thread
    WHERE thread_id = ${client.threadId} AND variable_name LIKE 'Bytes%' ORDER BY variable_name`,
      )
    ).map(({ n }) => Number(n));
  const [received = 0, sent = 0] = await bytes();
  await client.ping();
  assert.deepEqual(await bytes(), [received + 5, sent + 11]);
  await client.execute('SELECT ?', [1]);
  assert.equal(await globalStatus('Prepared_stmt_count'), 1);
  await client.end();
  (await server.connect()).destroy();
  await assert.rejects(server.connect({ user: 'nobody' }), { errno: 1045 });
  await root.query('SET GLOBAL connect_timeout = 2');
  assert.equal(server.sql.sessions.connectTimeoutMs, 2000);
  await once(connect(server.port, '127.0.0.1').resume(), 'close');
  await root.query('SET GLOBAL connect_timeout = DEFAULT');
  while ((await globalStatus('Aborted_connects')) < 2 || (await globalStatus('Threads_connected')) > 1);
  assert.deepEqual(await lines("SHOW GLOBAL STATUS WHERE Variable_name RLIKE '^(Aborted|Prepared|Com_stmt_execute)'"), [
    'Aborted_clients 1',
    'Aborted_connects 2',
    'Com_stmt_execute 1',
    'Prepared_stmt_count 0',
  ]);
});

test('an index counts as used by any kind of search, also by one that finds nothing', async () => {
  await root.query(`CREATE TABLE u (id INT PRIMARY KEY, a INT, b INT, c INT, s TEXT, j JSON, KEY hit (a), KEY miss (b),
      KEY idle (c), FULLTEXT words (s), KEY tags ((CAST(j AS UNSIGNED ARRAY))));
    INSERT INTO u VALUES (1, 1, 1, 1, 'shoal', '[1]'), (2, 1, 2, 2, 'reef', '[2]');
    SELECT * FROM u FORCE INDEX (hit) WHERE a = 1; UPDATE u FORCE INDEX (miss) SET a = 0 WHERE b = 7; SELECT * FROM u;
    SELECT id FROM u WHERE MATCH (s) AGAINST ('reef'); SELECT id FROM u FORCE INDEX (tags) WHERE 7 MEMBER OF (j)`);
  assert.deepEqual(await lines("SELECT index_name FROM sys.schema_unused_indexes WHERE object_name = 'u'"), ['idle']);
  const usage = `SELECT index_name, count_fetch, count_insert FROM performance_schema.table_io_waits_summary_by_index_usage
    WHERE object_name = 'v' AND IFNULL(index_name, 'hit') = 'hit'`;
  await root.query('RENAME TABLE u TO v; TRUNCATE TABLE v');
  assert.deepEqual(await lines(usage), ['hit 2 0', 'null 2 2']);
  await root.query('TRUNCATE TABLE performance_schema.table_io_waits_summary_by_table');
  assert.deepEqual(await lines(usage), ['hit 0 0', 'null 0 0']);
});

test('the counters of a table or an index end with it', async () => {
  const { entries } = server.sql.context.status.tables;
  const known = entries.size;
  await root.query(`CREATE DATABASE e; CREATE TABLE e.a (a INT, KEY k (a)); CREATE TABLE e.b SELECT 1 AS b;
    CREATE TEMPORARY TABLE own SELECT * FROM e.a FORCE INDEX (k) WHERE a = 1; INSERT INTO own SELECT * FROM e.b;
    DROP TEMPORARY TABLE own`);
  assert.equal(entries.size, known + 2);
  const unused = "SELECT index_name FROM sys.schema_unused_indexes WHERE object_schema = 'e'";
  assert.deepEqual(await lines(unused), []);
  await root.query('DROP INDEX k ON e.a; CREATE INDEX k ON e.a (a); DROP TABLE e.b');
  assert.deepEqual([await lines(unused), entries.size], [['k'], known + 1]);
  await root.query('DROP DATABASE e');
  assert.equal(entries.size, known);
});

test('the slow log has the time that a statement waited for a lock', { timeout: 60_000 }, async () => {
  const waiter = await server.connect();
  await waiter.query('SET long_query_time = 0');
  await root.query("SET GLOBAL log_output = 'TABLE', GLOBAL slow_query_log = ON; BEGIN; DELETE FROM t WHERE id = 1");
  const done = waiter.query('UPDATE d.t SET b = b WHERE id = 1');
  while ((await globalStatus('Innodb_row_lock_current_waits')) === 0);
  await root.query('ROLLBACK');
  await done;
  await root.query('SET GLOBAL slow_query_log = OFF');
  assert.deepEqual(await lines(`SELECT lock_time > '0:0:0' FROM mysql.slow_log WHERE thread_id = ${waiter.threadId}`), [
    '1',
  ]);
  await waiter.end();
});

test('the history has the last ten statements of a session, without passwords', async () => {
  const client = await server.connect();
  for (let i = 1; i <= 12; i++) await client.query(`SELECT ${i}`);
  await assert.rejects(client.query("CREATE USER FROM IDENTIFIED BY 'hunter2'"), { errno: 1064 });
  const from = (table: string) =>
    `FROM performance_schema.events_statements_${table} WHERE thread_id = ${client.threadId}`;
  const history = await lines(`SELECT event_id, sql_text, rows_sent ${from('history')}`);
  assert.deepEqual([history.length, history[0], history[8]], [10, '4 SELECT 4 1', '12 SELECT 12 1']);
  assert.deepEqual(await lines(`SELECT end_event_id, mysql_errno ${from('current')}`), ['13 1064']);
  assert.doesNotMatch((await lines(`SELECT * ${from('history')}`)).join(), /hunter2/);
  assert.deepEqual(
    await lines(
      'SELECT sum_error_raised FROM performance_schema.events_errors_summary_global_by_error WHERE error_name = "ER_PARSE_ERROR"',
    ),
    ['1'],
  );
});

test('a prepared statement is still summarized after its summary was removed', async () => {
  const digests = 'performance_schema.events_statements_summary_by_digest';
  await root.execute('DO ?', [1]);
  await root.query(`TRUNCATE TABLE ${digests}`);
  await root.execute('DO ?', [1]);
  assert.deepEqual(await lines(`SELECT count_star FROM ${digests} WHERE digest_text = 'DO ?'`), ['1']);
});

test("the monitoring tables need SELECT, and hide other users' sessions and tables", async () => {
  await root.query('CREATE USER watcher');
  const holder = await server.connect();
  await holder.query('LOCK TABLES d.t READ');
  const watcher = await server.connect({ user: 'watcher' });
  const queries = [
    'metadata_locks',
    `events_statements_history WHERE thread_id = ${holder.threadId}`,
    `events_statements_current WHERE thread_id = ${holder.threadId}`,
    'table_io_waits_summary_by_table',
    'table_io_waits_summary_by_index_usage',
  ].map((from) => `SELECT COUNT(*) > 0 FROM performance_schema.${from}`);
  for (const sql of queries) await assert.rejects(watcher.query(sql), { errno: 1142 });
  await assert.rejects(watcher.query('SELECT * FROM information_schema.innodb_metrics'), { errno: 1227 });
  await root.query('GRANT SELECT ON performance_schema.* TO watcher');
  for (const sql of queries) assert.deepEqual([await lines(sql, watcher), await lines(sql)], [['0'], ['1']], sql);
  await holder.end();
});

test('reading a table that is never filled raises one warning', async () => {
  await root.query(
    'SELECT * FROM performance_schema.file_instances UNION SELECT * FROM performance_schema.file_instances',
  );
  assert.deepEqual(await lines('SHOW WARNINGS'), [
    'Warning 1235 Shoal does not collect the data of performance_schema.file_instances, so the table is always empty',
  ]);
  await root.query('SELECT * FROM performance_schema.replication_group_members');
  assert.deepEqual(await lines('SHOW WARNINGS'), []);
});
