/** Tests that a store knows which history it has collected, whatever has happened to its PD. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openStandaloneStore, openStorage } from '../../../tikv-lite/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { CrashableEngine } from '../kv/crashable-engine.ts';
import { FaultEngine } from '../kv/fault-engine.ts';

const HELD = { isHeld: true };

function simulate() {
  const world = new SimulatedWorld(1);
  const machine = world.machine('server');
  const memory = new CrashableEngine();
  const open = async (intervalMs: number) => {
    const openEngine = async () => new FaultEngine(memory.open());
    const place = { directory: '/data', pdDirectory: '/pd', address: 'server:4000', segmentBytes: 1 << 18 };
    const { node, pd, close } = await openStandaloneStore(machine, { ...place, openEngine });
    const gc = { intervalMs, lifeMs: 2000, localPd: pd };
    const storage = await openStorage({
      host: node.host,
      oracle: pd,
      clock: machine.clock,
      timers: machine.timers,
      gc,
    });
    return {
      pd,
      garbage: storage.garbage!,
      now: async () => storage.currentTs(),
      close: () => storage.close().then(close),
    };
  };
  return { world, machine, open: (intervalMs = 3_600_000) => world.settle(open(intervalMs)) };
}

test('the safe point survives the loss of PD', async () => {
  const { world, machine, open } = simulate();
  const first = await open(500);
  const collected = await world.settle(first.now());
  await world.run(5000);
  const kept = await world.settle(first.now());
  await world.settle(first.close().then(() => machine.disk.remove('/pd')));
  await world.run(60_000);
  const { garbage } = await open();
  assert.equal(await world.settle(garbage.keepsChangesAfter(collected, HELD)), false);
  assert.equal(await world.settle(garbage.keepsChangesAfter(kept)), true);
});

test("without a record, PD's transaction safe point decides, and without that the life time", async () => {
  const { world, open } = simulate();
  const { garbage, pd, now } = await open();
  const old = await world.settle(now());
  assert.equal(await world.settle(garbage.keepsChangesAfter(old)), true);
  await world.run(5000);
  assert.equal(await world.settle(garbage.keepsChangesAfter(old)), false);
  assert.equal(await world.settle(garbage.keepsChangesAfter(old, HELD)), true);
  await world.settle(now().then((ts) => pd.advanceTxnSafePoint(ts)));
  assert.equal(await world.settle(garbage.keepsChangesAfter(old, HELD)), false);
});
