/**
 * The keys that a transaction has locked. A pessimistic transaction requests their locks from the regions, and an
 * optimistic one only lists them for its commit. With local regions and no conflict, a few keys are locked synchronously.
 */

import {
  type ActiveFeatures,
  assert,
  chain,
  isPromise,
  type Key,
  NO_TS,
  reportIfBug,
  type Ts,
  type ValueOrPromise,
} from '../../../base/index.ts';
import { type AttachedIntents, rangeAround } from '../../mvcc/range-lock.ts';
import type { OkOrFailed, PessimisticLockReply, RegionService } from '../../txn/region-service.ts';
import { type ClientContext, newBackOff } from '../client-context.ts';
import { MAX_SMALL_TRANSACTION_KEYS } from '../commit/commit-plan.ts';
import { isRetryable, keyFailure, keyOf, regionFailure, requestMayHaveExecuted } from '../failures.ts';
import { ageMsOf, type HeartBeatSender, type TransactionStart } from '../heart-beats.ts';
import type { Membuffer } from '../membuffer.ts';
import { forEachRegion } from '../region-groups.ts';
import { batchesLocks } from '../region-router.ts';
import {
  type LockOptions,
  type LockPrefetcher,
  type LockResult,
  type Transaction,
  TransactionError,
} from '../storage.ts';
import { SHARED_MIN_COMMIT_TS } from '../tikv-locks/lock-probe.ts';
import { lockBatchAt } from './lock-batch.ts';
import type { LockWaiter, WaitLimit } from './lock-waiter.ts';
import { LockedKeys, type ReadonlyLockedKeys } from './locked-keys.ts';
import type { RangeLocks } from './range-locks.ts';
import { releaseLocks } from './release-locks.ts';
import { TentativeLocks } from './tentative-locks.ts';

/** The number of keys locked individually between two yields. */
const KEYS_PER_YIELD = 256;
/** More keys than this are locked with one request even in a single process. */
const MAX_UNBATCHED_LOCK_KEYS = 32;
/** The limits on the values that are remembered with their locks. When there are too many, all are forgotten. */
const MAX_CACHED_VALUES = 128;
const MAX_CACHED_VALUE_BYTES = 4096;

const NO_VALUES: ReadonlyMap<Key, Uint8Array> = new Map();

/** The transaction that holds the locks. */
export interface LockingTransaction
  extends TransactionStart,
    HeartBeatSender,
    Pick<Transaction, 'mode' | 'currentReader'> {
  readonly isFinished: boolean;
  /** Throws if the transaction has ended. */
  checkActive(): void;
  /** Yields the event loop, and throws if the statement is interrupted or the transaction has ended. */
  yieldPoint(): Promise<void>;
}

/** What the key locks and the range locks need of `TransactionLocks`. */
export interface LockOwner {
  readonly context: ClientContext;
  readonly waiter: LockWaiter;
  readonly features: ActiveFeatures;
  /** The stores fail a request that relies on a lost lock, even if no other transaction has written there since. */
  readonly checksHeldLocks: boolean;
  readonly sharesKeys: boolean;
  readonly transaction: LockingTransaction;
  readonly buffer: Membuffer;
  readonly writesNewKeys: boolean;
  openKeyLocks(): KeyLocks;
  openRangeLocks(): RangeLocks;
  /** Returns the write intents that the request for the lock on `key` should carry. */
  intentsToAttach(region: RegionService, key: Key, options: LockOptions): AttachedIntents | undefined;
}

export interface LockOperation {
  readonly keys: readonly Key[];
  readonly options: LockOptions;
  readonly waitLimit: WaitLimit;
  readonly locked: Key[];
  readonly values: Map<Key, Uint8Array>;
  /** Set for shared locks if there are `SharedKeyLocks`. It collects the keys that other readers hold, with the for_update_ts of their locks. */
  readonly readers?: Map<Key, Ts> | undefined;
}

