/** The balance-leader scheduler: transfers leaders from stores with many to followers on stores with few. */

import type { StoreId } from '../../../base/index.ts';
import type { RegionInfo } from '../../cluster/region-info.ts';
import { type ClusterView, isRecentlySplit, mayLead } from '../cluster-view.ts';
import { worsensHotLoad } from '../hot-region-guard.ts';
import type { OperatorPlan } from '../operator.ts';
import { possibleLeaders } from '../possible-leaders.ts';
import { byScore, leaderScore } from '../scores.ts';

const MAX_CANDIDATE_REGIONS = 64;
/** The accepted difference in leader count, as a fraction of the higher count. */
const IMBALANCE_TOLERANCE = 0.05;
/** After this many stores yielded no transfer, only stores that differ from the median are examined. */
const MAX_STORES_WITHOUT_TRANSFER = 16;

/** Yields leader transfers. Each one takes into account the earlier ones that the caller started. */
export function* balanceLeader(view: ClusterView): Generator<OperatorPlan> {
  /** The stores for which no transfer was found. */
  const exhausted = new Set<StoreId>();
  for (let hasFound = true; hasFound;) {
    hasFound = false;
    for (const plan of transferRound(view, exhausted)) {
      hasFound = true;
      yield plan;
    }
  }
}

/**
 * Yields one transfer for each store with too many leaders. After a store has joined, all others have too many but
 * few share a region with it, so the search then starts from the regions of the stores with too few.
 */
function* transferRound(view: ClusterView, exhausted: Set<StoreId>): Generator<OperatorPlan> {
  const stores = byScore(view.stores.values(), ({ store }) => leaderScore(view, store.storeId));
  const able = stores.filter((store) => mayLead(view, store)).map(({ store }) => store.storeId);
  const [middle, least] = [able[able.length >> 1], able.at(-1)];
  if (middle === undefined || least === undefined) return;
  for (const { store } of stores) {
    const from = store.storeId;
    if (areBalanced(view, from, exhausted.size < MAX_STORES_WITHOUT_TRANSFER ? least : middle)) break;
    if (exhausted.has(from)) continue;
    const plan = firstTransfer(view, view.regions.nextLeadersOn(from, MAX_CANDIDATE_REGIONS));
    if (plan === undefined) exhausted.add(from);
    else yield plan;
  }
  if (exhausted.size < MAX_STORES_WITHOUT_TRANSFER) return;
  for (const to of able.reverse()) {
    if (areBalanced(view, middle, to)) break;
    if (exhausted.has(to)) continue;
    const plan = firstTransfer(view, view.regions.nextPeersOn(to, MAX_CANDIDATE_REGIONS));
    if (plan === undefined) exhausted.add(to);
    else yield plan;
  }
}

function firstTransfer(view: ClusterView, candidates: Iterable<RegionInfo>): OperatorPlan | undefined {
  for (const info of candidates) {
    const { regionId } = info.region;
    const from = info.leader?.storeId;
    if (from === undefined || !info.isHeard || view.operators.has(regionId)) continue;
    if (isRecentlySplit(view, regionId) || view.homes.pinReason(view, info) !== undefined) continue;
    const to = bestFollower(view, info);
    if (to === undefined || areBalanced(view, from, to) || worsensHotLoad(view, { regionId, from, to })) continue;
    return { regionId, kind: 'leader', description: 'balance-leader', steps: [{ kind: 'transfer-leader', to }] };
  }
  return undefined;
}

function areBalanced(view: ClusterView, more: StoreId, fewer: StoreId): boolean {
  const leaders = leaderScore(view, more);
  return leaders - leaderScore(view, fewer) < Math.max(2, leaders * IMBALANCE_TOLERANCE);
}

/** Returns the store with the fewest leaders among the followers that could take over immediately. */
export function bestFollower(view: ClusterView, info: RegionInfo): StoreId | undefined {
  const followers = possibleLeaders(view, info).filter((storeId) => storeId !== info.leader?.storeId);
  return followers.sort((a, b) => leaderScore(view, a) - leaderScore(view, b))[0];
}
