/**
 * The hot region scheduler: moves load from saturated stores to stores with room. It transfers the leader of a hot region
 * to a less loaded follower or, if there is none, moves the replica. It splits a region only if the region is too hot for
 * any other store to take, because a transaction that spans regions costs more.
 */

import type { Key, StoreId } from '../../../base/index.ts';
import { type HotRegion, leaderOnlyLoad, loadOnStore } from '../../cluster/hot-regions.ts';
import { peerOnStore, type RegionInfo } from '../../cluster/region-info.ts';
import { type ClusterView, isServing, mayLead } from '../cluster-view.ts';
import { projectedLoads } from '../hot-region-guard.ts';
import type { OperatorPlan } from '../operator.ts';
import { possibleLeaders } from '../possible-leaders.ts';
import { cpuOf, hasCpuHeadroom, whyNotOffloadStore } from '../saturation.ts';
import { canTakePeer } from '../scores.ts';
import { isSplitWorthwhile } from '../split-trials.ts';
import { isMovable, isValidMove, planMove } from './balance-region.ts';
import { leastLoaded } from './scatter.ts';
import { splitIndependentTables } from './split-independent.ts';

/**
 * TOLERANCE is the accepted load above the average. MIN_LOAD_GAP is the margin by which a move must improve on the
 * source's load.
 */
const IMBALANCE_TOLERANCE = 0.15;
const MIN_LOAD_GAP = 0.05;
/** The load above the average at which a store's regions are split if none of them can move. */
const SPLIT_OVERLOAD_THRESHOLD = 0.25;
/** A region with less than this fraction of a store's fair share of the leaders' load is not split. */
const SPLIT_MIN_LOAD_FRACTION = 0.5;
const MAX_SPLIT_PARTS = 12;
/** A store with less load than this, in point reads per second, is never relieved. */
const MIN_HOT_STORE_LOAD = 200;
const MAX_CANDIDATE_REGIONS = 64;

interface LoadMovePlan {
  readonly plan: OperatorPlan;
  readonly to: StoreId;
  readonly work: number;
}

export function* balanceHotRegion(view: ClusterView): Generator<OperatorPlan> {
  if (view.hot.size === 0) return;
  yield* splitIndependentTables(view);
  const loads = projectedLoads(view);
  for (const [storeId, store] of view.stores) if (!isServing(view, store)) loads.delete(storeId);
  const average = [...loads.values()].reduce((sum, load) => sum + load, 0) / Math.max(1, loads.size);
  for (const [from] of [...loads].sort(([a, x], [b, y]) => y - x || a - b)) {
    for (let shift = planStoreOffload(view, { loads, average, from }); shift !== undefined;) {
      yield shift.plan;
      loads.set(from, (loads.get(from) ?? 0) - shift.work);
      loads.set(shift.to, (loads.get(shift.to) ?? 0) + shift.work);
      shift = planStoreOffload(view, { loads, average, from });
    }
  }
  // The moves in progress may be enough.
  if (view.operators.count('hot') > 0) return;
  for (const from of loads.keys()) {
    const plan = splitAt(view, { loads, average, from });
    if (plan !== undefined) yield plan;
  }
}

interface HotStore {
  /** The load of each store that is up, including the moves started in this round. */
  readonly loads: ReadonlyMap<StoreId, number>;
  readonly average: number;
  readonly from: StoreId;
}

/** Returns whether the store's load exceeds the average by more than `margin`, and it would gain from losing some. */
function isOverloaded(view: ClusterView, { loads, average, from }: HotStore, margin: number): boolean {
  const load = loads.get(from) ?? 0;
  if (load < Math.min(MIN_HOT_STORE_LOAD, view.config.hotRegionSplitLoad || MIN_HOT_STORE_LOAD)) return false;
  return load > average + margin && whyNotOffloadStore(view, from) === undefined;
}

/**
 * Returns the hot regions of a store that may be scheduled, the hottest first. A region with a new leader waits for that
 * leader's first report. A region that mostly the clients of the store's own node use stays there.
 */
function candidatesOf(view: ClusterView, busy: HotStore): readonly Candidate[] {
  const { from } = busy;
  const threshold = view.config.hotRegionCacheHits;
  return [...view.hot.values()]
    .filter(({ stores, change }) => stores.includes(from) && change !== 'new-leader')
    .filter(({ regionId }) => view.homes.demandFor(regionId)?.storeId !== from)
    .filter(({ read, write }) => Math.max(read.degree, write.degree) >= threshold)
    .sort((a, b) => loadOnStore(b, from) - loadOnStore(a, from) || a.regionId - b.regionId)
    .slice(0, MAX_CANDIDATE_REGIONS)
    .flatMap((region) => {
      const info = view.regions.get(region.regionId);
      return info !== undefined && isMovable(view, info) ? [{ ...busy, region, info }] : [];
    });
}

function planStoreOffload(view: ClusterView, busy: HotStore): LoadMovePlan | undefined {
  // A scheduler that followed the fluctuations of the load would move leaders back and forth.
  if (!isOverloaded(view, busy, busy.average * IMBALANCE_TOLERANCE + view.hot.loadNoiseOf(busy.from))) return undefined;
  const candidates = candidatesOf(view, busy);
  for (const find of [bestTransfer, bestPeerMove]) {
    for (const candidate of candidates) {
      const shift = find(view, candidate);
      if (shift !== undefined) return shift;
    }
  }
  return undefined;
}

