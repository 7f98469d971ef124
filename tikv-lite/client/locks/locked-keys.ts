/** The keys that a transaction has locked, with the for_update_ts of their locks. */

import type { Key, Ts } from '../../../base/index.ts';
import { KeyRuns } from '../../kv/key-runs.ts';

export type ReadonlyLockedKeys = Pick<LockedKeys, 'size' | 'has' | 'get' | 'keys'>;

export class LockedKeys {
  readonly #single = new Map<Key, Ts>();
  #runs: KeyRuns<Ts> | undefined;
  /** No key is greater, so the keys of an ascending statement are not looked up. */
  #upperBound = '' as Key;

  get size(): number {
    return this.#single.size + (this.#runs?.size ?? 0);
  }

  has(key: Key): boolean {
    return this.get(key) !== undefined;
  }

  get(key: Key): Ts | undefined {
    return key > this.#upperBound ? undefined : (this.#runs?.get(key) ?? this.#single.get(key));
  }

  set(key: Key, forUpdateTs: Ts): void {
    if (key > this.#upperBound) this.#upperBound = key;
    else this.#runs?.delete(key);
    this.#single.set(key, forUpdateTs);
  }

  /** The caller must not change `keys` any more. */
  setAll(keys: readonly Key[], forUpdateTs: Ts): void {
    this.#runs ??= new KeyRuns();
    if (keys.some((key) => this.has(key)) || !this.#runs.add(keys, forUpdateTs))
      for (const key of keys) this.set(key, forUpdateTs);
    else if (keys.at(-1)! > this.#upperBound) this.#upperBound = keys.at(-1)!;
  }

  delete(key: Key): void {
    if (this.#runs?.delete(key) !== true) this.#single.delete(key);
  }

  keys(): IterableIterator<Key> {
    return this.#runs === undefined ? this.#single.keys() : this.#allKeys(this.#runs);
  }

  *#allKeys(runs: KeyRuns<Ts>): Generator<Key> {
    yield* this.#single.keys();
    for (const [key] of runs.entries()) yield key;
  }
}
