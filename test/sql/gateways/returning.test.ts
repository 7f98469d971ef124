/** Tests RETURNING in statements that are retried or fail late, and beside a gateway of an earlier version. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CapturingWriter } from '../../../sql/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';
import { openTwoGateways } from './two-gateways.ts';

const SET_UP = [
  'CREATE DATABASE d',
  'CREATE TABLE d.t (id INT PRIMARY KEY, v INT)',
  'INSERT INTO d.t VALUES (1, 0), (2, 0)',
];

test('a statement that waits for another transaction returns each row once, with the committed values', async () => {
  const { a, b, world, close } = await openTwoGateways();
  const [session, other] = [await a.login('root'), b.session()];
  for (const sql of [...SET_UP, 'BEGIN', 'UPDATE d.t SET v = 10 WHERE id = 2']) await other.query(sql);
  const updated = session.start('UPDATE d.t SET v = v + 1 RETURNING *');
  await world.run(100);
  await other.query('COMMIT');
  assert.equal(String(await world.settle(updated)), '1,1,2,11');
  // The first attempt has produced its rows when its commit meets the lock.
  for (const sql of ['BEGIN', 'INSERT INTO d.t VALUES (4, 0)']) await other.query(sql);
  const inserted = session.start('INSERT INTO d.t VALUES (3, 0), (4, 0) RETURNING id');
  await world.run(100);
  await other.query('ROLLBACK');
  assert.equal(String(await world.settle(inserted)), '3,4');
  // SLEEP suspends the statement, which then starts again.
  assert.equal(String(await session.query('DELETE FROM d.t WHERE id > 2 RETURNING id, SLEEP(0.01)')), '3,0,4,0');
  await close();
});

test('a statement whose commit finds a duplicate key sends neither columns nor rows', async (t) => {
  const sql = await SqlHarness.open();
  t.after(() => sql.close());
  for (const each of SET_UP) await sql.query(each);
  const writer = new CapturingWriter();
  await assert.rejects(sql.run('INSERT INTO d.t VALUES (3, 0), (2, 0) RETURNING id', writer), { errno: 1062 });
  assert.deepEqual([writer.resultColumns, writer.resultRows], [[], []]);
});
