/** `shoal store`: runs one storage node of a cluster as a separate process. */

import { ConfigError, type Env, type Logger, type MemoryBudget, Metrics, Opened } from '../../base/index.ts';
import { GrpcServer, IdentityGuard } from '../../base/rpc/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import {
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
  INTERNAL_METHODS,
} from '../../tikv-lite/server/index.ts';
import { openSecurity } from '../certificates/cluster-security.ts';
import { checkExposure } from '../certificates/exposure.ts';
import { addressText, advertised, parseAddress, pdEndpoints, statusAddressOf } from '../cluster-options.ts';
import type { Config } from '../config.ts';
import { addMemberService } from '../members/member-service.ts';
import type { RunningRole } from '../run-role.ts';
import { splitLimitsOf } from '../schedule-options.ts';
import { HeatHistory } from '../status/history/heat-history.ts';
import { MetricHistory } from '../status/history/metric-history.ts';
import { LeaderChanges } from '../status/leader-changes.ts';
import { exportMetric } from '../status/metric-definitions.ts';
import { registerStoreMetrics } from '../status/store-metrics.ts';
import { openRoleStatus } from './role-status.ts';

function metricsOf({ store }: StoreNode, leaderChanges: LeaderChanges): Metrics {
  const metrics = new Metrics();
  metrics.collectProcessMetrics();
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

/**
 * Starts the store and resolves once it is registered with PD. A new store cannot open at all until PD is reachable.
 * Rejects if a step fails.
 */
export async function openStoreRole(env: Env, config: Config, log: Logger, memory: MemoryBudget): Promise<RunningRole> {
  const { store: settings } = config;
  const wanted = parseAddress(settings.addr);
  if (wanted.port === 0)
    throw new ConfigError('store.addr: the port cannot be 0, because the store registers this address with PD');
  const statusAddress = statusAddressOf(wanted, settings['status-port']);
  const isTikvOnly = settings['tikv-only'] === 'on';
  const opened = new Opened();
  try {
    const security = await openSecurity(env, config, log, opened);
    const tlsStatus = checkExposure({ hasTls: security !== undefined, verb: 'listens on', hosts: [wanted.host] }, log);
    const { clock, timers } = env;
    // A store that already knows its cluster id opens without PD, because its regions need their replicas even while PD
    // is down.
    const identity = await readStoreIdentity(env.disk, settings['data-dir']);
    const clusterId = identity && BigInt(identity.clusterId);
    const pd = opened.add(
      await GrpcPdClient.connect({ endpoints: pdEndpoints(config), clusterId, clock, timers, security, logger: log }),
      (it) => it.close(),
    );
    const transport = opened.add(new GrpcStoreTransport({ pd, clock, timers, security, logger: log }), (it) =>
      it.close(),
    );
    const deadlocks = opened.add(new GrpcDeadlockClient({ pd, clock, timers, security, logger: log }), (it) =>
      it.close(),
    );
    const leaderChecks = opened.add(new GrpcLeaderCheckClient({ pd, clock, timers, security, logger: log }), (it) =>
      it.close(),
    );
    let expel: (reason: string) => void = () => undefined;
    const expelled = new Promise<string>((resolve) => {
      expel = resolve;
    });
    const heat = new HeatHistory(clock);
    const leaderChanges = opened.add(new LeaderChanges(timers, log), (it) => it.close());
    const node = opened.add(
      await openStoreNode(env, {
        expelled: (reason) =>
          expel(`${reason.message}: the store was removed while it was offline, so its data is obsolete`),
        directory: settings['data-dir'],
        pd,
        transport,
        deadlocks,
        leaderChecks,
        address: advertised(settings['advertise-addr'], wanted),
        statusAddress,
        labels: Object.entries(settings.labels).map(([key, value]) => ({ key, value })),
        ...storeMemoryOptions(memory),
        shortcuts: settings.shortcuts === 'on',
        isTikvOnly,
        splitLimits: splitLimitsOf(config),
        regionHeartbeatSeconds: settings['pd-heartbeat-interval-s'],
        consistencyCheckSeconds: settings['consistency-check-interval-s'],
        onFlow: heat.record,
        observers: [leaderChanges],
        logger: log,
      }),
      (it) => it.close(),
    );
    measureStoreMemory(memory, node.store);
    const guard = new IdentityGuard({
      own: () => ({ clusterId: pd.clusterId, storeId: node.storeId }),
      isRequired: (path) => INTERNAL_METHODS.has(path) && node.store.features.has('cluster-id-headers'),
      clock,
      logger: log,
    });
    const server = opened.add(
      new GrpcServer({ security, guard, logger: log, isTikvOnly, directStreams: timers }),
      (it) => it.close(),
    );
    addTikvService(server, {
      store: node.store,
      kv: node.kv,
      safe: node.safe,
      security,
      pd,
      timers,
      clock,
      deadlocks: (request) => node.host.deadlocks?.handle(request),
      lockWaits: () => node.host.lockWaits,
      watchClients: (isAbandoned) => node.host.watchClients(isAbandoned),
      logger: log,
      tracer: env.tracer,
    });
    addChangeDataService(server, { feeds: node.servedFeeds, clusterId: pd.clusterId });
    const history = opened.add(new MetricHistory(env), (it) => it.close());
    addMemberService(server, () => ({
      type: 'tikv',
      instance: advertised(settings['advertise-addr'], wanted),
      statusAddress,
      config,
      memory,
      tables: ['store', 'limits', 'security', 'log'],
      topics: { metrics: (sinceMs) => history.report(sinceMs), heat: (sinceMs) => heat.since(sinceMs) },
    }));
    addDebugService(server, { node, pd, timers, address: advertised(settings['advertise-addr'], wanted) });
    const address = await server.listen(wanted);
    await node.registered;
    const metrics = metricsOf(node, leaderChanges);
    const status = await openRoleStatus(
      { opened, history, memory, disk: env.disk, host: wanted.host, settings, security, guard, tlsStatus },
      {
        role: 'Store',
        metrics,
        status: () => statusOf(node),
        health: async () => {
          if (node.store.failure !== undefined) throw node.store.failure;
        },
      },
    );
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
