/**
 * A Map and a Set that reduce garbage collection work when a long-lived collection holds short-lived entries, such as
 * locks and open transactions.
 *
 * V8 reallocates the hash table of a Map after a few deletions. If the previous table was in the old generation, so is
 * the new one, and the abandoned table keeps its entries alive until the next full garbage collection. Every entry of a
 * long-lived Map would therefore be copied twice and promoted to the old generation. These classes avoid that by
 * periodically switching to a new Map or Set, which is in the young generation.
 *
 * If entries are added during an iteration, the iterator may miss all later changes.
 */

/** The collection is replaced once the number of insertions exceeds its size by this much. */
const MIN_INSERTS_BETWEEN_REBUILDS = 64;
/** A larger collection is not replaced, because its entries are not short-lived. */
const MAX_SIZE_FOR_REBUILD = 1024;

function isRebuildDue(added: number, size: number): boolean {
  return added >= MIN_INSERTS_BETWEEN_REBUILDS + size && size <= MAX_SIZE_FOR_REBUILD;
}

export class GcFriendlyMap<K, V> {
  #entries = new Map<K, V>();
  #insertsSinceRebuild = 0;

  get size(): number {
    return this.#entries.size;
  }

  has(key: K): boolean {
    return this.#entries.has(key);
  }

  get(key: K): V | undefined {
    return this.#entries.get(key);
  }

  set(key: K, value: V): void {
    if (isRebuildDue(++this.#insertsSinceRebuild, this.#entries.size)) {
      this.#entries = new Map(this.#entries);
      this.#insertsSinceRebuild = 0;
    }
    this.#entries.set(key, value);
  }

  delete(key: K): boolean {
    return this.#entries.delete(key);
  }

  clear(): void {
    this.#entries.clear();
  }

  keys(): IterableIterator<K> {
    return this.#entries.keys();
  }

  values(): IterableIterator<V> {
    return this.#entries.values();
  }

  entries(): IterableIterator<[K, V]> {
    return this.#entries.entries();
  }

  [Symbol.iterator](): IterableIterator<[K, V]> {
    return this.entries();
  }
}

export class GcFriendlySet<T> {
  #members = new Set<T>();
  #insertsSinceRebuild = 0;

  get size(): number {
    return this.#members.size;
  }

  add(member: T): void {
    if (isRebuildDue(++this.#insertsSinceRebuild, this.#members.size)) {
      this.#members = new Set(this.#members);
      this.#insertsSinceRebuild = 0;
    }
    this.#members.add(member);
  }

  delete(member: T): boolean {
    return this.#members.delete(member);
  }

  clear(): void {
    this.#members.clear();
  }

  [Symbol.iterator](): IterableIterator<T> {
    return this.#members.values();
  }
}
