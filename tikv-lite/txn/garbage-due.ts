/**
 * Tracks the lowest safe point at which a garbage collection (GC) scan of a region can find anything to remove, so that
 * useless scans are skipped.
 *
 * New garbage appears only when the safe point passes the timestamp of a version or of a rollback or lock record. A
 * scan that removed nothing has seen the oldest such timestamp. Writes after the scan are reported to this class, which
 * lowers the tracked value if necessary.
 */

import { MAX_TS, NO_TS, type Ts } from '../../base/index.ts';
import type { GcCursor } from './region-service.ts';

/** The result of one slice of a GC scan. */
export interface WalkedSlice {
  /** Undefined after the last slice. */
  readonly next: GcCursor | undefined;
  /** The slice has no garbage at safe points below this timestamp. */
  readonly dueTs: Ts;
}

interface Walk {
  readonly safePoint: Ts;
  cursor: GcCursor;
  dueTs: Ts;
}

export class GarbageDue {
  #dueTs = NO_TS;
  /** The most recently started scan. */
  #walk: Walk | undefined;

  isReached(safePoint: Ts): boolean {
    return safePoint >= this.#dueTs;
  }

  /** Records that versions or statuses with this timestamp have been applied. */
  written(ts: Ts): void {
    if (ts === NO_TS) return;
    if (ts < this.#dueTs) this.#dueTs = ts;
    if (this.#walk !== undefined && ts < this.#walk.dueTs) this.#walk.dueTs = ts;
  }

  /** Resets the state, because there may be records that were not reported here. */
  forget(): void {
    this.#dueTs = NO_TS;
    this.#walk = undefined;
  }

  /**
   * Called before a slice is read; the returned function takes its result. Only consecutive slices from the start of
   * the region count.
   */
  begin(safePoint: Ts, cursor: GcCursor): (slice: WalkedSlice) => void {
    if (cursor === '') this.#walk = { safePoint, cursor, dueTs: MAX_TS };
    const walk = this.#walk;
    return ({ next, dueTs }) => {
      if (walk !== this.#walk || walk?.safePoint !== safePoint || walk.cursor !== cursor) return;
      if (dueTs < walk.dueTs) walk.dueTs = dueTs;
      if (next !== undefined) walk.cursor = next;
      else {
        this.#dueTs = walk.dueTs;
        this.#walk = undefined;
      }
    };
  }
}
