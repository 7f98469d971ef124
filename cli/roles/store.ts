/** The role 'store': one storage node of a cluster. */

import { Metrics, type ResourceStack, withResolvers } from '../../base/index.ts';
import { cdcpb, deadlock, debugpb, tikvpb } from '../../base/rpc/index.ts';
import { HeatHistory } from '../../dashboard/index.ts';
import { GrpcPdClient, type GrpcPdClientOptions } from '../../pd/rpc/index.ts';
import {
  type LockedDirectory,
  measureStoreMemory,
  openStoreNode,
  readStoreIdentity,
  type StoreNode,
} from '../../tikv-lite/index.ts';
import {
  addChangeDataService,
  addDebugService,
  addTikvService,
  GrpcDeadlockClient,
  GrpcLeaderCheckClient,
  GrpcStoreTransport,
} from '../../tikv-lite/server/index.ts';
import type { Assembly, Role } from '../assembly/assembly.ts';
import type { OpenedRole } from '../assembly/process.ts';
import { reportOf } from '../assembly/process-status.ts';
import type { RoleServer } from '../assembly/role-server.ts';
import { addressText } from '../cluster-options.ts';
import { storeOptionsOf } from '../schedule-options.ts';
import { LeaderChanges } from '../status/leader-changes.ts';
import { exportMetric } from '../status/metric-definitions.ts';
import type { StatusSource } from '../status/status-server.ts';
import { registerStoreMetrics } from '../status/store-metrics.ts';

const SERVICES = [
  tikvpb.TikvDefinition,
  cdcpb.ChangeDataDefinition,
  deadlock.DeadlockDefinition,
  debugpb.DebugDefinition,
] as const;

export interface StoreRoleOptions extends Pick<GrpcPdClientOptions, 'endpoints' | 'ownMember' | 'clusterId'> {
  readonly directory: string;
  readonly claimed?: LockedDirectory | undefined;
  /** See `StoreNodeOptions`. */
  readonly rebuildsPd?: boolean;
}

export interface StoreComponent {
  readonly node: StoreNode;
  readonly pd: GrpcPdClient;
  readonly source: StatusSource;
  /** See `OpenedRole.expelled`. */
  readonly expelled: Promise<string>;
}

function metricsOf({ store }: StoreNode, leaderChanges: LeaderChanges): Metrics {
  const metrics = new Metrics();
  registerStoreMetrics(metrics, store);
  const leaders = (): number => store.regions.filter(({ isLeader }) => isLeader).length;
  exportMetric(metrics, 'shoal_store_leaders', leaders);
  exportMetric(metrics, 'shoal_consistency_checks', () => store.consistency.results);
  exportMetric(metrics, 'shoal_raft_elections', () => leaderChanges.count);
  return metrics;
}

function statusOf({ store, storeId }: StoreNode): Readonly<Record<string, unknown>> {
  const leaders = store.regions.filter(({ isLeader }) => isLeader).length;
  return { storeId, clusterId: String(store.clusterId), leaders, ...store.statistics };
}

function addStoreServices(server: RoleServer, node: StoreNode, pd: GrpcPdClient): void {
  const { grpc, links } = server;
  const { store, kv, safe, host } = node;
  server.cluster = pd;
  server.store = node;
  addTikvService(grpc, {
    ...links,
    store,
    kv,
    safe,
    pd,
    deadlocks: (request) => host.deadlocks?.handle(request),
    lockWaits: () => host.lockWaits,
    watchClients: (isAbandoned) => host.watchClients(isAbandoned),
    adapter: server.storeAdapter,
    tracer: server.process.env.tracer,
  });
  addChangeDataService(grpc, { feeds: node.servedFeeds, clusterId: pd.clusterId });
  addDebugService(grpc, { node, pd, timers: links.timers, address: server.advertisedAddress });
}

/** Opens a store and adds its services to `server`. A new store cannot open until PD is reachable. */
export async function openStoreComponent(
  server: RoleServer,
  place: StoreRoleOptions,
  opened: ResourceStack,
): Promise<StoreComponent> {
  const { env, config, log, memory } = server.process;
  const { store: settings } = config;
  // A store that already knows its cluster id opens without PD, because its regions need their replicas even while PD
  // is down.
  const identity = await readStoreIdentity(env.disk, place.directory);
  const clusterId = identity === undefined ? place.clusterId : BigInt(identity.clusterId);
  const pd = opened.add(await GrpcPdClient.connect({ ...server.links, ...place, clusterId }));
  const links = { ...server.links, pd };
  const { promise: expelled, resolve: expel } = withResolvers<string>();
  const heat = new HeatHistory(env.clock);
  const leaderChanges = opened.add(new LeaderChanges(env.timers, log));
  const node = await openStoreNode(env, {
    expelled: (reason) =>
      expel(`${reason.message}: the store was removed while it was offline, so its data is obsolete`),
    directory: place.directory,
    claimed: place.claimed,
    rebuildsPd: place.rebuildsPd,
    pd,
    transport: opened.add(new GrpcStoreTransport(links, server.failureDetector)),
    deadlocks: opened.add(new GrpcDeadlockClient(links)),
    leaderChecks: opened.add(new GrpcLeaderCheckClient(links)),
    address: server.advertisedAddress,
    statusAddress: server.statusAddress,
    labels: Object.entries(settings.labels).map(([key, value]) => ({ key, value })),
    ...storeOptionsOf(server.process),
    adapter: server.storeAdapter,
    consistencyCheckSeconds: settings['consistency-check-interval-s'],
    onFlow: heat.record,
    traffic: heat.traffic,
    observers: [leaderChanges],
  });
  opened.add(node);
  measureStoreMemory(memory, node.store);
  addStoreServices(server, node, pd);
  const health = async (): Promise<void> => {
    if (node.store.failure !== undefined) throw node.store.failure;
  };
  const role = { role: 'Store', metrics: metricsOf(node, leaderChanges), status: () => statusOf(node), health };
  const topics = { heat: (sinceMs: number) => heat.since(sinceMs) };
  return {
    node,
    pd,
    expelled,
    source: server.registerRole({ ...role, type: 'tikv', tables: ['store', 'raft'], topics }, opened),
  };
}

/** Resolves once the store is registered with PD. */
async function openStore(assembly: Assembly): Promise<OpenedRole> {
  const { description, opened, hasSeveralRoles } = assembly;
  const server = assembly.need('server');
  const place = {
    ...assembly.pdAccess,
    directory: description.directories.store,
    claimed: assembly.find('node')?.claimed,
  };
  const { node, pd, source, expelled } = await openStoreComponent(server, place, server.behindPort(opened));
  const address = await server.listen(opened);
  assembly.status.add(reportOf(hasSeveralRoles ? { ...source, status: () => ({ store: source.status() }) } : source));
  await node.registered;
  assembly.provide('store', { node, pd });
  return {
    greeting: hasSeveralRoles ? undefined : `Store ${node.storeId} is ready on ${addressText(address)}`,
    handOver: () => node.handOver(),
    expelled,
  };
}

export const storeRole: Role = {
  reserveServices: (grpc) => {
    for (const service of SERVICES) grpc.addPlaceholderService(service);
  },
  open: openStore,
};
