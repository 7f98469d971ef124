/** The contract of `UserLocks`, for a single server, for one gateway, and between two gateways. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { ValueOrPromise } from '../../../base/index.ts';
import { LocalUserLocks } from '../../../sql/coordination/locks/local-user-locks.ts';
import type { UserLocks } from '../../../sql/coordination/locks/user-locks.ts';
import { openTwoGateways } from '../gateways/two-gateways.ts';

const NEVER = new AbortController().signal;
const MINUTE_MS = 60_000;

for (const deployment of ['a single server', 'one gateway', 'two gateways']) {
  /** Connection 1 uses `first`, and connection 2 uses `second`. */
  async function open(t: TestContext) {
    const { world, a, b, close } = await openTwoGateways();
    t.after(close);
    const first: UserLocks =
      deployment === 'a single server' ? new LocalUserLocks(world.machine('single').timers) : a.layer.context.userLocks;
    const second = deployment === 'two gateways' ? b.layer.context.userLocks : first;
    const settle = <T>(result: ValueOrPromise<T>): Promise<T> => world.settle(Promise.resolve(result));
    assert.equal(await settle(first.take('x', 1, 0, NEVER)), 1);
    return { world, first, second, settle };
  }

  test(`${deployment}: a lock is re-entrant, and only its holder releases it`, async (t) => {
    const { first, second, settle } = await open(t);
    assert.equal(await settle(first.take('x', 1, 0, NEVER)), 1);
    assert.equal(await settle(second.take('x', 2, 0, NEVER)), 0);
    assert.equal(await settle(second.holder('x')), 1);
    assert.equal(await settle(second.release('x', 2)), 0);
    assert.equal(await settle(first.releaseAll(1)), 2);
    assert.equal(await settle(second.release('x', 2)), null);
  });

  test(`${deployment}: a waiting connection is listed, and gets the lock when it is released`, async (t) => {
    const { world, first, second, settle } = await open(t);
    const waiting = second.take('x', 2, MINUTE_MS, NEVER);
    await world.run(500);
    assert.deepEqual(second.locksOf(2), [{ name: 'x', isGranted: false }]);
    assert.equal(await settle(first.release('x', 1)), 1);
    assert.equal(await settle(waiting), 1);
    assert.deepEqual([first.locksOf(1), second.locksOf(2)], [[], [{ name: 'x', isGranted: true }]]);
  });

  test(`${deployment}: a wait that timed out or was aborted does not get the lock later`, async (t) => {
    const { world, first, second, settle } = await open(t);
    assert.equal(await settle(second.take('x', 2, 500, NEVER)), 0);
    const killed = new AbortController();
    const waiting = second.take('x', 2, MINUTE_MS, killed.signal);
    await world.run(500);
    killed.abort();
    assert.equal(await settle(waiting), 0);
    await settle(first.release('x', 1));
    assert.equal(await settle(second.holder('x')), null);
    assert.deepEqual(second.locksOf(2), []);
  });

  test(`${deployment}: the wait that closes a cycle fails with 3058`, async (t) => {
    const { world, first, second, settle } = await open(t);
    await settle(second.take('y', 2, 0, NEVER));
    const waiting = first.take('y', 1, MINUTE_MS, NEVER);
    await world.run(500);
    await assert.rejects(async () => settle(second.take('x', 2, MINUTE_MS, NEVER)), { errno: 3058 });
    await settle(second.releaseAll(2));
    assert.equal(await settle(waiting), 1);
  });
}
