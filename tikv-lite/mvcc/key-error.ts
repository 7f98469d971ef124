/**
 * The reasons why a transactional command can fail on a key. The names follow kvrpcpb.KeyError and TiKV's internal
 * errors.
 */

import type { Key, Ts } from '../../base/index.ts';
import type { LockInfo } from './lock.ts';

export type WriteConflictReason =
  'optimistic' | 'pessimistic-retry' | 'self-rolled-back' | 'rc-check-ts' | 'lazy-uniqueness-check';

export type KeyError =
  | { readonly kind: 'key-is-locked'; readonly lock: LockInfo }
  | {
      readonly kind: 'write-conflict';
      readonly key: Key;
      readonly primary: Key;
      readonly startTs: Ts;
      /** start_ts and commit_ts of the record in the way. */
      readonly conflictStartTs: Ts;
      readonly conflictCommitTs: Ts;
      readonly reason: WriteConflictReason;
    }
  /** A range lock or a write intent of the transaction `holderTs` is in the way. */
  | { readonly kind: 'range-locked'; readonly key: Key; readonly holderTs: Ts }
  | { readonly kind: 'already-exist'; readonly key: Key }
  | { readonly kind: 'deadlock'; readonly key: Key; readonly lockTs: Ts; readonly waitChain: readonly Ts[] }
  | { readonly kind: 'commit-ts-expired'; readonly key: Key; readonly minCommitTs: Ts; readonly attemptedTs: Ts }
  | { readonly kind: 'commit-ts-too-large'; readonly minCommitTs: Ts }
  | { readonly kind: 'txn-not-found'; readonly primary: Key; readonly startTs: Ts }
  | { readonly kind: 'txn-lock-not-found'; readonly key: Key }
  | { readonly kind: 'primary-mismatch'; readonly lock: LockInfo }
  | { readonly kind: 'assertion-failed'; readonly key: Key; readonly assertion: 'exist' | 'not-exist' }
  | { readonly kind: 'committed'; readonly key: Key; readonly commitTs: Ts }
  | {
      readonly kind: 'pessimistic-lock-not-found';
      readonly key: Key;
      readonly reason: 'lock-missing' | 'lock-missing-amend-fail' | 'for-update-ts-changed' | 'non-lock-key-conflict';
    }
  | { readonly kind: 'pessimistic-lock-rolled-back'; readonly key: Key }
  | { readonly kind: 'lock-type-not-match'; readonly key: Key; readonly lock: LockInfo }
  | { readonly kind: 'lock-if-exists-failed'; readonly key: Key }
  | { readonly kind: 'invalid-txn-tso'; readonly startTs: Ts; readonly commitTs: Ts }
  /** Only TiKV limits the size of a key. It counts the encoded key, which is an eighth longer. */
  | { readonly kind: 'key-too-large'; readonly sizeBytes: number; readonly maxBytes: number }
  | { readonly kind: 'invalid-request'; readonly message: string };

/** The error for a lock of any kind that a transaction should hold on the key, and does not. */
export function lostLock(key: Key): KeyError {
  return { kind: 'pessimistic-lock-not-found', key, reason: 'lock-missing' };
}
