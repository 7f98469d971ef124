/**
 * Tests that after the wall clock jumps ahead and is corrected, timestamps keep advancing and datetimes are either
 * translated or rejected.
 */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type Clock, keyOf, MemoryDisk, physicalMsOf, realEnv } from '../../../base/index.ts';
import { liveBarriers } from '../../../pd/cluster/gc.ts';
import { PlacementDriver } from '../../../pd/index.ts';
import { GcBarrierExpiryClock } from '../../../pd/server/barrier-clock.ts';
import { whyTimeIsUnreliable } from '../../../sql/index.ts';
import { ClockHistory } from '../../../sql/session/cluster/clock-history.ts';
import { MemoryEngine, MemoryStore, openClusterClock, openStorage } from '../../../tikv-lite/index.ts';
import { openBackedServer } from '../../backup/backed-server.ts';
import { aRegion, aStore } from '../../pd/support/fixtures.ts';
import { SqlHarness } from '../support/sql-harness.ts';

const DAY_MS = 86_400_000;
const START_MS = Date.UTC(2026, 0, 1);

/** Stands still until it is moved. */
class HandClock implements Clock {
  elapsedMs = 0;
  aheadMs = 0;
  nowMs = (): number => START_MS + this.elapsedMs + this.aheadMs;
  monotonicMs = (): number => this.elapsedMs;
  nowMicros = (): number => this.nowMs() * 1000;
}

async function open() {
  const clock = new HandClock();
  const { timers } = realEnv;
  const store = new MemoryStore({ engine: new MemoryEngine(), clock, timers });
  const storage = await openStorage({ host: store.host, oracle: store.oracle, clock, timers });
  const timestampMs = async (): Promise<number> => physicalMsOf(await storage.currentTs());
  /** A day ahead for three seconds. */
  const jump = async (): Promise<void> => {
    clock.aheadMs = DAY_MS;
    clock.elapsedMs += 3000;
    await timestampMs();
    clock.aheadMs = 0;
  };
  return { clock, store, storage, timestampMs, jump };
}

test('transaction timestamps advance with the monotonic clock while the wall clock is far behind them', async () => {
  const { clock, timestampMs, jump } = await open();
  await jump();
  const before = await timestampMs();
  clock.elapsedMs += 10_000;
  assert.equal((await timestampMs()) - before, 9900);
  for (let day = 0; day < 101; day++) {
    clock.elapsedMs += DAY_MS;
    await timestampMs();
  }
  assert.equal(await timestampMs(), clock.nowMs());
});

test('the locks of a long transaction do not expire while timestamps are ahead of the wall clock', async () => {
  const { clock, storage, jump } = await open();
  await jump();
  const begin = async () => storage.begin(await storage.currentTs(), { mode: 'pessimistic', maxMemoryBytes: 1024 });
  const holder = await begin();
  clock.elapsedMs += 60_000;
  await holder.lockKeys([keyOf('a')], { forUpdateTs: await storage.currentTs(), waitTimeoutMs: 0 });
  const other = await begin();
  await assert.rejects(async () => other.lockKeys([keyOf('a')], { forUpdateTs: other.startTs, waitTimeoutMs: 0 }), {
    kind: 'lock-not-available',
  });
  await storage.close();
});

test('a hold on garbage collection (GC barrier) lasts for its TTL even if the wall clock jumps', () => {
  const clock = new HandClock();
  const barriers = new GcBarrierExpiryClock(clock);
  const ts = 1n as never;
  const barrier = barriers.recordClockOffset({ barrierId: 'b', ts, expiresAtMs: clock.nowMs() + 60_000 });
  const state = { gcSafePoint: ts, txnSafePoint: ts, barriers: [barrier] };
  const live = (): number => liveBarriers(barriers.adjustForClockJumps(state), clock.nowMs()).length;
  clock.aheadMs = DAY_MS;
  assert.equal(live(), 1);
  clock.aheadMs = -DAY_MS;
  clock.elapsedMs = 61_000;
  assert.equal(live(), 0);
});

