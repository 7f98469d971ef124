/**
 * Short values that were written last, by their keys. Entries of indexes are written without being read, so the range cache
 * knows none of them; but the next change of the same row replaces them, and has to know what is there.
 */

import type { Key } from '../../base/index.ts';
import type { WriteOperation } from './kv-engine.ts';

/** Between so many and twice as many are known. */
const KEPT = 4096;
const LONGEST_BYTES = 96;

export class RecentRecords {
  #newer = new Map<Key, Uint8Array>();
  #older = new Map<Key, Uint8Array>();

  /** Undefined says nothing. */
  get(key: Key): Uint8Array | undefined {
    return this.#newer.get(key) ?? this.#older.get(key);
  }

  /** It is told of every write, or cleared. */
  written(operation: WriteOperation): void {
    const { key } = operation;
    if (operation.kind === 'delete' || operation.value.length > LONGEST_BYTES) {
      this.#newer.delete(key);
      this.#older.delete(key);
      return;
    }
    if (this.#newer.size >= KEPT) {
      this.#older = this.#newer;
      this.#newer = new Map();
    }
    this.#newer.set(key, operation.value);
  }

  clear(): void {
    if (this.#newer.size > 0) this.#newer = new Map();
    if (this.#older.size > 0) this.#older = new Map();
  }
}
