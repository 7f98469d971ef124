/**
 * Destroys a key range region by region, following any splits and merges on the way.
 *
 * TiKV deletes a range without taking latches, and does not tell its change feed. The feed would wait forever for a lock
 * that was deleted, and a concurrent commit would leave a commit record without its value. The locks in each region are
 * therefore resolved first.
 */

import type { KeyRange, Ts } from '../../base/index.ts';
import { clip } from '../kv/key-tree.ts';
import type { RegionService } from '../txn/region-service.ts';
import { type ClientContext, newBackOff } from './client-context.ts';
import { isRetryable, regionFailure, waitAfter } from './failures.ts';
import { MANAGED_TTL_MS } from './heart-beats.ts';
import { settleLocks } from './settle-locks.ts';

/** The locks of a dead transaction have expired long before this. */
const LOCK_TIMEOUT_MS = 3 * MANAGED_TTL_MS;

export async function destroyRange(context: ClientContext, range: KeyRange): Promise<void> {
  let { start } = range;
  const backOff = newBackOff(context);
  for (;;) {
    const region = await context.router.locate(start);
    const part = clip({ start, end: range.end }, region.range);
    try {
      if (context.isTikv) await untilUnlocked(context, region, part);
      await region.destroyRange(part);
    } catch (error) {
      if (!isRetryable(error)) throw regionFailure(error);
      context.router.failed(region, error);
      await waitAfter(error, backOff);
      continue;
    }
    const { end } = part;
    if (end === undefined || (range.end !== undefined && end >= range.end)) return;
    start = end;
  }
}

/** Throws TransactionError 'unavailable' if a live transaction keeps its locks for too long. */
async function untilUnlocked(context: ClientContext, region: RegionService, within: KeyRange): Promise<void> {
  const backOff = newBackOff(context, LOCK_TIMEOUT_MS);
  const now: Ts = await context.oracle.getTs();
  while (!(await settleLocks(region, context.resolver, now, { within })))
    await backOff.wait('lock', 'the locks in a range that is to be deleted');
}
