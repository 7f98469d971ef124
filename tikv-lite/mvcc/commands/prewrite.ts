/**
 * Prewrite: the first phase of Percolator, optimistic or pessimistic, and the whole of a one-phase commit. The rules are TiKV's.
 * For each key, the first case that applies decides:
 *
 * 1. Another transaction has a lock: 'key-is-locked', or 'pessimistic-lock-not-found' if this one should have held the lock.
 * 2. This transaction has a pessimistic lock: it becomes a prewrite lock, without a check for conflicts.
 * 3. This transaction has a prewrite lock: the request is a duplicate and changes nothing.
 * 4. The pessimistic lock is lost: the prewrite fails. Without `requiresLocks`, it succeeds if nothing happened on the key
 *    since start_ts, which TiKV calls amending the lock.
 * 5. There is no lock: the key is checked for write conflicts and, for an insert, for an existing value.
 *
 * Rollback records have keys of their own, so TiKV's rules for gc_fence and overlapped rollbacks reduce to one lookup.
 */

import { assertNever, type Key, maxOfTs, NO_TS, type Ts } from '../../../base/index.ts';
import { Changes } from '../changes.ts';
import { isIndexKey } from '../index-keys.ts';
import { type KeyError, lostLock, type WriteConflictReason } from '../key-error.ts';
import { LARGE_TRANSACTION_LOCKS, type Lock, lockInfo, lockKindOf, type MutationOp, usesAsyncCommit } from '../lock.ts';
import type { MaxTs } from '../max-ts.ts';
import type { RangeRead } from '../range-lock.ts';
import type { MvccReader } from '../reader.ts';
import type { KeyedValue, LockGroup } from '../sorted-batches.ts';
import { commitTsOf, isPut, newestStatusOf, newestTsOf, startTsOf } from '../version.ts';

/** What a pessimistic transaction knows about the key: nothing to check, its lock must be there, or check at commit. */
export type PessimisticAction = 'skip-check' | 'pessimistic-check' | 'constraint-check';

export interface Mutation extends KeyedValue {
  readonly op: MutationOp;
  readonly action?: PessimisticAction | undefined;
  readonly assertion?: 'exist' | 'not-exist' | undefined;
  /** The for_update_ts the client believes its pessimistic lock has. */
  readonly expectedForUpdateTs?: Ts | undefined;
}

export interface PrewriteRequest {
  /** Keys are distinct. */
  readonly mutations: readonly Mutation[];
  readonly primary: Key;
  readonly startTs: Ts;
  readonly lockTtlMs: number;
  /** 0 for optimistic transactions. */
  readonly forUpdateTs: Ts;
  readonly txnSize: number;
  readonly minCommitTs: Ts;
  /** 0 for no bound. */
  readonly maxCommitTs: Ts;
  /** Present asks for async commit; the keys other than the primary, in the primary's request only. */
  readonly secondaries?: readonly Key[] | undefined;
  readonly tryOnePc: boolean;
  readonly skipConstraintCheck?: boolean;
  /** The client may have sent it before, or the store knows that the transaction is committed. */
  readonly isRetryRequest?: boolean;
  /** See `TransactionOptions.addsData`. It decides the request's disk-full option, and is not sent itself. */
  readonly addsData?: boolean | undefined;
  /** Turns off the range probe that proves many keys absent with one read. The store sets it; it is not sent. */
  readonly readsEveryKey?: boolean;
  readonly assertionLevel?: 'off' | 'fast' | 'strict';
  /** All ranges that the transaction relies on. The store chooses a commit_ts only if it finds them unchanged. */
  readonly reads?: readonly RangeRead[] | undefined;
  /** A lost pessimistic lock fails the prewrite. An unchanged key proves nothing, because a shared lock leaves no record. */
  readonly requiresLocks?: boolean | undefined;
  /** The indexes of the mutations whose write intents the transaction must still hold. The leader checks them. */
  readonly heldIntents?: readonly number[] | undefined;
}

