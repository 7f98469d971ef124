/**
 * The gRPC debug service (debugpb). Through it, a store reports its cluster id and the highest ids and timestamps that
 * it has seen, even if the rest of the cluster is down. That information is enough to rebuild a lost PD.
 * The service also starts consistency checks and manual compactions.
 */

import { recoverWith, type Timers, withTimeout } from '../../base/index.ts';
import { debugpb, type GrpcServer, kvrpcpb } from '../../base/rpc/index.ts';
import type { PdClient } from '../../pd/index.ts';
import { serveRegionCheck } from './check-region.ts';
import { serveCompaction } from './remote-compaction.ts';
import type { StoreNode } from './store-node.ts';

export interface DebugServiceOptions {
  readonly node: Pick<StoreNode, 'store' | 'host' | 'gcSafePoint'>;
  readonly pd: Pick<PdClient, 'isBootstrapped'>;
  /** host:port where others reach the store. */
  readonly address: string;
  readonly timers: Timers;
}

/** The timeout for PD's response, long enough for a PD leader election. */
const TIMEOUT_MS = 4000;

export function addDebugService(server: GrpcServer, { node, pd, address, timers }: DebugServiceOptions): void {
  const { store, host } = node;
  server.add(debugpb.DebugDefinition, {
    checkRegionConsistency: (request) => serveRegionCheck(store, request),
    compactKeys: (request) => serveCompaction(store, request),
    getClusterInfo: () => ({ clusterId: BigInt(store.clusterId) }),
    getStoreInfo: async () => {
      const answered = pd.isBootstrapped().catch(recoverWith(() => false));
      const ids = store.regions.flatMap(({ region }) => [
        region.regionId,
        ...region.peers.flatMap(({ peerId, storeId }) => [peerId, storeId]),
      ]);
      return {
        storeId: BigInt(store.storeId),
        apiVersion: kvrpcpb.APIVersion.V1,
        maxTs: host.concurrency.maxTs.current,
        maxId: BigInt(ids.reduce((most, id) => Math.max(most, id), store.storeId as number)),
        gcSafePoint: node.gcSafePoint,
        address,
        hasDriver: (await withTimeout(timers, TIMEOUT_MS, answered)) === true,
      };
    },
  });
}
