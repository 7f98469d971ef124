/** The atomicity of `db.transaction()`, and the lifetime and database of the library's connections. */

import { deepEqual, equal, rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { withResolvers } from '../../base/index.ts';
import { type Queryable, Shoal } from '../../embedded/index.ts';

const ACCOUNTS = 'CREATE TABLE t (id INT PRIMARY KEY, b INT); INSERT INTO t VALUES (1, 100), (2, 100), (3, 0);';
const DEBIT = 'UPDATE t SET b = b - 10 WHERE id = 1';
const CREDIT = 'UPDATE t SET b = b + 10 WHERE id = 3';

async function open(script = ''): Promise<Shoal> {
  const db = await Shoal.create();
  await db.run(ACCOUNTS + script);
  return db;
}

async function column(db: Queryable, sql = 'SELECT b FROM t ORDER BY id'): Promise<unknown[]> {
  return (await db.query(sql, [], { rowMode: 'array' })).rows.flat();
}

for (const [catcher, lock] of [
  ['the function', 'SELECT b FROM t WHERE id = ? FOR UPDATE'],
  ['a stored procedure', 'CALL touch(?)'],
] as const) {
  test(`a deadlock that ${catcher} catches still fails the transaction`, async () => {
    await using db = await open(`CREATE PROCEDURE touch(n INT) BEGIN
      DECLARE CONTINUE HANDLER FOR SQLEXCEPTION UPDATE t SET b = b + 1000 WHERE id = 3;
      UPDATE t SET b = b WHERE id = n; END`);
    const bothLocked = withResolvers();
    let locked = 0;
    const transfer = (from: number): Promise<unknown> =>
      db.transaction(async (tx) => {
        await tx.query('UPDATE t SET b = b - 10 WHERE id = ?', [from]);
        if (++locked === 2) bothLocked.resolve();
        await bothLocked.promise;
        await Promise.allSettled([tx.query(lock, [3 - from]), tx.run(CREDIT)]);
      });
    const ends = await Promise.allSettled([transfer(1), transfer(2)]);
    deepEqual(
      ends.flatMap((end) => (end.status === 'rejected' ? [end.reason.errno] : [])),
      [1213],
    );
    deepEqual(await column(db, 'SELECT SUM(b) FROM t'), ['200']);
  });
}

test('statements that wait behind a rollback reject with its error', async () => {
  await using db = await open(`CREATE PROCEDURE give_up() BEGIN ROLLBACK; SIGNAL SQLSTATE '45000'; END`);
  db.faults.next('deadlock', { on: /b - 10/ });
  await rejects(
    db.transaction((tx) => Promise.allSettled([tx.query(DEBIT), tx.query(CREDIT)])),
    { errno: 1213 },
  );
  const statements = [DEBIT, 'CALL give_up()', CREDIT];
  await rejects(
    db.transaction((tx) => Promise.allSettled(statements.map((sql) => tx.query(sql)))),
    { errno: 1644 },
  );
  deepEqual(await column(db), [100, 100, 0]);
});

test('a transaction continues after an error that ends only its statement', async () => {
  await using db = await open();
  await db.transaction(async (tx) => {
    await tx.run(`SAVEPOINT s; ${DEBIT}; ROLLBACK TO s; ${DEBIT}`);
    await rejects(tx.query('INSERT INTO t VALUES (1, 1)'), { errno: 1062 });
    await rejects(tx.query('CREATE TABLE t (id INT)'), { errno: 1050 });
    await tx.query(CREDIT);
  });
  deepEqual(await column(db), [90, 100, 10]);
});

test('a rollback after DDL undoes the later statements, and warns of the earlier ones', async (t) => {
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  await using db = await open();
  await rejects(
    db.transaction((tx) => tx.run(`${DEBIT}; CREATE TABLE u (id INT); ${CREDIT}; SELEC`)),
    { errno: 1064 },
  );
  deepEqual(await column(db), [90, 100, 0]);
  equal(mock.callCount(), 1);
});

test('a handle refuses statements after its function has returned', async () => {
  await using db = await open();
  const old = await db.transaction(async (tx) => tx);
  await db.transaction(async () => {
    await rejects(old.query(DEBIT), /the transaction has ended/);
    await rejects(old.run(DEBIT), /the transaction has ended/);
  });
  deepEqual(await column(db), [100, 100, 0]);
});

test('transactions, sessions, forks and a reopened connection use the current database', async () => {
  await using db = await open();
  const current = (it: Queryable): Promise<unknown[]> => column(it, 'SELECT DATABASE()');
  deepEqual(await db.transaction(current), ['test']);
  await db.run('CREATE DATABASE shop; USE shop');
  await db.transaction((tx) => tx.run('USE test'));
  db.faults.next('connection-lost');
  await rejects(db.query('DO 1'), { code: 'PROTOCOL_CONNECTION_LOST' });
  await using fork = await db.fork();
  for (const it of [db, fork, await db.session()]) deepEqual(await current(it), ['shop']);
  deepEqual(await db.transaction(current), ['shop']);
  await db.run('DROP DATABASE shop');
  await rejects(
    db.transaction((tx) => tx.query('DELETE FROM t')),
    { errno: 1046 },
  );
});

for (const method of ['close', 'reset'] as const) {
  test(`${method}() closes sessions and transactions`, async () => {
    await using db = await open();
    const session = await db.session();
    await session.run(`BEGIN; ${DEBIT}`);
    await rejects(
      db.transaction((tx) => tx.query(CREDIT).then(() => db[method]())),
      /the connection is closed/,
    );
    await rejects(session.query('COMMIT'), /the connection is closed/);
  });
}
