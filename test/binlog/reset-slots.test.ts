import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openLoggedServer } from './statements/logged-server.ts';

test('a slot retains the files of the binlog that RESET MASTER starts', async (t) => {
  const { sql, close } = await openLoggedServer();
  t.after(close);
  for (const statement of ['RESET MASTER TO 7', "SET GLOBAL binlog_slots = 'reader'", 'RESET MASTER'])
    await sql.query(statement);
  const { rows } = await sql.query('SELECT * FROM information_schema.BINLOG_SLOTS');
  assert.match(String(rows), /binlog\.000001/);
  assert.doesNotMatch(String(rows), /binlog\.000007/);
});
