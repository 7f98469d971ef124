/**
 * Tracks the largest record key in each partition of a table that was empty and has only one writing statement. Loaded
 * and copied rows are usually in primary key order, and a key above all earlier ones needs no duplicate check.
 */

import type { Key } from '../../../base/index.ts';
import { HANDLE_START } from '../../../engine/index.ts';

export class MaxKeyTracker {
  /** The largest keys by their record prefix. */
  readonly #greatest = new Map<string, Key>();

  /** Returns whether `key` is greater than all keys of its partition so far. */
  isGreater(key: Key): boolean {
    return key > (this.#greatest.get(key.slice(0, HANDLE_START)) ?? '');
  }

  /** Like `isGreater`, and records the key. */
  advanceIfGreater(key: Key): boolean {
    const prefix = key.slice(0, HANDLE_START);
    if (key <= (this.#greatest.get(prefix) ?? '')) return false;
    this.#greatest.set(prefix, key);
    return true;
  }
}
