/**
 * A region that is to become very many is split a few at a time. Each step makes work for every replica of the new regions, on all
 * stores: after it they rest for longer than it took, so that a busy machine takes more time and readers get their share of it.
 * While the region is in use they rest so long that few of its requests meet a step.
 */

import { type Clock, type Key, pause, type Timers } from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';
import { MAX_SPLIT_REST_MS, RESTS_PER_STEP, RESTS_PER_STEP_IN_USE, SPLITS_PER_STEP } from './limits.ts';

/** Splits a region at ascending keys; answers the parts in key order, of which the last one keeps the id. */
type Split = (region: Region, keys: readonly Key[]) => Promise<readonly Region[]>;

export interface SplitPace {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Of the region, so far. */
  requests(): number;
}

/** Rejects with what a step rejects with; what was split before stays so. */
export async function splitInSteps(
  region: Region,
  keys: readonly Key[],
  split: Split,
  { clock, timers, requests }: SplitPace,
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
    const rests = requests() > requestsBefore ? RESTS_PER_STEP_IN_USE : RESTS_PER_STEP;
    requestsBefore = requests();
    await pause(timers, Math.min(rests * (clock.monotonicMs() - beganMs), MAX_SPLIT_REST_MS));
  }
  return [...done, rest];
}
