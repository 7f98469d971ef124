import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, MIN_KEY, NO_TS, pause, type RegionId, type StoreId, type Ts } from '../../../base/index.ts';
import type { FeedEvent, FeedSubscriber } from '../../../tikv-lite/feed/region-feed.ts';
import { type FeedStores, Subscription } from '../../../tikv-lite/feed/subscription.ts';
import { RegionError } from '../../../tikv-lite/raftstore/region-kv.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { Stores } from '../client/stores.ts';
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

/** Store 1 has applied `commits` small commits, and a stream to it has registered for all of them. */
async function registerAfter(commits: number, take: FeedSubscriber['take']) {
  const stores = await Stores.open({ seed: 1, stores: 1 });
  const { storage } = stores.client();
  const feeds = stores.feeds(1 as StoreId);
  const after = await stores.now(storage);
  for (let i = 0; i < commits; i++) await stores.write(storage, { [`row${i}`]: 'v' });
  const { regionId, epoch, regionRange: range } = await stores.leaderAt('row');
  const stream = feeds.connect({ take, onStreamLost: (error) => assert.fail(String(error)) });
  stream.register({ requestId: 1, regionId, epochVersion: epoch.version, range, after, withoutIndexes: false });
  await stores.world.run(100);
  return { stores, after };
}

for (const commits of [10, 100]) {
  test(`a store replays ${commits} recent commits in one message`, async () => {
    const sizes: number[] = [];
    await registerAfter(commits, (events) => {
      for (const event of events) if (event.kind === 'changes') sizes.push(event.changes.length);
    });
    assert.deepEqual(sizes, [commits]);
  });
}

test('a registration whose region splits during its initial scan still gets the resolved ts of that scan', async () => {
  const received: FeedEvent[] = [];
  let resume = (): void => undefined;
  const paused = new Promise<void>((resolve) => (resume = resolve));
  const { stores, after } = await registerAfter(3, (events) => {
    received.push(...events);
    return paused;
  });
  await stores.split('row1');
  resume();
  await stores.world.run(100);
  assert.deepEqual(
    received.map(({ kind }) => kind),
    ['changes', 'initialized', 'resolved', 'failed'],
  );
  assert.ok(received.some((event) => event.kind === 'resolved' && event.ts > after));
});

test('a subscriber advances although every registration ends before PD has confirmed its initial scan', async () => {
  const world = new SimulatedWorld(1);
  const { timers } = world.machine('subscriber');
  const region = { regionId: 1 as RegionId, range: { start: MIN_KEY }, epoch: { confVer: 1, version: 1 }, peers: [] };
  const error = new RegionError('epoch-not-match', region.regionId, 'the region was split');
  const ignore = () => undefined;
  const stores: FeedStores = {
    regionsIn: () => [{ region, range: region.range, storeId: 1 as StoreId }],
    connect: (_, subscriber) => ({
      register: ({ requestId, after }) =>
        void timers.after(1, () => {
          void subscriber.take([
            { kind: 'initialized', requestId },
            { kind: 'resolved', requestIds: [requestId], ts: (after + 1n) as Ts },
            { kind: 'failed', requestId, error },
          ]);
        }),
      deregister: ignore,
      close: ignore,
      requestResolvedTs: ignore,
      notifyMinCommitTsPushed: ignore,
    }),
    gcSafePoint: () => pause(timers, 10).then(() => NO_TS),
    settleLocks: async () => [],
  };
  const { subscription } = new Folding({ subscribe: (request) => new Subscription(request, stores, timers) });
  assert.ok(await world.run(1000, () => subscription.resolvedTs >= 5n));
});
