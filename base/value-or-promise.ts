/**
 * Helpers for results that may be synchronous or asynchronous. Local reads return at once and remote reads return a
 * promise. `ValueOrPromise` lets one interface serve both, without the cost of an await on the local path.
 */

import { reportIfBug } from './bugs.ts';

export type ValueOrPromise<T> = T | Promise<T>;

export function isPromise<T>(value: ValueOrPromise<T>): value is Promise<T> {
  return value instanceof Promise;
}

/** Applies `next` immediately to a plain value, or to the result of a promise when it resolves. */
export function chain<T, U>(value: ValueOrPromise<T>, next: (value: T) => ValueOrPromise<U>): ValueOrPromise<U> {
  return value instanceof Promise ? value.then(next) : next(value);
}

/**
 * Marks a result that the caller may ignore. A failure is seen by code that awaits it, but is not an unhandled
 * rejection.
 */
export function suppressUnhandled<T>(value: ValueOrPromise<T>): ValueOrPromise<T> {
  if (value instanceof Promise) value.catch(reportIfBug);
  return value;
}

/** Calls `last` when `run` has finished, like a `finally` block. */
export function withFinally<T>(run: () => ValueOrPromise<T>, last: () => void): ValueOrPromise<T> {
  let done: ValueOrPromise<T>;
  try {
    done = run();
  } catch (error) {
    last();
    throw error;
  }
  if (isPromise(done)) return done.finally(last);
  last();
  return done;
}

/** Waits for `work` and then for `cleanUp`, which runs whether the work has succeeded or failed. */
export async function withCleanup<T>(work: Promise<T>, cleanUp: () => ValueOrPromise<unknown>): Promise<T> {
  try {
    return await work;
  } finally {
    await cleanUp();
  }
}
