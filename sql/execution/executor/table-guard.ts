/** The metadata locks that a statement takes for its transaction, on the tables whose rows it changes or locks. */

import { isPromise, type ValueOrPromise } from '../../../base/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import type { TableLockMode } from '../../coordination/locks/metadata-locks.ts';
import type { LockWaitOptions } from '../../coordination/locks/server-locks.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import { SchemaChangedError, type StatementContext } from '../../statement/statement-context.ts';

/** Lock modes by table id. 'read' is for tables whose rows are only locked FOR SHARE. */
export type TableLockModes = ReadonlyMap<number, TableLockMode>;

/**
 * Returns a promise if it has to wait. The schema may then have changed, which the caller checks. After a wait for a
 * migration, it rejects with SchemaChangedError.
 */
export function lockTables(
  { locks, outdated }: Catalog,
  tables: TableLockModes,
  transaction: Transaction,
  statement: StatementContext,
): ValueOrPromise<void> {
  const migrated = outdated.tables.size > 0 && outdated.untilMigrated(tables.keys(), lockWaitOf(statement));
  if (migrated) return migrated.then(() => Promise.reject(new SchemaChangedError()));
  const { ownLocks } = statement;
  for (const [tableId, mode] of tables) {
    if (ownLocks?.holdsTableLock(tableId) === true) continue;
    const wait = locks.metadataLocks.lockShared(
      tableId,
      transaction,
      () => lockTimeoutMs(statement),
      () => statement.evaluation.checkInterrupted(),
      mode,
    );
    if (!isPromise(wait)) continue;
    const type = mode === 'read' ? 'SHARED_READ' : 'SHARED_WRITE';
    return withMetadataLockWaitStage(statement, statement.usage.trackLockWait([{ tableId, type }], wait));
  }
}

function withMetadataLockWaitStage(statement: StatementContext, wait: Promise<void>): Promise<void> {
  statement.stage = 'Waiting for table metadata lock';
  statement.transaction.noteWait?.();
  return wait.finally(() => {
    statement.stage = undefined;
  });
}

export function lockTimeoutMs(statement: StatementContext): number {
  return Number(statement.variable('lock_wait_timeout').value ?? 31_536_000) * 1000;
}

/** Returns how the statement waits for the global read lock, the backup lock or a migration. */
export function lockWaitOf(context: StatementContext): LockWaitOptions {
  return {
    timeoutMs: lockTimeoutMs(context),
    checkInterrupted: () => context.evaluation.checkInterrupted(),
    waitsFor: (stage) => {
      context.stage = stage;
    },
    own: context.ownLocks?.backupName,
  };
}
