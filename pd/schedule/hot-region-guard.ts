/**
 * The load of the stores as the schedulers see it, and the guards that keep the other schedulers and the merge checker
 * from undoing the work of the hot region scheduler.
 */

import type { RegionId, StoreId } from '../../base/index.ts';
import { loadOnStore } from '../cluster/hot-regions.ts';
import type { ClusterView } from './cluster-view.ts';

/** A region with less than this fraction of the average store load may move freely. */
const NEGLIGIBLE_LOAD_FRACTION = 0.1;

/** Returns the load of each store once the running operators have finished. */
export function projectedLoads({ hot, stores, operators }: ClusterView): Map<StoreId, number> {
  const loads = new Map([...stores.keys()].map((storeId) => [storeId, hot.loadOf(storeId)]));
  const add = (storeId: StoreId, work: number): void => void loads.set(storeId, (loads.get(storeId) ?? 0) + work);
  for (const region of hot.values()) {
    if (!operators.has(region.regionId)) continue;
    const holders = new Set(region.stores);
    let { leader } = region;
    for (const step of operators.remainingSteps(region.regionId)) {
      if (step.kind === 'add-learner') holders.add(step.peer.storeId);
      else if (step.kind === 'remove-peer') holders.delete(step.peer.storeId);
      else if (step.kind === 'transfer-leader') leader = step.to;
    }
    for (const storeId of region.stores) add(storeId, -loadOnStore(region, storeId));
    for (const storeId of holders) add(storeId, loadOnStore({ ...region, leader }, storeId));
  }
  return loads;
}

/**
 * Returns whether the move takes a region with significant load to a store that would then be busier than the source,
 * or less busy only within the fluctuations of the load.
 */
export function worsensHotLoad(
  view: ClusterView,
  { regionId, from, to }: { readonly regionId: RegionId; readonly from: StoreId; readonly to: StoreId },
): boolean {
  const { hot, stores } = view;
  const region = hot.get(regionId);
  if (region === undefined) return false;
  const work = loadOnStore(region, from);
  if (work <= (hot.totalLoad / stores.size) * NEGLIGIBLE_LOAD_FRACTION) return false;
  const loads = projectedLoads(view);
  return (loads.get(to) ?? 0) + work > (loads.get(from) ?? 0) - hot.loadNoiseOf(from);
}

/**
 * Returns whether a region must not be merged because it helps to spread the load. The limit is half of the load at
 * which regions are split, so that a load near that threshold does not alternately split and merge them.
 */
export function spreadsLoad({ hot, config }: ClusterView, regionId: RegionId): boolean {
  return hot.get(regionId) !== undefined && hot.totalLoad >= config.hotRegionSplitLoad / 2;
}
