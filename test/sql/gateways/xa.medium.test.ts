/** Tests durable XA transactions on two gateways, including a gateway that stalls at each step of the protocol. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Logger } from '../../../base/index.ts';
import type { SqlOptions } from '../../../sql/open-sql.ts';
import { readXaRecords } from '../../../sql/schema/catalog/xa-records.ts';
import { type Gateway, type GatewaySession, openTwoGateways } from './two-gateways.ts';

/** Longer than a schema lease and a recovery round. */
const EVICTION_MS = 13_000;
const RECOVERED = [['1', '1', '0', 'x']];

async function open(more: Partial<SqlOptions> = {}) {
  const gateways = await openTwoGateways(more);
  const [one, other] = [gateways.a.session(), gateways.b.session()];
  await run(one, 'CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY, v INT, KEY (v))');
  await run(one, 'INSERT INTO d.t VALUES (1, 0), (2, 0)');
  await run(other, 'SET innodb_lock_wait_timeout = 1, lock_wait_timeout = 1');
  return { ...gateways, one, other };
}

async function run(session: GatewaySession, ...statements: readonly string[]): Promise<void> {
  for (const sql of statements) await session.query(sql);
}

function refused(session: GatewaySession, sql: string, errno: number): Promise<void> {
  return assert.rejects(session.query(sql), { errno }, sql);
}

function work(session: GatewaySession): Promise<void> {
  return run(session, "XA START 'x'", 'UPDATE d.t SET v = v + 1', "XA END 'x'");
}

async function prepare(session: GatewaySession): Promise<void> {
  await work(session);
  await session.query("XA PREPARE 'x'");
}

/** Returns the value that both rows have, in the table and in its index. */
async function commonValue(session: GatewaySession): Promise<number> {
  const rows = await session.query('SELECT v FROM d.t IGNORE INDEX (v) UNION ALL SELECT v FROM d.t FORCE INDEX (v)');
  assert.deepEqual(rows, Array(4).fill(rows[0]));
  return Number(rows[0]?.[0]);
}

/** Stalls the gateway before its request number `step`. The returned function tells whether that has happened. */
function stallAt({ storage }: Gateway, step: number): () => boolean {
  let left = step;
  storage.beforeTimestamp = () => {
    if (left-- === 0) storage.hold();
    return undefined;
  };
  return () => left < 0;
}

test('an XID is unique across gateways until its transaction or session ends', async () => {
  const { one, other, close } = await open();
  await work(one);
  await refused(other, "XA START 'x', '', 7", 1440);
  await refused(other, "XA COMMIT 'x'", 1397);
  await one.query("XA PREPARE 'x'");
  await refused(other, "XA START 'x'", 1440);
  await refused(one, "XA START 'x'", 1440);
  await refused(other, "XA COMMIT 'x', '', 7", 1397);
  await other.query("XA COMMIT 'x'");
  await work(one);
  await one.close();
  await run(other, "XA START 'x'", "XA END 'x'", "XA COMMIT 'x' ONE PHASE");
  assert.equal(await commonValue(other), 1);
  await close();
});

test('a prepared transaction blocks writers, DDL and LOCK TABLES after its gateway is gone, but no readers', async () => {
  const { world, a, b, one, other } = await open();
  await run(one, 'CREATE TABLE d.big (id INT PRIMARY KEY, v INT)', 'SET cte_max_recursion_depth = 2000');
  await one.query(
    'INSERT INTO d.big WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1100) SELECT i, i FROM n',
  );
  await run(one, "XA START 'x'", 'UPDATE d.t SET v = 1', 'INSERT INTO d.big VALUES (0, 0)');
  await run(one, "XA END 'x'", "XA PREPARE 'x'");
  await world.settle(a.layer.close());
  await world.run(25_000);

  assert.equal(await commonValue(other), 0);
  assert.deepEqual(await other.query('SELECT v FROM d.t WHERE id = 2'), [['0']]);
  for (const sql of [
    'UPDATE d.t SET v = 5 WHERE id = 2',
    'INSERT INTO d.big VALUES (0, 1)',
    'DROP TABLE d.t',
    'DROP DATABASE d',
    'ALTER TABLE d.t MODIFY v BIGINT',
    'LOCK TABLES d.t READ',
  ])
    await refused(other, sql, 1205);

  const online = b.session().start('CREATE INDEX v ON d.big (v)');
  await world.run(1000);
  assert.deepEqual(await other.query('XA RECOVER'), RECOVERED);
  await other.query("XA COMMIT 'x'");
  await world.settle(online);
  assert.equal(await commonValue(other), 1);
  assert.deepEqual(await other.query('SELECT id FROM d.big FORCE INDEX (v) WHERE v = 0'), [['0']]);
  await world.settle(b.layer.close());
});

