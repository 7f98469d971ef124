/**
 * A map of very many keys. One `Map` of half a million takes a tenth of a second whenever it grows or tidies up, in which nobody
 * is answered. So there are several, of different sizes: they reach their limits one after the other.
 */

import type { Key } from '../../base/index.ts';

const MAPS = 32;
const SLOTS = 1024;
/** The last map has twice as many slots as the first. */
const MAP_OF_SLOT = Uint8Array.from({ length: SLOTS }, (_, slot) => MAPS * Math.log2(1 + slot / SLOTS));

export class KeyMap<Value> {
  readonly #maps = Array.from({ length: MAPS }, () => new Map<Key, Value>());

  /** Keys differ near their ends, where texts may have some bytes of padding. */
  #mapOf(key: Key): Map<Key, Value> {
    const end = key.length;
    const mixed =
      end < 10
        ? 0
        : key.charCodeAt(end - 1) * 61 +
          key.charCodeAt(end - 2) * 139 +
          key.charCodeAt(end - 6) * 331 +
          key.charCodeAt(end - 10) * 673;
    return this.#maps[MAP_OF_SLOT[mixed & (SLOTS - 1)]!]!;
  }

  get(key: Key): Value | undefined {
    return this.#mapOf(key).get(key);
  }

  has(key: Key): boolean {
    return this.#mapOf(key).has(key);
  }

  set(key: Key, value: Value): void {
    this.#mapOf(key).set(key, value);
  }

  delete(key: Key): void {
    this.#mapOf(key).delete(key);
  }
}
