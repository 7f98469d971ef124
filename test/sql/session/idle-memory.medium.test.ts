import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MEGABYTE, realEnv } from '../../../base/index.ts';
import { startSqlServer } from './sql-server.ts';

const SESSIONS = 12;

function liveBytes(): number {
  realEnv.host.collectGarbage!();
  return process.memoryUsage().arrayBuffers;
}

test('an idle session does not keep its last request', async (context) => {
  const server = await startSqlServer();
  context.after(() => server.close());
  const value = Buffer.alloc(4 * MEGABYTE, 'x');
  const first = await server.connect();
  await first.query('CREATE DATABASE d');
  await first.query('CREATE PROCEDURE d.p(v LONGBLOB) DO LENGTH(v)');
  for (const sql of ['SELECT LENGTH(?)', 'CALL d.p(?)', 'DO 1; DO LENGTH(?)']) {
    const before = liveBytes();
    for (let count = 0; count < SESSIONS; count++) {
      const connection = await server.connect({ multipleStatements: true });
      await (sql.includes(';') ? connection.query(sql, [value.toString()]) : connection.execute(sql, [value]));
    }
    const kept = (liveBytes() - before) / value.length;
    assert.ok(kept < SESSIONS / 2, `${kept.toFixed(1)} values are kept after ${sql}`);
  }
});