test('of two gateways that finish one XA transaction at once, one succeeds and the other gets error 1397', async () => {
  const { world, one, other, close } = await open();
  let expected = 0;
  for (const verbs of [
    ['COMMIT', 'COMMIT'],
    ['COMMIT', 'ROLLBACK'],
    ['ROLLBACK', 'COMMIT'],
  ]) {
    await prepare(one);
    const attempts = [one, other].map((session, i) =>
      session.start(`XA ${verbs[i]} 'x'`).then(
        () => 0,
        (error: { errno: number }) => error.errno,
      ),
    );
    const errors = await world.settle(Promise.all(attempts));
    assert.deepEqual([...errors].sort(), [0, 1397]);
    if (verbs[errors.indexOf(0)] === 'COMMIT') expected++;
    assert.equal(await commonValue(other), expected);
  }
  await close();
});

for (const verb of ['PREPARE', 'COMMIT', 'ROLLBACK']) {
  test(`a gateway that stalls at any step of XA ${verb} leaves a transaction that another can finish`, async () => {
    const { world, a, b, one, other, close } = await open();
    let expected = 0;
    let step = 0;
    for (let hasStalled = true; hasStalled; step++) {
      await (verb === 'PREPARE' ? work(one) : prepare(one));
      const isStalled = stallAt(a, step);
      let isDone = false;
      const succeeds = one.start(`XA ${verb} 'x'`).then(
        () => (isDone = true),
        () => false,
      );
      await world.run(EVICTION_MS, () => isDone);
      hasStalled = !isDone && isStalled();

      const isPrepared = (await other.query('XA RECOVER')).length > 0;
      if (isPrepared) await other.query("XA COMMIT 'x'");
      else await refused(other, "XA COMMIT 'x'", 1397);
      if (isPrepared || verb === 'COMMIT') expected++;
      assert.equal(await commonValue(other), expected, `step ${step}`);
      assert.deepEqual(await world.settle(readXaRecords(b.storage)), []);

      a.storage.beforeTimestamp = undefined;
      a.storage.release();
      const isOwnOutcome = verb === 'PREPARE' ? isPrepared : !isPrepared;
      assert.equal(await world.settle(succeeds), isOwnOutcome, `step ${step}`);
      await world.run(1000);
      await other.query('SELECT * FROM d.t FOR UPDATE');
      assert.equal(await commonValue(one), expected, `step ${step}`);
    }
    assert.ok(step >= (verb === 'PREPARE' ? 3 : 4), 'the statement has stalled at each of its requests');
    await close();
  });
}

test('a deadlock rolls an XA transaction back, after which it cannot be prepared or continued', async () => {
  const { world, one, other, close } = await open();
  await run(other, 'SET innodb_lock_wait_timeout = 50', 'BEGIN', 'UPDATE d.t SET v = 2 WHERE id = 2');
  await run(other, 'INSERT INTO d.t VALUES (3, 2), (4, 2)');
  await run(one, "XA START 'x'", 'UPDATE d.t SET v = 1 WHERE id = 1');
  const waiting = other.start('UPDATE d.t SET v = 2 WHERE id = 1');
  await world.run(100);
  await refused(one, 'UPDATE d.t SET v = 1 WHERE id = 2', 1213);
  await world.settle(waiting);
  await refused(one, 'INSERT INTO d.t VALUES (9, 9)', 1614);
  await refused(one, "XA END 'x'", 1614);
  await refused(one, "XA PREPARE 'x'", 1399);
  await refused(one, "XA COMMIT 'x' ONE PHASE", 1614);
  await refused(one, "XA ROLLBACK 'x'", 1397);
  await other.query('ROLLBACK');
  assert.equal(await commonValue(one), 0);
  await close();
});

