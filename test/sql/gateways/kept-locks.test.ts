/** FLUSH TABLES WITH READ LOCK, LOCK TABLES and LOCK INSTANCE FOR BACKUP among two gateways. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause } from '../../../base/index.ts';
import { SqlError } from '../../../engine/index.ts';
import { type GatewaySession, openTwoGateways, type TwoGateways } from './two-gateways.ts';

const isError = (errno: number) => (error: unknown) => error instanceof SqlError && error.errno === errno;

interface Fixture extends TwoGateways {
  readonly left: GatewaySession;
  readonly right: GatewaySession;
}

async function withTable(run: (fixture: Fixture) => Promise<void>): Promise<void> {
  const gateways = await openTwoGateways();
  const [left, right] = [gateways.a.session(), gateways.b.session()];
  await left.query('CREATE DATABASE d');
  for (const session of [left, right]) await session.query('USE d');
  await left.query('CREATE TABLE t (id INT PRIMARY KEY, v INT)');
  await left.query('INSERT INTO t VALUES (1, 1)');
  await run({ ...gateways, left, right });
  await gateways.close();
}

interface Waiting {
  readonly done: Promise<(string | null)[][]>;
}

/** Starts a statement and sees it wait. */
async function waiting({ world }: TwoGateways, session: GatewaySession, sql: string): Promise<Waiting> {
  let isOver = false;
  const running = session.start(sql);
  const end = (): void => {
    isOver = true;
  };
  running.then(end, end);
  await world.run(1500);
  assert.equal(isOver, false, sql);
  return { done: running };
}

test('the global read lock blocks commits on every gateway', () =>
  withTable(async (fixture) => {
    const { world, left, right, a, b } = fixture;
    const [early, local] = [b.session(), a.session()];
    await early.query('BEGIN');
    await early.query('INSERT INTO d.t VALUES (2, 2)');
    await left.query('FLUSH TABLES WITH READ LOCK');
    const running = [
      await waiting(fixture, early, 'COMMIT'),
      await waiting(fixture, right, 'INSERT INTO t VALUES (3, 3)'),
      await waiting(fixture, local, 'UPDATE d.t SET v = 9 WHERE id = 1'),
      await waiting(fixture, b.session(), 'CREATE TABLE d.u (id INT)'),
      await waiting(fixture, b.session(), 'CREATE USER somebody'),
    ];
    const states = await left.query(
      "SELECT state FROM information_schema.cluster_processlist WHERE state LIKE 'Waiting%' ORDER BY 1",
    );
    assert.deepEqual(states.flat(), ['Waiting for commit lock', ...new Array(4).fill('Waiting for global read lock')]);
    assert.deepEqual(await left.query('SELECT * FROM t'), [['1', '1']]);
    await assert.rejects(left.query('INSERT INTO t VALUES (4, 4)'), isError(1223));
    await left.query('UNLOCK TABLES');
    await world.settle(Promise.all(running.map(({ done }) => done)));
    assert.deepEqual(await left.query('SELECT * FROM t ORDER BY id'), [
      ['1', '9'],
      ['2', '2'],
      ['3', '3'],
    ]);
  }));

test('a wait for the global read lock ends at lock_wait_timeout, and closing a session releases its lock', () =>
  withTable(async ({ left, right }) => {
    await left.query('FLUSH TABLES WITH READ LOCK');
    await right.query('SET lock_wait_timeout = 1');
    await assert.rejects(right.query('INSERT INTO t VALUES (2, 2)'), isError(1205));
    await right.query('FLUSH TABLES WITH READ LOCK');
    await left.query('UNLOCK TABLES');
    await left.query('SET lock_wait_timeout = 1');
    await assert.rejects(left.query('INSERT INTO t VALUES (2, 2)'), isError(1205));
    await right.close();
    await left.query('INSERT INTO t VALUES (2, 2)');
  }));

test('LOCK TABLES READ blocks writers on all gateways, and LOCK TABLES WRITE also blocks readers', () =>
  withTable(async (fixture) => {
    const { world, left, right, b } = fixture;
    const other = b.session();
    await left.query('LOCK TABLES t READ');
    await other.query('LOCK TABLES d.t READ');
    const inserted = await waiting(fixture, right, 'INSERT INTO t VALUES (2, 2)');
    const altered = await waiting(fixture, fixture.a.session(), 'ALTER TABLE d.t ADD INDEX (v)');
    await assert.rejects(left.query('SELECT * FROM u'), isError(1100));
    await assert.rejects(left.query('DELETE FROM t'), isError(1099));
    await left.query('UNLOCK TABLES');
    await other.query('UNLOCK TABLES');
    await world.settle(Promise.all([inserted.done, altered.done]));

    await left.query('LOCK TABLES t WRITE');
    const read = await waiting(fixture, right, 'SELECT COUNT(*) FROM t');
    await left.query('INSERT INTO t VALUES (3, 3)');
    await left.query('ALTER TABLE t ADD w INT');
    await left.query('TRUNCATE t');
    await left.query('INSERT INTO t VALUES (5, 5, 5)');
    await left.query('BEGIN');
    assert.deepEqual(await world.settle(read.done), [['1']]);
  }));

