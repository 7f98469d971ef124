/**
 * The ReadIndexes command, with which a node prepares reads of its own replicas in all regions that one store leads.
 *
 * For each region, the leader does what it would do before a read at the timestamp: it checks its lease, raises max_ts
 * and looks for blocking locks. Instead of data, it returns its applied index and the locked keys. No other key can get a
 * version at or below the timestamp after that index. The command never waits.
 */

import type { RegionId, Ts } from '../../base/index.ts';
import type { EntryId } from '../../raft/index.ts';
import type { BoundedRange } from '../kv/key-tree.ts';
import type { RegionReplica } from '../raftstore/region-kv.ts';
import { ignoreRegionError } from './region-checks.ts';
import type { RegionHost } from './region-host.ts';

export const MAX_READ_INDEX_REGIONS = 128;

export interface ReadIndexesRequest {
  readonly ts: Ts;
  readonly regionIds: readonly RegionId[];
}

/** It is also valid for all earlier timestamps, and after a change of the leader. */
export interface RegionReadIndex {
  readonly regionId: RegionId;
  readonly epochVersion: number;
  readonly ts: Ts;
  readonly applied: EntryId;
  /** Only the leader can serve these ranges. */
  readonly locked: readonly BoundedRange[];
}

/** Omits the regions that this store cannot serve at once. */
export function readIndexesOf(
  store: { region(regionId: RegionId): RegionReplica | undefined },
  host: RegionHost,
  { ts, regionIds }: ReadIndexesRequest,
): readonly RegionReadIndex[] {
  const indexes: RegionReadIndex[] = [];
  for (const regionId of regionIds.slice(0, MAX_READ_INDEX_REGIONS)) {
    const kv = store.region(regionId);
    const region = host.region(regionId);
    if (kv?.hasLease !== true || region?.lifecycle.isStarting !== false) continue;
    try {
      const locked = region.lockedRangesAt(ts);
      indexes.push({ regionId, epochVersion: kv.epoch.version, ts, applied: kv.lastApplied, locked });
    } catch (error) {
      ignoreRegionError(error);
    }
  }
  return indexes;
}
