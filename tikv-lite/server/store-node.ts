/**
 * Assembles a cluster store: its identity, its replicas, the transaction layer and the PD worker. A real process and
 * the simulator use the same code, with different transports and PD clients.
 *
 * At startup, a new store gets its identity from PD. The store then opens and replays its log, registers, and reports
 * its regions. A restarting store does not wait for PD, because its replicas are needed even while PD is down. At
 * shutdown, leadership is transferred first, so that clients need not wait for elections.
 */

import {
  BASELINE_FEATURE_VERSION,
  defined,
  type Env,
  type Logger,
  MIN_KEY,
  NEWEST_FEATURE_VERSION,
  type PeerId,
  pause,
  reportIfBug,
  type StoreId,
  type Timers,
  type Ts,
} from '../../base/index.ts';
import { type PdClient, type StoreDescriptor, withFeatureVersion } from '../../pd/index.ts';
import { RegionFeeds } from '../feed/region-feeds.ts';
import { PeriodicChecks } from '../raftstore/consistency/periodic-checks.ts';
import {
  type Bootstrap,
  lockStoreDirectory,
  openStore,
  type StoredIdentity,
  type StoreOptions,
} from '../raftstore/open-store.ts';
import type { RegionKv, RegionObserver } from '../raftstore/region-kv.ts';
import { SplitChecker, type SplitLimits } from '../raftstore/split-checker.ts';
import type { Store } from '../raftstore/store.ts';
import { StoreError } from '../raftstore/store-error.ts';
import type { TableTraffic } from '../raftstore/table-traffic.ts';
import { noTransport, type StoreTransport } from '../raftstore/transport.ts';
import { ActivityMeter } from '../txn/activity-meter.ts';
import type { DeadlockClient } from '../txn/deadlock-service.ts';
import { GcWorker } from '../txn/gc-worker.ts';
import type { KvService, OwnStore } from '../txn/kv-service.ts';
import type { LeaderCheckClient } from '../txn/leader-check.ts';
import type { LockTable } from '../txn/lock-table.ts';
import { type ClusterDeadlocks, RegionHost } from '../txn/region-host.ts';
import { ResolvedTsWorker } from '../txn/resolved-ts-worker.ts';
import { SafeTimestamps } from '../txn/safe-timestamps.ts';
import { StoreKvService } from '../txn/store-kv-service.ts';
import { WriteQuota } from '../txn/write-quota.ts';
import { DiskUsage } from './disk-usage.ts';
import { HealthMonitor } from './health-monitor.ts';
import { finishJoin, joinCluster } from './join-cluster.ts';
import { PdWorker, type StoreUsage } from './pd-worker.ts';
import { refuseRetiredCluster } from './retired-cluster.ts';
import { StoreFeatures } from './store-features.ts';
import type { FlowListener } from './store-flow.ts';
import type { TxnCommands } from './txn-commands.ts';

/** Replaces what clients see of a store. Tests use it to stand in for TiKV. */
export interface StoreAdapter {
  /** Is reported instead of the store's version and feature version. */
  readonly build: Pick<StoreDescriptor, 'version' | 'tikvBuild'>;
  kv(service: KvService, freeDiskBytes: () => number): KvService;
  feeds(feeds: RegionFeeds, timers: Timers, store: () => Store): RegionObserver & StoreNode['servedFeeds'];
  commands(commands: TxnCommands, kv: KvService, logger: Logger | undefined): TxnCommands;
}

export interface StoreNodeOptions extends Omit<StoreOptions, 'bootstrap'> {
  /** PD is lost, and this process rebuilds it from the open store. */
  readonly rebuildsPd?: boolean | undefined;
  /** Must not be shared with another store, because commands for its regions arrive through it. */
  readonly pd: PdClient;
  readonly transport: StoreTransport;
  /** The advertised host:port. */
  readonly address: string;
  /** host:port of its status port; '' when it has none. */
  readonly statusAddress?: string | undefined;
  readonly labels?: StoreDescriptor['labels'] | undefined;
  readonly adapter?: StoreAdapter | undefined;
  /** The memory for recent changes, from which change feeds resume without a scan. */
  readonly recentBytes?: number | undefined;
  /** When regions are split; by default as in TiKV. */
  readonly splitLimits?: Partial<SplitLimits> | undefined;
  /** The interval of region heartbeats to PD. The default is one minute. */
  readonly regionHeartbeatSeconds?: number | undefined;
  /** The time in which the store compares the replicas of all regions that it leads. The default, 0, means never. */
  readonly consistencyCheckSeconds?: number | undefined;
  readonly onFlow?: FlowListener | undefined;
  /** Counts the reads and writes of each table and index. */
  readonly traffic?: TableTraffic | undefined;
  /** The client for the deadlock detector. Without it, only deadlocks within this store are detected immediately. */
  readonly deadlocks?: DeadlockClient | undefined;
  /** The client that sends safe timestamps to other stores. Without it, their replicas cannot serve stale reads. */
  readonly leaderChecks?: LeaderCheckClient | undefined;
  /** The interval at which safe timestamps are sent. The default is one second. */
  readonly resolvedTsIntervalMs?: number | undefined;
  /** Called when PD has removed this store and its replicas from the cluster. The store must shut down. */
  readonly expelled?: ((reason: Error) => void) | undefined;
  /** For tests of the lock table. */
  readonly lockTable?: (() => LockTable) | undefined;
}

