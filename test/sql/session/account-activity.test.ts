/** Tests the per-account and per-connection statistics in performance_schema. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf, type SqlServer, startSqlServer } from './sql-server.ts';

let server: SqlServer;
let root: Connection;

before(async () => {
  server = await startSqlServer();
  root = await server.connect();
  for (const statement of ["CREATE USER app@'%'", 'CREATE DATABASE d', "GRANT ALL ON d.* TO app@'%'"]) {
    await root.query(statement);
  }
});
after(() => server.close());

test('statements are counted by account, user and host', async () => {
  const first = await server.connect({ user: 'app', database: 'd' });
  const second = await server.connect({ user: 'app', database: 'd' });
  await first.query('CREATE TABLE t (a INT)');
  await first.query('INSERT INTO t VALUES (1), (2), (3)');
  await second.execute('SELECT a FROM t WHERE a > ?', [1]);
  await second.query('SELECT a FROM t');
  await assert.rejects(second.query('SELECT none FROM t'));
  await second.query('SHOW FULL TABLES');
  await second.end();
  const counted = `SELECT event_name AS event, count_star AS count, sum_errors AS errors, sum_rows_sent AS sent,
    sum_rows_affected AS affected, sum_no_index_used AS scans, sum_timer_wait >= max_timer_wait AND max_timer_wait > 0 AS took
    FROM performance_schema.events_statements_summary_by_user_by_event_name WHERE user = 'app' ORDER BY event`;
  const took = { took: 1 };
  assert.deepEqual(await rowsOf(root, counted), [
    { event: 'statement/sql/create_table', count: 1, errors: 0, sent: 0, affected: 0, scans: 0, ...took },
    { event: 'statement/sql/insert', count: 1, errors: 0, sent: 0, affected: 3, scans: 0, ...took },
    { event: 'statement/sql/select', count: 3, errors: 1, sent: 5, affected: 0, scans: 2, ...took },
    { event: 'statement/sql/show_tables', count: 1, errors: 0, sent: 1, affected: 0, scans: 0, ...took },
  ]);
  const examined = `SELECT sum_rows_examined AS examined FROM performance_schema.events_statements_summary_by_digest
    WHERE digest_text LIKE 'SELECT \`a\` FROM \`t\` WHERE%' UNION ALL SELECT sum_rows_examined
    FROM performance_schema.events_statements_summary_by_user_by_event_name WHERE user = 'app' AND event_name LIKE '%select'`;
  assert.deepEqual(await rowsOf(root, examined), [{ examined: 3 }, { examined: 6 }]);
  const accounts =
    "SELECT current_connections AS now, total_connections AS ever FROM performance_schema.accounts WHERE user = 'app'";
  for (let now = 2; now > 1;) now = Number((await rowsOf(root, accounts))[0]?.['now']);
  assert.deepEqual(await rowsOf(root, accounts), [{ now: 1, ever: 2 }]);
  await root.execute('TRUNCATE TABLE performance_schema.events_statements_summary_by_user_by_event_name');
  assert.deepEqual(await rowsOf(root, counted), []);
});

test('performance_schema shows the statement, transaction and attributes of each connection', async () => {
  const other = await server.connect({ user: 'app', connectAttributes: { program_name: 'shop' } });
  await other.query('START TRANSACTION READ ONLY');
  await other.query('SELECT * FROM d.t');
  const id = other.threadId;
  assert.deepEqual(
    await rowsOf(
      root,
      `SELECT state, access_mode AS mode, autocommit AS auto FROM performance_schema.events_transactions_current WHERE thread_id = ${id}`,
    ),
    [{ state: 'ACTIVE', mode: 'READ ONLY', auto: 'NO' }],
  );
  assert.deepEqual(
    await rowsOf(
      root,
      `SELECT attr_value AS name FROM performance_schema.session_connect_attrs WHERE processlist_id = ${id} AND attr_name = 'program_name'`,
    ),
    [{ name: 'shop' }],
  );
  const sleeping = other.query('SELECT SLEEP(100)');
  const running = `SELECT event_name AS event, sql_text AS text, timer_wait > 0 AS took
    FROM performance_schema.events_statements_current WHERE thread_id = ${id} AND end_event_id IS NULL`;
  let rows = await rowsOf(root, running);
  while (rows.length === 0) rows = await rowsOf(root, running);
  assert.deepEqual(rows, [{ event: 'statement/sql/select', text: 'SELECT SLEEP(100)', took: 1 }]);
  await root.query(`KILL QUERY ${id}`);
  await sleeping;
});
