/**
 * Point-in-time recovery: feeds the backed-up binlog to the applier that replication uses, starting at the position of the
 * snapshot backup.
 */

import { withResource } from '../base/index.ts';
import { MAGIC, SourceDecoder } from '../binlog/index.ts';
import { GtidSet, parseGtid } from '../engine/index.ts';
import { quoteString } from '../parser/index.ts';
import {
  ApplyFailure,
  applyLog,
  type BinlogToApply,
  openInternalSession,
  type RestoreOptions,
  type ResultRow,
  restoreSettings,
  resultOf,
  resumeEvents,
  type SqlLayer,
  suspendEvents,
  whyTimeIsUnreliable,
} from '../sql/index.ts';
import { type BackupLogPosition, type Manifest, manifestsIn } from './layout.ts';
import { LogCursor, type LogToReplay, type RestorePoint } from './log-cursor.ts';
import { filesBetween, gtidsBefore } from './log-events.ts';
import { covers, type Scope, scopeText } from './scope.ts';
import { logFolder, readSettings, readUploadProgress, type UploadProgress } from './shipped-log.ts';
import { BackupError, type BackupTarget } from './target.ts';

export function timeText(ms: number): string {
  return new Date(ms).toISOString().replace('T', ' ').replace('Z', ' UTC');
}

/**
 * Returns the newest backup that contains `wanted` and is not later than the recovery point. Throws BackupError if there
 * is none.
 */
export async function chooseBackup(
  target: BackupTarget,
  { until, backupMs }: RestoreOptions,
  wanted: Scope,
): Promise<Manifest> {
  const complete = await manifestsIn(target);
  if (complete.length === 0) {
    const remedy = 'run BACKUP on the source cluster again';
    throw new BackupError(`no backup in ${target.url} was completed: ${remedy}`);
  }
  const all = complete.filter(({ scope }) => covers(scope, wanted));
  if (all.length === 0) {
    const missing = wanted === undefined ? 'all databases' : scopeText(wanted);
    const newest = scopeText(complete.at(-1)?.scope ?? []);
    throw new BackupError(`${target.url} has no backup of ${missing}: the newest one is for RESTORE ${newest}`);
  }
  const manifest = all.findLast(
    (copy) => isBeforeRestorePoint(copy, until) && copy.timeMs <= (backupMs ?? copy.timeMs),
  );
  if (manifest !== undefined) return manifest;
  throw new BackupError(
    `the oldest backup in ${target.url} was taken at ${timeText(all[0]?.timeMs ?? 0)}, which is after the requested restore point: choose a later point`,
  );
}

function isBeforeRestorePoint({ timeMs, log }: Manifest, until: RestorePoint | undefined): boolean {
  if (until === undefined || until === 'end') return true;
  if ('timeMs' in until) return timeMs <= until.timeMs;
  const gtid = parseGtid(until.gtid);
  return gtid === undefined || GtidSet.parse(log?.gtids ?? '')?.has(gtid.source, gtid.number) !== true;
}

/** Adds the GTIDs of the backup to gtid_purged, so that this server and its replicas treat them as executed. */
export async function adoptGtids({ sessions }: SqlLayer, gtids: string): Promise<void> {
  const statement = `SET GLOBAL gtid_purged = ${quoteString(`+${gtids}`)}`;
  await withResource(openInternalSession(sessions), (session) => resultOf(session, statement));
}

/** Returns the part of the binlog to replay. Throws BackupError if the binlog does not reach the recovery point. */
export async function binlogToReplay(
  target: BackupTarget,
  { log, timeMs, systemTimeZone }: Manifest,
  until: RestorePoint,
): Promise<LogToReplay> {
  const to = log && (await readUploadProgress(target, log.start));
  if (log === undefined || to === undefined || isUploadBeforePosition(to, log)) {
    const remedy = 'BACKUP LOGS TO has to run before the backup';
    throw new BackupError(
      `${target.url} has no binary log that continues from the backup taken at ${timeText(timeMs)}: ${remedy}`,
    );
  }
  if (to.forkedAtMs !== undefined && (until === 'end' || ('timeMs' in until && until.timeMs > to.reachedMs)))
    throw new BackupError(
      `an unsafe recovery forked the history at ${timeText(to.forkedAtMs)}, and the new history has no backup before this point. The abandoned one can be restored to a time up to ${timeText(to.reachedMs)}`,
    );
  if (typeof until === 'object' && 'timeMs' in until && until.isTso !== true) {
    const reason = whyTimeIsUnreliable(to.skewedPeriods ?? [], until.timeMs);
    if (reason !== undefined) throw new BackupError(`${reason}: restore to a TSO, to a GTID, or to 'end'`);
  }
  if (typeof until === 'object' && 'timeMs' in until && until.timeMs > to.reachedMs)
    throw new BackupError(
      `the binary log in ${target.url} ends at ${timeText(to.reachedMs)}: choose an earlier time, or 'end'`,
    );
  return { from: await uploadedBinlogPosition(target, log, to), to, target, until, systemTimeZone };
}

