/**
 * The timestamp oracle (TSO): strictly increasing timestamps that consist of physical milliseconds and an 18-bit
 * logical counter.
 *
 * This is a pure state machine. The physical part of every timestamp is below an upper bound that the caller has
 * already persisted. After a restart or a change of leader, the oracle starts at that bound, so no timestamp is issued
 * twice, even if the clocks are wrong.
 *
 * A timestamp also dates its commit, for AS OF and point-in-time restore, so it must not be ahead of the wall clock. The
 * caller therefore waits for the clock before it starts at a bound (`untilClockReaches`). The counter follows the
 * microseconds of the clock, so that a time also separates the commits within one millisecond.
 *
 * Leases and lock TTLs are measured in timestamps, so timestamps must not stand still. If the wall clock is set far
 * back, they keep advancing with the monotonic clock, but more slowly, so that the wall clock eventually catches up.
 */

import {
  assert,
  type Clock,
  composeTs,
  type Env,
  LOGICALS_PER_MICRO,
  LOGICALS_PER_MS,
  pause,
  physicalMsOf,
  type Ts,
} from '../../base/index.ts';

/**
 * How far ahead of use the durable bound is kept (PD's tso-save-interval). It is the longest wait after a crash, and an
 * election takes about as long.
 */
export const TSO_SAVE_WINDOW_MS = 1200;
/** Timestamps that differ from the wall clock by more than this are skewed. Gateways record that, and no start waits. */
export const MAX_SKEW_MS = 5000;
/** The default fraction by which timestamps slow down while they are far ahead of the wall clock. */
export const CLOCK_SLEW_FRACTION = 0.01;
/** Timestamps that are ahead by no more than this, because the clock was set back, wait for the wall clock. */
const MAX_WALL_CLOCK_WAIT_MS = 10_000;
/** How far the durable bound is kept ahead of timestamps that wait for the wall clock. Only the counter uses it up. */
const WAITING_SAVE_WINDOW_MS = 10;
/** When the logical counter would exceed this value, the physical part advances even though the clock has not. */
const MAX_LOGICAL_COUNTER = LOGICALS_PER_MS - 1;

/** Waits until the wall clock shows `boundMs`, unless that is so far ahead that the clock must have been set back. */
export async function untilClockReaches(
  { clock, timers }: Pick<Env, 'clock' | 'timers'>,
  boundMs: number,
): Promise<void> {
  const aheadMs = boundMs - clock.nowMs();
  if (aheadMs > 0 && aheadMs <= MAX_SKEW_MS) await pause(timers, aheadMs);
}

/** The cells through which the threads of a process share one oracle. They lie in different cache lines. */
const [LAST_TS, BOUND_MS, SHARED_CELLS] = [0, 8, 16];

export class TimestampState {
  /** Present if other threads issue timestamps too. Only the thread that has created it persists the bound. */
  #shared: BigUint64Array | undefined;
  #physicalMs: number;
  #logical = 0;
  #persistedUpperBoundMs: number;
  /** The physical time of the timestamps at `#monotonicMs`, with fractions of a millisecond. */
  #fractionalPhysicalMs: number;
  #monotonicMs: number | undefined;
  /** The latest reading of the wall clock. */
  #wallMs: number;

  /** `durableBoundMs` is the bound read from disk, or 0 for a new cluster. */
  constructor(durableBoundMs: number, nowMs: number) {
    this.#physicalMs = Math.max(durableBoundMs, nowMs);
    this.#persistedUpperBoundMs = durableBoundMs;
    this.#fractionalPhysicalMs = this.#physicalMs;
    this.#wallMs = nowMs;
  }

  /** Returns the state of another thread's oracle, from its `share`. */
  static following(shared: BigUint64Array, nowMs: number): TimestampState {
    const state = new TimestampState(physicalMsOf(Atomics.load(shared, LAST_TS) as Ts), nowMs);
    state.#shared = shared;
    state.#readShared();
    return state;
  }

  share(): BigUint64Array {
    if (this.#shared === undefined) {
      this.#shared = new BigUint64Array(new SharedArrayBuffer(SHARED_CELLS * BigUint64Array.BYTES_PER_ELEMENT));
      this.#shared[LAST_TS] = composeTs(this.#physicalMs, this.#logical);
      this.#shared[BOUND_MS] = BigInt(this.#persistedUpperBoundMs);
    }
    return this.#shared;
  }