interface Candidate extends HotStore {
  readonly region: HotRegion;
  readonly info: RegionInfo;
}

/** Returns whether the target stays clearly below the source's current load. Otherwise, the region would move back. */
function isWorthMoving({ loads, from }: HotStore, to: StoreId, work: number): boolean {
  const [source, target] = [loads.get(from) ?? 0, loads.get(to)];
  return target !== undefined && target + work <= source * (1 - MIN_LOAD_GAP);
}

function bestTransfer(view: ClusterView, candidate: Candidate): LoadMovePlan | undefined {
  const { region, info, from, loads } = candidate;
  if (region.leader !== from) return undefined;
  const to = leastLoaded(
    loads,
    possibleLeaders(view, info).filter((storeId) => storeId !== from && hasCpuHeadroom(view, storeId)),
  );
  const work = leaderOnlyLoad(region);
  if (to === undefined || !isWorthMoving(candidate, to, work)) return undefined;
  const steps = [{ kind: 'transfer-leader', to } as const];
  return { to, work, plan: { regionId: region.regionId, kind: 'hot', description: 'transfer-hot-leader', steps } };
}

function bestPeerMove(view: ClusterView, candidate: Candidate): LoadMovePlan | undefined {
  const { region, info, from, loads } = candidate;
  if (!view.operators.limits.hasTokens('remove-peer', from, view)) return undefined;
  const isLed = region.leader === from;
  const places = [...loads.keys()].filter((storeId) => {
    const store = view.stores.get(storeId);
    if (store === undefined || !hasCpuHeadroom(view, storeId) || !isValidMove(view, info, from, storeId)) return false;
    return canTakePeer(view, store) && (!isLed || mayLead(view, store));
  });
  const to = leastLoaded(loads, places);
  const work = loadOnStore(region, from);
  if (to === undefined || !isWorthMoving(candidate, to, work)) return undefined;
  const plan = planMove(view, info, { from, to, leads: isLed });
  if (plan === undefined) return undefined;
  return { to, work, plan: { ...plan, kind: 'hot', description: 'move-hot-peer' } };
}

/**
 * Plans the split of the hottest region that an overloaded store leads and that no other store could take. The region is
 * halved, because the next CPU reports show whether that was enough. Without those, each part gets about a store's fair
 * share of the leaders' load.
 */
function splitAt(view: ClusterView, busy: HotStore): OperatorPlan | undefined {
  const { hot } = view;
  const { loads, from } = busy;
  const { hotRegionSplitLoad } = view.config;
  if (hotRegionSplitLoad === 0 || hot.totalLoad < hotRegionSplitLoad) return undefined;
  if (!isOverloaded(view, busy, busy.average * SPLIT_OVERLOAD_THRESHOLD + hot.loadNoiseOf(from))) return undefined;
  const able = [...view.stores].filter(([, store]) => mayLead(view, store)).map(([storeId]) => storeId);
  const idlest = leastLoaded(
    loads,
    able.filter((storeId) => hasCpuHeadroom(view, storeId)),
  );
  if (idlest === undefined || idlest === from) return undefined;
  const fairShare = [...hot.values()].reduce((sum, region) => sum + leaderOnlyLoad(region), 0) / able.length;
  for (const { region, info } of candidatesOf(view, busy)) {
    const work = leaderOnlyLoad(region);
    if (region.leader !== from || region.isEstimated || work < fairShare * SPLIT_MIN_LOAD_FRACTION) continue;
    const movedLoad = peerOnStore(info.region, idlest) === undefined ? loadOnStore(region, from) : work;
    if (isWorthMoving(busy, idlest, movedLoad)) continue;
    const isMeasured = cpuOf(view, from) !== undefined;
    if (isMeasured && (!isSplitWorthwhile(region) || !view.trials.canStartTrial(info.region.range))) continue;
    const parts = isMeasured ? 2 : Math.min(MAX_SPLIT_PARTS, Math.max(2, Math.round(work / fairShare)));
    const keys = splitKeysOf(region, info, parts);
    if (keys.length === 0) continue;
    const steps = [{ kind: 'split', keys, version: info.region.epoch.version } as const];
    return { regionId: region.regionId, kind: 'hot', description: 'split-hot-region', steps };
  }
  return undefined;
}

/** Returns the keys that divide the load into at most this many parts, none of which is without load. */
function splitKeysOf({ loadKeys }: HotRegion, { region: { range } }: RegionInfo, parts: number): readonly Key[] {
  const keys: Key[] = [];
  for (let part = 1; part < parts; part++) {
    const previous = keys.at(-1) ?? loadKeys[0] ?? range.start;
    // One key may fill several quantiles. The boundary is then the next key.
    const key = loadKeys.slice(Math.round((part * loadKeys.length) / parts)).find((next) => next > previous);
    if (key !== undefined && key > range.start && (range.end === undefined || key < range.end)) keys.push(key);
  }
  return keys;
}
