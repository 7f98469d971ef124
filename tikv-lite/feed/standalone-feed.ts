/** The in-process change feed of a standalone store. */

import type { KeyRange, StoreId, Timers } from '../../base/index.ts';
import type { PdClient } from '../../pd/index.ts';
import { LockResolver } from '../client/lock-resolver.ts';
import { LocalRouter } from '../client/region-router.ts';
import { scanAndResolveLocksIn } from '../client/settle-locks.ts';
import { shoalTraits } from '../client/traits/shoal-traits.ts';
import { endOf } from '../kv/key-tree.ts';
import type { RegionKv } from '../raftstore/region-kv.ts';
import type { RegionHost } from '../txn/region-host.ts';
import type { ChangeFeed } from './change-feed.ts';
import type { RegionFeeds } from './region-feeds.ts';
import { type FeedStores, type RegionWithLeaderStore, Subscription } from './subscription.ts';

export interface StandaloneFeedDependencies {
  readonly store: { readonly storeId: StoreId; readonly regions: readonly RegionKv[] };
  readonly host: RegionHost;
  readonly feeds: Pick<RegionFeeds, 'connect'>;
  readonly pd: Pick<PdClient, 'getGcState' | 'getTs'>;
  readonly timers: Timers;
}

export function feedOfStandaloneStore({ store, host, feeds, pd, timers }: StandaloneFeedDependencies): ChangeFeed {
  const { storeId } = store;
  const regionsIn = (wanted: KeyRange): readonly RegionWithLeaderStore[] =>
    store.regions
      .map(({ region, regionRange }) => ({ region, range: regionRange, storeId }))
      .filter(({ range }) => range.start < endOf(wanted) && wanted.start < endOf(range));
  const router = new LocalRouter(host, timers);
  const traits = shoalTraits({ kind: 'in-process', hasShortcuts: host.hasFastPaths });
  const clients = {
    router,
    traits,
    oracle: pd,
    resolver: new LockResolver({ router, oracle: pd, timers, random: undefined }),
  };
  const stores: FeedStores = {
    regionsIn,
    connect: (_, subscriber) => feeds.connect(subscriber),
    // A lone store is cleaned by its storage, which records only the transaction safe point.
    gcSafePoint: async () => (await pd.getGcState()).txnSafePoint,
    settleLocks: (range, upTo, isWanted) => scanAndResolveLocksIn(clients, range, upTo, isWanted),
  };
  return { subscribe: (request) => new Subscription(request, stores, timers) };
}