test('AS OF TIMESTAMP reads correctly before and after a clock jump, and refuses times during the jump', async (t) => {
  const { clock, storage, jump } = await open();
  const sql = await SqlHarness.open(storage, { ...realEnv, clock });
  t.after(() => sql.close());
  const { clockHistory } = sql.session.session.server;
  const pass = async (ms: number): Promise<number> => {
    clock.elapsedMs += ms;
    await clockHistory.observe();
    return clock.nowMs();
  };
  const idsAt = async (ms: number) =>
    (await sql.query(`SELECT GROUP_CONCAT(id) FROM d.t AS OF TIMESTAMP FROM_UNIXTIME(${ms / 1000})`)).rows[0]?.[0];
  for (const text of ['CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY)', 'INSERT INTO d.t VALUES (1)'])
    await sql.query(text);
  const before = await pass(2000);
  const during = (await pass(2000)) + 1000;
  await jump();
  await sql.query('INSERT INTO d.t VALUES (2)');
  await pass(2000);
  const after = await pass(2000);
  await pass(2000);
  await sql.query('DELETE FROM d.t');
  await pass(2000);
  assert.equal(await idsAt(before), '1');
  assert.equal(await idsAt(after), '1,2');
  await assert.rejects(idsAt(during), { errno: 8135, message: /timestamps were 86400 s ahead of the clock/ });
});

test('a time in the last seconds of a skew is refused, and not mapped to a timestamp before its commits', async () => {
  const { clock, storage, timestampMs } = await open();
  const history = new ClockHistory(await openClusterClock(clock), storage);
  const pass = (ms: number): Promise<void> => {
    clock.elapsedMs += ms;
    return history.observe();
  };
  clock.aheadMs = 8000;
  await timestampMs();
  clock.aheadMs = 0;
  for (let second = 0; second < 6; second++) await pass(1000);
  const during = clock.nowMicros();
  await pass(3000);
  const committedTs = await storage.currentTs();
  const after = clock.nowMicros();
  await pass(1000);
  await assert.rejects(history.timestampAt(during), { errno: 8135 });
  assert.ok((await history.timestampAt(after)) >= committedTs);
});

test('a brief backward jump of the wall clock is not kept in the stored list of clock jumps', async () => {
  const { clock, storage } = await open();
  const history = new ClockHistory(await openClusterClock(clock), storage);
  await history.observe();
  clock.aheadMs = -DAY_MS;
  clock.elapsedMs += 3000;
  await history.observe();
  assert.notEqual(whyTimeIsUnreliable(await history.periods(), clock.nowMs()), undefined);
  clock.aheadMs = 0;
  clock.elapsedMs += 3000;
  await history.observe();
  assert.deepEqual(await history.periods(), []);
});

test('a raised slew rate ends a skew sooner, and times before and after the change keep their timestamps', async (t) => {
  const clock = new HandClock();
  const { timers } = realEnv;
  const pd = await PlacementDriver.open({ env: { ...realEnv, clock, disk: new MemoryDisk() }, directory: '/pd' });
  await pd.bootstrap(aStore(1), aRegion({ id: 2 }));
  const { host } = new MemoryStore({ engine: new MemoryEngine(), clock, timers });
  const storage = await openStorage({ host, oracle: pd, clock, timers });
  t.after(() => storage.close().then(() => pd.close()));
  const history = new ClockHistory(await openClusterClock(clock), storage);
  const seen = new Map<number, number>();
  const pass = async (seconds: number): Promise<void> => {
    for (let left = seconds; left > 0; left -= 5) {
      clock.elapsedMs += 5000;
      await history.observe();
      seen.set(clock.nowMs(), physicalMsOf(await pd.getTs()));
    }
  };
  clock.aheadMs = 600_000;
  await pd.getTs();
  clock.aheadMs = 0;
  await pass(600);
  await pd.admin.ask({ kind: 'set', name: 'clock-slew-percent', value: '50' });
  await pass(600);
  for (const [wallMs, timestampMs] of seen)
    assert.ok(Math.abs(physicalMsOf(await history.timestampAt(1000 * wallMs)) - timestampMs) < 2000, `at ${wallMs}`);
  assert.doesNotMatch(whyTimeIsUnreliable(await history.periods(), START_MS + 60_000)!, /TSO/);
  await pass(600);
  assert.equal(physicalMsOf(await pd.getTs()), clock.nowMs());
});

