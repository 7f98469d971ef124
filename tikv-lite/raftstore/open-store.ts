/**
 * Opens or creates the data directory of a store. It contains:
 * - `STORE`: the store's identity and format version. This file is written last when a store is created.
 * - `LOCK`: the lock that keeps other processes from using the directory.
 * - `raft/`: the segment files of the Raft log.
 * - `kv/`: the files of the storage engine.
 */

import {
  assert,
  BASELINE_FEATURE_VERSION,
  type Disk,
  DiskError,
  defined,
  type Env,
  type KeyRange,
  type Logger,
  MIN_KEY,
  OwnLockError,
  type PeerId,
  type RegionId,
  reportIfBug,
  type StoreId,
  whyTooNew,
} from '../../base/index.ts';
import { outlastEarlierLeases, type Region } from '../../pd/index.ts';
import { CachedEngine } from '../cache/cached-engine.ts';
import type { KvEngine } from '../kv/kv-engine.ts';
import { openLevelEngine } from '../leveldb/level-engine.ts';
import { type StoredFiles, truncateFile } from '../leveldb/recovery/stored-files.ts';
import { cacheKeyInvalidatedBy } from '../mvcc/cached-versions.ts';
import { LOCK_FAMILY } from '../mvcc/keys.ts';
import { checkpointItems, type RegionCheckpoint } from './checkpoint.ts';
import { engineRangesOf } from './clear-data.ts';
import { readDivergedPeers } from './consistency/diverged-replicas.ts';
import { type InspectedFiles, inspectDirectory } from './inspect-directory.ts';
import { CACHE_WARMUP_PAIRS, DEFAULT_CACHE_BYTES, DEFAULT_SEGMENT_BYTES, MIN_SEGMENT_BYTES } from './limits.ts';
import type { LogItem } from './log/log-items.ts';
import type { RaftLog, RaftLogOptions } from './log/raft-log.ts';
import { openRaftLog } from './log/replay.ts';
import { applyStateWrite, decodeRegionState, INITIAL_INDEX, INITIAL_TERM, REGION_STATE_RANGE } from './region.ts';
import type { RegionObserver } from './region-kv.ts';
import { writeContents } from './snapshot/contents.ts';
import { type SnapshotPoint, StagingArea } from './snapshot/staging.ts';
import { isReserveFile, keepReserve } from './start-reserve.ts';
import { Store } from './store.ts';
import { damagedStore, StoreError } from './store-error.ts';
import type { TableTraffic } from './table-traffic.ts';
import { noTransport, type StoreTransport } from './transport.ts';

/**
 * 2: regions and applied indexes are in the log's checkpoints.
 * 3: `STORE` has a feature version. Releases that know no feature versions refuse this format.
 */
export const STORE_FORMAT_VERSION = 3;
const BASELINE_FORMATS = { format: STORE_FORMAT_VERSION, featureVersion: BASELINE_FEATURE_VERSION };

export interface StoreOptions {
  /** Created if it does not exist. */
  readonly directory: string;
  /** Memory for hot ranges of the data family; default 256 MB, filled as ranges are read. 0 turns the cache off. */
  readonly cacheBytes?: number | undefined;
  /** False turns off all caches and shortcuts (see tikv-lite/README.md). The default is true. */
  readonly shortcuts?: boolean | undefined;
  /** The engine's block cache; default 64 MB. */
  readonly blockCacheBytes?: number | undefined;
  /** The size of one memtable of the engine. */
  readonly writeBufferBytes?: number | undefined;
  /** Size of a log segment, at least 256 KB; default 16 MB. Three quarters of it bound a proposal, too. */
  readonly segmentBytes?: number | undefined;
  /** The limit on proposals in flight over all regions; beyond it, 'server-is-busy'. Default 100 MB. */
  readonly maxProposalBytes?: number | undefined;
  readonly observers?: readonly RegionObserver[];
  readonly traffic?: TableTraffic | undefined;
  readonly transport?: StoreTransport;
  readonly logger?: Logger | undefined;
  /** The engine to use instead of LevelDB below `directory`. */
  readonly openEngine?: (() => Promise<KvEngine>) | undefined;
  /** The raft log to use instead of `openRaftLog`'s. */
  readonly openLog?: ((options: RaftLogOptions) => Promise<RaftLog>) | undefined;
  /** What a new store begins with; by default store 1 with a region of its own over the whole key space. */
  readonly bootstrap?: Bootstrap;
  /** The result of `lockStoreDirectory`, if the caller has already called it. The store releases it. */
  readonly claimed?: LockedDirectory | undefined;
}

