/**
 * Checks whether key ranges are as a transaction has read them. A range lock is checked when it is granted, because the
 * transaction reads first and locks afterwards. In a cluster it is checked again at the commit. That is the only check
 * for a client that does not name the modes of its locks, and it also finds writes that bypass locks, such as ingestion.
 */

import { isPromise, type Key, type KeyRange, type Ts, type ValueOrPromise, yieldNow } from '../../base/index.ts';
import { searchChanges } from '../mvcc/range-changes.ts';
import { joinReads, type RangeLock, type RangeRead } from '../mvcc/range-lock.ts';
import type { LeaderContext } from './leader-context.ts';
import { checkRange, epochNotMatch } from './region-checks.ts';

export class RangeChecks {
  readonly #context: LeaderContext;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /**
   * Returns whether ranges that were just locked may have changed after `readTs`. A long range counts as changed without
   * being searched, because reading it again is no more work.
   */
  mayHaveChanged(locks: readonly RangeLock[], readTs: Ts, ownTs: Ts, from = 0): ValueOrPromise<boolean> {
    const { writes, read } = this.#context;
    for (let i = from; i < locks.length; i++) {
      const { range } = locks[i]!;
      if (writes.newest.isUnchangedSince(range, readTs)) continue;
      const found = searchChanges(read(), { range, sinceTs: readTs }, ownTs);
      if (isPromise(found))
        return found.then((late) => late !== 'unchanged' || this.mayHaveChanged(locks, readTs, ownTs, i + 1));
      if (found !== 'unchanged') return true;
    }
    return false;
  }

  /**
   * Returns the start of a range that another transaction has changed or is committing a change to, if there is one. With
   * `isBrief`, a range that takes more than one step to search counts as changed.
   */
  async firstChanged(parts: readonly RangeRead[], ownTs: Ts, { isBrief = false } = {}): Promise<Key | undefined> {
    const { kv, locks, read } = this.#context;
    const { version } = kv.epoch;
    const reads = joinReads(parts);
    for (const { range } of reads) checkRange(kv, range);
    read();
    // The locks come first, so that a commit which removes its lock in the meantime is found in the data.
    for (const { range } of reads) {
      if (locks.firstWrittenByOthers(range, ownTs) !== undefined) return range.start;
      if (
        locks.stored.mayHoldIn(range, ownTs) &&
        (await locks.stored.firstLockOfOtherTxn(read, range, ownTs)) !== undefined
      )
        return range.start;
    }
    for (const { range, sinceTs } of reads)
      if (await this.#hasChanged(range, sinceTs, ownTs, isBrief)) return range.start;
    read();
    if (kv.epoch.version !== version) throw epochNotMatch(kv);
    return undefined;
  }

  async #hasChanged(whole: KeyRange, sinceTs: Ts, ownTs: Ts, isBrief: boolean): Promise<boolean> {
    const { writes, read, timers } = this.#context;
    if (writes.newest.isUnchangedSince(whole, sinceTs)) return false;
    for (let range = whole; ; await yieldNow(timers)) {
      const found = await searchChanges(read(), { range, sinceTs }, ownTs);
      if (typeof found === 'string' || isBrief) return found !== 'unchanged';
      range = found;
    }
  }
}