/** The TiKV version that the store reports to clients and PD. */
const TIKV_VERSION = '8.5.0';
/** How long a closing store waits for others to take its regions over. */
const LEADER_TRANSFER_TIMEOUT_MS = 3000;
const LEADER_TRANSFER_POLL_MS = 50;

export interface StoreNode {
  readonly storeId: StoreId;
  readonly store: Store;
  readonly host: RegionHost;
  readonly kv: KvService;
  /** The service for a gateway in the same process. */
  readonly own: OwnStore;
  readonly worker: PdWorker;
  readonly features: StoreFeatures;
  /** The safe timestamps of its replicas, for stale reads. */
  readonly safe: SafeTimestamps;
  /** The latest GC safe point received since startup. */
  readonly gcSafePoint: Ts;
  /** The change feeds of the regions that it leads. */
  readonly feeds: RegionFeeds;
  /** The feeds that subscribers connect to, which an adapter may replace. */
  readonly servedFeeds: Pick<RegionFeeds, 'connect' | 'close'>;
  /**
   * Resolves when PD knows the store and its address. Rejects with DiskError, or with PdError if PD refuses the store. The
   * store must then stop.
   */
  readonly registered: Promise<void>;
  /** Transfers the leadership of its regions to other stores, within a time limit. */
  handOver(): Promise<void>;
  /** Flushes and closes the files. Call `handOver` first, while the network is still up. */
  close(): Promise<void>;
}

/**
 * Opens the store and starts to register it. A new store, and one from before 0.19.0, waits until PD responds. Rejects
 * with StoreError ('locked', 'mismatch' if it belongs to another cluster, …), DiskError, PdError or ConfigError.
 */
export async function openStoreNode(env: Env, options: StoreNodeOptions): Promise<StoreNode> {
  const claimed = options.claimed ?? (await lockStoreDirectory(env, options));
  try {
    const hasOtherPd = options.transport !== noTransport && options.rebuildsPd !== true;
    if (hasOtherPd && (claimed.identity?.featureVersion ?? 0) < BASELINE_FEATURE_VERSION)
      await refuseRetiredCluster({ ...options, timers: env.timers });
    const bootstrap = await resolveStoreIdentity(env, options, claimed.identity);
    return await assembleStoreNode(env, { ...options, claimed }, bootstrap);
  } catch (error) {
    await claimed.release();
    throw error;
  }
}

async function assembleStoreNode(env: Env, options: StoreNodeOptions, bootstrap: Bootstrap): Promise<StoreNode> {
  const { pd, logger } = options;
  const { storeId } = bootstrap;
  const features = new StoreFeatures(env, options, options.claimed?.identity?.featureVersion);
  let store: Store | undefined;
  const { splitLimits = {}, lockTable, shortcuts } = options;
  const deadlocks = clusterDeadlockOptions(storeId, options);
  const host = new RegionHost({ timers: env.timers, clock: env.clock, oracle: pd, deadlocks, lockTable, shortcuts });
  const checker = new SplitChecker({ timers: env.timers, limits: splitLimits, logger });
  const activity = options.transport === noTransport ? undefined : new ActivityMeter(env.clock, env.host);
  const diskUsage = new DiskUsage(env, options.directory);
  const worker = new PdWorker({
    ...options,
    activity,
    clock: env.clock,
    timers: env.timers,
    descriptor: { ...storeDescriptorOf(env, options), storeId },
    figures: () => usageOf(diskUsage, store),
    findSplitKeys: (region) => checker.findMiddle(region),
    expelled: (reason) => {
      if ((store?.regions.length ?? 0) > 0) options.expelled?.(reason);
    },
  });
  const feeds = new RegionFeeds({ host, oracle: pd, timers: env.timers, recentBytes: options.recentBytes });
  const adaptedFeeds = options.adapter?.feeds(feeds, env.timers, () => defined(store, 'the store is open'));
  const observers = [host, feeds, ...(adaptedFeeds ? [adaptedFeeds] : []), worker, ...(options.observers ?? [])];
  store = await openStore(env, { ...options, bootstrap, observers });
  const safe = new SafeTimestamps();
  const collector = new GcWorker({ host, pd, timers: env.timers, logger });
  const service = new StoreKvService(store, host, new WriteQuota(), safe, () => collector.safePoint, activity);
  const { loop } = store;
  const kv = options.adapter?.kv(service, () => loop.freeDiskBytes) ?? service;
  const { leaderChecks: client, resolvedTsIntervalMs: intervalMs } = options;
  const { timers } = env;
  const proved = (): void => feeds.onLeadershipConfirmed();
  const resolved =
    client &&
    new ResolvedTsWorker({ storeId, store, host, safe, oracle: pd, client, timers, intervalMs, logger, proved });
  feeds.start(store, resolved && { safe, prove: (regionIds) => resolved.confirmLeadership(regionIds) });
  const monitor = options.transport === noTransport ? undefined : new HealthMonitor({ store, pd, timers });
  const checkIntervalMs = 1000 * (options.consistencyCheckSeconds ?? 0);
  const periodicChecks =
    checkIntervalMs > 0 ? new PeriodicChecks({ env, store, intervalMs: checkIntervalMs }) : undefined;
  const registered = finishJoin(env.disk, options.directory).then(async () => {
    await worker.start(store);
    checker.start(store, worker);
    await features.start();
  });
  registered.catch(reportIfBug);
  const servedFeeds = adaptedFeeds ?? feeds;
  return {
    storeId,
    store,
    host,
    kv,
    own: service,
    safe,
    feeds,
    servedFeeds,
    worker,
    features,
    registered,
    get gcSafePoint() {
      return collector.safePoint;
    },
    async handOver() {
      checker.close();
      worker.close();
      await transferLeaders(env, store);
    },
    async close() {
      for (const part of [collector, resolved, monitor, periodicChecks, servedFeeds, feeds, checker, worker, host])
        part?.close();
      await features.close();
      await checker.untilIdle();
      await store.close();
    },
  };
}

