import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openMemoryStore } from '../support/memory-store.ts';
import { answerOf, startColumnarServer, untilAvailable } from './columnar-server.ts';

test('a columnar replica does not treat binlog ordering metadata of a row as a deletion of that row', async (t) => {
  const server = await startColumnarServer(await openMemoryStore({ recordsOrder: true }));
  t.after(() => server.close());
  const client = await server.connect();
  const setup = [
    'CREATE DATABASE d',
    'CREATE TABLE d.t (id INT PRIMARY KEY, v INT)',
    'ALTER TABLE d.t SET TIFLASH REPLICA 1',
  ];
  for (const sql of setup) await client.query(sql);
  await untilAvailable(client);
  await client.query('INSERT INTO d.t VALUES (1, 10), (2, 20)');
  await client.query('UPDATE d.t SET v = 21 WHERE id = 2');
  assert.deepEqual(await answerOf(client, 'SELECT COUNT(v) AS n, MAX(v) AS v FROM d.t'), [{ n: 2, v: 21 }]);
  assert.deepEqual(server.failures, []);
});
