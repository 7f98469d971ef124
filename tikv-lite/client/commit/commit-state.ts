/** What the commit protocols share for one transaction: its phase, its writes, its requests, and what is known of them. */

import { assert, type Key, MEGABYTE, NO_TS, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import type { Mutation, PrewriteRequest } from '../../mvcc/commands/prewrite.ts';
import type { KeyError } from '../../mvcc/key-error.ts';
import { NEVER_EXPIRES } from '../../mvcc/lock.ts';
import type { RangeRead } from '../../mvcc/range-lock.ts';
import { type BackOff, MAX_PREWRITE_BACK_OFF_MS } from '../back-off.ts';
import { type ClientContext, newBackOff } from '../client-context.ts';
import { ttlWithoutPriority } from '../commit-priority.ts';
import { keyFailure, mayHaveWritten, requestMayHaveExecuted } from '../failures.ts';
import { ageMsOf, MANAGED_LOCK_TTL_MS, type TransactionStart } from '../heart-beats.ts';
import type { RangeLocks } from '../locks/range-locks.ts';
import { type CommitTsUpperBound, type PreparedLocks, TransactionError } from '../storage.ts';
import type { ForeignKeyChecks } from '../tikv-locks/references.ts';
import { assertTransition, type CommitPhase } from './commit-phases.ts';
import { MAX_SMALL_TRANSACTION_KEYS } from './commit-plan.ts';
import type { LargeMutationList, Mutations, Writes } from './mutations.ts';

export interface CommittingTransaction extends Writes, TransactionStart {
  readonly context: ClientContext;
  readonly forUpdateTs: Ts;
  readonly sizeBytes: number;
  readonly primary: Key | undefined;
  readonly bound: CommitTsUpperBound | undefined;
  readonly writesNewKeys: boolean;
  readonly addsData?: boolean | undefined;
  /** The commit does not wait for locks. It fails with 'write-conflict' if a key exists or is locked. */
  readonly hasUnlockedInserts: boolean;
  /** See `SizeFacts`. */
  readonly wasOvertaken: boolean;
  /**
   * Other transactions may write the same unlocked keys, so a commit_ts computed by a store could be below one of
   * theirs.
   */
  readonly sharesKeys: boolean;
  /** See `PrewriteRequest.requiresLocks`. */
  readonly requiresLocks: boolean;
  /** Its binlog notes may be committed beside its rows (`table-notes.ts`). */
  readonly movesNotes: boolean;
  /** The transaction is only prewritten, and its primary lock never expires. */
  readonly isPrepared: boolean;
  /** See `Transaction.prepare`. */
  readonly recordPrepared: ((locks: PreparedLocks) => Promise<void>) | undefined;
  /** The transaction's range locks, which may have to be validated. */
  readonly ranges?: RangeLocks | undefined;
  /** The foreign key conditions, if they have to be validated. */
  readonly references?: ForeignKeyChecks | undefined;
  /** Waits until a key lies in no range lock of another transaction. */
  readonly untilWritable?: ((key: Key) => ValueOrPromise<void>) | undefined;
  /** Throws to interrupt a commit that is large or has to wait, which is rolled back if it is not yet decided. */
  readonly checkInterrupted?: (() => void) | undefined;
  /** Gets the state of each attempt to commit. */
  readonly onAttempt?: ((state: CommitState) => void) | undefined;
}

export interface CommitResult {
  readonly commitTs: Ts;
}

interface PrewriteRequestOptions {
  readonly tryOnePc: boolean;
  readonly minCommitTs: Ts;
  /** The ranges are validated up to this timestamp, so a store must not choose a later one. */
  readonly validatedTs?: Ts | undefined;
  readonly secondaries?: readonly Key[] | undefined;
  readonly reads?: readonly RangeRead[] | undefined;
}

const OPTIMISTIC_TTL_MS = 3000;
const LOCK_TTL_PER_SQRT_MIB_MS = 6000;

export class CommitState {
  readonly context: ClientContext;
  readonly committing: CommittingTransaction;
  readonly mutations: Mutations;
  /** Exactly one of these two is set, to `mutations`. */
  readonly small: readonly Mutation[] | undefined;
  readonly large: LargeMutationList | undefined;
  readonly primary: Key;
  readonly backOff: BackOff;
  /** A request that decides the outcome may have been executed without a reply, or may still be. */
  mayHaveCommitted = false;
  /** The commit_ts of a one-phase commit, if the client has chosen it and has validated the ranges up to it. */
  validatedTs: Ts | undefined;
  isInterrupted = false;
  /** Counted only in a large transaction. */
  prewrittenKeys = 0;
  #phase: CommitPhase = 'planning';
  /**
   * The next request may find the effects of a failed one. Over the network this includes a rejected request, which may
   * be delivered twice.
   */
  #isRetry = false;

  constructor(committing: CommittingTransaction, mutations: Mutations) {
    this.context = committing.context;
    this.committing = committing;
    assert(mutations.length > 0, 'a commit has mutations');
    this.mutations = mutations;
    if ('endOfPiece' in mutations) this.large = mutations;
    else this.small = mutations;
    this.primary = committing.primary ?? choosePrimary(mutations);
    this.backOff = newBackOff(this.context, MAX_PREWRITE_BACK_OFF_MS, () => this.checkInterrupted());
    committing.onAttempt?.(this);
  }

  /** See `Transaction.commitProgress`. */
  get progress(): string | undefined {
    const { lastReason } = this.backOff;
    const retry = lastReason && `retrying after a wait for ${lastReason}`;
    if (this.large === undefined) return retry;
    if (this.isCommitted) return 'committed, removing its locks';
    return `${this.prewrittenKeys} of ${this.large.length} keys written${retry ? `, ${retry}` : ''}`;
  }

  enter(phase: CommitPhase): void {
    assertTransition(this.#phase, phase, this.mayHaveCommitted);
    this.#phase = phase;
  }

  /** Enters the phase 'committed', and returns the result. */
  committedAt(commitTs: Ts): CommitResult {
    assert(commitTs > this.committing.startTs, 'a transaction commits after it has started');
    this.enter('committed');
    return { commitTs };
  }

  get isCommitted(): boolean {
    return this.#phase === 'committed';
  }

  get isAborted(): boolean {
    return this.#phase === 'aborted';
  }

  requireValueSizes(): void {
    const { buffer } = this.committing;
    const { maxValueBytes, valueLimitSuffix } = this.context.traits;
    const key = buffer.longestValue > maxValueBytes ? buffer.keyOfValueAbove(maxValueBytes) : undefined;
    if (key === undefined) return;
    const message = `${buffer.get(key)!.value!.length} bytes, but the limit is ${maxValueBytes} bytes${valueLimitSuffix}`;
    throw new TransactionError('too-large', message, key);
  }

  /** Throws if the statement was killed, unless that could leave its client without the outcome. */
  checkInterrupted(): void {
    if (this.mayHaveCommitted) return;
    this.isInterrupted = true;
    this.committing.checkInterrupted?.();
    this.isInterrupted = false;
  }

  shouldWaitForLocks(errors: readonly KeyError[]): boolean {
    return !this.committing.hasUnlockedInserts && errors.some((error) => error.kind === 'key-is-locked');
  }

  failureOf(error: KeyError): TransactionError {
    const failure = keyFailure(error);
    this.mayHaveCommitted ||= mayHaveWritten(error);
    if (!this.committing.hasUnlockedInserts) return failure;
    return new TransactionError(
      'write-conflict',
      `another transaction has locked or written the key: ${failure.message}`,
      failure.key,
    );
  }

  noteFailure(error: unknown, decides: boolean): void {
    // A store fails a marked retry on any newer write, which is expected on shared keys. Over the network these always
    // use two phases, so their transaction cannot have committed while it still prewrites.
    this.#isRetry ||= this.context.traits.mayRepeatRequests
      ? !this.committing.sharesKeys
      : requestMayHaveExecuted(error);
    if (decides && requestMayHaveExecuted(error)) this.mayHaveCommitted = true;
  }

  async resolveLocks(errors: readonly KeyError[]): Promise<void> {
    const locks = errors.flatMap((error) => (error.kind === 'key-is-locked' ? [error.lock] : []));
    const areGone = await this.context.resolver.resolveForWrite(locks);
    await (areGone ? this.backOff.afterResolvedLock(locks[0]!) : this.backOff.wait('lock', 'a lock'));
  }

  request(mutations: readonly Mutation[], mode: PrewriteRequestOptions): PrewriteRequest {
    const { startTs, isPessimistic, forUpdateTs, ranges, references, isPrepared } = this.committing;
    assert(this.#phase === (mode.tryOnePc ? 'one-phase' : 'prewriting'), 'a prewrite is sent only in its phase');
    if (mode.tryOnePc || mode.secondaries !== undefined) {
      // This request may commit the transaction.
      const areRangesValidated = mode.reads !== undefined || mode.validatedTs !== undefined;
      assert(ranges?.needsValidation !== true || areRangesValidated, 'ranges are validated before a commit');
      assert(references === undefined && !isPrepared, 'no store commits a transaction that may still have to fail');
    }
    // Below the safe point, conflicting deletions may have been garbage-collected. Pessimistic locks do not depend on
    // them.
    if (!isPessimistic) this.context.garbage.require(startTs);
    if (mode.reads !== undefined) for (const { sinceTs } of mode.reads) this.context.garbage.require(sinceTs);
    return {
      mutations,
      primary: this.primary,
      startTs,
      lockTtlMs: ttlWithoutPriority(this.lockTtlMs(mutations)),
      forUpdateTs: isPessimistic ? forUpdateTs : NO_TS,
      txnSize: this.mutations.length,
      minCommitTs: mode.minCommitTs === NO_TS ? leastCommitTs(this.committing) : mode.minCommitTs,
      maxCommitTs: earlierTimestamp(this.committing.bound?.allowedUntil, mode.validatedTs) ?? NO_TS,
      secondaries: mode.secondaries,
      tryOnePc: mode.tryOnePc,
      reads: mode.reads,
      requiresLocks: this.committing.requiresLocks,
      heldIntents: ranges?.heldIntents?.(mutations),
      isRetryRequest: this.#isRetry,
      addsData: this.committing.addsData,
    };
  }

  lockTtlMs(mutations: readonly Mutation[]): number {
    const { isPessimistic, sizeBytes, isPrepared } = this.committing;
    if (isPrepared && mutations.some(({ key }) => key === this.primary)) return NEVER_EXPIRES;
    const ageMs = ageMsOf(this.context, this.committing);
    if (isPessimistic) return this.context.heartBeats.lockTtlMs + ageMs;
    const bySize = Math.round(LOCK_TTL_PER_SQRT_MIB_MS * Math.sqrt(sizeBytes / MEGABYTE));
    return Math.min(MANAGED_LOCK_TTL_MS, Math.max(OPTIMISTIC_TTL_MS, bySize)) + ageMs;
  }
}

function earlierTimestamp(a: Ts | undefined, b: Ts | undefined): Ts | undefined {
  return a === undefined || (b !== undefined && b < a) ? b : a;
}

function choosePrimary(mutations: Mutations): Key {
  for (let at = 0; at < mutations.length; at += MAX_SMALL_TRANSACTION_KEYS) {
    const first = mutations
      .slice(at, at + MAX_SMALL_TRANSACTION_KEYS)
      .find((mutation) => mutation.op !== 'check-not-exists');
    if (first !== undefined) return first.key;
  }
  return mutations.slice(0, 1)[0]!.key;
}

/** Returns the initial min_commit_ts. Readers can push it forward instead of waiting for the lock. */
function leastCommitTs({ startTs, forUpdateTs }: CommittingTransaction): Ts {
  return ((forUpdateTs > startTs ? forUpdateTs : startTs) + 1n) as Ts;
}
