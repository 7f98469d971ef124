/**
 * A Map and a Set that stay, of entries that come and go: locks, open transactions.
 *
 * V8 makes the table of a Map anew after a few deletions, among the old objects if the last one was there, and the table that it
 * leaves keeps its entries alive until the next full collection. So everything that ever passed through a lasting Map would be
 * copied twice and grow old. These take a new one now and then, which is young.
 *
 * Who adds entries while going through them may miss what happens from then on.
 */

/** Renewed after so many entries have come, and as many as are there. */
const RENEWAL = 64;
/** More are no passers-by. */
const MAX_COPIED = 1024;

function isDue(added: number, size: number): boolean {
  return added >= RENEWAL + size && size <= MAX_COPIED;
}

export class PassingMap<K, V> {
  #entries = new Map<K, V>();
  #added = 0;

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
    if (isDue(++this.#added, this.#entries.size)) {
      this.#entries = new Map(this.#entries);
      this.#added = 0;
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

export class PassingSet<T> {
  #members = new Set<T>();
  #added = 0;

  get size(): number {
    return this.#members.size;
  }

  add(member: T): void {
    if (isDue(++this.#added, this.#members.size)) {
      this.#members = new Set(this.#members);
      this.#added = 0;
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
