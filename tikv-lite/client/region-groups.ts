/** Runs work on many keys, grouped by region and with bounded concurrency. Keys are regrouped after a region error. */

import { isPromise, type Key, type Timers, type ValueOrPromise, yieldNow } from '../../base/index.ts';
import type { KeyedValue } from '../mvcc/sorted-batches.ts';
import type { RegionService } from '../txn/region-service.ts';
import type { BackOff } from './back-off.ts';
import type { ClientContext } from './client-context.ts';
import { backOffAfterError, isRetryable, mayTryAgain, type RetryableError } from './failures.ts';
import type { RegionRouter } from './region-router.ts';

/** The maximum number of keys in one remote request. */
const MAX_GROUP_KEYS = 1024;
/** The limit on their total size, so that the request fits into a Raft entry even if every key is very long. */
const MAX_GROUP_BYTES = 512 << 10;
export const PARALLEL_REGIONS = 8;

/** The batch size for large key sets: one log entry locally, or several concurrent requests over the network. */
const LOCAL_BATCH_KEYS = 128;
const REMOTE_BATCH_KEYS = MAX_GROUP_KEYS * PARALLEL_REGIONS;

export type RegionGroup = readonly [RegionService, readonly Key[]];

export async function groupByRegion(router: RegionRouter, keys: readonly Key[]): Promise<RegionGroup[]> {
  const groups: [RegionService, Key[]][] = [];
  const open = new Map<RegionService, { readonly keys: Key[]; bytes: number }>();
  for (const key of keys) {
    const located = router.locate(key);
    const region = isPromise(located) ? await located : located;
    let group = open.get(region);
    if (group === undefined || group.keys.length >= MAX_GROUP_KEYS || group.bytes >= MAX_GROUP_BYTES) {
      group = { keys: [], bytes: 0 };
      open.set(region, group);
      groups.push([region, group.keys]);
    }
    group.keys.push(key);
    group.bytes += key.length;
  }
  return groups;
}

/** Processes the keys batch by batch, yielding between batches. */
export async function inKeyBatches(
  { traits, timers }: ClientContext,
  keys: readonly Key[],
  work: (piece: readonly Key[]) => Promise<void>,
): Promise<void> {
  const size = traits.isInProcess ? LOCAL_BATCH_KEYS : REMOTE_BATCH_KEYS;
  if (keys.length <= size) return work(keys);
  for (let at = 0; at < keys.length; at += size) {
    await work(keys.slice(at, at + size));
    await yieldNow(timers);
  }
}

/**
 * Runs an idempotent step on the keys of each region, retrying until all regions succeed. Throws non-retryable errors.
 */
export async function forEachRegion(
  context: ClientContext,
  keys: readonly Key[],
  backOff: BackOff,
  step: (region: RegionService, keys: readonly Key[]) => ValueOrPromise<unknown>,
): Promise<void> {
  let left = keys;
  while (left.length > 0) {
    const failed: Key[] = [];
    let worst: RetryableError | undefined;
    await inParallel(await groupByRegion(context.router, left), PARALLEL_REGIONS, async ([region, group]) => {
      try {
        await step(region, group);
      } catch (error) {
        if (!isRetryable(error)) throw error;
        context.router.onRequestFailed(region, error);
        worst = error;
        failed.push(...group);
      }
    });
    left = failed;
    if (worst !== undefined) await backOffAfterError(worst, backOff);
  }
}

/** Runs `work` on the items, at most `width` at a time. Throws the first failure after all started calls have ended. */
export async function inParallel<T>(
  items: readonly T[],
  width: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  let next = 0;
  let failure: { readonly error: unknown } | undefined;
  const worker = async (): Promise<void> => {
    while (next < items.length && failure === undefined) {
      const item = items[next++]!;
      try {
        await work(item);
      } catch (error) {
        failure ??= { error };
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(width, items.length) }, worker));
  if (failure !== undefined) throw failure.error;
}

/**
 * Starts one task per event-loop iteration, with at most `width` in progress, until `begin` returns undefined. Throws
 * the first failure after all started tasks have ended.
 */
export async function runYielding(
  timers: Timers,
  width: number,
  begin: () => Promise<void> | undefined,
): Promise<void> {
  const underWay = new Set<Promise<void>>();
  let failure: { readonly error: unknown } | undefined;
  while (failure === undefined) {
    let piece: Promise<void> | undefined;
    try {
      piece = begin();
    } catch (error) {
      failure = { error };
    }
    if (piece === undefined) break;
    const ended: Promise<void> = piece.then(
      () => void underWay.delete(ended),
      (error: unknown) => {
        underWay.delete(ended);
        failure ??= { error };
      },
    );
    underWay.add(ended);
    if (underWay.size >= width) await Promise.race(underWay);
    await yieldNow(timers);
  }
  await Promise.all(underWay);
  if (failure !== undefined) throw failure.error;
}

/** Runs an idempotent step on the region of a key. Throws the step's last error when no retry helps or the backoff has ended. */
export async function withRegionOf<T>(
  router: RegionRouter,
  key: Key,
  backOff: BackOff,
  step: (region: RegionService) => ValueOrPromise<T>,
): Promise<T> {
  for (;;) {
    const region = await router.locate(key);
    try {
      return await step(region);
    } catch (error) {
      if (!isRetryable(error)) throw error;
      router.onRequestFailed(region, error);
      if (!(await mayTryAgain(error, backOff))) throw error;
    }
  }
}

/**
 * Returns the end of the batch that starts at `from` in the sorted writes. It includes at least one, so that a wrong
 * region returns a region error.
 */
export function endOfBatch(
  writes: readonly KeyedValue[],
  from: number,
  below: Key | undefined,
  max: { readonly keys: number; readonly bytes: number },
): number {
  const limit = Math.min(writes.length, from + max.keys);
  let end = from;
  for (let roomBytes = max.bytes; end < limit; end++) {
    const { key, value } = writes[end]!;
    roomBytes -= key.length + (value?.length ?? 0);
    if (roomBytes < 0 || (below !== undefined && key >= below)) break;
  }
  return Math.max(end, from + 1);
}
