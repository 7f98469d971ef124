/** The role 'gateway': a stateless MySQL server for a cluster. Any number of gateways can run at the same time. */

import { pdGcBarrierHold } from '../../backup/index.ts';
import { type Metrics, randomHex, type StoreId } from '../../base/index.ts';
import { RemoteLog } from '../../binlog/remote/index.ts';
import { TikvPdApi } from '../../pd/rpc/index.ts';
import { openNodeThread, serverUuid, withColumnarNodeList } from '../../sql/index.ts';
import { type ClusterStorage, clusterViewOf, tikvClusterViewOf } from '../../tikv-lite/index.ts';
import { type GrpcStoreClient, remoteCompaction } from '../../tikv-lite/server/index.ts';
import { ownAddressOf } from '../access/enrollment.ts';
import type { Assembly, Role } from '../assembly/assembly.ts';
import type { OpenedRole } from '../assembly/process.ts';
import { WAITING_FOR_CLUSTER } from '../assembly/process-status.ts';
import { buildAndNodeVersion, GrpcColumnarTransport } from '../columnar/grpc-links.ts';
import { clusterMembers } from '../members/member-service.ts';
import { openSqlFrontEnd, type SqlFrontEndOptions } from '../sql-front-end.ts';
import { exportMetric, exportMetrics } from '../status/metric-definitions.ts';
import { NodeSharing } from '../threads/node-sharing.ts';
import { SqlThreads } from '../threads/sql-threads.ts';
import { planSqlThreads } from '../threads/thread-memory.ts';
import { ThreadPool } from '../threads/thread-pool.ts';
import { binlogNodeVersions } from './binlog-members.ts';
import { type ClusterConnection, connectCluster } from './connect-cluster.ts';
import { SequencerPort } from './sequencer-port.ts';

/** The time allowed after draining for a gateway to deregister from the cluster. */
const DEREGISTER_TIMEOUT_MS = 5000;

/** Returns undefined if the binlog is off. */
async function openRemoteLog(assembly: Assembly, cluster: ClusterConnection): Promise<RemoteLog | undefined> {
  if (assembly.process.config.binlog.mode === 'off') return undefined;
  const { pd, storage, random, history } = cluster;
  const binlog = new RemoteLog({
    ...cluster,
    clusterId: pd.clusterId,
    ownAddress: ownAddressOf(assembly.description) || undefined,
    serverUuid: await serverUuid(storage, random),
  });
  history.onFork((next) => {
    binlog.serverUuid = next.serverUuid;
  });
  return assembly.opened.add(binlog);
}

/** Opens the clients through which the SQL layer uses the cluster. */
export async function openGatewayClients(assembly: Assembly, cluster: ClusterConnection): Promise<SqlFrontEndOptions> {
  const { process, opened } = assembly;
  const { config, log } = process;
  const { links, tlsStatus } = assembly.need('network');
  const { pd, storage, stores, history, clock, timers, random, security } = cluster;
  const access = { ...links, pd };
  const isTikv = storage.isTikv === true;
  if (isTikv) log.info('the stores are TiKV');
  return {
    storage,
    isShared: true,
    cluster: isTikv
      ? tikvClusterViewOf(pd, new TikvPdApi({ address: () => pd.leaderAddress, security, timers }))
      : { ...clusterViewOf(pd), compact: remoteCompaction({ pd, clock, security }) },
    feed: history.untilFork(cluster.feed),
    binlog: await openRemoteLog(assembly, cluster),
    garbage: pdGcBarrierHold(pd, randomHex(random, 4)),
    binlogVersions: () => binlogNodeVersions(cluster),
    members: (own) => clusterMembers({ ...access, endpoints: assembly.pdAccess.endpoints, storage }, own),
    sequencerLink: isTikv ? await SequencerPort.open(access, config.server, pd.leaderAddress, opened) : undefined,
    columnarNodes: {
      driver: withColumnarNodeList(pd, storage),
      links: new GrpcColumnarTransport(access),
      build: buildAndNodeVersion(),
    },
    clusterSecurity: security,
    onNewServerUuid: (listener) => history.onFork((next) => listener(next.serverUuid)),
    registerMetrics: (metrics) => registerStoreMetrics(metrics, stores, storage),
    status: () => ({ labels: config.server.labels, unreachableStores: unreachableStoreIds(stores), ...tlsStatus }),
  };
}

/** Returns the stores whose circuit breaker is open. */
function unreachableStoreIds(stores: GrpcStoreClient): readonly StoreId[] {
  return [...stores.links()].filter(([, { isRefusing }]) => isRefusing).map(([id]) => id);
}

function registerStoreMetrics(metrics: Metrics, stores: GrpcStoreClient, storage: ClusterStorage): void {
  exportMetric(metrics, 'shoal_coprocessor_requests', () => new Map(Object.entries(storage.pushdownCounts)));
  const { storeRequestCounts: nodeCalls } = storage;
  if (nodeCalls !== undefined) exportMetric(metrics, 'shoal_node_requests', () => new Map(Object.entries(nodeCalls)));
  type Link = ReturnType<GrpcStoreClient['links']> extends ReadonlyMap<StoreId, infer T> ? T : never;
  const byStore = (figure: (link: Link) => number) => () =>
    new Map([...stores.links()].map(([id, link]) => [String(id), figure(link)]));
  exportMetrics(metrics, {
    shoal_store_calls_refused: byStore(({ refused }) => refused),
    shoal_store_unreachable: byStore(({ isRefusing }) => (isRefusing ? 1 : 0)),
    shoal_store_reconnecting: byStore(({ state }) => Number(state === 'waiting' || state === 'probing')),
  });
}

function openFrontEnd(assembly: Assembly, clients: SqlFrontEndOptions): Promise<OpenedRole> {
  const plan = planSqlThreads(assembly.description, assembly.process.memory);
  if (plan === undefined) return openSqlFrontEnd(assembly, clients);
  const pool = new ThreadPool(assembly, plan, () => new NodeSharing(assembly));
  return openSqlFrontEnd(
    assembly,
    { ...clients, threads: pool.peers, openDeployment: (options) => openNodeThread(options, pool.peers) },
    new SqlThreads(assembly, pool),
  );
}

async function openGateway(assembly: Assembly): Promise<OpenedRole> {
  const { env, config } = assembly.process;
  const { data, replicas } = assembly.description.directories;
  const { tlsStatus } = assembly.need('network');
  await env.disk.makeDirectory(data);
  const starting = { role: 'SQL server', obstacle: async () => WAITING_FOR_CLUSTER, status: () => ({ ...tlsStatus }) };
  await assembly.status.openEarly(starting, assembly.opened);
  const cluster = await connectCluster(assembly);
  const clients = await openGatewayClients(assembly, cluster);
  if (replicas !== undefined) await cluster.history.discardAbandonedReplicas(env.disk, replicas);
  const frontEnd = await openFrontEnd(assembly, clients);
  const drainMs = (config.server['graceful-wait-s'] + config.server['drain-s']) * 1000;
  return { ...frontEnd, closesWithinMs: drainMs + DEREGISTER_TIMEOUT_MS };
}

export const gatewayRole: Role = { open: openGateway };
