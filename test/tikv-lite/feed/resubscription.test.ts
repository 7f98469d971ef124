import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, MIN_KEY, NO_TS, pause, type RegionId, type StoreId, type Ts } from '../../../base/index.ts';
import type { FeedSubscriber } from '../../../tikv-lite/feed/region-feed.ts';
import { type FeedStores, Subscription } from '../../../tikv-lite/feed/subscription.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { Folding } from './folding.ts';

test('a subscriber that reconnects during a large transaction yields first, and delivers each change once', async () => {
  const world = new SimulatedWorld(1);
  const { timers } = world.machine('subscriber');
  const region = { regionId: 1 as RegionId, range: { start: MIN_KEY }, epoch: { confVer: 1, version: 1 }, peers: [] };
  const registrations: { subscriber: FeedSubscriber; requestId: number; hasYielded: boolean }[] = [];
  let hasYielded = false;
  const ignore = () => undefined;
  const stores: FeedStores = {
    regionsIn: () => {
      hasYielded = false;
      timers.nextTurn(() => {
        hasYielded = true;
      });
      return [{ region, range: region.range, storeId: 1 as StoreId }];
    },
    connect: (_, subscriber) => ({
      register: ({ requestId }) => void registrations.push({ subscriber, requestId, hasYielded }),
      deregister: ignore,
      close: ignore,
      requestResolvedTs: ignore,
      notifyMinCommitTsPushed: ignore,
    }),
    gcSafePoint: () => NO_TS,
    settleLocks: async () => [],
  };
  const folding = new Folding({ subscribe: (request) => new Subscription(request, stores, timers) });
  const version = { startTs: 1n as Ts, commitTs: 2n as Ts, value: undefined, oldValue: undefined, order: undefined };
  const changes = Array.from({ length: 30_000 }, (_, i) => ({ ...version, key: keyOf(`row${i}`) }));

  for (const count of [10_000, 20_000, 30_000]) {
    await world.settle(pause(timers, 1000));
    const { subscriber, requestId } = registrations.at(-1)!;
    await subscriber.take([{ kind: 'changes', requestId, changes: changes.slice(0, count) }]);
    assert.equal(folding.told.length, count);
    subscriber.onStreamLost(new Error('the store has stopped'));
  }
  assert.equal(folding.failure, undefined);
  assert.deepEqual(
    registrations.map((registration) => registration.hasYielded),
    // The later keys of a large commit are packed, and need no indexing.
    [false, true, false],
  );
});
