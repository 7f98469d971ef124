/**
 * Converts key errors and locks to and from kvrpcpb's KeyError and LockInfo. Errors that share the `abort` field carry
 * a Shoal-specific detail, from which Shoal's client restores them. TiKV sends only a text (`tikv-aborts.ts`).
 */

import { type Key, keyFromBytes, keyToBytes, NO_TS, type Ts } from '../../../base/index.ts';
import { type deadlock, kvrpcpb } from '../../../base/rpc/index.ts';
import type { KeyError, WriteConflictReason } from '../../mvcc/key-error.ts';
import type { LockInfo, LockKind } from '../../mvcc/lock.ts';
import { clampToUint32, keysFromBytes, NO_BYTES, ttlFromProto } from './basics.ts';
import { abortFromText, keyTooLargeText } from './tikv-aborts.ts';

const LOCK_OPS: Readonly<Record<LockKind, kvrpcpb.Op>> = {
  put: kvrpcpb.Op.Put,
  delete: kvrpcpb.Op.Del,
  lock: kvrpcpb.Op.Lock,
  pessimistic: kvrpcpb.Op.PessimisticLock,
};
const LOCK_KINDS = new Map(Object.entries(LOCK_OPS).map(([kind, op]) => [op, kind as LockKind]));

const CONFLICT_REASONS_TO_PROTO: Readonly<Record<WriteConflictReason, kvrpcpb.WriteConflict_Reason>> = {
  optimistic: kvrpcpb.WriteConflict_Reason.Optimistic,
  'pessimistic-retry': kvrpcpb.WriteConflict_Reason.PessimisticRetry,
  'self-rolled-back': kvrpcpb.WriteConflict_Reason.SelfRolledBack,
  'rc-check-ts': kvrpcpb.WriteConflict_Reason.RcCheckTs,
  'lazy-uniqueness-check': kvrpcpb.WriteConflict_Reason.LazyUniquenessCheck,
};
const CONFLICT_REASONS_FROM_PROTO = new Map(
  Object.entries(CONFLICT_REASONS_TO_PROTO).map(([word, reason]) => [reason, word as WriteConflictReason]),
);

export function lockInfoToProto(lock: LockInfo): kvrpcpb.LockInfo {
  return {
    primaryLock: keyToBytes(lock.primary),
    lockVersion: lock.startTs,
    key: keyToBytes(lock.key),
    lockTtl: BigInt(lock.ttlMs),
    txnSize: BigInt(lock.txnSize),
    lockType: LOCK_OPS[lock.kind],
    lockForUpdateTs: lock.forUpdateTs,
    useAsyncCommit: lock.secondaries !== undefined,
    minCommitTs: lock.minCommitTs,
    secondaries: (lock.secondaries ?? []).map(keyToBytes),
    durationToLastUpdateMs: 0n,
    sharedLockInfos: [],
    isTxnFile: false,
  };
}

export function lockInfoFromProto(lock: kvrpcpb.LockInfo): LockInfo {
  return {
    key: keyFromBytes(lock.key),
    primary: keyFromBytes(lock.primaryLock),
    startTs: lock.lockVersion as Ts,
    ttlMs: ttlFromProto(lock.lockTtl),
    kind: LOCK_KINDS.get(lock.lockType) ?? 'lock',
    forUpdateTs: lock.lockForUpdateTs as Ts,
    minCommitTs: lock.minCommitTs as Ts,
    txnSize: clampToUint32(lock.txnSize),
    secondaries: lock.useAsyncCommit ? keysFromBytes(lock.secondaries) : undefined,
  };
}

export function keyErrorToProto(error: KeyError): kvrpcpb.KeyError {
  return { retryable: '', abort: '', ...errorFieldsToProto(error) };
}

