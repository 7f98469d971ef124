/**
 * The timestamp oracle: strictly increasing timestamps of physical milliseconds and an 18-bit logical counter.
 *
 * A pure state machine. Every physical value handed out lies below `bound`, which its host has made durable before;
 * after a restart (or a change of leader) the next life starts at the durable bound, so no timestamp is ever handed out
 * twice, whatever the clocks do.
 *
 * Leases and lock TTLs are measured in timestamps, so timestamps that are far ahead of the wall clock, which was set back,
 * keep advancing with the monotonic clock. They run 1 % slower than it, so that the wall clock catches up in the end.
 */

import { assert, type Clock, composeTs, LOGICALS_PER_MS, type Ts } from '../base/index.ts';

/** How far ahead of use the durable bound is kept (PD's tso-save-interval). */
export const SAVE_AHEAD_MS = 3000;
/** The share of each second that timestamps give up while they are far ahead of the wall clock. */
export const CATCH_UP_SHARE = 0.01;
/** Timestamps that are ahead by no more than this, as after a restart, wait for the wall clock. */
const MAX_WAIT_MS = 10_000;
/** Logical values above which the physical part is pushed on although the clock stands still. */
const LOGICAL_PUSH = LOGICALS_PER_MS - 1;

export class TimestampState {
  #physicalMs: number;
  #logical = 0;
  #boundMs: number;
  /** The timestamps' time at `#monotonicMs`, with fractions of a millisecond. */
  #runningMs: number;
  #monotonicMs: number | undefined;

  /** `durableBoundMs` as read back from disk, 0 for a new cluster. */
  constructor(durableBoundMs: number, nowMs: number) {
    this.#physicalMs = Math.max(durableBoundMs, nowMs);
    this.#boundMs = durableBoundMs;
    this.#runningMs = this.#physicalMs;
  }

  /** Returns the time to pass to `take` and `wantedBoundMs`: the wall clock, unless that is far behind the timestamps. */
  nowMs(clock: Clock): number {
    const wallMs = clock.nowMs();
    const monotonicMs = clock.monotonicMs();
    const elapsedMs = monotonicMs - (this.#monotonicMs ?? monotonicMs);
    this.#monotonicMs = monotonicMs;
    const runningMs = this.#runningMs + elapsedMs * (1 - CATCH_UP_SHARE);
    this.#runningMs = runningMs - wallMs > MAX_WAIT_MS ? runningMs : Math.max(this.#runningMs, wallMs);
    return Math.floor(this.#runningMs);
  }

  /** The bound that should be made durable next, or undefined while there is enough room ahead. */
  wantedBoundMs(nowMs: number): number | undefined {
    const needMs = Math.max(this.#physicalMs, nowMs);
    return this.#boundMs - needMs < SAVE_AHEAD_MS / 2 ? needMs + SAVE_AHEAD_MS : undefined;
  }

  /** From now on timestamps lie at or above `physicalMs`, whatever the clock says. */
  raise(physicalMs: number): void {
    if (physicalMs <= this.#physicalMs) return;
    this.#physicalMs = physicalMs;
    this.#logical = 0;
    this.#runningMs = Math.max(this.#runningMs, physicalMs);
  }

  /** The host made `boundMs` durable. */
  boundSaved(boundMs: number): void {
    assert(boundMs >= this.#boundMs, 'the durable bound never goes back');
    this.#boundMs = boundMs;
  }

  /** `count` consecutive timestamps ending with the returned one; undefined when the bound must be saved first. */
  take(nowMs: number, count = 1): Ts | undefined {
    assert(count > 0 && count < LOGICALS_PER_MS, 'a batch fits the logical counter');
    let physicalMs = this.#physicalMs;
    let logical = this.#logical;
    if (nowMs > physicalMs) {
      physicalMs = nowMs;
      logical = 0;
    } else if (logical + count > LOGICAL_PUSH) {
      physicalMs += 1;
      logical = 0;
    }
    if (physicalMs >= this.#boundMs) return undefined;
    this.#physicalMs = physicalMs;
    this.#logical = logical + count;
    return composeTs(physicalMs, this.#logical);
  }
}
