/**
 * The GC safe point as a gateway (SQL server) knows it. Reads below it are rejected, because those versions may have
 * been removed.
 *
 * In a cluster, another process may advance the safe point. Each gateway therefore polls PD, and trusts a response only
 * for a limited time (a lease). A gateway whose lease has expired rejects all reads. Before the garbage collector
 * removes versions, it waits for longer than the lease plus the duration of the longest read.
 */

import { type Clock, NO_TS, type Ts } from '../../base/index.ts';
import { TransactionError } from './storage.ts';

export class SafePointLease {
  #safePoint: Ts = NO_TS;
  readonly #clock: Clock | undefined;
  /** The end of the lease on the monotonic clock. */
  #validUntilMs = Number.POSITIVE_INFINITY;

  /** With a clock, the safe point is leased and initially unknown. */
  constructor(clock?: Clock) {
    this.#clock = clock;
    if (clock !== undefined) this.#validUntilMs = Number.NEGATIVE_INFINITY;
  }

  get safePoint(): Ts {
    return this.#safePoint;
  }

  /** Whether reads above the safe point are possible now. */
  get isKnown(): boolean {
    return this.#clock === undefined || this.#clock.monotonicMs() < this.#validUntilMs;
  }

  /** Advances the safe point, which never decreases. */
  advance(safePoint: Ts): void {
    if (safePoint > this.#safePoint) this.#safePoint = safePoint;
  }

  /** Extends the lease: no version above the safe point is removed before this monotonic time. */
  renew(validUntilMs: number): void {
    this.#validUntilMs = Math.max(this.#validUntilMs, validUntilMs);
  }

  /** Throws TransactionError 'snapshot-too-old' or 'unavailable' unless everything at `ts` is still there. */
  require(ts: Ts): void {
    if (ts < this.#safePoint) {
      throw new TransactionError(
        'snapshot-too-old',
        `transaction starts at ${ts}, GC safe point is ${this.#safePoint}`,
      );
    }
    if (!this.isKnown)
      throw new TransactionError('unavailable', 'cannot read safely, because the current GC safe point is not known');
  }
}
