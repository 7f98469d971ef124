/**
 * Helpers for long computations that are written as generators and yield after each step. Such a computation needs no
 * clock or promise. Its caller decides whether to run it to completion at once, or to let other work run between the
 * steps.
 */

import { pause } from '../env/pauses.ts';
import type { ValueOrPromise } from '../value-or-promise.ts';
import { RECENT_REQUEST_WINDOW_MS } from './scheduler.ts';
import type { TaskEnv, YieldPoint } from './task.ts';

export type Steps<T> = Generator<void, T, void>;

/** A single step can take tens of milliseconds, so ordinary time slices would not bound the delay of other work. */
const WORK_BEFORE_PAUSE_MS = 25;
/** The longest pause, as a fraction of the work before it. */
const PAUSE_FRACTION = 1 / 4;
const ITEMS_PER_STEP = 64;

export function* forEachInSteps<T>(items: readonly T[], visit: (item: T, at: number) => void): Steps<void> {
  for (let at = 0; at < items.length;) {
    visit(items[at] as T, at);
    if (++at % ITEMS_PER_STEP === 0) yield;
  }
}

export function* mapInSteps<T, R>(items: readonly T[], map: (item: T, at: number) => R): Steps<R[]> {
  const mapped: R[] = [];
  for (const item of items) if (mapped.push(map(item, mapped.length)) % ITEMS_PER_STEP === 0) yield;
  return mapped;
}

/** Like `mapInSteps`, for items that take steps of their own. */
export function* mapSteps<T, R>(items: readonly T[], map: (item: T, at: number) => Steps<R>): Steps<R[]> {
  const mapped: R[] = [];
  for (const item of items) mapped.push(yield* map(item, mapped.length));
  return mapped;
}

export function runToCompletion<T>(steps: Steps<T>): T {
  for (;;) {
    const next = steps.next();
    if (next.done === true) return next.value;
  }
}

/** Offers to yield after each step, for steps that are about as short as a time slice. Short work returns no promise. */
export function runInSlices<T>(steps: Steps<T>, yieldPoint: YieldPoint): ValueOrPromise<T> {
  for (;;) {
    const next = steps.next();
    if (next.done === true) return next.value;
    const paused = yieldPoint();
    if (paused !== undefined) return paused.then(() => runInSlices(steps, yieldPoint));
  }
}

/**
 * After each 25 ms of work, pauses so that the requests that arrived meanwhile are served. Short work returns no promise.
 * `checkInterrupted` is called after each pause, with the time at which the work began, and ends the work by throwing.
 */
export function runSteps<T>(
  steps: Steps<T>,
  { clock, timers }: TaskEnv,
  checkInterrupted?: (startMs: number) => void,
): ValueOrPromise<T> {
  const startMs = clock.monotonicMs();
  const runFrom = (resumedMs: number): ValueOrPromise<T> => {
    for (;;) {
      const next = steps.next();
      if (next.done === true) return next.value;
      const workMs = clock.monotonicMs() - resumedMs;
      if (workMs < WORK_BEFORE_PAUSE_MS) continue;
      return pause(timers, RECENT_REQUEST_WINDOW_MS)
        .then(() => timers.scheduler.waitWhileClientsAreActive(workMs * PAUSE_FRACTION - RECENT_REQUEST_WINDOW_MS))
        .then(() => {
          try {
            checkInterrupted?.(startMs);
          } catch (error) {
            // This runs the `finally` blocks of the steps, but no `catch`, which could swallow the interruption.
            steps.return(undefined as T);
            throw error;
          }
          return runFrom(clock.monotonicMs());
        });
    }
  };
  return runFrom(startMs);
}
