/**
 * The record keys of a table that one statement alone writes, and knows from its first row on. Files mostly come in the order
 * of the primary key: a row above all others has nobody in its way, and needs no look to find that out.
 */

import type { Key } from '../../base/index.ts';

export class AscendingKeys {
  #greatest = '' as Key;

  /** Whether `key` is above all that were asked about. */
  isAbove(key: Key): boolean {
    if (key <= this.#greatest) return false;
    this.#greatest = key;
    return true;
  }
}
