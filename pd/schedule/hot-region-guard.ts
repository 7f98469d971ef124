/** Keeps the balance-leader and balance-region schedulers from undoing the moves of the hot region scheduler. */

import type { RegionId, StoreId } from '../../base/index.ts';
import { workOn } from '../cluster/hot-regions.ts';
import type { ClusterView } from './cluster-view.ts';

/** A region with less than this fraction of the average store load may move freely. */
const FREE_SHARE = 0.1;

/**
 * Returns whether the move takes a region with significant load to a store that would then be busier than the source.
 */
export function worsensHotLoad(
  { hot, stores }: ClusterView,
  regionId: RegionId,
  { from, to }: { readonly from: StoreId; readonly to: StoreId },
): boolean {
  const region = hot?.get(regionId);
  if (hot === undefined || region === undefined) return false;
  const work = workOn(region, from);
  const average = [...stores.keys()].reduce((sum, storeId) => sum + hot.loadOf(storeId), 0) / stores.size;
  return work > average * FREE_SHARE && hot.loadOf(to) + work > hot.loadOf(from);
}
