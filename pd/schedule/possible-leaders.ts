/** Finds the stores to which the leader of a region could be transferred. */

import type { StoreId } from '../../base/index.ts';
import { isPeerHealthy, type RegionInfo } from '../cluster/region-info.ts';
import { type ClusterView, mayLead } from './cluster-view.ts';
import { rulesAllowLeader } from './rules/fit.ts';

/** Returns the fit stores with a healthy voter that the placement rules allow to lead. The leader may be among them. */
export function possibleLeaders(view: ClusterView, info: RegionInfo): readonly StoreId[] {
  return info.region.peers.flatMap((peer) => {
    const store = view.stores.get(peer.storeId);
    if (store === undefined || peer.role !== 'voter' || !isPeerHealthy(info, peer)) return [];
    return mayLead(view, store) && rulesAllowLeader(view, info, peer) ? [peer.storeId] : [];
  });
}
