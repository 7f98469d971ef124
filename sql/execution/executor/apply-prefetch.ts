/**
 * Prefetching for a correlated subquery or a nested-loop join that reads one table from remote stores. The first index
 * entries and rows that it will read for a batch of outer rows are fetched together, and its runs then find them in the
 * cache. A locking read is batched only in a join that reads all its rows, so that no other rows get locked.
 */

import type { Key, KeyRange } from '../../../base/index.ts';
import {
  type ApplyOptions,
  type Batch,
  type EvaluationContext,
  isClusteredKey,
  withoutWarnings,
} from '../../../engine/index.ts';
import { BatchTooLargeError, MAX_BATCH_BYTES, type Prefetcher } from '../../../tikv-lite/index.ts';
import { isUniqueKeyLookup } from '../../planning/optimizer/access-path.ts';
import {
  hasDynamicRanges,
  type PhysicalApply,
  type PhysicalPlan,
  type PhysicalPointGet,
  type PhysicalScan,
  physicalChildren,
} from '../../planning/plan/physical-plan.ts';
import { historicalSnapshotOf } from '../../schema/catalog/versions/past-schema.ts';
import { LOCK_BATCH_ROWS, MIN_ROWS_AHEAD, UNBATCHED_ROWS_AFTER_FAILURE } from '../../schema/table/lock-ahead.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import type { ExecutionContext } from './execution-context.ts';
import { compileKey } from './key-function.ts';
import { compileRanges, type KeyRangeBuilder } from './key-ranges.ts';
import { evaluateUntilFailure } from './prediction.ts';
import { effectiveRowLock, ScanLocker, takesKeyLocks } from './scan-locker.ts';

/** The number of pairs that are fetched from each range, unless the subquery needs fewer. */
const PREFETCH_ENTRIES_PER_RANGE = 16;
/** A run with more ranges than this batches them itself. */
const MAX_RANGES_PER_ROW = 4;

/** Returns the table access at the end of a plan that has no branches, if it reads its own keys in the ordinary way. */
function singleTableAccess(plan: PhysicalPlan): PhysicalScan | PhysicalPointGet | undefined {
  if (plan.kind === 'point-get') return plan;
  if (plan.kind === 'scan') {
    const isSpecial = plan.skipping !== undefined || plan.givenBy !== undefined || hasDynamicRanges(plan);
    return isSpecial || plan.isColumnar === true ? undefined : plan;
  }
  const [child, other] = physicalChildren(plan);
  return child === undefined || other !== undefined || plan.kind === 'reader' ? undefined : singleTableAccess(child);
}

/** Returns the number of pairs to fetch from a range of `scan`, which is the end of `plan`. */
function entriesToPrefetch(plan: PhysicalPlan, scan: PhysicalScan): number {
  if (plan.kind === 'project') return entriesToPrefetch(plan.child, scan);
  const isExact = plan.kind === 'limit' && plan.offset === undefined && scan.conditions.length === 0;
  if (!isExact || plan.count.kind !== 'constant') return PREFETCH_ENTRIES_PER_RANGE;
  return Math.max(1, Math.min(PREFETCH_ENTRIES_PER_RANGE, Number(plan.count.value)));
}

/** Returns whether `plan` reads its scan to the end. */
function readsAllInput(plan: PhysicalPlan): boolean {
  return plan.kind === 'scan' || ((plan.kind === 'project' || plan.kind === 'filter') && readsAllInput(plan.child));
}

/** `takesAll` means that the consumer is expected to take all rows. */
export function compileApplyPrefetch(
  plan: PhysicalApply,
  takesAll: boolean,
): ((context: ExecutionContext) => ApplyOptions['prefetch']) | undefined {
  const isPredictable = plan.isSteady && plan.isRepeated && plan.bindings.length > 0;
  const scan = isPredictable && plan.placement?.guard === undefined ? singleTableAccess(plan.right) : undefined;
  if (scan === undefined || historicalSnapshotOf(scan.table) !== undefined) return undefined;
  if (scan.kind === 'point-get') return compilePointPrefetch(plan, scan, takesAll);
  const limit = entriesToPrefetch(plan.right, scan);
  const locksAll =
    takesAll &&
    plan.mode.kind === 'join' &&
    plan.placement === undefined &&
    readsAllInput(plan.right) &&
    !isUniqueKeyLookup(scan);
  let compiled: KeyRangeBuilder | undefined;

  /** Returns the ranges of each of the leading outer rows. */
  const predict = (context: ExecutionContext, outer: Batch, from: number, end: number): (readonly KeyRange[])[] => {
    compiled ??= compileRanges(scan);
    const rangesOf = compiled;
    return evaluateForOuterRows(plan, context, outer, [from, end], (quiet) => {
      const ranges = rangesOf(quiet);
      return ranges.length > MAX_RANGES_PER_ROW ? undefined : ranges;
    });
  };

  return (context) => {
    const { prefetcher } = context.locks?.first.reader ?? context.reader;
    if (prefetcher?.hasRanges !== true) return undefined;
    const locker = ScanLocker.of(scan, context, scan.expectedRows ?? Number.POSITIVE_INFINITY);
    if (locker !== undefined && !(locksAll && locker.locksAhead)) return undefined;
    return {
      fetch: async (outer, from, end) => {
        if (end - from < MIN_ROWS_AHEAD) return end - from;
        const byRow = predict(context, outer, from, end);
        const ranges = [...new Map(byRow.flat().map((range) => [range.start, range])).values()];
        if (locker !== undefined) return (await lockRanges(locker, byRow, ranges)) || UNBATCHED_ROWS_AFTER_FAILURE;
        await prefetchScan(prefetcher, scan, ranges, limit);
        return Math.max(byRow.length, UNBATCHED_ROWS_AFTER_FAILURE);
      },
      close: () => locker?.releaseAhead(),
    };
  };
}

