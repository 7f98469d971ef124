/**
 * The messages between PD and the surviving stores during unsafe recovery, which restores regions that have lost their
 * quorum. In each round, a store reports its replicas, and PD replies with the actions to take on them ("orders"). On
 * the wire, these are the messages of TiKV's online unsafe recovery.
 */

import type { PeerId, RegionId, StoreId } from '../../base/index.ts';
import type { Region } from './meta.ts';

/** The state of one replica on a store. */
export interface ReplicaReport {
  /** The region has no peers if the replica is uninitialized. */
  readonly region: Region;
  readonly peerId: PeerId;
  /** The term and index of the last entry in the replica's Raft log. */
  readonly lastTerm: number;
  readonly lastIndex: number;
  readonly appliedIndex: number;
  /** True if the replica is a force leader, which leads without a quorum. */
  readonly leadsAlone: boolean;
}

export interface StoreReplicaInventory {
  /** The round of the orders to which this inventory responds. */
  readonly round: number;
  readonly replicas: readonly ReplicaReport[];
}

/**
 * The store executes the orders in the order of these fields, skips those that are already done, and responds with an
 * inventory.
 */
export interface RecoveryOrders {
  readonly round: number;
  /** The abandoned stores, whose replicas no longer count for a quorum. */
  readonly lost: readonly StoreId[];
  /** The regions whose replica on this store must become a force leader. */
  readonly lead: readonly RegionId[];
  /** The regions whose force leader on this store must remove its lost peers. */
  readonly shrink: readonly RegionId[];
  /** The stale replicas to destroy, whose range now belongs to other regions. */
  readonly remove: readonly RegionId[];
  /** The empty regions to create for ranges without a surviving replica. */
  readonly create: readonly Region[];
}