function errorFieldsToProto(error: KeyError): Partial<kvrpcpb.KeyError> {
  switch (error.kind) {
    case 'key-is-locked':
      return { locked: lockInfoToProto(error.lock) };
    case 'write-conflict': {
      const conflict = {
        startTs: error.startTs,
        conflictTs: error.conflictStartTs,
        key: keyToBytes(error.key),
        primary: keyToBytes(error.primary),
        conflictCommitTs: error.conflictCommitTs,
        reason: CONFLICT_REASONS_TO_PROTO[error.reason],
      };
      return { retryable: `write conflict (${error.reason})`, conflict };
    }
    case 'already-exist':
      return { alreadyExist: { key: keyToBytes(error.key) } };
    case 'deadlock':
      return { deadlock: deadlockToProto(error) };
    case 'commit-ts-expired': {
      const commitTsExpired = {
        startTs: NO_TS,
        attemptedCommitTs: error.attemptedTs,
        key: keyToBytes(error.key),
        minCommitTs: error.minCommitTs,
      };
      return { commitTsExpired };
    }
    case 'commit-ts-too-large':
      return { commitTsTooLarge: { commitTs: error.minCommitTs } };
    case 'txn-not-found':
      return { txnNotFound: { startTs: error.startTs, primaryKey: keyToBytes(error.primary) } };
    case 'txn-lock-not-found':
      return { retryable: 'no lock of the transaction', txnLockNotFound: { key: keyToBytes(error.key) } };
    case 'primary-mismatch':
      return { primaryMismatch: { lockInfo: lockInfoToProto(error.lock) } };
    case 'assertion-failed': {
      const assertion = error.assertion === 'exist' ? kvrpcpb.Assertion.Exist : kvrpcpb.Assertion.NotExist;
      const key = keyToBytes(error.key);
      const assertionFailed = { startTs: 0n, key, assertion, existingStartTs: 0n, existingCommitTs: 0n };
      return { assertionFailed };
    }
    default:
      return abortErrorToProto(error);
  }
}

type Deadlock = Extract<KeyError, { kind: 'deadlock' }>;

export function waitForEntry(txn: bigint, waitForTxn: bigint): deadlock.WaitForEntry {
  return { txn, waitForTxn, keyHash: 0n, key: NO_BYTES, resourceGroupTag: NO_BYTES, waitTime: 0n };
}

/** Each transaction of the chain waits for the next, the last one for the first. */
export function waitChainToProto(chain: readonly Ts[]): deadlock.WaitForEntry[] {
  return chain.map((txn, at) => waitForEntry(txn, chain[(at + 1) % chain.length]!));
}

function deadlockToProto({ key, lockTs, waitChain }: Deadlock): kvrpcpb.Deadlock {
  const bytes = keyToBytes(key);
  return { lockTs, lockKey: bytes, deadlockKeyHash: 0n, waitChain: waitChainToProto(waitChain), deadlockKey: bytes };
}

/** Converts an error that has no field of its own. */
function abortErrorToProto(error: KeyError): kvrpcpb.KeyError {
  const abortDetail: kvrpcpb.AbortDetail = {
    kind: error.kind,
    key: 'key' in error ? keyToBytes(error.key) : NO_BYTES,
    commitTs: error.kind === 'committed' ? error.commitTs : 0n,
    reason: error.kind === 'pessimistic-lock-not-found' ? error.reason : '',
    holderTs: error.kind === 'range-locked' ? error.holderTs : 0n,
  };
  return { retryable: '', abort: abortText(error), abortDetail };
}

function abortText(error: KeyError): string {
  if (error.kind === 'invalid-request') return error.message;
  if (error.kind === 'invalid-txn-tso')
    return `commit timestamp ${error.commitTs} is not above start timestamp ${error.startTs}`;
  if (error.kind === 'key-too-large') return keyTooLargeText(error);
  if (error.kind === 'committed') return `the transaction is committed at ${error.commitTs}`;
  return error.kind.replaceAll('-', ' ');
}

