/** Pairs that are older than all transactions, region by region. */

import type { Key, KvPair } from '../../base/index.ts';
import type { RegionService } from '../txn/region-service.ts';
import { MAX_COMMIT_BACK_OFF_MS } from './back-off.ts';
import { type ClientContext, newBackOff } from './client-context.ts';
import { isRetryable, regionFailure, waitAfter } from './failures.ts';
import type { IngestOptions } from './storage.ts';

/** A deletion that is garbage may be gone, and with it the only sign that a pair is out of date. */
export async function ingestPairs(
  context: ClientContext,
  pairs: readonly KvPair[],
  { asOf, areDistinct }: IngestOptions,
): Promise<readonly Key[]> {
  const left: Key[] = [];
  const backOff = newBackOff(context, MAX_COMMIT_BACK_OFF_MS);
  for (let at = 0; at < pairs.length; ) {
    context.garbage.require(asOf);
    const region: RegionService = await context.router.locate(pairs[at]!.key);
    const end = endWithin(region, pairs, at);
    try {
      left.push(...(await region.ingest!({ pairs: pairs.slice(at, end), areDistinct })));
      at = end;
    } catch (error) {
      if (!isRetryable(error)) throw regionFailure(error);
      context.router.failed(region, error);
      await waitAfter(error, backOff);
    }
  }
  context.garbage.require(asOf);
  return left;
}

/** At least one: a region that does not hold the first key says so itself. */
function endWithin({ range }: RegionService, pairs: readonly KvPair[], from: number): number {
  if (range.end === undefined || pairs.at(-1)!.key < range.end) return pairs.length;
  let end = from + 1;
  while (end < pairs.length && pairs[end]!.key < range.end) end++;
  return end;
}
