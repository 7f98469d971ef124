/** Passes a queued batch to LevelDB, in slices between which the event loop runs. */

import { bufferOver, partOf, type Timers, yieldNow } from '../../base/index.ts';
import { ENTRY_OFFSETS, type PackedEntries } from '../kv/entries.ts';
import { copyAsWords } from '../kv/word-copy.ts';
import type { DeletionTracker } from './deleted-ranges.ts';
import type { Database, DatabaseBatch } from './level-io.ts';
import type { QueuedBatch } from './write-queue.ts';

/** The amount added between two yields, about two milliseconds of work. Each operation also counts a fixed overhead. */
const BYTES_PER_YIELD = 256 << 10;
const BYTES_PER_OPERATION = 150;

/**
 * LevelDB copies keys and values immediately, so short ones are passed through a scratch buffer with one preallocated
 * view per length.
 */
const SCRATCH_BYTES = 64;
const scratchWords = new Int32Array((2 * SCRATCH_BYTES) / 4);
const scratchKeys = scratchViewsAt(0);
const scratchValues = scratchViewsAt(SCRATCH_BYTES);

function scratchViewsAt(start: number): readonly Buffer[] {
  return Array.from({ length: SCRATCH_BYTES + 1 }, (_, length) => bufferOver(scratchWords.buffer, start, length));
}

export class LevelBatch {
  readonly #batch: DatabaseBatch;
  readonly #deletions: DeletionTracker;

  constructor(database: Database, deletions: DeletionTracker) {
    this.#batch = database.newBatch();
    this.#deletions = deletions;
  }

  async write(queued: QueuedBatch, timers: Timers): Promise<void> {
    for (let entry = this.#addSlice(queued, queued.from); entry < queued.to; entry = this.#addSlice(queued, entry))
      await yieldNow(timers);
    return this.#batch.write({ sync: queued.sync });
  }

  /** Adds the last write of each key, and returns the entry at which the next slice begins. */
  #addSlice({ memtable, to, isTransient }: QueuedBatch, from: number): number {
    let entry = from;
    for (let bytes = 0; entry < to && bytes < BYTES_PER_YIELD; entry++) {
      if (memtable.isSuperseded(entry, isTransient ? memtable.count : to)) continue;
      if (isTransient && memtable.isDeletion(entry)) continue;
      const chunk = memtable.chunkOf(entry);
      const { places } = chunk;
      const at = ENTRY_OFFSETS * entry;
      const key = bufferViewOf(chunk, places[at]!, places[at + 1]!, scratchKeys, 0);
      if (places[at + 2]! >= 0)
        this.#batch.put(key, bufferViewOf(chunk, places[at + 2]!, places[at + 3]!, scratchValues, SCRATCH_BYTES / 4));
      else {
        this.#batch.delete(key);
        this.#deletions.note(memtable.keyOf(entry));
      }
      bytes += BYTES_PER_OPERATION + places[at + 3]! - places[at]!;
    }
    return entry;
  }
}

function bufferViewOf(
  { bytes, view }: PackedEntries,
  start: number,
  end: number,
  views: readonly Buffer[],
  word: number,
): Buffer {
  if (end - start > SCRATCH_BYTES) return partOf(bytes, start, end);
  copyAsWords(view, start, end, scratchWords, word);
  return views[end - start]!;
}
