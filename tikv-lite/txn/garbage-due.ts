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
export interface GcScanSlice {
  /** Undefined after the last slice. */
  readonly next: GcCursor | undefined;
  /** The slice has no garbage at safe points below this timestamp. */
  readonly dueTs: Ts;
}

interface GcScan {
  readonly safePoint: Ts;
  cursor: GcCursor;
  dueTs: Ts;
}

export class GcSchedule {
  #nextGcDueTs = NO_TS;
  /** The most recently started scan. */
  #latestGcScan: GcScan | undefined;

  isGcDue(safePoint: Ts): boolean {
    return safePoint >= this.#nextGcDueTs;
  }

  /** Records that versions or statuses with this timestamp have been applied. */
  recordWrite(ts: Ts): void {
    if (ts === NO_TS) return;
    if (ts < this.#nextGcDueTs) this.#nextGcDueTs = ts;
    if (this.#latestGcScan !== undefined && ts < this.#latestGcScan.dueTs) this.#latestGcScan.dueTs = ts;
  }

  /** Resets the state, because there may be records that were not reported here. */
  forget(): void {
    this.#nextGcDueTs = NO_TS;
    this.#latestGcScan = undefined;
  }

  /**
   * Called before a slice is read; the returned function takes its result. Only consecutive slices from the start of
   * the region count.
   */
  begin(safePoint: Ts, cursor: GcCursor): (slice: GcScanSlice) => void {
    if (cursor === '') this.#latestGcScan = { safePoint, cursor, dueTs: MAX_TS };
    const walk = this.#latestGcScan;
    return ({ next, dueTs }) => {
      if (walk !== this.#latestGcScan || walk?.safePoint !== safePoint || walk.cursor !== cursor) return;
      if (dueTs < walk.dueTs) walk.dueTs = dueTs;
      if (next !== undefined) walk.cursor = next;
      else {
        this.#nextGcDueTs = walk.dueTs;
        this.#latestGcScan = undefined;
      }
    };
  }
}
