/** One pass of MVCC garbage collection over regions, which decides how fast their slices follow each other. */

import { type Timers, type Ts, yieldNow } from '../../base/index.ts';
import type { GcCursor, RegionService } from './region-service.ts';

/**
 * This many slices of a pass, about half a million records, wait while clients are active. Later ones do not, because
 * collection must keep up with any rate of writes.
 */
export const LOW_PRIORITY_SLICES = 2048;
/** A short transaction fits between two slices. */
export const PAUSE_MS = 10;
/** A moderate load has gaps between its transactions, in which a run of slices would delay the next one. */
const QUIET_MS = 200;

export class GcPass {
  readonly #timers: Timers;
  readonly #safePoint: Ts;
  readonly #isStopped: () => boolean;
  #slices = 0;
  #removedRecords = 0;

  constructor(timers: Timers, safePoint: Ts, isStopped: () => boolean) {
    this.#timers = timers;
    this.#safePoint = safePoint;
    this.#isStopped = isStopped;
  }

  get removedRecords(): number {
    return this.#removedRecords;
  }

  /** Returns false if the pass was stopped before the region was clean. Throws the region's errors. */
  async clean(region: Pick<RegionService, 'collectGarbage'>): Promise<boolean> {
    let cursor: GcCursor | undefined = '' as GcCursor;
    while (cursor !== undefined && !this.#isStopped()) {
      const slice = await region.collectGarbage(this.#safePoint, cursor);
      this.#removedRecords += slice.removedRecords;
      cursor = slice.next;
      if (cursor !== undefined && this.#slices++ < LOW_PRIORITY_SLICES)
        await this.#timers.scheduler.waitWhileClientsAreActive(PAUSE_MS, QUIET_MS);
      await yieldNow(this.#timers);
    }
    return cursor === undefined;
  }
}
