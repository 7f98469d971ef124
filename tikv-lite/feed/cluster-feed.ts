/** The change feed of a cluster. PD locates the regions, and each store streams the changes of those that it leads. */

import type { KeyRange, Timers } from '../../base/index.ts';
import type { PdClient } from '../../pd/index.ts';
import { fetchRegions } from '../client/cluster-view.ts';
import type { ChangeFeed } from './change-feed.ts';
import { type FeedStores, type RegionWithLeaderStore, Subscription } from './subscription.ts';

export interface ClusterFeedDependencies extends Omit<FeedStores, 'regionsIn' | 'gcSafePoint'> {
  readonly pd: Pick<PdClient, 'scanRegions' | 'getGcState'>;
  readonly timers: Timers;
}

export function feedOfCluster({ pd, timers, ...others }: ClusterFeedDependencies): ChangeFeed {
  const regionsIn = async (wanted: KeyRange): Promise<readonly RegionWithLeaderStore[]> => {
    const regions = await fetchRegions(pd, wanted);
    return regions.flatMap(({ region, keys, leader }) =>
      leader === undefined ? [] : [{ region, range: keys, storeId: leader.storeId }],
    );
  };
  const gcSafePoint = async () => (await pd.getGcState()).gcSafePoint;
  const stores: FeedStores = { ...others, regionsIn, gcSafePoint };
  return { subscribe: (request) => new Subscription(request, stores, timers) };
}
