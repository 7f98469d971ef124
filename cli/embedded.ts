/** The single-process server of `shoal start`: one store, PD, the binlog and the SQL layer. */

import { join } from 'node:path';
import { LocalGcHold } from '../backup/index.ts';
import { type Env, type Logger, type MemoryBudget, MemoryDisk, type Metrics, Opened } from '../base/index.ts';
import { HeatHistory } from '../dashboard/index.ts';
import {
  type ChangeFeed,
  type ClusterView,
  clusterViewOf,
  GARBAGE_COLLECTION,
  type GcOptions,
  type LocalStorage,
  localCompaction,
  MemoryEngine,
  measureStoreMemory,
  openLoneStore,
  openStorage,
  refuseForeignDirectory,
  type Store,
  storeMemoryOptions,
} from '../tikv-lite/index.ts';
import { BinlogGcLink, openBinlog, registerBinlogMetrics } from './binlog.ts';
import { lockDirectory } from './cluster-options.ts';
import type { Config } from './config.ts';
import type { RunningRole } from './run-role.ts';
import { scheduleOf, splitLimitsOf } from './schedule-options.ts';
import { openSqlFrontEnd } from './sql-front-end.ts';
import { registerHealthMetric } from './status/health-metric.ts';
import { exportMetric } from './status/metric-definitions.ts';
import { registerStoreMetrics } from './status/store-metrics.ts';

function registerMetrics(metrics: Metrics, store: Store, storage: LocalStorage): void {
  exportMetric(metrics, 'shoal_txn_locks', () => storage.state.locks);
  exportMetric(metrics, 'shoal_txn_waiting', () => storage.state.waiting);
  exportMetric(metrics, 'shoal_node_requests', () => new Map());
  registerStoreMetrics(metrics, store);
}

interface StorageRoles {
  readonly store: Store;
  readonly storage: LocalStorage;
  readonly cluster: ClusterView;
  readonly feed: ChangeFeed;
  readonly heat: HeatHistory;
  readonly featureVersion: number;
}

async function openStorageRoles(
  env: Env,
  config: Config,
  log: Logger,
  opened: Opened,
  {
    binlog,
    garbage,
    memory,
  }: { readonly binlog: BinlogGcLink; readonly garbage: LocalGcHold; readonly memory: MemoryBudget },
): Promise<StorageRoles> {
  const engine = config.server.memory ? new MemoryEngine() : undefined;
  const shortcuts = config.store.shortcuts === 'on';
  if (!shortcuts) engine?.disableShortcuts();
  const { clock, disk, timers } = env;
  const { host: address, 'data-dir': directory, 'sql-port': sqlPort, 'status-port': statusPort } = config.server;
  const pdDirectory = join(directory, 'pd');
  await refuseForeignDirectory(disk, directory);
  await disk.makeDirectory(directory);
  opened.add(await lockDirectory(disk, pdDirectory), (lock) => lock.release());
  const heat = new HeatHistory(clock);
  const { node, pd, feed, featureVersion } = opened.add(
    await openLoneStore(env, {
      directory,
      pdDirectory,
      address: `${address}:${sqlPort}`,
      statusAddress: `${address}:${statusPort}`,
      holdsUpgrade: config.server['hold-upgrade'],
      schedule: scheduleOf(config),
      splitLimits: splitLimitsOf(config),
      ...storeMemoryOptions(memory),
      shortcuts,
      regionHeartbeatSeconds: config.store['pd-heartbeat-interval-s'],
      onFlow: heat.record,
      logger: log,
      ...(engine && { openEngine: async () => engine }),
    }),
    (it) => it.close(),
  );
  measureStoreMemory(memory, node.store);
  const gc: GcOptions = {
    ...GARBAGE_COLLECTION,
    neededAfter: () => garbage.neededAfter(binlog.neededAfter()),
    recordSafePoint: (safePoint) => pd.advanceTxnSafePoint(safePoint),
  };
  const storage = opened.add(await openStorage({ host: node.host, oracle: pd, clock, timers, gc }), (it) => it.close());
  const cluster = { ...clusterViewOf(pd), compact: localCompaction(node.store) };
  return { store: node.store, storage, cluster, feed, heat, featureVersion };
}

/** Replaces the data directory with a temporary one, which holds spill files and is removed at shutdown. */
function inMemory({ disk, host, random }: Env, config: Config, opened: Opened): Config {
  const name = `shoal-${Buffer.from(random.bytes(8)).toString('hex')}`;
  const directory = opened.add(join(host.temporaryDirectory, name), (it) => disk.remove(it));
  return { ...config, server: { ...config.server, 'data-dir': directory } };
}

/**
 * Opens the store, PD, the SQL layer and its listeners. On failure (StoreError, DiskError or a listen error), closes
 * whatever was already opened and rejects.
 */
export async function openEmbeddedCluster(
  env: Env,
  given: Config,
  log: Logger,
  memory: MemoryBudget,
): Promise<RunningRole> {
  const opened = new Opened();
  try {
    const config = given.server.memory ? inMemory(env, given, opened) : given;
    const stored = config.server.memory ? { ...env, disk: new MemoryDisk() } : env;
    const binlog = new BinlogGcLink(config);
    const garbage = new LocalGcHold();
    const { store, storage, cluster, feed, heat, featureVersion } = await openStorageRoles(
      stored,
      config,
      log,
      opened,
      { binlog, garbage, memory },
    );
    binlog.node = await openBinlog(stored, config, log, opened, { storage, feed, featureVersion });
    return await openSqlFrontEnd(env, config, log, opened, {
      storage,
      memory,
      isShared: false,
      featureVersion,
      garbage,
      binlog: binlog.node,
      feed,
      copiesDirectory: config.server.memory ? undefined : join(config.server['data-dir'], 'columnar'),
      cluster,
      certificateDisk: stored.disk,
      topics: { heat: (sinceMs) => heat.since(sinceMs) },
      registerMetrics: (metrics, timestamps) => {
        registerMetrics(metrics, store, storage);
        registerHealthMetric(metrics, () => cluster.ask({ kind: 'health' }));
        if (binlog.node !== undefined) registerBinlogMetrics(metrics, timestamps, binlog.node);
      },
      checkHealth: () => {
        if (store.failure !== undefined) throw store.failure;
      },
      status: () => ({ regions: store.statistics.regions }),
    });
  } catch (error) {
    await opened.close();
    throw error;
  }
}
