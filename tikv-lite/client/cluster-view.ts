/**
 * An administrative view of the regions and stores of a cluster, for region statements and system tables. Keys are user
 * keys, except inside `Region`.
 */

import type { Key, KeyRange, RegionId, StoreId } from '../../base/index.ts';
import {
  type PdAdmin,
  type PdClient,
  PdError,
  type RegionStatistics,
  type RegionWithLeader,
  type StoreCondition,
  type StoreDescriptor,
  type StoreHeartbeat,
  type TikvStoreStats,
} from '../../pd/index.ts';
import { regionKeyOf, regionRangeOf, userRangeOf } from '../raftstore/region-keys.ts';

export interface RegionStatus extends RegionWithLeader {
  /** The user keys it holds. */
  readonly keys: KeyRange;
  readonly statistics: RegionStatistics;
  /** The statistics that are 0 only because TiKV's PD has not reported them. */
  readonly unknown?: 'size' | 'size-and-traffic';
}

export interface StoreStatus {
  readonly store: StoreDescriptor;
  /** Undefined if the store has sent no recent heartbeat. */
  readonly report: StoreHeartbeat | undefined;
  /** The observed health of the store, independent of its administrative state. */
  readonly condition: StoreCondition;
  /** Set on TiKV, where the report and the regions do not tell the load of a store. */
  readonly figures?: TikvStoreStats;
}

export interface SplitResult {
  /** The regions that begin at one of the keys, in no order, including those that already existed. */
  readonly regionIds: readonly RegionId[];
  /** The number of regions that this call created. */
  readonly newRegions: number;
}

export interface CompactionFailure {
  readonly storeId: StoreId;
  readonly reason: string;
}

/** Every call may reject with PdError. */
export interface ClusterView extends PdAdmin {
  readonly isTikv?: boolean;
  /** Returns the regions that overlap a range, in key order. */
  regions(range: KeyRange): Promise<readonly RegionStatus[]>;
  stores(): Promise<readonly StoreStatus[]>;
  /** Splits at the keys and waits for completion. After a timeout it returns fewer regions. */
  split(keys: readonly Key[]): Promise<SplitResult>;
  /** Scatters regions over the stores. Resolves once the scattering has started. */
  scatter(regionIds: readonly RegionId[]): Promise<void>;
  /**
   * Rewrites the ranges on every store that holds them, which frees the space of deleted data. Returns the stores that
   * failed. `checkInterrupted` stops it by throwing. Absent where Shoal has no access to the stores' files.
   */
  compact?(ranges: readonly KeyRange[], checkInterrupted: () => void): Promise<readonly CompactionFailure[]>;
}

/** The number of regions requested from PD at a time. */
export const REGIONS_PER_PAGE = 1024;

/** The number of times PD is asked whether the splits are done. Each call takes at most 20 s. */
const MAX_SPLIT_WAITS = 6;

/** The statistics of a region that has not reported yet. */
export const NO_STATISTICS: RegionStatistics = {
  approximateBytes: 0,
  approximateKeys: 0,
  bytesWritten: 0,
  bytesRead: 0,
  downPeers: [],
  pendingPeers: [],
  isScheduling: false,
};

/**
 * Returns the store conditions by store id. The map is empty for TiKV's PD or an older Shoal PD, which do not support
 * the request.
 */
async function fetchStoreConditions(pd: PdClient): Promise<ReadonlyMap<number, StoreCondition>> {
  try {
    const stores = await pd.ask({ kind: 'stores' });
    return new Map(stores.map(({ storeId, state }) => [storeId, state]));
  } catch (error) {
    if (error instanceof PdError && error.kind === 'unsupported') return new Map();
    throw error;
  }
}

/** Returns the ids of regions by their start key, including all that begin at one of the keys. Nearby keys share one request. */
async function fetchRegionsByStartKey(pd: PdClient, regionKeys: readonly Key[]): Promise<ReadonlyMap<Key, RegionId>> {
  const sorted = [...regionKeys].sort();
  const starts = new Map<Key, RegionId>();
  for (let at = 0; at < sorted.length;) {
    const page = await pd.scanRegions({ start: sorted[at] as Key }, Math.min(sorted.length - at, REGIONS_PER_PAGE));
    for (const { region } of page) starts.set(region.range.start, region.regionId);
    const end = page.at(-1)?.region.range.end;
    if (end === undefined) break;
    while (at < sorted.length && (sorted[at] as Key) < end) at++;
  }
  return starts;
}

/** Sends only the keys that are not boundaries yet, because TiKV's PD counts an existing boundary as a failed split. */
async function splitAt(pd: PdClient, keys: readonly Key[]): Promise<SplitResult> {
  const regionIds: RegionId[] = [];
  let missing = [...new Set(keys.map(regionKeyOf))];
  const lookUp = async (): Promise<void> => {
    const starts = await fetchRegionsByStartKey(pd, missing);
    regionIds.push(...missing.flatMap((key) => starts.get(key) ?? []));
    missing = missing.filter((key) => !starts.has(key));
  };
  await lookUp();
  const existing = regionIds.length;
  for (let waits = 0; waits < MAX_SPLIT_WAITS && missing.length > 0; waits++) {
    const split = await pd.splitRegions(missing);
    // TiKV's PD rounds its progress up, so it may call a split complete that is not.
    if (split.regionIds.length < missing.length) await lookUp();
    else if (split.isComplete) {
      regionIds.push(...split.regionIds);
      break;
    }
  }
  return { regionIds, newRegions: regionIds.length - existing };
}

/** Returns the regions that overlap a range of user keys, in key order. */
export async function fetchRegions(
  pd: Pick<PdClient, 'scanRegions'>,
  range: KeyRange,
): Promise<readonly RegionStatus[]> {
  const found: RegionStatus[] = [];
  const { start, end } = regionRangeOf(range);
  for (let from: Key | undefined = start; from !== undefined;) {
    const page: readonly RegionWithLeader[] = await pd.scanRegions({ start: from, end }, REGIONS_PER_PAGE);
    for (const one of page) {
      found.push({ ...one, keys: userRangeOf(one.region.range), statistics: one.statistics ?? NO_STATISTICS });
    }
    from = page.length < REGIONS_PER_PAGE ? undefined : page.at(-1)?.region.range.end;
  }
  return found;
}

/** Returns the view of a cluster as PD reports it. */
export function clusterViewOf(pd: PdClient): ClusterView {
  return {
    regions: (range) => fetchRegions(pd, range),
    stores: async () => {
      const [stores, conditions] = await Promise.all([pd.getAllStores(), fetchStoreConditions(pd)]);
      return await Promise.all(
        stores.map(async (store) => {
          const condition = conditions.get(store.storeId) ?? store.state;
          return { store, report: await pd.getStoreReport(store.storeId), condition };
        }),
      );
    },
    ask: (question) => pd.ask(question),
    split: (keys) => splitAt(pd, keys),
    scatter: async (regionIds) => {
      // PD rejects an empty list.
      if (regionIds.length > 0) await pd.scatterRegions(regionIds);
    },
  };
}
