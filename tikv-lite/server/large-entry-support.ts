/** Finds out from PD whether all stores of the cluster accept large Raft entries. */

import { type Clock, reportIfBug } from '../../base/index.ts';
import type { PdClient } from '../../pd/index.ts';
import { ClusterFeatures } from '../client/cluster-features.ts';
import type { LargeEntrySupport } from '../raftstore/large-entries.ts';

/** How long a negative result stays valid. A positive one is final, because a feature stays active. */
const NEGATIVE_CACHE_TTL_MS = 5000;

/** PD is asked only when a large entry is proposed. If it does not respond, the next proposal asks again. */
export function largeEntrySupport(clock: Clock, pd: Pick<PdClient, 'getAllStores' | 'ask'>): LargeEntrySupport {
  const features = new ClusterFeatures(pd);
  let refusedUntilMs = Number.NEGATIVE_INFINITY;
  let isAsking = false;
  const ask = async (): Promise<void> => {
    isAsking = true;
    const isSupported = await features.isActive('large-values').catch(reportIfBug);
    if (isSupported === false) refusedUntilMs = clock.monotonicMs() + NEGATIVE_CACHE_TTL_MS;
    isAsking = false;
  };
  return () => {
    if (features.has('large-values')) return true;
    if (clock.monotonicMs() < refusedUntilMs) return false;
    if (!isAsking) void ask();
    return undefined;
  };
}
