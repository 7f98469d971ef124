/**
 * The ranges that a transaction on TiKV has scanned with a condition. They act as predicate locks: the commit fails only
 * for a changed row that satisfies the condition. Otherwise steady inserts would keep every scanning write from committing.
 */

import type { KeyRange, Ts } from '../../../base/index.ts';
import type { RangeLock } from '../../mvcc/range-lock.ts';
import { HeldRanges } from '../locks/held-ranges.ts';
import type { ScanFilter } from '../storage.ts';
import type { ValidatedRead } from './range-validation.ts';

/** Each scan is repeated at the commit, whereas unfiltered ones share the work. A scan counts again after a wait. */
const MAX_SCANS = 256;
const MAX_RANGES = 32_768;

interface FilteredScan {
  readonly filter: ScanFilter;
  readonly sinceTs: Ts;
  readonly ranges: HeldRanges;
}

export class FilteredReads {
  #scans: FilteredScan[] = [];

  get isEmpty(): boolean {
    return this.#scans.length === 0;
  }

  covers(range: KeyRange): boolean {
    return this.#scans.some(({ ranges }) => ranges.unchangedSinceTs({ range, mode: 'gap' }) !== undefined);
  }

  /** Returns false if a limit is reached. The caller must then protect the ranges without the filter. */
  add(locks: readonly RangeLock[], sinceTs: Ts, filter: ScanFilter): boolean {
    if (this.#scans.reduce((count, { ranges }) => count + ranges.size, locks.length) > MAX_RANGES) return false;
    let scan = this.#scans.findLast((known) => known.filter === filter && known.sinceTs === sinceTs);
    if (scan === undefined) {
      if (this.#scans.length === MAX_SCANS) return false;
      scan = { filter, sinceTs, ranges: new HeldRanges() };
      this.#scans.push(scan);
    }
    for (const { range } of locks) scan.ranges.add({ range, mode: 'gap' }, sinceTs);
    return true;
  }

  forgetSince(ts: Ts): void {
    this.#scans = this.#scans.filter(({ sinceTs }) => sinceTs < ts);
  }

  reads(): ValidatedRead[] {
    return this.#scans.flatMap(({ ranges, filter }) => ranges.mergedReadRanges().map((read) => ({ ...read, filter })));
  }
}
