/** BACKUP, RESTORE and their SHOW statements, with TiDB's syntax, columns and error numbers. */

import {
  DAY_MS,
  ExpectedError,
  LOGICALS_PER_MS,
  MEGABYTE,
  MINUTE_MS,
  messageOf,
  parseDuration,
  pathOfLocalUrl,
} from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { type BackupStatement, quoteIdentifier } from '../../../parser/index.ts';
import { ObjectRestore, type RestoredItem } from '../../execution/ddl/recovery/restored-objects.ts';
import type {
  BackupOptions,
  BackupRecord,
  BackupSchedule,
  Backups,
  LogBackupStatus,
  ObjectName,
  RestorablePeriod,
  RestoreOptions,
} from '../../statement/backups.ts';
import { givenOrCurrentDatabase } from '../../statement/default-database.ts';
import type { Session, SessionWith } from '../state/session.ts';
import { StatementRun } from '../state/statement-run.ts';
import type { CommandResult } from './command.ts';
import { addWarning } from './rows.ts';

type BackupSession = SessionWith<'backups' | 'files' | 'offload'>;

const KEY_FILE = 'encryption_keyfile';
const MAX_CONCURRENCY = 64;
const MINUTES_PER_HOUR = 60;
const MAX_DURATION_MS = 36_500 * DAY_MS;
/** TiDB options that are ignored, because their effect is either the default or harmless to omit. */
const IGNORED_OPTIONS: ReadonlySet<string> = new Set(['checksum', 'send_credentials_to_tikv', 'ignore_stats']);

