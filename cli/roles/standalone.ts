/** The roles of a single server: one store with its PD, the binlog and the SQL layer, which call each other directly. */

import { LocalGcHold } from '../../backup/index.ts';
import { type Env, MemoryDisk, type Ts } from '../../base/index.ts';
import { finishLog, gcLimitOf, openBinlogNode } from '../../binlog/index.ts';
import { HeatHistory } from '../../dashboard/index.ts';
import {
  ChangeNotices,
  clusterViewOf,
  GARBAGE_COLLECTION,
  type GcOptions,
  localCompaction,
  MemoryEngine,
  measureStoreMemory,
  openStandaloneStore,
  openStorage,
  refuseForeignDirectory,
  type StandaloneStore,
} from '../../tikv-lite/index.ts';
import type { Assembly, Role } from '../assembly/assembly.ts';
import type { OpenedRole } from '../assembly/process.ts';
import type { Services } from '../assembly/services.ts';
import { lockDirectory } from '../cluster-options.ts';
import { scheduleOf, storeOptionsOf } from '../schedule-options.ts';
import { openSqlFrontEnd } from '../sql-front-end.ts';
import { registerBinlogMetrics } from '../status/binlog-metrics.ts';
import { registerHealthMetric } from '../status/health-metric.ts';
import { exportMetric } from '../status/metric-definitions.ts';
import { registerStoreMetrics } from '../status/store-metrics.ts';
import { SqlThreads } from '../threads/sql-threads.ts';
import { StandaloneSharing } from '../threads/standalone-sharing.ts';
import { planSqlThreads } from '../threads/thread-memory.ts';
import { ThreadPool } from '../threads/thread-pool.ts';

async function openStoreFiles(
  { process, description, opened }: Assembly,
  env: Env,
  heat: HeatHistory,
): ReturnType<typeof openStandaloneStore> {
  const { config } = process;
  const engine = config.server.memory ? new MemoryEngine() : undefined;
  if (config.store.shortcuts === 'off') engine?.disableShortcuts();
  const { host, 'sql-port': sqlPort, 'status-port': statusPort } = config.server;
  const { store: directory, pd: pdDirectory } = description.directories;
  await refuseForeignDirectory(env.disk, directory);
  await env.disk.makeDirectory(directory);
  opened.add(await lockDirectory(env.disk, pdDirectory), (lock) => lock.release());
  return opened.add(
    await openStandaloneStore(env, {
      directory,
      pdDirectory,
      address: `${host}:${sqlPort}`,
      statusAddress: `${host}:${statusPort}`,
      holdsUpgrade: config.server['hold-upgrade'],
      schedule: scheduleOf(config),
      ...storeOptionsOf(process),
      onFlow: heat.record,
      traffic: heat.traffic,
      ...(engine && { openEngine: async () => engine }),
    }),
  );
}

async function openOwnStorage(
  assembly: Assembly,
  standalone: StandaloneStore,
  neededByLog: () => Ts | undefined,
): Promise<Pick<Services['standaloneStore'], 'storage' | 'garbage' | 'threads'>> {
  const { process, description, opened } = assembly;
  const { clock, timers } = process.env;
  const { node, pd } = standalone;
  const threadPlan = planSqlThreads(description, process.memory);
  const threads =
    threadPlan && new ThreadPool(assembly, threadPlan, (peers) => new StandaloneSharing(assembly, standalone, peers));
  const notices = threads && opened.add(new ChangeNotices(pd, timers));
  const garbage = new LocalGcHold();
  const gc: GcOptions = {
    ...GARBAGE_COLLECTION,
    neededAfter: () => garbage.neededAfter(neededByLog()),
    advanceElsewhere: threads?.storage.reads.advance,
    localPd: pd,
  };
  const storage = opened.add(
    await openStorage({ host: node.host, oracle: pd, clock, timers, gc, notices, cleansUpAfterReply: true }),
  );
  return { storage, garbage, threads };
}

/** Rejects with StoreError or DiskError. */
async function openStore(assembly: Assembly): Promise<OpenedRole> {
  const { process, description, opened } = assembly;
  const { config, memory } = process;
  const { clock, disk } = process.env;
  if (config.server.memory) opened.add(description.directories.data, (temporary) => disk.remove(temporary));
  const env = config.server.memory ? { ...process.env, disk: new MemoryDisk() } : process.env;
  const heat = new HeatHistory(clock);
  const standalone = await openStoreFiles(assembly, env, heat);
  const { node, pd, feed, featureVersion } = standalone;
  const { store } = node;
  measureStoreMemory(memory, store);
  const hasLog = config.binlog.mode === 'on';
  const neededByLog = (): Ts | undefined => (hasLog ? gcLimitOf(assembly.find('standaloneBinlog')) : undefined);
  const { storage, garbage, threads } = await openOwnStorage(assembly, standalone, neededByLog);
  const cluster = { ...clusterViewOf(pd), compact: localCompaction(store) };
  assembly.provide('standaloneStore', { env, storage, cluster, feed, featureVersion, garbage, threads });
  assembly.status.add({
    role: 'Store',
    topics: { heat: (sinceMs) => heat.since(sinceMs) },
    exportMetricsTo: (metrics) => {
      exportMetric(metrics, 'shoal_txn_locks', () => node.host.lockCount);
      exportMetric(metrics, 'shoal_txn_waiting', () => node.host.concurrency.deadlocks.size);
      exportMetric(metrics, 'shoal_node_requests', () => threads?.storeRequests() ?? new Map());
      registerStoreMetrics(metrics, store);
      registerHealthMetric(metrics, () => cluster.ask({ kind: 'health' }));
    },
    health: async () => {
      if (store.failure !== undefined) throw store.failure;
    },
    status: () => ({ regions: store.statistics.regions }),
  });
  return {};
}

async function openBinlog(assembly: Assembly): Promise<OpenedRole> {
  const { process, description, opened } = assembly;
  const { env, storage, feed, featureVersion } = assembly.need('standaloneStore');
  const place = { env, logger: process.log, directory: description.directories.binlog, storage, feed, featureVersion };
  if (process.config.binlog.mode === 'on') assembly.provide('standaloneBinlog', await openBinlogNode(place, opened));
  else await finishLog(place);
  return {};
}

function openSql(assembly: Assembly): Promise<OpenedRole> {
  const { env, threads, ...store } = assembly.need('standaloneStore');
  const binlog = assembly.find('standaloneBinlog');
  return openSqlFrontEnd(
    assembly,
    {
      ...store,
      isShared: false,
      threads: threads?.peers,
      openDeployment: threads?.storage.deployment.open,
      binlog,
      certificateDisk: env.disk,
      registerMetrics: (metrics, timestamps) => {
        if (binlog !== undefined) registerBinlogMetrics(metrics, timestamps, binlog);
      },
    },
    threads && new SqlThreads(assembly, threads),
  );
}

export const standaloneStoreRole: Role = { open: openStore };
export const standaloneBinlogRole: Role = { open: openBinlog };
export const standaloneSqlRole: Role = { open: openSql };
