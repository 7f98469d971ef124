/**
 * A consistent snapshot of the source: several transactions that see the same rows, with the binlog position and the
 * schema of that moment.
 *
 * FLUSH TABLES WITH READ LOCK stops writes while the transactions start. DDL stays blocked until the schema has been
 * read: by a backup lock if the account may take one, and otherwise by the read lock. After that, DDL is possible again,
 * and `readTables` reports the tables that it has changed.
 *
 * A table is pinned against DDL by its reader's metadata lock. On Shoal, readers take none, so the backup lock is kept until
 * the pinned tables have been read.
 */

import { pause } from '../base/index.ts';
import { type Account, readAccounts } from './accounts.ts';
import type { Connection } from './connection.ts';
import { ERRNO, hasErrno, ignoreErrnos, MigrationError } from './errors.ts';
import type { Migration } from './migration.ts';
import { hasNonInnoDbTables, isUnchanged, readSchema, type Schema, type Table } from './schema.ts';
import { sqlName } from './sql-text.ts';

/** Writers queue behind the read lock while it waits for a long statement, so it gives up soon and tries again. */
const LOCK_WAIT_SECONDS = 3;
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

export async function readPosition(server: Connection): Promise<BinlogPosition> {
  const rows = await ignoreErrnos(server.namedRows('SHOW BINARY LOG STATUS'), ERRNO.syntax);
  const [status] = rows ?? (await server.namedRows('SHOW MASTER STATUS'));
  if (status === undefined) throw new MigrationError('the source has no binlog; restart it with --log-bin');
  const hasGtids = (await server.variables('gtid_mode'))['gtid_mode'] === 'ON';
  const gtids = hasGtids ? (status['Executed_Gtid_Set'] ?? '').replaceAll('\n', '') : undefined;
  return { file: status['File'] ?? '', offset: Number(status['Position']), gtids };
}

/** Blocks writes. Returns why that is not possible now, in which case the caller must release the locks. */
async function blockWrites(locker: Connection): Promise<{ hasBackupLock: boolean } | string> {
  try {
    const backupLock = locker.run('LOCK INSTANCE FOR BACKUP');
    const hasBackupLock = (await ignoreErrnos(backupLock, ERRNO.syntax, ERRNO.accessDenied)) !== undefined;
    await locker.run('FLUSH TABLES WITH READ LOCK');
    // The rows of a prepared transaction are neither in the snapshot nor in the binlog after its position.
    const prepared = await ignoreErrnos(locker.rawRows('XA RECOVER'), ERRNO.accessDenied, ERRNO.xaDenied);
    return prepared?.length ? 'it has prepared XA transactions; see XA RECOVER' : { hasBackupLock };
  } catch (error) {
    if (!hasErrno(error, ERRNO.lockWaitTimeout, ERRNO.deadlock)) throw error;
    return 'a long statement delays FLUSH TABLES WITH READ LOCK; see SHOW PROCESSLIST';
  }
}

async function lockSource(migration: Migration): Promise<{ locker: Connection; hasBackupLock: boolean }> {
  const { env, servers, sourceLogin, progress } = migration;
  for (let attempt = 1; ; attempt++) {
    const locker = await servers.openSource(sourceLogin);
    await locker.run(`SET lock_wait_timeout = ${LOCK_WAIT_SECONDS}`);
    const locked = await blockWrites(locker);
    if (typeof locked !== 'string') return { locker, ...locked };
    servers.close([locker]);
    if (attempt === LOCK_ATTEMPTS) throw new MigrationError(`cannot take a snapshot of the source: ${locked}`);
    progress.warn(`cannot take a snapshot of the source yet: ${locked}`);
    await pause(env.timers, LOCK_RETRY_DELAY_MS);
  }
}

export async function startSnapshotTransaction(connection: Connection): Promise<void> {
  await connection.run('SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ');
  await connection.run('START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY');
}

/** Tables without transactions are in no snapshot. They are locked against writes until they have been read. */
async function lockTables({ servers, sourceLogin }: Migration, tables: readonly Table[]): Promise<Connection> {
  const holder = await servers.openSource(sourceLogin);
  await holder.run(`SET lock_wait_timeout = ${LOCK_WAIT_SECONDS}`);
  await holder.run(`LOCK TABLES ${tables.map((table) => `${sqlName(table)} READ`).join(', ')}`);
  return holder;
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

export async function openSnapshot(migration: Migration, { wants, pins }: SnapshotOptions): Promise<Snapshot> {
  const { servers, sourceLogin, source, state, threads } = migration;
  const readers = await Promise.all(Array.from({ length: threads }, () => servers.openSource(sourceLogin)));
  const { locker, hasBackupLock } = await lockSource(migration);
  const holders = new Map<Connection, readonly Table[]>();
  try {
    await Promise.all(readers.map(startSnapshotTransaction));
    const position = await readPosition(locker);
    const allowsWrites = hasBackupLock && !(await hasNonInnoDbTables(source, state.selection));
    if (allowsWrites) await locker.run('UNLOCK TABLES');
    const schema = await readSchema(source, state.selection);
    const accounts = await readAccounts(migration);
    const tables = inReadingOrder(schema.tables.filter(wants));
    const unversioned = tables.filter(({ isTransactional }) => !isTransactional);
    if (unversioned.length > 0) holders.set(await lockTables(migration, unversioned), unversioned);
    const toPin = tables.filter((table) => pins(table) || !table.isTransactional);
    if (migration.isShoal && allowsWrites && toPin.length > 0) holders.set(locker, toPin);
    const pinned = readers.map((_, i) => toPin.filter((_, at) => at % threads === i));
    for (const [i, reader] of readers.entries()) {
      await reader.run('SAVEPOINT unlocked');
      for (const table of pinned[i] ?? []) await openTable(reader, table);
    }
    return { readers, position, schema, accounts, tables, pinned, holders };
  } finally {
    if (!holders.has(locker)) servers.close([locker]);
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