/** Without SUPER, a directory must be inside the one that secure_file_priv names, if it names one. Throws 1290. */
async function checkDirectory({ access, server: { files } }: SessionWith<'files'>, target: string): Promise<void> {
  if (files === undefined || /^s3:\/\//i.test(target) || access.hasGlobalPrivilege('SUPER')) return;
  if (await files.containsDirectory(pathOfLocalUrl(target))) return;
  throw sqlErrors.optionPreventsStatement('--secure-file-priv');
}

type Options = ReadonlyMap<string, number | string>;

/** Throws error 1235 for an option that is not in `known`. Every statement takes a key file. */
function optionsOf({ options }: BackupStatement, ...known: readonly string[]): Options {
  const given = options.filter(({ name }) => !IGNORED_OPTIONS.has(name));
  const unknown = given.find(({ name }) => name !== KEY_FILE && !known.includes(name));
  if (unknown !== undefined) throw sqlErrors.notSupportedYet(unknown.name.toUpperCase());
  return new Map(given.map(({ name, value }) => [name, value]));
}

/** The key file is subject to secure_file_priv like a directory target. */
async function keyFileOf(session: SessionWith<'files'>, { options }: BackupStatement): Promise<string | undefined> {
  const given = options.findLast(({ name }) => name === KEY_FILE);
  if (given === undefined) return undefined;
  await checkDirectory(session, `local://${given.value}`);
  return String(given.value);
}

function numberOption(options: Options, name: string, min: number, max: number): number | undefined {
  const value = options.get(name);
  if (value === undefined) return undefined;
  if (typeof value !== 'number' || value < min || value > max)
    throw sqlErrors.wrongValue(name.toUpperCase(), `${value}`);
  return value;
}

/** Parses a duration of at least a minute, such as '90m', '12h' or '14d'. */
function durationOption(options: Options, name: string): number | undefined {
  if (!options.has(name)) return undefined;
  const text = String(options.get(name));
  const ms = parseDuration(text.replace(/^(\d+)d/, (_, days: string) => `${24 * Number(days)}h`)) ?? 0;
  if (ms < MINUTE_MS || ms > MAX_DURATION_MS) throw sqlErrors.wrongValue(name.toUpperCase(), text);
  return ms;
}

function flagOption(options: Options, name: string): boolean {
  return numberOption(options, name, 0, 1) === 1;
}

/** A retention such as '6m' may be meant as months. It is refused where that mistake would delete days of backups. */
async function checkRetentionUnit(
  session: Session,
  backups: Backups,
  options: Options,
  target: BackupOptions,
): Promise<void> {
  const minutes = Number(/^(\d+)m$/.exec(String(options.get('retention')))?.[1]);
  if (!(minutes < MINUTES_PER_HOUR)) return;
  const meaning = `RETENTION = '${minutes}m' means minutes, and as many months are '${30 * minutes}d'`;
  if (await withSqlError(() => backups.hasBackupOlderThan(target, DAY_MS), sqlErrors.backupFailed))
    throw sqlErrors.backupFailed(`${meaning}. To delete the backups of earlier days, write '${60 * minutes}s'`);
  addWarning(session, { errno: sqlErrors.backupFailed('').errno, message: meaning });
}

function scheduleOf(options: Options): BackupSchedule | undefined {
  const retentionMs = durationOption(options, 'retention');
  const intervalMs = durationOption(options, 'backup_interval') ?? (retentionMs && Math.min(DAY_MS, retentionMs));
  return intervalMs === undefined ? undefined : { intervalMs, retentionMs };
}

async function purgeBackups(
  session: Session,
  backups: Backups,
  statement: BackupStatement,
  common: BackupOptions,
): Promise<CommandResult> {
  const options = optionsOf(statement, 'retention', 'dry_run');
  const retentionMs = durationOption(options, 'retention');
  if (retentionMs === undefined) throw sqlErrors.backupFailed("PURGE BACKUPS needs a window, as in RETENTION = '14d'");
  const isDryRun = flagOption(options, 'dry_run');
  if (!isDryRun) await checkRetentionUnit(session, backups, options, common);
  const names = await withSqlError(() => backups.purge({ ...common, retentionMs, isDryRun }), sqlErrors.backupFailed);
  const rows = `JSON_TABLE(${literal(JSON.stringify(names))}, '$[*]' COLUMNS (Name VARCHAR(255) PATH '$'))`;
  return { query: `SELECT Name, '${isDryRun ? 'NO' : 'YES'}' AS Deleted FROM ${rows} AS expired` };
}

async function stopLogBackup(session: Session, backups: Backups): Promise<undefined> {
  const isComplete = await withSqlError(() => backups.stopLog(() => session.checkKilled()), sqlErrors.backupFailed);
  if (!isComplete)
    addWarning(session, sqlErrors.backupFailed('the upload was failing, so the target may lack the latest commits'));
}

/** Checks what every statement with a target needs. */
async function commonOptions(
  session: BackupSession,
  backups: Backups,
  statement: BackupStatement,
): Promise<BackupOptions> {
  const { action, target } = statement;
  await checkDirectory(session, target);
  if (!session.access.hasGlobalPrivilege('SUPER')) {
    const failed = action === 'restore' ? sqlErrors.restoreFailed : sqlErrors.backupFailed;
    await withSqlError(async () => backups.refuseForeignEndpoint(target, action === 'ship-log'), failed);
  }
  return {
    target,
    keyFile: await keyFileOf(session, statement),
    connectionId: session.process.connectionId,
    checkInterrupted: () => session.checkKilled(),
  };
}

async function startLogBackup(
  session: BackupSession,
  backups: Backups,
  statement: BackupStatement,
): Promise<undefined> {
  const common = await commonOptions(session, backups, statement);
  const options = optionsOf(statement, 'backup_interval', 'retention', 'take_over');
  const schedule = scheduleOf(options);
  const claim = { takesOver: flagOption(options, 'take_over'), checkInterrupted: common.checkInterrupted };
  await checkRetentionUnit(session, backups, options, common);
  await withSqlError(() => backups.shipLog(common.target, common.keyFile, schedule, claim), sqlErrors.backupFailed);
}

async function backupOptions(
  session: BackupSession,
  backups: Backups,
  statement: BackupStatement,
): Promise<BackupOptions> {
  const items = namedDatabasesAndTables(session, statement);
  const objects = items.length === 0 ? undefined : items.map(({ from }) => from);
  const common = await commonOptions(session, backups, statement);
  const options = optionsOf(statement, 'rate_limit', 'concurrency', 'last_backup', 'compression_level', 'take_over');
  const takesOver = flagOption(options, 'take_over');
  const compressionLevel = numberOption(options, 'compression_level', 0, 9);
  const rate = numberOption(options, 'rate_limit', 1, MEGABYTE);
  const maxBytesPerSecond = rate === undefined ? undefined : rate * MEGABYTE;
  const concurrency = numberOption(options, 'concurrency', 1, MAX_CONCURRENCY);
  const sinceMs = await lastBackupOption(session, options);
  for (const name of objects ?? []) requireBackupableObject(session, name);
  return { ...common, objects, maxBytesPerSecond, concurrency, sinceMs, compressionLevel, takesOver };
}

export async function runBackup(
  session: BackupSession,
  backups: Backups,
  statement: BackupStatement,
): Promise<CommandResult | undefined> {
  const { action, target } = statement;
  // A backup that cannot start is a failed one, which nobody would notice if a script runs it.
  const recordFailure = async (error: unknown): Promise<never> => {
    await backups.recordFailure({ target, connectionId: session.process.connectionId }, messageOf(error));
    throw error;
  };
  switch (action) {
    case 'ship-log':
      return startLogBackup(session, backups, statement).catch(recordFailure);
    case 'list': {
      const common = await commonOptions(session, backups, statement);
      optionsOf(statement);
      return periodRows(await withSqlError(() => backups.periods(common), sqlErrors.backupFailed));
    }
    case 'stop-log':
      return stopLogBackup(session, backups);
    case 'purge':
      return purgeBackups(session, backups, statement, await commonOptions(session, backups, statement));
    case 'backup': {
      const options = await backupOptions(session, backups, statement).catch(recordFailure);
      const made = await withSqlError(() => backups.backUp(options), sqlErrors.backupFailed);
      return { query: `SELECT ${backupResultSelectList(made)}` };
    }
    case 'restore': {
      const items = namedDatabasesAndTables(session, statement);
      const common = await commonOptions(session, backups, statement);
      const options = optionsOf(
        statement,
        'concurrency',
        'restored_ts',
        'restored_gtid',
        'backup_ts',
        'server_uuid',
        'ignore_unlogged',
      );
      const concurrency = numberOption(options, 'concurrency', 1, MAX_CONCURRENCY);
      const until = await restorePointOf(session, options);
      const backupMs = await backupTimeOf(session, options);
      const warn = (message: string): void =>
        session.state.warn({ level: 'Warning', errno: sqlErrors.recoveredDifferently(message).errno, message });
      const serverUuid = options.get('server_uuid')?.toString();
      const ignoresUnlogged = flagOption(options, 'ignore_unlogged');
      const restore = { ...common, concurrency, until, backupMs, serverUuid, ignoresUnlogged, warn };
      const done = await withSqlError(
        () => (items.length === 0 ? backups.restore(restore) : restoreItems(session, backups, restore, items)),
        sqlErrors.restoreFailed,
      );
      return { query: `SELECT ${backupResultSelectList(done)}` };
    }
  }
}

/** Returns the named databases or tables. A new name without a database stays in the table's database. */
function namedDatabasesAndTables({ state }: Session, { databases, tables }: BackupStatement): readonly RestoredItem[] {
  return [
    ...databases.map(({ name, as = name }) => ({ from: { database: name.name }, to: { database: as.name } })),
    ...tables.map(({ name, as = name }) => {
      const database = givenOrCurrentDatabase(name.schema, state.database);
      return {
        from: { database, table: name.name.name },
        to: { database: as.schema?.name ?? database, table: as.name.name },
      };
    }),
  ];
}

/** Throws 1049 or 1146. System schemas and temporary tables cannot be backed up. */
function requireBackupableObject({ planner }: Session, { database, table }: ObjectName): void {
  const found = planner.catalog.snapshot().databases.get(database);
  if (found === undefined) throw sqlErrors.badDb(database);
  if (table !== undefined && !found.tables.has(table)) throw sqlErrors.noSuchTable(database, table);
}

async function restoreItems(
  session: SessionWith<'files' | 'offload'>,
  backups: Backups,
  options: RestoreOptions,
  items: readonly RestoredItem[],
): Promise<BackupRecord> {
  const { planner, plans } = session;
  const restore = new ObjectRestore(
    {
      catalog: planner.catalog,
      statement: new StatementRun(session, [], 'other', false, 0),
      environment: planner.environmentOf(plans.request([])),
    },
    items,
  );
  await restore.checkNames();
  const objects = items.map(({ from }) => from);
  return backups.restoreObjects({ ...options, objects, create: (contents) => restore.run(contents) });
}

/** Parses LAST_BACKUP, which is 'newest', a time in the session's time zone, or a TSO. */
async function lastBackupOption(session: Session, options: Options): Promise<number | undefined> {
  const last = options.get('last_backup');
  if (last === undefined) return undefined;
  if (typeof last === 'number') return last / LOGICALS_PER_MS;
  return last.toLowerCase() === 'newest' ? Number.POSITIVE_INFINITY : parseSessionTime(session, last);
}

const TSO = /^\d{15,20}$/;

/**
 * Parses the restore point. RESTORED_TS is a time in the session's time zone, a TSO, or 'end'. RESTORED_GTID is
 * 'source:number'.
 */
async function restorePointOf(session: Session, options: Options): Promise<RestoreOptions['until']> {
  const gtid = options.get('restored_gtid');
  if (gtid !== undefined) return { gtid: String(gtid) };
  const time = options.get('restored_ts');
  if (time === undefined) return undefined;
  if (String(time).toLowerCase() === 'end') return 'end';
  return timestampOption(session, String(time));
}

/** Parses BACKUP_TS, which is 'newest', a time in the session's time zone, or a TSO. */
async function backupTimeOf(session: Session, options: Options): Promise<number | undefined> {
  const text = options.get('backup_ts')?.toString();
  if (text === undefined) return undefined;
  return text.toLowerCase() === 'newest' ? Number.POSITIVE_INFINITY : (await timestampOption(session, text)).timeMs;
}

/** Parses a time in the session's time zone, or a TSO. */
async function timestampOption(
  session: Session,
  text: string,
): Promise<{ readonly timeMs: number; readonly isTso?: boolean }> {
  if (TSO.test(text)) return { timeMs: Math.floor(Number(text) / LOGICALS_PER_MS), isTso: true };
  return { timeMs: await parseSessionTime(session, text) };
}

async function parseSessionTime(session: Session, text: string): Promise<number> {
  const { value } = await session.statements.evaluate(`UNIX_TIMESTAMP(CAST(${literal(text)} AS DATETIME(6)))`);
  if (value === null || Number(value) === 0) throw sqlErrors.wrongValue('DATETIME', text);
  // The product of a decimal fraction may be just below the millisecond that it stands for.
  return Math.round(Number(value) * 1e6) / 1000;
}

async function withSqlError<T>(work: () => Promise<T>, failed: (message: string) => Error): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw error instanceof ExpectedError ? failed(error.message) : error;
  }
}