  /** Keeps other threads from issuing timestamps. One that has just read the bound fails to record its timestamp. */
  stopSharing(): void {
    if (this.#shared === undefined) return;
    Atomics.store(this.#shared, BOUND_MS, 0n);
    Atomics.add(this.#shared, LAST_TS, 1n);
    this.#readShared();
    this.#shared = undefined;
  }

  /** Catches up with the other threads, and returns their last timestamp. */
  #readShared(): bigint {
    const last = Atomics.load(this.#shared!, LAST_TS) as Ts;
    const physicalMs = physicalMsOf(last);
    const logical = Number(last - composeTs(physicalMs, 0));
    if (physicalMs > this.#physicalMs || (physicalMs === this.#physicalMs && logical > this.#logical))
      [this.#physicalMs, this.#logical] = [physicalMs, logical];
    this.#persistedUpperBoundMs = Number(Atomics.load(this.#shared!, BOUND_MS));
    return last;
  }

  /** Returns the time to pass to `take` and `nextBoundToPersistMs`: the wall clock, unless that is far behind the timestamps. */
  nowMs(clock: Clock, slewFraction: number = CLOCK_SLEW_FRACTION): number {
    const wallMs = clock.nowMicros() / 1000;
    const monotonicMs = clock.monotonicMs();
    const elapsedMs = monotonicMs - (this.#monotonicMs ?? monotonicMs);
    this.#monotonicMs = monotonicMs;
    this.#wallMs = wallMs;
    const runningMs = this.#fractionalPhysicalMs + elapsedMs * (1 - slewFraction);
    this.#fractionalPhysicalMs =
      runningMs - wallMs > MAX_WALL_CLOCK_WAIT_MS ? runningMs : Math.max(this.#fractionalPhysicalMs, wallMs);
    return this.#fractionalPhysicalMs;
  }

  /** Returns the next bound to persist, or undefined while the current one is far enough ahead. */
  nextBoundToPersistMs(nowMs: number): number | undefined {
    const needMs = Math.max(this.#physicalMs, nowMs);
    // A window that began at waiting timestamps would put them further ahead with each restart.
    const windowStartMs = needMs - this.#wallMs > MAX_WALL_CLOCK_WAIT_MS ? needMs : this.#wallMs;
    const dueBelowMs = Math.max(windowStartMs + TSO_SAVE_WINDOW_MS / 2, needMs + WAITING_SAVE_WINDOW_MS / 2);
    if (this.#persistedUpperBoundMs >= dueBelowMs) return undefined;
    return Math.floor(Math.max(windowStartMs + TSO_SAVE_WINDOW_MS, needMs + WAITING_SAVE_WINDOW_MS));
  }

  /** Raises all future timestamps to at least `physicalMs`, regardless of the clock. */
  advanceTo(physicalMs: number): void {
    if (physicalMs <= this.#physicalMs) return;
    this.#physicalMs = physicalMs;
    this.#logical = 0;
    this.#fractionalPhysicalMs = Math.max(this.#fractionalPhysicalMs, physicalMs);
  }

  /** The least bound above all timestamps that were issued. */
  get leastBoundMs(): number {
    return this.#physicalMs + 1;
  }

  /** Records that `boundMs` has been persisted. */
  markBoundPersisted(boundMs: number): void {
    assert(boundMs >= this.#persistedUpperBoundMs, 'the durable bound never goes back');
    this.#persistedUpperBoundMs = boundMs;
    if (this.#shared !== undefined) Atomics.store(this.#shared, BOUND_MS, BigInt(boundMs));
  }

  /**
   * Allocates `count` consecutive timestamps and returns the last. Returns undefined if a new bound must be persisted
   * first.
   */
  take(nowMs: number, count = 1): Ts | undefined {
    const shared = this.#shared;
    if (shared === undefined) return this.#take(nowMs, count);
    for (;;) {
      const last = this.#readShared();
      const ts = this.#take(nowMs, count);
      if (ts === undefined || Atomics.compareExchange(shared, LAST_TS, last, ts) === last) return ts;
    }
  }

  #take(nowMs: number, count: number): Ts | undefined {
    assert(count > 0 && count < LOGICALS_PER_MS, 'a batch fits the logical counter');
    let physicalMs = this.#physicalMs;
    let logical = this.#logical;
    const wholeMs = Math.floor(nowMs);
    if (wholeMs >= physicalMs) {
      const least = Math.round((nowMs - wholeMs) * 1000) * LOGICALS_PER_MICRO;
      if (wholeMs > physicalMs || least > logical) logical = least;
      physicalMs = wholeMs;
    }
    if (logical + count > MAX_LOGICAL_COUNTER) {
      physicalMs += 1;
      logical = 0;
    }
    if (physicalMs >= this.#persistedUpperBoundMs) return undefined;
    this.#physicalMs = physicalMs;
    this.#logical = logical + count;
    return composeTs(physicalMs, this.#logical);
  }
}
