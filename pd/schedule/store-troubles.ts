/** Derives the troubles of a store from its own heartbeat, the heartbeats of the other stores, and its silence. */

import type { PeerDescriptor } from '../protocol/meta.ts';
import { findStoreFault, type StoreFault, sortFaultsBySeverity } from '../protocol/store-trouble.ts';
import type { ClusterView, StoreView } from './cluster-view.ts';
import { isHeartbeatOverdue } from './store-condition.ts';

const PD_UNREACHABLE_FAULT: StoreFault = { kind: 'no-pd', reason: 'it reaches other stores, but not PD' };
const UNREACHABLE: StoreFault = { kind: 'unreachable', reason: 'PD receives no heartbeats from it' };

/** Returns the troubles of a store, the worst first. */
export function storeFaultsOf(view: Pick<ClusterView, 'stores' | 'config'>, store: StoreView): readonly StoreFault[] {
  const own = store.heartbeat?.troubles ?? [];
  if (findStoreFault(own, 'failed') !== undefined) return sortFaultsBySeverity(own);
  if (store.isReportedWithoutPd === true)
    return sortFaultsBySeverity([...own.filter(({ kind }) => kind !== 'no-pd'), PD_UNREACHABLE_FAULT]);
  return isHeartbeatOverdue(store, view.config) ? [UNREACHABLE] : sortFaultsBySeverity(own);
}

/** Returns whether the peer's store has reported that the peer's data differs from the majority. */
export function isDiverged({ stores }: Pick<ClusterView, 'stores'>, { storeId, peerId }: PeerDescriptor): boolean {
  const trouble = findStoreFault(stores.get(storeId)?.heartbeat?.troubles, 'diverged');
  return trouble?.replicas?.some((replica) => replica.peerId === peerId) === true;
}
