/** What was derived from an object and can be derived again: it goes with the object, or earlier when the heap gets full. */

const all: { forget(): void }[] = [];

/** For constants of modules: the maps themselves stay as long as the process. */
export class SoftMap<K extends object, V> {
  #entries = new WeakMap<K, V>();

  constructor() {
    all.push(this);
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

export function forgetSoftMaps(): void {
  for (const map of all) map.forget();
}
