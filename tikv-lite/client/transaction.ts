/**
 * The client side of a read-write transaction. It reads through its write buffer, takes pessimistic locks as statements
 * request them, and passes its writes to the committer. With local regions and no lock conflicts, reads and locks are
 * synchronous.
 */

import {
  type ActiveFeatures,
  BASELINE_FEATURE_VERSION,
  chain,
  featuresAt,
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  MAX_TS,
  NO_TS,
  nextKey,
  reportIfBug,
  type TableId,
  type Ts,
  type ValueOrPromise,
  yieldNow,
} from '../../base/index.ts';
import { isRecordKey } from '../../engine/index.ts';
import { isIndexKey } from '../mvcc/index-keys.ts';
import { MAX_STATEMENT_ORDER, nextStatement, type StatementOrder, sessionKindOf } from '../mvcc/statement-order.ts';
import type { Done, PessimisticLockReply, RecordCount, RegionService } from '../txn/region-service.ts';
import { MAX_CLEAN_UP_BACK_OFF_MS } from './back-off.ts';
import { type ClientContext, contextForReads, newBackOff } from './client-context.ts';
import { type Committing, commitTransaction, FEW_COMMITTED_KEYS, prepareTransaction } from './committer.ts';
import { isRetryable, keyFailure, keyOf, mayHaveRun, regionFailure } from './failures.ts';
import { ageMsOf, type HeartBeats, keepAlive, MANAGED_TTL_MS } from './heart-beats.ts';
import { lockBatchAt } from './lock-batch.ts';
import { LockWaiter, type Patience } from './lock-waiter.ts';
import { Membuffer } from './membuffer.ts';
import { writeOrderRecords } from './order-records.ts';
import { RangeLocks } from './range-locks.ts';
import { validateLocks } from './range-validation.ts';
import { forEachRegion, groupByRegion, inParallel, PARALLEL_REGIONS, type RegionGroup } from './region-groups.ts';
import { SnapshotReader } from './snapshot.ts';
import {
  type Checkpoint,
  type CommitBound,
  type EarlierWrite,
  type LockAhead,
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
  type TransactionRanges,
} from './storage.ts';
import { TentativeLocks } from './tentative-locks.ts';
import { passReader, readersLockIn, SHARED_MIN_COMMIT_TS } from './tikv-locks/lock-probe.ts';
import { References } from './tikv-locks/references.ts';
import { UnionReader } from './union-reader.ts';

/** The number of keys locked or released individually between two yields. */
const KEYS_PER_SLICE = 256;
/** The number of keys released in batches between two yields. A killed statement waits for all these batches. */
const RELEASED_PER_SLICE = 2048;
/** More keys than this are locked with one request even in a single process. */
const FEW_KEYS = 32;
/** The limit on announced writes, which only a transaction that keeps undoing its writes can reach. */
const MAX_ANNOUNCED = 65_536;

const DEFAULT_LOCK_WAIT_MS = 50_000;

interface Locking {
  readonly keys: readonly Key[];
  readonly options: LockOptions;
  readonly patience: Patience;
  readonly locked: Key[];
  readonly values: Map<Key, Uint8Array>;
  /** Set for shared locks on TiKV. It collects the keys that other readers hold, with the for_update_ts of their locks. */
  readonly readers?: Map<Key, Ts> | undefined;
}

