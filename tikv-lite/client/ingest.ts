/** Pairs that are older than all transactions, region by region. */

import type { Key, KvPair, Ts } from '../../base/index.ts';
import { EvenPairs } from '../../engine/index.ts';
import { rangeContains } from '../kv/key-tree.ts';
import type { RegionService } from '../txn/region-service.ts';
import { MAX_COMMIT_BACK_OFF_MS } from './back-off.ts';
import { type ClientContext, newBackOff } from './client-context.ts';
import { isRetryable, regionFailure, waitAfter } from './failures.ts';
import type { IngestOptions } from './storage.ts';

/** A deletion that is garbage may be gone, and with it the only sign that a pair is out of date. */
export async function ingestPairs(
  context: ClientContext,
  given: readonly KvPair[] | EvenPairs,
  { asOf, areDistinct }: IngestOptions,
): Promise<readonly Key[]> {
  if (given instanceof EvenPairs && !areDistinct && (await ingestAsOne(context, given, asOf))) return [];
  const pairs = given instanceof EvenPairs ? given.toPairs() : given;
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

/** False where they have to go one by one: others have written between them, or no one region takes them all. */
async function ingestAsOne(context: ClientContext, pairs: EvenPairs, asOf: Ts): Promise<boolean> {
  context.garbage.require(asOf);
  const region: RegionService = await context.router.locate(pairs.first);
  if (!rangeContains(region.range, pairs.last)) return false;
  try {
    if (!(await region.ingestEven!(pairs))) return false;
  } catch (error) {
    if (!isRetryable(error)) throw regionFailure(error);
    return false;
  }
  context.garbage.require(asOf);
  return true;
}

/** At least one: a region that does not hold the first key says so itself. */
function endWithin({ range }: RegionService, pairs: readonly KvPair[], from: number): number {
  if (range.end === undefined || pairs.at(-1)!.key < range.end) return pairs.length;
  let end = from + 1;
  while (end < pairs.length && pairs[end]!.key < range.end) end++;
  return end;
}