/** A data directory that is locked and verified, and has not been changed yet. */
export interface LockedDirectory {
  /** Undefined if no store was created in it yet. */
  readonly identity: StoredIdentity | undefined;
  /** Hands over what was read. It can be called once, so that the contents of the log are not retained. */
  take(): InspectedFiles & { readonly engine: KvEngine | undefined };
  /** Releases the lock, and closes an engine that was not taken. Further calls do nothing. */
  release(): Promise<void>;
}

/**
 * The initial identity of a store. All stores that bootstrap a cluster get the same first region; a later store gets
 * none.
 */
export interface Bootstrap {
  readonly clusterId: number;
  readonly storeId: StoreId;
  readonly region?: Region | undefined;
}

/** What a store's `STORE` file says. */
export interface StoredIdentity {
  readonly format: number;
  readonly clusterId: number;
  readonly storeId: StoreId;
  /** The active feature version that this store has learned. Format 2 has none. */
  readonly featureVersion?: number | undefined;
}

/** The newest versions of all keys: the family that is worth caching. */
const DATA_FAMILY: KeyRange = { start: 'd' as KeyRange['start'], end: 'e' as KeyRange['start'] };

const FIRST_STORE = 1 as StoreId;
const FIRST_REGION = 2 as RegionId;
const FIRST_PEER = 3 as PeerId;

/**
 * Opens the store, or makes one with a single region over the whole key space, and waits until its regions serve.
 * Rejects with StoreError ('locked', 'format-too-new', 'corrupt', 'mismatch') or DiskError; then nothing stays open.
 */
export async function openStore(env: Env, options: StoreOptions): Promise<Store> {
  const claimed = options.claimed ?? (await lockStoreDirectory(env, options));
  try {
    return await openLockedDirectory(env, options, claimed);
  } catch (error) {
    await claimed.release();
    throw error;
  }
}

/**
 * Locks the directory and proves that its files are complete. A caller that changes anything before it opens the store,
 * such as PD's files, calls this first. Rejects as `openStore`.
 */
export async function lockStoreDirectory(
  { disk, timers }: Pick<Env, 'disk' | 'timers'>,
  options: Pick<StoreOptions, 'directory' | 'segmentBytes' | 'openEngine'>,
): Promise<LockedDirectory> {
  const { directory, segmentBytes = DEFAULT_SEGMENT_BYTES } = options;
  await disk.makeDirectory(directory);
  const lock = await acquireDirectoryLock(disk, directory);
  let engine: KvEngine | undefined;
  let isReleased = false;
  const release = async (): Promise<void> => {
    if (isReleased) return;
    isReleased = true;
    await engine?.close();
    await lock.release();
  };
  try {
    const identity = await readStoreIdentity(disk, directory);
    engine = await options.openEngine?.();
    const inspected = { disk, timers, directory, segmentBytes, storeId: identity?.storeId, engine };
    let files: InspectedFiles | undefined = await inspectDirectory(inspected);
    const take: LockedDirectory['take'] = () => {
      const taken = { ...defined(files, 'a claimed directory is opened once'), engine };
      files = undefined;
      engine = undefined;
      return taken;
    };
    return { identity, take, release };
  } catch (error) {
    await release();
    throw error;
  }
}

/** Rejects with StoreError 'locked'. */
export async function acquireDirectoryLock(disk: Disk, directory: string): Promise<{ release(): Promise<void> }> {
  try {
    return await disk.lock(`${directory}/LOCK`);
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'ELOCKED') throw error;
    const state = error instanceof OwnLockError ? 'already in use in this process' : 'in use by another process';
    throw new StoreError('locked', `the data directory ${directory} is ${state} (${error.message})`);
  }
}

async function openLockedDirectory(env: Env, options: StoreOptions, claimed: LockedDirectory): Promise<Store> {
  const { directory, segmentBytes = DEFAULT_SEGMENT_BYTES, openLog = openRaftLog } = options;
  const { identity, release: releaseLock } = claimed;
  assert(segmentBytes >= MIN_SEGMENT_BYTES, `log segments of ${segmentBytes} bytes are too small`);
  // The engine first: its kernel lock also keeps out processes of other containers, before the log is touched.
  const { log: stored, levelFiles, engine: given } = claimed.take();
  const engine = await withCache(given ?? (await openLevelDb(env, options, levelFiles)), options);
  let log: RaftLog | undefined;
  try {
    log = await openLog({ disk: env.disk, directory: `${directory}/raft`, segmentBytes, stored });
    const { storeId, clusterId } = identity ?? (await bootstrap(env, options, log, engine));
    // Later formats are raised with the feature version, which a full disk may delay.
    if (identity?.format === 1) await writeIdentity(env.disk, directory, { ...identity, ...BASELINE_FORMATS });
    await outlastEarlierLeases(env, directory, options.transport?.failureDetector, options.logger);
    const staging = new StagingArea(env.disk, directory);
    const replicas = await finishSnapshotInstall(await loadReplicas(log, engine), staging, log, engine);
    const store = new Store({
      env,
      directory,
      storeId,
      clusterId,
      engine,
      log,
      staging,
      replicas,
      divergedPeers: await readDivergedPeers(engine),
      transport: options.transport ?? noTransport,
      observers: options.observers ?? [],
      traffic: options.traffic,
      logger: options.logger,
      maxProposalBytes: options.maxProposalBytes,
      releaseLock,
    });
    await store.untilServing();
    return store;
  } catch (error) {
    await log?.close();
    await engine.close();
    throw error;
  }
}

