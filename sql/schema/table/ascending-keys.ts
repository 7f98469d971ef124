/**
 * Tracks the largest record key of a table that was empty and has only one writing statement. Loaded files are usually
 * in primary key order, and a key above all earlier ones needs no duplicate check.
 */

import type { Key } from '../../../base/index.ts';

export class MaxKeyTracker {
  #greatest = '' as Key;

  /** Returns whether `key` is greater than all keys passed so far. */
  advanceIfGreater(key: Key): boolean {
    if (key <= this.#greatest) return false;
    this.#greatest = key;
    return true;
  }
}
