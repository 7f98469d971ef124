/**
 * Up to 65,536 rows as columns, and from when to when each of them is there. Times are numbers: timestamps less that of the
 * table's beginning. Rows are added at the end and never change; what becomes of a row is written beside it.
 */

import type { ColumnId } from '../../base/index.ts';
import type { Datum } from '../../engine/index.ts';
import { roomFor } from './array-growth.ts';
import type { Column, ColumnPart } from './column.ts';
import { BLOCK_ROWS } from './limits.ts';
import type { SavedBlock } from './saved-table.ts';

/** Later than any time. */
const NEVER = Number.POSITIVE_INFINITY;
const FIRST_ROWS = 1024;
/** Of a row's key, and where it is found. */
const KEY_BYTES = 20;

/** What a reader sees of a block; it stays as it is. */
export interface BlockView {
  /** Rows 0 to length − 1. */
  readonly length: number;
  /** Those that are there at the reader's time, ascending; undefined: all. */
  readonly rows: Int32Array | undefined;
  /** Undefined for a column that is younger than the rows: all have its origin default. */
  part(column: ColumnId): ColumnPart | undefined;
  /** The integer by which the row is stored; null where that is none. */
  handles(place: number): Datum;
}

export class Block {
  readonly columns: ReadonlyMap<ColumnId, Column>;
  length = 0;
  /** Absent: all rows were there at the beginning. */
  #added: Float64Array | undefined;
  #lastAdded = 0;
  /** Absent: all rows are still there. */
  #removed: Float64Array | undefined;
  #removedCount = 0;

  /** Names it to those who write it down. */
  readonly owner: object;
  readonly #capacity: number;

  /** `capacity`: at most BLOCK_ROWS. */
  constructor(columns: ReadonlyMap<ColumnId, Column>, capacity: number, owner?: object) {
    this.columns = columns;
    this.#capacity = capacity;
    this.owner = owner ?? this;
  }

  /** As it was written down. */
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

  /** Roughly. */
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
    if (this.#added !== undefined) this.#added = roomFor(this.#added, this.length);
    if (this.#removed !== undefined) this.#removed = roomFor(this.#removed, this.length, NEVER);
  }

  addedAt(place: number): number {
    return this.#added === undefined ? 0 : this.#added[place]!;
  }

  removedAt(place: number): number {
    return this.#removed === undefined ? NEVER : this.#removed[place]!;
  }

  setAdded(place: number, time: number): void {
    this.#added ??= roomFor(new Float64Array(FIRST_ROWS), this.length);
    this.#added[place] = time;
    this.#lastAdded = Math.max(this.#lastAdded, time);
  }

  setRemoved(place: number, time: number): void {
    this.#removed ??= roomFor(new Float64Array(FIRST_ROWS).fill(NEVER), this.length, NEVER);
    if (this.#removed[place] === NEVER) this.#removedCount++;
    this.#removed[place] = time;
  }

  /** How many rows had been removed by then. */
  removedBy(time: number): number {
    if (this.#removed === undefined) return 0;
    let count = 0;
    for (let place = 0; place < this.length; place++) if (this.#removed[place]! <= time) count++;
    return count;
  }

  /** `handles`: of its rows, by place. */
  view(time: number, handles: (place: number) => Datum): BlockView {
    const parts = new Map([...this.columns].map(([id, { part }]) => [id, part]));
    return { length: this.length, rows: this.#rowsAt(time), part: (column) => parts.get(column), handles };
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
