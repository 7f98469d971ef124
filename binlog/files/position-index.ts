/**
 * A sparse in-memory index of transaction boundaries, with about one entry per MiB written or read since startup. It
 * lets a lookup by timestamp or GTID set skip most of a large file.
 */

import { partitionPoint, type Ts } from '../../base/index.ts';
import type { GtidSet } from '../../engine/index.ts';

export interface IndexedPosition {
  readonly position: number;
  /** All transactions before the position were committed at or before this timestamp. */
  readonly ts: Ts;
  /** The GTIDs of all transactions before the position, including earlier files. */
  readonly executed: GtidSet;
}

const ENTRY_SPACING_BYTES = 1 << 20;
/** The limit for all files together. When it is exceeded, every second entry is dropped. */
const MAX_ENTRIES = 8192;

function isAtOrBefore(position: number): (place: IndexedPosition) => boolean {
  return (place) => place.position <= position;
}

export class PositionIndex {
  readonly #files = new Map<number, IndexedPosition[]>();
  #count = 0;

  /** Returns whether `position` is far enough from the previous entry to be indexed. */
  shouldIndex(file: number, position: number): boolean {
    const last = this.#files.get(file)?.at(-1);
    const before = last === undefined || last.position <= position ? last : this.findLast(file, isAtOrBefore(position));
    return position >= (before?.position ?? 0) + ENTRY_SPACING_BYTES;
  }

  add(file: number, place: IndexedPosition): void {
    const places = this.#files.get(file) ?? [];
    const before = this.findLast(file, isAtOrBefore(place.position));
    places.splice(before === undefined ? 0 : places.lastIndexOf(before) + 1, 0, place);
    this.#files.set(file, places);
    if (++this.#count > MAX_ENTRIES) this.#downsampleEntries();
  }

  /**
   * Returns the file's last entry that satisfies `isBefore`, by binary search. The predicate must also hold for all
   * earlier entries.
   */
  findLast(file: number, isBefore: (place: IndexedPosition) => boolean): IndexedPosition | undefined {
    const places = this.#files.get(file) ?? [];
    return places[partitionPoint(0, places.length, (at) => isBefore(places[at] as IndexedPosition)) - 1];
  }

  removeFile(file: number): void {
    this.#count -= this.#files.get(file)?.length ?? 0;
    this.#files.delete(file);
  }

  #downsampleEntries(): void {
    this.#count = 0;
    for (const [file, places] of this.#files) {
      const kept = places.filter((_, i) => i % 2 === 1);
      this.#files.set(file, kept);
      this.#count += kept.length;
    }
  }
}