/** Shared locks on stores whose only lock is the exclusive lock of a key. */
export interface SharedKeyLocks {
  /** Returns whether the transaction holds the key's lock with the mark that lets other readers pass. */
  isMarked(key: Key): boolean;
  /** `heldAt` is the for_update_ts of the lock that the transaction had before. */
  onLocked(key: Key, heldAt: Ts | undefined, locking: LockOperation): void;
  onUnlocked(key: Key): void;
  /** Returns whether the operation should not wait for a reader, so that its first request must not wait at all. */
  passesReaders(locking: LockOperation): boolean;
  /** Replaces a reply that names a reader's lock, if the operation passes it. */
  passReader(sent: ValueOrPromise<PessimisticLockReply>, locking: LockOperation): ValueOrPromise<PessimisticLockReply>;
  /** Adds the keys that other readers hold to the result, and those that were not requested after the first of them. */
  join(locking: LockOperation): Promise<LockResult>;
}

export class KeyLocks implements LockPrefetcher {
  readonly #owner: LockOwner;
  readonly #context: ClientContext;
  readonly #transaction: LockingTransaction;
  readonly #startTs: Ts;
  readonly #buffer: Membuffer;
  readonly #waiter: LockWaiter;
  #locked: LockedKeys | undefined;
  readonly #shared: SharedKeyLocks | undefined;
  #primary: Key | undefined;
  #tentative: TentativeLocks | undefined;
  #forUpdateTs: Ts;
  /** The committed values of recently locked keys. Null means that the key does not exist. */
  #cachedValues: Map<Key, Uint8Array | null> | undefined;

  constructor(owner: LockOwner, shared: SharedKeyLocks | undefined) {
    this.#owner = owner;
    this.#context = owner.context;
    this.#transaction = owner.transaction;
    this.#startTs = owner.transaction.startTs;
    this.#buffer = owner.buffer;
    this.#waiter = owner.waiter;
    this.#shared = shared;
    this.#forUpdateTs = this.#startTs;
  }

  /** The locked keys with the for_update_ts of their locks, or undefined if there are none. */
  get locked(): ReadonlyLockedKeys | undefined {
    return this.#locked;
  }

  /** The primary key of the transaction, which the first pessimistic lock sets. */
  get primary(): Key | undefined {
    return this.#primary;
  }

  /** The newest timestamp at which the transaction has locked anything. */
  get forUpdateTs(): Ts {
    return this.#forUpdateTs;
  }

