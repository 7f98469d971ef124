/** Tests which statement, time and error the digest tables attribute to each digest. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RowDataPacket } from 'mysql2/promise';
import { startSqlServer } from './sql-server.ts';

test('sorting STATEMENT_ERRORS by LAST_SEEN gives the right order for errors in quick succession', async (context) => {
  const server = await startSqlServer();
  context.after(() => server.close());
  const client = await server.connect();
  const statements = Array.from({ length: 20 }, (_, i) => `SELECT * FROM mysql.missing_${i}`);
  for (const sql of statements) await assert.rejects(client.query(sql), { errno: 1146 });
  const [rows] = await client.query<RowDataPacket[]>(
    'SELECT QUERY_SAMPLE_TEXT AS text FROM information_schema.STATEMENT_ERRORS ORDER BY LAST_SEEN DESC LIMIT 10',
  );
  assert.deepEqual(
    rows.map((row) => row['text']),
    statements.toReversed().slice(0, 10),
  );
});

test('each statement of a multi-statement text is counted under its own digest', async (context) => {
  const server = await startSqlServer();
  context.after(() => server.close());
  const client = await server.connect({ multipleStatements: true, rowsAsArray: true });
  await client.query('SET @a = 1; SELECT SLEEP(0.02); SELECT 1 UNION SELECT 2');
  await assert.rejects(client.query('SELECT 3 + 4; SET @b = 2; SELECT FROM'), { errno: 1064 });
  const [rows] = await client.query(`SELECT DIGEST_TEXT, COUNT_STAR, SUM_ROWS_SENT, SUM_ERRORS
    FROM performance_schema.events_statements_summary_by_digest ORDER BY FIRST_SEEN`);
  assert.deepEqual(rows, [
    ['SET @? = ?', 2, 0, 0],
    ['SELECT `SLEEP` (?)', 1, 1, 0],
    ['SELECT ? UNION SELECT ?', 1, 2, 0],
    ['SELECT ? + ?', 1, 1, 0],
    ['SELECT FROM', 1, 0, 1],
  ]);
  const [times] = await client.query(`SELECT SUM_TIMER_WAIT > 15e9
    FROM performance_schema.events_statements_summary_by_digest WHERE DIGEST_TEXT LIKE '%SLEEP%'`);
  assert.deepEqual(times, [[1]]);
});

test('STATEMENT_ERRORS shows the text of the failed statement, not of a similar one that succeeded', async (context) => {
  const server = await startSqlServer();
  context.after(() => server.close());
  const client = await server.connect({ multipleStatements: true, rowsAsArray: true });
  await client.query('CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY); INSERT INTO d.t VALUES (1)');
  await client.query('INSERT INTO d.t VALUES (2)');
  await assert.rejects(client.query('INSERT INTO d.t VALUES (2)'), { errno: 1062 });
  await client.query('INSERT INTO d.t VALUES (3)');
  const [rows] = await client.query('SELECT QUERY_SAMPLE_TEXT, LAST_MESSAGE FROM information_schema.STATEMENT_ERRORS');
  assert.deepEqual(rows, [['INSERT INTO d.t VALUES (2)', "Duplicate entry '2' for key 't.PRIMARY'"]]);
});
