/**
 * The types of the messages that PD exchanges with stores and gateways (SQL servers): heartbeats, scheduling
 * instructions, results and errors.
 */

import type { Key, PeerId, RegionId, StoreId, Ts } from '../../base/index.ts';
import type { StoreActivity } from './activity.ts';
import type { PeerDescriptor, Region, RegionEpoch } from './meta.ts';
import type { StoreFault } from './store-trouble.ts';

export interface RegionWithLeader {
  readonly region: Region;
  /** Undefined if the leader is not known. */
  readonly leader: PeerDescriptor | undefined;
  /** Set only by `scanRegions`. */
  readonly statistics?: RegionStatistics;
}

/** The statistics from the last heartbeat of a region. They are zero before the first heartbeat. */
export interface RegionStatistics
  extends Omit<RegionHeartbeat, 'region' | 'leader' | 'term' | 'keysWritten' | 'keysRead'> {
  /** True if an operator is running for the region. */
  readonly isScheduling: boolean;
}

/** The report that a region's leader sends once a minute and whenever the epoch or the leader changes. */
export interface RegionHeartbeat {
  readonly region: Region;
  readonly leader: PeerDescriptor;
  readonly term: number;
  /** Peers that have not responded to the leader for some time. */
  readonly downPeers: readonly { readonly peer: PeerDescriptor; readonly downMs: number }[];
  /** Peers that lag behind the log of the leader, e.g. because they wait for a snapshot. */
  readonly pendingPeers: readonly PeerDescriptor[];
  readonly approximateBytes: number;
  readonly approximateKeys: number;
  /** Counted since the previous heartbeat. */
  readonly bytesWritten: number;
  readonly keysWritten: number;
  readonly bytesRead: number;
  readonly keysRead: number;
}

/** The read and write traffic during an interval. */
export interface ReadWriteTraffic {
  readonly bytesRead: number;
  readonly keysRead: number;
  readonly readRequests: number;
  readonly bytesWritten: number;
  readonly keysWritten: number;
  readonly writeRequests: number;
}

export interface RegionTraffic extends ReadWriteTraffic {
  readonly regionId: RegionId;
  /**
   * Ascending region keys, each of which stands for an equal part of the load. They are present only for a store's
   * busiest regions, and only if a split would divide the load.
   */
  readonly loadKeys?: readonly Key[];
  /** The fraction of the writes that have keys on both sides of the middle one of `loadKeys`. The default is 0. */
  readonly spanningWrites?: number;
  /** Ascending region keys between busy tables that are not written together. */
  readonly boundaries?: readonly Key[];
}

/** The traffic of the regions that a store leads, since its previous heartbeat. */
export interface StoreTraffic {
  readonly intervalMs: number;
  readonly total: ReadWriteTraffic;
  /** Only the regions with significant traffic. */
  readonly regions: readonly RegionTraffic[];
}

/** The report that a store sends every ten seconds, and whenever a trouble begins or ends. */
export interface StoreHeartbeat {
  readonly storeId: StoreId;
  readonly capacityBytes: number;
  readonly availableBytes: number;
  readonly usedBytes: number;
  readonly regionCount: number;
  readonly leaderCount: number;
  readonly sendingSnapshots: number;
  readonly receivingSnapshots: number;
  /** True if the store is overloaded and throttles requests. */
  readonly isBusy: boolean;
  /** The slowness of the store's disk, from 1 to 100. The default is 1. */
  readonly slowScore?: number;
  /** Absent if the store does not measure its traffic. */
  readonly flow?: StoreTraffic | undefined;
  /** Absent if the store runs an earlier release. */
  readonly activity?: StoreActivity | undefined;
  /** Absent if the store has none. */
  readonly troubles?: readonly StoreFault[] | undefined;
  /** The median duration of the store's recent Raft log syncs. Absent if it has measured none. */
  readonly syncMs?: number | undefined;
  /** The stores that have told this one that they cannot reach PD. Absent if there are none. */
  readonly storesWithoutPd?: readonly StoreId[] | undefined;
}

export type PeerChangeKind = 'add-voter' | 'add-learner' | 'remove';

export interface PeerChange {
  readonly kind: PeerChangeKind;
  readonly peer: PeerDescriptor;
}

/**
 * One operator step that PD sends to the leader of a region. PD repeats the step until a heartbeat shows that it is
 * done. A store ignores a step whose epoch differs from the region's.
 */
export type RegionInstruction = {
  readonly regionId: RegionId;
  readonly epoch: RegionEpoch;
  /** The leader that the instruction is addressed to. */
  readonly target: PeerDescriptor;
} & (
  | { readonly kind: 'transfer-leader'; readonly to: PeerDescriptor }
  /**
   * A single change is applied directly, and several changes use joint consensus. An empty list leaves the joint state.
   */
  | { readonly kind: 'change-peers'; readonly changes: readonly PeerChange[] }
  | { readonly kind: 'merge'; readonly into: Region }
  /** If `keys` is empty, the store splits the region in the middle. */
  | { readonly kind: 'split'; readonly keys: readonly Key[] }
);

/**
 * The ids for one new region of a split. There is one peer id for each peer of the parent region, in the same order.
 */
export interface SplitIds {
  readonly newRegionId: RegionId;
  readonly newPeerIds: readonly PeerId[];
}

export interface SplitResult {
  readonly regionIds: readonly RegionId[];
  readonly isComplete: boolean;
}

export interface GcState {
  readonly gcSafePoint: Ts;
  readonly txnSafePoint: Ts;
}

export type PdErrorKind =
  | 'unavailable'
  | 'not-bootstrapped'
  | 'already-bootstrapped'
  | 'cluster-mismatch'
  | 'region-not-found'
  | 'regions-have-gaps'
  | 'store-tombstone'
  | 'store-not-found'
  | 'incompatible-version'
  | 'invalid-value'
  /** The server does not implement the call: it is another version or another implementation of PD. */
  | 'unsupported';

export class PdError extends Error {
  override readonly name = 'PdError';
  readonly kind: PdErrorKind;
  constructor(kind: PdErrorKind, message: string) {
    super(message);
    this.kind = kind;
  }
}

/** Rejects a request that PD cannot accept. */
export function rejectPdRequest(message: string): never {
  throw new PdError('invalid-value', message);
}
