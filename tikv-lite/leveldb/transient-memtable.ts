/**
 * A memtable for keys that are expected to be deleted within seconds, such as the locks of a large transaction. If they
 * are, LevelDB sees neither the keys nor their tombstones, and has nothing to compact. A flush writes those that are left.
 *
 * A key enters only while it exists nowhere else in the engine, and all its later writes come here too. Reads therefore
 * look here first, and a tombstone here hides nothing.
 */

import type { Key } from '../../base/index.ts';
import type { KeyOperation } from '../kv/kv-engine.ts';
import type { SortedBatch } from '../kv/sorted-batch.ts';
import { Memtable, NO_ENTRY } from './memtable.ts';
import { scratchSliceOf } from './read/key-slice.ts';

export class TransientMemtable {
  readonly memtable = new Memtable();
  /** The number of keys that are not deleted. */
  liveCount = 0;
  #first: Key | undefined;
  #last = '' as Key;

  /** None of the keys may exist in the engine. */
  admit(run: SortedBatch): void {
    this.memtable.add([run]);
    this.liveCount += run.count;
    if (this.#first === undefined || run.key < this.#first) this.#first = run.key;
    if (run.lastKey > this.#last) this.#last = run.lastKey;
  }

  mayContain(first: Key, last: Key): boolean {
    return this.#first !== undefined && last >= this.#first && first <= this.#last;
  }

  /** Applies the operation if its key is here, and returns whether it is. */
  overwrite(operation: KeyOperation): boolean {
    const { memtable } = this;
    const { key, kind } = operation;
    const older = this.mayContain(key, key) ? memtable.overwrite(operation, scratchSliceOf(key)) : NO_ENTRY;
    if (older === NO_ENTRY) return false;
    this.liveCount += Number(kind === 'put') - Number(!memtable.isDeletion(older));
    return true;
  }
}
