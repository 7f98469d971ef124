/**
 * Throttles the split of one region into very many regions, by splitting at only some of the keys in each step.
 *
 * Each step creates work on all stores that hold the new replicas, so it is followed by a pause that is a multiple of
 * the step's duration. On a busy machine the split therefore slows down and leaves time for other requests. If the
 * region is receiving requests, the pauses are longer still, so that few requests are delayed by a step.
 */

import { type Clock, type Key, pause, type Timers } from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';
import { MAX_SPLIT_PAUSE_MS, SPLIT_PAUSE_FACTOR, SPLIT_PAUSE_FACTOR_UNDER_LOAD, SPLITS_PER_STEP } from './limits.ts';

/** Splits a region at ascending keys and returns the parts in key order. The last part keeps the region id. */
type Split = (region: Region, keys: readonly Key[]) => Promise<readonly Region[]>;

export interface SplitThrottle {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Returns the number of requests that the region has received so far. */
  requests(): number;
}

/** Rejects if a step fails. Completed splits are not undone. */
export async function splitInSteps(
  region: Region,
  keys: readonly Key[],
  split: Split,
  { clock, timers, requests }: SplitThrottle,
): Promise<readonly Region[]> {
  const done: Region[] = [];
  let rest = region;
  let requestsBefore = 0;
  for (let at = 0; at < keys.length; at += SPLITS_PER_STEP) {
    const beganMs = clock.monotonicMs();
    const parts = await split(rest, keys.slice(at, at + SPLITS_PER_STEP));
    done.push(...parts.slice(0, -1));
    rest = parts.at(-1) ?? rest;
    if (at + SPLITS_PER_STEP >= keys.length) break;
    const rests = requests() > requestsBefore ? SPLIT_PAUSE_FACTOR_UNDER_LOAD : SPLIT_PAUSE_FACTOR;
    requestsBefore = requests();
    await pause(timers, Math.min(rests * (clock.monotonicMs() - beganMs), MAX_SPLIT_PAUSE_MS));
  }
  return [...done, rest];
}
