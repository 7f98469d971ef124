/** GET_LOCK, KILL and the lists of connections among two gateways. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SqlError } from '../../../engine/index.ts';
import { type GatewaySession, openTwoGateways, type TwoGateways } from './two-gateways.ts';

const isError = (errno: number) => (error: unknown) => error instanceof SqlError && error.errno === errno;

async function value(session: GatewaySession, expression: string): Promise<string | null> {
  return (await session.query(`SELECT ${expression}`))[0]?.[0] ?? null;
}

async function withGateways(run: (gateways: TwoGateways) => Promise<void>): Promise<void> {
  const gateways = await openTwoGateways();
  await run(gateways);
  await gateways.close();
}

test('a GET_LOCK lock is exclusive across all gateways', () =>
  withGateways(async ({ a, b }) => {
    const [left, right, other] = [a.session(), b.session(), a.session()];
    assert.equal(await value(left, "GET_LOCK('Job', 0)"), '1');
    assert.equal(await value(right, "GET_LOCK('job', 0)"), '0');
    assert.equal(await value(other, "GET_LOCK('job', 0)"), '0');
    assert.equal(await value(right, "GET_LOCK('other', 0)"), '1');
    const holder = await value(left, 'CONNECTION_ID()');
    for (const session of [left, right, other]) {
      assert.equal(await value(session, "IS_USED_LOCK('job')"), holder);
      assert.equal(await value(session, "IS_FREE_LOCK('job')"), '0');
    }
    assert.equal(await value(right, "RELEASE_LOCK('job')"), '0');
    assert.equal(await value(left, "GET_LOCK('job', 0)"), '1', 'it is taken twice');
    assert.equal(await value(left, "RELEASE_LOCK('job')"), '1');
    assert.equal(await value(right, "GET_LOCK('job', 0)"), '0');
    assert.equal(await value(left, "RELEASE_LOCK('job')"), '1');
    assert.equal(await value(left, "RELEASE_LOCK('job')"), null);
    assert.equal(await value(right, "IS_FREE_LOCK('job')"), '1');
    assert.equal(await value(right, "GET_LOCK('job', 0)"), '1');
    assert.equal(await value(right, 'RELEASE_ALL_LOCKS()'), '2');
    assert.equal(await value(left, "IS_USED_LOCK('job')"), null);
  }));

test('GET_LOCK waits for a lock on another gateway until it is released or the timeout expires', () =>
  withGateways(async ({ world, a, b }) => {
    const [left, right] = [a.session(), b.session()];
    assert.equal(await value(left, "GET_LOCK('job', 0)"), '1');
    const startedMs = world.queue.nowMs;
    assert.equal(await value(right, "GET_LOCK('job', 2)"), '0');
    assert.ok(Math.round(world.queue.nowMs - startedMs) >= 2000);
    const waiting = right.start("SELECT GET_LOCK('job', 60)");
    await world.run(1000);
    await left.query("SELECT RELEASE_LOCK('job')");
    assert.deepEqual(await world.settle(waiting), [['1']]);
    assert.equal(await value(left, "GET_LOCK('job', 0)"), '0');
    await right.close();
    assert.equal(await value(left, "GET_LOCK('job', 0)"), '1', 'the end of a session frees its locks');
  }));

test('max_execution_time ends the wait for a lock, whichever gateway holds it', () =>
  withGateways(async ({ world, a, b }) => {
    assert.equal(await value(a.session(), "GET_LOCK('job', 0)"), '1');
    for (const session of [a.session(), b.session()]) {
      const startedMs = world.queue.nowMs;
      assert.deepEqual(await session.query("SELECT /*+ MAX_EXECUTION_TIME(500) */ GET_LOCK('job', 60)"), [['0']]);
      assert.ok(world.queue.nowMs - startedMs < 1000);
    }
  }));

test('sessions that compete for one user lock get it one at a time', () =>
  withGateways(async ({ world, a, b }) => {
    let holders = 0;
    let most = 0;
    const worker = async (session: GatewaySession): Promise<void> => {
      assert.deepEqual(await session.start("SELECT GET_LOCK('job', 300)"), [['1']]);
      most = Math.max(most, ++holders);
      await session.start('SELECT SLEEP(0.2)');
      holders--;
      assert.deepEqual(await session.start("SELECT RELEASE_LOCK('job')"), [['1']]);
    };
    const workers: Promise<void>[] = [];
    for (let i = 0; i < 6; i++) workers.push(worker(a.session()), worker(b.session()));
    await world.settle(Promise.all(workers));
    assert.equal(most, 1);
  }));

