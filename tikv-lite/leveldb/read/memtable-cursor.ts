/** A cursor over the first entries of a memtable. Writes may be added between its steps. */

import { type Memtable, NO_ENTRY, type Position } from '../memtable.ts';
import { Cursor, type PairSink, type ScanRequest } from './cursor.ts';

export class MemtableCursor extends Cursor {
  readonly #memtable: Memtable;
  readonly #visibleEntryCount: number;
  /** Entries before this one are skipped. */
  readonly #firstEntry: number;
  readonly #position: Position = { leaf: 0, slot: 0 };
  /** The number of entries when the position was found. */
  #entryCountAtSeek = 0;
  #entry = NO_ENTRY;
  /** The last leaf whose far end was compared with the range, and whether that is inside it. A write resets it. */
  #comparedLeaf = -1;
  #isLeafInRange = false;

  constructor(request: ScanRequest, age: number, memtable: Memtable, visible: number, firstEntry = 0) {
    super(request, age);
    this.#memtable = memtable;
    this.#visibleEntryCount = visible;
    this.#firstEntry = firstEntry;
  }

  load(): undefined {
    const memtable = this.#memtable;
    const position = this.#position;
    const { start, startSlice, end, endSlice, step } = this.request;
    if (step > 0) {
      memtable.seek(start, startSlice, position);
      position.slot--;
    } else if (end !== undefined && endSlice !== undefined) memtable.seek(end, endSlice, position);
    else {
      position.leaf = memtable.leaves.length - 1;
      position.slot = memtable.leaves[position.leaf]!.count;
    }
    this.#entryCountAtSeek = memtable.count;
    this.next();
    return undefined;
  }

  next(): void {
    const memtable = this.#memtable;
    if (this.#entryCountAtSeek !== memtable.count) {
      memtable.seek(memtable.keyOf(this.#entry), this, this.#position);
      this.#entryCountAtSeek = memtable.count;
      this.#comparedLeaf = -1;
    }
    for (
      let newest = this.#advancePosition();
      newest !== NO_ENTRY && (this.#isInLeafWithinRange() || this.#isInRange(newest));
      newest = this.#advancePosition()
    ) {
      this.#entry = memtable.visibleEntry(newest, this.#visibleEntryCount);
      if (this.#entry < this.#firstEntry) continue;
      this.positionAt(memtable.chunkOf(this.#entry), this.#entry);
      return;
    }
    this.state = 'end';
  }

  take(sink: PairSink): number {
    const { entryBytes } = this;
    sink.addEntries(this.#memtable.chunkOf(this.#entry), this.#entry, this.#entry + 1);
    this.next();
    return entryBytes;
  }

  /** Moves to the next key, and returns its newest entry. */
  #advancePosition(): number {
    const { leaves } = this.#memtable;
    const position = this.#position;
    const { step } = this.request;
    let leaf = leaves[position.leaf];
    position.slot += step;
    if (position.slot < 0 || position.slot >= leaf!.count) {
      position.leaf += step;
      if (position.leaf < 0 || position.leaf >= leaves.length) return NO_ENTRY;
      leaf = leaves[position.leaf];
      position.slot = step > 0 ? 0 : leaf!.count - 1;
    }
    return leaf!.entries[position.slot]!;
  }

  /** Most scans end within their first entries, so the leaf of those is not compared. */
  #isInLeafWithinRange(): boolean {
    const { leaf } = this.#position;
    if (leaf !== this.#comparedLeaf) {
      const { entries, count } = this.#memtable.leaves[leaf]!;
      this.#isLeafInRange = this.#comparedLeaf >= 0 && this.#isInRange(entries[this.request.step > 0 ? count - 1 : 0]!);
      this.#comparedLeaf = leaf;
    }
    return this.#isLeafInRange;
  }

  #isInRange(entry: number): boolean {
    const { startSlice, endSlice, step } = this.request;
    if (step < 0) return this.#memtable.compare(entry, startSlice) >= 0;
    return endSlice === undefined || this.#memtable.compare(entry, endSlice) < 0;
  }
}
