/**
 * Keeps programming errors visible where code recovers from any failure, as cleanups, prefetches and retries do. The
 * recovery still happens, because an exception from there would only hide the first failure or end the process.
 */

import { AssertionError, ClosedError } from './assert.ts';
import { LruCache } from './collections/lru-cache.ts';

export const RECOVERED_BUG = 'recovered from an internal error; please report it';
/** Each message is reported once. Beyond this number, the least recent is forgotten and may be reported again. */
const MAX_TRACKED_BUGS = 100;

const reportedBugs = new LruCache<string, true>(MAX_TRACKED_BUGS);
let report = (error: Error): void =>
  process.emitWarning(`Shoal ${RECOVERED_BUG}: ${error.stack}`, { code: 'SHOAL_BUG' });

/** Replaces the default, which is a process warning. */
export function reportBugsTo(listener: (error: Error) => void): void {
  report = listener;
}

/** Node's TypeErrors for bad data and failed requests have a code or a cause, which those of the language lack. */
export function isBug(error: unknown): error is Error {
  if (error instanceof ClosedError) return false;
  if (!(error instanceof TypeError)) return error instanceof AssertionError || error instanceof ReferenceError;
  return 'code' in error ? error.code === 'ERR_INVALID_ARG_TYPE' : error.cause === undefined;
}

/** Call it with an error that is otherwise ignored. */
export function reportIfBug(error: unknown): undefined {
  if (!isBug(error) || reportedBugs.get(error.message) === true) return;
  reportedBugs.set(error.message, true);
  report(error);
}

/** Like `reportIfBug` after decoding bytes that may be invalid, for which the decoders throw AssertionError. */
export function reportIfDecoderBug(error: unknown): undefined {
  if (!(error instanceof AssertionError)) reportIfBug(error);
}

/** Returns a rejection handler that does not depend on the error. */
export function recoverWith<T>(recover: () => T): (error: unknown) => T {
  return (error) => {
    reportIfBug(error);
    return recover();
  };
}

/** Returns the result of `work`, which is synchronous, or `fallback` if it throws. */
export function tryOr<T>(fallback: T, work: () => T): T {
  try {
    return work();
  } catch (error) {
    reportIfBug(error);
    return fallback;
  }
}
