/** Pure work that may be interrupted where it says so. Whoever runs it decides whether it is. */

import type { Env } from '../env/env.ts';
import { pause } from '../env/pauses.ts';
import type { ValueOrPromise } from '../value-or-promise.ts';

export type Steps<T> = Generator<void, T, void>;

type RestEnv = Pick<Env, 'clock' | 'timers'>;

/** Steps follow each other for so long. */
const WORK_MS = 50;
/** Long enough for the commit of somebody else. */
const ROUND_MS = 5;
/** Of the time that the steps before it took, a rest takes so much at most. */
const REST_SHARE = 1 / 4;
const ITEMS_PER_STEP = 64;

export function* mapInSteps<T, R>(items: readonly T[], map: (item: T, at: number) => R): Steps<R[]> {
  const mapped: R[] = [];
  for (const item of items) if (mapped.push(map(item, mapped.length)) % ITEMS_PER_STEP === 0) yield;
  return mapped;
}

export function runToCompletion<T>(steps: Steps<T>): T {
  for (;;) {
    const next = steps.next();
    if (next.done === true) return next.value;
  }
}

/** `served` counts what others get done: a rest goes on while they catch up. A promise only where the work takes long. */
export function runSteps<T>(steps: Steps<T>, env: RestEnv, served: () => number): ValueOrPromise<T> {
  const beganAtMs = env.clock.monotonicMs();
  for (;;) {
    const next = steps.next();
    if (next.done === true) return next.value;
    const tookMs = env.clock.monotonicMs() - beganAtMs;
    if (tookMs >= WORK_MS) return rest(env, tookMs * REST_SHARE, served).then(() => runSteps(steps, env, served));
  }
}

async function rest({ timers }: RestEnv, mostMs: number, served: () => number): Promise<void> {
  for (let restedMs = 0, before = -1; restedMs < mostMs && served() !== before; restedMs += ROUND_MS) {
    before = served();
    await pause(timers, ROUND_MS);
  }
}
