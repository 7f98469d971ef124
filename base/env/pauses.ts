/**
 * Sleep and timeout helpers. A pause cannot be cancelled: a component that may be closed in the meantime must check its
 * state afterwards, or manage the timer itself.
 */

import type { TimerHandle, Timers } from './env.ts';

/** Resolves after `delayMs`. */
export function pause(timers: Timers, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    timers.after(delayMs, resolve);
  });
}

/**
 * Settles like `awaited`, or resolves to undefined if that takes longer than `limitMs`. The timer is always cancelled.
 */
export async function withTimeout<T>(timers: Timers, limitMs: number, awaited: Promise<T>): Promise<T | undefined> {
  let timer: TimerHandle | undefined;
  const late = new Promise<undefined>((resolve) => {
    timer = timers.after(limitMs, () => resolve(undefined));
  });
  try {
    return await Promise.race([awaited, late]);
  } finally {
    timer?.cancel();
  }
}
