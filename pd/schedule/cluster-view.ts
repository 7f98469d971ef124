/** The cluster as checkers and schedulers see it at one moment. */

import type { PeerId, RegionId, StoreId } from '../../base/index.ts';
import type { StoreHeartbeat } from '../client/pd-client.ts';
import type { HotRegions } from '../cluster/hot-regions.ts';
import type { RegionTree } from '../cluster/region-tree.ts';
import type { StoreDescriptor } from '../meta.ts';
import type { ScheduleConfig } from './config.ts';
import type { RuleBook } from './rules/rule-book.ts';
import { conditionOf } from './store-condition.ts';

export interface StoreView {
  readonly store: StoreDescriptor;
  readonly heartbeat: StoreHeartbeat | undefined;
  /** Milliseconds since it was last heard. */
  readonly silentMs: number;
  /** Its connection broke and it did not come back at once. */
  readonly isCutOff?: boolean | undefined;
}

export interface ClusterView {
  readonly config: ScheduleConfig;
  /** Monotonic. */
  readonly nowMs: number;
  readonly regions: RegionTree;
  readonly rules: RuleBook;
  /** Without tombstones. */
  readonly stores: ReadonlyMap<StoreId, StoreView>;
  readonly hot?: HotRegions | undefined;
  /** Its disk is too slow to lead anything. */
  readonly slowStore?: StoreId | undefined;
  /** When regions came of a split, as far as that is remembered. */
  readonly splits?: ReadonlyMap<RegionId, number> | undefined;
  /** From the first to the last of the latest splits that followed each other closely. */
  readonly splitRunMs?: number | undefined;
  /** A fresh id; undefined when none is at hand at the moment. */
  takePeerId(): PeerId | undefined;
}

/** Of the regions known, so many must have been heard before anything is moved. */
const HEARD_SHARE = 0.8;

export function hasHeardEnough({ regions }: ClusterView): boolean {
  return regions.heardCount >= HEARD_SHARE * regions.size;
}

/** After a split its stores have enough to do with the new regions; to move their leaders would make as much work again. */
const YOUNG_MS = 10_000;
/** Splits that follow each other so closely are steps of one. */
export const SPLIT_STEP_MS = 2000;
export const MAX_YOUNG_MS = 60_000;

/** The first regions of a long split wait for the last, but not for ever; then they come of age at the pace at which they were made. */
export function isYoung({ splits, splitRunMs = 0, nowMs }: ClusterView, regionId: RegionId): boolean {
  const splitAtMs = splits?.get(regionId);
  if (splitAtMs === undefined) return false;
  return nowMs - splitAtMs < Math.min(Math.max(YOUNG_MS, splitRunMs + SPLIT_STEP_MS), MAX_YOUNG_MS);
}

/** The regions of a long split are spread as slowly as they were made: it was slow because they are in use. */
export function turnAfterSplit({ splits, splitRunMs = 0, nowMs }: ClusterView, regionId: RegionId): number {
  const splitAtMs = splits?.get(regionId);
  return splitAtMs === undefined ? nowMs : splitAtMs + Math.min(splitRunMs, MAX_YOUNG_MS);
}

/** Serves, and keeps up with what it gets: a place for leaders. */
export function mayLead(view: ClusterView, store: StoreView): boolean {
  return refusalToLead(view, store) === undefined;
}

/** Why a store leads nothing new. */
export type LeaderRefusal = 'not-serving' | 'slow' | 'evicted' | 'busy';

export function refusalToLead(view: ClusterView, store: StoreView): LeaderRefusal | undefined {
  if (!isServing(view, store)) return 'not-serving';
  if (store.store.storeId === view.slowStore) return 'slow';
  if (view.config.evictLeaderStores.includes(store.store.storeId)) return 'evicted';
  return store.heartbeat?.isBusy === true ? 'busy' : undefined;
}

/** Neither silent nor being emptied. */
export function isServing({ config }: ClusterView, store: StoreView): boolean {
  return conditionOf(store, config) === 'up';
}
