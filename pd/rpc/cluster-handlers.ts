/**
 * The pdpb.PD handlers for the cluster and its stores: bootstrap, id allocation, store registration and store
 * heartbeats.
 */

import type { StoreId } from '../../base/index.ts';
import { type Handlers, pdpb } from '../../base/rpc/index.ts';
import { parseQuestion } from '../client/pd-admin.ts';
import { PdError } from '../protocol/messages.ts';
import type { PlacementDriver } from '../server/placement-driver.ts';
import { storeHeartbeatFromProto, storeHeartbeatToProto, timestampToProto } from './convert-heartbeat.ts';
import { inventoryFromProto, ordersToProto } from './convert-recovery.ts';
import { regionFromProto, storeFromProto, storeToProto } from './metapb.ts';
import type { Responder } from './responder.ts';

export function clusterHandlers(driver: PlacementDriver, responder: Responder): Handlers<typeof pdpb.PDDefinition> {
  return {
    isBootstrapped: responder.respond(pdpb.IsBootstrappedResponse, (_request: pdpb.IsBootstrappedRequest) => ({
      bootstrapped: driver.isBootstrapped,
    })),
    bootstrap: responder.respond(pdpb.BootstrapResponse, async ({ store, region }: pdpb.BootstrapRequest) => {
      await driver.bootstrap(
        storeFromProto(given(store, 'the bootstrap request has no store')),
        regionFromProto(given(region, 'the bootstrap request has no region')),
      );
      return {};
    }),
    allocID: responder.respond(pdpb.AllocIDResponse, async (request: pdpb.AllocIDRequest) => {
      const count = Math.max(1, request.count);
      const first = await driver.allocateIds(count);
      return { id: BigInt(first + count - 1), count };
    }),
    putStore: responder.respond(pdpb.PutStoreResponse, async ({ store }: pdpb.PutStoreRequest) => {
      await driver.putStore(storeFromProto(given(store, 'the request has no store')));
      return {};
    }),
    getStore: responder.respond(pdpb.GetStoreResponse, ({ storeId }: pdpb.GetStoreRequest) => {
      const id = Number(storeId) as StoreId;
      const store = driver.getStore(id);
      if (store === undefined) throw new PdError('store-not-found', `invalid store ID ${storeId}, not found`);
      const report = driver.storeReport(id);
      return { store: storeToProto(store), stats: report === undefined ? undefined : storeHeartbeatToProto(report) };
    }),
    getAllStores: responder.respond(pdpb.GetAllStoresResponse, (request: pdpb.GetAllStoresRequest) => ({
      stores: driver.getAllStores({ includeTombstones: !request.excludeTombstoneStores }).map(storeToProto),
    })),
    storeHeartbeat: responder.respond(pdpb.StoreHeartbeatResponse, (request: pdpb.StoreHeartbeatRequest) => {
      const heartbeat = storeHeartbeatFromProto(given(request.stats, 'the store heartbeat has no statistics'));
      const { storeReport } = request;
      const orders = driver.storeHeartbeat(heartbeat, storeReport && inventoryFromProto(storeReport));
      const store = driver.getStore(heartbeat.storeId);
      return {
        clusterVersion: driver.clusterVersion,
        recoveryPlan: orders && ordersToProto(orders),
        ...(store === undefined ? {} : { state: storeToProto(store).nodeState }),
      };
    }),
    getClusterConfig: responder.respond(pdpb.GetClusterConfigResponse, (_request: pdpb.GetClusterConfigRequest) => ({
      cluster: { id: driver.clusterId, maxPeerCount: driver.maxReplicas },
    })),
    administer: responder.respond(pdpb.AdministerResponse, async ({ question }: pdpb.AdministerRequest) => ({
      answer: JSON.stringify(await driver.admin.ask(parseQuestion(question))),
    })),
    getMinTS: responder.respond(pdpb.GetMinTSResponse, async (_request: pdpb.GetMinTSRequest) => ({
      timestamp: timestampToProto(await driver.getTs()),
    })),
    reportMinResolvedTS: responder.respond(
      pdpb.ReportMinResolvedTsResponse,
      (_request: pdpb.ReportMinResolvedTsRequest) => ({}),
    ),
    loadGlobalConfig: ({ names }) =>
      pdpb.LoadGlobalConfigResponse.create({
        items: names.map((name) => ({
          ...pdpb.GlobalConfigItem.create({ name }),
          error: { type: pdpb.ErrorType.GLOBAL_CONFIG_NOT_FOUND, message: `no configuration ${name}` },
        })),
      }),
  };
}

export function given<T>(value: T | undefined, message: string): T {
  if (value === undefined) throw new PdError('invalid-value', message);
  return value;
}
