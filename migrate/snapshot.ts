/**
 * A consistent snapshot of the source: several transactions that see the same rows, with the binlog position and the
 * schema of that moment.
 *
 * A read lock (`source-lock.ts`) stops writes while the transactions start. DDL stays blocked until the schema has been
 * read: by a backup lock if the account may take one, and otherwise by the read lock. After that, DDL is possible again,
 * and `readTables` reports the tables that it has changed.
 *
 * A table is pinned against DDL by its reader's metadata lock. On Shoal, readers take none, so the backup lock is kept until
 * the pinned tables have been read.
 */

import { pause } from '../base/index.ts';
import { type Account, readAccounts } from './accounts.ts';
import type { Connection, NamedRow } from './connection.ts';
import { ERRNO, ignoreErrnos, MigrationError } from './errors.ts';
import type { Migration } from './migration.ts';
import { hasNonInnoDbTables, isUnchanged, type Schema, type Table } from './schema.ts';
import { blockWrites, CHANGING_DEFINITIONS, isOutdated, keepLocked, openLocker } from './source-lock.ts';
import { readSourceSchema } from './source-schema.ts';
import { sqlName } from './sql-text.ts';

const LOCK_ATTEMPTS = 10;
const LOCK_RETRY_DELAY_MS = 2000;
/** Tables up to this size take no noticeable time to read. */
const SMALL_TABLE_ROWS = 10_000;
const SCHEMA_CHANGE_ERRNOS = [
  ERRNO.definitionChanged,
  ERRNO.noSuchTable,
  ERRNO.badDatabase,
  ERRNO.lockWaitTimeout,
  ERRNO.deadlock,
];

export interface BinlogPosition {
  readonly file: string;
  readonly offset: number;
  /** Undefined if the server does not run with gtid_mode = ON. */
  readonly gtids: string | undefined;
}

export function describePosition({ file, offset }: BinlogPosition): string {
  return `${file}:${offset}`;
}

export async function readBinlogStatus(server: Connection): Promise<NamedRow> {
  const rows = await ignoreErrnos(server.namedRows('SHOW BINARY LOG STATUS'), ERRNO.syntax);
  const [status] = rows ?? (await server.namedRows('SHOW MASTER STATUS'));
  if (status === undefined) throw new MigrationError('the source has no binlog; restart it with --log-bin');
  return status;
}

export async function readPosition(server: Connection): Promise<BinlogPosition> {
  const status = await readBinlogStatus(server);
  const hasGtids = (await server.variables('gtid_mode'))['gtid_mode'] === 'ON';
  const gtids = hasGtids ? (status['Executed_Gtid_Set'] ?? '').replaceAll('\n', '') : undefined;
  return { file: status['File'] ?? '', offset: Number(status['Position']), gtids };
}

export async function startSnapshotTransaction(connection: Connection): Promise<void> {
  await connection.run('SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ');
  await connection.run('START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY');
}

export function isSmallTable(table: Table): boolean {
  return table.estimatedRows <= SMALL_TABLE_ROWS;
}

/**
 * Sorts the tables that must not wait to the front: those without transactions, then small ones. The others follow from
 * the largest down, so that the readers finish at about the same time.
 */
function inReadingOrder(tables: readonly Table[]): readonly Table[] {
  const rank = (table: Table): number => (table.isTransactional ? (isSmallTable(table) ? 1 : 2) : 0);
  const size = (table: Table): number => (isSmallTable(table) ? table.estimatedRows : -table.estimatedRows);
  return tables.toSorted((a, b) => rank(a) - rank(b) || size(a) - size(b));
}

/** Takes a metadata lock on the table. Returns false if the transaction cannot read it. */
async function openTable(reader: Connection, table: Table): Promise<boolean> {
  return (
    (await ignoreErrnos(reader.rawRows(`SELECT 1 FROM ${sqlName(table)} LIMIT 1`), ...SCHEMA_CHANGE_ERRNOS)) !==
    undefined
  );
}

export interface SnapshotOptions {
  /** Which tables will be read. */
  wants(table: Table): boolean;
  /** Which of them are protected against DDL from the start, and read first. */
  pins(table: Table): boolean;
}

export interface Snapshot {
  readonly readers: readonly Connection[];
  readonly position: BinlogPosition;
  readonly schema: Schema;
  readonly accounts: readonly Account[];
  /** The wanted tables, in reading order. */
  readonly tables: readonly Table[];
  /** For each reader, the tables on which it holds metadata locks. */
  readonly pinned: readonly (readonly Table[])[];
  /** Each connection holds a lock until its tables have been read. */
  readonly holders: ReadonlyMap<Connection, readonly Table[]>;
}

