/**
 * A weak cache for values that are derived from an object and can be recomputed. An entry is dropped with its key, or
 * earlier if the heap is nearly full.
 */

const allSoftMaps: { forget(): void }[] = [];

/** Use it only for module-level constants, because a SoftMap itself is never garbage-collected. */
export class SoftMap<K extends object, V> {
  #entries = new WeakMap<K, V>();

  constructor() {
    allSoftMaps.push(this);
  }

  get(key: K): V | undefined {
    return this.#entries.get(key);
  }

  set(key: K, value: V): void {
    this.#entries.set(key, value);
  }

  forget(): void {
    this.#entries = new WeakMap();
  }
}

export function clearSoftMaps(): void {
  for (const map of allSoftMaps) map.forget();
}