test('a prepared XA transaction that stays attached to its session includes temporary table writes and survives a disconnect', async () => {
  const { a, one, other, close } = await open();
  await one.query('CREATE TEMPORARY TABLE d.own (id INT)');
  for (const verb of ['ROLLBACK', 'COMMIT']) {
    await run(one, "XA START 'x'", 'INSERT INTO d.own VALUES (1)', 'UPDATE d.t SET v = v + 1');
    await run(one, "XA END 'x'", "XA PREPARE 'x'");
    await refused(one, 'UPDATE d.t SET v = 7', 1399);
    await refused(a.session(), "XA COMMIT 'x'", 1397);
    await one.query(`XA ${verb} 'x'`);
  }
  assert.deepEqual(await one.query('SELECT * FROM d.own'), [['1']]);
  await prepare(one);
  await one.close();
  await other.query("XA COMMIT 'x'");
  assert.equal(await commonValue(other), 2);
  await close();
});

test('the global read lock blocks XA COMMIT', async () => {
  const { one, other, close } = await open();
  await prepare(one);
  await one.query('FLUSH TABLES WITH READ LOCK');
  await refused(other, "XA COMMIT 'x'", 1205);
  await one.query('UNLOCK TABLES');
  await other.query("XA COMMIT 'x'");
  await close();
});

test('an XA transaction that stays prepared for long is reported to the operator', async () => {
  const warnings: unknown[] = [];
  const warn = ({ xid }: { xid: string }): number => warnings.push(xid);
  const logger = { warn, info: () => undefined } as unknown as Logger;
  const { world, b, one, other, close } = await open({ logger });
  await prepare(one);
  await world.run(65_000);
  const table = 'information_schema.prepared_xa_transactions';
  const [row = []] = await other.query(
    `SELECT XID, PREPARED_SECONDS, STARTED_ON, TABLE_NAMES, BLOCKS_GC FROM ${table}`,
  );
  assert.deepEqual(row, ["X'78',X'',1", '65', 'gateway-a:4000', 'd.t', 'NO']);
  assert.deepEqual(warnings, [row[0], row[0]]);
  assert.equal(b.layer.context.branches.summary.count, 1);
  assert.ok(b.layer.context.branches.summary.oldestSeconds >= 60);

  await other.query('CREATE USER guest');
  assert.deepEqual(await (await b.login('guest')).query(`SELECT * FROM ${table}`), []);
  await other.query(`XA ROLLBACK ${row[0]}`);
  await world.run(2000);
  assert.deepEqual(b.layer.context.branches.summary, { count: 0, oldestSeconds: 0 });
  await close();
});

test('the entries of a dropped index are kept while a prepared transaction holds locks on some of them', async () => {
  const { world, b, one, other, close } = await open();
  await run(one, 'CREATE TABLE d.u (id INT PRIMARY KEY, k INT UNIQUE, v INT)', 'INSERT INTO d.u VALUES (1, 1, 0)');
  await run(one, "XA START 'x'", 'UPDATE d.u SET k = 2 WHERE k = 1', "XA END 'x'", "XA PREPARE 'x'");
  await other.query('DROP INDEX k ON d.u');
  const destroyed: unknown[] = [];
  b.storage.destroyRange = async (range) => void destroyed.push(range);
  await world.settle(b.layer.catalog.discarded.collect());
  assert.equal(destroyed.length, 0);
  await other.query("XA COMMIT 'x'");
  await world.settle(b.layer.catalog.discarded.collect());
  assert.equal(destroyed.length, 1);
  await close();
});
