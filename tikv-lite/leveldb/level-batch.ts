/**
 * Builds one LevelDB write batch from pending writes. A chained batch costs a third less than an array of operations,
 * which abstract-level clones one by one.
 */

import type { ClassicLevel } from 'classic-level';
import { bufferOver, type Key, scratchKeyBytes, type Timers, yieldNow } from '../../base/index.ts';
import { PLACES } from '../kv/entries.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { TOMBSTONE } from '../kv/merge-scan.ts';
import type { SortedBatch } from '../kv/sorted-batch.ts';
import { copyAsWords } from '../kv/word-copy.ts';
import { pendingValue } from './ascending-writes.ts';
import type { Deletions } from './deleted-ranges.ts';
import type { PendingWrites } from './pending-writes.ts';

/**
 * `put` and `del` spend a third of their time on options and encodings before they call `_put` and `_del`. These do not
 * increment `length`, and a batch of length 0 is not written.
 */
type ChainedBatch = ReturnType<ClassicLevel<Buffer, Uint8Array>['batch']> & {
  _put(key: Buffer, value: Uint8Array): void;
  _del(key: Buffer): void;
};

/** The amount added between two yields, about two milliseconds of work. Each operation also counts a fixed overhead. */
const BYTES_PER_SLICE = 256 << 10;
const BYTES_PER_OPERATION = 200;

/**
 * LevelDB copies keys and values immediately, so short ones are passed through a scratch buffer with one preallocated
 * view per length.
 */
const SHOWN_BYTES = 64;
const shown = new Int32Array((2 * SHOWN_BYTES) / 4);
const shownKeys = viewsAt(0);
const shownValues = viewsAt(SHOWN_BYTES);

function viewsAt(start: number): readonly Buffer[] {
  return Array.from({ length: SHOWN_BYTES + 1 }, (_, length) => bufferOver(shown.buffer, start, length));
}

export class LevelBatch {
  readonly #batch: ChainedBatch;
  readonly #deletions: Deletions;
  #isEmpty = true;
  /** The budget left in the current slice. */
  #roomBytes = BYTES_PER_SLICE;

  constructor(database: ClassicLevel<Buffer, Buffer>, deletions: Deletions) {
    this.#batch = database.batch() as unknown as ChainedBatch;
    this.#deletions = deletions;
  }

  async write({ rising, scattered }: PendingWrites, sync: boolean, timers: Timers): Promise<void> {
    for (let at = this.#addRising(rising, 0); at < rising.length; at = this.#addRising(rising, at))
      await this.#endSlice(timers);
    for (const rest = scattered.entries(); !this.#addScattered(rest); ) await this.#endSlice(timers);
    return this.#batch.write({ sync });
  }

  #endSlice(timers: Timers): Promise<void> {
    this.#roomBytes = BYTES_PER_SLICE;
    return yieldNow(timers);
  }

  /** Returns the index reached in this slice. */
  #addRising(operations: readonly WriteOperation[], from: number): number {
    let at = from;
    for (; at < operations.length && this.#roomBytes > 0; at++) {
      const operation = operations[at]!;
      if (operation.kind === 'run') this.#addRun(operation);
      else this.#add(operation.key, pendingValue(operation));
    }
    return at;
  }

  /** Returns whether all entries were added in this slice. */
  #addScattered(rest: MapIterator<[Key, Uint8Array]>): boolean {
    for (const entry of rest) {
      this.#add(entry[0], entry[1]);
      if (this.#roomBytes <= 0) return false;
    }
    return true;
  }

  #addRun(run: SortedBatch): void {
    this.#add(run.key, run.valueAt(0));
    putOthers(this.#batch, run);
    this.#roomBytes -= run.sizeBytes + (BYTES_PER_OPERATION >> 1) * run.count;
  }

  #add(key: Key, value: Uint8Array): void {
    const bytes = scratchKeyBytes(key);
    if (value === TOMBSTONE) {
      if (this.#isEmpty) this.#batch.del(bytes);
      else this.#batch._del(bytes);
      this.#deletions.note(key);
    } else if (this.#isEmpty) this.#batch.put(bytes, value);
    else this.#batch._put(bytes, value);
    this.#isEmpty = false;
    this.#roomBytes -= BYTES_PER_OPERATION + key.length + value.length;
  }
}

/** Adds all pairs except the first. */
function putOthers(batch: ChainedBatch, run: SortedBatch): void {
  const { places } = run;
  for (let at = PLACES; at < places.length; at += PLACES) {
    const key = show(run, places[at]!, places[at + 1]!, shownKeys, 0);
    batch._put(key, show(run, places[at + 2]!, places[at + 3]!, shownValues, SHOWN_BYTES / 4));
  }
}

function show(run: SortedBatch, start: number, end: number, views: readonly Buffer[], word: number): Buffer {
  if (end - start > SHOWN_BYTES) return run.part(start, end);
  copyAsWords(run.view, start, end, shown, word);
  return views[end - start]!;
}
