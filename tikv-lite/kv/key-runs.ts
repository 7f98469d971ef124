/**
 * A map for batches of ascending keys that share a value, such as the locks of a multi-row INSERT. It keeps each batch as it
 * is, where a hash table would cost a CPU cache miss for each key that is added, looked up or removed. Lookups in key order
 * take a comparison or two.
 */

import { type Key, lowerBound } from '../../base/index.ts';
import { ABOVE_ALL_KEYS, type KeyTree, newKeyTree } from './key-tree.ts';
import { isAscending } from './sorted-keys.ts';

/** Fewer keys are cheaper to hash. */
const MIN_RUN_KEYS = 32;

interface Run<V> {
  readonly keys: readonly Key[];
  readonly value: V;
  readonly isDeleted: Uint8Array;
  liveCount: number;
}

export class KeyRuns<V> {
  size = 0;
  /** By their last keys. Their ranges do not overlap. */
  readonly #runs: KeyTree<Run<V>> = newKeyTree();
  /** The place of the last key that was found. */
  #run: Run<V> | undefined;
  #at = 0;

  /**
   * Adds keys that the caller does not change any more. Returns false, and adds none, if they are few, do not ascend, or
   * overlap the range of another batch.
   */
  add(keys: readonly Key[], value: V): boolean {
    if (keys.length < MIN_RUN_KEYS || this.overlaps(keys[0]!, keys.at(-1)!) || !isAscending(keys)) return false;
    this.#runs.set(keys.at(-1)!, { keys, value, isDeleted: new Uint8Array(keys.length), liveCount: keys.length });
    this.size += keys.length;
    return true;
  }

  /** Returns false only if there is no key from `first` to `last`. */
  overlaps(first: Key, last: Key): boolean {
    const next = this.#runs.getPairOrNextHigher(first)?.[1];
    return next !== undefined && next.keys[0]! <= last;
  }

  get(key: Key): V | undefined {
    return this.#find(key)?.value;
  }

  delete(key: Key): boolean {
    const run = this.#find(key);
    if (run === undefined) return false;
    run.isDeleted[this.#at] = 1;
    this.size--;
    if (--run.liveCount === 0) {
      this.#runs.delete(run.keys.at(-1)!);
      this.#run = undefined;
    }
    return true;
  }

  /** Yields the keys from `start` to below `end` whose value is wanted, in order. Keys may be deleted meanwhile. */
  *entries(start = '' as Key, end = ABOVE_ALL_KEYS, wants?: (value: V) => boolean): Generator<[Key, V], undefined> {
    for (let pair = this.#runs.getPairOrNextHigher(start); pair; pair = this.#runs.nextHigherPair(pair[0])) {
      const { keys, value, isDeleted } = pair[1];
      if (keys[0]! >= end) return;
      if (wants?.(value) === false) continue;
      for (let at = lowerBound(keys, start); at < keys.length && keys[at]! < end; at++)
        if (isDeleted[at] === 0) yield [keys[at]!, value];
    }
  }

  #find(key: Key): Run<V> | undefined {
    if (this.size === 0) return undefined;
    let run = this.#run;
    if (run !== undefined && this.#at + 1 < run.keys.length && run.keys[this.#at + 1] === key) this.#at++;
    else if (run === undefined || run.keys[this.#at] !== key) {
      run = this.#runs.getPairOrNextHigher(key)?.[1];
      if (run === undefined || key < run.keys[0]!) return undefined;
      const at = lowerBound(run.keys, key);
      if (run.keys[at] !== key) return undefined;
      this.#run = run;
      this.#at = at;
    }
    return run.isDeleted[this.#at] === 0 ? run : undefined;
  }
}
