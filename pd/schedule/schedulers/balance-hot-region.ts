/**
 * The hot region scheduler: moves load off the busiest stores. It transfers the leader of a hot region to a less loaded
 * follower or, if there is none, moves the replica. A single region that is too hot for any store is split by the store
 * that leads it.
 */

import type { StoreId } from '../../../base/index.ts';
import { type HotRegion, type HotRegions, leaderWork, workOn } from '../../cluster/hot-regions.ts';
import { isPeerHealthy, type RegionInfo } from '../../cluster/region-info.ts';
import { type ClusterView, isServing, mayLead } from '../cluster-view.ts';
import type { OperatorPlan } from '../operator.ts';
import type { OperatorController } from '../operator-controller.ts';
import { mayLeadBy } from '../rules/fit.ts';
import { canTakePeer } from '../scores.ts';
import { isMovable, isValidMove, planMove } from './balance-region.ts';

/**
 * TOLERANCE is the accepted load above the average. LEAST_GAP is the margin by which a move must improve on the
 * source's load.
 */
const TOLERANCE = 0.15;
const LEAST_GAP = 0.05;
/** A store with less load than this, in requests per second, is never relieved. */
const LEAST_LOAD = 200;
const CANDIDATES = 64;

interface Shift {
  readonly plan: OperatorPlan;
  readonly to: StoreId;
  readonly work: number;
}

export function* balanceHotRegion(view: ClusterView, operators: OperatorController): Generator<OperatorPlan> {
  const { hot } = view;
  if (hot === undefined || hot.size === 0) return;
  const loads = new Map<StoreId, number>();
  for (const store of view.stores.values()) {
    if (isServing(view, store)) loads.set(store.store.storeId, hot.loadOf(store.store.storeId));
  }
  const average = averageOf(loads);
  for (const [from] of [...loads].sort(([a, x], [b, y]) => y - x || a - b)) {
    for (let shift = relieve(view, operators, { hot, loads, average, from }); shift !== undefined; ) {
      yield shift.plan;
      loads.set(from, (loads.get(from) ?? 0) - shift.work);
      loads.set(shift.to, (loads.get(shift.to) ?? 0) + shift.work);
      shift = relieve(view, operators, { hot, loads, average, from });
    }
  }
}

function averageOf(loads: ReadonlyMap<StoreId, number>): number {
  return [...loads.values()].reduce((sum, load) => sum + load, 0) / Math.max(1, loads.size);
}

interface Busy {
  readonly hot: HotRegions;
  /** The load of each store that is up, including the moves started in this round. */
  readonly loads: ReadonlyMap<StoreId, number>;
  readonly average: number;
  readonly from: StoreId;
}

function relieve(view: ClusterView, operators: OperatorController, busy: Busy): Shift | undefined {
  const { hot, loads, average, from } = busy;
  const load = loads.get(from) ?? 0;
  if (load < LEAST_LOAD || load <= average * (1 + TOLERANCE)) return undefined;
  const threshold = view.config.hotRegionCacheHits;
  const candidates = [...hot.values()]
    .filter(({ stores, read, write }) => stores.includes(from) && Math.max(read.degree, write.degree) >= threshold)
    .sort((a, b) => workOn(b, from) - workOn(a, from) || a.regionId - b.regionId)
    .slice(0, CANDIDATES)
    .flatMap((region) => {
      const info = view.regions.get(region.regionId);
      return info !== undefined && isMovable(view, info, operators) ? [{ region, info }] : [];
    });
  for (const find of [bestTransfer, bestMove]) {
    for (const { region, info } of candidates) {
      const shift = find(view, operators, { ...busy, region, info });
      if (shift !== undefined) return shift;
    }
  }
  return undefined;
}

interface Candidate extends Busy {
  readonly region: HotRegion;
  readonly info: RegionInfo;
}

/** Returns whether the target stays clearly below the source's current load. Otherwise, the region would move back. */
function isWorth({ loads, from }: Busy, to: StoreId, work: number): boolean {
  const [source, target] = [loads.get(from) ?? 0, loads.get(to)];
  return target !== undefined && target + work <= source * (1 - LEAST_GAP);
}

function leastLoaded(loads: Busy['loads'], stores: readonly StoreId[]): StoreId | undefined {
  const loadOf = (storeId: StoreId): number => loads.get(storeId) ?? 0;
  return stores.reduce<StoreId | undefined>(
    (least, storeId) => (least === undefined || loadOf(storeId) < loadOf(least) ? storeId : least),
    undefined,
  );
}

function bestTransfer(view: ClusterView, _operators: OperatorController, candidate: Candidate): Shift | undefined {
  const { region, info, from, loads } = candidate;
  if (region.leader !== from) return undefined;
  const followers = info.region.peers.filter((peer) => {
    const store = view.stores.get(peer.storeId);
    if (peer.storeId === from || peer.role !== 'voter' || !isPeerHealthy(info, peer)) return false;
    return store !== undefined && mayLead(view, store) && mayLeadBy(view, info, peer);
  });
  const to = leastLoaded(
    loads,
    followers.map(({ storeId }) => storeId),
  );
  const work = leaderWork(region);
  if (to === undefined || !isWorth(candidate, to, work)) return undefined;
  const steps = [{ kind: 'transfer-leader', to } as const];
  return { to, work, plan: { regionId: region.regionId, kind: 'hot', description: 'transfer-hot-leader', steps } };
}

function bestMove(view: ClusterView, operators: OperatorController, candidate: Candidate): Shift | undefined {
  const { region, info, from, loads } = candidate;
  const isLed = region.leader === from;
  const places = [...loads.keys()].filter((storeId) => {
    const store = view.stores.get(storeId);
    if (store === undefined || !isValidMove(view, info, from, storeId)) return false;
    return canTakePeer(view, store, operators) && (!isLed || mayLead(view, store));
  });
  const to = leastLoaded(loads, places);
  const work = workOn(region, from);
  if (to === undefined || !isWorth(candidate, to, work)) return undefined;
  const plan = planMove(view, info, { from, to, leads: isLed });
  if (plan === undefined) return undefined;
  return { to, work, plan: { ...plan, kind: 'hot', description: 'move-hot-peer' } };
}
