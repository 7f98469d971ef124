/**
 * Places the regions that the clients of several nodes use, so that no node can claim them. Each group of regions that
 * commit together gets one store, and the groups are balanced over the stores. Their weight is the requests that the nodes
 * report, which do not depend on the placement, so a move does not cause another.
 */

import { type RegionId, SECOND_MS, type StoreId, sum } from '../../../base/index.ts';
import type { RegionInfo } from '../../cluster/region-info.ts';
import { type ClusterView, mayLead } from '../cluster-view.ts';
import { cpuOf, headroomCpuLimit } from '../saturation.ts';
import { leastLoaded } from '../schedulers/scatter.ts';
import { findCommitGroups } from './commit-groups.ts';

/** Below this many requests per second in all, nothing moves. */
const MIN_TOTAL_RATE = 1000;
/** A group with less than this fraction of a store's fair share is left where it is. */
const MIN_GROUP_SHARE = 0.02;
/** A group with more than this multiple of a store's fair share is gathered only on a store with room. */
const MAX_GROUP_SHARE = 1.5;
/** A move must leave the target below this fraction of the source's present load. */
const MOVE_MARGIN = 0.85;
/** The part of the nodes' CPU time that moves with the leaders. The rest is for SQL and for followers. */
const LEADER_CPU_SHARE = 0.3;

interface SharedGroup {
  readonly members: readonly RegionInfo[];
  readonly rate: number;
  storeId: StoreId;
}

/** Returns the requests per second for each region that the clients of nodes use. */
function requestRates({ activities }: ClusterView): Map<RegionId, number> {
  const rates = new Map<RegionId, number>();
  for (const [storeId, { last }] of activities.recentActivityByStore) {
    for (const [regionId, requests] of last.demand)
      if (activities.wasAccessedFromNode(storeId, regionId))
        rates.set(regionId, (rates.get(regionId) ?? 0) + (SECOND_MS * requests) / last.intervalMs);
  }
  return rates;
}

/** Returns whether no node makes `maxShare` of the requests for the region, although clients use it. */
export function isShared({ activities }: ClusterView, regionId: RegionId, maxShare = 0.75): boolean {
  const rates = [...activities.recentActivityByStore.values()].map(
    ({ last }) => (last.demand.get(regionId) ?? 0) / last.intervalMs,
  );
  return Math.max(0, ...rates) < maxShare * sum(rates) && activities.wasAccessedFromAnyNode(regionId);
}

function* sharedGroups(view: ClusterView, shared: ReadonlySet<RegionInfo>): Generator<readonly RegionInfo[]> {
  const alone = new Set(shared);
  for (const group of findCommitGroups(view)) yield group.filter((info) => alone.delete(info));
  for (const info of alone) yield [info];
}

/** `previous` returns the store that the last round chose for a region. */
export function placeSharedGroups(
  view: ClusterView,
  previous: (regionId: RegionId) => StoreId | undefined,
): ReadonlyMap<RegionId, StoreId> {
  const rates = requestRates(view);
  const total = sum(rates.values());
  if (total < MIN_TOTAL_RATE) return new Map();
  const loads = new Map([...view.stores].flatMap(([id, store]) => (mayLead(view, store) ? [[id, 0]] : [])));
  const shared = new Set<RegionInfo>();
  for (const [regionId, rate] of rates) {
    const info = view.regions.get(regionId);
    if (info?.leader === undefined) continue;
    if (isShared(view, regionId)) shared.add(info);
    else addLoad(loads, view.homes.demandFor(regionId)?.storeId ?? info.leader.storeId, rate);
  }
  const groups: SharedGroup[] = [];
  for (const members of sharedGroups(view, shared)) {
    const rateOf = ({ region }: RegionInfo): number => rates.get(region.regionId) ?? 0;
    const rate = sum(members.map(rateOf));
    const share = (rate * loads.size) / total;
    const held = new Map([...loads.keys()].map((id) => [id, 0]));
    for (const info of members) addLoad(held, previous(info.region.regionId) ?? info.leader?.storeId, rateOf(info));
    const [storeId] = [...held].sort(([, a], [, b]) => b - a)[0] ?? [];
    const moving = sum(members.filter(({ leader }) => leader?.storeId !== storeId).map(rateOf));
    if (
      storeId === undefined ||
      share < MIN_GROUP_SHARE ||
      (share > MAX_GROUP_SHARE && !hasRoom(view, storeId, moving / total))
    ) {
      for (const info of members) addLoad(loads, info.leader?.storeId, rateOf(info));
      continue;
    }
    groups.push({ members, rate, storeId });
    addLoad(loads, storeId, rate);
  }
  balance(groups, loads);
  return new Map(groups.flatMap(({ members, storeId }) => members.map(({ region }) => [region.regionId, storeId])));
}

function addLoad(loads: Map<StoreId, number>, storeId: StoreId | undefined, rate: number): void {
  if (storeId !== undefined && loads.has(storeId)) loads.set(storeId, loads.get(storeId)! + rate);
}

/** Returns whether the store can also lead this fraction of the cluster's load. */
function hasRoom(view: ClusterView, storeId: StoreId, fraction: number): boolean {
  const busyOf = (id: StoreId): number => cpuOf(view, id)?.busy ?? 1;
  const added = fraction * LEADER_CPU_SHARE * sum([...view.stores.keys()].map(busyOf));
  return busyOf(storeId) + added <= headroomCpuLimit(view);
}

function balance(groups: SharedGroup[], loads: Map<StoreId, number>): void {
  for (const group of groups.sort((a, b) => b.rate - a.rate)) {
    const to = leastLoaded(loads, [...loads.keys()]);
    if (to === undefined || loads.get(to)! + group.rate > MOVE_MARGIN * loads.get(group.storeId)!) continue;
    addLoad(loads, group.storeId, -group.rate);
    addLoad(loads, to, group.rate);
    group.storeId = to;
  }
}
