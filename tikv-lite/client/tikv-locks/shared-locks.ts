/**
 * Shared row locks on TiKV. The first reader takes the key's pessimistic lock and marks it as shared. Later readers see
 * the mark, take no lock, and validate the key at their commit.
 */

import { chain, type Key, maxOfTs, nextKey, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import type { PessimisticLockReply } from '../../txn/region-service.ts';
import { encounteredSharedLock, type LockOperation, type LockOwner, type SharedKeyLocks } from '../locks/key-locks.ts';
import { type LockResult, TransactionError } from '../storage.ts';
import { bypassSharedLock, sharedLockIn } from './lock-probe.ts';
import { validateReads } from './range-validation.ts';

export class MarkedSharedLocks implements SharedKeyLocks {
  readonly #owner: LockOwner;
  /** The keys whose locks this transaction has marked. */
  readonly #marked = new Set<Key>();

  constructor(owner: LockOwner) {
    this.#owner = owner;
  }

  isMarked(key: Key): boolean {
    return this.#marked.has(key);
  }

  onLocked(key: Key, heldAt: Ts | undefined, { readers }: LockOperation): void {
    if (readers !== undefined) {
      if (heldAt === undefined) this.#marked.add(key);
    } else if (this.#marked.delete(key)) {
      // The upgrade has raised the lock's for_update_ts, so it would not reveal that the shared lock had been lost.
      this.#owner.openRangeLocks().held.add({ range: { start: key, end: nextKey(key) }, mode: 'shared' }, heldAt!);
    }
  }

  onUnlocked(key: Key): void {
    this.#marked.delete(key);
  }

  passesReaders({ readers, options }: LockOperation): boolean {
    return readers !== undefined || options.shouldNotExist === true;
  }

  passReader(
    sent: ValueOrPromise<PessimisticLockReply>,
    { readers, options }: LockOperation,
  ): ValueOrPromise<PessimisticLockReply> {
    if (options.shouldNotExist === true) return chain(sent, (reply) => this.#checkDuplicate(reply));
    return readers === undefined ? sent : chain(sent, (reply) => bypassSharedLock(reply, readers));
  }

  /** Turns the reply for an existing key that a reader holds into that for a duplicate. */
  async #checkDuplicate(reply: PessimisticLockReply): Promise<PessimisticLockReply> {
    const lock = sharedLockIn(reply);
    if (lock === undefined) return reply;
    const { key } = lock;
    const readTs = maxOfTs(lock.forUpdateTs, this.#owner.openKeyLocks().forUpdateTs);
    const value = await this.#owner.transaction.currentReader(readTs).get(key);
    return value === undefined ? reply : { kind: 'failed', error: { kind: 'already-exist', key } };
  }

  async join(locking: LockOperation): Promise<LockResult> {
    const { options, locked, values, readers } = locking;
    if (readers === undefined || readers.size === 0) return { locked, values };
    const { forUpdateTs: readTs, waitTimeoutMs, returnValues, onlyIfExists } = options;
    const own = new Set(locked);
    const keys = locking.keys.filter((key) => (encounteredSharedLock(locking) ? !own.has(key) : readers.has(key)));
    const ranges = [...new Set(keys)].sort().map((start) => ({ start, end: nextKey(start) }));
    const locks = ranges.map((range) => ({ range, mode: 'shared' as const }));
    const lockedTs = [...readers.values()].reduce(maxOfTs);
    if ((await this.#owner.openRangeLocks().lock(locks, { readTs, waitTimeoutMs })) !== undefined)
      throw new TransactionError('write-conflict', 'another transaction was writing one of the keys', keys[0]);
    // The other readers' locks protect the keys only from their for_update_ts on.
    const reads = ranges.map((range) => ({ range, sinceTs: readTs }));
    if (lockedTs > readTs) await validateReads(this.#owner, reads, lockedTs);
    if (returnValues === true) {
      const found = await this.#owner.transaction.currentReader(readTs).batchGet(keys);
      for (const [key, value] of found) values.set(key, value);
    }
    return { locked: locked.concat(onlyIfExists === true ? keys.filter((key) => values.has(key)) : keys), values };
  }
}
