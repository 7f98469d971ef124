/**
 * From which safe point on a walk over the history of a region can find garbage. Nothing becomes garbage but by the safe point
 * passing a version or a status: a walk that removed nothing has seen the first of these, and later writes pass here.
 */

import { MAX_TS, NO_TS, type Ts } from '../../base/index.ts';
import type { GcCursor } from './region-service.ts';

/** What one slice of a walk has come to. */
export interface WalkedSlice {
  /** Undefined behind the last one. */
  readonly next: GcCursor | undefined;
  /** No garbage is left in it below this safe point. */
  readonly dueTs: Ts;
}

interface Walk {
  readonly safePoint: Ts;
  cursor: GcCursor;
  dueTs: Ts;
}

export class GarbageDue {
  #dueTs = NO_TS;
  /** The one that began last. */
  #walk: Walk | undefined;

  isReached(safePoint: Ts): boolean {
    return safePoint >= this.#dueTs;
  }

  /** Versions or statuses of that timestamp have been applied. */
  written(ts: Ts): void {
    if (ts === NO_TS) return;
    if (ts < this.#dueTs) this.#dueTs = ts;
    if (this.#walk !== undefined && ts < this.#walk.dueTs) this.#walk.dueTs = ts;
  }

  /** There may be records that have not passed here. */
  forget(): void {
    this.#dueTs = NO_TS;
    this.#walk = undefined;
  }

  /** Before a slice is read; what is answered is told how it ended. Only slices that follow each other from the start count. */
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
