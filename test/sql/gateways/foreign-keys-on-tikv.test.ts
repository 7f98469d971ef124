/** Tests foreign keys and FOR SHARE through a gateway that takes the simulated stores for TiKV. */

import assert from 'node:assert/strict';
import { before, beforeEach, test } from 'node:test';
import { SqlError } from '../../../engine/index.ts';
import type { ClientSession } from '../../../sql/index.ts';
import { type Client, Stores } from '../../tikv-lite/client/stores.ts';
import { openGateway, run } from './gateway-over-stores.ts';

const SCHEMA = [
  'CREATE DATABASE d',
  'CREATE TABLE d.product (id INT PRIMARY KEY, code VARCHAR(9) UNIQUE, stock INT)',
  'CREATE TABLE d.line (id INT PRIMARY KEY, product INT, FOREIGN KEY (product) REFERENCES product (id))',
  `CREATE TABLE d.label (id INT PRIMARY KEY, code VARCHAR(9),
     FOREIGN KEY (code) REFERENCES product (code) ON DELETE CASCADE ON UPDATE CASCADE)`,
];

let stores: Stores;
let client: Client;
let a: ClientSession;
let b: ClientSession;

/** Runs the statements, and returns the rows or the error number of the last one, or of the first that fails. */
async function outcome(session: ClientSession, ...statements: string[]): Promise<string | number> {
  try {
    let rows = '';
    for (const sql of statements) rows = (await run(session, sql)).resultRows.join(' ');
    return rows;
  } catch (error) {
    if (error instanceof SqlError) return error.errno;
    throw error;
  }
}

async function expect(expected: string | number, session: ClientSession, ...statements: string[]): Promise<void> {
  assert.equal(await stores.world.settle(outcome(session, ...statements)), expected, statements.join('; '));
}

/** Starts a statement that must wait, and returns a function that resolves to its outcome. */
async function waiting(session: ClientSession, sql: string): Promise<() => Promise<string | number>> {
  let hasEnded = false;
  const ended = outcome(session, sql).finally(() => (hasEnded = true));
  await stores.world.run(500);
  assert.equal(hasEnded, false, `${sql} did not wait`);
  return () => stores.world.settle(ended);
}

before(async () => {
  stores = await Stores.open({ seed: 57, stores: 1, isTikvOnly: true });
  client = stores.client(stores.pd, { isTikv: true });
  ({ session: a, other: b } = await openGateway(stores, client, SCHEMA));
});

beforeEach(async () => {
  for (const session of [a, b]) await expect('', session, 'ROLLBACK', 'USE d');
  await expect('', a, 'DELETE FROM line', 'DELETE FROM product', "INSERT INTO product VALUES (1, 'a', 9), (2, 'b', 9)");
});

test('two transactions that reference the same parent rows in opposite order both commit', async () => {
  await expect('', a, 'BEGIN', 'INSERT INTO line VALUES (1, 1)', "INSERT INTO label VALUES (1, 'a')");
  await expect('', b, 'BEGIN', 'INSERT INTO line VALUES (2, 2)', "INSERT INTO label VALUES (2, 'a')");
  await expect('', a, 'INSERT INTO line VALUES (3, 2)');
  await expect('', b, 'INSERT INTO line VALUES (4, 1), (5, 1), (6, 2), (7, 1), (8, 2)');
  await expect('', a, 'COMMIT');
  await expect('8', b, 'COMMIT', 'SELECT COUNT(*) FROM line');
});

test("an update of a parent's non-key column neither waits for a child insert nor fails it", async () => {
  await expect('', a, 'BEGIN', 'INSERT INTO line VALUES (1, 1)', "INSERT INTO label VALUES (1, 'a')");
  await expect(
    '',
    b,
    'UPDATE product SET stock = 8 WHERE id = 1',
    'BEGIN',
    'UPDATE product SET stock = 7 WHERE id = 1',
  );
  await expect('', a, 'INSERT INTO line VALUES (2, 1)', 'COMMIT');
  await expect('7,2', b, 'COMMIT', 'SELECT stock, (SELECT COUNT(*) FROM line) FROM product WHERE id = 1');
});

test('of a concurrent parent DELETE and child INSERT, the later one waits and then fails the foreign key check', async () => {
  await expect('', a, 'BEGIN', 'INSERT INTO line VALUES (1, 1)');
  const deleted = await waiting(b, 'DELETE FROM product WHERE id = 1');
  await expect('', a, 'COMMIT');
  assert.equal(await deleted(), 1451);
  await expect('', b, 'BEGIN', 'DELETE FROM product WHERE id = 2');
  const inserted = await waiting(a, 'INSERT INTO line VALUES (2, 2)');
  await expect('', b, 'COMMIT');
  assert.equal(await inserted(), 1452);
});

test('autocommit statements that race leave no orphan, and are retried instead of failing', async () => {
  const seen = new Set<string>();
  for (let leadMs = -12; leadMs <= 12; leadMs++) {
    await expect('', a, 'DELETE FROM line', "REPLACE INTO product VALUES (1, 'a', 9)");
    const after = (ms: number, session: ClientSession, sql: string): Promise<string | number> =>
      new Promise((resolve) => stores.world.queue.schedule(Math.max(ms, 0), () => resolve(outcome(session, sql))));
    const race = [
      after(leadMs, a, 'INSERT INTO line VALUES (1, 1)'),
      after(-leadMs, b, 'DELETE FROM product WHERE id = 1'),
    ];
    seen.add((await stores.world.settle(Promise.all(race))).join());
  }
  assert.deepEqual([...seen].sort(), [',1451', '1452,']);
});

