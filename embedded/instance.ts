/**
 * A running embedded database: storage, timestamp oracle and SQL layer in this process, with the data in memory or in a
 * directory. `LocalBackend` wraps it, and replaces it with a new one at a reset.
 */

import { join } from 'node:path';
import {
  createLogger,
  type Env,
  type MemoryBudget,
  type PairStore,
  pause,
  type Random,
  ResourceStack,
  randomHex,
  realEnv,
  runtime,
  SeededRandom,
  TemporaryFiles,
  type Ts,
  type ValueOrPromise,
  version,
  withTimeout,
} from '../base/index.ts';
import {
  type BinlogNode,
  endLog,
  gcLimitOf,
  hasLog,
  openBinlogNode,
  SessionDecoder,
  SourceDecoder,
} from '../binlog/index.ts';
import { type TimestampOracle, untilClockReaches } from '../pd/index.ts';
import {
  type HttpEndpoint,
  MySqlServer,
  openSql,
  type ReusableSession,
  type SessionFactory,
  type SqlLayer,
} from '../sql/index.ts';
import {
  type ChangeFeed,
  type ClusterView,
  clusterViewOf,
  copyInMemory,
  GARBAGE_COLLECTION,
  type GcOptions,
  type LocalStorage,
  localCompaction,
  type MemoryEngine,
  MemoryStore,
  measureStoreMemory,
  openStandaloneStore,
  openStorage,
  type RegionHost,
  readTimestampFloorMs,
  storeMemoryOptions,
} from '../tikv-lite/index.ts';
import type { ShoalOptions } from './api.ts';
import { embeddedEnv, unfakedTimers } from './environment.ts';
import type { Faults } from './faults.ts';
import { embeddedBudget } from './memory.ts';
import { ReadWatches } from './read-watches.ts';
import { withSeededUuids } from './seeded-uuids.ts';
import { wrapSessions } from './session-wrapper.ts';
import { withInjectedDelay } from './slow-disk.ts';
import { bundledWorkerLauncher } from './worker-threads.ts';

export interface InstanceOptions extends Omit<ShoalOptions, 'dataDir'> {
  /** A data directory or an in-memory engine. The instance modifies it. */
  readonly place: string | MemoryEngine;
  /** The browser's storage, from which an in-memory engine was loaded. */
  readonly durable?: PairStore;
  readonly timeZone: string;
  readonly faults: Faults;
}

export interface Instance {
  readonly sql: SqlLayer;
  /** The factory of all sessions, so that all clients are counted and disconnected together. */
  readonly sessions: SessionFactory<ReusableSession>;
  readonly server: MySqlServer;
  /** The open connections that bypass `server`. They are closed with the instance. */
  readonly connections: Set<{ close(): Promise<void> }>;
  /** The handlers of `db.fetch`, one for each tab that uses it. They are closed with the instance. */
  readonly httpEndpoints: Map<string, HttpEndpoint>;
  readonly readWatches: ReadWatches;
  /** These are called after each statement of any client. */
  readonly statementListeners: Set<() => void>;
  readonly storage: LocalStorage;
  readonly feed: ChangeFeed;
  /** Returns an in-memory copy of the current contents. */
  copy(): ValueOrPromise<MemoryEngine>;
  close(): Promise<void>;
}

/** The storage below the SQL layer. */
interface StorageBackend {
  readonly featureVersion?: number;
  readonly host: RegionHost;
  readonly oracle: TimestampOracle;
  readonly localPd?: GcOptions['localPd'];
  readonly cluster: ClusterView;
  readonly feed: ChangeFeed;
  copy(): ValueOrPromise<MemoryEngine>;
}

const CONNECT_TIMEOUT_MS = 10_000;
/** Opening waits this long for the first round of garbage collection, which then continues in the background. */
const FIRST_COLLECTION_WAIT_MS = 250;
const MAX_CONNECTIONS = 10_000;
/** A placeholder address. The store does not listen on a port. */
const ADDRESS = '127.0.0.1:0';
/** The value of `datadir` for an in-memory database. */
const IN_MEMORY_DATADIR = 'shoal-data';

export async function openInstance(options: InstanceOptions): Promise<Instance> {
  const opened = new ResourceStack();
  try {
    return await open(options, opened);
  } catch (error) {
    await opened.close();
    throw error;
  }
}

/** The script of the worker thread for columnar replicas. */
const COLUMNAR_WORKER_SCRIPT = 'helper.js';

/** A browser's spill files are in memory, outside the JavaScript heap. */
const SPILL_QUOTA_BYTES = runtime === 'browser' ? 1 << 30 : Number.MAX_SAFE_INTEGER;

export function uniqueTempDirectory(random: Random): string {
  return join(realEnv.host.temporaryDirectory, `shoal-${randomHex(random, 8)}`);
}

async function storeInMemory(
  env: Env,
  engine: MemoryEngine,
  options: InstanceOptions,
  opened: ResourceStack,
): Promise<StorageBackend> {
  const { clock, timers } = env;
  await untilClockReaches(env, readTimestampFloorMs(engine));
  const { faults, shortcuts, durable } = options;
  const delay = (): Promise<void> | undefined =>
    faults.diskDelayMs > 0 ? pause(unfakedTimers, faults.diskDelayMs) : undefined;
  const store = opened.add(new MemoryStore({ engine, clock, timers, delay, shortcuts, durable }));
  const { host, oracle, cluster, feed } = store;
  return { host, oracle, cluster, feed, copy: () => store.copy() };
}

