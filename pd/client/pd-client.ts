/**
 * The client interface of the placement driver (PD), used by stores and gateways. It is the same whether PD runs in
 * this process, over gRPC (pdpb.PD) or in the simulator. Every call may reject with PdError, in which case the caller
 * backs off and retries.
 */

import type { Key, KeyRange, PeerId, RegionId, StoreId, Ts } from '../../base/index.ts';
import type { PeerDescriptor, Region, RegionEpoch, StoreDescriptor } from '../meta.ts';
import type { Inventory, RecoveryOrders } from '../recovery/orders.ts';
import type { PdAdmin } from './pd-admin.ts';
import type { TimestampOracle } from './timestamp-oracle.ts';

export interface RegionWithLeader {
  readonly region: Region;
  /** Undefined if the leader is not known. */
  readonly leader: PeerDescriptor | undefined;
  /** Set only by `scanRegions`. */
  readonly statistics?: RegionStatistics;
}

/** The statistics from the last heartbeat of a region. They are zero before the first heartbeat. */
export interface RegionStatistics {
  readonly approximateBytes: number;
  readonly approximateKeys: number;
  /** Measured between the last two heartbeats. */
  readonly bytesWritten: number;
  readonly bytesRead: number;
  readonly downPeers: RegionHeartbeat['downPeers'];
  readonly pendingPeers: readonly PeerDescriptor[];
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
export interface Flow {
  readonly bytesRead: number;
  readonly keysRead: number;
  readonly readRequests: number;
  readonly bytesWritten: number;
  readonly keysWritten: number;
  readonly writeRequests: number;
}

export interface RegionFlow extends Flow {
  readonly regionId: RegionId;
}

/** The traffic of the regions that a store leads, since its previous heartbeat. */
export interface StoreFlow {
  readonly intervalMs: number;
  readonly total: Flow;
  /** Only the regions with significant traffic. */
  readonly regions: readonly RegionFlow[];
}

/** The report that a store sends every ten seconds. */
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
  readonly flow?: StoreFlow | undefined;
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

export interface GcState {
  readonly gcSafePoint: Ts;
  readonly txnSafePoint: Ts;
}

export interface PdClient extends TimestampOracle, PdAdmin {
  readonly clusterId: bigint;

  isBootstrapped(): Promise<boolean>;
  /** Only the first call succeeds. Later calls reject with PdError 'already-bootstrapped'. */
  bootstrap(store: StoreDescriptor, region: Region): Promise<void>;
  /** Allocates `count` consecutive ids that are unique in the cluster and returns the first. */
  allocateIds(count: number): Promise<number>;

  putStore(store: StoreDescriptor): Promise<void>;
  getStore(storeId: StoreId): Promise<StoreDescriptor | undefined>;
  /** Returns all stores. Tombstone stores are left out unless `includeTombstones` is set. */
  getAllStores(options?: { readonly includeTombstones: boolean }): Promise<readonly StoreDescriptor[]>;
  /**
   * Sends a store heartbeat. During unsafe recovery it resolves with the store's next orders, and `inventory` is the
   * store's response to the previous ones.
   */
  storeHeartbeat(heartbeat: StoreHeartbeat, inventory?: Inventory): Promise<RecoveryOrders | undefined>;
  /** Returns the last heartbeat of a store, or undefined if there has been none since PD started. */
  getStoreReport(storeId: StoreId): Promise<StoreHeartbeat | undefined>;

  /** Queues a heartbeat. Heartbeats are sent in order and are dropped if PD is unreachable. */
  regionHeartbeat(heartbeat: RegionHeartbeat): void;
  /** Registers a listener for instructions about the regions whose heartbeats this client sent. */
  onInstruction(listener: (instruction: RegionInstruction) => void): void;
  /**
   * Registers a listener that is called when PD may have lost its heartbeat state. The listener must send the
   * heartbeats again.
   */
  onReconnect(listener: () => void): void;

  /** Allocates the ids for `count` regions that will be split off `region`. */
  askBatchSplit(region: Region, count: number): Promise<readonly SplitIds[]>;
  reportBatchSplit(regions: readonly Region[]): Promise<void>;

  /** Returns the region that contains a region key. */
  getRegion(regionKey: Key): Promise<RegionWithLeader | undefined>;
  /** Returns the region before the one that contains `regionKey`. */
  getPrevRegion(regionKey: Key): Promise<RegionWithLeader | undefined>;
  getRegionById(regionId: RegionId): Promise<RegionWithLeader | undefined>;
  /** Returns the regions that overlap a range of region keys, in key order. */
  scanRegions(range: KeyRange, limit: number): Promise<readonly RegionWithLeader[]>;
  /**
   * Splits regions at the given region keys and waits up to a few seconds for the splits. Returns the regions that then
   * start at one of the keys. A key that is already a region boundary counts as done.
   */
  splitRegions(
    keys: readonly Key[],
  ): Promise<{ readonly regionIds: readonly RegionId[]; readonly isComplete: boolean }>;
  /** Spreads the peers and leaders of regions over the stores. */
  scatterRegions(regionIds: readonly RegionId[]): Promise<void>;

  getGcState(): Promise<GcState>;
  /** Advances the transaction safe point to `target`, but not past any GC barrier. Returns the new value. */
  advanceTxnSafePoint(target: Ts): Promise<Ts>;
  /** Advances the GC safe point to `target`, but not past the transaction safe point. Returns the new value. */
  advanceGcSafePoint(target: Ts): Promise<Ts>;
  /**
   * Sets a GC barrier, which keeps the versions needed to read at `ts` or later. It expires after `ttlSeconds` unless
   * it is set again. Rejects if those versions may already have been collected.
   */
  setGcBarrier(name: string, ts: Ts, ttlSeconds: number): Promise<void>;

  close(): Promise<void>;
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