test('foreign key checks of a rolled-back statement or savepoint do not make the commit fail', async () => {
  await expect('', a, 'INSERT INTO line VALUES (1, 1)');
  await expect(1451, a, 'BEGIN', "INSERT INTO product VALUES (3, 'c', 0)", 'DELETE FROM product WHERE id = 1');
  await expect('', a, 'DELETE IGNORE FROM product WHERE id = 1');
  await expect('', a, 'SAVEPOINT s', 'INSERT INTO line VALUES (2, 2)', 'ROLLBACK TO s');
  await expect('', b, 'SET foreign_key_checks = 0', 'DELETE FROM product WHERE id = 2', 'SET foreign_key_checks = 1');
  await expect('1 3', a, 'COMMIT', 'SELECT id FROM product ORDER BY id');
});

test('changing only the letter case of a parent key succeeds if a child row already has the new case', async () => {
  await expect('', a, "INSERT INTO label VALUES (1, 'A')", "UPDATE product SET code = 'A' WHERE id = 1");
});

test('prepared XA transactions can reference the same parent row, which cannot be deleted meanwhile', async () => {
  await expect('', a, "XA START 'a'", 'INSERT INTO line VALUES (1, 1)', "XA END 'a'", "XA PREPARE 'a'");
  await expect('', b, "XA START 'b'", 'INSERT INTO line VALUES (2, 1)', "XA END 'b'", "XA PREPARE 'b'");
  await expect('', b, "XA ROLLBACK 'b'");
  const deleted = await waiting(b, 'DELETE FROM product WHERE id = 1');
  await expect('', a, "XA COMMIT 'a'");
  assert.equal(await deleted(), 1451);
});

test('FOR SHARE readers do not block each other, and a writer waits for the first of them', async () => {
  await expect('9', a, 'BEGIN', 'SELECT stock FROM product WHERE id = 1 FOR SHARE');
  await expect('9 9', b, 'BEGIN', 'SELECT stock FROM product FOR SHARE');
  await expect('9', a, 'SELECT stock FROM product WHERE id = 2 FOR SHARE NOWAIT');
  await expect('', b, 'INSERT INTO line VALUES (1, 1)', 'COMMIT');
  const updated = await waiting(b, 'UPDATE product SET stock = 1 WHERE id = 1');
  await expect('', a, 'COMMIT');
  assert.equal(await updated(), '');
});

test('the second FOR SHARE reader of a row fails at commit with 1213 if the row has changed', async () => {
  for (const session of [a, b]) await expect('9', session, 'BEGIN', 'SELECT stock FROM product WHERE id = 1 FOR SHARE');
  await expect('', a, 'UPDATE product SET stock = 1 WHERE id = 1', 'COMMIT');
  await expect(1213, b, 'INSERT INTO line VALUES (1, 2)', 'COMMIT');
});

test('a shared lock that was upgraded to exclusive blocks locking reads', async () => {
  await expect('', a, 'BEGIN', 'SELECT stock FROM product FOR SHARE', 'UPDATE product SET stock = 1');
  await expect(3572, b, 'SELECT stock FROM product WHERE id = 2 FOR SHARE NOWAIT');
  await expect('1', a, 'COMMIT', 'SELECT stock FROM product WHERE id = 2');
});

test('COMMIT fails with 1213 if the transaction saw a phantom row, even if that row was deleted again', async () => {
  const count = 'SELECT COUNT(*) FROM product WHERE id > 5 FOR UPDATE';
  await expect('0', a, 'BEGIN', count);
  await expect('', b, "INSERT INTO product VALUES (6, 'f', 0)");
  await expect('1', a, 'SET @n = (SELECT COUNT(*) FROM product WHERE id > 5)', 'SELECT @n');
  await expect('', b, 'DELETE FROM product WHERE id = 6');
  await expect(1213, a, 'INSERT INTO line VALUES (1, 1)', 'COMMIT');
});

test('a lock request that times out on TiKV is sent again before the status of the lock holder is checked', async (t) => {
  await expect('', a, 'BEGIN', 'UPDATE product SET stock = 1 WHERE id = 1');
  const updated = await waiting(b, 'UPDATE product SET stock = 2 WHERE id = 1');
  const calls: string[] = [];
  client.wire.beforeReply = (method) => {
    if (method === 'pessimisticLock') calls.push('timed out');
    if (method === 'checkTxnStatus') calls.push('holder checked');
  };
  client.wire.beforeCall = (method) => {
    if (method === 'pessimisticLock') calls.push('renewed');
  };
  t.after(() => {
    client.wire.beforeReply = undefined;
    client.wire.beforeCall = undefined;
  });
  await stores.world.run(1000);
  assert.deepEqual(calls.slice(calls.indexOf('timed out')).slice(0, 3), ['timed out', 'renewed', 'holder checked']);
  await expect('', a, 'COMMIT');
  assert.equal(await updated(), '');
});