export type PrewriteResult =
  /** minCommitTs 0: an ordinary two-phase lock. */
  | { readonly kind: 'prewritten'; readonly minCommitTs: Ts; readonly changes: Changes }
  /** `guard` must lock the written keys in memory until the changes are applied. */
  | { readonly kind: 'one-pc'; readonly commitTs: Ts; readonly changes: Changes; readonly guard: Lock | undefined }
  | { readonly kind: 'failed'; readonly errors: readonly KeyError[] };

type MutationCheckResult =
  | { readonly kind: 'write'; readonly own: Lock | undefined; readonly newest: Uint8Array | undefined | 'unread' }
  | { readonly kind: 'done'; readonly minCommitTs: Ts }
  | { readonly kind: 'nothing' }
  | { readonly kind: 'failed'; readonly error: KeyError };

type WritableMutation = Extract<MutationCheckResult, { kind: 'write' }>;

const NO_CHANGES = new Changes();
const ABSENT_KEY: MutationCheckResult = { kind: 'write', own: undefined, newest: undefined };
/** Above this many mutations, one probe of their whole range pays off. */
const RANGE_PROBE_THRESHOLD = 12;
/** At least this many new keys, or locks of a large transaction, are written as sorted batches. */
const MIN_SORTED_MUTATIONS = 128;
/** The minimum average number of similar locks per group in a sorted batch. */
const MIN_LOCK_GROUP_SIZE = 8;
/** The length of the prefix that the row keys of one table share. */
const KEY_PREFIX_LENGTH = 11;

export function prewrite(reader: MvccReader, maxTs: MaxTs, request: PrewriteRequest): PrewriteResult {
  return new Prewrite(reader, maxTs, request).run();
}

/** Returns the keys whose newest record a one-phase commit reads. */
export function keysLookedAt(reader: MvccReader, maxTs: MaxTs, request: PrewriteRequest): readonly Key[] {
  return new Prewrite(reader, maxTs, request).keysLookedAt();
}

class Prewrite {
  readonly #reader: MvccReader;
  readonly #maxTs: MaxTs;
  readonly #request: PrewriteRequest;
  readonly #isPessimistic: boolean;
  readonly #calculatesMinCommitTs: boolean;
  /** The mutations from here on are in ascending order, and nothing was ever committed or rolled back on their keys. */
  #firstNewKeyIndex: number;
  #areUnlocked = false;

  constructor(reader: MvccReader, maxTs: MaxTs, request: PrewriteRequest) {
    this.#reader = reader;
    this.#maxTs = maxTs;
    this.#request = request;
    this.#firstNewKeyIndex = request.mutations.length;
    this.#isPessimistic = request.forUpdateTs !== NO_TS;
    this.#calculatesMinCommitTs = request.tryOnePc || request.secondaries !== undefined;
  }

