/**
 * Selects the store for a new replica. Among the stores that the placement rule allows, it prefers the one that is best
 * isolated from the region's other replicas (by zone, rack or host). Ties go to the store with the lowest region score.
 */

import type { StoreId } from '../../base/index.ts';
import { peerOnStore, type RegionInfo, regionWeightBytes } from '../cluster/region-info.ts';
import type { ClusterView } from './cluster-view.ts';
import { isolationScore, locationLabelsOf, meetsIsolationLevel } from './rules/isolation.ts';
import { admitsStore, type PlacementRule } from './rules/placement-rule.ts';
import { canTakePeer, regionScore } from './scores.ts';

export interface ReplicaConstraints {
  readonly rule: PlacementRule;
  /** The stores that are already chosen for another replica of the region. */
  readonly taken?: readonly StoreId[] | undefined;
  /** The stores of the replicas from which the new one should be isolated. */
  readonly others: readonly StoreId[];
  /** The subset of `others` that belongs to the same rule. */
  readonly siblings: readonly StoreId[];
}

/** Returns the best store, or undefined if no store can take the replica now. */
export function bestTargetStore(
  view: ClusterView,
  info: RegionInfo,
  { rule, taken = [], others, siblings }: ReplicaConstraints,
): StoreId | undefined {
  const bytes = regionWeightBytes(info);
  const places = locationLabelsOf(view, rule);
  let best: { readonly storeId: StoreId; readonly isolation: number; readonly score: number } | undefined;
  for (const store of view.stores.values()) {
    const { storeId, labels } = store.store;
    if (peerOnStore(info.region, storeId) !== undefined || taken.includes(storeId)) continue;
    if (!admitsStore(rule, labels) || !meetsIsolationLevel(view, rule, store, siblings)) continue;
    if (!canTakePeer(view, store)) continue;
    const isolation = isolationScore(view.stores, places, storeId, others);
    const score = regionScore(view, store, bytes);
    const isBetter =
      best === undefined || isolation > best.isolation || (isolation === best.isolation && score < best.score);
    if (isBetter) best = { storeId, isolation, score };
  }
  return best?.storeId;
}