/* ------------------------------------------------------------------ SHOW */

/** Returns a string literal that is independent of the session's sql_mode and character set. */
function literal(text: string): string {
  return text === '' ? "''" : `CONVERT(0x${Buffer.from(text).toString('hex')} USING utf8mb4)`;
}

function time(ms: number | undefined): string {
  return ms === undefined ? 'NULL' : `FROM_UNIXTIME(${Math.floor(ms / 1000)})`;
}

function seconds(ms: number | undefined): string {
  return ms === undefined ? 'NULL' : String(Math.round(ms / 1000));
}

function selectListSql(values: Readonly<Record<string, string>>): string {
  return Object.entries(values)
    .map(([name, value]) => `${value} AS ${quoteIdentifier(name)}`)
    .join(', ');
}

function periodRows(periods: readonly RestorablePeriod[]): CommandResult {
  const rows = periods.map(({ serverUuid, fromMs, untilMs, backupCount, gap = '' }) => [
    serverUuid,
    fromMs,
    untilMs,
    backupCount,
    gap,
  ]);
  const columns = `uuid CHAR(36) PATH '$[0]', first BIGINT PATH '$[1]', last BIGINT PATH '$[2]', backups INT PATH '$[3]', gap TEXT PATH '$[4]'`;
  const selected = selectListSql({
    Server_uuid: 'uuid',
    Restorable_from: 'FROM_UNIXTIME(first * 0.001)',
    Restorable_until: 'FROM_UNIXTIME(last * 0.001)',
    Until_TSO: `last * ${LOGICALS_PER_MS}`,
    Backups: 'backups',
    Gap_after: 'gap',
  });
  return {
    query: `SELECT ${selected} FROM JSON_TABLE(${literal(JSON.stringify(rows))}, '$[*]' COLUMNS (${columns})) AS period`,
  };
}

