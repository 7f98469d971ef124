/**
 * The open block of a columnar replica, which takes new rows until it is sealed into a segment. Rows are only appended
 * and their values never change. For MVCC, each row records when it was added, as an offset from the table's base
 * timestamp.
 */

import { assert, type ColumnId } from '../../../base/index.ts';
import type { Datum, PackedRows } from '../../../engine/index.ts';
import { ensureCapacity } from './array-growth.ts';
import type { Column } from './column.ts';
import { BLOCK_ROWS } from './limits.ts';
import { summaryOf } from './part-summary.ts';
import { DeletedRowTracker } from './removals.ts';
import { KeyList, NO_ROW } from './row-keys.ts';
import type { BlockContents } from './table-view.ts';

/** The approximate memory for an entry of the key index, in addition to its characters. */
const INDEX_ENTRY_BYTES = 64;

export class OpenBlock {
  readonly columns: ReadonlyMap<ColumnId, Column>;
  readonly keys = new KeyList();
  readonly removals = new DeletedRowTracker();
  /** The insertion times. Undefined if all rows existed at the base timestamp. */
  #insertionTimes: Float64Array | undefined;
  #lastInsertionTime = 0;
  /** The newest row of each key. It is built by the first lookup, so the initial load does not pay for it. */
  readonly #newestRowByKey = new Map<string, number>();
  #indexedRows = 0;
  #contents: BlockContents | undefined;

  constructor(columns: ReadonlyMap<ColumnId, Column>) {
    this.columns = columns;
  }

  get length(): number {
    return this.keys.length;
  }

  /** The approximate memory size. */
  get bytes(): number {
    let bytes = this.keys.size + this.removals.bytes + (this.#insertionTimes?.byteLength ?? 0);
    if (this.#newestRowByKey.size > 0) bytes += this.#newestRowByKey.size * INDEX_ENTRY_BYTES + this.keys.bytes.length;
    for (const column of this.columns.values()) bytes += column.bytes;
    return bytes;
  }

  get largestColumnBytes(): number {
    let bytes = 0;
    for (const column of this.columns.values()) bytes = Math.max(bytes, column.bytes);
    return bytes;
  }

  /** `values` has an array for each column, in the block's order. Rows of the initial snapshot have no `times`. */
  append(rows: PackedRows, values: readonly (readonly Datum[])[], times?: Float64Array): void {
    const first = this.length;
    assert(first + rows.count <= BLOCK_ROWS, 'the rows fit into the block');
    assert(times === undefined || times.length === rows.count, 'each changed row has a time');
    let at = 0;
    for (const column of this.columns.values()) column.append(values[at++]!);
    this.keys.addRows(rows);
    for (const { length } of this.columns.values())
      assert(length === this.length, 'each column has one value for each key');
    this.#contents = undefined;
    if (times === undefined) return;
    this.#insertionTimes = ensureCapacity(this.#insertionTimes ?? new Float64Array(0), this.length);
    this.#insertionTimes.set(times, first);
    this.#lastInsertionTime = times.reduce((last, time) => Math.max(last, time), this.#lastInsertionTime);
  }

  /** Returns the live row with this key, or NO_ROW. */
  find(key: string): number {
    for (; this.#indexedRows < this.length; this.#indexedRows++) {
      this.#newestRowByKey.set(this.keys.keyAt(this.#indexedRows), this.#indexedRows);
    }
    const row = this.#newestRowByKey.get(key);
    return row === undefined || this.removals.has(row) ? NO_ROW : row;
  }

  /** The current rows. It is the same object until more are appended. */
  get contents(): BlockContents {
    if (this.#contents !== undefined) return this.#contents;
    const { length } = this;
    const added = this.#insertionTimes;
    const keys = new KeyList(length, this.keys.ends, this.keys.bytes);
    const parts = new Map([...this.columns].map(([id, { part }]) => [id, part]));
    const summaries = new Map([...this.columns].map(([id, { part, bytes }]) => [id, summaryOf(part, bytes)]));
    this.#contents = {
      length,
      columnIds: [...parts.keys()],
      lastAdded: this.#lastInsertionTime,
      summary: (column) => summaries.get(column),
      part: (column) => parts.get(column),
      readInsertionTimes: () => added,
      keys: () => keys,
      hasWideHandles: () => keys.hasWideHandles(),
    };
    return this.#contents;
  }
}
