/** Explains, for `shoal ctl why`, where leader affinity wants a leader and what keeps it from moving there. */

import type { StoreId } from '../../../base/index.ts';
import type { RegionInfo } from '../../cluster/region-info.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { SchedulingReason } from '../explain-region.ts';
import { type AffinityObstacle, affinityObstacle } from '../schedulers/leader-affinity.ts';
import { durationText } from '../settings.ts';
import { whyAffinityIsOff } from './leader-homes.ts';

const LEADER_MOVE_CAUSE_MESSAGES = {
  clients: 'the clients of that node use it',
  commits: 'it commits together with regions that are led there',
  shared: 'that store leads the regions with which it commits, as its share of the load of all nodes',
  unreported: 'that store has sent no heartbeat to this PD leader yet',
} as const;

const AFFINITY_OBSTACLE_MESSAGES: Readonly<Record<Exclude<AffinityObstacle, 'cooldown'>, string>> = {
  unfit: 'that store gets no leaders now',
  'no-room': 'that store is too busy with the requests of other processes',
  replica: 'its replica there lags behind, or the placement rules do not let it lead',
  'no-replica': 'it has no replica there, and has too few requests for one or cannot get one now',
  'split-lately': 'it has just been split',
};

function singleReason(verdict: SchedulingReason['verdict'], text: string): readonly SchedulingReason[] {
  return [{ about: 'leader', verdict, text }];
}

export function explainAffinity(view: ClusterView, info: RegionInfo): readonly SchedulingReason[] {
  const { homes, config, nowMs } = view;
  const home = homes.preferredStoreOf(info.region.regionId);
  if (home === undefined || home.storeId === info.leader?.storeId) {
    const hold = homes.pinReason(view, info);
    return hold === undefined
      ? []
      : singleReason('fine', `stays on store ${info.leader?.storeId}, because ${LEADER_MOVE_CAUSE_MESSAGES[hold]}`);
  }
  const wish = `belongs on store ${home.storeId}, because ${LEADER_MOVE_CAUSE_MESSAGES[home.affinity]}`;
  const off = whyAffinityIsOff(config);
  if (off !== undefined) return singleReason('forbidden', `${wish}, but ${off}`);
  const obstacle = affinityObstacle(view, info, home);
  if (obstacle === undefined) return singleReason('next', wish);
  if (obstacle !== 'cooldown') return singleReason('waiting', `${wish}, but ${AFFINITY_OBSTACLE_MESSAGES[obstacle]}`);
  const left = durationText(homes.cooldownMs(info.region.regionId, home.affinity, nowMs));
  return singleReason('waiting', `${wish}, but it was placed recently and stays for another ${left}`);
}

/** Returns no reasons for a store that is not part of a node. */
export function explainClientDemand({ activities, homes }: ClusterView, storeId: StoreId): readonly SchedulingReason[] {
  const last = activities.recentActivityByStore.get(storeId)?.last;
  if (last === undefined || last.gatewayRequests === 0) return [];
  const rate = `its node makes ${Math.round((1000 * last.gatewayRequests) / last.intervalMs)} requests a second`;
  if (homes.dominantClientNode === storeId)
    return singleReason('fine', `${rate}, most of the cluster's, so PD's leader belongs there`);
  return singleReason('fine', `${rate}; PD's leader follows only a steady load of three quarters of all requests`);
}
