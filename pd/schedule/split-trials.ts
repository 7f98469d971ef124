/**
 * The costs and results of load-based splits. A split must promise a gain, and is then on trial: PD compares the
 * throughput before and after it, merges the halves again if it did not help, and leaves that range alone for an hour.
 */

import { type KeyRange, rangesOverlap } from '../../base/index.ts';
import { type HotRegion, HotRegions, leaderOnlyLoad } from '../cluster/hot-regions.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import { loadOfWrite } from '../protocol/load.ts';
import { hasRuleBoundaryBetween, type MergePlan, obstacleToMerge, planMerge } from './checkers/merge-checker.ts';
import type { ClusterView, LoadSplitTrial, LoadSplitTrialsView } from './cluster-view.ts';
import type { OperatorPlan } from './operator.ts';
import { isSaturated } from './saturation.ts';

/** In this time, one half moves to another store and the decaying rates reach their new level. */
const TRIAL_DURATION_MS = 90_000;
const RETRY_MS = 3_600_000;
/** A smaller change of the throughput counts as none. */
const THROUGHPUT_NOISE_MARGIN = 0.05;
/** No region is split for load while this many trials are running or have failed lately. */
const MAX_TRIALS = 1000;
const MAX_MEASURED_REGIONS = 64;
/**
 * A store that led one write of a transaction leads two and follows two once the transaction spans both halves. A leader
 * pays for a write twice, so the cost rises from 2 to 6.
 */
const CROSS_REGION_EXTRA_WRITES = 4;
/** A two-phase commit also writes and deletes a lock for each key. */
const TWO_PHASE_EXTRA_KEYS = 2;

/** Returns whether the load that a store loses with half of a region exceeds that of the extra two-phase commits. */
export function isSplitWorthwhile(region: HotRegion): boolean {
  return (
    leaderOnlyLoad(region) / 2 >
    loadOfWrite(CROSS_REGION_EXTRA_WRITES * region.spanningWrites * region.write.requests, 0, 0)
  );
}

export class SplitTrials implements LoadSplitTrialsView {
  readonly #trials = new Set<LoadSplitTrial>();

  find(range: KeyRange): Readonly<LoadSplitTrial> | undefined {
    return [...this.#trials].find((trial) => rangesOverlap(trial.range, range));
  }

  canStartTrial(range: KeyRange): boolean {
    return this.#trials.size < MAX_TRIALS && this.find(range) === undefined;
  }

  /** Begins a trial if the operator splits a region of a saturated store. */
  onOperatorStarted(view: ClusterView, { regionId, steps: [step] }: OperatorPlan): void {
    const key = step?.kind === 'split' ? step.keys[0] : undefined;
    if (key === undefined) return;
    const [region, range] = [view.hot.get(regionId), view.regions.get(regionId)?.region.range];
    if (region?.leader === undefined || range === undefined || !isSaturated(view, region.leader)) return;
    const measure = region.read.keys >= region.write.keys ? 'read' : 'write';
    // The decaying rate lags behind a load that has just begun.
    const keys = Math.max(region[measure].keys, region.latest[measure].keys);
    const baseline = measure === 'read' ? keys : keys * (1 + TWO_PHASE_EXTRA_KEYS * region.spanningWrites);
    this.#trials.add({ range, key, measure, baseline, state: 'running', untilMs: view.nowMs + TRIAL_DURATION_MS });
  }

  /** Judges the trials that have ended, and yields the merges that undo the failed ones. */
  *evaluateTrials(view: ClusterView): Generator<MergePlan> {
    for (const trial of this.#trials) {
      if (view.nowMs >= trial.untilMs) this.#finishTrial(trial, view);
      if (trial.state !== 'undoing') continue;
      const halves = halvesOf(view, trial);
      if (halves === undefined) trial.state = 'undone';
      const merge = halves && planMergeBack(view, halves);
      if (merge !== undefined) yield merge;
    }
  }

  #finishTrial(trial: LoadSplitTrial, view: ClusterView): void {
    const wasSplit = view.regions.find(trial.key)?.region.range.start === trial.key;
    if (trial.state === 'running' && wasSplit && !hasSplitImprovedThroughput(view, trial)) {
      trial.state = 'undoing';
      trial.untilMs = view.nowMs + RETRY_MS;
    } else this.#trials.delete(trial);
  }
}

/** A split has helped if the throughput rose, or if it stayed the same and no longer saturates a store. */
function hasSplitImprovedThroughput(view: ClusterView, { range, measure, baseline }: LoadSplitTrial): boolean {
  const parts = view.regions.scan(range, MAX_MEASURED_REGIONS);
  const keys = parts.reduce((sum, { region }) => sum + (view.hot.get(region.regionId)?.[measure].keys ?? 0), 0);
  const leaders = new Set(parts.flatMap(({ leader }) => leader?.storeId ?? []));
  const isRelieved = ![...leaders].some((storeId) => isSaturated(view, storeId));
  return (
    leaders.size > 1 && keys >= baseline * (isRelieved ? 1 - THROUGHPUT_NOISE_MARGIN : 1 + THROUGHPUT_NOISE_MARGIN)
  );
}

type Halves = readonly [left: RegionInfo, right: RegionInfo];

/** Returns undefined once the halves have been merged or split further. */
function halvesOf({ regions }: ClusterView, { range, key }: LoadSplitTrial): Halves | undefined {
  const [left, right] = [regions.find(range.start), regions.find(key)];
  if (left?.region.range.start !== range.start || left.region.range.end !== key) return undefined;
  return right !== undefined && right.region.range.end === range.end ? [left, right] : undefined;
}

/** Unlike an ordinary merge, this one accepts regions that are hot, large or new. */
function planMergeBack(view: ClusterView, halves: Halves): MergePlan | undefined {
  const cold = { ...view, hot: new HotRegions(), splits: new Map() };
  if (halves.some((half) => obstacleToMerge(cold, half) !== undefined)) return undefined;
  return hasRuleBoundaryBetween(view, ...halves) ? undefined : planMerge(view, ...halves, 'undo-hot-split');
}
