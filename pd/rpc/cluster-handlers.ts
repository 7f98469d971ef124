/**
 * The pdpb.PD handlers for the cluster and its stores: bootstrap, id allocation, store registration and store
 * heartbeats.
 */

import type { StoreId } from '../../base/index.ts';
import { parseAdminRequest } from '../client/admin-requests.ts';
import { PdError } from '../protocol/messages.ts';
import type { PlacementDriver } from '../server/placement-driver.ts';
import { storeHeartbeatFromProto, storeHeartbeatToProto, timestampToProto } from './convert-heartbeat.ts';
import { ordersToProto, replicaInventoryFromProto } from './convert-recovery.ts';
import { regionFromProto, storeFromProto, storeToProto } from './metapb.ts';
import type { PdUnaryHandlers } from './responder.ts';

export function clusterHandlers(driver: PlacementDriver): PdUnaryHandlers {
  return {
    isBootstrapped: () => ({
      bootstrapped: driver.isBootstrapped,
    }),
    bootstrap: async ({ store, region }) => {
      await driver.bootstrap(
        storeFromProto(requiredField(store, 'the bootstrap request has no store')),
        regionFromProto(requiredField(region, 'the bootstrap request has no region')),
      );
      return {};
    },
    allocID: async (request) => {
      const count = Math.max(1, request.count);
      const first = await driver.allocateIds(count);
      return { id: BigInt(first + count - 1), count };
    },
    putStore: async ({ store }) => {
      await driver.putStore(storeFromProto(requiredField(store, 'the request has no store')));
      return {};
    },
    getStore: ({ storeId }) => {
      const id = Number(storeId) as StoreId;
      const store = driver.getStore(id);
      if (store === undefined) throw new PdError('store-not-found', `invalid store ID ${storeId}, not found`);
      const report = driver.storeReport(id);
      return { store: storeToProto(store), stats: report === undefined ? undefined : storeHeartbeatToProto(report) };
    },
    getAllStores: (request) => ({
      stores: driver.getAllStores({ includeTombstones: !request.excludeTombstoneStores }).map(storeToProto),
    }),
    storeHeartbeat: (request) => {
      const heartbeat = storeHeartbeatFromProto(requiredField(request.stats, 'the store heartbeat has no statistics'));
      const { storeReport } = request;
      const orders = driver.storeHeartbeat(heartbeat, storeReport && replicaInventoryFromProto(storeReport));
      const store = driver.getStore(heartbeat.storeId);
      return {
        clusterVersion: driver.clusterVersion,
        recoveryPlan: orders && ordersToProto(orders),
        ...(store === undefined ? {} : { state: storeToProto(store).nodeState }),
      };
    },
    getClusterConfig: () => ({
      cluster: { id: driver.clusterId, maxPeerCount: driver.maxReplicas },
    }),
    administer: async ({ question }) => ({
      answer: JSON.stringify(await driver.admin.ask(parseAdminRequest(question))),
    }),
    getMinTS: async () => ({
      timestamp: timestampToProto(await driver.getTs()),
    }),
    reportMinResolvedTS: () => ({}),
  };
}

export function requiredField<T>(value: T | undefined, message: string): T {
  if (value === undefined) throw new PdError('invalid-value', message);
  return value;
}
