/**
 * Chooses the one process of a cluster that collects garbage. The process that last advanced the transaction safe point
 * goes on, and another takes over once that has stood still for a while. This needs no write to the stores, whose disks
 * may be full. Two collectors at once only repeat work, and one of them stops when it sees the other's progress.
 */

import { earlierTs, type Ts } from '../../base/index.ts';

export class CollectorElection {
  readonly #takeOverMs: number;
  /** The safe point as this process has last seen it, and since when. */
  #seen: { readonly safePoint: Ts; readonly sinceMs: number } | undefined;
  /** The safe point to which this process has last advanced. */
  #ownSafePoint: Ts | undefined;

  constructor(takeOverMs: number) {
    this.#takeOverMs = takeOverMs;
  }

  /** Returns whether this process should advance the safe point from `current` to `wanted`. */
  isElected(current: Ts, wanted: Ts, nowMs: number): boolean {
    if (this.#seen?.safePoint !== current) {
      const isLongOverdue = this.#seen === undefined && current <= earlierTs(wanted, this.#takeOverMs);
      this.#seen = { safePoint: current, sinceMs: isLongOverdue ? Number.NEGATIVE_INFINITY : nowMs };
    }
    return current === this.#ownSafePoint || nowMs - this.#seen.sinceMs >= this.#takeOverMs;
  }

  advancedTo(safePoint: Ts): void {
    this.#ownSafePoint = safePoint;
  }
}
