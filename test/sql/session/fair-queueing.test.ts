/** Tests fair queueing of statements, on a fake clock. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Scheduler } from '../../../base/scheduler/scheduler.ts';
import { ResourceGroupRuntime } from '../../../sql/session/resource-groups/group-runtime.ts';
import { partOf } from '../../../sql/session/resource-groups/quota-shares.ts';

/** Returns a fake event loop whose time advances only when the test simulates work. */
function loop() {
  let nowMs = 1000;
  const turns: (() => void)[] = [];
  const later = new Set<{ readonly atMs: number; readonly callback: () => void }>();
  const clock = { monotonicMs: () => nowMs };
  const scheduler = new Scheduler(clock, {
    nextTurn: (callback) => void turns.push(callback),
    after: (delayMs, callback) => {
      const timer = { atMs: nowMs + delayMs, callback };
      later.add(timer);
      return { cancel: () => later.delete(timer) };
    },
  });
  const turn = async (): Promise<boolean> => {
    const due = turns.splice(0);
    if (due.length === 0) {
      const next = [...later].sort((left, right) => left.atMs - right.atMs).shift();
      if (next === undefined) return false;
      later.delete(next);
      nowMs = Math.max(nowMs, next.atMs);
      due.push(next.callback);
    }
    for (const callback of due) {
      callback();
      for (let i = 0; i < 5; i++) await Promise.resolve();
    }
    return true;
  };
  return { scheduler, clock, turn, now: () => nowMs, work: (ms: number) => void (nowMs += ms) };
}

const alive = (): boolean => false;

test('a statement runs before the queued statements of a resource group that has used more CPU', async () => {
  const { scheduler, clock, turn, work, now } = loop();
  const [storm, calm] = [new ResourceGroupRuntime('storm', 8, clock), new ResourceGroupRuntime('calm', 8, clock)];
  for (let i = 0; i < 200; i++) void scheduler.startInGroup(storm, alive, () => work(0.5));
  await turn();
  let finishedMs = 0;
  const startedMs = now();
  void scheduler.startInGroup(calm, alive, () => {
    work(0.1);
    finishedMs = now();
  });
  while (finishedMs === 0) await turn();
  assert.ok(finishedMs - startedMs <= 2.2, `${finishedMs - startedMs} ms`);
  while (await turn()) if (storm.waiting.length === 0) break;
  assert.ok(Math.abs(storm.cpuMs - 100) < 0.001);
});

test('busy resource groups get CPU time in proportion to their weights', async () => {
  const { scheduler, clock, turn, work } = loop();
  const shares = [
    new ResourceGroupRuntime('high', 16, clock),
    new ResourceGroupRuntime('medium', 8, clock),
    new ResourceGroupRuntime('low', 1, clock),
  ];
  let isOver = false;
  for (const share of shares) {
    for (let i = 0; i < 4; i++) {
      void (async () => {
        while (!isOver) {
          await scheduler.yieldInGroup(share, alive);
          work(1);
        }
      })();
    }
  }
  for (let i = 0; i < 2500; i++) await turn();
  isOver = true;
  const total = shares.reduce((sum, { cpuMs }) => sum + cpuMs, 0);
  const [high = 0, medium = 0, low = 0] = shares.map(({ cpuMs }) => cpuMs / total);
  assert.ok(Math.abs(high - 16 / 25) < 0.02 && Math.abs(medium - 8 / 25) < 0.02 && Math.abs(low - 1 / 25) < 0.02);
});

test('a rate-limited resource group gets its request units per second', async () => {
  const { scheduler, clock, turn, work, now } = loop();
  const share = new ResourceGroupRuntime('limited', 8, clock);
  share.bucket.setRate(100, now());
  const startedMs = now();
  let count = 0;
  for (let i = 0; i < 1000; i++) {
    // 3 ms are a unit.
    void scheduler.startInGroup(share, alive, () => {
      work(3);
      count++;
    });
  }
  while (now() - startedMs < 5000) await turn();
  assert.ok(count >= 550 && count <= 610, `${count}: a second's worth at first, then 100 a second`);
});

test('a throttled resource group delays no other group, and its statements can still be killed', async () => {
  const { scheduler, clock, turn, now } = loop();
  const [limited, free] = [new ResourceGroupRuntime('limited', 8, clock), new ResourceGroupRuntime('free', 8, clock)];
  limited.bucket.setRate(1, now());
  limited.take(20);
  const startedMs = now();
  const waitedMs = (): number => now() - startedMs;
  let isKilled = false;
  const throttled = scheduler.startInGroup(limited, () => isKilled, waitedMs);
  await turn();
  const other = scheduler.startInGroup(free, alive, waitedMs);
  await turn();
  assert.equal(await other, 0);
  isKilled = true;
  await turn();
  await turn();
  assert.equal(await throttled, 50);
});

test('the scheduler alternates between tasks that belong to a resource group and tasks that do not', async () => {
  const { scheduler, clock, turn } = loop();
  const share = new ResourceGroupRuntime('group', 8, clock);
  let order = '';
  for (let i = 0; i < 3; i++) {
    void scheduler.yieldInGroup(share, alive).then(() => (order += 'g'));
    void scheduler.yield().then(() => (order += 'u'));
  }
  while (await turn()) order += '.';
  assert.equal(order, 'u.g.u.g.u.g.');
});

test("a resource group's quota is divided among gateways by their demand", () => {
  const demands = [900, 100, 0].map((units) => ({ atSeconds: 50, units: { g: units } }));
  const parts = demands.map((own) => partOf('g', own, demands));
  assert.ok(Math.abs(parts.reduce((sum, part) => sum + part) - 1) < 1e-9);
  assert.ok(parts[0]! > 0.8 && parts[1]! > 0.1 && parts[2]! > 0.03);
  const gone = { atSeconds: 1, units: { g: 1e9 } };
  assert.equal(partOf('g', demands[0]!, [...demands, gone]), parts[0]);
});
