/**
 * Tracks the lowest safe point at which a garbage collection (GC) scan of a region can find anything to remove, so that
 * useless scans are skipped.
 *
 * New garbage appears only when the safe point passes the timestamp of a version or of a rollback or lock record. A
 * scan that removed nothing has seen the oldest such timestamp. Writes after the scan are reported to this class, which
 * lowers the tracked value if necessary.
 *
 * Under steady writes, something is due in every round, and a scan reads all retained history to find it. The scan after
 * a long one is therefore postponed until about an eighth of that history is due. Each record is then read about eight
 * times, however long the GC life time is.
 */

import { MAX_TS, NO_TS, physicalMsOf, type Ts } from '../../base/index.ts';
import type { GcCursor, GcSlice } from './region-service.ts';

/** The result of one slice of a GC scan. */
export interface GcScanSlice extends GcSlice {
  /** For each retained record, the lowest safe point at which it can become garbage. */
  readonly awaited: readonly Ts[];
}

/** A scan that retains fewer records is cheap enough to be repeated in every round. */
const MIN_RECORDS_TO_POSTPONE = 2048;
/** The next scan is postponed by this share of the mean time for which the retained records must stay. */
const POSTPONED_SHARE = 1 / 4;
/** This limits the effect of a timestamp far in the future, and the postponement to a day. */
const MAX_COUNTED_WAIT_MS = 86_400_000 / POSTPONED_SHARE;

interface GcScan {
  readonly safePoint: Ts;
  cursor: GcCursor;
  dueTs: Ts;
  retainedRecords: number;
  /** The sum of the times for which the retained records must stay. */
  totalWaitMs: number;
}

export class GcSchedule {
  #nextGcDueTs = NO_TS;
  /** The physical time that the safe point must reach before another scan is worth its cost. */
  #postponedUntilMs = 0;
  /** The most recently started scan. */
  #latestGcScan: GcScan | undefined;

  isGcDue(safePoint: Ts): boolean {
    return safePoint >= this.#nextGcDueTs && physicalMsOf(safePoint) >= this.#postponedUntilMs;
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
    this.#postponedUntilMs = 0;
    this.#latestGcScan = undefined;
  }

  /**
   * Called before a slice is read; the returned function takes its result. Only consecutive slices from the start of
   * the region count.
   */
  begin(safePoint: Ts, cursor: GcCursor): (slice: GcScanSlice) => void {
    if (cursor === '') this.#latestGcScan = { safePoint, cursor, dueTs: MAX_TS, retainedRecords: 0, totalWaitMs: 0 };
    const walk = this.#latestGcScan;
    return ({ next, removedRecords, awaited }) => {
      if (walk !== this.#latestGcScan || walk?.safePoint !== safePoint || walk.cursor !== cursor) return;
      // A key with very many versions may have some left.
      if (removedRecords > 0) walk.dueTs = NO_TS;
      walk.retainedRecords += awaited.length;
      for (const ts of awaited) {
        if (ts < walk.dueTs) walk.dueTs = ts;
        walk.totalWaitMs += Math.min(physicalMsOf((ts - safePoint) as Ts), MAX_COUNTED_WAIT_MS);
      }
      if (next === undefined) this.#finish(walk);
      else walk.cursor = next;
    };
  }

  #finish({ safePoint, dueTs, retainedRecords, totalWaitMs }: GcScan): void {
    this.#nextGcDueTs = dueTs;
    this.#latestGcScan = undefined;
    if (retainedRecords >= MIN_RECORDS_TO_POSTPONE)
      this.#postponedUntilMs = physicalMsOf(safePoint) + (POSTPONED_SHARE * totalWaitMs) / retainedRecords;
  }
}