  keysLookedAt(): readonly Key[] {
    this.#detectNewKeys();
    const { mutations } = this.#request;
    return mutations.slice(0, this.#firstNewKeyIndex).map(({ key }) => key);
  }

  run(): PrewriteResult {
    const { mutations } = this.#request;
    this.#detectNewKeys();
    this.#areUnlocked = this.#probeLocks();
    const checked: MutationCheckResult[] = [];
    const locked: KeyError[] = [];
    let assertionFailure: KeyError | undefined;
    for (const mutation of mutations) {
      const outcome = this.#checkMutation(mutation, checked.length >= this.#firstNewKeyIndex);
      checked.push(outcome);
      if (outcome.kind !== 'failed') continue;
      const { error } = outcome;
      if (error.kind === 'assertion-failed') {
        assertionFailure ??= error;
        continue;
      }
      const committed = this.#resultIfAlreadyCommitted(mutation.key, error);
      if (committed !== undefined) return committed;
      if (error.kind !== 'key-is-locked') return { kind: 'failed', errors: [error] };
      locked.push(error);
    }
    if (locked.length > 0) return { kind: 'failed', errors: locked };
    if (assertionFailure !== undefined) return { kind: 'failed', errors: [assertionFailure] };
    if (this.#request.tryOnePc) return this.#commitOnePhase(checked) ?? this.#fallBackToTwoPhase();
    return this.#writeLockBatch(checked) ?? this.#writeLocks(checked) ?? this.#fallBackToTwoPhase();
  }

  /**
   * New rows are usually adjacent and come last among the mutations, so one range probe can prove them all absent.
   * Every key with a version or a status has a `d` record.
   */
  #detectNewKeys(): void {
    const { mutations } = this.#request;
    if (mutations.length <= RANGE_PROBE_THRESHOLD || this.#request.readsEveryKey === true) return;
    const { key: last, action } = mutations.at(-1)!;
    if (this.#isPessimistic && action !== 'constraint-check') return;
    const kind = last.length > KEY_PREFIX_LENGTH ? last.slice(0, KEY_PREFIX_LENGTH) : '';
    let first = mutations.length - 1;
    while (first > 0 && mutations[first - 1]!.key < mutations[first]!.key && mutations[first - 1]!.key >= kind) first--;
    if (this.#reader.isEmptyBetween(mutations[first]!.key, last)) this.#firstNewKeyIndex = first;
  }

  /** Returns true if one probe of their range shows that none of the keys is locked. */
  #probeLocks(): boolean {
    const { mutations, readsEveryKey } = this.#request;
    if (mutations.length < MIN_SORTED_MUTATIONS || readsEveryKey === true || !haveAscendingKeys(mutations))
      return false;
    return this.#reader.isUnlockedBetween(mutations[0]!.key, mutations.at(-1)!.key);
  }

  /** Falls back to two-phase commit, if max_commit_ts is exceeded or an earlier attempt left locks. */
  #fallBackToTwoPhase(): PrewriteResult {
    return prewrite(this.#reader, this.#maxTs, { ...this.#request, tryOnePc: false, secondaries: undefined });
  }

  #checkMutation(mutation: Mutation, isNew: boolean): MutationCheckResult {
    const { key, op } = mutation;
    const request = this.#request;
    if (mustNotExist(mutation)) this.#maxTs.advance(request.startTs);
    if (this.#isPessimistic && op === 'check-not-exists')
      return failedCheck({ kind: 'invalid-request', message: 'a pessimistic transaction cannot check for absence' });
    const lock = this.#areUnlocked ? undefined : this.#reader.lock(key);
    const action = this.#isPessimistic ? (mutation.action ?? 'skip-check') : 'skip-check';
    if (lock !== undefined && lock.startTs !== request.startTs) return this.#onExistingLock(key, lock, action);
    if (lock !== undefined && lock.kind === 'pessimistic') {
      if (!this.#isPessimistic) return failedCheck({ kind: 'lock-type-not-match', key, lock: lockInfo(key, lock) });
      const expected = mutation.expectedForUpdateTs;
      if (expected !== undefined && expected !== lock.forUpdateTs)
        return failedCheck({ kind: 'pessimistic-lock-not-found', key, reason: 'for-update-ts-changed' });
      return this.#checkAssertion(mutation, lock, 'unread');
    }
    // A repeated request changes nothing.
    if (lock !== undefined) return { kind: 'done', minCommitTs: usesAsyncCommit(lock) ? lock.minCommitTs : NO_TS };
    if (action === 'pessimistic-check')
      return request.requiresLocks === true ? failedCheck(lostLock(key)) : this.#amendPessimisticLock(mutation);
    return this.#checkConstraints(mutation, action, isNew);
  }

  /**
   * Handles another transaction's lock. A pessimistic transaction gets it with a TTL of 0, so that it resolves the lock instead of
   * waiting: a wait during prewrite would be invisible to the deadlock detector.
   */
  #onExistingLock(key: Key, lock: Lock, action: PessimisticAction): MutationCheckResult {
    if (action === 'pessimistic-check') return failedCheck(lostLock(key));
    const info = lockInfo(key, lock);
    return failedCheck({ kind: 'key-is-locked', lock: this.#isPessimistic ? { ...info, ttlMs: 0 } : info });
  }

  /**
   * The pessimistic lock was lost with a leader's memory. The prewrite still succeeds if the key has no record at or after start_ts.
   * An ingested index entry has no timestamp, and may have arrived after the transaction found its unique key free.
   */
  #amendPessimisticLock(mutation: Mutation): MutationCheckResult {
    const { key } = mutation;
    const newest = this.#reader.newest(key);
    const isIngestedEntry = newest !== undefined && isIndexKey(key, 0) && isPut(newest) && commitTsOf(newest) === NO_TS;
    if (isIngestedEntry || (newest !== undefined && newestTsOf(newest) >= this.#request.startTs))
      return failedCheck({ kind: 'pessimistic-lock-not-found', key, reason: 'lock-missing-amend-fail' });
    return this.#checkAssertion(mutation, undefined, newest);
  }

  /**
   * Checks a key without a lock for conflicts and duplicates, then checks its assertion. A pessimistic transaction skips the conflict
   * check, unless the mutation asks for it or the request is a retry; it still fails on a rollback record on its primary.
   */
  #checkConstraints(mutation: Mutation, action: PessimisticAction, isNew: boolean): MutationCheckResult {
    const request = this.#request;
    const needed = this.#isPessimistic
      ? action === 'constraint-check' || request.isRetryRequest === true
      : request.skipConstraintCheck !== true;
    let newest: Uint8Array | undefined | 'unread' = 'unread';
    if (isNew) newest = undefined;
    else if (needed) {
      newest = this.#reader.newest(mutation.key);
      const error = this.#constraintError(mutation, newest);
      if (error !== undefined) return failedCheck(error);
    } else if (this.#isPessimistic && mutation.key === request.primary) {
      newest = this.#reader.newest(mutation.key);
      if (this.#reader.isRolledBack(mutation.key, newest, request.startTs))
        return failedCheck(
          this.#writeConflictError(mutation.key, request.startTs, request.startTs, 'self-rolled-back'),
        );
    }
    const checked = this.#checkAssertion(mutation, undefined, newest, !needed);
    if (mutation.op !== 'check-not-exists' || checked.kind === 'failed') return checked;
    return { kind: 'nothing' };
  }

  #constraintError(mutation: Mutation, newest: Uint8Array | undefined): KeyError | undefined {
    if (newest === undefined) return undefined;
    const { key } = mutation;
    const { startTs, forUpdateTs } = this.#request;
    const newestTs = newestTsOf(newest);
    const status = newestStatusOf(newest);
    if (newestTs === startTs && status?.ts === startTs && status.kind !== 'lock')
      return this.#writeConflictError(key, startTs, startTs, 'self-rolled-back');
    if (newestTs > startTs && (!this.#isPessimistic || mutation.action === 'constraint-check')) {
      const isStatus = status?.ts === newestTs;
      const conflictStartTs = isStatus ? status.ts : startTsOf(newest);
      return this.#writeConflictError(
        key,
        conflictStartTs,
        newestTs,
        this.#isPessimistic ? 'lazy-uniqueness-check' : 'optimistic',
      );
    }
    if (this.#isPessimistic && newestTs > forUpdateTs) {
      const error = this.#nonLockKeyConflict(key, newest);
      if (error !== undefined) return error;
    }
    if (mustNotExist(mutation) && isPut(newest)) return { kind: 'already-exist', key };
    return undefined;
  }

  /** For an unlocked key of a pessimistic transaction, a commit above for_update_ts is a conflict. Another transaction's rollback is not. */
  #nonLockKeyConflict(key: Key, newest: Uint8Array): KeyError | undefined {
    const { startTs, forUpdateTs } = this.#request;
    const conflict: KeyError = { kind: 'pessimistic-lock-not-found', key, reason: 'non-lock-key-conflict' };
    if (commitTsOf(newest) > forUpdateTs) return conflict;
    const status = newestStatusOf(newest);
    if (status === undefined) return undefined;
    if (status.kind === 'lock' || this.#reader.lockCommitAbove(key, forUpdateTs, status.ts) !== undefined)
      return conflict;
    if (this.#reader.isRolledBack(key, newest, startTs))
      return this.#writeConflictError(key, startTs, startTs, 'self-rolled-back');
    return undefined;
  }

  /** Checks the client's claim that the key exists or does not. Level 'fast' uses only a record that is loaded already; 'strict' loads it. */
  #checkAssertion(
    mutation: Mutation,
    own: Lock | undefined,
    loaded: Uint8Array | undefined | 'unread',
    constraintsUnchecked = false,
  ): MutationCheckResult {
    const { key, assertion } = mutation;
    const level = this.#request.assertionLevel ?? 'off';
    if (assertion === undefined || level === 'off')
      return own === undefined && loaded === undefined ? ABSENT_KEY : { kind: 'write', own, newest: loaded };
    if (loaded === 'unread' && level === 'fast') return { kind: 'write', own, newest: loaded };
    const newest = loaded === 'unread' ? this.#reader.newest(key) : loaded;
    const exists = newest !== undefined && isPut(newest);
    if (exists === (assertion === 'exist')) return { kind: 'write', own, newest };
    if (constraintsUnchecked) {
      const conflict = this.#constraintError(mutation, newest);
      if (conflict !== undefined) return failedCheck(conflict);
    }
    return failedCheck({ kind: 'assertion-failed', key, assertion });
  }

  /** A retry after a lost reply finds its own commit instead of its locks: that is success. */
  #resultIfAlreadyCommitted(key: Key, error: KeyError): PrewriteResult | undefined {
    const { startTs, tryOnePc, secondaries } = this.#request;
    if (error.kind === 'write-conflict' ? error.conflictCommitTs <= startTs : !mayHideCommit(error)) return undefined;
    const record = this.#reader.transactionRecord(key, startTs);
    if (record.kind !== 'committed') return undefined;
    if (tryOnePc) return { kind: 'one-pc', commitTs: record.commitTs, changes: NO_CHANGES, guard: undefined };
    const minCommitTs = secondaries === undefined ? NO_TS : record.commitTs;
    return { kind: 'prewritten', minCommitTs, changes: NO_CHANGES };
  }

  /**
   * Chooses the commit_ts of an async or one-phase commit: above max_ts, start_ts and for_update_ts, and at least the min_commit_ts of
   * the request and of the lock. Returns undefined if that exceeds the request's max_commit_ts.
   */
  #chooseCommitTs(own: Lock | undefined): Ts | undefined {
    const { startTs, forUpdateTs, minCommitTs, maxCommitTs } = this.#request;
    let base = this.#maxTs.current;
    if (startTs > base) base = startTs;
    if (forUpdateTs > base) base = forUpdateTs;
    let promised = (base + 1n) as Ts;
    if (minCommitTs > promised) promised = minCommitTs;
    if (own !== undefined && own.minCommitTs > promised) promised = own.minCommitTs;
    return maxCommitTs !== NO_TS && promised > maxCommitTs ? undefined : promised;
  }

  /**
   * Writes the locks of a large transaction as one sorted batch, without an object per lock. Returns undefined if they
   * do not qualify.
   */
  #writeLockBatch(checked: readonly MutationCheckResult[]): PrewriteResult | undefined {
    const { mutations, txnSize } = this.#request;
    if (txnSize <= LARGE_TRANSACTION_LOCKS || this.#calculatesMinCommitTs) return undefined;
    if (mutations.length < MIN_SORTED_MUTATIONS || !areAscendingWrites(mutations, checked)) return undefined;
    const groups: LockGroup[] = [];
    for (let from = 0, end = 0; from < mutations.length; from = end) {
      end = endOfLockGroup(checked, from);
      // Keys that were locked individually have no common lock to share.
      if (groups.length * MIN_LOCK_GROUP_SIZE > mutations.length) return undefined;
      groups.push({
        model: this.#buildLock(mutations[from]!, checked[from]!, NO_TS),
        mutations: mutations.slice(from, end),
      });
    }
    const changes = new Changes();
    changes.putStoredLocks(groups);
    return { kind: 'prewritten', minCommitTs: NO_TS, changes };
  }

  /** Undefined when the request has to fall back to two-phase locks. */
  #writeLocks(checked: readonly MutationCheckResult[]): PrewriteResult | undefined {
    const { mutations, startTs } = this.#request;
    const changes = new Changes(mutations.length);
    let minCommitTs = NO_TS;
    for (let i = 0; i < mutations.length; i++) {
      const outcome = checked[i]!;
      let promised: Ts | undefined = NO_TS;
      switch (outcome.kind) {
        case 'failed':
          continue;
        case 'done':
          if (this.#calculatesMinCommitTs && outcome.minCommitTs === NO_TS) return undefined;
          promised = outcome.minCommitTs;
          break;
        case 'nothing':
          this.#maxTs.advance(startTs);
          if (this.#calculatesMinCommitTs) promised = this.#chooseCommitTs(undefined);
          break;
        case 'write':
          if (this.#calculatesMinCommitTs) promised = this.#chooseCommitTs(outcome.own);
          if (promised !== undefined)
            changes.putLock(mutations[i]!.key, this.#buildLock(mutations[i]!, outcome, promised), outcome.own);
          break;
        default:
          assertNever(outcome);
      }
      if (promised === undefined) return undefined;
      if (promised > minCommitTs) minCommitTs = promised;
    }
    return { kind: 'prewritten', minCommitTs, changes };
  }

  #buildLock(mutation: Mutation, outcome: WritableMutation, promised: Ts): Lock {
    const request = this.#request;
    const { own } = outcome;
    const isPrimary = mutation.key === request.primary;
    return {
      kind: lockKindOf(mutation.op),
      primary: request.primary,
      startTs: request.startTs,
      ttlMs: Math.max(request.lockTtlMs, own?.ttlMs ?? 0),
      value: mutation.op === 'put' || mutation.op === 'insert' ? mutation.value : undefined,
      forUpdateTs: maxOfTs(request.forUpdateTs, own?.forUpdateTs ?? NO_TS),
      minCommitTs: maxOfTs(
        maxOfTs(promised, request.minCommitTs),
        own?.minCommitTs ?? this.#minCommitTsAboveNewest(outcome),
      ),
      txnSize: request.txnSize,
      secondaries: request.secondaries === undefined ? undefined : isPrimary ? request.secondaries : [],
      order: mutation.order,
    };
  }

  /**
   * Returns the smallest commit_ts that keeps the versions of an unlocked key in order, if its newest version was read.
   */
  #minCommitTsAboveNewest({ newest }: WritableMutation): Ts {
    if (!this.#isPessimistic || newest === undefined || newest === 'unread') return NO_TS;
    const newestTs = commitTsOf(newest);
    return newestTs > this.#request.startTs ? ((newestTs + 1n) as Ts) : NO_TS;
  }

  /**
   * One-phase commit: writes versions instead of locks. Undefined when it has to fall back, as it does when a pessimistic
   * transaction that neither locked nor checked its key would commit no later than the newest version there.
   */
  #commitOnePhase(checked: readonly MutationCheckResult[]): PrewriteResult | undefined {
    const { mutations, startTs, primary, forUpdateTs, lockTtlMs } = this.#request;
    let commitTs = this.#chooseCommitTs(undefined);
    if (commitTs === undefined) return undefined;
    for (const outcome of checked) {
      if (outcome.kind === 'done') return undefined;
      if (outcome.kind !== 'write' || outcome.own === undefined || outcome.own.minCommitTs <= commitTs) continue;
      const promised = this.#chooseCommitTs(outcome.own);
      if (promised === undefined) return undefined;
      if (promised > commitTs) commitTs = promised;
    }
    const changes = new Changes(mutations.length);
    const singles = this.#canBatchTrailingInserts(checked) ? this.#firstNewKeyIndex : mutations.length;
    for (let i = 0; i < singles; i++) {
      const outcome = checked[i]!;
      if (outcome.kind !== 'write') continue;
      const { key, op, value, order } = mutations[i]!;
      const newest = outcome.newest === 'unread' ? this.#reader.newest(key, outcome.own === undefined) : outcome.newest;
      const isUnguarded = this.#isPessimistic && outcome.own === undefined && newest !== undefined;
      if (isUnguarded && commitTsOf(newest) >= commitTs) return undefined;
      if (op === 'lock') changes.putLockCommit(key, newest, startTs, commitTs);
      else {
        const kind = op === 'delete' ? 'delete' : 'put';
        changes.putVersion(key, newest, { kind, startTs, commitTs, value: kind === 'put' ? value : undefined, order });
      }
      if (outcome.own !== undefined) changes.removeLock(key, outcome.own);
    }
    if (singles < mutations.length) changes.putFirstVersions(mutations.slice(singles), startTs, commitTs);
    const guard: Lock = {
      kind: 'put',
      primary,
      startTs,
      ttlMs: lockTtlMs,
      value: undefined,
      forUpdateTs,
      minCommitTs: commitTs,
      txnSize: mutations.length,
      secondaries: undefined,
      order: undefined,
      isGuard: true,
    };
    return { kind: 'one-pc', commitTs, changes, guard };
  }

  /** Returns whether the request ends with many new keys that only need their values written. */
  #canBatchTrailingInserts(checked: readonly MutationCheckResult[]): boolean {
    const { mutations } = this.#request;
    if (mutations.length - this.#firstNewKeyIndex < MIN_SORTED_MUTATIONS) return false;
    for (let i = this.#firstNewKeyIndex; i < mutations.length; i++)
      if (checked[i] !== ABSENT_KEY || lockKindOf(mutations[i]!.op) !== 'put') return false;
    return true;
  }

  #writeConflictError(key: Key, conflictStartTs: Ts, conflictCommitTs: Ts, reason: WriteConflictReason): KeyError {
    const { primary, startTs } = this.#request;
    return { kind: 'write-conflict', key, primary, startTs, conflictStartTs, conflictCommitTs, reason };
  }
}

function failedCheck(error: KeyError): MutationCheckResult {
  return { kind: 'failed', error };
}

function mustNotExist({ op }: Mutation): boolean {
  return op === 'insert' || op === 'check-not-exists';
}

function mayHideCommit(error: KeyError): boolean {
  return (
    error.kind === 'pessimistic-lock-not-found' ||
    error.kind === 'key-is-locked' ||
    error.kind === 'commit-ts-too-large'
  );
}

/** Returns whether all mutations are to be written and their keys ascend. */
function areAscendingWrites(
  mutations: readonly Mutation[],
  checked: readonly MutationCheckResult[],
): checked is readonly WritableMutation[] {
  return checked.every(({ kind }) => kind === 'write') && haveAscendingKeys(mutations);
}

function haveAscendingKeys(mutations: readonly Mutation[]): boolean {
  for (let i = 1; i < mutations.length; i++) if (mutations[i]!.key <= mutations[i - 1]!.key) return false;
  return true;
}

/** Returns the end of the outcomes that equal the one at `from`. */
function endOfLockGroup(checked: readonly WritableMutation[], from: number): number {
  const { own, newest } = checked[from]!;
  let end = from + 1;
  while (end < checked.length && checked[end]!.own === own && checked[end]!.newest === newest) end++;
  return end;
}
