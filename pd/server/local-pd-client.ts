/**
 * A PdClient that calls PD directly, without gRPC. It is used when PD runs in this process or on another simulated
 * machine.
 */

import type { Key, KeyRange, RegionId, StoreId, Ts, ValueOrPromise } from '../../base/index.ts';
import type { AdminRequest } from '../client/admin-requests.ts';
import type { AdminResponse } from '../client/pd-admin.ts';
import type { PdClient } from '../client/pd-client.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import type {
  GcState,
  RegionHeartbeat,
  RegionInstruction,
  RegionStatistics,
  RegionWithLeader,
  SplitIds,
  SplitResult,
  StoreHeartbeat,
} from '../protocol/messages.ts';
import type { Region, StoreDescriptor } from '../protocol/meta.ts';
import type { RecoveryOrders, StoreReplicaInventory } from '../protocol/recovery-orders.ts';
import type { PlacementDriver } from './placement-driver.ts';

export class LocalPdClient implements PdClient {
  readonly clusterId: bigint;
  readonly #pd: PlacementDriver;
  #listeners: ((instruction: RegionInstruction) => void)[] = [];

  constructor(driver: PlacementDriver) {
    this.#pd = driver;
    this.clusterId = driver.clusterId;
  }

  getTs(): ValueOrPromise<Ts> {
    return this.#pd.getTs();
  }

  async isBootstrapped(): Promise<boolean> {
    return this.#pd.isBootstrapped;
  }

  bootstrap(store: StoreDescriptor, region: Region): Promise<void> {
    return this.#pd.bootstrap(store, region);
  }

  allocateIds(count: number): Promise<number> {
    return this.#pd.allocateIds(count);
  }

  putStore(store: StoreDescriptor): Promise<void> {
    return this.#pd.putStore(store);
  }

  async getStore(storeId: StoreId): Promise<StoreDescriptor | undefined> {
    return this.#pd.getStore(storeId);
  }

  async getAllStores(options?: { readonly includeTombstones: boolean }): Promise<readonly StoreDescriptor[]> {
    return this.#pd.getAllStores(options);
  }

  async storeHeartbeat(
    heartbeat: StoreHeartbeat,
    inventory?: StoreReplicaInventory,
  ): Promise<RecoveryOrders | undefined> {
    return this.#pd.storeHeartbeat(heartbeat, inventory);
  }

  async getStoreReport(storeId: StoreId): Promise<StoreHeartbeat | undefined> {
    return this.#pd.storeReport(storeId);
  }

  regionHeartbeat(heartbeat: RegionHeartbeat): void {
    this.#pd.regionHeartbeat(heartbeat, this.#deliver);
  }

  onInstruction(listener: (instruction: RegionInstruction) => void): void {
    this.#listeners.push(listener);
  }

  /** The listener is never called, because there is no connection that could break. */
  onReconnect(_listener: () => void): void {}

  askBatchSplit(region: Region, count: number): Promise<readonly SplitIds[]> {
    return this.#pd.askBatchSplit(region, count);
  }

  async reportBatchSplit(regions: readonly Region[]): Promise<void> {
    this.#pd.reportBatchSplit(regions);
  }

  async getRegion(regionKey: Key): Promise<RegionWithLeader | undefined> {
    return toRegionResult(this.#pd.getRegion(regionKey));
  }

  async getRegionById(regionId: RegionId): Promise<RegionWithLeader | undefined> {
    return toRegionResult(this.#pd.getRegionById(regionId));
  }

  async scanRegions(range: KeyRange, limit: number): Promise<readonly RegionWithLeader[]> {
    return this.#pd.scanRegions(range, limit).map((info) => ({
      region: info.region,
      leader: info.leader,
      statistics: statisticsOf(info, this.#pd.isScheduling(info.region.regionId)),
    }));
  }

  splitRegions(keys: readonly Key[]): Promise<SplitResult> {
    return this.#pd.splitRegions(keys);
  }

  async scatterRegions(regionIds: readonly RegionId[]): Promise<void> {
    await this.#pd.scatterRegions(regionIds);
  }

  async getGcState(): Promise<GcState> {
    return this.#pd.gcState;
  }

  async advanceTxnSafePoint(target: Ts): Promise<Ts> {
    return (await this.#pd.advanceTxnSafePoint(target)).txnSafePoint;
  }

  async advanceGcSafePoint(target: Ts): Promise<Ts> {
    return (await this.#pd.advanceGcSafePoint(target)).gcSafePoint;
  }

  async setGcBarrier(barrierId: string, ts: Ts, ttlSeconds: number): Promise<void> {
    await this.#pd.holdGarbage(barrierId, ts, ttlSeconds);
  }

  ask<Question extends AdminRequest>(question: Question): Promise<AdminResponse<Question['kind']>> {
    return this.#pd.admin.ask(question);
  }

  async close(): Promise<void> {
    this.#listeners = [];
  }

  readonly #deliver = (instruction: RegionInstruction): void => {
    for (const listener of this.#listeners) listener(instruction);
  };
}

/** Returns the part of a region's record that clients receive. */
function toRegionResult(info: RegionInfo | undefined): RegionWithLeader | undefined {
  return info && { region: info.region, leader: info.leader };
}

function statisticsOf(info: RegionInfo, isScheduling: boolean): RegionStatistics {
  const { approximateBytes, approximateKeys, bytesWritten, bytesRead, downPeers, pendingPeers } = info;
  return { approximateBytes, approximateKeys, bytesWritten, bytesRead, downPeers, pendingPeers, isScheduling };
}
