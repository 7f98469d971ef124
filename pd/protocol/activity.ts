/** The part of a store heartbeat that says how busy the store is, on whose behalf, and which regions commit together. */

import type { Key, RegionId } from '../../base/index.ts';

/** The maximum lengths of the lists in a report. PD ignores further entries. */
export const ACTIVITY_LIMITS = { demand: 2000, usedRegions: 10_000, commitLinks: 1000 } as const;

export interface StoreCpu {
  /** The fraction of the time in which the store's event loop ran on a core. */
  readonly busy: number;
  /** The average number of idle cores of its machine. */
  readonly idleCores: number;
}

/** A sample of the transactions that wrote to a region and had their primary key in another one. */
export interface CrossRegionCommitSample {
  readonly regionId: RegionId;
  /** A region key. The store may have no replica of that region, so PD looks it up. */
  readonly primary: Key;
}

/** The counts cover the time since the previous heartbeat. A store that is not part of a node has no gateway. */
export interface StoreActivity {
  readonly intervalMs: number;
  /** Absent if the store cannot measure it. */
  readonly cpu: StoreCpu | undefined;
  /** The requests that the store received from other processes. */
  readonly servedRequests: number;
  /** The requests that the node's gateway made to leaders, on any store. */
  readonly gatewayRequests: number;
  /** The same for each of the regions with the most requests. */
  readonly demand: ReadonlyMap<RegionId, number>;
  /** The number of seconds in which the gateway made more requests than its background tasks do. */
  readonly activeSeconds: number;
  /** The regions that the gateway's clients have used lately. The node remembers them, because PD's leader changes. */
  readonly usedRegions: readonly RegionId[];
  readonly commitLinks: readonly CrossRegionCommitSample[];
}
