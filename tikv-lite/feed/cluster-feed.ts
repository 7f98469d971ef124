/** The change feed of a cluster. PD locates the regions, and each store streams the changes of those that it leads. */

import type { KeyRange, Timers } from '../../base/index.ts';
import type { PdClient } from '../../pd/index.ts';
import { regionRangeOf, userRangeOf } from '../raftstore/region-keys.ts';
import type { ChangeFeed } from './change-feed.ts';
import { type FeedStores, type RegionWithLeaderStore, Subscription } from './subscription.ts';

export interface ClusterFeedDependencies extends Omit<FeedStores, 'regionsIn' | 'gcSafePoint'> {
  readonly pd: Pick<PdClient, 'scanRegions' | 'getGcState'>;
  readonly timers: Timers;
}

const REGIONS_PER_LOOKUP = 1024;

export function feedOfCluster({ pd, timers, ...others }: ClusterFeedDependencies): ChangeFeed {
  const regionsIn = async (wanted: KeyRange): Promise<readonly RegionWithLeaderStore[]> => {
    const found: RegionWithLeaderStore[] = [];
    for (let rest = regionRangeOf(wanted); ; ) {
      const regions = await pd.scanRegions(rest, REGIONS_PER_LOOKUP);
      for (const { region, leader } of regions)
        if (leader !== undefined) found.push({ region, range: userRangeOf(region.range), storeId: leader.storeId });
      const end = regions.at(-1)?.region.range.end;
      if (regions.length < REGIONS_PER_LOOKUP || end === undefined) return found;
      rest = { start: end, end: rest.end };
    }
  };
  const gcSafePoint = async () => (await pd.getGcState()).gcSafePoint;
  const stores: FeedStores = { ...others, regionsIn, gcSafePoint };
  return { subscribe: (request) => new Subscription(request, stores, timers) };
}
