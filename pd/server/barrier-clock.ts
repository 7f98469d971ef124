/**
 * Measures the TTL of GC barriers with the monotonic clock. Their expiry is stored as wall-clock time, so a forward
 * jump of the wall clock would otherwise expire all barriers at once.
 */

import type { Clock } from '../../base/index.ts';
import type { FullGcState, GcBarrier } from '../cluster/gc.ts';

/** Smaller differences are noise from reading the two clocks at different times. */
const JITTER_MS = 100;

export class GcBarrierExpiryClock {
  readonly #clock: Clock;
  /** The wall clock minus the monotonic clock when each barrier got its expiry. */
  readonly #wallClockOffsets = new WeakMap<GcBarrier, number>();
  /** The same for barriers that were stored before this PD began to lead. */
  readonly #offsetAtStartMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#offsetAtStartMs = this.#wallClockOffsetMs();
  }

  /** Records that the expiry of `barrier` was computed from the wall clock just now. */
  recordClockOffset(barrier: GcBarrier): GcBarrier {
    this.#wallClockOffsets.set(barrier, this.#wallClockOffsetMs());
    return barrier;
  }

  /** Returns the state with every expiry moved by as much as the wall clock has jumped since it was set. */
  adjustForClockJumps(state: FullGcState): FullGcState {
    const offsetMs = this.#wallClockOffsetMs();
    const barriers = state.barriers.map((barrier) => {
      const jumpMs = Math.round(offsetMs - (this.#wallClockOffsets.get(barrier) ?? this.#offsetAtStartMs));
      if (barrier.expiresAtMs === undefined || Math.abs(jumpMs) < JITTER_MS) return barrier;
      return this.recordClockOffset({ ...barrier, expiresAtMs: barrier.expiresAtMs + jumpMs });
    });
    return { ...state, barriers };
  }

  #wallClockOffsetMs(): number {
    return this.#clock.nowMs() - this.#clock.monotonicMs();
  }
}
