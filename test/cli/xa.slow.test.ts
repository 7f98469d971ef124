/** Tests that prepared XA transactions survive kill -9 of real processes, and appear in the binlog once. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Connection, createConnection } from 'mysql2/promise';
import { startCluster } from '../support/cluster-process.ts';
import { startServer } from '../support/server-process.ts';

/** More rows than a store keeps locks for in memory. */
const MANY = 5000;

async function connect(uri: string): Promise<Connection> {
  const connection = await createConnection({ uri, rowsAsArray: true });
  connection.on('error', () => undefined);
  return connection;
}

async function run(sql: Connection, ...statements: readonly string[]): Promise<unknown[][]> {
  let rows: unknown;
  for (const statement of statements) [rows] = await sql.query(statement);
  return rows as unknown[][];
}

/** Prepares a small transaction, a large one, and one to roll back. */
async function prepareThree(sql: Connection): Promise<void> {
  await run(sql, 'CREATE DATABASE d', 'CREATE TABLE d.t (id INT AUTO_INCREMENT PRIMARY KEY, v INT, KEY (v))');
  await run(sql, 'INSERT INTO d.t (v) VALUES (0), (0)', `SET cte_max_recursion_depth = ${MANY}`);
  await run(sql, 'ALTER TABLE d.t SET TIFLASH REPLICA 1');
  for (const [xid, statement] of Object.entries({
    small: 'UPDATE d.t SET v = 1 WHERE id = 1',
    undone: 'DELETE FROM d.t WHERE id = 2',
    large: `INSERT INTO d.t (v) WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${MANY}) SELECT 1 FROM n`,
  }))
    await run(sql, `XA START '${xid}'`, statement, `XA END '${xid}'`, `XA PREPARE '${xid}'`);
}

/** Returns the statements in the binlog that start and end XA transactions. */
async function loggedXa(sql: Connection): Promise<readonly string[]> {
  // This statement waits until the binlog has caught up.
  await run(sql, 'SHOW MASTER STATUS');
  const texts: string[] = [];
  for (const [file] of await run(sql, 'SHOW BINARY LOGS'))
    for (const event of await run(sql, `SHOW BINLOG EVENTS IN '${file}'`)) texts.push(String(event[5]));
  return texts.filter((text) => /^XA (START|COMMIT|ROLLBACK)/.test(text));
}

async function finishThree(sql: Connection): Promise<void> {
  const totals = 'SELECT COUNT(*), CAST(SUM(v) AS SIGNED) FROM d.t';
  const xids = async (): Promise<unknown[]> => (await run(sql, 'XA RECOVER')).map((row) => row[3]);
  assert.deepEqual(await xids(), ['small', 'undone', 'large']);
  assert.deepEqual(await run(sql, totals), [[2, 0]]);
  assert.deepEqual(await run(sql, 'SELECT COUNT(*) FROM d.t'), [[2]]);
  await run(sql, 'SET innodb_lock_wait_timeout = 1, lock_wait_timeout = 1');
  await assert.rejects(run(sql, 'UPDATE d.t SET v = 9 WHERE id = 1'), { errno: 1205 });
  await assert.rejects(run(sql, 'TRUNCATE TABLE d.t'), { errno: 1205 });
  // The ids of the prepared rows are not given out again, and the binlog does not wait for the prepared transactions.
  await run(sql, 'INSERT INTO d.t (v) VALUES (0)');
  assert.deepEqual(await loggedXa(sql), []);

  await run(sql, "XA COMMIT 'large'", "XA ROLLBACK 'undone'", "XA COMMIT 'small'");
  assert.deepEqual(await xids(), []);
  assert.deepEqual(await run(sql, 'SELECT COUNT(*) FROM d.t'), [[MANY + 3]]);
  for (const engine of ['TIKV', 'TIFLASH']) {
    const hinted = totals.replace('SELECT', `SELECT /*+ READ_FROM_STORAGE(${engine}[t]) */`);
    assert.deepEqual(await run(sql, hinted), [[MANY + 3, MANY + 1]]);
  }
  const events = ['large', 'small'].flatMap((xid) =>
    ['START', 'COMMIT'].map((verb) => `XA ${verb} X'${Buffer.from(xid).toString('hex')}',X'',1`),
  );
  assert.deepEqual(await loggedXa(sql), events);
}

test('prepared XA transactions survive kill -9 of a single server', async (t) => {
  const first = await startServer();
  t.after(() => first.stop());
  await prepareThree(await connect(first.url));
  await first.kill();
  const second = await startServer({ dataDirectory: first.dataDirectory });
  try {
    await finishThree(await connect(second.url));
  } finally {
    await second.stop();
  }
});

test('prepared XA transactions survive kill -9 of their gateway, and then of the whole cluster', async (t) => {
  const cluster = await startCluster({ stores: 1, gateways: 2, binlogs: 1 });
  t.after(() => cluster.stop());
  const [dying, other] = cluster.gateways;
  assert.ok(dying !== undefined && other !== undefined);
  await prepareThree(await connect(dying.url));
  await dying.end('SIGKILL');
  // The store regards the gateway's transactions as abandoned within this wait.
  const waiting = run(
    await connect(other.url),
    'SET innodb_lock_wait_timeout = 8',
    'UPDATE d.t SET v = 9 WHERE id = 1',
  );
  await assert.rejects(waiting, { errno: 1205 });

  for (const member of cluster.members) await member.end('SIGKILL');
  for (const member of cluster.members) if (member !== dying) await member.start();
  await finishThree(await connect(other.url));
});
