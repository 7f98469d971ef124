/** Tests the lease lock of a backup directory that several machines have mounted, on a simulated clock. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DirectoryTarget } from '../../backup/directory-target.ts';
import { type Env, MemoryDisk } from '../../base/index.ts';
import { SimulatedWorld } from '../simulation/env/index.ts';

function mounted() {
  const world = new SimulatedWorld(1);
  const disk = new MemoryDisk();
  // A machine cannot tell whether the process of another machine's lock file is alive.
  disk.lock = async () => ({ release: async () => {} });
  const machine = (id: string) => {
    const env: Env = world.machine(id);
    const process = { isFrozen: false };
    const after: Env['timers']['after'] = (delayMs, callback) =>
      env.timers.after(delayMs, () => process.isFrozen || callback());
    const host = { ...env.host, processSpaceId: () => id };
    const target = new DirectoryTarget(disk, '/backup', { ...env, host, timers: { ...env.timers, after } });
    return Object.assign(process, { target, clock: env.clock });
  };
  return { world, a: machine('a'), b: machine('b') };
}

test('a second machine cannot acquire the backup lock until the first has released it', async () => {
  const { world, a, b } = mounted();
  const lock = await world.settle(b.target.lock());
  await assert.rejects(world.settle(a.target.lock()), /another process is writing a backup/);
  await world.settle(lock.release());
  await world.settle((await world.settle(a.target.lock())).release());
  assert.deepEqual(await a.target.list(''), []);
});

test('when two machines request the backup lock concurrently, exactly one gets it', async () => {
  const { world, a, b } = mounted();
  const outcomes = await world.settle(Promise.allSettled([a.target.lock(), b.target.lock()]));
  assert.deepEqual(outcomes.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
});

test('the backup lock of a stalled machine is taken over, and that machine detects the loss', async () => {
  const { world, a, b } = mounted();
  const lock = await world.settle(a.target.lock());
  a.isFrozen = true;
  const sinceMs = b.clock.monotonicMs();
  await world.settle(b.target.lock());
  assert.ok(b.clock.monotonicMs() - sinceMs >= 15_000);
  await assert.rejects(world.settle(lock.confirm()), /has taken over the lock/);
  await assert.rejects(world.settle(lock.release()), /has taken over the lock/);
});

test('a process takes over the lock of a crashed process on the same machine at once', async () => {
  const { world, a } = mounted();
  await world.settle(a.target.lock());
  a.isFrozen = true;
  await world.settle((await world.settle(a.target.lock())).release());
});
