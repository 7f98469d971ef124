/**
 * Computes the leader and region scores that the schedulers balance, and decides whether a store may receive a peer.
 */

import { MEGABYTE, type StoreId } from '../../base/index.ts';
import type { StoreHeartbeat } from '../protocol/messages.ts';
import { type ClusterView, hasStoreFault, isServing, type StoreView } from './cluster-view.ts';

const GIB = 2 ** 30;
const SIZE_WEIGHT = 1;
const SPACE_WEIGHT = 256;
const NO_SPACE_WEIGHT = 1e10;

/** Returns the space that the store can use. Other programs on a shared disk must not make the store look full. */
function usableBytes({ capacityBytes, availableBytes, usedBytes }: StoreHeartbeat): number {
  return Math.min(capacityBytes, availableBytes + usedBytes);
}

/**
 * Returns the region score of TiKV's PD (version 2): the total region size while there is plenty of space, rising
 * steeply as space runs out. The reserve is a fraction of the capacity instead of PD's 50 GiB, so that small disks work
 * too. Running operators count as finished, and `moreBytes` as added.
 */
export function regionScore(view: ClusterView, { store, heartbeat }: StoreView, moreBytes = 0): number {
  const { config, regions, operators } = view;
  const bytes = regions.loadOf(store.storeId).peerBytes + operators.influenceOn(store.storeId).bytes + moreBytes;
  const size = Math.max(0, bytes) / MEGABYTE;
  if (heartbeat === undefined) return size;
  const capacity = usableBytes(heartbeat) / GIB;
  const available = heartbeat.availableBytes / GIB;
  if (available >= capacity || capacity < 1) return size;
  const reserve = capacity * (1 - config.lowSpaceRatio);
  if (available > reserve) {
    const above = available - reserve + 1;
    const slope = (Math.log(capacity) - Math.log(above)) / (capacity - above);
    return (SIZE_WEIGHT + SPACE_WEIGHT * slope) * size;
  }
  const full = (SIZE_WEIGHT + (SPACE_WEIGHT * Math.log(capacity)) / capacity) * size;
  return full + (NO_SPACE_WEIGHT * (reserve - available)) / reserve;
}

/** Returns the number of leaders that a store has once the running operators have finished. */
export function leaderScore({ regions, operators }: ClusterView, storeId: StoreId): number {
  return regions.loadOf(storeId).leaderCount + operators.influenceOn(storeId).leaders;
}

/** Sorts stores by descending score, and then by id. */
export function byScore(stores: Iterable<StoreView>, scoreOf: (store: StoreView) => number): StoreView[] {
  return Array.from(stores, (store) => ({ store, score: scoreOf(store) }))
    .sort((a, b) => b.score - a.score || a.store.store.storeId - b.store.store.storeId)
    .map(({ store }) => store);
}

/** The reason why a store receives no new peer. */
export type PeerRejectionReason =
  'not-serving' | 'troubled' | 'pending-peers' | 'busy' | 'snapshots' | 'low-space' | 'store-limit';

export function canTakePeer(view: ClusterView, store: StoreView): boolean {
  return whyCannotTakePeer(view, store) === undefined;
}

/** Returns the reason why a store cannot receive a peer, or undefined if it can. */
export function whyCannotTakePeer(view: ClusterView, store: StoreView): PeerRejectionReason | undefined {
  const { config, regions } = view;
  const { storeId } = store.store;
  if (!isServing(view, store)) return 'not-serving';
  if (hasStoreFault(store)) return 'troubled';
  if (regions.loadOf(storeId).pendingCount >= config.maxPendingPeerCount) return 'pending-peers';
  const { heartbeat } = store;
  if (heartbeat !== undefined) {
    if (heartbeat.isBusy) return 'busy';
    if (heartbeat.receivingSnapshots >= config.maxSnapshotCount) return 'snapshots';
    if (heartbeat.sendingSnapshots >= config.maxSnapshotCount) return 'snapshots';
    const isKnown = heartbeat.capacityBytes > 0;
    if (isKnown && heartbeat.availableBytes < (1 - config.lowSpaceRatio) * usableBytes(heartbeat)) return 'low-space';
  }
  return view.operators.limits.hasTokens('add-learner', storeId, view) ? undefined : 'store-limit';
}
