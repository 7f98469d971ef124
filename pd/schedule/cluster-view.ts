/** A read-only view of the cluster at one moment, which is the input of all checkers and schedulers. */

import type { Key, KeyRange, PeerId, RegionId, StoreId } from '../../base/index.ts';
import type { FlowKind, HotRegions } from '../cluster/hot-regions.ts';
import type { RegionTree } from '../cluster/region-tree.ts';
import type { StoreActivities } from '../cluster/store-activities.ts';
import type { StoreHeartbeat } from '../protocol/messages.ts';
import type { StoreDescriptor } from '../protocol/meta.ts';
import type { LeaderPreferences } from './affinity/leader-homes.ts';
import type { ScheduleConfig } from './config.ts';
import type { OperatorController } from './operator-controller.ts';
import type { PlacementRuleIndex } from './rules/rule-book.ts';
import { conditionOf, type StoreLiveness } from './store-condition.ts';

export interface StoreView extends StoreLiveness {
  readonly store: StoreDescriptor;
  readonly heartbeat: StoreHeartbeat | undefined;
  /** True if another store has reported that this one cannot reach PD. */
  readonly isReportedWithoutPd?: boolean | undefined;
}

/** A load-based split whose effect PD is measuring, or which did not help. */
export interface LoadSplitTrial {
  readonly range: KeyRange;
  readonly key: Key;
  /** Throughput is measured in keys of this kind, because a split increases the number of requests by itself. */
  readonly measure: FlowKind;
  /** The keys per second that the halves have if the throughput stays the same. */
  readonly baseline: number;
  state: 'running' | 'undoing' | 'undone';
  /** The end of a running trial, or else the time from which the range may be split again. */
  untilMs: number;
}

export interface LoadSplitTrialsView {
  /** Returns a trial that overlaps the range. */
  find(range: KeyRange): Readonly<LoadSplitTrial> | undefined;
  /** Returns whether the range may be split for load. */
  canStartTrial(range: KeyRange): boolean;
}

/** What PD knows from its configuration and from heartbeats. */
export interface ObservedCluster {
  readonly config: ScheduleConfig;
  /** The monotonic time. */
  readonly nowMs: number;
  readonly regions: RegionTree;
  readonly rules: PlacementRuleIndex;
  /** All stores except tombstones. */
  readonly stores: ReadonlyMap<StoreId, StoreView>;
  readonly hot: HotRegions;
  /** Returns a new id, or undefined if none is reserved at the moment. */
  takePeerId(): PeerId | undefined;
}

/** The observed cluster, and the state that the coordinator keeps between ticks. */
export interface ClusterView extends ObservedCluster {
  readonly operators: OperatorController;
  readonly activities: StoreActivities;
  readonly homes: LeaderPreferences;
  readonly trials: LoadSplitTrialsView;
  /** The store whose disk is so slow that its leaders are evicted. */
  readonly slowStore: StoreId | undefined;
  /** The split time of recently split regions, which must not be merged yet. */
  readonly splits: ReadonlyMap<RegionId, number>;
  /** The duration of the latest series of closely spaced splits. */
  readonly splitRunMs: number;
  /** The time since the coordinator's first tick. Earlier splits are not known. */
  readonly uptimeMs: number;
}

/** Scheduling starts only when this fraction of the known regions has sent a heartbeat. */
const MIN_REPORTED_REGION_RATIO = 0.8;

export function hasEnoughHeartbeats({ regions }: ClusterView): boolean {
  return regions.reportedCount >= MIN_REPORTED_REGION_RATIO * regions.size;
}

/** Leaders are not moved for this long after a split, because the stores are still busy with the new regions. */
const SPLIT_COOLDOWN_MS = 10_000;
/** Splits within this interval of each other count as one series. */
export const SPLIT_SERIES_GAP_MS = 2000;
export const MAX_RECENT_SPLIT_MS = 60_000;

/**
 * Returns whether a region was split too recently for its leader to move. In a long series of splits, the first regions
 * wait for the last, up to a limit. They then become movable at the rate at which they were created.
 */
export function isRecentlySplit({ splits, splitRunMs, nowMs }: ClusterView, regionId: RegionId): boolean {
  const splitAtMs = splits.get(regionId);
  if (splitAtMs === undefined) return false;
  return (
    nowMs - splitAtMs < Math.min(Math.max(SPLIT_COOLDOWN_MS, splitRunMs + SPLIT_SERIES_GAP_MS), MAX_RECENT_SPLIT_MS)
  );
}

/**
 * Returns the earliest time at which to scatter a region. Regions from a long series of splits are scattered at the
 * rate at which they were created, because a slow split means that they are in use.
 */
export function earliestScatterMs({ splits, splitRunMs, nowMs }: ClusterView, regionId: RegionId): number {
  const splitAtMs = splits.get(regionId);
  return splitAtMs === undefined ? nowMs : splitAtMs + Math.min(splitRunMs, MAX_RECENT_SPLIT_MS);
}

/** Returns whether a store may receive leaders. */
export function mayLead(view: ClusterView, store: StoreView): boolean {
  return whyStoreCannotLead(view, store) === undefined;
}

/** The reason why a store receives no leaders. */
export type LeaderIneligibility = 'not-serving' | 'troubled' | 'slow' | 'evicted' | 'busy';

export function whyStoreCannotLead(view: ClusterView, store: StoreView): LeaderIneligibility | undefined {
  if (!isServing(view, store)) return 'not-serving';
  if (hasStoreFault(store)) return 'troubled';
  if (store.store.storeId === view.slowStore) return 'slow';
  if (view.config.evictLeaderStores.includes(store.store.storeId)) return 'evicted';
  return store.heartbeat?.isBusy === true ? 'busy' : undefined;
}

/**
 * Returns whether a store has a trouble that affects all its regions. Such a store hands over its leaders by itself, and
 * receives no new leaders or peers.
 */
export function hasStoreFault({ heartbeat, isReportedWithoutPd }: StoreView): boolean {
  return isReportedWithoutPd === true || heartbeat?.troubles?.some(({ kind }) => kind !== 'diverged') === true;
}

/** Returns whether a store is up: not unreachable, failed or being drained. */
export function isServing({ config }: ClusterView, store: StoreView): boolean {
  return conditionOf(store, config) === 'up';
}
