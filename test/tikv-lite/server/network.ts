/** An in-process cluster whose components communicate over real loopback sockets. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { GrpcChannel, GrpcServer, IdentityGuard } from '../../../base/rpc/index.ts';
import { localPdClient, PlacementDriver } from '../../../pd/index.ts';
import { type ClusterStorage, openClusterStorage, openStoreNode, type StoreNode } from '../../../tikv-lite/index.ts';
import {
  addChangeDataService,
  addTikvService,
  GrpcDeadlockClient,
  GrpcLeaderCheckClient,
  GrpcStoreClient,
  GrpcStoreTransport,
} from '../../../tikv-lite/server/index.ts';
import { freePorts } from '../../support/free-ports.ts';
import { TIKV_ADAPTER } from '../../tikv/imitation/adapter.ts';
import { TikvGrpcServer } from '../../tikv/imitation/grpc-server.ts';

export interface NetworkedNode {
  readonly node: StoreNode;
  readonly address: string;
  readonly server: GrpcServer;
  /** For calls below the level of `StoreClient`. */
  readonly channel: GrpcChannel;
  stop(): Promise<void>;
}

export interface NetworkedCluster {
  readonly driver: PlacementDriver;
  readonly nodes: readonly NetworkedNode[];
  readonly stores: GrpcStoreClient;
  readonly storage: ClusterStorage;
}

/** Opens an in-process PD and `count` stores behind sockets. All are closed when the test ends. */
export async function openNetworkedCluster(
  context: TestContext,
  count: number,
  { isTikvOnly = false } = {},
): Promise<NetworkedCluster> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-network-'));
  const { clock, timers, random } = realEnv;
  const driver = await PlacementDriver.open({ env: realEnv, directory: join(directory, 'pd') });
  const nodes: NetworkedNode[] = [];
  for (let at = 0; at < count; at++) nodes.push(await openNode(driver, join(directory, `store-${at}`), isTikvOnly));
  const pd = localPdClient(driver);
  const stores = new GrpcStoreClient({ pd, clock, timers });
  const storage = openClusterStorage({ pd, stores, clock, timers, random, isTikv: isTikvOnly });
  context.after(async () => {
    await storage.close();
    await stores.close();
    for (const node of nodes) await node.stop();
    await driver.close();
    await rm(directory, { recursive: true });
  });
  return { driver, nodes, stores, storage };
}

async function openNode(driver: PlacementDriver, directory: string, isTikvOnly: boolean): Promise<NetworkedNode> {
  const { clock, timers } = realEnv;
  const pd = localPdClient(driver);
  const transport = new GrpcStoreTransport({ clock, timers, pd });
  const [port = 0] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const deadlocks = new GrpcDeadlockClient({ pd, clock, timers });
  const leaderChecks = new GrpcLeaderCheckClient({ pd, clock, timers });
  const cacheBytes = 1 << 20;
  const options = { directory, pd, transport, deadlocks, leaderChecks, address, cacheBytes, resolvedTsIntervalMs: 10 };
  const adapter = isTikvOnly ? TIKV_ADAPTER : undefined;
  const node = await openStoreNode(realEnv, { ...options, adapter });
  const guard = new IdentityGuard({ own: () => ({ clusterId: pd.clusterId, storeId: node.storeId }), clock });
  const server = new (isTikvOnly ? TikvGrpcServer : GrpcServer)({ directStreams: realEnv.timers, guard });
  addTikvService(server, {
    store: node.store,
    adapter,
    kv: node.kv,
    safe: node.safe,
    pd,
    timers,
    clock,
    deadlocks: (request) => node.host.deadlocks?.handle(request),
    lockWaits: () => node.host.lockWaits,
    watchClients: (isAbandoned) => node.host.watchClients(isAbandoned),
  });
  addChangeDataService(server, { feeds: node.servedFeeds, clusterId: pd.clusterId });
  await server.listen({ host: '127.0.0.1', port });
  await node.registered;
  const channel = new GrpcChannel({ address, clock });
  return {
    node,
    address,
    server,
    channel,
    async stop() {
      channel.close();
      transport.close();
      deadlocks.close();
      leaderChecks.close();
      await server.close();
      await node.close();
    },
  };
}
