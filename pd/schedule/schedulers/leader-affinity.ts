/**
 * The leader-affinity scheduler: transfers leaders to their homes (`affinity/leader-homes.ts`). If the node whose clients
 * use a region has no replica of it, it moves one there.
 */

import type { StoreId } from '../../../base/index.ts';
import { peerOnStore, type RegionInfo } from '../../cluster/region-info.ts';
import { type PreferredStore, whyAffinityIsOff } from '../affinity/leader-homes.ts';
import { type ClusterView, isRecentlySplit, mayLead } from '../cluster-view.ts';
import type { OperatorPlan } from '../operator.ts';
import { possibleLeaders } from '../possible-leaders.ts';
import { cpuOf, headroomCpuLimit, servesLocalClients } from '../saturation.ts';
import { canTakePeer } from '../scores.ts';
import { isMovable, isValidMove, planMove } from './balance-region.ts';

/** Fewer requests per second do not justify copying a region. */
const REPLICA_MOVE_MIN_QPS = 1;
const OPERATOR_DESCRIPTIONS = { clients: 'follow-clients', commits: 'gather-leaders', shared: 'share-load' } as const;

export function* leaderAffinity(view: ClusterView): Generator<OperatorPlan> {
  for (const { info, from, home } of misplacedLeaders(view)) {
    const { regionId } = info.region;
    if (view.operators.has(regionId) || affinityObstacle(view, info, home) !== undefined) continue;
    const [to, description] = [home.storeId, OPERATOR_DESCRIPTIONS[home.affinity]];
    if (peerOnStore(info.region, to) !== undefined) {
      yield { regionId, kind: 'leader', description, steps: [{ kind: 'transfer-leader', to }] };
      continue;
    }
    const plan = planMove(view, info, { from, to, leads: true });
    if (plan !== undefined) yield { ...plan, description };
  }
}

/**
 * Returns the node that should lead PD. PD moves after the regions' leaders, and not during other operators, because its
 * next leader knows neither the claims nor the operators.
 */
export function preferredPdStore(view: ClusterView): StoreId | undefined {
  const storeId = view.homes.dominantClientNode;
  if (storeId === undefined || whyAffinityIsOff(view.config) !== undefined) return undefined;
  if (whyStoreRejectsLeader(view, storeId) !== undefined || view.operators.runningOperators.length > 0)
    return undefined;
  for (const { info, home } of misplacedLeaders(view)) {
    const obstacle = affinityObstacle(view, info, home);
    if (home.storeId === storeId && obstacle !== 'replica' && obstacle !== 'no-replica') return undefined;
  }
  return storeId;
}

interface MisplacedLeader {
  readonly info: RegionInfo;
  readonly from: StoreId;
  readonly home: PreferredStore;
}

function* misplacedLeaders({ homes, regions, config }: ClusterView): Generator<MisplacedLeader> {
  if (whyAffinityIsOff(config) !== undefined) return;
  for (const regionId of homes.regionsWithPreference()) {
    const [info, home] = [regions.get(regionId), homes.preferredStoreOf(regionId)];
    if (info?.leader === undefined || !info.isHeard || home === undefined) continue;
    if (info.leader.storeId !== home.storeId) yield { info, from: info.leader.storeId, home };
  }
}

/** The reason why a leader does not move to its home now. */
export type AffinityObstacle = 'unfit' | 'no-room' | 'replica' | 'no-replica' | 'split-lately' | 'cooldown';

export function affinityObstacle(
  view: ClusterView,
  info: RegionInfo,
  { storeId, affinity }: PreferredStore,
): AffinityObstacle | undefined {
  const { regionId } = info.region;
  const obstacle = whyStoreRejectsLeader(view, storeId);
  if (obstacle !== undefined) return obstacle;
  if (peerOnStore(info.region, storeId) === undefined) {
    if (!mayMoveReplicaTo(view, info, storeId)) return 'no-replica';
  } else if (!possibleLeaders(view, info).includes(storeId)) return 'replica';
  if (isRecentlySplit(view, regionId)) return 'split-lately';
  return view.homes.cooldownMs(regionId, affinity, view.nowMs) > 0 ? 'cooldown' : undefined;
}

/** A node that is busy with its own clients needs no room, because leading their regions saves it work. */
function whyStoreRejectsLeader(view: ClusterView, storeId: StoreId): 'unfit' | 'no-room' | undefined {
  const store = view.stores.get(storeId);
  if (store === undefined || !mayLead(view, store)) return 'unfit';
  const isFull = (cpuOf(view, storeId)?.busy ?? 0) > headroomCpuLimit(view);
  return isFull && !servesLocalClients(view, storeId) ? 'no-room' : undefined;
}

function mayMoveReplicaTo(view: ClusterView, info: RegionInfo, to: StoreId): boolean {
  const { config, homes, stores } = view;
  const [from, store] = [info.leader?.storeId, stores.get(to)];
  if (from === undefined || store === undefined) return false;
  const { regionId } = info.region;
  const isShared = homes.preferredStoreOf(regionId)?.affinity === 'shared';
  if (!isShared && (homes.demandFor(regionId)?.rate ?? 0) < REPLICA_MOVE_MIN_QPS) return false;
  if (config.pausedSchedulers.includes('balance-region')) return false;
  if (
    view.operators.count('region') >= config.regionScheduleLimit ||
    !view.operators.limits.hasTokens('remove-peer', from, view)
  )
    return false;
  return isMovable(view, info) && isValidMove(view, info, from, to) && canTakePeer(view, store);
}