function clusterDeadlockOptions(storeId: StoreId, { deadlocks, pd }: StoreNodeOptions): ClusterDeadlocks | undefined {
  if (deadlocks === undefined) return undefined;
  return { storeId, client: deadlocks, findDetector: async () => (await pd.getRegion(MIN_KEY))?.leader?.storeId };
}

/** Returns the identity that the directory holds, or joins the cluster as a new store. */
async function resolveStoreIdentity(
  env: Env,
  options: StoreNodeOptions,
  known: StoredIdentity | undefined,
): Promise<Bootstrap> {
  const { directory, pd, logger } = options;
  if (known === undefined) {
    const store = storeDescriptorOf(env, options);
    return joinCluster({ disk: env.disk, timers: env.timers, directory, pd, store, logger });
  }
  if (BigInt(known.clusterId) !== pd.clusterId) {
    throw new StoreError(
      'mismatch',
      `${directory} belongs to cluster ${known.clusterId}, but PD belongs to cluster ${pd.clusterId}`,
    );
  }
  return known;
}

/** Returns the store metadata that is sent to PD. */
export function storeDescriptorOf(
  { clock }: Pick<Env, 'clock'>,
  options: Pick<StoreNodeOptions, 'address' | 'statusAddress' | 'labels' | 'adapter'>,
  featureVersion = NEWEST_FEATURE_VERSION,
): Omit<StoreDescriptor, 'storeId'> {
  return {
    address: options.address,
    statusAddress: options.statusAddress ?? '',
    state: 'up',
    ...(options.adapter?.build ?? { version: withFeatureVersion(TIKV_VERSION, featureVersion) }),
    labels: options.labels ?? [],
    startedAtMs: clock.nowMs(),
    lastHeartbeatMs: 0,
  };
}

async function usageOf(disk: DiskUsage, store: Store | undefined): Promise<StoreUsage> {
  const { availableBytes, capacityBytes } = await disk.current();
  const usedBytes = store?.statistics.logBytes ?? 0;
  return {
    capacityBytes: capacityBytes ?? availableBytes + usedBytes,
    availableBytes,
    usedBytes,
    sendingSnapshots: 0,
    receivingSnapshots: 0,
    isBusy: (store?.flow.pressure.level ?? 0) > 0,
    slowScore: store?.flow.takeSlowScore() ?? 1,
  };
}

/** A region whose transfer fails holds an election later. */
async function transferLeaders({ clock, timers }: Env, store: Store): Promise<void> {
  const endMs = clock.monotonicMs() + LEADER_TRANSFER_TIMEOUT_MS;
  for (let attempt = 0; ; attempt++) {
    const led = store.regions.filter(({ isLeader }) => isLeader);
    const movable = led.flatMap((region) => {
      const successor = leaderTransferTarget(region, attempt);
      return successor === undefined ? [] : [{ admin: region, successor }];
    });
    if (movable.length === 0 || clock.monotonicMs() > endMs) return;
    await Promise.all(
      movable.map(async ({ admin, successor }) => admin.leadership.transfer(successor).catch(reportIfBug)),
    );
    await pause(timers, LEADER_TRANSFER_POLL_MS);
  }
}

/** Picks another voter, a different one at each attempt. Raft brings it up to date before the transfer. */
function leaderTransferTarget({ region, peer }: RegionKv, attempt: number): PeerId | undefined {
  const others = region.peers.filter(({ peerId, role }) => role === 'voter' && peerId !== peer.peerId);
  return others[attempt % others.length]?.peerId;
}
