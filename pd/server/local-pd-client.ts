/**
 * A PdClient that calls PD directly, without gRPC. It is used when PD runs in this process or on another simulated
 * machine.
 */

import type { PdClient } from '../client/pd-client.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import type { RegionStatistics, RegionWithLeader } from '../protocol/messages.ts';
import type { InstructionListener, PlacementDriver } from './placement-driver.ts';

export function localPdClient(pd: PlacementDriver): PdClient {
  let listeners: InstructionListener[] = [];
  const deliver: InstructionListener = (instruction) => {
    for (const listener of listeners) listener(instruction);
  };
  return {
    clusterId: pd.clusterId,
    getTs: () => pd.getTs(),
    isBootstrapped: async () => pd.isBootstrapped,
    bootstrap: (store, region) => pd.bootstrap(store, region),
    allocateIds: (count) => pd.allocateIds(count),
    sequence: async (request) => pd.sequencer.handle(request, await pd.getTs()),

    putStore: (store) => pd.putStore(store),
    getStore: async (storeId) => pd.getStore(storeId),
    getAllStores: async (options) => pd.getAllStores(options),
    storeHeartbeat: async (heartbeat, inventory) => pd.storeHeartbeat(heartbeat, inventory),
    getStoreReport: async (storeId) => pd.storeReport(storeId),

    regionHeartbeat: (heartbeat) => void pd.regionHeartbeat(heartbeat, deliver),
    onInstruction: (listener) => void listeners.push(listener),
    // The listener is never called, because there is no connection that could break.
    onReconnect: () => undefined,

    askBatchSplit: (region, count) => pd.askBatchSplit(region, count),
    reportBatchSplit: async (regions) => pd.reportBatchSplit(regions),
    getRegion: async (regionKey) => toRegionResult(pd.getRegion(regionKey)),
    getRegionById: async (regionId) => toRegionResult(pd.getRegionById(regionId)),
    scanRegions: async (range, limit) =>
      pd.scanRegions(range, limit).map((info) => ({
        region: info.region,
        leader: info.leader,
        statistics: statisticsOf(info, pd.isScheduling(info.region.regionId)),
      })),
    splitRegions: (keys) => pd.splitRegions(keys),
    async scatterRegions(regionIds) {
      await pd.scatterRegions(regionIds);
    },

    getGcState: async () => pd.gcState,
    advanceTxnSafePoint: async (target) => (await pd.advanceTxnSafePoint(target)).txnSafePoint,
    advanceGcSafePoint: async (target) => (await pd.advanceGcSafePoint(target)).gcSafePoint,
    setGcBarrier: async (barrierId, ts, ttlSeconds) => await pd.setGcBarrierWithTtl(barrierId, ts, ttlSeconds),

    ask: (question) => pd.admin.ask(question),
    async close() {
      listeners = [];
    },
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
