/** Tests BATCH beside other sessions: its progress, KILL, and the ids that gateways have reserved. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openTwoGateways } from './two-gateways.ts';

const SET_UP = [
  'CREATE DATABASE d',
  'CREATE TABLE d.t (id INT AUTO_INCREMENT PRIMARY KEY, v INT)',
  'INSERT INTO d.t (v) VALUES (0), (0), (0), (0), (0)',
];

test('a BATCH statement shows its current batch in the process list, and reports committed batches if killed', async () => {
  const { a, world, close } = await openTwoGateways();
  const [session, other] = [await a.login('root'), a.session()];
  for (const sql of [...SET_UP, 'BEGIN', 'SELECT * FROM d.t WHERE id = 4 FOR UPDATE']) await other.query(sql);
  const killed = assert.rejects(session.start('BATCH LIMIT 2 UPDATE d.t SET v = v + 1'), {
    errno: 1317,
    message: /1 of 3 batches were committed \(`id` BETWEEN 1 AND 2, 2 rows affected\); batch 2 .* was rolled back/,
  });
  await world.run(100);
  const [[id, state] = []] = await other.query(
    "SELECT id, state FROM information_schema.processlist WHERE info LIKE 'BATCH%'",
  );
  assert.equal(state, 'batch 2 of 3: updating');
  await other.query(`KILL QUERY ${id}`);
  await world.settle(killed);
  assert.equal(String(await session.query('SELECT v FROM d.t')), '1,1,0,0,0');
  await close();
});

test('BATCH INSERT … SELECT into the same table copies each row once, even if new ids fall between existing ones', async () => {
  const { a, b, close } = await openTwoGateways();
  const session = a.session();
  for (const sql of SET_UP) await session.query(sql);
  await b.session().query('INSERT INTO d.t (v) VALUES (0)');
  await session.query('BATCH LIMIT 2 INSERT INTO d.t (v) SELECT v + 1 FROM d.t');
  assert.equal(String(await session.query('SELECT COUNT(*), MAX(v) FROM d.t')), '12,1');
  await close();
});
