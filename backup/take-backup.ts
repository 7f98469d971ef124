/**
 * Takes a snapshot backup: a consistent copy of the whole key space, or of the keys of some databases or tables, at one
 * timestamp.
 *
 * An interrupted backup is resumed by the next one, with the same timestamp and without rewriting finished files, as
 * long as that snapshot has not been garbage collected. An incremental backup then adds the commits since that timestamp.
 */

import { type Clock, type KeyRange, MIN_KEY, physicalMsOf, type Random, type Timers, type Ts } from '../base/index.ts';
import { MAX_SKEW_MS, PdError } from '../pd/index.ts';
import {
  type BinaryLog,
  binlogBeginTs,
  binlogStartKey,
  copiedRanges,
  decodeBinlogStart,
  endUnloggedPeriod,
  rangesOfObjects,
  type SqlLayer,
} from '../sql/index.ts';
import { type ClusterView, type Storage, TransactionError } from '../tikv-lite/index.ts';
import { DataFiles } from './data-files.ts';
import { historyOf, readHistory, type TargetHistory } from './history.ts';
import {
  type BackupDataFile,
  type BackupLogPosition,
  type BackupPlan,
  encodeRecord,
  folderOf,
  type Manifest,
  manifestName,
  planName,
  readRecord,
  SNAPSHOT_FORMAT,
} from './layout.ts';
import { planRanges, rangesWithin } from './plan.ts';
import { isSameScope, type Scope, scopeText } from './scope.ts';
import { BackupError, type BackupTarget, ignoreBackupError, type TargetLock } from './target.ts';
import type { JobControl } from './worker-pool.ts';

/** Prevents garbage collection of the versions that a snapshot reads. */
export interface GcHold {
  /**
   * Starts or renews the hold. Rejects if the snapshot may already be collected. In a cluster the hold expires after an
   * hour without renewal.
   */
  hold(ts: Ts): Promise<void>;
  /** Ends the hold after the backup has completed. */
  release(): Promise<void>;
  /** Called when the backup was interrupted and may be resumed soon. */
  abandon(): void;
}

export interface BackupSource {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly sql: SqlLayer;
  /** Replaces `MAX_FILE_BYTES`. */
  readonly maxFileBytes?: number | undefined;
  readonly storage: Storage;
  readonly cluster: ClusterView;
  readonly binlog: BinaryLog | undefined;
  readonly garbage: GcHold;
  /** @@server_uuid of the cluster. */
  readonly serverUuid: string;
  readonly version: string;
  readonly systemTimeZone?: string | undefined;
  /** See `Manifest.restoredFrom`. */
  readonly restoredFrom?: string | undefined;
}

export interface SnapshotBackupOptions extends JobControl {
  /** The caller holds it. */
  readonly lock: Pick<TargetLock, 'confirm'>;
  readonly scope?: Scope;
  /** Requests an incremental backup, based on the newest backup taken at or before this time. */
  readonly sinceMs?: number | undefined;
  readonly maxBytesPerSecond: number;
  /** zlib's level, or 0 for no compression. */
  readonly compressionLevel: number;
}

export interface BackupJob extends BackupSource, SnapshotBackupOptions {
  readonly target: BackupTarget;
  /** The base of an incremental backup. */
  readonly base: Manifest | undefined;
}

/** Returns a backup whose snapshot follows the call. `addedBytes` includes a resumed backup on which it builds. */
export async function takeBackup(
  source: BackupSource,
  target: BackupTarget,
  options: SnapshotBackupOptions,
): Promise<Manifest & { readonly addedBytes: number }> {
  try {
    const history = await readHistory(target);
    const base = findBaseBackup(historyOf(history, source.serverUuid).backups, options);
    let job: BackupJob = { ...source, ...options, target, base };
    const plan = await resumablePlan(job, history);
    let resumedBytes = 0;
    if (plan !== undefined) {
      const resumed = await writeBackup(
        { ...job, progress: (bytes, share) => options.progress(bytes, share / 2) },
        plan,
      );
      resumedBytes = resumed.bytes;
      job = {
        ...job,
        base: resumed,
        progress: (bytes, share) => options.progress(resumedBytes + bytes, (1 + share) / 2),
      };
    }
    const manifest = await writeBackup(job, await newPlan(job));
    await source.garbage.release();
    return { ...manifest, addedBytes: resumedBytes + manifest.bytes };
  } catch (error) {
    source.garbage.abandon();
    throw error;
  }
}

async function writeBackup(job: BackupJob, plan: BackupPlan): Promise<Manifest> {
  const { ranges, ...rest } = plan;
  const dataFiles = new DataFiles(job, plan, await keyRangesToBackUp(job.storage, BigInt(plan.ts) as Ts, plan.scope));
  const files = await dataFiles.write();
  const sum = (of: (file: BackupDataFile) => number): number => files.reduce((total, file) => total + of(file), 0);
  const manifest: Manifest = {
    ...rest,
    version: job.version,
    systemTimeZone: job.systemTimeZone,
    restoredFrom: job.restoredFrom,
    bytes: sum(({ bytes }) => bytes),
    pairs: sum(({ pairs }) => pairs),
    files,
    ...(job.base !== undefined && { needs: dataFiles.referencedBackupFolders }),
  };
  // A process that has taken over the lock may have deleted these files, or those of the base.
  await job.lock.confirm();
  await job.target.put(manifestName(folderOf(plan)), encodeRecord(manifest));
  return manifest;
}

