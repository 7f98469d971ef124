/**
 * A block of a columnar replica: up to 65,536 rows, stored by column. For MVCC, each row records when it was added and
 * when it was removed, as offsets from the table's base timestamp. Rows are only appended and their values never
 * change. A deletion only sets the row's removal time.
 */

import type { ColumnId } from '../../base/index.ts';
import type { Datum } from '../../engine/index.ts';
import { ensureCapacity } from './array-growth.ts';
import type { Column, ColumnPart } from './column.ts';
import { BLOCK_ROWS } from './limits.ts';
import { type PartSummary, summaryOf } from './part-summary.ts';
import type { SavedBlock } from './saved-table.ts';

/** Later than any time. */
const NEVER = Number.POSITIVE_INFINITY;
const FIRST_ROWS = 1024;
/** The approximate memory for a row's key and its hash table slot. */
const KEY_BYTES = 20;

/** An immutable view of a block for one reader. */
export interface BlockView {
  /** Rows 0 to length − 1. */
  readonly length: number;
  /** The rows visible at the reader's timestamp, ascending; undefined if all are. */
  readonly rows: Int32Array | undefined;
  /**
   * Describes a column without any I/O. Returns undefined for a column added after these rows, which all have its
   * original default value.
   */
  summary(column: ColumnId): PartSummary | undefined;
  /**
   * Returns the values of a column, or undefined as `summary` does. It may have to read and decode them, and throws if
   * their file is damaged. The table may be much larger than memory, so the caller must not keep the parts of all blocks.
   */
  part(column: ColumnId): ColumnPart | undefined;
  /** Returns the integer handle of a row, or null if the handle is not an integer. */
  handles(place: number): Datum;
}

export class Block {
  readonly columns: ReadonlyMap<ColumnId, Column>;
  length = 0;
  /** The insertion times. Undefined if all rows existed at the base timestamp. */
  #added: Float64Array | undefined;
  #lastAdded = 0;
  /** The removal times. Undefined if no row has been removed. */
  #removed: Float64Array | undefined;
  #removedCount = 0;

  /** The identity of the block for the code that persists it. */
  readonly owner: object;
  readonly #capacity: number;

  /** `capacity`: at most BLOCK_ROWS. */
  constructor(columns: ReadonlyMap<ColumnId, Column>, capacity: number, owner?: object) {
    this.columns = columns;
    this.#capacity = capacity;
    this.owner = owner ?? this;
  }

  /** Restores a saved block. */
  static of(columns: ReadonlyMap<ColumnId, Column>, { owner, length, added, removed }: SavedBlock): Block {
    const block = new Block(columns, BLOCK_ROWS, owner);
    block.length = length;
    if (added !== undefined) {
      block.#added = added;
      for (let place = 0; place < length; place++) block.#lastAdded = Math.max(block.#lastAdded, added[place]!);
    }
    for (const [i, place] of removed.places.entries()) block.setRemoved(place, removed.times[i]!);
    return block;
  }

  save(): Omit<SavedBlock, 'keys'> {
    const places: number[] = [];
    const removed = this.#removed;
    if (removed !== undefined) {
      for (let place = 0; place < this.length; place++) if (removed[place] !== NEVER) places.push(place);
    }
    return {
      owner: this.owner,
      length: this.length,
      columns: [...this.columns].map(([id, { part }]) => ({ id, part })),
      added: this.#added,
      removed: {
        places: Int32Array.from(places),
        times: Float64Array.from(places, (place) => removed![place]!),
      },
    };
  }

  get room(): number {
    return this.#capacity - this.length;
  }

  /** The approximate memory size. */
  get bytes(): number {
    let bytes = this.length * KEY_BYTES + (this.#added?.byteLength ?? 0) + (this.#removed?.byteLength ?? 0);
    for (const column of this.columns.values()) bytes += column.bytes;
    return bytes;
  }

  get removedCount(): number {
    return this.#removedCount;
  }

  /** `values`: by column, in the order of the block's columns. */
  append(values: readonly (readonly Datum[])[], count: number): void {
    let at = 0;
    for (const column of this.columns.values()) column.append(values[at++]!);
    this.length += count;
    if (this.#added !== undefined) this.#added = ensureCapacity(this.#added, this.length);
    if (this.#removed !== undefined) this.#removed = ensureCapacity(this.#removed, this.length, NEVER);
  }

  addedAt(place: number): number {
    return this.#added === undefined ? 0 : this.#added[place]!;
  }

  removedAt(place: number): number {
    return this.#removed === undefined ? NEVER : this.#removed[place]!;
  }

  setAdded(place: number, time: number): void {
    this.#added ??= ensureCapacity(new Float64Array(FIRST_ROWS), this.length);
    this.#added[place] = time;
    this.#lastAdded = Math.max(this.#lastAdded, time);
  }

  setRemoved(place: number, time: number): void {
    this.#removed ??= ensureCapacity(new Float64Array(FIRST_ROWS).fill(NEVER), this.length, NEVER);
    if (this.#removed[place] === NEVER) this.#removedCount++;
    this.#removed[place] = time;
  }

  /** Returns the number of rows removed at or before `time`. */
  removedBy(time: number): number {
    if (this.#removed === undefined) return 0;
    let count = 0;
    for (let place = 0; place < this.length; place++) if (this.#removed[place]! <= time) count++;
    return count;
  }

  /** Returns the view at `time`. `handles` maps a row index to its handle. */
  view(time: number, handles: (place: number) => Datum): BlockView {
    const parts = new Map([...this.columns].map(([id, { part }]) => [id, part]));
    const summaries = new Map([...this.columns].map(([id, { part, bytes }]) => [id, summaryOf(part, bytes)]));
    return {
      length: this.length,
      rows: this.#rowsAt(time),
      summary: (column) => summaries.get(column),
      part: (column) => parts.get(column),
      handles,
    };
  }

  #rowsAt(time: number): Int32Array | undefined {
    const { length } = this;
    const [added, removed] = [this.#added, this.#removed];
    const areAllAdded = added === undefined || this.#lastAdded <= time;
    if (areAllAdded && removed === undefined) return undefined;
    const rows = new Int32Array(length);
    let count = 0;
    for (let place = 0; place < length; place++) {
      rows[count] = place;
      const isThere = (areAllAdded || added[place]! <= time) && (removed === undefined || removed[place]! > time);
      count += isThere ? 1 : 0;
    }
    return count === length ? undefined : rows.subarray(0, count);
  }
}
