/**
 * Point-in-time recovery: feeds the backed-up binlog to the applier that replication uses, starting at the position of the
 * snapshot backup.
 */

import { type KvPair, withResource } from '../base/index.ts';
import { SourceDecoder } from '../binlog/index.ts';
import { quoteString } from '../parser/index.ts';
import {
  ApplyFailure,
  addPolicies,
  applyLog,
  type BinlogToApply,
  type CatalogDatabase,
  changeDefinitions,
  openInternalSession,
  type ResultRow,
  restoreSettings,
  resultOf,
  resumeEvents,
  type SqlLayer,
  suspendEvents,
} from '../sql/index.ts';
import { LogCursor, type LogToReplay } from './log-cursor.ts';
import { BackupError } from './target.ts';
import { timeText } from './time-text.ts';

/** Adds the GTIDs of the backup to gtid_purged, so that this server and its replicas treat them as executed. */
export async function adoptGtids({ sessions }: SqlLayer, gtids: string): Promise<void> {
  const statement = `SET GLOBAL gtid_purged = ${quoteString(`+${gtids}`)}`;
  await withResource(openInternalSession(sessions), (session) => resultOf(session, statement));
}

export type ReplayOptions = Pick<BinlogToApply, 'filter' | 'dividesTransactions' | 'checkInterrupted' | 'warn'> & {
  /** The schema in which the events begin, with the source's ids. By default, it is the server's. */
  readonly databases?: readonly CatalogDatabase[];
};

/** Throws BackupError on failure. The transactions before the failure remain applied. */
export async function replayLog(sql: SqlLayer, log: LogToReplay, options: ReplayOptions): Promise<void> {
  const session = openInternalSession(sql.sessions);
  const run = (statement: string): Promise<readonly ResultRow[]> => resultOf(session, statement);
  const resting = await suspendEvents(sql.catalog);
  const [before] = await run('SELECT @@GLOBAL.event_scheduler AS scheduler');
  await run('SET GLOBAL event_scheduler = OFF');
  try {
    const { storage } = sql.catalog;
    const changesUntil = (ms: number): readonly KvPair[] =>
      log.settings.flatMap(({ atMs, changes }) => (atMs <= ms ? changes : []));
    const undo = await addPolicies(storage, changesUntil(Number.POSITIVE_INFINITY));
    const untilMs = await applyBackedUpLog(sql, log, options);
    await changeDefinitions(storage, [...undo, ...changesUntil(untilMs)]);
    const settings = log.settings.findLast(({ atMs }) => atMs <= untilMs);
    if (settings !== undefined) await restoreSettings(storage, settings.pairs);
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
  const decoder = new SourceDecoder(options.databases ?? [...catalog.snapshot().databases.values()]);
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
  const { forkedAtMs = Number.POSITIVE_INFINITY } = log.to;
  if (cursor.reachedMs > forkedAtMs)
    options.warn?.(
      `the transactions after ${timeText(forkedAtMs)} are from a history that an unsafe recovery abandoned`,
    );
  return cursor.reachedMs;
}
