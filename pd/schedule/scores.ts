/**
 * Computes the leader and region scores that the schedulers balance, and decides whether a store may receive a peer.
 */

import type { StoreId } from '../../base/index.ts';
import type { StoreHeartbeat } from '../protocol/messages.ts';
import type { ClusterView, StoreView } from './cluster-view.ts';
import { hasStoreFault, isServing } from './cluster-view.ts';
import type { ScheduleConfig } from './config.ts';
import type { OperatorController } from './operator-controller.ts';

const MIB = 1 << 20;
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
 * too. `bytes` includes the influence of running operators.
 */
function regionScore(bytes: number, { heartbeat }: StoreView, config: ScheduleConfig): number {
  const size = Math.max(0, bytes) / MIB;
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

/** The current scores of the stores, with running operators counted as finished. */
export class StoreBalanceScores {
  readonly #view: ClusterView;
  readonly #operators: OperatorController;

  constructor(view: ClusterView, operators: OperatorController) {
    this.#view = view;
    this.#operators = operators;
  }

  leaders(storeId: StoreId): number {
    return this.#view.regions.loadOf(storeId).leaderCount + this.#operators.influenceOn(storeId).leaders;
  }

  /** Returns the region score after adding `moreBytes`. */
  region(store: StoreView, moreBytes = 0): number {
    const { storeId } = store.store;
    const bytes = this.#view.regions.loadOf(storeId).peerBytes + this.#operators.influenceOn(storeId).bytes + moreBytes;
    return regionScore(bytes, store, this.#view.config);
  }
}

/** The reason why a store receives no new peer. */
export type PeerRejectionReason =
  | 'not-serving'
  | 'troubled'
  | 'pending-peers'
  | 'busy'
  | 'snapshots'
  | 'low-space'
  | 'store-limit';

export function canTakePeer(view: ClusterView, store: StoreView, operators: OperatorController): boolean {
  return whyCannotTakePeer(view, store, operators) === undefined;
}

/** Returns the reason why a store cannot receive a peer, or undefined if it can. */
export function whyCannotTakePeer(
  view: ClusterView,
  store: StoreView,
  operators: OperatorController,
): PeerRejectionReason | undefined {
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
  return operators.admitsStore('add', storeId, view) ? undefined : 'store-limit';
}