function backupResultSelectList({ target, bytes, ts, startedMs, finishedMs }: BackupRecord): string {
  return selectListSql({
    Destination: literal(target),
    Size: String(bytes),
    BackupTS: String(ts),
    'Queue Time': time(startedMs),
    'Execution Time': time(finishedMs),
  });
}

function showBackupsSelectList(record: Partial<BackupRecord>): string {
  const { target = '', state = 'Completed', progress = 0, startedMs = 0, connectionId = 0, message = '' } = record;
  return selectListSql({
    Destination: literal(target),
    State: literal(state),
    Progress: (progress * 100).toFixed(2),
    Queue_time: time(startedMs),
    Execution_time: time(startedMs),
    Finish_time: time(record.finishedMs),
    Connection: String(connectionId),
    Message: literal(message),
  });
}

function logStatusSelectList(status: Partial<LogBackupStatus>, skewMs: number): string {
  return selectListSql({
    Destination: literal(status.target ?? ''),
    State: literal(status.state ?? 'shipping'),
    File: literal(status.file ?? ''),
    Position: String(status.position ?? 0),
    Shipped_until: time((status.reachedMs ?? 0) - skewMs),
    Lag_seconds: String(status.lagSeconds ?? 0),
    Lag_bytes: String(status.behindBytes ?? 0),
    Message: literal(status.message ?? ''),
    Interval_seconds: seconds(status.schedule?.intervalMs),
    Retention_seconds: seconds(status.schedule?.retentionMs),
    Last_backup: time(status.lastBackupMs && status.lastBackupMs - skewMs),
    Next_backup: time(status.nextBackupMs && status.nextBackupMs - skewMs),
    Restorable_until: time(status.restorableMs && status.restorableMs - skewMs),
  });
}

/** `where` is the SQL text of the WHERE clause that filters the result. */
export async function showBackups(
  session: SessionWith<'clockHistory'>,
  backups: Backups,
  kind: 'backups' | 'restores' | 'backup logs status',
  where: string,
): Promise<CommandResult> {
  let rows: readonly string[];
  if (kind === 'backup logs status') {
    const status = await withSqlError(() => backups.logStatus(), sqlErrors.backupFailed);
    rows = status === undefined ? [] : [logStatusSelectList(status, session.server.clockHistory.skew.largeSkewMs)];
  } else {
    const wanted = kind === 'backups' ? 'backup' : 'restore';
    const jobs = await withSqlError(() => backups.jobs(), sqlErrors.backupFailed);
    rows = jobs.filter((record) => record.kind === wanted).map(showBackupsSelectList);
  }
  // An empty result still needs its columns.
  const none = `${kind === 'backup logs status' ? logStatusSelectList({}, 0) : showBackupsSelectList({ finishedMs: 0 })} LIMIT 0`;
  const text = rows.length === 0 ? `(SELECT ${none})` : rows.map((row) => `SELECT ${row}`).join(' UNION ALL ');
  return { query: `SELECT * FROM (${text}) AS shown${where}` };
}
