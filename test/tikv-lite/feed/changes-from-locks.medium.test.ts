/** The change feed reads a large committed transaction from its locks, without waiting for their resolution. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type Key,
  keyOf,
  NO_TS,
  pause,
  SeededRandom,
  type StoreId,
  type Ts,
  withResolvers,
} from '../../../base/index.ts';
import type { ChangeFeed, FeedSubscription } from '../../../tikv-lite/index.ts';
import { bytes } from '../client/cluster.ts';
import { Stores } from '../client/stores.ts';
import { WireFeeds } from './feed-over-stores.ts';
import { Folding } from './folding.ts';

const KEYS = Array.from({ length: 600 }, (_, i) => keyOf(`row${1000 + i}`));

/** Commits the primary key of a large transaction. Its other locks stay until `resolveLocks` is called. */
async function commitWithDelayedCleanup(subscribe: (feed: ChangeFeed) => FeedSubscription) {
  const stores = await Stores.open({ seed: 3, stores: 1, segmentBytes: 32 << 20 });
  const { storage } = stores.client();
  const settle = <T>(work: T | Promise<T>): Promise<T> => stores.world.settle(Promise.resolve(work));
  const wait = (): Promise<void> => settle(pause(stores.world.machine('test').timers, 5000));
  const subscription = subscribe(new WireFeeds(stores, storage, new SeededRandom(1)).feed);
  await settle(subscription.waitForResolvedTs(await stores.now(storage)));
  const cleanupMayRun = withResolvers<void>();
  void stores.host(1 as StoreId).concurrency.oneLockCleanupAtATime(() => cleanupMayRun.promise);
  const region = await settle(storage.regions.locate(KEYS[0]!));
  const prewrite = async (keys: readonly Key[], txnSize: number): Promise<Ts> => {
    const startTs = await stores.now(storage);
    const holder = { primary: keys[0]!, startTs, lockTtlMs: 600_000, minCommitTs: (startTs + 1n) as Ts };
    const mutations = keys.map((key) => ({ op: 'put' as const, key, value: bytes('new') }));
    await settle(
      region.prewrite({ ...holder, txnSize, tryOnePc: false, forUpdateTs: NO_TS, maxCommitTs: NO_TS, mutations }),
    );
    return startTs;
  };
  const startTs = await prewrite(KEYS, 100_000);
  await settle(region.commit({ keys: [KEYS[0]!], startTs, commitTs: await stores.now(storage) }));
  await wait();
  const resolveLocks = async (): Promise<void> => {
    cleanupMayRun.resolve();
    await settle(subscription.waitForResolvedTs(await stores.now(storage)));
  };
  return { resolveLocks };
}

test('the changes of a large transaction precede the resolution of its locks, and are not repeated', async () => {
  let folding: Folding | undefined;
  const { resolveLocks } = await commitWithDelayedCleanup((feed) => {
    folding = new Folding(feed);
    return folding.subscription;
  });
  assert.equal(folding?.told.length, KEYS.length);
  await resolveLocks();
  assert.equal(folding?.told.length, KEYS.length);
});