/** Moves the wall clock of this process. */
function movableWallClock(t: TestContext): { aheadMs: number } {
  const state = { aheadMs: 0 };
  const nowMs = realEnv.clock.nowMs.bind(realEnv.clock);
  t.mock.method(realEnv.clock, 'nowMs', () => nowMs() + state.aheadMs);
  const nowMicros = realEnv.clock.nowMicros.bind(realEnv.clock);
  t.mock.method(realEnv.clock, 'nowMicros', () => nowMicros() + 1000 * state.aheadMs);
  return state;
}

test('after a clock jump, a restore to a wall-clock time is refused, but one to a TSO timestamp works', async (t) => {
  const wall = movableWallClock(t);
  const disk = new MemoryDisk();
  await using old = await openBackedServer(disk, '11111111-2222-4333-8444-555555555555');
  const target = "'local:///backup'";
  for (const text of ['CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY)', `BACKUP LOGS TO ${target}`])
    await old.sql.query(text);
  await old.sql.query(`BACKUP DATABASE * TO ${target}`);
  wall.aheadMs = 2 * DAY_MS;
  await old.sql.query('INSERT INTO d.t VALUES (1)');
  await old.sql.query(`BACKUP DATABASE * TO ${target}`);
  wall.aheadMs = 0;
  await old.sql.query('INSERT INTO d.t VALUES (2)');
  const [moment] = await old.rows('SELECT NOW(3)');
  const { storage } = old.sql.session.session.server;
  const committedMs = physicalMsOf(await storage.currentTs());
  let tso = await storage.currentTs();
  while (physicalMsOf(tso) <= committedMs) tso = await storage.currentTs();
  while (physicalMsOf(await storage.currentTs()) <= physicalMsOf(tso) + 1);
  await old.sql.query('DELETE FROM d.t');
  while (((await old.backups.logStatus())?.reachedMs ?? 0) <= physicalMsOf(tso) + 1)
    await old.sql.query('DO SLEEP(0.02)');
  // It shares the clock, so a timestamp that it took during the jump would put it ahead too.
  await using fresh = await openBackedServer(disk, '99999999-2222-4333-8444-555555555555');
  await assert.rejects(
    fresh.sql.query(`RESTORE DATABASE * FROM ${target} RESTORED_TS = '${moment}'`),
    /clock jump.*TSO/,
  );
  await fresh.sql.query(`RESTORE DATABASE * FROM ${target} RESTORED_TS = '${tso}'`);
  assert.deepEqual(await fresh.rows('SELECT id FROM d.t'), ['1', '2']);
  assert.ok(physicalMsOf(await fresh.sql.session.session.server.storage.currentTs()) < realEnv.clock.nowMs() + DAY_MS);
});

test('a server that was lost while its clock was ahead is restored with a warning, and without the skew', async (t) => {
  const wall = movableWallClock(t);
  const disk = new MemoryDisk();
  const target = "'local:///backup'";
  wall.aheadMs = 20 * DAY_MS;
  {
    await using old = await openBackedServer(disk, '11111111-2222-4333-8444-555555555555');
    for (const text of ['CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY)', 'INSERT INTO d.t VALUES (1)'])
      await old.sql.query(text);
    await old.sql.query(`BACKUP DATABASE * TO ${target}`);
  }
  wall.aheadMs = 0;
  await using fresh = await openBackedServer(disk, '99999999-2222-4333-8444-555555555555');
  await fresh.sql.query(`RESTORE DATABASE * FROM ${target}`);
  assert.match((await fresh.rows('SHOW WARNINGS')).join(), /more than a day ahead of this server/);
  await fresh.sql.query('UPDATE d.t SET id = 2');
  assert.deepEqual(await fresh.rows('SELECT id FROM d.t'), ['2']);
  assert.ok(physicalMsOf(await fresh.sql.session.session.server.storage.currentTs()) < realEnv.clock.nowMs() + DAY_MS);
});
