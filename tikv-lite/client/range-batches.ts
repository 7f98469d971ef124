/** Splits sorted lists of key ranges at region boundaries, for requests that carry the ranges of one region. */

import type { KeyRange, ValueOrPromise } from '../../base/index.ts';
import { endOf } from '../kv/key-tree.ts';
import type { RegionService } from '../txn/region-service.ts';
import type { BackOff } from './back-off.ts';
import type { ClientContext } from './client-context.ts';
import { backOffOrThrow } from './failures.ts';

/** The maximum number of ranges in one request. */
const MAX_BATCH_RANGES = 1024;

interface HasRange {
  readonly range: KeyRange;
}

/** Returns the leading items that lie in the region of the first one, and the others. An item may be cut in two. */
export function splitAtRegion<T extends HasRange>(
  items: readonly T[],
  region: KeyRange,
): readonly [inside: readonly T[], rest: readonly T[]] {
  const end = endOf(region);
  let count = 0;
  while (count < items.length && count < MAX_BATCH_RANGES && endOf(items[count]!.range) <= end) count++;
  const next = items[count];
  if (next === undefined) return [items, []];
  const inside = items.slice(0, count);
  const rest = items.slice(count);
  if (count < MAX_BATCH_RANGES && next.range.start < end) {
    inside.push({ ...next, range: { start: next.range.start, end } });
    rest[0] = { ...next, range: { start: end, end: next.range.end } };
  }
  return [inside, rest];
}

/** Runs an idempotent step on the items of each region in turn, and retries it after region errors. */
export async function forEachRangeBatch<T extends HasRange>(
  { router }: ClientContext,
  items: readonly T[],
  backOff: BackOff,
  step: (region: RegionService, batch: readonly T[]) => ValueOrPromise<unknown>,
): Promise<void> {
  for (let left = items; left[0] !== undefined;) {
    const region = await router.locate(left[0].range.start);
    // The router of a single process may return a region that ends before the key, while a split is applied.
    const [batch, rest] = endOf(region.range) > left[0].range.start ? splitAtRegion(left, region.range) : [left, []];
    try {
      await step(region, batch);
      left = rest;
    } catch (error) {
      await backOffOrThrow(router, region, error, backOff);
    }
  }
}

/** Like `forEachRangeBatch`, for one range. */
export function forEachRangePart(
  context: ClientContext,
  range: KeyRange,
  backOff: BackOff,
  step: (region: RegionService, part: KeyRange) => ValueOrPromise<unknown>,
): Promise<void> {
  return forEachRangeBatch(context, [{ range }], backOff, (region, [part]) => step(region, part!.range));
}
