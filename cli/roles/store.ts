/** `shoal store`: runs one storage node of a cluster as a separate process. */

import { ConfigError, type Env, type Logger, type MemoryBudget, Metrics, Opened } from '../../base/index.ts';
import { HeatHistory } from '../../dashboard/index.ts';
import { GrpcPdClient, type GrpcPdClientOptions } from '../../pd/rpc/index.ts';
import {
  type ClaimedDirectory,
  measureStoreMemory,
  openStoreNode,
  readStoreIdentity,
  type StoreNode,
  storeMemoryOptions,
} from '../../tikv-lite/index.ts';
import {
  addChangeDataService,
  addDebugService,
  addTikvService,
  GrpcDeadlockClient,
  GrpcLeaderCheckClient,
  GrpcStoreTransport,
} from '../../tikv-lite/server/index.ts';
import { addressText, parseAddress, pdEndpoints } from '../cluster-options.ts';
import type { Config } from '../config.ts';
import type { RunningRole } from '../run-role.ts';
import { splitLimitsOf } from '../schedule-options.ts';
import { LeaderChanges } from '../status/leader-changes.ts';
import { exportMetric } from '../status/metric-definitions.ts';
import type { StatusSource } from '../status/status-server.ts';
import { registerStoreMetrics } from '../status/store-metrics.ts';
import { RoleServer } from './role-server.ts';

export interface StorePlace extends Pick<GrpcPdClientOptions, 'endpoints' | 'ownMember' | 'clusterId'> {
  readonly directory: string;
  readonly claimed?: ClaimedDirectory;
}

export interface StorePart {
  readonly node: StoreNode;
  readonly pd: GrpcPdClient;
  readonly source: StatusSource;
  /** See `RunningRole.expelled`. */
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
    tracer: server.process.env.tracer,
  });
  addChangeDataService(grpc, { feeds: node.servedFeeds, clusterId: pd.clusterId });
  addDebugService(grpc, { node, pd, timers: links.timers, address: server.reachedAt });
}

/** Opens a store and adds its services to `server`. A new store cannot open until PD is reachable. */
export async function openStorePart(server: RoleServer, place: StorePlace, opened: Opened): Promise<StorePart> {
  const { env, config, log, memory } = server.process;
  const { store: settings } = config;
  // A store that already knows its cluster id opens without PD, because its regions need their replicas even while PD
  // is down.
  const identity = await readStoreIdentity(env.disk, place.directory);
  const clusterId = identity === undefined ? place.clusterId : BigInt(identity.clusterId);
  const pd = opened.add(await GrpcPdClient.connect({ ...server.links, ...place, clusterId }), (it) => it.close());
  const links = { ...server.links, pd };
  let expel: (reason: string) => void = () => undefined;
  const expelled = new Promise<string>((resolve) => {
    expel = resolve;
  });
  const heat = new HeatHistory(env.clock);
  const leaderChanges = opened.add(new LeaderChanges(env.timers, log), (it) => it.close());
  const node = await openStoreNode(env, {
    expelled: (reason) =>
      expel(`${reason.message}: the store was removed while it was offline, so its data is obsolete`),
    directory: place.directory,
    claimed: place.claimed,
    pd,
    transport: opened.add(new GrpcStoreTransport(links), (it) => it.close()),
    deadlocks: opened.add(new GrpcDeadlockClient(links), (it) => it.close()),
    leaderChecks: opened.add(new GrpcLeaderCheckClient(links), (it) => it.close()),
    address: server.reachedAt,
    statusAddress: server.statusAddress,
    labels: Object.entries(settings.labels).map(([key, value]) => ({ key, value })),
    ...storeMemoryOptions(memory),
    shortcuts: settings.shortcuts === 'on',
    isTikvOnly: server.grpc.isTikvOnly,
    splitLimits: splitLimitsOf(config),
    regionHeartbeatSeconds: settings['pd-heartbeat-interval-s'],
    consistencyCheckSeconds: settings['consistency-check-interval-s'],
    onFlow: heat.record,
    observers: [leaderChanges],
    logger: log,
  });
  opened.add(node, (it) => it.close());
  measureStoreMemory(memory, node.store);
  addStoreServices(server, node, pd);
  const health = async (): Promise<void> => {
    if (node.store.failure !== undefined) throw node.store.failure;
  };
  const role = { role: 'Store', metrics: metricsOf(node, leaderChanges), status: () => statusOf(node), health };
  const topics = { heat: (sinceMs: number) => heat.since(sinceMs) };
  return { node, pd, expelled, source: server.report({ ...role, type: 'tikv', tables: ['store'], topics }, opened) };
}

/** Starts the store and resolves once it is registered with PD. Rejects if a step fails. */
export async function openStoreRole(env: Env, config: Config, log: Logger, memory: MemoryBudget): Promise<RunningRole> {
  const { store: settings } = config;
  if (parseAddress(settings.addr).port === 0)
    throw new ConfigError('store.addr: the port cannot be 0, because the store registers this address with PD');
  const opened = new Opened();
  try {
    const server = await RoleServer.open({ env, config, log, memory }, settings, opened);
    const place = { directory: settings['data-dir'], endpoints: pdEndpoints(config) };
    const { node, source, expelled } = await openStorePart(server, place, opened);
    const address = await server.listen(opened);
    await node.registered;
    const status = await server.openStatus(source, opened);
    return {
      listeners: [
        { role: 'store', address },
        { role: 'status', address: status.address },
      ],
      greeting: `Store ${node.storeId} is ready on ${addressText(address)}`,
      settle: status.settle,
      expelled,
      close: async () => {
        await node.handOver();
        await opened.close();
      },
    };
  } catch (error) {
    await opened.close();
    throw error;
  }
}
