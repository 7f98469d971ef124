/**
 * Ends a session's storage transactions. A commit with changes waits for the global read lock (FLUSH TABLES WITH READ
 * LOCK), and is counted and traced.
 */

import { isPromise, type Tracer, type ValueOrPromise } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import type { LockWaitOptions, ServerLocks } from '../../coordination/locks/server-locks.ts';
import { writesPersistentTables } from '../../schema/temporary/routed-storage.ts';
import type { StatusCounters } from '../../statement/status-counters.ts';

export interface CommitSettings {
  readonly tracer?: Tracer | undefined;
  readonly counters: StatusCounters;
  /** The server-wide locks of FLUSH TABLES WITH READ LOCK, and the session's own explicit locks. */
  readonly serverLocks: ServerLocks;
  readonly heldLocks: { readonly keepsOthersFromWriting: boolean; readonly patience: LockWaitOptions };
  /** See `GtidNext.claimIn`. */
  claimGtid?(transaction: Transaction): Promise<boolean> | undefined;
  /** Returns a promise if the commit must wait for memory. */
  reserveMemory?(transaction: Transaction): Promise<void> | undefined;
  /** Called when a transaction has ended, whether or not it committed. */
  ended(transaction: Transaction): void;
}

export class TransactionCommitter {
  /** The number of commits with changes so far. */
  commits = 0;
  /** The bytes written by all commits. */
  writtenBytes = 0;
  /** The transaction whose commit is in progress. It is no longer the open one. */
  committing: Transaction | undefined;
  readonly #settings: CommitSettings;

  constructor(settings: CommitSettings) {
    this.#settings = settings;
  }

  get isCommitting(): boolean {
    return this.committing !== undefined;
  }

  /** Throws TransactionError. */
  commit(transaction: Transaction): ValueOrPromise<void> {
    this.#settings.counters.add('Handler_commit');
    return this.#end(transaction, () =>
      transaction.isDirty ? this.#reserveAndCommit(transaction) : transaction.commit(),
    );
  }

  rollback(transaction: Transaction): ValueOrPromise<void> {
    if (transaction.isDirty) this.#settings.counters.add('Handler_rollback');
    return this.#end(transaction, () => transaction.rollback());
  }

  /** Runs a step of an XA transaction that the global read lock blocks like a commit. Throws errors 1205 and 1223. */
  async asCommit<T>(step: () => Promise<T>): Promise<T> {
    const { serverLocks, heldLocks } = this.#settings;
    if (heldLocks.keepsOthersFromWriting) throw sqlErrors.cantUpdateWithReadLock();
    return serverLocks.withCommitLock(heldLocks.patience, step);
  }

  #reserveAndCommit(transaction: Transaction): ValueOrPromise<unknown> {
    const wait = this.#settings.reserveMemory?.(transaction);
    if (wait === undefined) return this.#claimAndCommit(transaction);
    return this.#waitBeforeCommit(transaction, wait).then(() => this.#claimAndCommit(transaction));
  }

  #claimAndCommit(transaction: Transaction): ValueOrPromise<unknown> {
    const claim = this.#settings.claimGtid?.(transaction);
    if (claim === undefined) return this.#commit(transaction);
    return claim.then(
      (isClaimed) => (isClaimed ? this.#commit(transaction) : transaction.rollback()),
      async (error: unknown) => {
        await transaction.rollback();
        throw error;
      },
    );
  }

  #commit(transaction: Transaction): ValueOrPromise<unknown> {
    const { tracer } = this.#settings;
    return tracer === undefined
      ? this.#commitNow(transaction)
      : tracer.span('commit', {}, () => this.#commitNow(transaction));
  }

  #commitNow(transaction: Transaction): ValueOrPromise<unknown> {
    const { serverLocks } = this.#settings;
    this.commits++;
    this.writtenBytes += transaction.sizeBytes;
    if (!writesPersistentTables(transaction)) return transaction.commit();
    if (!serverLocks.enterCommit()) return this.#commitAfterGlobalReadLock(transaction);
    let committed: ValueOrPromise<unknown>;
    try {
      committed = transaction.commit();
    } catch (error) {
      serverLocks.leaveCommit();
      throw error;
    }
    if (!isPromise(committed)) {
      serverLocks.leaveCommit();
      return committed;
    }
    this.committing = transaction;
    return committed.finally(() => {
      serverLocks.leaveCommit();
      this.committing = undefined;
    });
  }

  /** Waits for the global read lock to be released, and then commits. */
  async #commitAfterGlobalReadLock(transaction: Transaction): Promise<void> {
    const { serverLocks, heldLocks } = this.#settings;
    const allowed = async () => serverLocks.untilCommitsAllowed(heldLocks.patience, 'Waiting for commit lock');
    this.committing = transaction;
    await this.#waitBeforeCommit(transaction, allowed());
    await this.#commit(transaction);
  }

  /** If the wait fails, the transaction is rolled back. */
  async #waitBeforeCommit(transaction: Transaction, wait: Promise<unknown>): Promise<void> {
    this.committing = transaction;
    try {
      await wait;
    } catch (error) {
      await transaction.rollback();
      throw error;
    } finally {
      this.committing = undefined;
    }
  }

  /** Runs the commit or rollback, and then reports the end of the transaction, whatever the outcome. */
  #end(transaction: Transaction, last: () => ValueOrPromise<unknown>): ValueOrPromise<void> {
    const ended = (): void => this.#settings.ended(transaction);
    let outcome: ValueOrPromise<unknown>;
    try {
      outcome = last();
    } catch (error) {
      ended();
      throw error;
    }
    if (isPromise(outcome)) return outcome.then(ended, rethrowAfter(ended));
    ended();
    return undefined;
  }
}

function rethrowAfter(action: () => void): (error: unknown) => never {
  return (error) => {
    action();
    throw error;
  };
}
