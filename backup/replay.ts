/**
 * Point-in-time recovery: replays the backed-up binlog as SQL statements on a restored cluster, starting at the
 * position of the snapshot backup.
 */

import { gtidText, LogStatements, MAGIC, type ReadGtid } from '../binlog/index.ts';
import { GtidSet, SqlError } from '../engine/index.ts';
import {
  type ClientSession,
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
import { type LogPlace, type Manifest, manifestsIn } from './layout.ts';
import { eventsOf, filesBetween, gtidsBefore } from './log-events.ts';
import { logFolder, readSettings, readShipped, type ShippedTo } from './shipped-log.ts';
import { BackupError, type BackupTarget } from './target.ts';

export type Moment = NonNullable<RestoreOptions['until']>;

/** The offset of the length field in an event header. */
const LENGTH_AT = 9;

function timeText(ms: number): string {
  return new Date(ms).toISOString().replace('T', ' ').replace('Z', ' UTC');
}

/** Returns the newest backup that is not later than the recovery point. Throws BackupError if there is none. */
export async function copyFor(target: BackupTarget, until: Moment | undefined): Promise<Manifest> {
  const all = await manifestsIn(target);
  if (all.length === 0) {
    const remedy = 'run BACKUP on the source cluster again';
    throw new BackupError(`no backup in ${target.url} was completed: ${remedy}`);
  }
  const manifest = all.findLast((copy) => isBefore(copy, until));
  if (manifest !== undefined) return manifest;
  throw new BackupError(
    `the oldest backup in ${target.url} was taken at ${timeText(all[0]?.timeMs ?? 0)}, which is after the requested restore point: choose a later point`,
  );
}

function isBefore({ timeMs, log }: Manifest, until: Moment | undefined): boolean {
  if (until === undefined || until === 'end') return true;
  if ('timeMs' in until) return timeMs <= until.timeMs;
  const [source = '', number = '0'] = until.gtid.toLowerCase().split(':');
  return GtidSet.parse(log?.gtids ?? '')?.has(source, BigInt(number)) !== true;
}

/** Adds the GTIDs of the backup to gtid_purged, so that this server and its replicas treat them as executed. */
export async function adoptGtids({ sessions }: SqlLayer, gtids: string): Promise<void> {
  const session = openInternalSession(sessions);
  try {
    await resultOf(session, `SET GLOBAL gtid_purged = '+${gtids}'`);
  } finally {
    await session.close();
  }
}

/** Returns the part of the binlog to replay. Throws BackupError if the binlog does not reach the recovery point. */
export async function logAfter(
  target: BackupTarget,
  { log, timeMs }: Manifest,
  until: Moment,
): Promise<{ readonly from: LogPlace; readonly to: ShippedTo }> {
  const to = log && (await readShipped(target, log.start));
  if (log === undefined || to === undefined || isBehind(to, log)) {
    const remedy = 'BACKUP LOGS TO has to run before the backup';
    throw new BackupError(
      `${target.url} has no binary log that continues from the backup taken at ${timeText(timeMs)}: ${remedy}`,
    );
  }
  if (typeof until === 'object' && 'timeMs' in until && until.isTso !== true) {
    const reason = whyTimeIsUnreliable(to.skewedPeriods ?? [], until.timeMs);
    if (reason !== undefined) throw new BackupError(`${reason}: restore to a TSO, to a GTID, or to 'end'`);
  }
  if (typeof until === 'object' && 'timeMs' in until && until.timeMs > to.reachedMs)
    throw new BackupError(
      `the binary log in ${target.url} ends at ${timeText(to.reachedMs)}: choose an earlier time, or 'end'`,
    );
  return { from: await shippedPlace(target, log, to), to };
}

/**
 * Returns the position from which to replay. If no transaction follows `place` in its file, the start of a later file
 * is equivalent, and the upload may have begun there. Throws BackupError if transactions are missing.
 */
async function shippedPlace(target: BackupTarget, place: LogPlace, to: ShippedTo): Promise<LogPlace> {
  const folder = logFolder(place.start);
  const names = new Set(await target.list(folder));
  const file = filesBetween(place.file, to.file).find((name) => names.has(name));
  if (file === place.file) return place;
  if (file !== undefined && (await gtidsBefore(target, `${folder}/${file}`)) === place.gtids)
    return { ...place, file, position: MAGIC.length };
  throw new BackupError(`${target.url}/${folder}/${place.file} is missing: use another backup`);
}

function isBehind(to: ShippedTo, { file, position }: LogPlace): boolean {
  return to.file < file || (to.file === file && to.position < position);
}

export interface LogToReplay {
  readonly target: BackupTarget;
  readonly from: LogPlace;
  readonly to: ShippedTo;
  readonly until: Moment;
}

/** Throws BackupError on failure. The transactions before the failure remain applied. */
export async function replayLog(sql: SqlLayer, log: LogToReplay, checkInterrupted: () => void): Promise<void> {
  const session = openInternalSession(sql.sessions);
  const run = (statement: string): Promise<readonly ResultRow[]> => resultOf(session, statement);
  const resting = await suspendEvents(sql.catalog);
  const [before] = await run('SELECT @@GLOBAL.event_scheduler AS scheduler');
  await run('SET GLOBAL event_scheduler = OFF');
  try {
    const replay = new Replay(session, log, checkInterrupted);
    await replay.run();
    const { all } = await readSettings(log.target, log.from.start);
    const untilMs = replay.reachedMs;
    const settings = all.findLast(({ atMs }) => atMs <= untilMs);
    if (settings !== undefined) await restoreSettings(sql.catalog.storage, settings.pairs);
    await sql.reload();
  } finally {
    await run(`SET GLOBAL event_scheduler = ${String(before?.['scheduler'] ?? 'ON')}`);
    await session.close();
    await resumeEvents(sql.catalog, resting);
  }
}

/** Executes binlog events as statements up to the recovery point. */
class Replay {
  readonly #session: ClientSession;
  readonly #log: LogToReplay;
  readonly #checkInterrupted: () => void;
  readonly #statements = new LogStatements();
  #current: ReadGtid | undefined;
  #isOver = false;

  constructor(session: ClientSession, log: LogToReplay, checkInterrupted: () => void) {
    this.#session = session;
    this.#log = log;
    this.#checkInterrupted = checkInterrupted;
  }

  /** The point in time to which the cluster has been restored. */
  get reachedMs(): number {
    const { until, to } = this.#log;
    if (until === 'end') return to.reachedMs;
    return 'timeMs' in until ? until.timeMs : (this.#current?.committedMicros ?? 0) / 1000;
  }

  async run(): Promise<void> {
    const { target, from, to, until } = this.#log;
    for (const file of filesBetween(from.file, to.file)) {
      if (this.#isOver) break;
      const name = `${logFolder(from.start)}/${file}`;
      const shown = `${target.url}/${name}`;
      const reader = await target.open(name);
      if (reader === undefined) throw new BackupError(`${shown} is missing: use another backup`);
      try {
        // Each file begins with a format description event, which is needed to decode the others.
        for await (const start of eventsOf(reader, MAGIC.length, reader.bytes, shown)) {
          await this.#play(start.subarray(0, start.readUInt32LE(LENGTH_AT)), shown);
          break;
        }
        const begin = file === from.file ? from.position : MAGIC.length;
        const end = file === to.file ? to.position : reader.bytes;
        for await (const events of eventsOf(reader, begin, end, shown)) {
          await this.#play(events, shown);
          if (this.#isOver) break;
        }
      } finally {
        await reader.close();
      }
    }
    await resultOf(this.#session, "SET @@SESSION.GTID_NEXT = 'AUTOMATIC'");
    if (typeof until === 'object' && 'gtid' in until && !this.#isWanted(this.#current))
      throw new BackupError(
        `the binary log in ${target.url} does not contain ${until.gtid}; the whole log was restored`,
      );
  }

  async #play(events: Buffer, name: string): Promise<void> {
    for (const statement of this.#statements.of(events, 0, (gtid) => this.#goesOn(gtid))) {
      this.#checkInterrupted();
      try {
        await resultOf(this.#session, statement);
      } catch (error) {
        if (!(error instanceof SqlError)) throw error;
        const at = this.#current === undefined ? '' : ` in transaction ${gtidText(this.#current)}`;
        const text = statement.replace(/\s+/g, ' ').slice(0, 200);
        throw new BackupError(`${name}${at}: ${error.message} (${text}). All earlier transactions were restored`);
      }
    }
  }

  #isWanted(gtid: ReadGtid | undefined): boolean {
    const { until } = this.#log;
    return (
      gtid !== undefined && typeof until === 'object' && 'gtid' in until && gtidText(gtid) === until.gtid.toLowerCase()
    );
  }

  /** Returns false for the first transaction after the recovery point. */
  #goesOn(gtid: ReadGtid): boolean {
    const { until } = this.#log;
    const isLate = typeof until === 'object' && 'timeMs' in until && gtid.committedMicros > until.timeMs * 1000;
    if (isLate || this.#isWanted(this.#current)) this.#isOver = true;
    else this.#current = gtid;
    return !this.#isOver;
  }
}
