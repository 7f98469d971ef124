/**
 * Destroys a key range region by region, following any splits and merges on the way.
 *
 * TiKV deletes a range without taking latches, and does not tell its change feed. The feed would wait forever for a lock
 * that was deleted, and a concurrent commit would leave a commit record without its value. The locks in each region are
 * therefore resolved first.
 */

import type { KeyRange, Ts } from '../../base/index.ts';
import type { RegionService } from '../txn/region-service.ts';
import { type ClientContext, newBackOff } from './client-context.ts';
import { MANAGED_LOCK_TTL_MS } from './heart-beats.ts';
import { forEachRangePart } from './range-batches.ts';
import { scanAndResolveLocks } from './settle-locks.ts';

/** The locks of a dead transaction have expired long before this. */
const LOCK_TIMEOUT_MS = 3 * MANAGED_LOCK_TTL_MS;

export function destroyRange(context: ClientContext, range: KeyRange): Promise<void> {
  return forEachRangePart(context, range, newBackOff(context), async (region, part) => {
    if (!context.traits.destroysLockedRanges) await waitUntilUnlocked(context, region, part);
    await region.destroyRange(part);
  });
}

/** Throws TransactionError 'unavailable' if a live transaction keeps its locks for too long. */
async function waitUntilUnlocked(context: ClientContext, region: RegionService, within: KeyRange): Promise<void> {
  const backOff = newBackOff(context, LOCK_TIMEOUT_MS);
  const now: Ts = await context.oracle.getTs();
  while (!(await scanAndResolveLocks(region, context.resolver, now, { within })))
    await backOff.wait('lock', 'the locks in a range that is to be deleted');
}
