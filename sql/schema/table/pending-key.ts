/**
 * Delays the referential actions of a foreign key that ADD FOREIGN KEY is still validating. That statement may fail, and
 * must then have changed no row. A write that would cascade therefore waits for its outcome, and is then planned again.
 */

import { sqlErrors, type TableInfo } from '../../../engine/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import { SchemaChangedError } from '../../statement/statement-context.ts';
import { type Catalog, NO_JOB } from '../catalog/catalog.ts';
import type { WriteSession } from './write-session.ts';

export type JobWaiter = Pick<Catalog, 'clock' | 'locks' | 'waitForJobEnd'>;

export interface PendingKeyTables {
  readonly parent: TableInfo;
  readonly child: TableInfo;
  /** The version of the schema in which the key is pending. */
  readonly version: number;
}

/** Throws SchemaChangedError once the key is public or gone, error 1205 after the row lock timeout, or a deadlock. */
export async function waitForPendingKey(
  catalog: JobWaiter,
  { statement, transaction, evaluation, waitTimeoutMs }: WriteSession,
  { parent, child, version }: PendingKeyTables,
): Promise<never> {
  // The validation starts only when the transactions that wrote these tables under an older schema have ended.
  if ([parent, child].some(({ id }) => catalog.locks.metadataLocks.isWrittenBefore(id, version, transaction)))
    throw new TransactionError('deadlock', 'ADD FOREIGN KEY waits for a transaction that needs the key');
  const deadlineMs = catalog.clock.monotonicMs() + waitTimeoutMs;
  statement.stage = 'Waiting for table metadata lock';
  try {
    const ended = catalog.waitForJobEnd(child.job ?? NO_JOB, () => {
      evaluation.checkInterrupted();
      if (catalog.clock.monotonicMs() > deadlineMs) throw sqlErrors.lockWaitTimeout();
    });
    await statement.usage.trackLockWait([{ tableId: child.id, type: 'SHARED_WRITE' }], ended);
  } finally {
    statement.stage = undefined;
  }
  throw new SchemaChangedError();
}
