/**
 * A consistent snapshot of the source: several transactions that see the same rows, with the binlog position and the
 * schema of that moment.
 *
 * FLUSH TABLES WITH READ LOCK stops writes while the transactions start. DDL stays blocked until the schema has been
 * read: by a backup lock if the account may take one, and otherwise by the read lock. After that, DDL is possible again,
 * and `readTable` reports the tables that it has changed.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { type Account, readAccounts } from './accounts.ts';
import type { Connection } from './connection.ts';
import { ERRNO, hasErrno, MigrationError, unlessErrno } from './errors.ts';
import type { Migration } from './migration.ts';
import { hasOtherEngines, isUnchanged, readSchema, type Schema, type Table } from './schema.ts';
import { quoteQualified } from './sql-text.ts';

/** Writers queue behind the read lock while it waits for a long statement, so it gives up soon and tries again. */
const LOCK_WAIT_SECONDS = 3;
const LOCK_ATTEMPTS = 10;
const PAUSE_MS = 2000;
const TABLE_WAIT_SECONDS = 60;
const CHANGED = [ERRNO.definitionChanged, ERRNO.noSuchTable, ERRNO.badDatabase, ERRNO.lockWaitTimeout, ERRNO.deadlock];

export interface Position {
  readonly file: string;
  readonly offset: number;
  /** Undefined if the server does not run with gtid_mode = ON. */
  readonly gtids: string | undefined;
}

export function describePosition({ file, offset }: Position): string {
  return `${file}:${offset}`;
}

export async function readPosition(server: Connection): Promise<Position> {
  const rows = await unlessErrno(server.namedRows('SHOW BINARY LOG STATUS'), ERRNO.syntax);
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
    const hasBackupLock = (await unlessErrno(backupLock, ERRNO.syntax, ERRNO.accessDenied)) !== undefined;
    await locker.run('FLUSH TABLES WITH READ LOCK');
    // The rows of a prepared transaction are neither in the snapshot nor in the binlog after its position.
    const prepared = await unlessErrno(locker.rawRows('XA RECOVER'), ERRNO.accessDenied, ERRNO.xaDenied);
    return prepared?.length ? 'it has prepared XA transactions; see XA RECOVER' : { hasBackupLock };
  } catch (error) {
    if (!hasErrno(error, ERRNO.lockWaitTimeout, ERRNO.deadlock)) throw error;
    return 'a long statement delays FLUSH TABLES WITH READ LOCK; see SHOW PROCESSLIST';
  }
}

async function lockSource(migration: Migration): Promise<{ locker: Connection; hasBackupLock: boolean }> {
  const { servers, sourceLogin, progress } = migration;
  for (let attempt = 1; ; attempt++) {
    const locker = await servers.openSource(sourceLogin);
    await locker.run(`SET lock_wait_timeout = ${LOCK_WAIT_SECONDS}`);
    const locked = await blockWrites(locker);
    if (typeof locked !== 'string') return { locker, ...locked };
    servers.close([locker]);
    if (attempt === LOCK_ATTEMPTS) throw new MigrationError(`cannot take a snapshot of the source: ${locked}`);
    progress.warn(`cannot take a snapshot of the source yet: ${locked}`);
    await delay(PAUSE_MS);
  }
}

export async function startSnapshotTransaction(connection: Connection): Promise<void> {
  await connection.run('SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ');
  await connection.run('START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY');
}

/** Tables without transactions are in no snapshot. They are locked against writes until they have been read. */
async function lockTables(
  { servers, sourceLogin }: Migration,
  tables: readonly Table[],
): Promise<Connection | undefined> {
  if (tables.length === 0) return undefined;
  const holder = await servers.openSource(sourceLogin);
  await holder.run(`SET lock_wait_timeout = ${LOCK_WAIT_SECONDS}`);
  await holder.run(`LOCK TABLES ${tables.map((table) => `${quoteQualified(table)} READ`).join(', ')}`);
  return holder;
}

export interface SnapshotOptions {
  readonly hasAccounts: boolean;
  /** Which tables will be read. */
  wants(table: Table): boolean;
}

export class Snapshot {
  readonly #migration: Migration;
  readonly readers: readonly Connection[];
  readonly position: Position;
  readonly schema: Schema;
  readonly accounts: readonly Account[];
  /** The locked tables that have not been read yet, and the connection that holds their locks. */
  readonly #locked: Set<Table>;
  readonly #holder: Connection | undefined;

  private constructor(
    migration: Migration,
    parts: Pick<Snapshot, 'readers' | 'position' | 'schema' | 'accounts'>,
    locked: readonly Table[],
    holder: Connection | undefined,
  ) {
    this.#migration = migration;
    ({ readers: this.readers, position: this.position, schema: this.schema, accounts: this.accounts } = parts);
    this.#locked = new Set(locked);
    this.#holder = holder;
  }

  static async open(migration: Migration, { hasAccounts, wants }: SnapshotOptions): Promise<Snapshot> {
    const { servers, sourceLogin, source, state, threads } = migration;
    const readers = await Promise.all(Array.from({ length: threads }, () => servers.openSource(sourceLogin)));
    for (const reader of readers) await reader.run(`SET lock_wait_timeout = ${TABLE_WAIT_SECONDS}`);
    const { locker, hasBackupLock } = await lockSource(migration);
    try {
      await Promise.all(readers.map(startSnapshotTransaction));
      const position = await readPosition(locker);
      if (hasBackupLock && !(await hasOtherEngines(source, state.selection))) await locker.run('UNLOCK TABLES');
      const schema = await readSchema(source, state.selection);
      const accounts = hasAccounts ? await readAccounts(migration) : [];
      const locked = schema.tables.filter((table) => !table.isTransactional && wants(table));
      const holder = await lockTables(migration, locked);
      return new Snapshot(migration, { readers, position, schema, accounts }, locked, holder);
    } finally {
      servers.close([locker]);
    }
  }

  /**
   * Runs `read` while a metadata lock keeps DDL away from the table. Returns false if DDL has changed the table since the
   * snapshot, which can then no longer read it.
   */
  async readTable(reader: Connection, table: Table, read: () => Promise<void>): Promise<boolean> {
    await reader.run('SAVEPOINT unlocked');
    const isOpen = await unlessErrno(reader.rawRows(`SELECT 1 FROM ${quoteQualified(table)} LIMIT 1`), ...CHANGED);
    const isReadable = isOpen !== undefined && (await isUnchanged(this.#migration.source, table));
    if (isReadable) await read();
    // This releases the metadata lock. It fails if a deadlock has ended the transaction, and with it the snapshot.
    await reader.run('ROLLBACK TO SAVEPOINT unlocked');
    if (this.#locked.delete(table) && this.#locked.size === 0 && this.#holder)
      this.#migration.servers.close([this.#holder]);
    return isReadable;
  }

  close(): void {
    this.#migration.servers.close([...this.readers, ...(this.#holder === undefined ? [] : [this.#holder])]);
  }
}
