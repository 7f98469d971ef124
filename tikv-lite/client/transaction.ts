/**
 * The client side of a read-write transaction. It reads through its write buffer, takes pessimistic locks as statements
 * request them, and passes its writes to the committer. With local regions and no lock conflicts, reads and locks are
 * synchronous.
 */

import {
  chain,
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  MAX_TS,
  NO_TS,
  type TableId,
  type Ts,
  type ValueOrPromise,
  yieldNow,
} from '../../base/index.ts';
import { MAX_STATEMENT_ORDER, nextStatement, type StatementOrder, sessionKindOf } from '../mvcc/statement-order.ts';
import type { Done, PessimisticLockReply, RecordCount, RegionService } from '../txn/region-service.ts';
import { MAX_CLEAN_UP_BACK_OFF_MS } from './back-off.ts';
import { type ClientContext, contextForReads, newBackOff } from './client-context.ts';
import { type Committing, commitTransaction, prepareTransaction } from './committer.ts';
import { isRetryable, keyFailure, keyOf, mayHaveRun, regionFailure, waitAfter } from './failures.ts';
import { ageMsOf, type HeartBeats, keepAlive, MANAGED_TTL_MS } from './heart-beats.ts';
import { lockBatchAt } from './lock-batch.ts';
import { Membuffer } from './membuffer.ts';
import { forEachRegion } from './region-groups.ts';
import { SnapshotReader } from './snapshot.ts';
import {
  type Checkpoint,
  type CommitBound,
  type EarlierWrite,
  type LockOptions,
  type LockResult,
  type PreparedLocks,
  type Reader,
  type Scanner,
  type ScanOptions,
  type Transaction,
  type TransactionActivity,
  TransactionError,
  type TransactionOptions,
} from './storage.ts';
import { UnionReader } from './union-reader.ts';

/** The number of keys locked or released individually between two yields. */
const KEYS_PER_SLICE = 256;
/** The number of keys released in batches between two yields. A killed statement waits for all these batches. */
const RELEASED_PER_SLICE = 2048;
/** More keys than this are locked with one request even in a single process. */
const FEW_KEYS = 32;
/** How often a lock wait checks whether it was interrupted. */
const WAIT_SLICE_MS = 200;

interface Locking {
  readonly keys: readonly Key[];
  readonly options: LockOptions;
  readonly deadlineMs: number;
  readonly locked: Key[];
  readonly values: Map<Key, Uint8Array>;
}

const NOBODY: readonly Transaction[] = [];
const NO_VALUES: ReadonlyMap<Key, Uint8Array> = new Map();

export class ClientTransaction implements Transaction {
  readonly startTs: Ts;
  readonly startedMs: number;
  readonly mode: 'pessimistic' | 'optimistic';
  readonly #context: ClientContext;
  /** Releases the hold that protects its snapshot from garbage collection. */
  readonly #release: () => void;
  readonly #heartBeats: HeartBeats;
  readonly #buffer: Membuffer;
  readonly #snapshot: SnapshotReader;
  readonly #reader: UnionReader;
  readonly #bound: CommitBound | undefined;
  readonly #writesNewKeys: boolean;
  #behind: readonly Transaction[];
  /** Locked keys with the for_update_ts of their locks. */
  #locked: Map<Key, Ts> | undefined;
  #primary: Key | undefined;
  #forUpdateTs: Ts;
  #isFinished = false;
  #hasUnlockedInserts = false;
  #sharesKeys = false;
  readonly #checkInterrupted: (() => void) | undefined;
  #lastOrder: StatementOrder = 0;
  /** The first order number of the newest statement, and the buffer position at its start. */
  #firstOrder: StatementOrder = 0;
  #writtenBefore = 0;
  #waitsFor: TransactionActivity['waitsFor'];

