/**
 * The scheduling coordinator: patrols the regions with the checkers, runs the schedulers within their limits, and
 * advances the operators. It does no I/O. It takes a view of the cluster and returns the instructions that the caller
 * must send.
 */

import { appendTo, type Key, type KeyRange, LruCache, MIN_KEY, type RegionId, type StoreId } from '../../base/index.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import { StoreActivities } from '../cluster/store-activities.ts';
import type { RegionInstruction, StoreHeartbeat } from '../protocol/messages.ts';
import type { Region } from '../protocol/meta.ts';
import { leaderDemandOf } from './affinity/client-demand.ts';
import { LeaderPreferences } from './affinity/leader-homes.ts';
import { placeSharedGroups } from './affinity/shared-groups.ts';
import { checkJointState } from './checkers/joint-state-checker.ts';
import { checkDroppedRangeMerge, checkMerge } from './checkers/merge-checker.ts';
import { checkReplicas } from './checkers/rule-checker.ts';
import {
  type ClusterView,
  hasEnoughHeartbeats,
  MAX_RECENT_SPLIT_MS,
  type ObservedCluster,
  SPLIT_SERIES_GAP_MS,
} from './cluster-view.ts';
import { SCHEDULERS, type ScheduleConfig, type SchedulerName } from './config.ts';
import type { OperatorKind, OperatorPlan } from './operator.ts';
import { OperatorController } from './operator-controller.ts';
import { balanceHotRegion } from './schedulers/balance-hot-region.ts';
import { balanceLeader } from './schedulers/balance-leader.ts';
import { balanceRegion } from './schedulers/balance-region.ts';
import { evictLeader } from './schedulers/evict-leader.ts';
import { leaderAffinity, preferredPdStore } from './schedulers/leader-affinity.ts';
import { scatter } from './schedulers/scatter.ts';
import { nextSlowStore } from './slow-stores.ts';
import { SplitTrials } from './split-trials.ts';
import { conditionOf } from './store-condition.ts';

/** A scheduler may start this many operators per tick, or one per store if that is more. */
const BASE_OPERATORS_PER_TICK = 16;
/** The number of regions checked per tick for each down or offline store. It exceeds what the store limit lets move. */
const REGIONS_CHECKED_PER_STORE = 8;
const MAX_RECENT_SPLITS = 100_000;
/** A boundary that is forgotten is merged after the usual interval. */
const MAX_DROPPED_RANGE_BOUNDARIES = 100_000;
const MIN_SCHEDULER_INTERVAL_MS = 400;
const MAX_SCHEDULER_INTERVAL_MS = 5000;

