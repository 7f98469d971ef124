/** The balance-leader scheduler: transfers leaders from stores with many to followers on stores with few. */

import type { StoreId } from '../../../base/index.ts';
import { isPeerHealthy, type RegionInfo } from '../../cluster/region-info.ts';
import { type ClusterView, isRecentlySplit, mayLead, type StoreView } from '../cluster-view.ts';
import { worsensHotLoad } from '../hot-region-guard.ts';
import type { OperatorPlan } from '../operator.ts';
import type { OperatorController } from '../operator-controller.ts';
import { rulesAllowLeader } from '../rules/fit.ts';
import { StoreBalanceScores } from '../scores.ts';

const MAX_CANDIDATE_REGIONS = 64;
/** The accepted difference in leader count, as a fraction of the higher count. */
const IMBALANCE_TOLERANCE = 0.05;
/** After this many stores yielded no transfer, only stores that differ from the median are examined. */
const MAX_STORES_WITHOUT_TRANSFER = 16;

/** Yields leader transfers. Each one takes into account the earlier ones that the caller started. */
export function* balanceLeader(view: ClusterView, operators: OperatorController): Generator<OperatorPlan> {
  const search = new LeaderTransferSearch(view, operators);
  for (let hasFound = true; hasFound; ) {
    hasFound = false;
    for (const plan of search.round()) {
      hasFound = true;
      yield plan;
    }
  }
}

class LeaderTransferSearch {
  readonly #view: ClusterView;
  readonly #operators: OperatorController;
  readonly #scores: StoreBalanceScores;
  /** The stores for which no transfer was found. */
  readonly #storesWithoutTransfer = new Set<StoreId>();

  constructor(view: ClusterView, operators: OperatorController) {
    this.#view = view;
    this.#operators = operators;
    this.#scores = new StoreBalanceScores(view, operators);
  }

  /**
   * Yields one transfer for each store with too many leaders. After a store has joined, all others have too many but
   * few share a region with it, so the search then starts from the regions of the stores with too few.
   */
  *round(): Generator<OperatorPlan> {
    const stores = storesByLeaderScore(this.#view, this.#scores);
    const able = stores.filter((store) => mayLead(this.#view, store)).map(({ store }) => store.storeId);
    const [middle, least] = [able[able.length >> 1], able.at(-1)];
    if (middle === undefined || least === undefined) return;
    const { regions } = this.#view;
    for (const { store } of stores) {
      const from = store.storeId;
      if (this.#areBalanced(from, this.#storesWithoutTransfer.size < MAX_STORES_WITHOUT_TRANSFER ? least : middle))
        break;
      yield* this.#firstTransferForStore(from, () => regions.leadersInTurn(from, MAX_CANDIDATE_REGIONS));
    }
    if (this.#storesWithoutTransfer.size < MAX_STORES_WITHOUT_TRANSFER) return;
    for (const to of able.reverse()) {
      if (this.#areBalanced(middle, to)) break;
      yield* this.#firstTransferForStore(to, () => regions.peersInTurn(to, MAX_CANDIDATE_REGIONS));
    }
  }

  #areBalanced(more: StoreId, fewer: StoreId): boolean {
    return isBalanced(this.#scores.leaders(more), this.#scores.leaders(fewer));
  }

  *#firstTransferForStore(storeId: StoreId, candidates: () => Iterable<RegionInfo>): Generator<OperatorPlan> {
    if (this.#storesWithoutTransfer.has(storeId)) return;
    for (const info of candidates()) {
      const plan = this.#transferOf(info);
      if (plan === undefined) continue;
      yield plan;
      return;
    }
    this.#storesWithoutTransfer.add(storeId);
  }

  #transferOf(info: RegionInfo): OperatorPlan | undefined {
    const view = this.#view;
    const { regionId } = info.region;
    const from = info.leader?.storeId;
    if (from === undefined || !info.isHeard || this.#operators.has(regionId) || isRecentlySplit(view, regionId))
      return undefined;
    if (view.homes?.holdOn(view, info) !== undefined) return undefined;
    const to = bestFollower(view, info, this.#scores);
    if (
      to === undefined ||
      this.#areBalanced(from, to) ||
      worsensHotLoad(view, this.#operators, { regionId, from, to })
    )
      return undefined;
    return { regionId, kind: 'leader', description: 'balance-leader', steps: [{ kind: 'transfer-leader', to }] };
  }
}

/** Returns the stores in descending order of leader count. */
function storesByLeaderScore({ stores }: ClusterView, scores: StoreBalanceScores): readonly StoreView[] {
  const counted = [...stores.values()].map((store) => ({ store, leaders: scores.leaders(store.store.storeId) }));
  return counted
    .sort((a, b) => b.leaders - a.leaders || a.store.store.storeId - b.store.store.storeId)
    .map(({ store }) => store);
}

function isBalanced(more: number, fewer: number): boolean {
  return more - fewer < Math.max(2, more * IMBALANCE_TOLERANCE);
}

/** Returns the store with the fewest leaders among the followers that could take over immediately. */
export function bestFollower(view: ClusterView, info: RegionInfo, scores: StoreBalanceScores): StoreId | undefined {
  let best: StoreId | undefined;
  for (const peer of info.region.peers) {
    const { storeId, role } = peer;
    const store = view.stores.get(storeId);
    if (role !== 'voter' || peer.peerId === info.leader?.peerId || !isPeerHealthy(info, peer)) continue;
    if (store === undefined || !mayLead(view, store)) continue;
    if (best !== undefined && scores.leaders(storeId) >= scores.leaders(best)) continue;
    if (rulesAllowLeader(view, info, peer)) best = storeId;
  }
  return best;
}
