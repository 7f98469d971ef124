/** The locks on tables and on the whole server. Row locks are in the storage, and user-level locks in `user-locks.ts`. */

import type { ValueOrPromise } from '../../../base/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import {
  ExplicitLockManager,
  type ExplicitLockManagerOptions,
  type LocalLocks,
  type LockOptions,
} from './explicit-locks.ts';
import { LockQueue } from './lock-queue.ts';
import type { MetadataLocks, TableWait } from './metadata-locks.ts';

/** The locks with which DDL keeps the writers of all servers out of tables. */
export interface WriterLocks {
  /**
   * Runs `change` while no transaction on any server writes the tables. While it waits, it blocks new writers only for
   * short periods, unless a LOCK TABLES lock blocks them anyway. Rejects with 1205 on timeout.
   */
  withExclusiveLocks<T>(tableIds: readonly number[], wait: TableWait, change: () => Promise<T>): Promise<T>;
  /** Returns false if a server has claimed the table. Otherwise `transaction` will conflict with a concurrent claim. */
  excludeClaims(transaction: Transaction, tableId: number): ValueOrPromise<boolean>;
}

export interface Locks extends LocalLocks {
  readonly writers: WriterLocks;
  /** The locks that sessions hold until they unlock, such as those of LOCK TABLES. */
  readonly explicit: ExplicitLockManager;
  readonly queue: LockQueue;
}

export function localWriterLocks(metadataLocks: MetadataLocks): WriterLocks {
  return {
    withExclusiveLocks: (tableIds, wait, change) => metadataLocks.withExclusiveLocks(tableIds, wait, change),
    excludeClaims: () => true,
  };
}

export function createLocks(
  options: LockOptions,
  writers: WriterLocks,
  link: { readonly catalog: Pick<ExplicitLockManagerOptions, 'untilXaEnds'> },
): Locks {
  return {
    metadataLocks: options.metadataLocks,
    serverLocks: options.serverLocks,
    writers,
    explicit: new ExplicitLockManager({
      ...options,
      untilXaEnds: (conflicts, keepWaiting) => link.catalog.untilXaEnds(conflicts, keepWaiting),
    }),
    queue: new LockQueue(options),
  };
}