/** Returns why no snapshot can be taken now. */
async function trySnapshot(
  migration: Migration,
  readers: readonly Connection[],
  { wants, pins }: SnapshotOptions,
): Promise<Snapshot | string> {
  const { servers, source, state } = migration;
  const locker = await openLocker(migration);
  const holders = new Map<Connection, readonly Table[]>();
  try {
    const lock = await blockWrites(migration, locker);
    if (typeof lock === 'string') return lock;
    await Promise.all(readers.map(startSnapshotTransaction));
    const position = await readPosition(source);
    const allowsWrites = lock.hasBackupLock && !(await hasNonInnoDbTables(source, state.selection));
    if (allowsWrites) await locker.run('UNLOCK TABLES');
    const schema = await readSourceSchema(migration);
    const accounts = await readAccounts(migration);
    if (isOutdated(lock, schema, accounts)) return CHANGING_DEFINITIONS;
    const tables = inReadingOrder(schema.tables.filter(wants));
    const unversioned = tables.filter(({ isTransactional }) => !isTransactional);
    if (unversioned.length > 0) holders.set(await keepLocked(migration, locker, lock, unversioned), unversioned);
    // The readers would queue behind DDL that waits for a table lock.
    else if (lock.definitionsBefore !== undefined) await locker.run('UNLOCK TABLES');
    const toPin = tables.filter((table) => pins(table) || !table.isTransactional);
    if (migration.isShoal && allowsWrites && toPin.length > 0) holders.set(locker, toPin);
    return { readers, position, schema, accounts, tables, pinned: await pinTables(readers, toPin), holders };
  } finally {
    if (!holders.has(locker)) servers.close([locker]);
  }
}

async function pinTables(readers: readonly Connection[], tables: readonly Table[]): Promise<Snapshot['pinned']> {
  const pinned = readers.map((_, i) => tables.filter((_, at) => at % readers.length === i));
  for (const [i, reader] of readers.entries()) {
    await reader.run('SAVEPOINT unlocked');
    for (const table of pinned[i] ?? []) await openTable(reader, table);
  }
  return pinned;
}

export async function openSnapshot(migration: Migration, options: SnapshotOptions): Promise<Snapshot> {
  const { env, servers, sourceLogin, threads, progress } = migration;
  for (let attempt = 1; ; attempt++) {
    const readers = await Promise.all(Array.from({ length: threads }, () => servers.openSource(sourceLogin)));
    const outcome = await trySnapshot(migration, readers, options);
    if (typeof outcome !== 'string') return outcome;
    servers.close(readers);
    if (attempt === LOCK_ATTEMPTS) throw new MigrationError(`cannot take a snapshot of the source: ${outcome}`);
    progress.warn(`cannot take a snapshot of the source yet: ${outcome}`);
    await pause(env.timers, LOCK_RETRY_DELAY_MS);
  }
}

/**
 * Calls `read` for the wanted tables, with the index of a reader that holds a metadata lock on the table, and then closes
 * the snapshot. Returns the tables that DDL has changed since the snapshot, which can no longer read them.
 */
export async function readTables(
  { servers, source }: Migration,
  { readers, tables, pinned, holders }: Snapshot,
  read: (reader: number, table: Table) => Promise<void>,
): Promise<readonly Table[]> {
  const first = new Set(pinned.flat());
  const queue = tables.filter((table) => !first.has(table)).reverse();
  const locks = [...holders].map(([holder, held]) => ({ holder, unread: new Set(held) }));
  const changed: Table[] = [];
  const work = async (reader: Connection, index: number): Promise<void> => {
    const readAndUnlock = async (batch: readonly Table[]): Promise<void> => {
      for (const table of batch) {
        if ((await openTable(reader, table)) && (await isUnchanged(source, table))) await read(index, table);
        else changed.push(table);
        for (const { holder, unread } of locks) if (unread.delete(table) && unread.size === 0) servers.close([holder]);
      }
      // This releases the metadata locks. It fails if a deadlock has ended the transaction, and with it the snapshot.
      await reader.run('ROLLBACK TO SAVEPOINT unlocked');
    };
    await readAndUnlock(pinned[index] ?? []);
    for (let table = queue.pop(); table !== undefined; table = queue.pop()) await readAndUnlock([table]);
  };
  try {
    await Promise.all(readers.map(work));
    return changed;
  } finally {
    servers.close([...readers, ...holders.keys()]);
  }
}