test('LOCK TABLES waits for a transaction that wrote the table, without blocking other writers', () =>
  withTable(async (fixture) => {
    const { world, left, right, a, b } = fixture;
    await right.query('CREATE TABLE u (id INT PRIMARY KEY)');
    await right.query('BEGIN');
    await right.query('INSERT INTO t VALUES (2, 2)');
    const locked = await waiting(fixture, left, 'LOCK TABLES t READ, u READ');
    await right.query('INSERT INTO u VALUES (1)');
    await b.session().query('INSERT INTO d.t VALUES (3, 3)');
    await a.session().query('INSERT INTO d.t VALUES (4, 4)');
    await right.query('COMMIT');
    await world.settle(locked.done);
    assert.deepEqual(await left.query('SELECT COUNT(*) FROM t'), [['4']]);
  }));

test('LOCK INSTANCE FOR BACKUP blocks DDL of other sessions, but no writes', () =>
  withTable(async (fixture) => {
    const { world, left, right } = fixture;
    await left.query('LOCK INSTANCE FOR BACKUP');
    await right.query('INSERT INTO t VALUES (2, 2)');
    const created = await waiting(fixture, right, 'CREATE TABLE u (id INT)');
    await left.query('CREATE TABLE w (id INT)');
    await left.query('UNLOCK INSTANCE');
    await world.settle(created.done);
  }));

test('a session that ends while it waits for a lock leaves none behind', () =>
  withTable(async (fixture) => {
    const { world, left, right, b } = fixture;
    await right.query('BEGIN');
    await right.query('INSERT INTO t VALUES (2, 2)');
    const leaving = b.session();
    const refused = assert.rejects(leaving.start('LOCK TABLES d.t WRITE'), isError(1317));
    const ended = leaving.close();
    await right.query('COMMIT');
    await world.settle(Promise.all([refused, ended]));
    await left.query('INSERT INTO t VALUES (3, 3)');
  }));

test('the global read lock of an unresponsive gateway expires with its lease, and its connection is closed', () =>
  withTable(async ({ world, left, right, b }) => {
    await right.query('FLUSH TABLES WITH READ LOCK');
    b.storage.hold();
    const startedMs = world.queue.nowMs;
    await left.query('INSERT INTO t VALUES (2, 2)');
    const waitedMs = world.queue.nowMs - startedMs;
    assert.ok(waitedMs >= 3000 && waitedMs <= 15_000, `${waitedMs} ms`);
    b.storage.release();
    await world.run(1000);
    assert.equal(right.isCut, true);
    await right.close();
    await b.session().query('INSERT INTO d.t VALUES (3, 3)');
  }));

test('a RENAME that waits for LOCK TABLES runs before the waiting writers of every gateway', () =>
  withTable(async (fixture) => {
    const { world, left, a, b } = fixture;
    for (const [round, delayMs] of [0, 0, 300, 300, 1200, 1200].entries()) {
      const renamer = round % 2 === 0 ? a : b;
      await left.query('CREATE TABLE next LIKE t');
      await left.query('LOCK TABLES t WRITE');
      const running = [a, b].map((gateway, id) =>
        gateway.session().start(`INSERT INTO d.t VALUES (${10 * round + 10 + id}, 0)`),
      );
      await world.run(100);
      running.push(renamer.session().start(`RENAME TABLE d.t TO d.old${round}, d.next TO d.t`));
      const isWaiting = () =>
        renamer.layer.context.processes
          .all()
          .some((each) => each.info()?.startsWith('RENAME') && each.stage().includes('metadata lock'));
      while (!isWaiting()) await world.run(1);
      await world.run(delayMs);
      await left.query('UNLOCK TABLES');
      await world.settle(Promise.all(running));
      assert.deepEqual(await left.query('SELECT COUNT(*) FROM t'), [['2']], `round ${round}`);
    }
  }));

test('the holder of a table lock can alter the table while DDL on another gateway waits for it', () =>
  withTable(async (fixture) => {
    const { world, left, right } = fixture;
    await left.query('SET lock_wait_timeout = 5');
    await left.query('LOCK TABLES t WRITE');
    const { done } = await waiting(fixture, right, 'RENAME TABLE t TO u');
    await left.query('UPDATE t SET v = 2');
    await left.query('ALTER TABLE t ADD w INT DEFAULT 3');
    await left.query('UNLOCK TABLES');
    await world.settle(done);
    assert.deepEqual(await left.query('SELECT * FROM u'), [['1', '2', '3']]);
  }));

test('LOCK TABLES is granted although an exchange between the gateways takes longer than an attempt', () =>
  withTable(async (fixture) => {
    const { world, left, right, a, b } = fixture;
    const { timers } = world.machine('network');
    a.storage.beforeTimestamp = () => pause(timers, 300);
    b.storage.beforeTimestamp = () => pause(timers, 1500);
    await left.query('LOCK TABLES t WRITE');
    for (const { storage } of [a, b]) storage.beforeTimestamp = undefined;
    const { done } = await waiting(fixture, right, 'INSERT INTO t VALUES (2, 2)');
    await left.query('UNLOCK TABLES');
    await world.settle(done);
  }));