  constructor(context: ClientContext, startTs: Ts, options: TransactionOptions) {
    this.#context = context;
    this.#heartBeats = context.heartBeats;
    this.startTs = startTs;
    this.startedMs = context.clock.monotonicMs();
    this.mode = options.mode;
    this.#bound = options.commitBound;
    this.#writesNewKeys = options.writesNewKeys === true;
    this.#behind = options.behind ?? NOBODY;
    this.#checkInterrupted = options.checkInterrupted;
    this.#forUpdateTs = startTs;
    this.#buffer = new Membuffer(options.maxMemoryBytes, options.spill);
    this.#snapshot = new SnapshotReader(contextForReads(context, options.reads), startTs, options.checkInterrupted);
    this.#reader = new UnionReader(this.#snapshot, this.#buffer);
    this.#release = context.active.hold(startTs);
  }

  get isDirty(): boolean {
    return this.#buffer.size > 0 || (this.#locked !== undefined && this.#locked.size > 0);
  }

  get activity(): TransactionActivity {
    return {
      lockedKeys: this.#locked?.keys() ?? [],
      lockCount: this.#locked?.size ?? 0,
      writeCount: this.#buffer.size,
      waitsFor: this.#waitsFor,
    };
  }

  get sizeBytes(): number {
    return this.#buffer.sizeBytes;
  }

  /** The primary key of the transaction, which the first pessimistic lock sets. */
  get primary(): Key | undefined {
    return this.#primary;
  }

  get(key: Key): ValueOrPromise<Uint8Array | undefined> {
    return this.#reader.get(key);
  }

  batchGet(keys: readonly Key[]): ValueOrPromise<Map<Key, Uint8Array>> {
    return this.#reader.batchGet(keys);
  }

  scan(range: KeyRange, options: ScanOptions): Scanner {
    return this.#reader.scan(range, options);
  }

  scanCached(ranges: readonly KeyRange[], limit: number): readonly KvPair[] | undefined {
    return this.#reader.scanCached(ranges, limit);
  }

  countRecords(table: TableId): RecordCount | undefined {
    return this.#reader.countRecords(table);
  }

