/** The second phase of a large or prepared transaction: one ResolveLock request without keys for each of its regions. */

import { assert, type Key, type KeyRange, NO_TS } from '../../base/index.ts';
import { endOf, rangeContains } from '../kv/key-tree.ts';
import type { TransactionOutcome } from '../mvcc/commands/resolve-lock.ts';
import type { RegionService } from '../txn/region-service.ts';
import { type BackOff, MAX_COMMIT_BACK_OFF_MS } from './back-off.ts';
import { type ClientContext, newBackOff } from './client-context.ts';
import { backOffAfterError, isRetryable, type RetryableError, regionFailure, throwIfFailed } from './failures.ts';
import { inParallel } from './region-groups.ts';

/** Resolves when no region that overlaps the ranges has a prewrite lock of the transaction. Throws TransactionError. */
export async function resolveLocksIn(
  context: ClientContext,
  ranges: readonly KeyRange[],
  outcome: TransactionOutcome,
): Promise<void> {
  assert(
    outcome.commitTs === NO_TS || outcome.commitTs > outcome.startTs,
    'a transaction commits after it has started',
  );
  const backOff = newBackOff(context, MAX_COMMIT_BACK_OFF_MS);
  const width = context.traits.parallelResolves;
  for (let left = ranges; left.length > 0;) {
    const failed: KeyRange[] = [];
    let worst: RetryableError | undefined;
    await inParallel(await regionsOf(context, left, backOff), width, async ([region, range]) => {
      try {
        throwIfFailed(await region.resolveLock({ ...outcome, keys: [] }));
        // A region of this process has no epoch check, and may have split since it was located.
        if (region.range.start > range.start || endOf(region.range) < endOf(range)) failed.push(range);
      } catch (error) {
        if (!isRetryable(error)) throw regionFailure(error);
        context.router.onRequestFailed(region, error);
        worst = error;
        failed.push(range);
      }
    });
    left = failed;
    if (worst !== undefined) await backOffAfterError(worst, backOff);
  }
}

async function regionsOf(
  { router }: ClientContext,
  ranges: readonly KeyRange[],
  backOff: BackOff,
): Promise<[RegionService, KeyRange][]> {
  const regions = new Map<RegionService, KeyRange>();
  for (const range of ranges) {
    for (let key: Key | undefined = range.start; key !== undefined && key < endOf(range);) {
      const region: RegionService = await router.locate(key);
      if (!rangeContains(region.range, key)) {
        await backOff.wait('region-miss', 'a region of this process');
        continue;
      }
      if (!regions.has(region)) regions.set(region, region.range);
      key = region.range.end;
    }
  }
  return [...regions];
}
