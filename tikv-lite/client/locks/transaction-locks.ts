/**
 * All locks of one transaction. It creates the key locks (`key-locks.ts`) and the range locks (`range-locks.ts`) when
 * they are first needed, and does what involves both: it announces unlocked writes, and validates the locks of a
 * transaction that does not commit writes.
 */

import {
  type ActiveFeatures,
  assert,
  BASELINE_FEATURE_VERSION,
  chain,
  featuresAt,
  type Key,
  type KeyRange,
  type Ts,
  type ValueOrPromise,
} from '../../../base/index.ts';
import { isRecordKey } from '../../../engine/index.ts';
import { isIndexKey } from '../../mvcc/index-keys.ts';
import type { AttachedIntents, RangeLock, RangeLockMode } from '../../mvcc/range-lock.ts';
import type { RegionService } from '../../txn/region-service.ts';
import { newBackOff } from '../client-context.ts';
import { MAX_SMALL_TRANSACTION_KEYS } from '../commit/commit-plan.ts';
import { regionFailure } from '../failures.ts';
import type { Membuffer } from '../membuffer.ts';
import { forEachRegion } from '../region-groups.ts';
import type {
  LockOptions,
  RangeLockOptions,
  TransactionActivity,
  TransactionOptions,
  TransactionRangeLocks,
} from '../storage.ts';
import type { TransactionContext } from '../traits/transaction-traits.ts';
import { KeyLocks, type LockingTransaction } from './key-locks.ts';
import { LockWaiter, type WaitLimit } from './lock-waiter.ts';
import type { ReadonlyLockedKeys } from './locked-keys.ts';
import type { RangeLocks } from './range-locks.ts';

/** The limit on announced writes, which only a transaction that keeps undoing its writes can reach. */
const MAX_WRITE_INTENTS = 65_536;

const DEFAULT_LOCK_WAIT_MS = 50_000;

const BASELINE_FEATURES = featuresAt(BASELINE_FEATURE_VERSION);

export class TransactionLocks implements TransactionRangeLocks {
  readonly areLocked: boolean;
  readonly context: TransactionContext;
  readonly transaction: LockingTransaction;
  readonly buffer: Membuffer;
  readonly writesNewKeys: boolean;
  readonly checksHeldLocks: boolean;
  readonly waiter: LockWaiter;
  readonly features: ActiveFeatures;
  readonly #lockWaitTimeoutMs: (() => number) | undefined;
  keyLocks: KeyLocks | undefined;
  rangeLocks: RangeLocks | undefined;
  /** The keys that were first written since the last `flushWriteIntents`. */
  #unsentWriteIntents: Key[] = [];
  #sentWriteIntentCount = 0;
  sharesKeys = false;

  constructor(
    context: TransactionContext,
    transaction: LockingTransaction,
    buffer: Membuffer,
    options: TransactionOptions,
  ) {
    this.context = context;
    this.transaction = transaction;
    this.buffer = buffer;
    this.writesNewKeys = options.writesNewKeys === true;
    this.waiter = new LockWaiter(context, options);
    this.features = options.features ?? BASELINE_FEATURES;
    this.areLocked = context.traits.hasRangeLocks;
    this.checksHeldLocks = this.areLocked && this.features.has('held-lock-checks');
    this.#lockWaitTimeoutMs = options.lockWaitTimeoutMs;
  }

  /** The for_update_ts of each locked key. */
  get locked(): ReadonlyLockedKeys | undefined {
    return this.keyLocks?.locked;
  }

  get activity(): TransactionActivity {
    return {
      lockedKeys: this.locked?.keys() ?? [],
      rangeLocks: () => (this.areLocked ? (this.rangeLocks?.held.locks() ?? []) : []),
      lockCount: (this.locked?.size ?? 0) + (this.areLocked ? (this.rangeLocks?.held.size ?? 0) : 0),
      writeCount: this.buffer.size,
      waitsFor: this.waiter.state,
    };
  }

  openKeyLocks(): KeyLocks {
    this.keyLocks ??= new KeyLocks(this, this.context.traits.openSharedKeyLocks?.(this));
    return this.keyLocks;
  }

