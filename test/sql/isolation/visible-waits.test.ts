/** Tests how lock waits appear in the process list and in the InnoDB lock tables. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Connection } from 'mysql2/promise';
import { rowsOf } from '../session/sql-server.ts';
import { startStoreServer } from '../support/store-server.ts';

const IN_MYSQL_S_WORDS = `SELECT w.blocking_thread_id AS holder, w.requesting_thread_id AS waiter, l.object_name AS tab,
  l.index_name AS idx, l.lock_status AS status, l.lock_data AS data, b.lock_status AS theirs
  FROM performance_schema.data_lock_waits w
  JOIN performance_schema.data_locks l ON l.engine_lock_id = w.requesting_engine_lock_id
  JOIN performance_schema.data_locks b ON b.engine_lock_id = w.blocking_engine_lock_id ORDER BY idx`;

/** Polls until the query returns `count` rows. */
async function untilRows(connection: Connection, sql: string, count: number): Promise<Record<string, unknown>[]> {
  for (;;) {
    const rows = await rowsOf(connection, sql);
    if (rows.length === count) return rows;
  }
}

test('row lock waits and metadata lock waits are shown in the system tables', async () => {
  const server = await startStoreServer();
  const [holder, updater, inserter, definer, watcher] = await Promise.all([1, 2, 3, 4, 5].map(() => server.connect()));
  assert.ok(holder && updater && inserter && definer && watcher);
  await holder.query('CREATE DATABASE d');
  for (const connection of [holder, updater, inserter, definer]) await connection.query('USE d');
  await holder.query(
    'CREATE TABLE t (id INT PRIMARY KEY, name VARCHAR(20) COLLATE utf8mb4_0900_bin, n INT, UNIQUE KEY named (n, name))',
  );
  await holder.query("INSERT INTO t VALUES (1, 'a', 5)");
  await holder.query('BEGIN');
  await holder.query("UPDATE t SET name = 'b' WHERE id = 1");
  const updated = updater.query('UPDATE t SET id = 2 WHERE id = 1');
  const inserted = inserter.query("INSERT INTO t VALUES (3, 'b', 5)");
  const waits = await untilRows(watcher, IN_MYSQL_S_WORDS, 2);
  const common = { holder: holder.threadId, tab: 't', status: 'WAITING', theirs: 'GRANTED' };
  assert.deepEqual(waits, [
    { ...common, waiter: inserter.threadId, idx: 'named', data: "5, 'b'" },
    { ...common, waiter: updater.threadId, idx: 'PRIMARY', data: '1' },
  ]);
  const inSys = `SELECT waiting_pid AS waiter, blocking_pid AS holder, locked_table AS tab, locked_index AS idx,
    waiting_query AS query, sql_kill_blocking_connection AS cure FROM sys.innodb_lock_waits ORDER BY idx`;
  const known = { holder: holder.threadId, tab: '`d`.`t`', cure: `KILL ${holder.threadId}` };
  assert.deepEqual(await rowsOf(watcher, inSys), [
    { ...known, waiter: inserter.threadId, idx: 'named', query: "INSERT INTO t VALUES (3, 'b', 5)" },
    { ...known, waiter: updater.threadId, idx: 'PRIMARY', query: 'UPDATE t SET id = 2 WHERE id = 1' },
  ]);
  const changed = definer.query('TRUNCATE TABLE t');
  const waiting = "SELECT id AS id, state AS state FROM information_schema.processlist WHERE state LIKE 'Waiting%'";
  assert.deepEqual(await untilRows(watcher, waiting, 1), [
    { id: definer.threadId, state: 'Waiting for table metadata lock' },
  ]);
  const transactions =
    'SELECT trx_mysql_thread_id AS id, trx_state AS state FROM information_schema.innodb_trx ORDER BY id';
  assert.deepEqual((await rowsOf(watcher, transactions)).slice(0, 3), [
    { id: holder.threadId, state: 'RUNNING' },
    { id: updater.threadId, state: 'LOCK WAIT' },
    { id: inserter.threadId, state: 'LOCK WAIT' },
  ]);
  await holder.query('ROLLBACK');
  await Promise.all([updated, inserted, changed]);
  assert.deepEqual(await rowsOf(watcher, 'SELECT * FROM performance_schema.data_lock_waits'), []);
  assert.deepEqual(await rowsOf(watcher, 'SELECT * FROM performance_schema.data_locks'), []);
  await server.close();
});
