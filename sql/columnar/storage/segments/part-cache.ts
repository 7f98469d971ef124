/**
 * The cache of decoded parts, key pages and lists of visible rows. Each thread has one, and all draw on one budget.
 *
 * Eviction is LRU with admission by reuse distance, as in LIRS: when the cache is full, a value enters only if its
 * previous use is more recent than the last use of the value that it would evict. A scan that is larger than the cache
 * therefore evicts nothing, and hits on the share that fits when it is repeated.
 */

const KILOBYTE = 1024;
/** The maximum number of caches that share a budget. */
export const MAX_CACHES_PER_BUDGET = 257;
/** The approximate size of the objects around a cached value. */
const ENTRY_OVERHEAD_BYTES = 400;

/** A memory limit, and counters that are shared between threads. It can be posted to a thread. */
export interface CacheBudget {
  readonly limitBytes: number;
  /** The limit of each cache alone, for tests. */
  readonly cacheBytes: number;
  /** Two counters for each cache: the kilobytes that it has cached, and those that its thread cannot evict. */
  readonly kilobytes: Int32Array;
}

export function cacheBudget(limitBytes: number, cacheBytes = limitBytes): CacheBudget {
  return { limitBytes, cacheBytes, kilobytes: new Int32Array(sharedMemory(8 * MAX_CACHES_PER_BUDGET)) };
}

/** Returns memory that is not copied when it is posted to a thread, where the runtime has that. */
export function sharedMemory(bytes: number): ArrayBufferLike {
  return typeof SharedArrayBuffer === 'undefined' ? new ArrayBuffer(bytes) : new SharedArrayBuffer(bytes);
}

/** Returns the share of a thread that has ended to the budget. */
export function releaseCache({ kilobytes }: CacheBudget, index: number): void {
  Atomics.store(kilobytes, 2 * index, 0);
  Atomics.store(kilobytes, 2 * index + 1, 0);
}

/** The entry for one value, which remembers its last use after the value is evicted. */
export class CacheSlot<T> {
  value: T | undefined;
  bytes = 0;
  lastUse = 0;
  /** The neighbors in the order of use. A slot that is not cached is its own neighbor. */
  older: CacheSlot<unknown> = this;
  newer: CacheSlot<unknown> = this;
}

function unlink(slot: CacheSlot<unknown>): void {
  slot.older.newer = slot.newer;
  slot.newer.older = slot.older;
  slot.older = slot;
  slot.newer = slot;
}

export class DecodedChunkCache {
  readonly budget: CacheBudget;
  readonly #indexInBudget: number;
  /** Closes the ring of cached slots, between the most and the least recently used one. */
  readonly #lruSentinel = new CacheSlot<unknown>();
  #accessCounter = 0;
  #bytes = 0;

  /** `index` is below MAX_CACHES_PER_BUDGET, and differs among the caches of a budget. The replicas' owner has 0. */
  constructor(budget: CacheBudget, index = 0) {
    this.budget = budget;
    this.#indexInBudget = index;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get<T>(slot: CacheSlot<T>): T | undefined {
    if (slot.value !== undefined && slot.lastUse !== this.#accessCounter) {
      unlink(slot);
      this.#append(slot);
      slot.lastUse = ++this.#accessCounter;
    }
    return slot.value;
  }

  #append(slot: CacheSlot<unknown>): void {
    slot.older = this.#lruSentinel.older;
    slot.newer = this.#lruSentinel;
    slot.older.newer = slot;
    this.#lruSentinel.older = slot;
  }

  /** Offers a value after a miss, and returns it. */
  offer<T>(slot: CacheSlot<T>, value: T, valueBytes: number): T {
    this.drop(slot);
    const previousUse = slot.lastUse;
    slot.lastUse = ++this.#accessCounter;
    const bytes = Math.ceil(valueBytes) + ENTRY_OVERHEAD_BYTES;
    const room = this.trim();
    if (bytes > room) return value;
    while (this.#bytes + bytes > room) {
      const victim = this.#lruSentinel.newer;
      if (victim.lastUse > previousUse) return value;
      this.drop(victim);
    }
    slot.value = value;
    slot.bytes = bytes;
    this.#append(slot);
    this.#addUsedBytes(bytes);
    return value;
  }

  drop(slot: CacheSlot<unknown>): void {
    if (slot.newer === slot) return;
    unlink(slot);
    slot.value = undefined;
    this.#addUsedBytes(-slot.bytes);
  }

  /** Reports the memory that this thread holds outside the cache, and evicts to make room for it. */
  setNonCacheBytes(bytes: number): void {
    Atomics.store(this.budget.kilobytes, 2 * this.#indexInBudget + 1, Math.ceil(bytes / KILOBYTE));
    this.trim();
  }

  /**
   * Evicts while the budget is exceeded and this cache holds more than its fair share. Returns the size that it may
   * have. A thread that stays idle must call this from time to time, so that the others can grow.
   */
  trim(): number {
    const room = this.#capacityBytes();
    while (this.#bytes > room) this.drop(this.#lruSentinel.newer);
    return room;
  }

  /** The counters are read without synchronization, because a stale value only delays an eviction. */
  #capacityBytes(): number {
    const { limitBytes, cacheBytes, kilobytes } = this.budget;
    let resident = 0;
    let others = 0;
    let caches = 1;
    for (let index = 0; index < MAX_CACHES_PER_BUDGET; index++) {
      resident += kilobytes[2 * index + 1]!;
      if (index === this.#indexInBudget || kilobytes[2 * index] === 0) continue;
      others += kilobytes[2 * index]!;
      caches++;
    }
    const free = limitBytes - resident * KILOBYTE;
    return Math.min(cacheBytes, Math.max(0, free / caches, free - others * KILOBYTE));
  }

  #addUsedBytes(bytes: number): void {
    this.#bytes += bytes;
    Atomics.store(this.budget.kilobytes, 2 * this.#indexInBudget, Math.ceil(this.#bytes / KILOBYTE));
  }
}