async function withCache(engine: KvEngine, options: StoreOptions): Promise<KvEngine> {
  const { cacheBytes = DEFAULT_CACHE_BYTES } = options;
  if (cacheBytes === 0 || options.shortcuts === false) return engine;
  const cached = new CachedEngine(engine, {
    cachedRange: DATA_FAMILY,
    quotaBytes: cacheBytes,
    rewrittenBy: cacheKeyInvalidatedBy,
  });
  await cached.scan(DATA_FAMILY, CACHE_WARMUP_PAIRS, false);
  return cached;
}

/**
 * LevelDB recovers its WAL into SSTables, which needs as much space again. On a full disk the WAL is emptied instead,
 * because the Raft log has all unflushed writes and replays them.
 */
async function openLevelDb(env: Env, options: StoreOptions, files: StoredFiles | undefined): Promise<KvEngine> {
  const { clock, disk, timers } = env;
  const directory = `${options.directory}/kv`;
  const { blockCacheBytes, writeBufferBytes } = options;
  const onDamage = (problem: string): void => options.logger?.fatal(problem);
  const onWarning = (message: string): void => options.logger?.warn(message);
  const transientPrefix = options.shortcuts === false ? undefined : LOCK_FAMILY;
  const engineOptions = {
    transientPrefix,
    host: env.host,
    directory,
    clock,
    timers,
    disk,
    onDamage,
    onWarning,
    blockCacheBytes,
    writeBufferBytes,
  };
  const engine = await openLevelEngine({ ...engineOptions, verifiedFiles: files }).catch(async (error: unknown) => {
    if (!(error instanceof DiskError) || error.code !== 'ENOSPC') throw error;
    options.logger?.warn(
      { reason: error.message },
      'the disk is full: discarding the LevelDB WAL and replaying the raft log from the last flush',
    );
    for (const name of await disk.list(directory)) {
      // The empty file stays, because a missing WAL is the sign of a MANIFEST that has lost its end.
      if (name.endsWith('.log')) await truncateFile(disk, `${directory}/${name}`, 0);
      else if (isReserveFile(name)) await disk.remove(`${directory}/${name}`);
    }
    return openLevelEngine(engineOptions);
  });
  await keepReserve(env, directory).catch((error: unknown) => {
    options.logger?.warn(
      { err: error },
      'failed to reserve emergency disk space; the store may not restart if its disk fills up',
    );
  });
  return engine;
}

/** Undefined where no store was made yet. Rejects with StoreError 'format-too-new' or 'corrupt'. */
export async function readStoreIdentity(disk: Disk, directory: string): Promise<StoredIdentity | undefined> {
  const path = `${directory}/STORE`;
  const contents = await disk.readFile(path);
  if (contents === undefined) return undefined;
  let identity: StoredIdentity | null = null;
  try {
    identity = JSON.parse(Buffer.from(contents).toString()) as StoredIdentity;
  } catch (error) {
    reportIfBug(error);
  }
  if (identity !== null && identity.format > STORE_FORMAT_VERSION) {
    throw new StoreError(
      'format-too-new',
      `${directory} was written in format ${identity.format} by a newer version; this one reads up to ${STORE_FORMAT_VERSION}`,
    );
  }
  if (identity === null || ![identity.format, identity.clusterId, identity.storeId].every(Number.isInteger))
    throw damagedStore(`${path} cannot be read as the identity of a store`);
  const tooNew = whyTooNew(path, identity.featureVersion);
  if (tooNew !== undefined) throw new StoreError('format-too-new', tooNew);
  return identity;
}

/** Records the active feature version in the directory of an open store. Rejects with DiskError. */
export async function recordFeatureVersion(disk: Disk, directory: string, featureVersion: number): Promise<void> {
  const identity = await readStoreIdentity(disk, directory);
  if (identity === undefined) throw new DiskError('ENOENT', `${directory}/STORE is missing`);
  await writeIdentity(disk, directory, { ...identity, format: STORE_FORMAT_VERSION, featureVersion });
}