export function keyErrorFromProto(error: kvrpcpb.KeyError): KeyError {
  if (error.locked !== undefined) return { kind: 'key-is-locked', lock: lockInfoFromProto(error.locked) };
  if (error.conflict !== undefined) {
    const { conflict } = error;
    return {
      kind: 'write-conflict',
      key: keyFromBytes(conflict.key),
      primary: keyFromBytes(conflict.primary),
      startTs: conflict.startTs as Ts,
      conflictStartTs: conflict.conflictTs as Ts,
      conflictCommitTs: conflict.conflictCommitTs as Ts,
      reason: CONFLICT_REASONS_FROM_PROTO.get(conflict.reason) ?? 'optimistic',
    };
  }
  if (error.alreadyExist !== undefined) return { kind: 'already-exist', key: keyFromBytes(error.alreadyExist.key) };
  if (error.deadlock !== undefined) {
    const { lockKey, lockTs, waitChain } = error.deadlock;
    const chain = waitChain.map(({ txn }) => txn as Ts);
    return { kind: 'deadlock', key: keyFromBytes(lockKey), lockTs: lockTs as Ts, waitChain: chain };
  }
  const { commitTsExpired, commitTsTooLarge, txnNotFound, txnLockNotFound, primaryMismatch, assertionFailed } = error;
  if (commitTsExpired !== undefined) {
    const { key, minCommitTs, attemptedCommitTs } = commitTsExpired;
    return {
      kind: 'commit-ts-expired',
      key: keyFromBytes(key),
      minCommitTs: minCommitTs as Ts,
      attemptedTs: attemptedCommitTs as Ts,
    };
  }
  if (commitTsTooLarge !== undefined)
    return { kind: 'commit-ts-too-large', minCommitTs: commitTsTooLarge.commitTs as Ts };
  if (txnNotFound !== undefined) {
    const { primaryKey, startTs } = txnNotFound;
    return { kind: 'txn-not-found', primary: keyFromBytes(primaryKey), startTs: startTs as Ts };
  }
  if (txnLockNotFound !== undefined) return { kind: 'txn-lock-not-found', key: keyFromBytes(txnLockNotFound.key) };
  if (primaryMismatch?.lockInfo !== undefined)
    return { kind: 'primary-mismatch', lock: lockInfoFromProto(primaryMismatch.lockInfo) };
  if (assertionFailed !== undefined) {
    const assertion = assertionFailed.assertion === kvrpcpb.Assertion.Exist ? 'exist' : 'not-exist';
    return { kind: 'assertion-failed', key: keyFromBytes(assertionFailed.key), assertion };
  }
  return abortedFromProto(error);
}

type LockNotFoundReason = Extract<KeyError, { kind: 'pessimistic-lock-not-found' }>['reason'];

/** The error for a `retryable` response without details: the transaction was rolled back and may be restarted. */
const ROLLED_BACK: KeyError = {
  kind: 'write-conflict',
  key: '' as Key,
  primary: '' as Key,
  startTs: NO_TS,
  conflictStartTs: NO_TS,
  conflictCommitTs: NO_TS,
  reason: 'self-rolled-back',
};

function abortedFromProto({ abort, retryable, abortDetail }: kvrpcpb.KeyError): KeyError {
  if (abort === '' && retryable !== '') return ROLLED_BACK;
  if (abortDetail === undefined) return abortFromText(abort);
  const key: Key = keyFromBytes(abortDetail.key);
  const kind = abortDetail.kind as KeyError['kind'];
  switch (kind) {
    case 'committed':
      return { kind, key, commitTs: abortDetail.commitTs as Ts };
    case 'pessimistic-lock-not-found':
      return { kind, key, reason: abortDetail.reason as LockNotFoundReason };
    case 'range-locked':
      return { kind, key, holderTs: abortDetail.holderTs as Ts };
    case 'pessimistic-lock-rolled-back':
    case 'lock-if-exists-failed':
      return { kind, key };
    default:
      return abortFromText(abort);
  }
}