/**
 * Returns the position from which to replay. If no transaction follows `place` in its file, the start of a later file
 * is equivalent, and the upload may have begun there. Throws BackupError if transactions are missing.
 */
async function uploadedBinlogPosition(
  target: BackupTarget,
  place: BackupLogPosition,
  to: UploadProgress,
): Promise<BackupLogPosition> {
  const folder = logFolder(place.start);
  const names = new Set(await target.list(folder));
  const file = filesBetween(place.file, to.file).find((name) => names.has(name));
  if (file === place.file) return place;
  if (file !== undefined && (await gtidsBefore(target, `${folder}/${file}`)) === place.gtids)
    return { ...place, file, position: MAGIC.length };
  throw new BackupError(`${target.url}/${folder}/${place.file} is missing: use another backup`);
}

function isUploadBeforePosition(to: UploadProgress, { file, position }: BackupLogPosition): boolean {
  return to.file < file || (to.file === file && to.position < position);
}

export type ReplayOptions = Pick<BinlogToApply, 'filter' | 'dividesTransactions' | 'checkInterrupted' | 'warn'>;

/** Throws BackupError on failure. The transactions before the failure remain applied. */
export async function replayLog(sql: SqlLayer, log: LogToReplay, options: ReplayOptions): Promise<void> {
  const session = openInternalSession(sql.sessions);
  const run = (statement: string): Promise<readonly ResultRow[]> => resultOf(session, statement);
  const resting = await suspendEvents(sql.catalog);
  const [before] = await run('SELECT @@GLOBAL.event_scheduler AS scheduler');
  await run('SET GLOBAL event_scheduler = OFF');
  try {
    const untilMs = await applyBackedUpLog(sql, log, options);
    const { all } = await readSettings(log.target, log.from.start);
    const settings = all.findLast(({ atMs }) => atMs <= untilMs);
    if (settings !== undefined) await restoreSettings(sql.catalog.storage, settings.pairs);
    await sql.reload();
  } finally {
    await run(`SET GLOBAL event_scheduler = ${String(before?.['scheduler'] ?? 'ON')}`);
    await session.close();
    await resumeEvents(sql.catalog, resting);
  }
}

/** Applies the events up to the recovery point, and returns the point in time that was reached. Throws BackupError. */
export async function applyBackedUpLog(
  { catalog, context, sessions }: SqlLayer,
  log: LogToReplay,
  options: ReplayOptions,
): Promise<number> {
  const cursor = new LogCursor(log);
  const decoder = new SourceDecoder([...catalog.snapshot().databases.values()]);
  const systemTimeZone = log.systemTimeZone === context.systemTimeZone.name ? undefined : log.systemTimeZone;
  decoder.defaults = { product: 'shoal', systemTimeZone };
  try {
    await applyLog(context, sessions, { ...options, decoder, events: cursor.events() });
  } catch (error) {
    if (!(error instanceof ApplyFailure)) throw error;
    const place = error.gtid === undefined ? '' : ` in transaction ${error.gtid}`;
    const outcome = options.filter === undefined ? 'All earlier transactions were restored' : 'Nothing was restored';
    throw new BackupError(`the binary log in ${log.target.url}${place}: ${error.description}. ${outcome}`);
  }
  if (cursor.missingGtid !== undefined)
    throw new BackupError(
      `the binary log in ${log.target.url} does not contain ${cursor.missingGtid}; the whole log was restored`,
    );
  const { forkedAtMs = Number.POSITIVE_INFINITY } = log.to;
  if (cursor.reachedMs > forkedAtMs)
    options.warn?.(
      `the transactions after ${timeText(forkedAtMs)} are from a history that an unsafe recovery abandoned`,
    );
  return cursor.reachedMs;
}