/** Makes the first region, if any. `STORE` comes last, so that a crash on the way starts over. */
async function bootstrap(env: Env, options: StoreOptions, log: RaftLog, engine: KvEngine): Promise<StoredIdentity> {
  const { directory } = options;
  const { clusterId, storeId, region } = options.bootstrap ?? singleStoreBootstrap(env);
  if (region === undefined) await log.write(checkpointItems([]));
  else await makeRegion(region, storeId, log, engine);
  const identity: StoredIdentity = { ...BASELINE_FORMATS, clusterId, storeId };
  await writeIdentity(env.disk, directory, identity);
  return identity;
}

async function writeIdentity(disk: Disk, directory: string, identity: StoredIdentity): Promise<void> {
  await disk.replaceFile(`${directory}/STORE`, Buffer.from(`${JSON.stringify(identity)}\n`));
}

/** The log of a region at its beginning, and the store's first checkpoint. */
async function makeRegion(region: Region, storeId: StoreId, log: RaftLog, engine: KvEngine): Promise<void> {
  const { regionId } = region;
  const own = region.peers.find((peer) => peer.storeId === storeId);
  assert(own !== undefined, `the first region has a replica on store ${storeId}`);
  const initial = { index: INITIAL_INDEX, term: INITIAL_TERM };
  await engine.write([applyStateWrite(regionId, initial)], { sync: true });
  await engine.flush();
  const start: LogItem[] = [
    { kind: 'purge', regionId },
    { kind: 'truncated', regionId, ...initial },
    { kind: 'hard-state', regionId, hardState: { term: INITIAL_TERM, vote: 0, commit: INITIAL_INDEX } },
  ];
  const replica: RegionCheckpoint = { state: 'normal', region, peerId: own.peerId, ...initial };
  await log.write([...start, ...checkpointItems([replica])]);
}

/** Returns the first region of a store that was created without PD. */
export function singleReplicaRegion(storeId: StoreId): Region {
  return {
    regionId: FIRST_REGION,
    range: { start: MIN_KEY },
    epoch: { confVer: 1, version: 1 },
    peers: [{ peerId: FIRST_PEER, storeId, role: 'voter' }],
  };
}

function singleStoreBootstrap(env: Env): Bootstrap {
  const region = singleReplicaRegion(FIRST_STORE);
  return { clusterId: 1 + env.random.below(2 ** 47), storeId: FIRST_STORE, region };
}

/** Returns the replicas of the newest checkpoint. */
async function loadReplicas(log: RaftLog, engine: KvEngine): Promise<readonly RegionCheckpoint[]> {
  if (log.checkpoint === undefined) await log.write(checkpointItems(await replicasOfFormat1(log, engine)));
  return [...(log.checkpoint?.values() ?? [])];
}

/** Applies the snapshots that the log says were being applied, and clears the staging area. */
async function finishSnapshotInstall(
  replicas: readonly RegionCheckpoint[],
  staging: StagingArea,
  log: RaftLog,
  engine: KvEngine,
): Promise<readonly RegionCheckpoint[]> {
  const applying = replicas.filter(({ state }) => state === 'applying');
  if (applying.length > 0) {
    await staging.clear(applying.map(snapshotPointOf));
    for (const replica of applying) {
      const { region, index, term } = replica;
      for (const range of engineRangesOf(region.range)) await engine.destroyRange(range);
      await writeContents(engine, staging, snapshotPointOf(replica), () => true);
      await engine.write([applyStateWrite(region.regionId, { index, term })], { sync: false });
    }
    await engine.flush();
    await log.write(checkpointItems(replicas.map((replica) => withSnapshotInstalled(replica))));
  }
  await staging.clear([]);
  return replicas.map((replica) => withSnapshotInstalled(replica));
}

function snapshotPointOf({ region, index, term }: RegionCheckpoint): SnapshotPoint {
  return { regionId: region.regionId, index, term };
}

function withSnapshotInstalled(replica: RegionCheckpoint): RegionCheckpoint {
  if (replica.state !== 'applying') return replica;
  return { ...replica, state: 'normal', installedVersion: replica.region.epoch.version };
}

/** Stores of format 1 kept their regions in the engine and replayed from the point where the log was truncated. */
async function replicasOfFormat1(log: RaftLog, engine: KvEngine): Promise<RegionCheckpoint[]> {
  const replicas: RegionCheckpoint[] = [];
  for (const { value } of await engine.scan(REGION_STATE_RANGE, Number.MAX_SAFE_INTEGER, false)) {
    const { region, peerId } = decodeRegionState(value);
    const { truncatedIndex, truncatedTerm } = log.region(region.regionId);
    replicas.push({ state: 'normal', region, peerId, index: truncatedIndex, term: truncatedTerm });
  }
  return replicas;
}
