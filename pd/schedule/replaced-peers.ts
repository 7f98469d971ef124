/** Decides whether a replica must be rebuilt on another store because its store is down or offline. */

import type { RegionInfo } from '../cluster/region-info.ts';
import type { PeerDescriptor } from '../protocol/meta.ts';
import type { ClusterView } from './cluster-view.ts';
import { storeFailureReason } from './store-condition.ts';

export function whyReplaced(view: ClusterView, info: RegionInfo, peer: PeerDescriptor): 'down' | 'offline' | undefined {
  const store = view.stores.get(peer.storeId);
  if (store === undefined || store.store.state === 'tombstone') return 'offline';
  if (storeFailureReason(store) !== undefined) return 'down';
  const { maxStoreDownMs } = view.config;
  const down = info.downPeers.find((one) => one.peer.peerId === peer.peerId);
  // Both the region's leader and PD must have lost contact with the store, so that one broken network link moves
  // nothing. A leader reports a recovered peer immediately, so a peer that it last reported as down is still down.
  const downMs = down === undefined ? 0 : down.downMs + (view.nowMs - info.heardAtMs);
  if (downMs >= maxStoreDownMs && store.silentMs >= maxStoreDownMs) return 'down';
  return store.store.state === 'offline' ? 'offline' : undefined;
}
