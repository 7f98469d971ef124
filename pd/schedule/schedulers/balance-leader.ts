/** Moves leaderships from stores with many to stores with few, each move to one of the region's own followers. */

import type { StoreId } from '../../../base/index.ts';
import { keepsUp, type RegionInfo } from '../../cluster/region-info.ts';
import { type ClusterView, isYoung, mayLead, type StoreView } from '../cluster-view.ts';
import { addsHeat } from '../heat.ts';
import type { OperatorPlan } from '../operator.ts';
import type { OperatorController } from '../operator-controller.ts';
import { mayLeadBy } from '../rules/fit.ts';
import { Scores } from '../scores.ts';

const CANDIDATES = 64;
/** A difference that is let be, as a share of what the fuller store has. */
const TOLERANCE = 0.05;
/** Searches in vain after which only stores are looked at that stand out from the middle. */
const MAX_MISSES = 16;

/** Transfers, one after the other; the next counts with those before, if they were taken. */
export function* balanceLeader(view: ClusterView, operators: OperatorController): Generator<OperatorPlan> {
  const search = new Search(view, operators);
  for (let hasFound = true; hasFound; ) {
    hasFound = false;
    for (const plan of search.round()) {
      hasFound = true;
      yield plan;
    }
  }
}

class Search {
  readonly #view: ClusterView;
  readonly #operators: OperatorController;
  readonly #scores: Scores;
  /** Stores at which nothing was found. */
  readonly #missed = new Set<StoreId>();

  constructor(view: ClusterView, operators: OperatorController) {
    this.#view = view;
    this.#operators = operators;
    this.#scores = new Scores(view, operators);
  }

  /**
   * One transfer for each store that has too many. Beside a store that has just joined, that is all others, of which few share a
   * region with it: then its own regions are looked at.
   */
  *round(): Generator<OperatorPlan> {
    const stores = byLeaders(this.#view, this.#scores);
    const able = stores.filter((store) => mayLead(this.#view, store)).map(({ store }) => store.storeId);
    const [middle, least] = [able[able.length >> 1], able.at(-1)];
    if (middle === undefined || least === undefined) return;
    const { regions } = this.#view;
    for (const { store } of stores) {
      const from = store.storeId;
      if (this.#areEven(from, this.#missed.size < MAX_MISSES ? least : middle)) break;
      yield* this.#firstAt(from, () => regions.leadersInTurn(from, CANDIDATES));
    }
    if (this.#missed.size < MAX_MISSES) return;
    for (const to of able.reverse()) {
      if (this.#areEven(middle, to)) break;
      yield* this.#firstAt(to, () => regions.peersInTurn(to, CANDIDATES));
    }
  }

  #areEven(more: StoreId, fewer: StoreId): boolean {
    return isEven(this.#scores.leaders(more), this.#scores.leaders(fewer));
  }

  *#firstAt(storeId: StoreId, candidates: () => Iterable<RegionInfo>): Generator<OperatorPlan> {
    if (this.#missed.has(storeId)) return;
    for (const info of candidates()) {
      const plan = this.#transferOf(info);
      if (plan === undefined) continue;
      yield plan;
      return;
    }
    this.#missed.add(storeId);
  }

  #transferOf(info: RegionInfo): OperatorPlan | undefined {
    const view = this.#view;
    const { regionId } = info.region;
    const from = info.leader?.storeId;
    if (from === undefined || !info.isHeard || this.#operators.has(regionId) || isYoung(view, regionId))
      return undefined;
    const to = bestFollower(view, info, this.#scores);
    if (to === undefined || this.#areEven(from, to) || addsHeat(view, regionId, { from, to })) return undefined;
    return { regionId, kind: 'leader', description: 'balance-leader', steps: [{ kind: 'transfer-leader', to }] };
  }
}

/** The store with most leaders first. */
function byLeaders({ stores }: ClusterView, scores: Scores): readonly StoreView[] {
  const counted = [...stores.values()].map((store) => ({ store, leaders: scores.leaders(store.store.storeId) }));
  return counted
    .sort((a, b) => b.leaders - a.leaders || a.store.store.storeId - b.store.store.storeId)
    .map(({ store }) => store);
}

function isEven(more: number, fewer: number): boolean {
  return more - fewer < Math.max(2, more * TOLERANCE);
}

/** Of the stores whose replicas could take over at once the one that leads least. */
export function bestFollower(view: ClusterView, info: RegionInfo, scores: Scores): StoreId | undefined {
  let best: StoreId | undefined;
  for (const peer of info.region.peers) {
    const { storeId, role } = peer;
    const store = view.stores.get(storeId);
    if (role !== 'voter' || peer.peerId === info.leader?.peerId || !keepsUp(info, peer)) continue;
    if (store === undefined || !mayLead(view, store)) continue;
    if (best !== undefined && scores.leaders(storeId) >= scores.leaders(best)) continue;
    if (mayLeadBy(view, info, peer)) best = storeId;
  }
  return best;
}
