/** The status page lists the latest failures by LAST_SEEN, so that time has to order statements within one second. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RowDataPacket } from 'mysql2/promise';
import { startSqlServer } from './sql-server.ts';

test('LAST_SEEN orders failed statements that follow each other closely', async (context) => {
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
