/**
 * Reads one row by a unique key and locks it. Like InnoDB and like an upsert, it locks the index entry before the row, so
 * that they cannot deadlock on the two.
 */

import { chain, type Key, type ValueOrPromise } from '../../../base/index.ts';
import type { RowLock } from '../../planning/plan/logical-plan.ts';
import { LockingReader } from '../../schema/table/locking-reader.ts';
import type { StatementLocks } from '../../schema/table/statement-locks.ts';
import { shareLockAvailableKeys, takesKeyLocks, waitTimeoutOf } from './scan-locker.ts';

export class PointLocker {
  readonly #locks: StatementLocks;
  readonly #lock: RowLock;
  readonly #takesKeyLocks: boolean;
  /** The keys that were not locked before, if they are to be released when the row is not returned. */
  readonly #lockedKeys: Key[] | undefined;
  #reader: LockingReader | undefined;

  constructor(locks: StatementLocks, lock: RowLock) {
    this.#locks = locks;
    this.#lock = lock;
    this.#takesKeyLocks = takesKeyLocks(lock, locks);
    this.#lockedKeys = this.#takesKeyLocks && (!locks.locksGaps || lock.wait === 'skip-locked') ? [] : undefined;
  }

  /** Locks a key and returns its newest value. Returns undefined if it is missing or is skipped. */
  read(key: Key): ValueOrPromise<Uint8Array | undefined> {
    if (this.#takesKeyLocks) return this.#lockAndRead(key);
    if (this.#lock.wait !== 'skip-locked') return this.#lockingReader().get(key);
    return chain(this.#locks.first.reader.get(key), (value) =>
      value === undefined
        ? undefined
        : shareLockAvailableKeys(this.#locks, [key]).then(([own]) => (own === key ? value : undefined)),
    );
  }

  /** Like `read`, for a record whose locked index entry has all the columns that are needed. */
  readCovered(key: Key): ValueOrPromise<Uint8Array | undefined> {
    if (this.#lock.kind === 'update') return this.read(key);
    if (!this.#takesKeyLocks) return this.#lockingReader().view.reader.get(key);
    // A pessimistic lock on the entry may be on a version that is newer than the statement's view.
    return chain(this.#locks.advanceToNow(), () => this.#locks.latest.reader.get(key));
  }

  /** Releases the locks that this read has taken, where the isolation level does not keep them. */
  releaseUnmatched(): ValueOrPromise<void> {
    const taken = this.#lockedKeys?.splice(0) ?? [];
    return taken.length === 0 ? undefined : this.#locks.transaction.unlockLast?.(taken);
  }

  #lockingReader(): LockingReader {
    const waitTimeoutMs = waitTimeoutOf(this.#lock, this.#locks);
    this.#reader ??= new LockingReader(this.#locks, { mode: 'shared', waitTimeoutMs });
    return this.#reader;
  }

  /** The lock is taken on the newest version, so a statement that reads nothing else needs no retry. */
  #lockAndRead(key: Key): ValueOrPromise<Uint8Array | undefined> {
    const locks = this.#locks;
    const { transaction, forUpdateTs } = locks;
    const buffered = transaction.buffered(key);
    if (buffered !== undefined) return buffered ?? undefined;
    const skipLocked = this.#lock.wait === 'skip-locked';
    const locksGap = locks.locksGaps && !skipLocked;
    const hasGapLocks = locksGap && locks.hasSharedLocks;
    const isNew = this.#lockedKeys !== undefined && transaction.holdsLock?.(key) === false;
    const taken = transaction.lockKeys([key], {
      forUpdateTs,
      waitTimeoutMs: waitTimeoutOf(this.#lock, locks),
      skipLocked,
      isShared: this.#lock.kind === 'share',
      returnValues: true,
      failsIfChanged: locks.readsMore,
      intentsFor: locks.intentsFor,
      // Without gap locks, a pessimistic lock on the missing key has to keep others from inserting it.
      onlyIfExists: !locksGap || hasGapLocks,
    });
    return chain(taken, ({ locked, values }) => {
      if (locked.length > 0 && isNew) this.#lockedKeys?.push(key);
      if (locked.length > 0 || !hasGapLocks) return values.get(key);
      return chain(locks.refreshForUpdateTs(), () => this.#lockGap(key));
    });
  }

  /** The key was missing a moment ago. If another transaction has inserted it since, it is locked after all. */
  #lockGap(key: Key): ValueOrPromise<Uint8Array | undefined> {
    const reader = new LockingReader(this.#locks, {
      mode: 'exclusive',
      waitTimeoutMs: waitTimeoutOf(this.#lock, this.#locks),
    });
    return chain(reader.batchGetForUpdate([key]), (found) => found.get(key));
  }
}
