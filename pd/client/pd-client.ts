/**
 * The client interface of the placement driver (PD), used by stores and gateways. It is the same whether PD runs in
 * this process, over gRPC (pdpb.PD) or in the simulator. Every call may reject with PdError, in which case the caller
 * backs off and retries.
 */

import type { Key, KeyRange, RegionId, StoreId, Ts } from '../../base/index.ts';
import type { SequenceRequest, SequenceResponse } from '../cluster/sequencer.ts';
import type {
  GcState,
  RegionHeartbeat,
  RegionInstruction,
  RegionWithLeader,
  SplitIds,
  SplitResult,
  StoreHeartbeat,
} from '../protocol/messages.ts';
import type { Region, StoreDescriptor } from '../protocol/meta.ts';
import type { RecoveryOrders, StoreReplicaInventory } from '../protocol/recovery-orders.ts';
import type { PdAdmin } from './pd-admin.ts';
import type { TimestampOracle } from './timestamp-oracle.ts';

export interface PdClient extends TimestampOracle, PdAdmin {
  readonly clusterId: bigint;

  isBootstrapped(): Promise<boolean>;
  /** Only the first call succeeds. Later calls reject with PdError 'already-bootstrapped'. */
  bootstrap(store: StoreDescriptor, region: Region): Promise<void>;
  /** Allocates `count` consecutive ids that are unique in the cluster and returns the first. */
  allocateIds(count: number): Promise<number>;
  /** Calls the leader's sequencer. TiKV's PD has none. */
  sequence(request: SequenceRequest): Promise<SequenceResponse>;

  putStore(store: StoreDescriptor): Promise<void>;
  getStore(storeId: StoreId): Promise<StoreDescriptor | undefined>;
  /** Returns all stores. Tombstone stores are left out unless `includeTombstones` is set. */
  getAllStores(options?: { readonly includeTombstones: boolean }): Promise<readonly StoreDescriptor[]>;
  /**
   * Sends a store heartbeat. During unsafe recovery it resolves with the store's next orders, and `inventory` is the
   * store's response to the previous ones.
   */
  storeHeartbeat(heartbeat: StoreHeartbeat, inventory?: StoreReplicaInventory): Promise<RecoveryOrders | undefined>;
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
  getRegionById(regionId: RegionId): Promise<RegionWithLeader | undefined>;
  /** Returns the regions that overlap a range of region keys, in key order. */
  scanRegions(range: KeyRange, limit: number): Promise<readonly RegionWithLeader[]>;
  /**
   * Splits regions at the given region keys and waits up to a few seconds for the splits. Returns the regions that then
   * start at one of the keys. A key that is already a region boundary counts as done, except on TiKV's PD.
   */
  splitRegions(keys: readonly Key[]): Promise<SplitResult>;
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