/**
 * Returns the base for an incremental backup, which has the same scope. If no such backup is old enough, the new one is
 * a full backup.
 */
function findBaseBackup(backups: readonly Manifest[], { sinceMs, scope }: SnapshotBackupOptions): Manifest | undefined {
  if (sinceMs === undefined) return undefined;
  return backups.findLast((copy) => copy.timeMs <= sinceMs && isSameScope(copy.scope, scope));
}

/** Returns the key ranges that a backup at `ts` contains, in key order. */
async function keyRangesToBackUp(storage: Storage, ts: Ts, scope: Scope): Promise<readonly KeyRange[]> {
  if (scope === undefined) return copiedRanges({ start: MIN_KEY });
  const ranges = await rangesOfObjects(storage.snapshot(ts), scope);
  if (ranges === undefined) throw new BackupError(`${scopeText(scope)} was dropped or renamed as the backup began`);
  return ranges;
}

async function newPlan(job: BackupJob): Promise<BackupPlan> {
  const { clock, storage, cluster, binlog, garbage, serverUuid, target, base, scope } = job;
  const ts = await storage.currentTs();
  const clockSkewMs = physicalMsOf(ts) - clock.nowMs();
  await garbage.hold(ts);
  const contents = await keyRangesToBackUp(storage, ts, scope);
  const regions = await cluster.regions({ start: MIN_KEY });
  const plan: BackupPlan = {
    format: SNAPSHOT_FORMAT,
    serverUuid,
    ts: String(ts),
    timeMs: physicalMsOf(ts),
    ...(clockSkewMs > MAX_SKEW_MS && { clockSkewMs }),
    log: binlog && (await logPositionAt(storage, binlog, ts)),
    base: base?.ts,
    scope,
    ranges: planRanges(regions.filter(({ keys }) => rangesWithin(keys, contents).length > 0)),
  };
  await target.put(planName(folderOf(plan)), encodeRecord(plan));
  return plan;
}

async function logPositionAt(storage: Storage, binlog: BinaryLog, ts: Ts): Promise<BackupLogPosition | undefined> {
  const { file, position, executed } = await binlog.status(ts);
  await endUnloggedPeriod(storage);
  // The record of a forked binlog is committed some time after that binlog begins.
  const latest = await storage.getLatest(binlogStartKey);
  const isInLatest = latest !== undefined && binlogBeginTs(decodeBinlogStart(latest)) <= ts;
  const start = isInLatest ? latest : await storage.snapshot(ts).get(binlogStartKey);
  if (file === '' || start === undefined) return undefined;
  return { start: decodeBinlogStart(start).after, file, position, gtids: executed.toString() };
}

/** Returns the plan of the newest interrupted backup that can be resumed, and deletes the other incomplete backups. */
async function resumablePlan(job: BackupJob, { servers, unfinished }: TargetHistory): Promise<BackupPlan | undefined> {
  const { target, base, scope } = job;
  let found: BackupPlan | undefined;
  // A backup that has lost its manifest may still hold blocks of later ones.
  const needed = new Set(servers.flatMap(({ backups }) => backups.flatMap(({ needs = [] }) => needs)));
  const newestMs =
    historyOf({ servers }, job.serverUuid).backups.findLast((backup) => isSameScope(backup.scope, scope))?.timeMs ?? 0;
  for (const folder of unfinished.filter((each) => !needed.has(each)).reverse()) {
    const isWanted = found === undefined && folder.startsWith(folderOf({ ts: '', base: base?.ts, scope }));
    const plan = isWanted ? await readRecord<BackupPlan>(target, planName(folder)).catch(ignoreBackupError) : undefined;
    const isOurs =
      plan?.format === SNAPSHOT_FORMAT &&
      plan.serverUuid === job.serverUuid &&
      plan.base === base?.ts &&
      isSameScope(plan.scope, scope);
    if (isOurs && plan.timeMs >= newestMs && (await isSnapshotReadable(job, BigInt(plan.ts) as Ts))) found = plan;
    else {
      // A process that has taken over the lock may have completed this backup since it was listed.
      await job.lock.confirm();
      await target.remove(folder);
    }
  }
  return found;
}

/** Returns whether the snapshot at `ts` is still readable, and protects it from garbage collection if so. */
async function isSnapshotReadable({ storage, garbage }: BackupSource, ts: Ts): Promise<boolean> {
  try {
    await garbage.hold(ts);
    await storage.snapshot(ts).get(binlogStartKey);
    return true;
  } catch (error) {
    const isGone = error instanceof TransactionError && error.kind === 'snapshot-too-old';
    if (isGone || (error instanceof PdError && error.kind !== 'unavailable')) return false;
    throw error;
  }
}
