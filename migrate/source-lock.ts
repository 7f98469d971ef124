/**
 * Blocks writes to the source while a snapshot starts. FLUSH TABLES WITH READ LOCK does that for the whole server. Managed
 * services forbid it, so there the selected tables are locked instead. That does not block the creation of objects or
 * changes of accounts, which `isOutdated` therefore detects.
 */

import { type Account, readAccounts } from './accounts.ts';
import type { Connection } from './connection.ts';
import { ERRNO, hasErrno, ignoreErrnos } from './errors.ts';
import type { Migration } from './migration.ts';
import type { Schema, Table } from './schema.ts';
import { readSourceSchema } from './source-schema.ts';
import { sqlName } from './sql-text.ts';

/** Writers queue behind a lock while it waits for a long statement, so it gives up soon and tries again. */
const LOCK_WAIT_SECONDS = 3;

export const CHANGING_DEFINITIONS = 'definitions or accounts are being changed';

export interface SourceLock {
  readonly hasBackupLock: boolean;
  /** If only tables are locked, this describes the objects and accounts just before. */
  readonly definitionsBefore: string | undefined;
}

export async function openLocker({ servers, sourceLogin }: Migration): Promise<Connection> {
  const locker = await servers.openSource(sourceLogin);
  await locker.run(`SET lock_wait_timeout = ${LOCK_WAIT_SECONDS}`);
  return locker;
}

async function lockTables(locker: Connection, tables: readonly Table[]): Promise<void> {
  if (tables.length > 0) await locker.run(`LOCK TABLES ${tables.map((table) => `${sqlName(table)} READ`).join(', ')}`);
}

/** Tables without transactions are in no snapshot. Returns a connection that blocks their writers until it is closed. */
export async function keepLocked(
  migration: Migration,
  locker: Connection,
  lock: SourceLock,
  tables: readonly Table[],
): Promise<Connection> {
  // A second table lock would queue behind the writers that wait for the first.
  if (lock.definitionsBefore !== undefined) return locker;
  const holder = await openLocker(migration);
  await lockTables(holder, tables);
  return holder;
}

/** The definition of a locked table cannot change, so only its name counts. */
function describeDefinitions({ databases, tables, programs }: Schema, accounts: readonly Account[]): string {
  const texts = programs.map(({ definition }) => definition.toString('latin1'));
  return JSON.stringify([databases, tables.map(sqlName), texts, accounts]);
}

/** Returns whether definitions that were read under the lock may differ from those at the snapshot's position. */
export function isOutdated({ definitionsBefore }: SourceLock, schema: Schema, accounts: readonly Account[]): boolean {
  return definitionsBefore !== undefined && definitionsBefore !== describeDefinitions(schema, accounts);
}

async function lockSelectedTables(migration: Migration, locker: Connection): Promise<string> {
  const schema = await readSourceSchema(migration);
  const accounts = await readAccounts(migration);
  await lockTables(locker, schema.tables);
  return describeDefinitions(schema, accounts);
}

/** Returns why writes cannot be blocked now, in which case the caller must release the locks. */
export async function blockWrites(migration: Migration, locker: Connection): Promise<SourceLock | string> {
  const tryLock = async (sql: string): Promise<boolean> =>
    (await ignoreErrnos(locker.run(sql), ERRNO.syntax, ERRNO.notSupported, ERRNO.accessDenied, ERRNO.userDenied)) !==
    undefined;
  try {
    const hasBackupLock = await tryLock('LOCK INSTANCE FOR BACKUP');
    const isGlobal = await tryLock('FLUSH TABLES WITH READ LOCK');
    const definitionsBefore = isGlobal ? undefined : await lockSelectedTables(migration, locker);
    // The rows of a prepared transaction are neither in the snapshot nor in the binlog after its position.
    const prepared = await ignoreErrnos(migration.source.rawRows('XA RECOVER'), ERRNO.accessDenied, ERRNO.xaDenied);
    return prepared?.length ? 'it has prepared XA transactions; see XA RECOVER' : { hasBackupLock, definitionsBefore };
  } catch (error) {
    if (hasErrno(error, ERRNO.noSuchTable, ERRNO.badDatabase)) return CHANGING_DEFINITIONS;
    if (!hasErrno(error, ERRNO.lockWaitTimeout, ERRNO.deadlock)) throw error;
    return 'a long statement or transaction delays the read lock; see SHOW PROCESSLIST';
  }
}