/** Calls `predict` with the parameters of each of the leading outer rows. */
function evaluateForOuterRows<T>(
  { bindings }: PhysicalApply,
  { evaluation, parameters }: ExecutionContext,
  outer: Batch,
  [from, end]: readonly [number, number],
  predict: (quiet: EvaluationContext) => T | undefined,
): T[] {
  const quiet = withoutWarnings(evaluation);
  return evaluateUntilFailure(from, Math.min(end, from + LOCK_BATCH_ROWS), (row) => {
    for (const { column, slot } of bindings) parameters[slot] = outer.columns[column]?.values[row] ?? null;
    return predict(quiet);
  });
}

/** Lookups by a unique key are fetched together. If they lock exclusively, the keys that exist are also locked ahead. */
function compilePointPrefetch(
  plan: PhysicalApply,
  get: PhysicalPointGet,
  takesAll: boolean,
): (context: ExecutionContext) => ApplyOptions['prefetch'] {
  const keyOf = compileKey(get);
  const codec = tableCodec(get.table);
  const index = get.index === undefined || isClusteredKey(get.index) ? undefined : codec.indexCodec(get.index);
  return (context) => {
    const { locks } = context;
    const { prefetcher } = locks?.first.reader ?? context.reader;
    if (prefetcher === undefined) return undefined;
    const lock = effectiveRowLock(get.lock, locks);
    const isExclusive = lock !== undefined && locks !== undefined && takesKeyLocks(lock, locks);
    if (isExclusive && (!takesAll || lock.kind === 'share' || lock.wait !== 'wait' || !locks.locksGaps))
      return undefined;
    const locker = isExclusive ? locks : undefined;
    return {
      fetch: async (outer, from, end) => {
        if (end - from < MIN_ROWS_AHEAD) return end - from;
        if (locker?.transaction.lockAhead?.isReady === false) return 1;
        await locker?.releaseTentativeLocks();
        const byRow = evaluateForOuterRows(plan, context, outer, [from, end], (quiet) => keyOf(quiet) ?? []);
        try {
          const found = await prefetcher.prefetchKeys(byRow.flat(), MAX_BATCH_BYTES);
          await locker?.lockAhead([...found.keys()], found);
          if (index !== undefined) {
            const keys = Array.from(found, ([key, value]) => codec.recordKey(index.decodeHandle(key, value)));
            await locker?.lockAhead(keys, await prefetcher.prefetchKeys(keys, MAX_BATCH_BYTES));
          }
        } catch (error) {
          // Wide rows are read one by one.
          if (!(error instanceof BatchTooLargeError)) throw error;
        }
        return Math.max(byRow.length, UNBATCHED_ROWS_AFTER_FAILURE);
      },
      close: () => locker?.releaseTentativeLocks(),
    };
  };
}

/** Locks the distinct `ranges` of the rows ahead, and returns the number of leading rows that this has covered. */
async function lockRanges(
  locker: ScanLocker,
  byRow: readonly (readonly KeyRange[])[],
  ranges: readonly KeyRange[],
): Promise<number> {
  const sorted = byRow.flat().sort((a, b) => (a.start < b.start ? -1 : 1));
  const overlaps = ({ start, end }: KeyRange, next: KeyRange): boolean =>
    start === next.start ? end !== next.end : end === undefined || end > next.start;
  if (sorted.some((range, i) => i > 0 && overlaps(sorted[i - 1] as KeyRange, range))) return 0;
  const covered = new Set(ranges.slice(0, await locker.lockAhead(ranges)).map(({ start }) => start));
  const first = byRow.findIndex((ofRow) => ofRow.some(({ start }) => !covered.has(start)));
  return first < 0 ? byRow.length : first;
}

async function prefetchScan(
  prefetcher: Prefetcher,
  scan: PhysicalScan,
  ranges: readonly KeyRange[],
  limit: number,
): Promise<void> {
  const codec = tableCodec(scan.table);
  const index = scan.index === undefined || scan.covering ? undefined : codec.indexCodec(scan.index);
  const entries: Iterable<readonly [Key, Uint8Array]> = isUniqueKeyLookup(scan)
    ? await prefetcher.prefetchKeys(ranges.map(({ start }) => start))
    : (await prefetcher.ranges(ranges, limit, scan.reverse, index?.layout)).flatMap(({ pairs }) =>
        pairs.map(({ key, value }) => [key, value] as const),
      );
  if (index === undefined) return;
  await prefetcher.prefetchKeys(Array.from(entries, ([key, value]) => codec.recordKey(index.decodeHandle(key, value))));
}