test('user locks of an unresponsive gateway expire with its lease, and their connections are closed', () =>
  withGateways(async ({ world, a, b }) => {
    const [left, right] = [a.session(), b.session()];
    assert.equal(await value(right, "GET_LOCK('job', 0)"), '1');
    b.storage.hold();
    const startedMs = world.queue.nowMs;
    assert.equal(await value(left, "GET_LOCK('job', 60)"), '1');
    assert.ok(world.queue.nowMs - startedMs >= 3000, 'it waits for the lease');
    assert.equal(right.isCut, false);
    b.storage.release();
    await world.run(1000);
    assert.equal(right.isCut, true);
    await right.close();
    assert.equal(await value(b.session(), "GET_LOCK('job', 0)"), '0');
  }));

test('KILL QUERY during a GET_LOCK wait leaves no lock behind', () =>
  withGateways(async ({ world, a, b }) => {
    const [left, right, third] = [a.session(), b.session(), b.session()];
    const id = await value(right, 'CONNECTION_ID()');
    assert.equal(await value(left, "GET_LOCK('job', 0)"), '1');
    const waiting = right.start("SELECT GET_LOCK('job', 60)");
    waiting.catch(() => undefined);
    await world.run(500);
    await left.query(`KILL QUERY ${id}`);
    await assert.rejects(world.settle(waiting), isError(1317));
    await left.query("SELECT RELEASE_LOCK('job')");
    assert.equal(await value(third, "GET_LOCK('job', 0)"), '1');
  }));

test('KILL reaches connections of every gateway', () =>
  withGateways(async ({ a, b }) => {
    const [left, right] = [a.session(), b.session()];
    const id = Number(await value(right, 'CONNECTION_ID()'));
    assert.notEqual(id, Number(await value(left, 'CONNECTION_ID()')));
    await left.query(`KILL ${id}`);
    assert.equal(right.isCut, true);
    await right.close();
    await assert.rejects(left.query(`KILL ${id}`), isError(1094));
    await assert.rejects(left.query('KILL 7'), isError(1094));
  }));

test('cluster_processlist shows the connections of all gateways', () =>
  withGateways(async ({ a, b }) => {
    const [left, right] = [a.session(), b.session()];
    const ids = [await value(left, 'CONNECTION_ID()'), await value(right, 'CONNECTION_ID()')];
    const rows = await left.query('SELECT id, instance, info FROM information_schema.cluster_processlist ORDER BY id');
    assert.deepEqual(
      rows.map(([id]) => id),
      ids.sort((one, other) => Number(one) - Number(other)),
    );
    assert.equal(new Set(rows.map(([, instance]) => instance)).size, 2);
    assert.equal(rows.filter(([, , info]) => info?.includes('cluster_processlist')).length, 1);
    assert.equal((await left.query('SELECT id FROM information_schema.processlist')).length, 1);
  }));

test('the connection that completes a GET_LOCK deadlock across gateways gets error 3058 and keeps its locks', () =>
  withGateways(async ({ world, a, b }) => {
    const [first, second, third] = [a.session(), b.session(), b.session()];
    for (const [at, session] of [first, second, third].entries()) await session.query(`SELECT GET_LOCK('l${at}', 0)`);
    assert.equal(await value(first, "GET_LOCK('l2', 1)"), '0', 'a wait that has ended is forgotten');
    const thirdWaits = third.start("SELECT GET_LOCK('l0', 60)");
    const secondWaits = second.start("SELECT GET_LOCK('l2', 60)");
    await world.run(500);
    assert.equal(await value(first, "GET_LOCK('l1', 0)"), '0');
    await assert.rejects(first.query("SELECT GET_LOCK('l1', 60)"), isError(3058));
    assert.equal(await value(first, 'RELEASE_ALL_LOCKS()'), '1');
    assert.deepEqual(await world.settle(thirdWaits), [['1']]);
    await assert.rejects(third.query("SELECT GET_LOCK('l1', 60)"), isError(3058));
    await third.close();
    assert.deepEqual(await world.settle(secondWaits), [['1']]);
  }));

test('if two connections complete a GET_LOCK deadlock at the same time, only one gets error 3058', () =>
  withGateways(async ({ world, a, b }) => {
    const sessions = [a.session(), b.session()];
    for (const [at, session] of sessions.entries()) await session.query(`SELECT GET_LOCK('l${at}', 0)`);
    const outcomes = sessions.map((session, at) =>
      session.start(`SELECT GET_LOCK('l${1 - at}', 60)`).then(String, async (error: SqlError) => {
        await session.start('SELECT RELEASE_ALL_LOCKS()');
        return String(error.errno);
      }),
    );
    assert.deepEqual((await world.settle(Promise.all(outcomes))).sort(), ['1', '3058']);
  }));