  currentReader(forUpdateTs: Ts): Reader {
    if (forUpdateTs === this.startTs) return this.#reader;
    return new UnionReader(new SnapshotReader(this.#context, forUpdateTs, this.#checkInterrupted), this.#buffer);
  }

  beginStatement(sessionKind = 0): StatementOrder {
    if (this.#firstOrder > 0 && this.#lastOrder === this.#firstOrder && sessionKindOf(this.#firstOrder) === sessionKind)
      return this.#firstOrder;
    this.#lastOrder = nextStatement(this.#lastOrder, sessionKind);
    this.#firstOrder = this.#lastOrder;
    this.#writtenBefore = this.#buffer.position;
    return this.#firstOrder;
  }

  nextOrder(): StatementOrder {
    if (this.#lastOrder < MAX_STATEMENT_ORDER) this.#lastOrder++;
    return this.#lastOrder;
  }

  put(key: Key, value: Uint8Array, order?: StatementOrder): EarlierWrite | undefined {
    this.#checkActive();
    return this.#buffer.write(key, value, order, false);
  }

  insert(key: Key, value: Uint8Array, order?: StatementOrder): void {
    this.#checkActive();
    this.#buffer.write(key, value, order, true);
  }

  /** Not every server that speaks TiKV's protocol checks the unlocked keys of a pessimistic transaction. */
  get insertUnlocked(): Transaction['insertUnlocked'] {
    return this.#context.isTikv ? undefined : this.#insertUnlocked;
  }

  #insertUnlocked(key: Key, value: Uint8Array, order?: StatementOrder): EarlierWrite | undefined {
    this.#checkActive();
    if (!this.#hasUnlockedInserts) this.#buffer.expectNewKeys();
    this.#hasUnlockedInserts = true;
    return this.#buffer.write(key, value, order, true);
  }

  shareKeys(): void {
    this.#sharesKeys = true;
  }

  delete(key: Key, order?: StatementOrder): EarlierWrite | undefined {
    this.#checkActive();
    return this.#buffer.write(key, null, order, false);
  }

  buffered(key: Key): Uint8Array | null | undefined {
    let value = this.#buffer.get(key)?.value;
    for (let i = this.#behind.length - 1; i >= 0 && value === undefined; i--) value = this.#behind[i]!.buffered(key);
    return value;
  }

  *writes(range: KeyRange): Iterable<readonly [Key, EarlierWrite]> {
    const writes = this.#buffer.view(range, false);
    for (let next = writes.next(); next.done !== true; next = writes.next()) yield next.value;
  }

  checkpoint(isOnly = false): Checkpoint {
    return this.#buffer.checkpoint(isOnly);
  }

  rollbackTo(checkpoint: Checkpoint): void {
    this.#buffer.rollbackTo(checkpoint);
    if (checkpoint > this.#writtenBefore) return;
    this.#writtenBefore = checkpoint;
    this.#lastOrder = this.#firstOrder;
  }

  lockKeys(keys: readonly Key[], options: LockOptions): ValueOrPromise<LockResult> {
    this.#checkActive();
    const locking: Locking = {
      keys,
      options,
      deadlineMs: options.waitTimeoutMs > 0 ? this.#context.clock.monotonicMs() + options.waitTimeoutMs : 0,
      locked: [],
      values: options.returnValues === true ? new Map() : (NO_VALUES as Map<Key, Uint8Array>),
    };
    if (options.forUpdateTs > this.#forUpdateTs) this.#forUpdateTs = options.forUpdateTs;
    if (this.mode !== 'pessimistic') return this.#lockOptimistically(locking);
    const few = this.#context.router.isRemote ? 1 : FEW_KEYS;
    if (keys.length > few && mayLockTogether(options)) return this.#lockInRuns(locking);
    return this.#lockFrom(locking, 0);
  }

  /**
   * Locks consecutive keys of a region with one request. A key that the batch cannot lock is requested individually, so
   * the outcome is the same as with single requests in the given order.
   */
  async #lockInRuns(locking: Locking): Promise<LockResult> {
    const { keys } = locking;
    const mayHold = new Set<Key>();
    const isSingle = (key: Key): boolean => this.#locked?.has(key) === true || this.#buffer.get(key) !== undefined;
    try {
      let obstacle: Key | undefined;
      for (let i = 0; i < keys.length; ) {
        const key = keys[i]!;
        const region = await this.#until(this.#context.router.locate(key));
        const run = lockBatchAt(region.range, keys, i, (next) => next === obstacle || isSingle(next));
        if (run.length > 1) {
          const met = await this.#lockRun(region, run, locking, mayHold);
          if (!this.#context.router.isRemote) await this.#yieldPoint();
          if (met === undefined) i += run.length;
          else obstacle = met;
          continue;
        }
        if (!this.#isLockedAlready(key, locking)) await this.#lockKey(key, locking);
        if (++i % KEYS_PER_SLICE === 0) await this.#yieldPoint();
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
   * without a response may have locked are added to `mayHold`.
   */
  async #lockRun(
    region: RegionService,
    keys: readonly Key[],
    locking: Locking,
    mayHold: Set<Key>,
  ): Promise<Key | undefined> {
    const { forUpdateTs, shouldNotExist = false } = locking.options;
    const [first] = keys as [Key];
    let reply: Done;
    try {
      reply = await region.pessimisticLockAll({
        keys,
        primary: this.#primary ?? first,
        startTs: this.startTs,
        lockTtlMs: this.#lockTtlMs(),
        minCommitTs: this.#leastCommitTs(),
        forUpdateTs,
        shouldNotExist,
      });
    } catch (error) {
      if (!isRetryable(error)) throw regionFailure(error);
      if (mayHaveRun(error)) for (const key of keys) mayHold.add(key);
      return first;
    }
    if (reply.kind === 'failed') return keys.find((key) => key === keyOf(reply.error)) ?? first;
    if (this.#isFinished) return this.#dropLateLocks(keys);
    setAll(this.#locked ?? this.#firstLock(first), keys, forUpdateTs);
    locking.locked.push(...keys);
    return undefined;
  }

  #releaseInBackground(keys: readonly Key[]): ValueOrPromise<unknown> {
    return this.#context.background.run(async () => await releaseLocks(this.#context, this.startTs, keys));
  }

  #lockFrom(locking: Locking, from: number): ValueOrPromise<LockResult> {
    for (let i = from; i < locking.keys.length; i++) {
      if (i === from + KEYS_PER_SLICE) return this.#lockLater(locking, i);
      const key = locking.keys[i]!;
      if (this.#isLockedAlready(key, locking)) continue;
      const reply = this.#lockKey(key, locking);
      if (isPromise(reply)) return reply.then(() => this.#lockFrom(locking, i + 1));
    }
    return { locked: locking.locked, values: locking.values };
  }

  async #lockLater(locking: Locking, from: number): Promise<LockResult> {
    await this.#yieldPoint();
    return this.#lockFrom(locking, from);
  }

  async #yieldPoint(): Promise<void> {
    await this.#buffer.whenWritten();
    await yieldNow(this.#context.timers);
    this.#checkInterrupted?.();
    this.#checkActive();
  }

  /**
   * A key that is already locked needs no request unless its value is needed, because no other transaction can have
   * changed it.
   */
  #isLockedAlready(key: Key, locking: Locking): boolean {
    const { options, locked } = locking;
    if (this.#locked === undefined) return false;
    if (!this.#locked.has(key)) return false;
    if (options.returnValues === true || options.shouldNotExist === true) return false;
    locked.push(key);
    return true;
  }

  /** Locks one key or throws. Returns a promise if it has to wait. */
  #lockKey(key: Key, locking: Locking): ValueOrPromise<void> {
    const region = this.#context.router.locate(key);
    if (isPromise(region)) return this.#lockSlowly(key, locking, undefined);
    let reply: ValueOrPromise<PessimisticLockReply>;
    try {
      reply = region.pessimisticLock(this.#lockRequest(key, locking.options), this.#sliceMs(locking));
    } catch (error) {
      if (!isRetryable(error)) throw regionFailure(error);
      return this.#lockSlowly(key, locking, undefined);
    }
    if (isPromise(reply)) return this.#lockSlowly(key, locking, reply);
    if (reply.kind === 'failed' && reply.error.kind === 'key-is-locked')
      return this.#lockSlowly(key, locking, Promise.resolve(reply));
    this.#locksTaken(key, locking, reply);
  }

  async #lockSlowly(key: Key, locking: Locking, first: Promise<PessimisticLockReply> | undefined): Promise<void> {
    const attempts = { mayHold: false };
    try {
      await this.#lockPatiently(key, locking, first, attempts);
    } catch (error) {
      if (attempts.mayHold && this.#locked?.has(key) !== true) await this.#releaseInBackground([key]);
      throw error;
    } finally {
      this.#waitsFor = undefined;
    }
  }

  /**
   * Retries until the key is locked. Sets `attempts.mayHold` if a request whose response was lost may have taken the
   * lock.
   */
  async #lockPatiently(
    key: Key,
    locking: Locking,
    first: Promise<PessimisticLockReply> | undefined,
    attempts: { mayHold: boolean },
  ): Promise<void> {
    const { options } = locking;
    const backOff = newBackOff(this.#context);
    let made = first;
    for (let attempt = 0; ; attempt++) {
      const located = this.#context.router.locate(key);
      // Do not abandon a request that is in flight.
      const region = await (made === undefined ? this.#until(located) : located);
      let reply: PessimisticLockReply;
      try {
        reply = await (made ?? region.pessimisticLock(this.#lockRequest(key, options), this.#sliceMs(locking)));
      } catch (error) {
        if (!isRetryable(error)) throw regionFailure(error);
        if (mayHaveRun(error)) attempts.mayHold = true;
        this.#context.router.failed(region, error);
        await this.#until(waitAfter(error, backOff));
        this.#checkInterrupted?.();
        continue;
      } finally {
        made = undefined;
      }
      if (reply.kind !== 'failed' || reply.error.kind !== 'key-is-locked') {
        if (this.#isFinished) return this.#dropLateLocks([key]);
        this.#locksTaken(key, locking, reply);
        return;
      }
      this.#waitsFor ??= { key, holderTs: reply.error.lock.startTs, sinceMs: this.#context.clock.monotonicMs() };
      this.#checkInterrupted?.();
      if (options.skipLocked === true && attempt > 0) return;
      const resolution = await this.#context.resolver.resolve(reply.error.lock, NO_TS);
      if (resolution === 'resolved') {
        await backOff.afterSettledLocks();
        continue;
      }
      if (options.skipLocked === true) return;
      if (options.waitTimeoutMs <= 0)
        throw new TransactionError('lock-not-available', 'another transaction holds the lock', key);
      if (this.#waitMs(locking) <= 0)
        throw new TransactionError('lock-wait-timeout', 'another transaction held the lock too long', key);
    }
  }

  /** Waits for `work`, but ends early if the statement is killed. */
  #until<T>(work: ValueOrPromise<T>): ValueOrPromise<T> {
    return this.#context.waits.until(work, this.#checkInterrupted);
  }

  #locksTaken(key: Key, locking: Locking, reply: PessimisticLockReply): void {
    if (reply.kind === 'failed') throw keyFailure(reply.error);
    const heldAt = this.#locked?.get(key);
    if (!reply.isLocked && heldAt === undefined) return;
    if (heldAt !== undefined && reply.lockedWithConflictTs > heldAt) throw lostLock(key, reply.lockedWithConflictTs);
    (this.#locked ?? this.#firstLock(key)).set(key, reply.forUpdateTs);
    if (reply.forUpdateTs > this.#forUpdateTs) this.#forUpdateTs = reply.forUpdateTs;
    const { returnValues = false, failsIfChanged = false, forUpdateTs } = locking.options;
    if ((!returnValues || failsIfChanged) && reply.lockedWithConflictTs > forUpdateTs)
      throw changedSince(key, locking, reply.lockedWithConflictTs);
    locking.locked.push(key);
    if (!returnValues) return;
    const own = this.#buffer.get(key);
    const value = own === undefined ? reply.value : (own.value ?? undefined);
    if (value !== undefined) locking.values.set(key, value);
  }

  #firstLock(primary: Key): Map<Key, Ts> {
    this.#locked = new Map();
    this.#primary = primary;
    this.#heartBeats.add(this);
    return this.#locked;
  }

  /** Releases locks that were granted after the transaction ended, which nothing else would release. */
  async #dropLateLocks(keys: readonly Key[]): Promise<never> {
    await releaseLocks(this.#context, this.startTs, keys);
    throw new TransactionError('aborted', 'the transaction ended while it waited for a lock', keys[0]);
  }

  /**
   * A lock that is already held is requested with its original for_update_ts. If it was lost (in-memory locks are lost
   * when a leader dies), the response then reveals any version committed since.
   */
  #lockRequest(key: Key, options: LockOptions) {
    const own = this.#buffer.get(key);
    if (options.shouldNotExist === true && own !== undefined && own.value !== null)
      throw new TransactionError('key-exists', 'the key exists', key);
    return {
      key,
      primary: this.#primary ?? key,
      startTs: this.startTs,
      lockTtlMs: this.#lockTtlMs(),
      minCommitTs: this.#leastCommitTs(),
      forUpdateTs: this.#locked?.get(key) ?? options.forUpdateTs,
      shouldNotExist: options.shouldNotExist === true && own === undefined,
      returnValues: options.returnValues === true,
      lockOnlyIfExists: options.onlyIfExists === true,
      allowLockWithConflict: true,
      isSentOnce: this.#context.router.hasShortcuts === true,
    };
  }

  #lockTtlMs(): number {
    return MANAGED_TTL_MS + ageMsOf(this.#context, this);
  }

  #leastCommitTs(): Ts {
    return (this.#forUpdateTs + 1n) as Ts;
  }

  #waitMs(locking: Locking): number {
    if (locking.options.skipLocked === true || locking.options.waitTimeoutMs <= 0) return 0;
    return locking.deadlineMs - this.#context.clock.monotonicMs();
  }

  /** Splits an interruptible wait into short waits. */
  #sliceMs(locking: Locking): number {
    const leftMs = this.#waitMs(locking);
    return this.#checkInterrupted === undefined ? leftMs : Math.min(leftMs, WAIT_SLICE_MS);
  }

  /**
   * In optimistic mode no lock is taken. The keys take part in the commit, which fails with a conflict if they have
   * changed.
   */
  #lockOptimistically(locking: Locking): ValueOrPromise<LockResult> {
    const { keys, options } = locking;
    // A commit of new keys does not look at what a key holds, so a lock record would replace an existing value.
    if (!this.#writesNewKeys) {
      this.#locked ??= new Map();
      for (const key of keys) this.#locked.set(key, this.startTs);
    }
    if (options.returnValues !== true && options.shouldNotExist !== true)
      return { locked: keys, values: locking.values };
    return chain(this.batchGet(keys), (values) => {
      const existing = options.shouldNotExist === true ? keys.find((key) => values.has(key)) : undefined;
      if (existing !== undefined) throw new TransactionError('key-exists', 'the key exists', existing);
      return { locked: keys, values: options.returnValues === true ? values : NO_VALUES };
    });
  }

  /** Extends the TTL of the primary lock, also during the commit. A lost lock is detected at commit. */
  async heartBeat(): Promise<void> {
    const primary = this.#primary;
    if (primary === undefined) return;
    await keepAlive(this.#context, primary, this);
  }

  commit(): ValueOrPromise<{ readonly commitTs: Ts }> {
    this.#checkActive();
    if (this.#buffer.size === 0) return chain(this.rollback(), () => ({ commitTs: this.startTs }));
    this.#isFinished = true;
    this.#behind = NOBODY;
    this.#release();
    const done = commitTransaction(this.#context, this.#committing());
    this.#leaveHeartBeats(done);
    return done;
  }

  async prepare(record: (locks: PreparedLocks) => Promise<void>): Promise<void> {
    this.#checkActive();
    this.#isFinished = true;
    this.#release();
    try {
      await prepareTransaction(this.#context, { ...this.#committing(), isPrepared: true }, record);
    } catch (error) {
      this.#leavePrepared();
      throw error;
    }
  }

  endPrepared(): void {
    this.#leavePrepared();
    this.#buffer.clear();
    this.#locked = undefined;
  }

  /** Called when a prepare has failed or the prepared transaction has ended. Its heartbeats continue until then. */
  #leavePrepared(): void {
    this.#heartBeats.delete(this);
  }

  #committing(): Committing {
    return {
      startTs: this.startTs,
      startedMs: this.startedMs,
      isPessimistic: this.mode === 'pessimistic',
      forUpdateTs: this.#forUpdateTs,
      sizeBytes: this.#buffer.sizeBytes,
      buffer: this.#buffer,
      locked: this.#locked,
      primary: this.#primary,
      bound: this.#bound,
      writesNewKeys: this.#writesNewKeys,
      hasUnlockedInserts: this.#hasUnlockedInserts,
      sharesKeys: this.#sharesKeys,
      checkInterrupted: this.#checkInterrupted,
    };
  }

  rollback(): ValueOrPromise<void> {
    if (this.#isFinished) return undefined;
    this.#isFinished = true;
    this.#release();
    this.#buffer.clear();
    const locked = this.#locked;
    this.#locked = undefined;
    if (locked === undefined || this.mode === 'optimistic') return undefined;
    this.#heartBeats.delete(this);
    return releaseLocks(this.#context, this.startTs, [...locked.keys()]);
  }

  #leaveHeartBeats(until: ValueOrPromise<unknown>): void {
    if (this.#primary === undefined) return;
    if (!isPromise(until)) {
      this.#heartBeats.delete(this);
      return;
    }
    const leave = (): void => this.#heartBeats.delete(this);
    until.then(leave, leave);
  }

  #checkActive(): void {
    if (this.#isFinished) throw new TransactionError('aborted', 'the transaction has ended');
  }
}

function setAll(locked: Map<Key, Ts>, keys: readonly Key[], forUpdateTs: Ts): void {
  for (let i = 0; i < keys.length; i++) locked.set(keys[i]!, forUpdateTs);
}

/** Returns whether the keys can be locked in batches, which return no per-key results. */
function mayLockTogether({ returnValues, shouldNotExist, onlyIfExists }: LockOptions): boolean {
  return onlyIfExists !== true && (returnValues !== true || shouldNotExist === true);
}

function lostLock(key: Key, commitTs: Ts): TransactionError {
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
function changedSince(key: Key, locking: Locking, commitTs: Ts): TransactionError {
  const { forUpdateTs } = locking.options;
  return new TransactionError(
    'write-conflict',
    `write conflict: the key changed at ${commitTs}, after for_update_ts ${forUpdateTs}; the lock was still acquired`,
    key,
  );
}

/** Releases pessimistic locks. A failure is harmless, because the locks expire. */
export function releaseLocks(context: ClientContext, startTs: Ts, keys: readonly Key[]): ValueOrPromise<void> {
  if (context.router.isRemote) return releaseSlowly(context, startTs, keys);
  if (keys.length > KEYS_PER_SLICE) return releaseInSlices(context, startTs, keys);
  let pending: Promise<unknown>[] | undefined;
  for (const key of keys) {
    const released = releaseHere(context, startTs, key);
    if (!isPromise(released)) continue;
    pending ??= [];
    pending.push(released);
  }
  return pending === undefined ? undefined : Promise.all(pending).then(() => undefined);
}

async function releaseInSlices(context: ClientContext, startTs: Ts, keys: readonly Key[]): Promise<void> {
  for (let at = 0; at < keys.length; at += RELEASED_PER_SLICE) {
    await releaseSlowly(context, startTs, keys.slice(at, at + RELEASED_PER_SLICE));
    await yieldNow(context.timers);
  }
}

function releaseHere(context: ClientContext, startTs: Ts, key: Key): ValueOrPromise<void> {
  const again = (): Promise<void> => releaseSlowly(context, startTs, [key]);
  try {
    const released = chain(context.router.locate(key), (region) => dropLocks(region, startTs, [key]));
    return isPromise(released) ? released.catch(again) : undefined;
  } catch {
    return again();
  }
}

function dropLocks(region: RegionService, startTs: Ts, keys: readonly Key[]): ValueOrPromise<void> {
  return region.pessimisticRollback({ keys, startTs, forUpdateTs: MAX_TS });
}

async function releaseSlowly(context: ClientContext, startTs: Ts, keys: readonly Key[]): Promise<void> {
  const backOff = newBackOff(context, MAX_CLEAN_UP_BACK_OFF_MS);
  try {
    await forEachRegion(context, keys, backOff, (region, group) => dropLocks(region, startTs, group));
  } catch {
    // The locks will expire.
  }
}
