/**
 * Validates the ranges of a transaction as a part of its prewrites, so that it can use one-phase or async commit. The
 * ranges may lie in any region that this store leads. `range-validation.md` explains why that is safe.
 */

import type { Key, KeyRange, Ts, ValueOrPromise } from '../../base/index.ts';
import { clipRange, endOf, rangeContains } from '../kv/key-tree.ts';
import type { PrewriteRequest } from '../mvcc/commands/prewrite.ts';
import type { MaxTs } from '../mvcc/max-ts.ts';
import type { RangeRead } from '../mvcc/range-lock.ts';

/** Keeps other writers out of some ranges of one region until it is closed. */
export interface RangeWatch {
  /** Resolves when the ranges have been searched for changes. */
  readonly searched: Promise<void>;
  /** Returns whether the ranges are certain to be unchanged, and still locked by the transaction, at this moment. */
  isUnchanged(): boolean;
  close(): void;
}

interface WatchedRegion {
  readonly range: KeyRange;
  readonly rangeLocks: { watch(startTs: Ts, reads: readonly RangeRead[]): RangeWatch };
}

interface SharedWatches {
  readonly reads: readonly RangeRead[];
  readonly watches: readonly RangeWatch[];
  users: number;
}

export class RangeWatches {
  readonly #regionAt: (key: Key) => WatchedRegion | undefined;
  /** The watches of the prewrites in progress. Those of one transaction arrive together, and share one search. */
  readonly #watchesByStartTs = new Map<Ts, SharedWatches>();

  constructor(regionAt: (key: Key) => WatchedRegion | undefined) {
    this.#regionAt = regionAt;
  }

  /** Runs `prewrite`, which must call its argument in the synchronous step in which it chooses a commit_ts. */
  async watchDuringPrewrite<R>(
    startTs: Ts,
    reads: readonly RangeRead[],
    prewrite: (areUnchanged: () => boolean) => ValueOrPromise<R>,
  ): Promise<R> {
    const open = this.#watchesByStartTs.get(startTs);
    const shared = open !== undefined && areSameRangeReads(open.reads, reads) ? open : this.#watch(startTs, reads);
    if (shared === undefined) return prewrite(() => false);
    this.#watchesByStartTs.set(startTs, shared);
    shared.users++;
    try {
      await Promise.all(shared.watches.map(({ searched }) => searched));
      return await prewrite(() => shared.watches.every((watch) => watch.isUnchanged()));
    } finally {
      if (--shared.users === 0) {
        this.#watchesByStartTs.delete(startTs);
        for (const watch of shared.watches) watch.close();
      }
    }
  }

  /** Returns undefined if another store leads a part of the ranges. */
  #watch(startTs: Ts, reads: readonly RangeRead[]): SharedWatches | undefined {
    const groups = new Map<WatchedRegion, RangeRead[]>();
    for (const { range, sinceTs, mode } of reads) {
      for (let { start } = range; start < endOf(range);) {
        const region = this.#regionAt(start);
        if (region === undefined || !rangeContains(region.range, start)) return undefined;
        const part = { range: clipRange(range, region.range), sinceTs, mode };
        if (groups.get(region)?.push(part) === undefined) groups.set(region, [part]);
        start = endOf(region.range);
      }
    }
    return {
      reads,
      watches: Array.from(groups, ([region, parts]) => region.rangeLocks.watch(startTs, parts)),
      users: 0,
    };
  }
}

/**
 * Returns the request to run. If the ranges may have changed, no commit_ts is allowed, so the prewrite writes two-phase
 * locks and the client validates the ranges itself. A repeated request still reports the outcome of the first one.
 */
export function afterValidation(request: PrewriteRequest, areUnchanged: boolean, maxTs: MaxTs): PrewriteRequest {
  if (!areUnchanged) return { ...request, maxCommitTs: request.startTs };
  // The commit_ts is now max_ts + 1, so no later writer of the ranges can commit below it.
  maxTs.advance((request.minCommitTs - 1n) as Ts);
  maxTs.advance(request.forUpdateTs);
  return request;
}

function areSameRangeReads(a: readonly RangeRead[], b: readonly RangeRead[]): boolean {
  const isInB = ({ range, sinceTs, mode }: RangeRead, i: number): boolean =>
    sinceTs === b[i]?.sinceTs && mode === b[i].mode && range.start === b[i].range.start && range.end === b[i].range.end;
  return a.length === b.length && a.every(isInB);
}