const BASELINE_FEATURES = featuresAt(BASELINE_FEATURE_VERSION);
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
  /** The locked keys whose locks are marked as shared. */
  #shared: Set<Key> | undefined;
  #primary: Key | undefined;
  #tentative: TentativeLocks | undefined;
  #forUpdateTs: Ts;
  #isFinished = false;
  #hasUnlockedInserts = false;
  #sharesKeys = false;
  #needsOrderRecords: boolean;
  readonly #checkInterrupted: (() => void) | undefined;
  #lastOrder: StatementOrder = 0;
  /** The first order number of the newest statement, and the buffer position at its start. */
  #firstOrder: StatementOrder = 0;
  #writtenBefore = 0;
  readonly #waiter: LockWaiter;
  readonly #features: ActiveFeatures;
  readonly #hasRangeLocks: boolean;
  readonly #lockWaitTimeoutMs: (() => number) | undefined;
  #rangeLocks: RangeLocks | undefined;
  #ranges: TransactionRanges | undefined;
  #references: References | undefined;
  /** The keys that were first written since the last `announceWrites`. */
  #unannounced: Key[] = [];
  #announced = 0;

  constructor(context: ClientContext, startTs: Ts, options: TransactionOptions) {
    this.#context = context;
    this.#heartBeats = context.heartBeats;
    this.startTs = startTs;
    this.startedMs = context.clock.monotonicMs();
    this.mode = options.mode;
    this.#bound = options.commitBound;
    this.#writesNewKeys = options.writesNewKeys === true;
    // New keys belong to a table that is not visible yet, so the binlog does not log their writes.
    this.#needsOrderRecords = context.recordsOrder && !this.#writesNewKeys;
    this.#behind = options.behind ?? NOBODY;
    this.#checkInterrupted = options.checkInterrupted;
    this.#waiter = new LockWaiter(context, options.checkInterrupted);
    this.#features = options.features ?? BASELINE_FEATURES;
    this.#hasRangeLocks = this.#features.has('range-locks') && context.hasRangeLocks();
    this.#lockWaitTimeoutMs = options.lockWaitTimeoutMs;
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
      rangeLocks: () => (this.#hasRangeLocks ? (this.#rangeLocks?.held.locks() ?? []) : []),
      lockCount: (this.#locked?.size ?? 0) + (this.#hasRangeLocks ? (this.#rangeLocks?.held.size ?? 0) : 0),
      writeCount: this.#buffer.size,
      waitsFor: this.#waiter.state,
    };
  }

  get sizeBytes(): number {
    return this.#buffer.sizeBytes;
  }

  /** The primary key of the transaction, which the first pessimistic lock sets. */
  get primary(): Key | undefined {
    return this.#primary;
  }

  get prefetcher(): Reader['prefetcher'] {
    return this.#snapshot.prefetcher;
  }

  get(key: Key): ValueOrPromise<Uint8Array | undefined> {
    return this.#reader.get(key);
  }

  batchGet(keys: readonly Key[], maxBytes?: number): ValueOrPromise<Map<Key, Uint8Array>> {
    return this.#reader.batchGet(keys, maxBytes);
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
    return this.#write(key, value, order, false);
  }

  insert(key: Key, value: Uint8Array, order?: StatementOrder): void {
    this.#checkActive();
    this.#write(key, value, order, true);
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
    return this.#write(key, null, order, false);
  }

  #write(
    key: Key,
    value: Uint8Array | null,
    order: StatementOrder | undefined,
    isInsert: boolean,
  ): EarlierWrite | undefined {
    const earlier = this.#buffer.write(key, value, order, isInsert);
    if (earlier === undefined && this.#buffer.size <= FEW_COMMITTED_KEYS && this.#announced < MAX_ANNOUNCED) {
      this.#unannounced.push(key);
      this.#announced++;
    }
    return earlier;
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
    const checkpoint = this.#buffer.checkpoint(isOnly);
    this.#references?.checkpointTaken(checkpoint);
    return checkpoint;
  }

  rollbackTo(checkpoint: Checkpoint): void {
    const { size } = this.#buffer;
    this.#buffer.rollbackTo(checkpoint);
    this.#references?.rolledBackTo(checkpoint);
    if (this.#buffer.size < size) this.#rangeLocks?.writesUndone();
    if (checkpoint > this.#writtenBefore) return;
    this.#writtenBefore = checkpoint;
    this.#lastOrder = this.#firstOrder;
  }

  lockKeys(keys: readonly Key[], options: LockOptions): ValueOrPromise<LockResult> {
    this.#checkActive();
    const locking: Locking = {
      keys,
      options,
      patience: this.#waiter.patience(options.waitTimeoutMs, options.skipLocked ? options.forUpdateTs : undefined),
      locked: [],
      values: options.returnValues === true ? new Map() : (NO_VALUES as Map<Key, Uint8Array>),
      readers: options.isShared === true && this.#context.isTikv ? new Map() : undefined,
    };
    if (options.forUpdateTs > this.#forUpdateTs) this.#forUpdateTs = options.forUpdateTs;
    if (this.mode !== 'pessimistic') return this.#lockOptimistically(locking);
    const few = this.#context.router.isRemote ? 1 : FEW_KEYS;
    const done = keys.length > few && mayLockTogether(options) ? this.#lockInRuns(locking) : this.#lockFrom(locking, 0);
    const { readers } = locking;
    return readers === undefined ? done : chain(done, () => this.#joinReaders(locking, readers));
  }

  /** Adds the keys that other readers hold to the result, and those that were not requested after the first of them. */
  async #joinReaders(locking: Locking, readers: ReadonlyMap<Key, Ts>): Promise<LockResult> {
    const { options, locked, values } = locking;
    if (readers.size === 0) return { locked, values };
    const { forUpdateTs: readTs, waitTimeoutMs, returnValues, onlyIfExists } = options;
    const own = new Set(locked);
    const keys = locking.keys.filter((key) => (hasMetReader(locking) ? !own.has(key) : readers.has(key)));
    const lockedTs = [...readers.values()].reduce((newest, ts) => (ts > newest ? ts : newest));
    await this.#openRangeLocks().joinReaders(keys, lockedTs, { readTs, waitTimeoutMs });
    if (returnValues === true)
      for (const [key, value] of await this.currentReader(readTs).batchGet(keys)) values.set(key, value);
    return { locked: locked.concat(onlyIfExists === true ? keys.filter((key) => values.has(key)) : keys), values };
  }

  /**
   * Locks consecutive keys of a region with one request. A key that the batch cannot lock is requested individually, so
   * the outcome is the same as with single requests in the given order.
   */
  async #lockInRuns(locking: Locking): Promise<LockResult> {
    const { keys } = locking;
    const mayHold = new Set<Key>();
    const isSingle = (key: Key): boolean => this.#needsNoBatch(key, locking);
    try {
      let obstacle: Key | undefined;
      for (let i = 0; i < keys.length && !hasMetReader(locking); ) {
        const key = keys[i]!;
        const region = await this.#waiter.until(this.#context.router.locate(key));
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
        minCommitTs: this.#minCommitTsFor(locking),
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
    for (const key of keys) this.#noteLock(key, forUpdateTs, locking);
    locking.locked.push(...keys);
    return undefined;
  }

  #noteLock(key: Key, forUpdateTs: Ts, { readers }: Locking): void {
    const locked = this.#locked ?? this.#firstLock(key);
    if (readers !== undefined && !locked.has(key)) {
      this.#shared ??= new Set();
      this.#shared.add(key);
    } else if (readers === undefined && this.#shared?.delete(key) === true) {
      // The upgrade has raised the lock's for_update_ts, so it would not reveal that the shared lock had been lost.
      this.#openRangeLocks().held.add({ range: { start: key, end: nextKey(key) }, mode: 'shared' }, locked.get(key)!);
    }
    locked.set(key, forUpdateTs);
  }

  #releaseInBackground(keys: readonly Key[]): ValueOrPromise<unknown> {
    return this.#context.background.run(async () => await releaseLocks(this.#context, this.startTs, keys));
  }

  #lockFrom(locking: Locking, from: number): ValueOrPromise<LockResult> {
    for (let i = from; i < locking.keys.length && !hasMetReader(locking); i++) {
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
    if (this.#tentative !== undefined && this.#takeTentative(key, locking)) return true;
    if (!this.#locked.has(key) || this.#isUpgrade(key, locking)) return false;
    if (options.returnValues === true || options.shouldNotExist === true) return false;
    locked.push(key);
    return true;
  }

  /** Only a request with a newer for_update_ts rewrites a lock, and with it the mark that lets other readers pass. */
  #isUpgrade(key: Key, { readers }: Locking): boolean {
    return readers === undefined && this.#shared?.has(key) === true;
  }

  #needsNoBatch(key: Key, locking?: Locking): boolean {
    const isHeld = this.holdsLock(key) && (locking === undefined || !this.#isUpgrade(key, locking));
    return isHeld || this.#buffer.get(key) !== undefined || this.#tentative?.get(key) !== undefined;
  }

  get lockAhead(): LockAhead | undefined {
    if (this.mode !== 'pessimistic' || !this.#context.router.isRemote) return undefined;
    const hasPrimary = (): boolean => this.#primary !== undefined;
    return {
      get isReady() {
        return hasPrimary();
      },
      lock: (keys, values, forUpdateTs) => this.#lockTentatively(keys, values, forUpdateTs),
      release: () => this.#releaseTentative(),
    };
  }

  async #lockTentatively(all: readonly Key[], values: ReadonlyMap<Key, Uint8Array>, forUpdateTs: Ts): Promise<boolean> {
    this.#checkActive();
    const keys = [...new Set(all)].filter((key) => !this.#needsNoBatch(key));
    const primary = this.#primary;
    if (primary === undefined) return keys.length === 0;
    if (forUpdateTs > this.#forUpdateTs) this.#forUpdateTs = forUpdateTs;
    this.#tentative ??= new TentativeLocks(this.#context);
    this.#waiter.beforeWait = () => this.#releaseTentative();
    const tentative = this.#tentative;
    const [lockTtlMs, minCommitTs] = [this.#lockTtlMs(), this.#leastCommitTs()];
    const request = { keys, primary, startTs: this.startTs, lockTtlMs, minCommitTs, forUpdateTs };
    const areLocked = await tentative.lock(request, values);
    return this.#isFinished ? this.#dropLateLocks(keys) : areLocked;
  }

  /** Serves a lock request from a tentative lock, as the store would. Returns false if there is none. */
  #takeTentative(key: Key, { options, locked, values }: Locking): boolean {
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

  #releaseTentative(): ValueOrPromise<void> {
    const unused = this.#tentative?.keys().filter((key) => !this.holdsLock(key));
    if (unused === undefined) return undefined;
    this.#tentative = undefined;
    this.#waiter.beforeWait = undefined;
    return unused.length === 0 ? undefined : releaseLocks(this.#context, this.startTs, unused);
  }

  /** Locks one key or throws. Returns a promise if it has to wait. */
  #lockKey(key: Key, locking: Locking): ValueOrPromise<void> {
    let mayHold = false;
    let metRangeLock = false;
    // A store does not report a wait that has ended, so the first request does not wait if the caller needs to know.
    // TiKV would also make a reader or a duplicate check wait for another reader.
    const { readers, options } = locking;
    const checksDuplicate = options.shouldNotExist === true && this.#context.isTikv;
    let probes = options.failsIfChanged === true || readers !== undefined || checksDuplicate;
    const reply = this.#waiter.request<Extract<PessimisticLockReply, { kind: 'locked' }>>({
      key,
      patience: locking.patience,
      send: (region, waitMs, keepsPlace) => {
        const sent = region.pessimisticLock(this.#lockRequest(key, locking, keepsPlace), probes ? 0 : waitMs);
        if (checksDuplicate) return chain(sent, (late) => this.#findSharedDuplicate(late));
        return readers === undefined ? sent : chain(sent, (late) => passReader(late, readers));
      },
      modeAt: keyMode,
      blocked: (kind) => {
        probes = false;
        metRangeLock ||= kind === 'range-locked';
      },
      mayHold: () => {
        mayHold = true;
      },
    });
    if (!isPromise(reply)) return reply && this.#locksTaken(key, locking, reply);
    return reply
      .then((late) => {
        if (late === undefined) return undefined;
        if (this.#isFinished) return this.#dropLateLocks([key]);
        this.#locksTaken(key, locking, late);
        if (metRangeLock && locking.options.failsIfChanged === true)
          throw new TransactionError('write-conflict', 'the key was locked after a wait for a range lock', key);
        return undefined;
      })
      .catch(async (error: unknown) => {
        if (mayHold && this.#locked?.has(key) !== true) await this.#releaseInBackground([key]);
        throw error;
      });
  }

  /** Turns the reply for an existing key that a reader holds into that for a duplicate. */
  async #findSharedDuplicate(reply: PessimisticLockReply): Promise<PessimisticLockReply> {
    const lock = readersLockIn(reply);
    if (lock === undefined) return reply;
    const { key, forUpdateTs } = lock;
    const value = await this.currentReader(forUpdateTs > this.#forUpdateTs ? forUpdateTs : this.#forUpdateTs).get(key);
    return value === undefined ? reply : { kind: 'failed', error: { kind: 'already-exist', key } };
  }

  #locksTaken(key: Key, locking: Locking, reply: PessimisticLockReply): void {
    if (reply.kind === 'failed') {
      if (reply.error.kind === 'write-conflict' && skipsChanged(locking.options)) return;
      throw keyFailure(reply.error);
    }
    const heldAt = this.#locked?.get(key);
    if (!reply.isLocked && heldAt === undefined) return;
    if (heldAt !== undefined && reply.lockedWithConflictTs > heldAt) throw lostLock(key, reply.lockedWithConflictTs);
    this.#noteLock(key, reply.forUpdateTs, locking);
    if (reply.forUpdateTs > this.#forUpdateTs) this.#forUpdateTs = reply.forUpdateTs;
    const { returnValues = false, failsIfChanged = false, forUpdateTs } = locking.options;
    if ((!returnValues || failsIfChanged) && reply.lockedWithConflictTs > forUpdateTs)
      throw changedSince(key, locking, reply.lockedWithConflictTs);
    locking.locked.push(key);
    if (!returnValues) return;
    this.#tentative?.remember(key, { forUpdateTs: reply.forUpdateTs, value: reply.value });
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
  #lockRequest(key: Key, locking: Locking, keepsPlace: boolean) {
    const { options } = locking;
    const heldAt = this.#locked?.get(key);
    const isNewer = heldAt === undefined || (this.#isUpgrade(key, locking) && options.forUpdateTs > heldAt);
    const own = this.#buffer.get(key);
    if (options.shouldNotExist === true && own !== undefined && own.value !== null)
      throw new TransactionError('key-exists', 'the key exists', key);
    return {
      key,
      primary: this.#primary ?? key,
      startTs: this.startTs,
      lockTtlMs: this.#lockTtlMs(),
      minCommitTs: this.#minCommitTsFor(locking),
      forUpdateTs: isNewer ? options.forUpdateTs : heldAt,
      shouldNotExist: options.shouldNotExist === true && own === undefined,
      returnValues: options.returnValues === true,
      lockOnlyIfExists: options.onlyIfExists === true,
      allowLockWithConflict: !skipsChanged(options),
      isSentOnce: this.#context.router.hasShortcuts === true,
      keepsPlace,
    };
  }

  #lockTtlMs(): number {
    return MANAGED_TTL_MS + ageMsOf(this.#context, this);
  }

  #leastCommitTs(): Ts {
    return (this.#forUpdateTs + 1n) as Ts;
  }

  #minCommitTsFor({ readers }: Locking): Ts {
    return readers === undefined ? this.#leastCommitTs() : SHARED_MIN_COMMIT_TS;
  }

  holdsLock(key: Key): boolean {
    return this.#locked?.has(key) === true;
  }

  unlockLast(keys: readonly Key[]): ValueOrPromise<void> {
    const locked = this.#locked;
    if (locked === undefined || this.mode !== 'pessimistic') return undefined;
    if (this.#tentative !== undefined) return chain(this.#releaseTentative(), () => this.unlockLast(keys));
    // Other locks name the primary, so it is released only with all of them.
    const free = keys.length < locked.size ? keys.filter((key) => key !== this.#primary) : keys;
    for (const key of free) {
      locked.delete(key);
      this.#shared?.delete(key);
    }
    if (locked.size === 0) {
      this.#locked = undefined;
      this.#primary = undefined;
    }
    return releaseLocks(this.#context, this.startTs, free);
  }

  get ranges(): TransactionRanges | undefined {
    if (this.mode !== 'pessimistic') return undefined;
    this.#ranges ??= {
      areLocked: this.#hasRangeLocks,
      prefetch: (range, readTs) => (this.#context.isTikv ? this.#openRangeLocks().prefetch(range, readTs) : undefined),
      lock: (locks, options) => {
        this.#checkActive();
        return chain(this.#openRangeLocks().lock(locks, options), (changedTs) => {
          if ((changedTs ?? options.readTs) > this.#forUpdateTs) this.#forUpdateTs = changedTs ?? options.readTs;
          return changedTs;
        });
      },
      announceWrites: () => this.#announceWrites(),
      forgetSince: (ts) => this.#rangeLocks?.forgetSince(ts),
    };
    return this.#ranges;
  }

  get references(): References | undefined {
    if (!this.#context.isTikv) return undefined;
    this.#references ??= new References({
      context: this.#context,
      startTs: this.startTs,
      buffer: this.#buffer,
      sharesParents: this.#features.has('validated-references'),
      lockedAt: (key) => this.#locked?.get(key),
    });
    return this.#references;
  }

  #openRangeLocks(): RangeLocks {
    this.#rangeLocks ??= new RangeLocks({
      context: this.#context,
      start: this,
      waiter: this.#waiter,
      areLocked: this.#hasRangeLocks,
      beforeRemoteLock: () => this.#heartBeats.add(this),
    });
    return this.#rangeLocks;
  }

  #announceWrites(): ValueOrPromise<void> {
    // An index backfill writes shared keys without locks, and must not have to wait for this transaction.
    const locksWrites = this.#context.isTikv && !this.#sharesKeys;
    if (this.#unannounced.length === 0 || !(this.#hasRangeLocks || locksWrites)) return undefined;
    const keys = this.#unannounced.filter(
      (key) => (isIndexKey(key) || isRecordKey(key)) && !this.holdsLock(key) && this.#buffer.get(key) !== undefined,
    );
    this.#unannounced = [];
    if (keys.length === 0) return undefined;
    return locksWrites ? this.#lockWrites(keys) : this.#announce(keys.sort());
  }

  /**
   * TiKV has no write intents, so pessimistic locks show the keys to locking reads (`tikv-locks/`). The commit does not
   * need these locks, so a request that fails is not repeated.
   */
  async #lockWrites(keys: readonly Key[]): Promise<void> {
    const options = { forUpdateTs: this.#forUpdateTs, waitTimeoutMs: 0 };
    const locking: Locking = { keys, options, patience: this.#waiter.patience(0), locked: [], values: new Map() };
    const mayHold = new Set<Key>();
    const groups = await this.#waiter.until(groupByRegion(this.#context.router, keys));
    const lock = async ([region, group]: RegionGroup): Promise<void> =>
      void (await this.#lockRun(region, group, locking, mayHold));
    // The first lock chooses the primary key, which the others must name.
    while (this.#primary === undefined && groups.length > 0) await lock(groups.pop()!);
    await inParallel(groups, PARALLEL_REGIONS, lock);
    if (mayHold.size > 0) await this.#releaseInBackground([...mayHold]);
  }

  /** Waits until the keys are in no range lock of another transaction, and keeps it so. */
  #announce(keys: readonly Key[]): ValueOrPromise<void> {
    const patience = this.#waiter.patience(this.#lockWaitTimeoutMs?.() ?? DEFAULT_LOCK_WAIT_MS);
    return this.#openRangeLocks().announce(keys, patience);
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

  /** Extends the TTL of the primary lock and of the range locks, also during the commit. A lost lock is detected at commit. */
  async heartBeat(): Promise<void> {
    const primary = this.#primary;
    await Promise.all([primary && keepAlive(this.#context, primary, this), this.#rangeLocks?.keepAlive()]);
  }

  commit(): ValueOrPromise<{ readonly commitTs: Ts }> {
    this.#checkActive();
    if (this.#tentative !== undefined) return chain(this.#releaseTentative(), () => this.commit());
    if (this.#buffer.size === 0) return chain(this.#endWithoutWrites(), () => ({ commitTs: this.startTs }));
    if (this.#needsOrderRecords) return this.#recordOrder().then(() => this.commit());
    this.#isFinished = true;
    this.#behind = NOBODY;
    this.#release();
    let done: ValueOrPromise<{ readonly commitTs: Ts }>;
    try {
      done = commitTransaction(this.#context, this.#committing());
    } catch (error) {
      this.#ended(NO_TS);
      throw error;
    }
    const ended = (committed: { readonly commitTs: Ts }): { readonly commitTs: Ts } => {
      this.#ended(committed.commitTs === this.startTs ? NO_TS : committed.commitTs);
      return committed;
    };
    if (!isPromise(done)) return ended(done);
    return done.then(ended, (error: unknown) => {
      this.#ended(NO_TS);
      throw error;
    });
  }

  /** Rolls the transaction back if it fails, as a failed commit does. */
  async #recordOrder(): Promise<void> {
    this.#needsOrderRecords = false;
    try {
      const besideRows = this.#features.has('order-records-beside-rows');
      await writeOrderRecords(this.#buffer, { startTs: this.startTs, besideRows }, () => this.#yieldPoint());
    } catch (error) {
      await this.rollback();
      throw error;
    }
  }

  /** A holder of locks relies on them even if it writes nothing, so it is told if it has lost one. */
  #endWithoutWrites(): ValueOrPromise<void> {
    const mayHaveLost = this.mode === 'pessimistic' && this.#locked !== undefined && this.#context.router.isRemote;
    if (!mayHaveLost && this.#rangeLocks?.needsValidation !== true) return this.rollback();
    return this.#validate(mayHaveLost).then(
      () => this.rollback(),
      async (error: unknown) => {
        await this.rollback();
        throw error;
      },
    );
  }

  async #validate(withKeys: boolean): Promise<void> {
    const ranges = this.#openRangeLocks();
    if (withKeys && this.#locked !== undefined && this.#primary !== undefined)
      await validateLocks(ranges.validation, this.#locked, this.#primary);
    if (ranges.needsValidation) await ranges.validate(await ranges.freshTs());
  }

  /** Releases the range locks in the background, and stops the heartbeats. */
  #ended(commitTs: Ts): void {
    this.#heartBeats.delete(this);
    const released = this.#rangeLocks?.release(commitTs);
    if (isPromise(released)) void this.#context.background.run(() => released);
  }

  async prepare(record: (locks: PreparedLocks) => Promise<void>): Promise<void> {
    if (this.#needsOrderRecords) await this.#recordOrder();
    this.#checkActive();
    this.#isFinished = true;
    this.#release();
    try {
      const committing = this.#committing();
      await prepareTransaction(this.#context, { ...committing, isPrepared: true }, record);
      // A prepared transaction cannot fail any more, so its references and ranges are checked now.
      await committing.references?.validate();
      await this.#validate(false);
    } catch (error) {
      this.#ended(NO_TS);
      throw error;
    }
  }

  endPrepared(): void {
    this.#ended(NO_TS);
    this.#buffer.clear();
    this.#locked = undefined;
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
      ranges: this.#rangeLocks,
      references: this.#references?.needsValidation === true ? this.#references : undefined,
      untilWritable: (key) => this.#announce([key]),
    };
  }

  rollback(): ValueOrPromise<void> {
    if (this.#isFinished) return undefined;
    this.#isFinished = true;
    this.#release();
    this.#buffer.clear();
    const locked = this.#locked;
    for (const key of this.#tentative?.keys() ?? []) locked?.set(key, this.startTs);
    this.#tentative = undefined;
    this.#locked = undefined;
    this.#heartBeats.delete(this);
    const ranges = this.#rangeLocks?.release(NO_TS);
    const holdsKeys = locked !== undefined && this.mode === 'pessimistic';
    const keys = holdsKeys ? releaseLocks(this.#context, this.startTs, [...locked.keys()]) : undefined;
    return isPromise(ranges) ? Promise.all([ranges, keys]).then(() => undefined) : keys;
  }

  #checkActive(): void {
    if (this.#isFinished) throw new TransactionError('aborted', 'the transaction has ended');
  }
}

function keyMode(): 'key' {
  return 'key';
}

/** The other reader probably holds the remaining keys too, so they are not requested. SKIP LOCKED must try each. */
function hasMetReader({ readers, options }: Locking): boolean {
  return readers !== undefined && readers.size > 0 && options.skipLocked !== true;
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
  } catch (error) {
    reportIfBug(error);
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
  } catch (error) {
    // The locks will expire.
    reportIfBug(error);
  }
}

/** A key that has changed since `forUpdateTs` was locked while the statement ran, so SKIP LOCKED may pass it. */
function skipsChanged({ skipLocked, returnValues }: LockOptions): boolean {
  return skipLocked === true && returnValues !== true;
}