  /** In a single process, only a waiter that finds the primary lock expired removes locks, and it removes that one first. */
  get mayHaveLostLocks(): boolean {
    const primary = this.#primary;
    if (primary === undefined || this.#locked === undefined) return false;
    if (this.#context.traits.mayLoseLocks) return true;
    const region = this.#context.router.locate(primary);
    if (isPromise(region)) region.catch(reportIfBug);
    return (
      isPromise(region) || region.shortcuts?.isLockedBy?.(primary, this.#startTs, this.#locked.get(primary)!) !== true
    );
  }

  get hasTentative(): boolean {
    return this.#tentative !== undefined;
  }

  advanceForUpdateTs(forUpdateTs: Ts): void {
    if (forUpdateTs > this.#forUpdateTs) this.#forUpdateTs = forUpdateTs;
  }

  lockKeys(keys: readonly Key[], options: LockOptions): ValueOrPromise<LockResult> {
    const locking: LockOperation = {
      keys,
      options,
      waitLimit: this.#waiter.waitLimit(options.waitTimeoutMs, options.skipLocked ? options.forUpdateTs : undefined),
      locked: [],
      values: options.returnValues === true ? new Map() : (NO_VALUES as Map<Key, Uint8Array>),
      readers: options.isShared === true && this.#shared !== undefined ? new Map() : undefined,
    };
    this.advanceForUpdateTs(options.forUpdateTs);
    if (this.#transaction.mode === 'optimistic') return this.#lockOptimistically(locking);
    if (this.#isCoveredByRangeLock(keys, options)) return { locked: keys, values: NO_VALUES };
    const maxUnbatched = keys.length > 1 && batchesLocks(this.#context.router) ? 1 : MAX_UNBATCHED_LOCK_KEYS;
    const done =
      keys.length > maxUnbatched && mayLockInBatch(options)
        ? this.#lockInBatches(locking)
        : this.#lockKeysFromIndex(locking, 0);
    const shared = this.#shared;
    return shared === undefined || locking.readers === undefined ? done : chain(done, () => shared.join(locking));
  }

  /**
   * An exclusive range lock keeps other transactions from locking or writing its keys, just as key locks would. A large
   * transaction therefore does without those. A small one takes them, because its commit protocols rely on them.
   */
  #isCoveredByRangeLock(keys: readonly Key[], { forUpdateTs, returnValues, shouldNotExist }: LockOptions): boolean {
    if ((this.#locked?.size ?? 0) <= MAX_SMALL_TRANSACTION_KEYS || !this.#context.traits.hasRangeLocks) return false;
    if (keys.length === 0 || returnValues === true || shouldNotExist === true || this.#tentative !== undefined)
      return false;
    const sinceTs = this.#owner.openRangeLocks().held.unchangedSinceTs({ range: rangeAround(keys), mode: 'exclusive' });
    return sinceTs !== undefined && sinceTs <= forUpdateTs;
  }

  /**
   * Locks consecutive keys of a region with one request. A key that the batch cannot lock is requested individually, so
   * the outcome is the same as with single requests in the given order.
   */
  async #lockInBatches(locking: LockOperation): Promise<LockResult> {
    const { keys } = locking;
    const mayHold = new Set<Key>();
    const isSingle = (key: Key): boolean => this.#isLockedOrWritten(key, locking);
    try {
      let obstacle: Key | undefined;
      for (let i = 0; i < keys.length && !encounteredSharedLock(locking);) {
        const key = keys[i]!;
        const region = await this.#waiter.waitInterruptibly(this.#context.router.locate(key));
        const run = lockBatchAt(region.range, keys, i, (next) => next === obstacle || isSingle(next));
        if (run.length > 1) {
          const met = await this.#lockBatch(region, run, locking, mayHold).catch((error: unknown) => {
            if (!isRetryable(error)) throw regionFailure(error);
            return key;
          });
          if (!batchesLocks(this.#context.router)) await this.#transaction.yieldPoint();
          if (met === undefined) i += run.length;
          else obstacle = met;
          continue;
        }
        if (!this.#isLockedAlready(key, locking)) await this.#lockKey(key, locking);
        if (++i % KEYS_PER_YIELD === 0) await this.#transaction.yieldPoint();
      }
    } catch (error) {
      const strays = [...mayHold].filter((key) => this.#locked?.has(key) !== true);
      if (strays.length > 0) await this.#releaseInBackground(strays);
      throw error;
    }
    return { locked: locking.locked, values: locking.values };
  }

  /**
   * Locks all keys of the batch or none. On failure it returns the key to request individually. Keys that a request
   * without a response may have locked are added to `mayHold`. Throws the errors of the region and of the store.
   */
  async #lockBatch(
    region: RegionService,
    keys: readonly Key[],
    locking: LockOperation,
    mayHold: Set<Key>,
  ): Promise<Key | undefined> {
    const { forUpdateTs, shouldNotExist = false } = locking.options;
    const [first] = keys as [Key];
    let reply: OkOrFailed;
    try {
      reply = await region.pessimisticLockAll({
        keys,
        primary: this.#primary ?? first,
        startTs: this.#startTs,
        lockTtlMs: this.#lockTtlMs(),
        minCommitTs: this.#minCommitTsFor(locking),
        forUpdateTs,
        shouldNotExist,
      });
    } catch (error) {
      if (isRetryable(error) && requestMayHaveExecuted(error)) for (const key of keys) mayHold.add(key);
      throw error;
    }
    if (reply.kind === 'failed') return keys.find((key) => key === keyOf(reply.error)) ?? first;
    if (this.#transaction.isFinished) return this.#releaseLocksGrantedAfterEnd(keys);
    const locked = this.#locked ?? this.#initializePrimaryLock(first);
    if (this.#shared !== undefined) for (const key of keys) this.#shared.onLocked(key, locked.get(key), locking);
    locked.setAll(keys, forUpdateTs);
    locking.locked.push(...keys);
    return undefined;
  }

  #recordLock(key: Key, forUpdateTs: Ts, locking: LockOperation): void {
    const locked = this.#locked ?? this.#initializePrimaryLock(key);
    this.#shared?.onLocked(key, locked.get(key), locking);
    locked.set(key, forUpdateTs);
  }

  #releaseInBackground(keys: readonly Key[]): ValueOrPromise<unknown> {
    return this.#context.background.run(async () => await releaseLocks(this.#context, this.#startTs, keys));
  }

  #lockKeysFromIndex(locking: LockOperation, from: number): ValueOrPromise<LockResult> {
    for (let i = from; i < locking.keys.length && !encounteredSharedLock(locking); i++) {
      if (i === from + KEYS_PER_YIELD) return this.#lockRemainingKeysAsync(locking, i);
      const key = locking.keys[i]!;
      if (this.#isLockedAlready(key, locking)) continue;
      const reply = this.#lockKey(key, locking);
      if (isPromise(reply)) return reply.then(() => this.#lockKeysFromIndex(locking, i + 1));
    }
    return { locked: locking.locked, values: locking.values };
  }

  async #lockRemainingKeysAsync(locking: LockOperation, from: number): Promise<LockResult> {
    await this.#transaction.yieldPoint();
    return this.#lockKeysFromIndex(locking, from);
  }

  /**
   * A key that is already locked needs no request unless its value is needed and unknown, because no other transaction
   * can have changed it.
   */
  #isLockedAlready(key: Key, locking: LockOperation): boolean {
    const { options, locked } = locking;
    if (this.#locked === undefined) return false;
    if (this.#tentative !== undefined && this.#confirmTentativeLock(key, locking)) return true;
    if (!this.#locked.has(key) || this.#isUpgrade(key, locking)) return false;
    if (options.shouldNotExist === true || (options.returnValues === true && !this.#useCachedValue(key, locking)))
      return false;
    locked.push(key);
    return true;
  }

  /**
   * Adds the value of a locked key to the result. Returns false if the value is unknown or a local region has lost the
   * lock. If a remote region has lost it, the commit finds that out.
   */
  #useCachedValue(key: Key, { values }: LockOperation): boolean {
    if (!this.#context.traits.cachesLockedValues) return false;
    const own = this.#buffer.get(key);
    const value = own === undefined ? this.#cachedValues?.get(key) : own.value;
    if (value === undefined) return false;
    const region = this.#context.router.locate(key);
    if (isPromise(region) || region.shortcuts?.isLockedBy?.(key, this.#startTs, this.#locked!.get(key)!) === false)
      return false;
    if (value !== null) values.set(key, value);
    return true;
  }

  #cacheValue(key: Key, value: Uint8Array | undefined): void {
    if (!this.#context.traits.cachesLockedValues || (value?.length ?? 0) > MAX_CACHED_VALUE_BYTES) return;
    this.#cachedValues ??= new Map();
    if (this.#cachedValues.size === MAX_CACHED_VALUES) this.#cachedValues.clear();
    this.#cachedValues.set(key, value ?? null);
  }

  /** Only a request with a newer for_update_ts rewrites a lock, and with it the mark that lets other readers pass. */
  #isUpgrade(key: Key, { readers }: LockOperation): boolean {
    return readers === undefined && this.#shared?.isMarked(key) === true;
  }

  #isLockedOrWritten(key: Key, locking?: LockOperation): boolean {
    const isHeld = this.holdsLock(key) && (locking === undefined || !this.#isUpgrade(key, locking));
    return isHeld || this.#buffer.get(key) !== undefined || this.#tentative?.get(key) !== undefined;
  }

  get isReady(): boolean {
    return this.#primary !== undefined;
  }

  async lockTentatively(all: readonly Key[], values: ReadonlyMap<Key, Uint8Array>, forUpdateTs: Ts): Promise<boolean> {
    this.#transaction.checkActive();
    const keys = [...new Set(all)].filter((key) => !this.#isLockedOrWritten(key));
    const primary = this.#primary;
    if (primary === undefined) return keys.length === 0;
    this.advanceForUpdateTs(forUpdateTs);
    this.#tentative ??= new TentativeLocks(this.#context);
    this.#waiter.beforeWait = () => this.releaseTentative();
    const tentative = this.#tentative;
    const [lockTtlMs, minCommitTs] = [this.#lockTtlMs(), this.#leastCommitTs()];
    const request = { keys, primary, startTs: this.#startTs, lockTtlMs, minCommitTs, forUpdateTs };
    const areLocked = await tentative.lock(request, values);
    return this.#transaction.isFinished ? this.#releaseLocksGrantedAfterEnd(keys) : areLocked;
  }

  /** Serves a lock request from a tentative lock, as the store would. Returns false if there is none. */
  #confirmTentativeLock(key: Key, { options, locked, values }: LockOperation): boolean {
    const lock = this.#tentative?.get(key);
    if (lock === undefined || lock.forUpdateTs > options.forUpdateTs) return false;
    const own = this.#buffer.get(key);
    const value = own === undefined ? lock.value : (own.value ?? undefined);
    if (options.shouldNotExist === true && value !== undefined)
      throw new TransactionError('key-exists', 'the key exists', key);
    if (!this.holdsLock(key)) {
      if (options.onlyIfExists === true && lock.value === undefined) return true;
      this.#locked?.set(key, lock.forUpdateTs);
    }
    locked.push(key);
    if (options.returnValues === true && value !== undefined) values.set(key, value);
    return true;
  }

  /** Releases the tentative locks that were not requested. */
  releaseTentative(): ValueOrPromise<void> {
    const unused = this.#tentative?.keys().filter((key) => !this.holdsLock(key));
    if (unused === undefined) return undefined;
    this.#tentative = undefined;
    this.#waiter.beforeWait = undefined;
    return unused.length === 0 ? undefined : releaseLocks(this.#context, this.#startTs, unused);
  }

  /** Locks one key or throws. Returns a promise if it has to wait. */
  #lockKey(key: Key, locking: LockOperation): ValueOrPromise<void> {
    let mayHold = false;
    let metRangeLock = false;
    let attached: AttachedIntents | undefined;
    // Not every store reports a wait that has ended, so the first request does not wait if the caller needs to know.
    const { options } = locking;
    let probes = options.failsIfChanged === true || this.#shared?.passesReaders(locking) === true;
    const reply = this.#waiter.request<Extract<PessimisticLockReply, { kind: 'locked' }>>({
      key,
      waitLimit: locking.waitLimit,
      send: (region, waitMs, keepsPlace) => {
        attached = options.intentsFor && this.#owner.intentsToAttach(region, key, options);
        const sent = region.pessimisticLock(this.#lockRequest(key, locking, keepsPlace, attached), probes ? 0 : waitMs);
        return this.#shared?.passReader(sent, locking) ?? sent;
      },
      modeAt: singleKeyLockMode,
      blocked: (kind) => {
        probes = false;
        metRangeLock ||= kind === 'range-locked';
      },
      mayHold: () => {
        mayHold = true;
        if (attached !== undefined) this.#owner.openRangeLocks().onWritesRolledBack?.();
      },
    });
    if (!isPromise(reply)) return reply && this.#onLockReply(key, locking, reply);
    return reply
      .then((late) => {
        if (late === undefined) return undefined;
        if (this.#transaction.isFinished) return this.#releaseLocksGrantedAfterEnd([key]);
        if (attached !== undefined && late.kind === 'locked')
          this.#owner.openRangeLocks().setEarlyIntents?.(attached.keys.slice(0, late.attachedCount ?? 0));
        this.#onLockReply(key, locking, late);
        if (metRangeLock && locking.options.failsIfChanged === true)
          throw new TransactionError('write-conflict', 'the key was locked after a wait for a range lock', key);
        return undefined;
      })
      .catch(async (error: unknown) => {
        if (mayHold && this.#locked?.has(key) !== true) await this.#releaseInBackground([key]);
        throw error;
      });
  }

  #onLockReply(key: Key, locking: LockOperation, reply: PessimisticLockReply): void {
    if (reply.kind === 'failed') {
      if (reply.error.kind === 'write-conflict' && skipsChangedKeys(locking.options)) return;
      throw keyFailure(reply.error);
    }
    const heldAt = this.#locked?.get(key);
    if (!reply.isLocked && heldAt === undefined) return;
    if (heldAt !== undefined && reply.lockedWithConflictTs > heldAt)
      throw lostLockError(key, reply.lockedWithConflictTs);
    this.#recordLock(key, reply.forUpdateTs, locking);
    this.advanceForUpdateTs(reply.forUpdateTs);
    const { returnValues = false, failsIfChanged = false, forUpdateTs, readValues } = locking.options;
    if ((!returnValues || failsIfChanged) && reply.lockedWithConflictTs > forUpdateTs)
      throw keyChangedError(key, locking, reply.lockedWithConflictTs);
    locking.locked.push(key);
    // A lock without a conflict shows that the key is as the caller has read it.
    const isAsRead = readValues !== undefined && heldAt === undefined && reply.lockedWithConflictTs === NO_TS;
    if (isAsRead && this.#buffer.get(key) === undefined) this.#cacheValue(key, readValues.get(key));
    if (!returnValues) return;
    this.#tentative?.remember(key, { forUpdateTs: reply.forUpdateTs, value: reply.value });
    this.#cacheValue(key, reply.value);
    const own = this.#buffer.get(key);
    const value = own === undefined ? reply.value : (own.value ?? undefined);
    if (value !== undefined) locking.values.set(key, value);
  }

  #initializePrimaryLock(primary: Key): LockedKeys {
    assert(this.#transaction.mode === 'pessimistic', 'only a pessimistic transaction holds locks');
    this.#locked = new LockedKeys();
    this.#primary = primary;
    this.#context.heartBeats.add(this.#transaction);
    return this.#locked;
  }

  /** Releases locks that were granted after the transaction ended, which nothing else would release. */
  async #releaseLocksGrantedAfterEnd(keys: readonly Key[]): Promise<never> {
    await releaseLocks(this.#context, this.#startTs, keys);
    throw new TransactionError('aborted', 'the transaction ended while it waited for a lock', keys[0]);
  }

  /**
   * The request for a lock that is already held fails if the lock was lost with a leader's memory. TiKV grants it again,
   * so it has its original for_update_ts, and the response then reveals any version committed since.
   */
  #lockRequest(key: Key, locking: LockOperation, keepsPlace: boolean, attached: AttachedIntents | undefined) {
    const { options } = locking;
    const heldAt = this.#locked?.get(key);
    const isNewer = heldAt === undefined || (this.#isUpgrade(key, locking) && options.forUpdateTs > heldAt);
    const own = this.#buffer.get(key);
    if (options.shouldNotExist === true && own !== undefined && own.value !== null)
      throw new TransactionError('key-exists', 'the key exists', key);
    return {
      key,
      primary: this.#primary ?? key,
      startTs: this.#startTs,
      lockTtlMs: this.#lockTtlMs(),
      minCommitTs: this.#minCommitTsFor(locking),
      forUpdateTs: isNewer ? options.forUpdateTs : heldAt,
      shouldNotExist: options.shouldNotExist === true && own === undefined,
      returnValues: options.returnValues === true,
      lockOnlyIfExists: options.onlyIfExists === true,
      allowLockWithConflict: !skipsChangedKeys(options),
      keepsPlace,
      isHeld: heldAt !== undefined && this.#owner.checksHeldLocks,
      attached,
    };
  }

  #lockTtlMs(): number {
    return this.#context.heartBeats.lockTtlMs + ageMsOf(this.#context, this.#transaction);
  }

  #leastCommitTs(): Ts {
    return (this.#forUpdateTs + 1n) as Ts;
  }

  #minCommitTsFor({ readers }: LockOperation): Ts {
    return readers === undefined ? this.#leastCommitTs() : SHARED_MIN_COMMIT_TS;
  }

  holdsLock(key: Key): boolean {
    return this.#locked?.has(key) === true;
  }

  unlockLast(keys: readonly Key[]): ValueOrPromise<void> {
    const locked = this.#locked;
    if (locked === undefined || this.#transaction.mode === 'optimistic') return undefined;
    if (this.#tentative !== undefined) return chain(this.releaseTentative(), () => this.unlockLast(keys));
    // Other locks name the primary, so it is released only with all of them.
    const free = keys.length < locked.size ? keys.filter((key) => key !== this.#primary) : keys;
    for (const key of free) {
      locked.delete(key);
      this.#cachedValues?.delete(key);
      this.#shared?.onUnlocked(key);
    }
    if (locked.size === 0) {
      this.#locked = undefined;
      this.#primary = undefined;
    }
    return releaseLocks(this.#context, this.#startTs, free);
  }

  /**
   * TiKV has no write intents, so pessimistic locks show the keys to locking reads (`tikv-locks/`). The commit does not
   * need these locks, so it does not wait for one that another transaction holds.
   */
  async lockWrites(keys: readonly Key[]): Promise<void> {
    const options = { forUpdateTs: this.#forUpdateTs, waitTimeoutMs: 0 };
    const locking: LockOperation = {
      keys,
      options,
      waitLimit: this.#waiter.waitLimit(0),
      locked: [],
      values: new Map(),
    };
    const mayHold = new Set<Key>();
    const backOff = newBackOff(this.#context);
    const lock = (part: readonly Key[]): ValueOrPromise<void> =>
      this.#waiter.waitInterruptibly(
        forEachRegion(this.#context, part, backOff, (region, group) =>
          this.#lockBatch(region, group, locking, mayHold),
        ),
      );
    try {
      let from = 0;
      // The first lock chooses the primary key, which the others must name.
      while (this.#primary === undefined && from < keys.length) await lock([keys[from++]!]);
      await lock(keys.slice(from));
    } catch (error) {
      throw regionFailure(error);
    } finally {
      for (const key of locking.locked) mayHold.delete(key);
      if (mayHold.size > 0) await this.#releaseInBackground([...mayHold]);
    }
  }

  /**
   * In optimistic mode no lock is taken. The keys take part in the commit, which fails with a conflict if they have
   * changed.
   */
  #lockOptimistically(locking: LockOperation): ValueOrPromise<LockResult> {
    const { keys, options } = locking;
    // A commit of new keys does not look at what a key holds, so a lock record would replace an existing value.
    if (!this.#owner.writesNewKeys) {
      this.#locked ??= new LockedKeys();
      for (const key of keys) this.#locked.set(key, this.#startTs);
    }
    if (options.returnValues !== true && options.shouldNotExist !== true)
      return { locked: keys, values: locking.values };
    return chain(this.#transaction.currentReader(this.#startTs).batchGet(keys), (values) => {
      const existing = options.shouldNotExist === true ? keys.find((key) => values.has(key)) : undefined;
      if (existing !== undefined) throw new TransactionError('key-exists', 'the key exists', existing);
      return { locked: keys, values: options.returnValues === true ? values : NO_VALUES };
    });
  }

  /** Releases all locks, including the tentative ones. */
  releaseAll(): ValueOrPromise<void> {
    const locked = this.#locked;
    for (const key of this.#tentative?.keys() ?? []) locked?.set(key, this.#startTs);
    this.forget();
    if (locked === undefined || this.#transaction.mode === 'optimistic') return undefined;
    return releaseLocks(this.#context, this.#startTs, [...locked.keys()]);
  }

  /** Forgets the locks without releasing them. */
  forget(): void {
    this.#tentative = undefined;
    this.#locked = undefined;
    this.#cachedValues = undefined;
  }
}

function singleKeyLockMode(): 'key' {
  return 'key';
}

/** The other reader probably holds the remaining keys too, so they are not requested. SKIP LOCKED must try each. */
export function encounteredSharedLock({ readers, options }: LockOperation): boolean {
  return readers !== undefined && readers.size > 0 && options.skipLocked !== true;
}

/** Returns whether the keys can be locked in batches, which return no per-key results. */
function mayLockInBatch({ returnValues, shouldNotExist, onlyIfExists }: LockOptions): boolean {
  return onlyIfExists !== true && (returnValues !== true || shouldNotExist === true);
}

function lostLockError(key: Key, commitTs: Ts): TransactionError {
  return new TransactionError(
    'aborted',
    `the pessimistic lock was lost, and another transaction changed the key at ${commitTs}`,
    key,
  );
}

/**
 * The error for a key that is locked on a version that the statement has not read, so the statement must be retried.
 * The lock is kept so that the retry cannot conflict again, and so that other waiters keep waiting instead of failing
 * one after another.
 */
function keyChangedError(key: Key, locking: LockOperation, commitTs: Ts): TransactionError {
  const { forUpdateTs } = locking.options;
  return new TransactionError(
    'write-conflict',
    `write conflict: the key changed at ${commitTs}, after for_update_ts ${forUpdateTs}; the lock was still acquired`,
    key,
  );
}

/** A key that has changed since `forUpdateTs` was locked while the statement ran, so SKIP LOCKED may pass it. */
function skipsChangedKeys({ skipLocked, returnValues }: LockOptions): boolean {
  return skipLocked === true && returnValues !== true;
}