  openRangeLocks(): RangeLocks {
    this.rangeLocks ??= this.context.traits.openRangeLocks(this);
    return this.rangeLocks;
  }

  prefetch(range: KeyRange, readTs: Ts): void {
    this.openRangeLocks().prefetch?.(range, readTs);
  }

  lock(locks: readonly RangeLock[], options: RangeLockOptions): ValueOrPromise<Ts | undefined> {
    this.transaction.checkActive();
    return chain(this.openRangeLocks().lock(locks, options), (changedTs) => {
      this.openKeyLocks().advanceForUpdateTs(changedTs ?? options.readTs);
      return changedTs;
    });
  }

  lockingScan(range: KeyRange, mode: RangeLockMode): ReturnType<TransactionRangeLocks['lockingScan']> {
    // The transaction's own writes decide which parts count as gaps, and the store does not know them.
    const isUnwritten = this.buffer.view(range, false).next().done === true;
    return isUnwritten ? this.openRangeLocks().lockingScan?.(range, mode) : undefined;
  }

  forgetSince(ts: Ts): void {
    this.rangeLocks?.forgetSince?.(ts);
  }

  noteFirstWrite(key: Key): void {
    if (this.buffer.size > MAX_SMALL_TRANSACTION_KEYS || this.#sentWriteIntentCount >= MAX_WRITE_INTENTS) return;
    this.#unsentWriteIntents.push(key);
    this.#sentWriteIntentCount++;
  }

  flushWriteIntents(): ValueOrPromise<void> {
    if (this.#unsentWriteIntents.length === 0) return undefined;
    const keys = this.#unsentWriteIntents.filter(
      (key) =>
        (isIndexKey(key) || isRecordKey(key)) &&
        this.keyLocks?.holdsLock(key) !== true &&
        this.buffer.get(key) !== undefined,
    );
    this.#unsentWriteIntents = [];
    return keys.length === 0 ? undefined : this.openRangeLocks().announceWrites(keys, this.#waitLimit());
  }

  intentsToAttach(region: RegionService, key: Key, options: LockOptions): AttachedIntents | undefined {
    if (!this.areLocked || this.transaction.isFinished) return undefined;
    const predicted = this.context.intentAttacher?.predict(region, key, options);
    if (predicted === undefined) return undefined;
    const keys = predicted.keys.filter((entry) => this.buffer.get(entry) === undefined).sort();
    if (this.buffer.size + keys.length >= MAX_SMALL_TRANSACTION_KEYS || this.#sentWriteIntentCount >= MAX_WRITE_INTENTS)
      return undefined;
    return this.openRangeLocks().attachIntents?.(region, { keys, expectedValue: predicted.expectedValue });
  }

  /** Waits until the keys are in no range lock of another transaction, and keeps it so. */
  registerWriteIntents(keys: readonly Key[]): ValueOrPromise<void> {
    const ranges = this.openRangeLocks();
    assert(ranges.registerWriteIntents !== undefined, 'only stores with range locks make a write wait for one');
    return ranges.registerWriteIntents(keys, this.#waitLimit());
  }

  #waitLimit(): WaitLimit {
    return this.waiter.waitLimit(this.#lockWaitTimeoutMs?.() ?? DEFAULT_LOCK_WAIT_MS);
  }

  /** Throws TransactionError if a range lock was lost or, with `withKeys`, if a pessimistic lock was lost. */
  async validate({ withKeys = false, prepares = false }): Promise<void> {
    const { context, locked, waiter } = this;
    const ranges = this.openRangeLocks();
    if (withKeys && locked !== undefined) {
      const backOff = newBackOff(context, undefined, waiter.checkInterrupted);
      await forEachRegion(context, [...locked.keys()], backOff, (region, keys) =>
        ranges.validateKeyLocks(region, keys),
      ).catch((error: unknown) => {
        throw regionFailure(error);
      });
    }
    if (ranges.needsValidation) await ranges.validate(await waiter.freshTs(), prepares);
  }
}
