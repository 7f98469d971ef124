/** Quorum checks: whether enough voters of a region are reachable to elect a leader. */

import type { StoreId } from '../../base/index.ts';
import { isJoint, isVoterInNewConfig } from '../cluster/region-info.ts';
import type { PeerDescriptor, Region } from '../protocol/meta.ts';
import type { ClusterView } from './cluster-view.ts';
import { isHeartbeatOverdue, storeFailureReason } from './store-condition.ts';

type IsStoreAvailable = (storeId: StoreId) => boolean;

export function hasMajority(region: Region, isThere: IsStoreAvailable): boolean {
  if (!isMajority(region.peers.filter(isVoterInNewConfig), isThere)) return false;
  return !isJoint(region) || isMajority(region.peers.filter(isVoterInOldConfig), isThere);
}

/** Returns whether the peer is a voter in the old configuration of a joint state. */
function isVoterInOldConfig({ role }: PeerDescriptor): boolean {
  return role === 'voter' || role === 'demoting-voter';
}

function isMajority(voters: readonly PeerDescriptor[], isThere: IsStoreAvailable): boolean {
  return 2 * voters.filter(({ storeId }) => isThere(storeId)).length > voters.length;
}

/** Returns whether a store is unknown, removed, unreachable or failed, regardless of its administrative state. */
export function isStoreUnavailable(
  { stores, config }: Pick<ClusterView, 'stores' | 'config'>,
  storeId: StoreId,
): boolean {
  const store = stores.get(storeId);
  return store === undefined || isHeartbeatOverdue(store, config) || storeFailureReason(store) !== undefined;
}

/**
 * Returns the regions that have lost their quorum, in no particular order. No region is visited while all stores are
 * reachable.
 */
export function regionsWithoutMajority(view: ClusterView, missing: Iterable<StoreId>): readonly Region[] {
  const isThere = (storeId: StoreId): boolean => !isStoreUnavailable(view, storeId);
  const found = new Map<number, Region>();
  for (const storeId of missing) {
    if (isThere(storeId)) continue;
    for (const { region } of view.regions.peersOn(storeId)) {
      if (!hasMajority(region, isThere)) found.set(region.regionId, region);
    }
  }
  return [...found.values()];
}
