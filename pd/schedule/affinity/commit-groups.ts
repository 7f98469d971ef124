/**
 * Finds the groups of regions that commit together, and the store that should lead each. A group is a connected component
 * of the links that stores report. It is gathered only as a whole, because a commit is not cheaper until few stores
 * take part in it.
 */

import type { RegionId, StoreId } from '../../../base/index.ts';
import { leaderOnlyLoad } from '../../cluster/hot-regions.ts';
import type { RegionInfo } from '../../cluster/region-info.ts';
import type { ClusterView } from '../cluster-view.ts';
import { possibleLeaders } from '../possible-leaders.ts';
import { cpuOf, headroomCpuLimit } from '../saturation.ts';

type RegionsCommittedTogether = readonly RegionInfo[];

/** Returns the store for each region of the groups that are on one store already, or for which one has room. */
export function placeCommitGroups(view: ClusterView): ReadonlyMap<RegionId, StoreId> {
  const places = new Map<RegionId, StoreId>();
  const projected = new Map<StoreId, number>();
  for (const group of findCommitGroups(view)) {
    // `client-demand.ts` and `shared-groups.ts` place the regions that the clients of nodes use.
    if (group.some(({ region }) => view.activities.wasAccessedFromAnyNode(region.regionId))) continue;
    const [to, members] = bestStore(view, group) ?? [];
    const cpu = to === undefined ? undefined : cpuOf(view, to);
    if (to === undefined || members === undefined || members.length < 2 || cpu === undefined) continue;
    const moving = members.filter(({ leader }) => leader?.storeId !== to);
    const busy = (projected.get(to) ?? cpu.busy) + cpuOfLeaders(view, moving);
    if (moving.length > 0 && busy > headroomCpuLimit(view)) continue;
    projected.set(to, busy);
    for (const { region } of members) places.set(region.regionId, to);
  }
  return places;
}

export function* findCommitGroups({ activities, regions }: ClusterView): Generator<RegionsCommittedTogether> {
  const partners = new Map<RegionInfo, Set<RegionInfo>>();
  for (const { last } of activities.recentActivityByStore.values()) {
    for (const { regionId, primary } of last.commitLinks) {
      const [a, b] = [regions.get(regionId), regions.find(primary)];
      if (a === undefined || b === undefined) continue;
      partners.set(a, (partners.get(a) ?? new Set<RegionInfo>()).add(b));
      partners.set(b, (partners.get(b) ?? new Set<RegionInfo>()).add(a));
    }
  }
  for (const first of partners.keys()) {
    const group = new Set([first]);
    for (const member of group) {
      for (const partner of partners.get(member) ?? []) group.add(partner);
      partners.delete(member);
    }
    yield [...group];
  }
}

/** Returns the store that can lead the most regions of the group, with those regions. Fewer transfers break a tie. */
function bestStore(
  view: ClusterView,
  group: RegionsCommittedTogether,
): readonly [StoreId, RegionsCommittedTogether] | undefined {
  const candidates = new Map<StoreId, { readonly members: RegionInfo[]; led: number }>();
  for (const info of group) {
    // A follower that lags for a moment must not send the whole group to another store.
    for (const storeId of possibleLeaders(view, { ...info, pendingPeers: [] })) {
      const candidate = candidates.get(storeId) ?? { members: [], led: 0 };
      candidate.members.push(info);
      if (info.leader?.storeId === storeId) candidate.led++;
      candidates.set(storeId, candidate);
    }
  }
  const [best] = [...candidates].sort(
    ([x, a], [y, b]) => b.members.length - a.members.length || b.led - a.led || x - y,
  );
  return best && [best[0], best[1].members];
}

/** Estimates the fraction of a core that the leaders use, from their share of the load of their present stores. */
function cpuOfLeaders(view: ClusterView, group: RegionsCommittedTogether): number {
  const { hot, regions } = view;
  let sum = 0;
  for (const { region, leader } of group) {
    if (leader === undefined) continue;
    const heat = hot.get(region.regionId);
    const share =
      heat === undefined
        ? 1 / Math.max(1, regions.loadOf(leader.storeId).leaderCount)
        : leaderOnlyLoad(heat) / Math.max(1, hot.loadOf(leader.storeId));
    sum += share * (cpuOf(view, leader.storeId)?.busy ?? 1);
  }
  return sum;
}