export class Coordinator {
  readonly operators = new OperatorController();
  readonly #schedulers: SchedulerRunState[] = SCHEDULERS.map((name) => ({
    name,
    nextAtMs: 0,
    pauseMs: 0,
    isBusy: false,
  }));
  readonly #activities = new StoreActivities();
  readonly #leaderPreferences = new LeaderPreferences();
  readonly #loadSplitTrials = new SplitTrials();
  #preferredPdLeader: string | undefined;
  #slowStore: StoreId | undefined;
  readonly #recentSplits = new LruCache<RegionId, number>(MAX_RECENT_SPLITS);
  /** The region boundaries inside dropped tables. */
  readonly #droppedRangeBoundaries = new LruCache<Key, true>(MAX_DROPPED_RANGE_BOUNDARIES);
  #lastSplitAtMs = Number.NEGATIVE_INFINITY;
  #splitSeriesDurationMs = 0;
  /** The recently changed regions, which are checked ahead of the patrol. */
  readonly #regionsToRecheck = new Set<RegionId>();
  #regionScanCursor: Key = MIN_KEY;
  #startedAtMs: number | undefined;
  #hasMoreWork = false;

  /** Handles an accepted region heartbeat. Returns the region's next instruction, if any. */
  onRegionHeartbeat(
    info: RegionInfo,
    isChanged: boolean,
    config: ScheduleConfig,
    nowMs: number,
  ): RegionInstruction | undefined {
    const { regionId } = info.region;
    const isScheduled = this.operators.has(regionId);
    if (isChanged && !isScheduled) this.#regionsToRecheck.add(regionId);
    if (!isScheduled) return undefined;
    const instruction = this.operators.advance(info, config, nowMs);
    if (!this.operators.has(regionId)) {
      this.#hasMoreWork ||= this.operators.hasDeferredTransfers || this.#schedulers.some(({ isBusy }) => isBusy);
    }
    return instruction;
  }

  onStoreHeartbeat({ storeId, activity }: StoreHeartbeat, nowMs: number): void {
    if (activity === undefined || !this.#activities.recordReport(storeId, activity, nowMs)) return;
    this.#leaderPreferences.recordDemand(storeId, leaderDemandOf(this.#activities, storeId), nowMs);
  }

  /** The address of the node that should lead PD, as of the last tick. */
  get preferredPdLeader(): string | undefined {
    return this.#preferredPdLeader;
  }

  /** Keeps leader affinity from undoing at once what an administrator has asked for. */
  recordAdminPlacement(regionId: RegionId, nowMs: number): void {
    this.#leaderPreferences.recordLeaderMove(regionId, 'admin', nowMs);
  }

  onRegionsSplit(regions: readonly Region[], nowMs: number): void {
    const sinceMs = nowMs - this.#lastSplitAtMs;
    this.#splitSeriesDurationMs = sinceMs < SPLIT_SERIES_GAP_MS ? this.#splitSeriesDurationMs + sinceMs : 0;
    this.#lastSplitAtMs = nowMs;
    for (const { regionId } of regions) this.#recentSplits.set(regionId, nowMs);
  }

  /** Lets the regions in a range of dropped data merge without waiting for `splitMergeIntervalMs`. */
  onRangeDropped(range: KeyRange, { regions }: ClusterView): void {
    for (const { region } of regions.scan(range, MAX_DROPPED_RANGE_BOUNDARIES))
      if (region.range.start >= range.start) this.#droppedRangeBoundaries.set(region.range.start, true);
  }

  /** True if an operator has ended while more work was waiting, so that `runBusySchedulers` should run before the next tick. */
  get hasMoreWork(): boolean {
    return this.#hasMoreWork;
  }

  /** Runs the busy schedulers between ticks. Returns the instructions to send. */
  runBusySchedulers(view: ClusterView): RegionInstruction[] {
    this.#hasMoreWork = false;
    if (!hasEnoughHeartbeats(view)) return [];
    const heldBack = this.operators.hasDeferredTransfers ? this.operators.tick(view) : [];
    const begun = this.#schedulers
      .filter(({ name, isBusy }) => isBusy && !view.config.pausedSchedulers.includes(name))
      .flatMap((scheduler) => this.#runScheduler(scheduler, view))
      .flatMap((regionId) => {
        const info = view.regions.get(regionId);
        return (info && this.operators.advance(info, view.config, view.nowMs)) ?? [];
      });
    return [...heldBack, ...begun];
  }

  /** Runs one round of checkers and schedulers. Returns the instructions to send. */
  tick(seen: ClusterView): RegionInstruction[] {
    this.#slowStore = nextSlowStore(seen);
    const view = this.withSchedulingState(seen);
    this.#startedAtMs ??= view.nowMs;
    this.#activities.expire(view.nowMs);
    this.#leaderPreferences.tick(view, placeSharedGroups);
    if (hasEnoughHeartbeats(view)) {
      this.#patrolRegions(view);
      this.#undoSplits(view);
      this.#schedule(view);
    }
    const pdHome = preferredPdStore(view);
    this.#preferredPdLeader = pdHome === undefined ? undefined : view.stores.get(pdHome)?.store.address;
    return this.operators.tick(view);
  }

  /** Returns the view that the schedulers get. */
  withSchedulingState(seen: ObservedCluster): ClusterView {
    return {
      ...seen,
      operators: this.operators,
      uptimeMs: seen.nowMs - (this.#startedAtMs ?? seen.nowMs),
      slowStore: this.#slowStore,
      splits: this.#recentSplits.entries,
      splitRunMs: this.#splitSeriesDurationMs,
      activities: this.#activities,
      homes: this.#leaderPreferences,
      trials: this.#loadSplitTrials,
    };
  }

  /** Starts operators that scatter the regions. Returns the regions that cannot be moved now. */
  scatter(regionIds: readonly RegionId[], view: ClusterView): readonly RegionId[] {
    const { plans, unfit } = scatter(view, regionIds);
    for (const plan of plans) this.operators.add(plan, view);
    for (const regionId of regionIds) this.recordAdminPlacement(regionId, view.nowMs);
    return unfit;
  }

  /**
   * Starts one split operator for each region that contains some of the keys. A region that already has an admin
   * operator is skipped.
   */
  split(keys: readonly Key[], view: ClusterView): void {
    const byRegion = new Map<RegionInfo, Key[]>();
    for (const key of keys) {
      const info = view.regions.find(key);
      if (info === undefined || info.region.range.start === key) continue;
      appendTo(byRegion, info, key);
    }
    for (const [{ region }, inside] of byRegion) {
      const ordered = [...new Set(inside)].sort();
      const step = { kind: 'split' as const, keys: ordered, version: region.epoch.version };
      this.operators.add(
        { regionId: region.regionId, kind: 'admin', description: 'admin-split-region', steps: [step] },
        view,
      );
    }
  }

  #patrolRegions(view: ClusterView): void {
    const { config, regions } = view;
    for (const regionId of this.#regionsToRecheck) {
      const info = regions.get(regionId);
      if (info !== undefined) this.#checkRegion(info, view);
    }
    this.#regionsToRecheck.clear();
    if (regions.size > config.patrolBatch) this.#checkLeavingStores(view);
    const batch = regions.scan({ start: this.#regionScanCursor }, config.patrolBatch);
    for (const info of batch) this.#checkRegion(info, view);
    this.#regionScanCursor = batch.length < config.patrolBatch ? MIN_KEY : (batch.at(-1)?.region.range.end ?? MIN_KEY);
  }

  /** Checks the regions of down and offline stores directly, because the patrol can take minutes to reach them. */
  #checkLeavingStores(view: ClusterView): void {
    const { config, regions } = view;
    for (const store of view.stores.values()) {
      const condition = conditionOf(store, config);
      if (condition === 'up' || condition === 'disconnected') continue;
      for (const info of regions.nextPeersOn(store.store.storeId, REGIONS_CHECKED_PER_STORE)) {
        if (this.operators.count('replica') >= config.replicaScheduleLimit) return;
        this.#checkRegion(info, view);
      }
    }
  }

  #checkRegion(info: RegionInfo, view: ClusterView): void {
    const { operators } = this;
    const { config } = view;
    if (!info.isHeard || info.leader === undefined || operators.has(info.region.regionId)) return;
    const mayRepair = operators.count('replica') < config.replicaScheduleLimit;
    const plan = checkJointState(info) ?? (mayRepair ? checkReplicas(view, info) : undefined);
    if (plan !== undefined) {
      operators.add(plan, view);
      return;
    }
    if (operators.count('merge') >= 2 * config.mergeScheduleLimit) return;
    // Any region may have been split just before the coordinator started.
    const lacksSplitHistory = view.uptimeMs < config.splitMergeIntervalMs;
    const merge =
      checkDroppedRangeMerge(view, info, (boundary) => this.#droppedRangeBoundaries.entries.has(boundary)) ??
      (lacksSplitHistory ? undefined : checkMerge(view, info));
    if (merge !== undefined) operators.addPair(merge.source, merge.target, view);
  }

  #undoSplits(view: ClusterView): void {
    const { operators } = this;
    if (view.config.pausedSchedulers.includes('balance-hot-region')) return;
    for (const { source, target } of this.#loadSplitTrials.evaluateTrials(view))
      if (operators.count('merge') < 2 * view.config.mergeScheduleLimit) operators.addPair(source, target, view);
  }

  /** Records an operator that a scheduler has started. */
  #onOperatorStarted(name: SchedulerName, plan: OperatorPlan, view: ClusterView): void {
    this.#loadSplitTrials.onOperatorStarted(view, plan);
    if (!plan.steps.some(({ kind }) => kind === 'transfer-leader')) return;
    const info = view.regions.get(plan.regionId);
    // A leader that is held on its store leaves only because the store lacks CPU time or disk space.
    const lacksSpace =
      name === 'balance-region' && info !== undefined && this.#leaderPreferences.pinReason(view, info) !== undefined;
    if (name === 'leader-affinity') this.#leaderPreferences.recordLeaderMove(plan.regionId, 'affinity', view.nowMs);
    else if (name === 'balance-hot-region' || lacksSpace)
      this.#leaderPreferences.recordLeaderMove(plan.regionId, 'relief', view.nowMs);
  }

  #schedule(view: ClusterView): void {
    for (const scheduler of this.#schedulers) {
      if (view.config.pausedSchedulers.includes(scheduler.name)) continue;
      if (scheduler.nextAtMs <= view.nowMs) this.#runScheduler(scheduler, view);
    }
  }

  /**
   * Runs a scheduler and returns the regions for which it started operators. A scheduler that finds no work backs off
   * exponentially.
   */
  #runScheduler(scheduler: SchedulerRunState, view: ClusterView): readonly RegionId[] {
    const { propose, kind, limit } = SCHEDULER_DEFINITIONS[scheduler.name];
    const most = Math.max(BASE_OPERATORS_PER_TICK, view.stores.size);
    const mayBegin = Math.min(view.config[limit] - this.operators.count(kind), most);
    const begun: RegionId[] = [];
    if (mayBegin > 0) {
      for (const plan of propose(view)) {
        if (!this.operators.add(plan, view)) break;
        this.#onOperatorStarted(scheduler.name, plan, view);
        begun.push(plan.regionId);
        if (begun.length >= mayBegin) break;
      }
    }
    // A scheduler at its limit counts as busy too.
    scheduler.isBusy = mayBegin <= 0 || begun.length > 0;
    // Keep the pause short after splits. Otherwise, all regions that became movable during a long pause would move at
    // once.
    const awaitsRegions = scheduler.name === 'balance-leader' && view.nowMs - this.#lastSplitAtMs < MAX_RECENT_SPLIT_MS;
    const mostMs =
      awaitsRegions || scheduler.name === 'leader-affinity' ? MIN_SCHEDULER_INTERVAL_MS : MAX_SCHEDULER_INTERVAL_MS;
    scheduler.pauseMs = begun.length > 0 ? 0 : Math.min(mostMs, 2 * scheduler.pauseMs + MIN_SCHEDULER_INTERVAL_MS);
    scheduler.nextAtMs = view.nowMs + scheduler.pauseMs;
    return begun;
  }
}

interface SchedulerDefinition {
  readonly propose: (view: ClusterView) => Iterable<OperatorPlan>;
  /** The kind of operator that counts against the limit. */
  readonly kind: OperatorKind;
  readonly limit: 'leaderScheduleLimit' | 'regionScheduleLimit' | 'hotRegionScheduleLimit';
}

export const SCHEDULER_DEFINITIONS: Readonly<Record<SchedulerName, SchedulerDefinition>> = {
  'evict-leader': { propose: evictLeader, kind: 'leader', limit: 'leaderScheduleLimit' },
  'balance-leader': { propose: balanceLeader, kind: 'leader', limit: 'leaderScheduleLimit' },
  'balance-region': { propose: balanceRegion, kind: 'region', limit: 'regionScheduleLimit' },
  'balance-hot-region': { propose: balanceHotRegion, kind: 'hot', limit: 'hotRegionScheduleLimit' },
  'leader-affinity': { propose: leaderAffinity, kind: 'leader', limit: 'leaderScheduleLimit' },
};

interface SchedulerRunState {
  readonly name: SchedulerName;
  nextAtMs: number;
  pauseMs: number;
  isBusy: boolean;
}
