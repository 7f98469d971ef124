/** Releases the pessimistic locks of a transaction, synchronously if they are few and their regions are local. */

import {
  chain,
  isPromise,
  type Key,
  MAX_TS,
  reportIfBug,
  type Ts,
  type ValueOrPromise,
  yieldNow,
} from '../../../base/index.ts';
import type { RegionService } from '../../txn/region-service.ts';
import { MAX_CLEAN_UP_BACK_OFF_MS } from '../back-off.ts';
import { type ClientContext, newBackOff } from '../client-context.ts';
import { forEachRegion } from '../region-groups.ts';

/** More keys than this are released in batches. */
const MAX_UNBATCHED_RELEASE_KEYS = 256;
/** The number of keys released in batches between two yields. A killed statement waits for all these batches. */
const RELEASED_LOCKS_PER_YIELD = 2048;

/** A failure is harmless, because the locks expire. */
export function releaseLocks(context: ClientContext, startTs: Ts, keys: readonly Key[]): ValueOrPromise<void> {
  if (!context.traits.isInProcess) return releaseWithRetries(context, startTs, keys);
  if (keys.length > MAX_UNBATCHED_RELEASE_KEYS) return releaseInBatches(context, startTs, keys);
  let pending: Promise<unknown>[] | undefined;
  for (const key of keys) {
    const released = releaseLocally(context, startTs, key);
    if (!isPromise(released)) continue;
    pending ??= [];
    pending.push(released);
  }
  return pending === undefined ? undefined : Promise.all(pending).then(() => undefined);
}

async function releaseInBatches(context: ClientContext, startTs: Ts, keys: readonly Key[]): Promise<void> {
  for (let at = 0; at < keys.length; at += RELEASED_LOCKS_PER_YIELD) {
    await releaseWithRetries(context, startTs, keys.slice(at, at + RELEASED_LOCKS_PER_YIELD));
    await yieldNow(context.timers);
  }
}

function releaseLocally(context: ClientContext, startTs: Ts, key: Key): ValueOrPromise<void> {
  const again = (): Promise<void> => releaseWithRetries(context, startTs, [key]);
  try {
    const released = chain(context.router.locate(key), (region) => dropLocks(region, startTs, [key]));
    return isPromise(released) ? released.catch(again) : undefined;
  } catch (error) {
    reportIfBug(error);
    return again();
  }
}

export function dropLocks(region: RegionService, startTs: Ts, keys: readonly Key[]): ValueOrPromise<void> {
  return region.pessimisticRollback({ keys, startTs, forUpdateTs: MAX_TS });
}

async function releaseWithRetries(context: ClientContext, startTs: Ts, keys: readonly Key[]): Promise<void> {
  const backOff = newBackOff(context, MAX_CLEAN_UP_BACK_OFF_MS);
  try {
    await forEachRegion(context, keys, backOff, (region, group) => dropLocks(region, startTs, group));
  } catch (error) {
    // The locks will expire.
    reportIfBug(error);
  }
}
