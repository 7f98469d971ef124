/** Classifies region errors and key errors as retryable or fatal, and converts them to TransactionError. */

import { type Key, physicalMsOf, recoverWith } from '../../base/index.ts';
import { PdError } from '../../pd/index.ts';
import type { KeyError } from '../mvcc/key-error.ts';
import { RegionError } from '../raftstore/region-kv.ts';
import { StoreUnreachableError } from '../txn/kv-service.ts';
import type { OkOrFailed, RegionService } from '../txn/region-service.ts';
import type { BackOff } from './back-off.ts';
import { describeFailure } from './outage-causes.ts';
import type { RegionRouter } from './region-router.ts';
import { DeadlockError, LostLockError, TransactionError, type TransactionErrorKind } from './storage.ts';

export type RetryableError = RegionError | StoreUnreachableError;

/** The region errors that no retry helps, and what each means for the transaction. */
const FATAL_ERROR_KINDS: Partial<Record<RegionError['kind'], TransactionErrorKind>> = {
  'disk-full': 'disk-full',
  'raft-entry-too-large': 'too-large',
  'invalid-change': 'unavailable',
  'store-failed': 'undetermined',
};

/**
 * Returns whether the call may be retried, possibly on another store. It may already have been executed
 * ('stale-command', a lost response), but commands are idempotent, and a leader that responds has applied all earlier
 * proposals.
 */
export function isRetryable(error: unknown): error is RetryableError {
  if (error instanceof StoreUnreachableError) return true;
  return error instanceof RegionError && FATAL_ERROR_KINDS[error.kind] === undefined;
}

/** Returns whether the failed call may have been executed, or may still be. */
export function requestMayHaveExecuted(error: unknown): boolean {
  if (error instanceof StoreUnreachableError) return error.mayHaveRun;
  return error instanceof RegionError && (error.kind === 'stale-command' || error.kind === 'store-failed');
}

/** TiKV reports failures of its storage engine as aborts too, so an unknown one does not show that nothing was written. */
export function mayHaveWritten(error: KeyError): boolean {
  return error.kind === 'invalid-request';
}

/** Backs off according to the kind of error. */
export function backOffAfterError(error: RetryableError, backOff: BackOff): Promise<void> {
  if (error instanceof StoreUnreachableError) return backOff.wait('store-unreachable', describeFailure(error));
  const { kind, details, message } = error;
  switch (kind) {
    case 'server-is-busy':
      return backOff.wait('server-busy', message, details.backOffMs);
    case 'max-timestamp-not-synced':
      return backOff.wait('max-timestamp', message);
    case 'stale-command':
      return backOff.wait('stale-command', message);
    case 'epoch-not-match':
      return backOff.wait('region-split', message);
    default:
      return backOff.wait('region-miss', describeFailure(error));
  }
}

/** Prepares the retry of a failed call: updates the router and backs off. Throws `regionFailure` if no retry helps. */
export function backOffOrThrow(
  router: RegionRouter,
  region: RegionService | undefined,
  error: unknown,
  backOff: BackOff,
): Promise<void> {
  if (!isRetryable(error)) throw regionFailure(error);
  if (region !== undefined) router.onRequestFailed(region, error);
  return backOffAfterError(error, backOff);
}

/** Backs off and returns true, or returns false immediately if the backoff limit is reached. */
export function mayTryAgain(error: RetryableError, backOff: BackOff): Promise<boolean> {
  return backOffAfterError(error, backOff).then(
    () => true,
    recoverWith(() => false),
  );
}

/** The TransactionError for a region error that no retry helps. */
export function regionFailure(error: unknown): unknown {
  if (error instanceof PdError) return new TransactionError('unavailable', error.message);
  if (!(error instanceof RegionError || error instanceof StoreUnreachableError)) return error;
  const fatal = error instanceof RegionError ? FATAL_ERROR_KINDS[error.kind] : undefined;
  return new TransactionError(fatal ?? (requestMayHaveExecuted(error) ? 'undetermined' : 'unavailable'), error.message);
}

/** Returns the key that an error refers to, if any. */
export function keyOf(error: KeyError): Key | undefined {
  if ('key' in error) return error.key;
  return 'lock' in error ? error.lock.key : undefined;
}

/** The TransactionError for a key error that ends a transaction or a locking statement. */
export function keyFailure(error: KeyError): TransactionError {
  switch (error.kind) {
    case 'write-conflict': {
      const when = physicalMsOf(error.conflictCommitTs);
      const text = `write conflict (${error.reason}): changed at ${error.conflictCommitTs} (${when} ms), started at ${error.startTs}`;
      return new TransactionError('write-conflict', text, error.key);
    }
    case 'already-exist':
      return new TransactionError('key-exists', 'the key exists', error.key);
    case 'deadlock':
      return new DeadlockError(error.waitChain, error.key);
    case 'key-is-locked':
      return new TransactionError(
        'lock-wait-timeout',
        'the key is still locked by another transaction',
        error.lock.key,
      );
    case 'range-locked':
      return new TransactionError('write-conflict', `transaction ${error.holderTs} has locked the range`, error.key);
    case 'pessimistic-lock-not-found':
    case 'pessimistic-lock-rolled-back':
    case 'txn-lock-not-found':
      return new LostLockError(`${error.kind}: the transaction lost its locks`, error.key);
    case 'key-too-large':
      return new TransactionError(
        'key-too-large',
        `max key length is ${error.maxBytes} bytes on TiKV (storage.max-key-size), and the encoded key has ${error.sizeBytes}`,
      );
    case 'invalid-request':
      return new TransactionError('rejected', `the store rejected the request: ${error.message}`);
    default:
      return new TransactionError('aborted', error.kind);
  }
}

export function throwIfFailed(done: OkOrFailed): void {
  if (done.kind === 'failed') throw keyFailure(done.error);
}
