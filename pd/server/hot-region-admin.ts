/** Builds the responses of the administration API about hot regions and the load of stores. */

import { SECOND_MS } from '../../base/index.ts';
import type { HotRegionResponse, HotStoreResponse } from '../client/pd-admin.ts';
import type { FlowKind } from '../cluster/hot-regions.ts';
import type { ClusterView } from '../schedule/cluster-view.ts';

const MAX_REGIONS = 1000;

export function hotRegions({ hot, config }: ClusterView, kind: FlowKind): readonly HotRegionResponse[] {
  return [...hot.values()]
    .filter((region) => region[kind].degree >= config.hotRegionCacheHits)
    .sort((a, b) => b[kind].requests - a[kind].requests || b[kind].bytes - a[kind].bytes || a.regionId - b.regionId)
    .slice(0, MAX_REGIONS)
    .map((region) => ({
      regionId: region.regionId,
      leaderStoreId: region.leader ?? null,
      storeIds: region.stores,
      hotDegree: region[kind].degree,
      bytesPerSecond: region[kind].bytes,
      keysPerSecond: region[kind].keys,
      requestsPerSecond: region[kind].requests,
    }));
}

export function hotStores({ stores, hot }: ClusterView): readonly HotStoreResponse[] {
  return [...stores.values()].map(({ store: { storeId }, heartbeat }) => {
    const { total, intervalMs = SECOND_MS } = heartbeat?.flow ?? {};
    const rate = (count = 0): number => Math.round((count * SECOND_MS) / intervalMs);
    return {
      storeId,
      readBytesPerSecond: rate(total?.bytesRead),
      readKeysPerSecond: rate(total?.keysRead),
      readRequestsPerSecond: rate(total?.readRequests),
      writtenBytesPerSecond: rate(total?.bytesWritten),
      writtenKeysPerSecond: rate(total?.keysWritten),
      writeRequestsPerSecond: rate(total?.writeRequests),
      hotLoad: hot.loadOf(storeId),
    };
  });
}