async function openDiskBackend(
  env: Env,
  directory: string,
  { shortcuts, holdUpgrade }: InstanceOptions,
  memory: MemoryBudget,
  opened: ResourceStack,
): Promise<StorageBackend> {
  const lone = opened.add(
    await openStandaloneStore(env, {
      directory,
      pdDirectory: join(directory, 'pd'),
      address: ADDRESS,
      holdsUpgrade: holdUpgrade,
      shortcuts,
      ...storeMemoryOptions(memory),
    }),
  );
  const { node, pd, feed, featureVersion } = lone;
  measureStoreMemory(memory, node.store);
  return {
    host: node.host,
    oracle: pd,
    localPd: pd,
    cluster: { ...clusterViewOf(pd), compact: localCompaction(node.store) },
    feed,
    featureVersion,
    copy: () => copyInMemory(lone),
  };
}

/**
 * Returns a copy with the binlog marked as switched off. The binlog belongs to the data directory: a copy does not
 * write it, and data restored from a copy is not in it.
 */
async function copyWithBinlogDisabled({ clock, timers }: Env, engine: MemoryEngine): Promise<MemoryEngine> {
  const store = new MemoryStore({ engine, clock, timers });
  const { host, oracle } = store;
  const storage = await openStorage({ host, oracle, clock, timers });
  await endLog(storage);
  const copy = store.copy();
  await storage.close();
  await store.close();
  return copy;
}

async function open(options: InstanceOptions, opened: ResourceStack): Promise<Instance> {
  const { place, timeZone, now, seed, faults } = options;
  const random = seed === undefined ? undefined : new SeededRandom(seed);
  const memory = embeddedBudget(options.memoryBudgetMb, typeof place === 'string' ? 'disk' : 'memory');
  const env = embeddedEnv({ disk: withInjectedDelay(realEnv.disk, faults), host: memory.host, now, random });
  // The first condition lets the browser build leave out Raft, LevelDB and the binlog.
  const isStored = runtime !== 'browser' && typeof place === 'string';
  const { host, oracle, localPd, cluster, feed, featureVersion, copy } = isStored
    ? await openDiskBackend(env.storage, place, options, memory, opened)
    : await storeInMemory(env.storage, place as MemoryEngine, options, opened);
  const { clock, timers } = env.storage;
  let binlog: BinlogNode | undefined;
  // Hold GC back until it is known whether there is a binlog that needs the history.
  let mayHaveLog = isStored;
  const neededAfter = (): Ts | undefined => (mayHaveLog ? gcLimitOf(binlog) : undefined);
  const storage = opened.add(
    await openStorage({ host, oracle, clock, timers, gc: { ...GARBAGE_COLLECTION, neededAfter, localPd } }),
  );
  // Continue the binlog of a server that uses this directory, so that its consumers miss nothing.
  if (isStored && (await hasLog(storage))) {
    const logger = createLogger({ level: 'error' });
    binlog = await openBinlogNode(
      { env: env.storage, logger, directory: place, storage, feed, featureVersion },
      opened,
    );
  } else mayHaveLog = false;
  const aside = uniqueTempDirectory(realEnv.random);
  const sql = opened.add(
    await openSql({
      env: seed === undefined || now !== undefined ? env.sql : await withSeededUuids(env.sql, storage),
      storage,
      isShared: false,
      featureVersion,
      binlog,
      cluster,
      openDecoder: () => new SessionDecoder(),
      openSourceDecoder: () => new SourceDecoder(),
      version,
      mysqlVersion: options.mysqlVersion,
      systemTimeZone: timeZone,
      variables: { port: 0, datadir: `${isStored ? place : IN_MEMORY_DATADIR}/`, max_connections: MAX_CONNECTIONS },
      // Large statements spill to the real disk, even if the data is in memory.
      temporaryFiles: new TemporaryFiles(realEnv.disk, { directory: aside, quotaBytes: SPILL_QUOTA_BYTES }),
      memoryBudget: memory,
      columnar:
        runtime === 'browser'
          ? undefined
          : {
              feed,
              processes: bundledWorkerLauncher,
              script: COLUMNAR_WORKER_SCRIPT,
              heapMegabytes: memory.plan.columnarHeapMb,
              copiesMegabytes: memory.plan.parts.columnarData,
              temporaryDirectory: aside,
              directory: isStored ? join(place, 'columnar') : undefined,
              isInMemory: !isStored,
            },
    }),
  );
  // A page may keep the database open for only a moment.
  if (options.durable !== undefined)
    await withTimeout(timers, FIRST_COLLECTION_WAIT_MS, storage.garbage.runEarlyRound());
  const statementListeners = new Set<() => void>();
  const sessions = wrapSessions(
    sql.sessions,
    options.faults,
    (connectionId) => server.dropConnection(connectionId),
    () => {
      for (const listener of statementListeners) listener();
    },
    options.durable,
  );
  const server: MySqlServer = new MySqlServer(env.sql, sessions, {
    host: '127.0.0.1',
    port: 0,
    version: sql.context.version,
    maxConnections: MAX_CONNECTIONS,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
  });
  opened.add(server, async (it) => {
    await it.close();
    // In-process clients see the end of their streams within this turn, so that pools drop them before the next query.
    await new Promise<void>((resolve) => timers.nextTurn(resolve));
  });
  const connections: Instance['connections'] = new Set();
  const httpEndpoints: Instance['httpEndpoints'] = new Map();
  // All statements are interrupted before any lock is released, so that no waiting statement goes on to commit.
  opened.add({
    close: async () => void (await Promise.all([...connections, ...httpEndpoints.values()].map((it) => it.close()))),
  });
  return {
    connections,
    httpEndpoints,
    readWatches: new ReadWatches({ catalog: sql.catalog, storage, feed, statementListeners }),
    statementListeners,
    sql,
    sessions,
    server,
    storage,
    feed,
    copy: async () => (binlog === undefined ? copy() : copyWithBinlogDisabled(env.storage, await copy())),
    close: () => opened.close(),
  };
}
