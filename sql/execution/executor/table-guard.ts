/** The metadata locks that a statement takes for its transaction, on the tables whose rows it changes or locks. */

import { isPromise, type ValueOrPromise } from '../../../base/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import type { MetadataLocks, TableLockMode } from '../../coordination/locks/metadata-locks.ts';
import type { StatementContext } from '../../statement/statement-context.ts';

/** Lock modes by table id. 'read' is for tables whose rows are only locked FOR SHARE. */
export type TableLockModes = ReadonlyMap<number, TableLockMode>;

/** Returns a promise if it has to wait. The schema may then have changed, which the caller checks. */
export function lockTables(
  locks: MetadataLocks,
  tables: TableLockModes,
  transaction: Transaction,
  statement: StatementContext,
): ValueOrPromise<void> {
  const { ownLocks } = statement;
  for (const [tableId, mode] of tables) {
    if (ownLocks?.holdsTableLock(tableId) === true) continue;
    const wait = locks.lockShared(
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
