/**
 * Checks the real heap usage, as a last defense against running out of memory. The memory trackers only estimate usage
 * and do not know about each other. Code that is about to allocate something large or long-lived therefore also calls
 * this check.
 */

import { LruCache, type LruOptions } from '../collections/lru-cache.ts';
import { clearSoftMaps } from '../soft-map.ts';
import { MEGABYTE } from '../units.ts';
import type { Host } from './env.ts';

/** The part of the heap limit that belongs to the young generation and is not available to long-lived objects. */
export const YOUNG_GENERATION_BYTES = 48 * MEGABYTE;

/**
 * How much of the old generation must stay free. V8 aborts long before the heap is full: above 80 percent, once garbage
 * collection takes most of its time.
 */
interface FreeHeapMargin {
  readonly share: number;
  readonly mostBytes: number;
}

/**
 * Reaching the SHORT margin triggers a garbage collection. The objects that survive it must leave the FULL margin free.
 */
const LOW_HEAP_MARGIN: FreeHeapMargin = { share: 0.2, mostBytes: 256 * MEGABYTE };
const HEAP_FULL_MARGIN: FreeHeapMargin = { share: 0.3, mostBytes: 384 * MEGABYTE };
/** Operators spill at this margin, which leaves them room to finish before the FULL one is reached. */
const SPILL_MARGIN: FreeHeapMargin = { share: 0.45, mostBytes: 768 * MEGABYTE };

function reachesMargin({ share, mostBytes }: FreeHeapMargin, host: Host, moreBytes: number): boolean {
  const oldBytes = Math.max(host.heapLimitBytes - YOUNG_GENERATION_BYTES, host.heapLimitBytes / 2);
  return host.heapUsedBytes() + moreBytes > oldBytes - Math.min(mostBytes, share * oldBytes);
}

/** A cache that is dropped only if a garbage collection frees too little and a statement would otherwise fail. */
export interface HeapCache {
  /** Drops the cached data. Returns whether there was any. */
  releaseMemory(): boolean;
}

const heapCaches = new Set<WeakRef<HeapCache>>();
const cacheFinalizer = new FinalizationRegistry<WeakRef<HeapCache>>((keeper) => heapCaches.delete(keeper));

/** Registers a cache. The reference is weak, so it need not be unregistered. */
export function registerHeapCache(keeper: HeapCache): void {
  const reference = new WeakRef(keeper);
  heapCaches.add(reference);
  cacheFinalizer.register(keeper, reference);
}

/** An LRU cache that is emptied when a statement would otherwise run out of heap. */
export class HeapLruCache<K, V extends NonNullable<unknown>> extends LruCache<K, V> implements HeapCache {
  constructor(capacity: number, options?: LruOptions<K, V>) {
    super(capacity, options);
    registerHeapCache(this);
  }

  releaseMemory(): boolean {
    const hadEntries = this.entries.size > 0;
    this.clear();
    return hadEntries;
  }
}

/**
 * Returns whether the heap can take `bytes` more. If it is nearly full, this drops caches and runs a full garbage
 * collection. Otherwise it is cheap.
 */
export function hasHeapHeadroom(host: Host, bytes: number): boolean {
  if (!reachesMargin(LOW_HEAP_MARGIN, host, bytes)) return true;
  clearSoftMaps();
  host.collectGarbage?.();
  if (!reachesMargin(HEAP_FULL_MARGIN, host, bytes)) return true;
  let wasAnyKept = false;
  for (const keeper of heapCaches) if (keeper.deref()?.releaseMemory() === true) wasAnyKept = true;
  if (wasAnyKept) host.collectGarbage?.();
  return !reachesMargin(HEAP_FULL_MARGIN, host, bytes);
}

/** Returns whether operators should spill to disk, whatever the memory trackers say. */
export function isHeapTight(host: Host): boolean {
  return reachesMargin(SPILL_MARGIN, host, 0);
}

/** Clears the soft maps if the heap is nearly full. For callers that allocate little and continue in any case. */
export function relieveHeap(host: Host): void {
  if (reachesMargin(LOW_HEAP_MARGIN, host, 0)) clearSoftMaps();
}
