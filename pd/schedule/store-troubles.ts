/** Derives the troubles of a store from its own heartbeat, the heartbeats of the other stores, and its silence. */

import type { PeerDescriptor } from '../protocol/meta.ts';
import { findTrouble, type StoreTrouble, worstFirst } from '../protocol/store-trouble.ts';
import type { ClusterView, StoreView } from './cluster-view.ts';
import { isSilent } from './store-condition.ts';

const NO_PD: StoreTrouble = { kind: 'no-pd', reason: 'it reaches other stores, but not PD' };
const UNREACHABLE: StoreTrouble = { kind: 'unreachable', reason: 'PD receives no heartbeats from it' };

/** Returns the troubles of a store, the worst first. */
export function troublesOf(view: Pick<ClusterView, 'stores' | 'config'>, store: StoreView): readonly StoreTrouble[] {
  const own = store.heartbeat?.troubles ?? [];
  if (findTrouble(own, 'failed') !== undefined) return worstFirst(own);
  if (store.isReportedWithoutPd === true) return worstFirst([...own.filter(({ kind }) => kind !== 'no-pd'), NO_PD]);
  return isSilent(store, view.config) ? [UNREACHABLE] : worstFirst(own);
}

/** Returns whether the peer's store has reported that the peer's data differs from the majority. */
export function isDiverged({ stores }: Pick<ClusterView, 'stores'>, { storeId, peerId }: PeerDescriptor): boolean {
  const trouble = findTrouble(stores.get(storeId)?.heartbeat?.troubles, 'diverged');
  return trouble?.replicas?.some((replica) => replica.peerId === peerId) === true;
}
