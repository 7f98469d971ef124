/** The last two activity reports of each store. A decision that needs a steady condition requires it in both. */

import type { RegionId, StoreId } from '../../base/index.ts';
import type { StoreActivity } from '../protocol/activity.ts';

/** A heartbeat that was sent early, because of a trouble, covers too little time for its rates to count. */
const MIN_REPORT_INTERVAL_MS = 3000;
/** A report outlasts one lost heartbeat. */
const REPORT_TTL_MS = 25_000;

export interface RecentActivity {
  readonly last: StoreActivity;
  readonly previous: StoreActivity | undefined;
  readonly heardAtMs: number;
}

export class StoreActivities {
  readonly #recentActivityByStore = new Map<StoreId, RecentActivity>();
  readonly #accessedRegionsByStore = new Map<
    StoreId,
    { readonly regions: ReadonlySet<RegionId>; readonly heardAtMs: number }
  >();

  get recentActivityByStore(): ReadonlyMap<StoreId, RecentActivity> {
    return this.#recentActivityByStore;
  }

  /** Records a report, and returns whether its rates count. */
  recordReport(storeId: StoreId, last: StoreActivity, heardAtMs: number): boolean {
    if (last.usedRegions.length === 0) this.#accessedRegionsByStore.delete(storeId);
    else this.#accessedRegionsByStore.set(storeId, { regions: new Set(last.usedRegions), heardAtMs });
    if (last.intervalMs < MIN_REPORT_INTERVAL_MS) return false;
    this.#recentActivityByStore.set(storeId, {
      last,
      previous: this.#recentActivityByStore.get(storeId)?.last,
      heardAtMs,
    });
    return true;
  }

  /** Forgets the stores that have fallen silent. */
  expire(nowMs: number): void {
    for (const reports of [this.#recentActivityByStore, this.#accessedRegionsByStore])
      for (const [storeId, { heardAtMs }] of reports) if (nowMs - heardAtMs > REPORT_TTL_MS) reports.delete(storeId);
  }

  /** Returns whether the clients of the store's node have used the region lately. */
  wasAccessedFromNode(storeId: StoreId, regionId: RegionId): boolean {
    return this.#accessedRegionsByStore.get(storeId)?.regions.has(regionId) === true;
  }

  wasAccessedFromAnyNode(regionId: RegionId): boolean {
    return [...this.#accessedRegionsByStore.values()].some(({ regions }) => regions.has(regionId));
  }
}
