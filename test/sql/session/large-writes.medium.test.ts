/** Tests that large statements do without a lock for each row, and still behave as if they had them. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { openTestStorage } from '../support/test-storage.ts';
import { type SqlServer, startSqlServer } from './sql-server.ts';

type Connection = Awaited<ReturnType<SqlServer['connect']>>;

let server: SqlServer;
let [first, second] = [] as unknown as [Connection, Connection];
/** The number of keys that the last committed transaction has locked. */
let lockCount = 0;

async function numberOf(connection: Connection, sql: string): Promise<number> {
  const [rows] = (await connection.query({ sql, rowsAsArray: true })) as unknown as [unknown[][]];
  return Number(rows[0]?.[0]);
}

before(async () => {
  const storage = await openTestStorage();
  const begin = storage.begin.bind(storage);
  storage.begin = (...args) => {
    const transaction = begin(...args);
    const commit = transaction.commit.bind(transaction);
    transaction.commit = () => {
      if ((transaction.activity?.writeCount ?? 0) > 1000) lockCount = [...transaction.activity!.lockedKeys].length;
      return commit();
    };
    return transaction;
  };
  server = await startSqlServer(undefined, { storage });
  first = await server.connect();
  await first.query('CREATE DATABASE d');
  await first.query('USE d');
  second = await server.connect({ database: 'd' });
  await first.query('SET cte_max_recursion_depth = 30000');
  await first.query('CREATE TABLE n (i INT PRIMARY KEY)');
  await first.query(
    'INSERT INTO n WITH RECURSIVE r (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 20000) TABLE r',
  );
});

after(() => server.close());

async function recreate(): Promise<void> {
  await first.query('DROP TABLE IF EXISTS t');
  await first.query('CREATE TABLE t (id INT PRIMARY KEY, v INT)');
}

test('the number of key locks does not grow with the rows of INSERT … SELECT, UPDATE and DELETE', async () => {
  for (const rows of [10_000, 20_000]) {
    await recreate();
    for (const sql of [
      `INSERT INTO t SELECT i, i FROM n WHERE i <= ${rows}`,
      'UPDATE t SET v = v + 1',
      'DELETE FROM t WHERE v > 2',
    ]) {
      lockCount = 0;
      await first.query(sql);
      assert.ok(lockCount > 0 && lockCount < 9500, `${sql} has locked ${lockCount} keys`);
    }
    assert.equal(await numberOf(first, 'SELECT SUM(v) FROM t'), 2);
  }
});

test('the last rows of a large UPDATE are locked against other transactions', async () => {
  await recreate();
  await first.query('INSERT INTO t SELECT i, 0 FROM n WHERE i <= 7000');
  await first.query('BEGIN');
  await first.query('UPDATE t SET v = 1');
  for (const mode of ['UPDATE', 'SHARE'])
    await assert.rejects(second.query(`SELECT * FROM t WHERE id = 6900 FOR ${mode} NOWAIT`), { errno: 3572 });
  assert.equal(await numberOf(second, 'SELECT COUNT(*) FROM t FOR UPDATE SKIP LOCKED'), 0);
  const waiting = second.query('UPDATE t SET v = v + 10 WHERE id = 6900');
  await first.query('COMMIT');
  await waiting;
  assert.equal(await numberOf(second, 'SELECT SUM(v) FROM t'), 7010);
});

test('a duplicate among the last rows of a large INSERT … SELECT fails the statement', async () => {
  await recreate();
  await first.query('INSERT INTO t VALUES (9900, 0)');
  await assert.rejects(first.query('INSERT INTO t SELECT i, i FROM n WHERE i <= 10000'), {
    errno: 1062,
    message: /'9900'/,
  });
  await first.query('DELETE FROM t');
  await assert.rejects(first.query('INSERT INTO t SELECT IF(i = 9990, 7, i), i FROM n WHERE i <= 10000'), {
    errno: 1062,
    message: /'7'/,
  });
  assert.equal(await numberOf(first, 'SELECT COUNT(*) FROM t'), 0);
});

test('a large INSERT … SELECT waits for a transaction that has inserted one of its last keys', async () => {
  await recreate();
  await second.query('BEGIN');
  await second.query('INSERT INTO t VALUES (9900, 0)');
  await first.query('SET @n = 0');
  const inserting = first.query('INSERT INTO t SELECT i, @n := @n + 1 FROM n WHERE i <= 10000');
  while ((await numberOf(second, 'SELECT COUNT(*) FROM performance_schema.data_lock_waits')) === 0);
  await second.query('ROLLBACK');
  await inserting;
  assert.deepEqual(
    [await numberOf(first, 'SELECT MAX(v) FROM t'), await numberOf(first, 'SELECT @n')],
    [10_000, 10_000],
  );
});

test('the process list shows how far a large commit has come', async () => {
  await recreate();
  await first.query('BEGIN');
  await first.query('INSERT INTO t SELECT i, i FROM n');
  const process = server.sql.context.processes.find(first.threadId)!;
  const written = new Set<number>();
  let isDone = false;
  const committed = first.query('COMMIT').finally(() => (isDone = true));
  for (; !isDone; await nextTurn()) {
    const match = /^commit: (\d+) of 2000\d keys written$/.exec(process.stage());
    if (match !== null) written.add(Number(match[1]));
  }
  await committed;
  assert.ok(written.size > 1 && Math.max(...written) > 10_000, [...written].join());
});
