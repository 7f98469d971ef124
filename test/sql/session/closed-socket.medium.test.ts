/** Tests which statements continue after their client's socket has closed. */

import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { after, before, beforeEach, test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf, type SqlServer, startSqlServer } from './sql-server.ts';

let server: SqlServer;
let admin: Connection;

before(async () => {
  server = await startSqlServer();
  admin = await server.connect({ multipleStatements: true });
  await admin.query(`CREATE DATABASE bank; USE bank; CREATE TABLE account (id INT PRIMARY KEY, balance INT);
    CREATE PROCEDURE transfer() BEGIN
      UPDATE account SET balance = balance - 3 WHERE id = 1;
      SELECT REPEAT('x', 1000000) FROM account WHERE id = 2 FOR UPDATE;
      UPDATE account SET balance = balance + 3 WHERE id = 2;
    END`);
});
after(() => server.close());
beforeEach(() =>
  admin.query('REPLACE INTO account VALUES (1, 5), (2, 5); BEGIN; SELECT * FROM account WHERE id = 2 FOR UPDATE'),
);

async function untilGone(id: number) {
  while ((await rowsOf(admin, `SELECT 1 FROM information_schema.processlist WHERE id = ${id}`)).length > 0);
}

/** Closes the socket while the last statement waits for the second account, and returns the connection id. */
async function leaveDuring(...statements: string[]) {
  const stream = connect(server.port, '127.0.0.1');
  const client = await server.connect({ database: 'bank', stream });
  const results = Promise.allSettled(statements.map((sql) => client.query(sql)));
  while ((await rowsOf(admin, 'SELECT 1 FROM performance_schema.data_lock_waits')).length === 0);
  // The query fails when the server has closed its side too.
  stream.end();
  await results;
  return client.threadId;
}

async function balancesAfter(id: number) {
  await admin.query('COMMIT');
  await untilGone(id);
  return (await rowsOf(admin, 'SELECT balance FROM account ORDER BY id')).map((row) => row['balance']);
}

test('after the client disconnects, a procedure runs to its end and its results are discarded', async () => {
  assert.deepEqual(await balancesAfter(await leaveDuring('CALL transfer()')), [2, 8]);
});

test('after the client disconnects, its running autocommit write is committed', async () => {
  assert.deepEqual(await balancesAfter(await leaveDuring('UPDATE account SET balance = 0')), [0, 0]);
});

test('KILL stops a write whose client has left', async () => {
  const id = await leaveDuring('UPDATE account SET balance = 0');
  await admin.query(`KILL ${id}`);
  await untilGone(id);
  assert.deepEqual(await balancesAfter(id), [5, 5]);
});

test('after the client disconnects, its query and open transaction end without waiting for the lock', async () => {
  await untilGone(await leaveDuring('SELECT * FROM account FOR UPDATE'));
  const id = await leaveDuring('BEGIN', 'UPDATE account SET balance = 0');
  await untilGone(id);
  assert.deepEqual(await balancesAfter(id), [5, 5]);
});
