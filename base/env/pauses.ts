/**
 * Waits for a time, or until a time at the latest. Nothing ends a pause early: who may be closed meanwhile looks around
 * when it is over, or keeps the timer itself.
 */

import type { TimerHandle, Timers } from './env.ts';

/** Resolves `delayMs` from now. */
export function pause(timers: Timers, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    timers.after(delayMs, resolve);
  });
}

/** Settles like `awaited`, or resolves to undefined `limitMs` from now if it has not by then. No timer is left behind. */
export async function within<T>(timers: Timers, limitMs: number, awaited: Promise<T>): Promise<T | undefined> {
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

/** Ends a slice of long work: resolves in a later turn of the event loop, behind the slices of others. */
export function yieldNow(timers: Timers): Promise<void> {
  return new Promise((resolve) => {
    if (timers.ownTurn === undefined) timers.nextTurn(resolve);
    else timers.ownTurn(resolve);
  });
}

/** Between two long calls: resolves once the sockets have been looked at, which the next turn may come before. */
export async function yieldToSockets(timers: Timers): Promise<void> {
  await yieldNow(timers);
  await yieldNow(timers);
}
