/** Tests that EXPLAIN FOR CONNECTION shows the plan of another connection's statement. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Connection, RowDataPacket } from 'mysql2/promise';
import { type StoreServer, startStoreServer } from '../support/store-server.ts';

let server: StoreServer;
let own: Connection;
let other: Connection;

before(async () => {
  server = await startStoreServer();
  own = await server.connect();
  other = await server.connect();
  await other.query('CREATE DATABASE shop');
  await other.query('USE shop');
  await other.query('CREATE TABLE item (id INT PRIMARY KEY, price INT)');
  await other.query('INSERT INTO item VALUES (1, 10)');
});

after(async () => {
  await own.end();
  await other.end();
  await server.close();
});

test("EXPLAIN FOR CONNECTION shows the plan of a running query, in that connection's database", async () => {
  const running = other.query('SELECT SLEEP(100) FROM item WHERE price > 5');
  running.catch(() => undefined);
  const statement = `EXPLAIN FORMAT=TREE FOR CONNECTION ${other.threadId}`;
  let text = '';
  while (text === '') {
    const [rows] = await own.query<RowDataPacket[]>(statement).catch(() => [[]] as [RowDataPacket[]]);
    text = String(rows[0]?.['EXPLAIN'] ?? '');
  }
  assert.match(text, /Filter: \(item\.price > 5\).*Table scan on item/s);
  await own.query(`KILL QUERY ${other.threadId}`);
  await running.catch(() => undefined);
  assert.deepEqual((await own.query<RowDataPacket[]>('SELECT DATABASE() AS d'))[0], [{ d: null }]);
});

test('EXPLAIN FOR CONNECTION fails with 1094 for an unknown connection, and with 3012 for the current one', async () => {
  await assert.rejects(own.query('EXPLAIN FOR CONNECTION 999999'), { errno: 1094 });
  await assert.rejects(own.query(`EXPLAIN FOR CONNECTION ${own.threadId}`), { errno: 3012 });
});
