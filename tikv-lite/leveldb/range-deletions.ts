/**
 * Range deletion for LevelDB, which has none. A deletion takes effect at once, through a range tombstone that reads
 * respect (`read/range-mask.ts`). The keys under it are then deleted page by page, one range after the other, and the
 * tombstone shrinks accordingly. A key that is written after the deletion is kept.
 *
 * Tombstones exist only in memory, so a deletion is durable only once it has finished and is flushed.
 */

import { type Key, type KeyRange, reportIfBug, type Timers, type ValueOrPromise, yieldNow } from '../../base/index.ts';
import type { KeyOperation, WriteOperation } from '../kv/kv-engine.ts';
import type { PackedPage } from '../kv/packed-pairs.ts';
import { RangeMap } from '../kv/range-map.ts';
import { lastKeyOf, toKeyOperations } from '../kv/sorted-batch.ts';
import { Memtable, NO_ENTRY } from './memtable.ts';
import { RangeMask, type RangeTombstone } from './read/range-mask.ts';

export interface RangeDeletionHost {
  readonly timers: Timers;
  /** Reads a page of the stored keys, including those under a tombstone. Throws unless the engine accepts writes. */
  scanStored(range: KeyRange, limit: number): ValueOrPromise<PackedPage>;
  /** Writes the deletions at once, and resolves when LevelDB has them. */
  deleteKeys(deletions: readonly KeyOperation[]): Promise<void>;
  /** Runs `deleteKeys`, with whatever the engine does before and after a range is emptied. */
  around(range: KeyRange, deleteKeys: () => Promise<void>): Promise<void>;
  maskChanged(mask: RangeMask | undefined): void;
}

interface Deletion extends RangeTombstone {
  /** The part whose keys are not deleted yet, or undefined once there is none. */
  rest: KeyRange | undefined;
}

/** The keys that are deleted in one event-loop iteration. */
const PAGE_KEYS = 4096;

export class RangeDeletions {
  readonly #host: RangeDeletionHost;
  /** The unfinished deletions, oldest first. */
  readonly #queue: Deletion[] = [];
  /** Where deletions overlap, the newest counts. */
  readonly #tombstones = new RangeMap<Deletion>(Object.is);
  #mask: RangeMask | undefined;
  /** The end of the latest call of `finish`. It never rejects. */
  #finished: Promise<void> = Promise.resolve();

  constructor(host: RangeDeletionHost) {
    this.#host = host;
  }

  get isIdle(): boolean {
    return this.#queue.length === 0;
  }

  /** The size of the writes under tombstones, which are held until all deletions have finished. */
  get heldBytes(): number {
    return this.#mask?.laterWrites.sizeBytes ?? 0;
  }

  /** Hides the keys of the range. `finish` deletes them. */
  add(range: KeyRange): void {
    const deletion: Deletion = { firstEntry: this.#mask?.laterWrites.count ?? 0, rest: range };
    this.#queue.push(deletion);
    this.#tombstones.update(range, () => deletion);
    this.#publish();
  }

  covers(operation: WriteOperation): boolean {
    return this.#mask?.covers(operation.key, lastKeyOf(operation)) === true;
  }

  /** Must be called for every write that the engine accepts. */
  noteWrite(operations: readonly WriteOperation[]): void {
    const mask = this.#mask;
    if (mask === undefined) return;
    const covered = toKeyOperations(operations.filter((operation) => this.covers(operation)));
    mask.laterWrites.add(covered.filter((operation) => this.covers(operation)));
  }

  /** Deletes the keys of the ranges that were added so far. After a failure, the next call continues. */
  finish(): Promise<void> {
    const last = this.#queue.at(-1);
    const finished = this.#finished.then(async () => {
      while (last?.rest !== undefined) {
        const deletion = this.#queue[0]!;
        await this.#host.around(deletion.rest!, () => this.#deleteKeys(deletion));
      }
    });
    this.#finished = finished.catch(reportIfBug);
    return finished;
  }

  async #deleteKeys(deletion: Deletion): Promise<void> {
    while (deletion.rest !== undefined) {
      const { start, end } = deletion.rest;
      const { pairs, next } = await this.#host.scanStored(deletion.rest, PAGE_KEYS);
      const keys: Key[] = Array.from({ length: pairs.count }, (_, at) => pairs.key(at));
      pairs.release();
      // Keys may have been written during the scan, so the mask is read in the iteration that deletes the others.
      const hidden = keys.filter((key) => this.#mask?.find(key) === NO_ENTRY);
      await this.#host.deleteKeys(hidden.map((key) => ({ kind: 'delete', key })));
      this.#tombstones.update({ start, end: next ?? end }, (newest) => (newest === deletion ? undefined : newest));
      deletion.rest = next === undefined ? undefined : { start: next, end };
      if (next === undefined) this.#queue.shift();
      this.#publish();
      if (next !== undefined) await yieldNow(this.#host.timers);
    }
  }

  #publish(): void {
    this.#mask = this.isIdle
      ? undefined
      : new RangeMask(this.#tombstones.segments(), this.#mask?.laterWrites ?? new Memtable());
    this.#host.maskChanged(this.#mask);
  }
}
