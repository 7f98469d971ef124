import assert from 'node:assert/strict';
import { test } from 'node:test';
import { composeTs, DiskError, lastTsOfMicros, physicalMsOf, type Ts } from '../../../base/index.ts';
import { LocalTimestampOracle, TimestampState, TSO_SAVE_WINDOW_MS } from '../../../pd/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { fc } from '../../support/fast-check.ts';

test('timestamps increase strictly under any clock, also across restarts from the persisted bound', () => {
  const step = fc.oneof(
    fc.record({ kind: fc.constant('take' as const), count: fc.integer({ min: 1, max: 100_000 }) }),
    fc.record({ kind: fc.constant('clock' as const), byMs: fc.integer({ min: -5000, max: 10_000 }) }),
    fc.record({ kind: fc.constant('restart' as const) }),
  );
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      let nowMs = 1_000_000;
      let durableMs = 0;
      let state = new TimestampState(durableMs, nowMs);
      let last = 0n;
      for (const action of steps) {
        if (action.kind === 'clock') nowMs = Math.max(0, nowMs + action.byMs);
        else if (action.kind === 'restart') state = new TimestampState(durableMs, nowMs);
        else {
          let ts = state.take(nowMs, action.count);
          if (ts === undefined) {
            durableMs = state.nextBoundToPersistMs(nowMs) ?? assert.fail('an exhausted bound must want a new one');
            state.markBoundPersisted(durableMs);
            ts = state.take(nowMs, action.count) ?? assert.fail('a fresh bound must be enough');
          }
          assert.ok(ts - BigInt(action.count) >= last, 'the whole batch is new');
          assert.ok(physicalMsOf(ts) < durableMs);
          last = ts;
        }
      }
    }),
  );
});

test('the local timestamp oracle never repeats a timestamp across crashes and clock jumps', async () => {
  const world = new SimulatedWorld(11);
  const machine = world.machine('pd');
  let last = 0n;
  for (let life = 0; life < 5; life++) {
    const oracle = await world.settle(
      LocalTimestampOracle.open({ clock: machine.clock, timers: machine.timers, disk: machine.disk, path: '/pd/tso' }),
    );
    for (let i = 0; i < 200; i++) {
      const ts: Ts = await world.settle(Promise.resolve(oracle.getTs()));
      assert.ok(ts > last, `life ${life}, ${i}`);
      last = ts;
      await world.run(i % 7 === 0 ? TSO_SAVE_WINDOW_MS : 3);
    }
    machine.jumpClock(-60_000);
    machine.crash();
  }
});

test('timestamps are still allocated while the disk is full, also after a restart', async () => {
  const world = new SimulatedWorld(3);
  const machine = world.machine('pd');
  const open = () =>
    LocalTimestampOracle.open({ clock: machine.clock, timers: machine.timers, disk: machine.disk, path: '/pd/tso' });
  let oracle = await world.settle(open());
  machine.disk.capacityBytes = 0;
  machine.disk.replaceFile = (path) => Promise.reject(new DiskError('ENOSPC', path));
  let last = 0n;
  for (let life = 0; life < 3; life++) {
    for (let i = 0; i < 5; i++) {
      await world.run(2 * TSO_SAVE_WINDOW_MS);
      const ts: Ts = await world.settle(Promise.resolve(oracle.getTs()));
      assert.ok(ts > last);
      last = ts;
    }
    machine.crash();
    oracle = await world.settle(open());
  }
});

test('after the timestamp oracle is advanced past the clock, timestamps stay above that value, also after a crash', async () => {
  const world = new SimulatedWorld(4);
  const machine = world.machine('pd');
  const open = () =>
    LocalTimestampOracle.open({ clock: machine.clock, timers: machine.timers, disk: machine.disk, path: '/pd/tso' });
  const oracle = await world.settle(open());
  const toMs = machine.clock.nowMs() + 3_600_000;
  await world.settle(oracle.advanceTo(toMs));
  const first = await world.settle(Promise.resolve(oracle.getTs()));
  assert.ok(first >= composeTs(toMs, 0));
  await world.settle(oracle.advanceTo(toMs - 1000));
  assert.ok((await world.settle(Promise.resolve(oracle.getTs()))) > first);
  machine.crash();
  const next = await world.settle(open());
  assert.ok((await world.settle(Promise.resolve(next.getTs()))) > first);
});

test('the timestamp oracle rejects a damaged file of its persisted upper bound', async () => {
  const world = new SimulatedWorld(1);
  const { clock, timers, disk } = world.machine('pd');
  await world.settle(disk.replaceFile('/pd/tso', Buffer.from('nonsense')));
  await assert.rejects(
    world.settle(LocalTimestampOracle.open({ clock, timers, disk, path: '/pd/tso' })),
    /does not hold a valid upper bound/,
  );
});

for (const stop of ['crash', 'clean stop'])
  test(`after a ${stop}, timestamps increase and are not ahead of the clock`, async () => {
    const world = new SimulatedWorld(5);
    const machine = world.machine('pd');
    const { clock, timers, disk } = machine;
    let last = 0n;
    for (let life = 0; life < 30; life++) {
      const startedMs = clock.monotonicMs();
      const oracle = await world.settle(LocalTimestampOracle.open({ clock, timers, disk, path: '/pd/tso' }));
      const waitedMs = clock.monotonicMs() - startedMs;
      assert.ok(waitedMs < 100 + (stop === 'crash' ? TSO_SAVE_WINDOW_MS : 0), `the start took ${waitedMs} ms`);
      for (const pauseMs of [37 * life, 0]) {
        const ts: Ts = await world.settle(Promise.resolve(oracle.getTs()));
        assert.ok(ts > last);
        last = ts;
        assert.ok(ts <= lastTsOfMicros(clock.nowMicros()), `start ${life} is ahead of the clock`);
        await world.run(pauseMs);
      }
      if (stop === 'clean stop') await world.settle(oracle.close());
      machine.crash();
    }
  });

test('a stopped oracle issues nothing, and its successor repeats nothing after the clock was set back', async () => {
  const world = new SimulatedWorld(6);
  const machine = world.machine('pd');
  const { clock, timers, disk } = machine;
  const open = () => world.settle(LocalTimestampOracle.open({ clock, timers, disk, path: '/pd/tso' }));
  const oracle = await open();
  const last = await oracle.getTs();
  const closed = oracle.close();
  await assert.rejects(Promise.resolve(oracle.getTs()), { kind: 'unavailable' });
  await world.settle(closed);
  machine.jumpClock(-3_600_000);
  const startedMs = clock.monotonicMs();
  assert.ok((await (await open()).getTs()) > last);
  assert.ok(clock.monotonicMs() - startedMs < 100, 'a start does not wait for a wrong clock');
});

test('a time separates the timestamps within one millisecond', () => {
  const startMicros = 1_800_000_000_000_000;
  const state = new TimestampState(0, 0);
  state.markBoundPersisted(Number.MAX_SAFE_INTEGER);
  for (let micros = startMicros; micros < startMicros + 3000; micros++) {
    const ts = state.take(micros / 1000, 3) ?? assert.fail('the bound is far away');
    assert.ok(lastTsOfMicros(micros - 1) < ts - 2n && ts <= lastTsOfMicros(micros), `at ${micros}`);
  }
});
