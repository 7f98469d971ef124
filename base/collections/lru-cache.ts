/** A bounded map that evicts its least recently used (LRU) entries. */

export interface LruOptions<K, V> {
  /** The cost of an entry, which must not change while it is cached. Defaults to 1. */
  weigh?(value: V): number;
  /** Called for an entry that is evicted to make room, but not for one that is deleted or replaced. */
  onEvict?(value: V, key: K): void;
}

export class LruCache<K, V extends NonNullable<unknown>> {
  /** A Map iterates in insertion order, so the least recently used entry is first. */
  readonly #entries = new Map<K, V>();
  readonly #capacity: number;
  readonly #options: LruOptions<K, V>;
  #weight = 0;
  #newestKey: K | undefined;

  /** `capacity` bounds the total weight. The newest entry always stays, even if it alone is heavier. */
  constructor(capacity: number, options: LruOptions<K, V> = {}) {
    this.#capacity = capacity;
    this.#options = options;
  }

  /** A live view, least recently used first. Reading through it does not count as a use. */
  get entries(): ReadonlyMap<K, V> {
    return this.#entries;
  }

  /** Returns the value and marks it as recently used. */
  get(key: K): V | undefined {
    const value = this.#entries.get(key);
    if (value !== undefined && key !== this.#newestKey) {
      this.#entries.delete(key);
      this.#entries.set(key, value);
      this.#newestKey = key;
    }
    return value;
  }

  set(key: K, value: V): void {
    this.delete(key);
    this.#entries.set(key, value);
    this.#newestKey = key;
    this.#weight += this.#weigh(value);
    if (this.#weight <= this.#capacity) return;
    for (const [oldestKey, oldest] of this.#entries) {
      if (this.#weight <= this.#capacity || oldestKey === key) break;
      this.delete(oldestKey);
      this.#options.onEvict?.(oldest, oldestKey);
    }
  }

  delete(key: K): void {
    const value = this.#entries.get(key);
    if (value === undefined) return;
    this.#entries.delete(key);
    this.#weight -= this.#weigh(value);
  }

  clear(): void {
    this.#entries.clear();
    this.#weight = 0;
  }

  #weigh(value: V): number {
    return this.#options.weigh?.(value) ?? 1;
  }
}
