/**
 * One thread's share of a table. It is an ordinary view in which only that thread's rows are visible, so operators
 * need not know about threads, and may read their input more than once.
 */

import type { ColumnId } from '../../../base/index.ts';
import type { FieldType } from '../../../engine/index.ts';
import { type BlockView, type ColumnPart, NO_TEXT, type TableView } from '../../../tikv-lite/index.ts';
import type { PhysicalScan } from '../../plan/physical-plan.ts';
import { TextHasher, textOrderOf } from '../compute/text/text-order.ts';
import { TextRun } from '../compute/text/text-places.ts';

/** One of the `count` threads that run a fragment. */
export interface Share {
  readonly index: number;
  readonly count: number;
}

const NO_ROWS = new Int32Array(0);

function withRows(block: BlockView, rows: () => Int32Array | undefined): BlockView {
  return {
    length: block.length,
    get rows(): Int32Array | undefined {
      return rows();
    },
    summary: (column) => block.summary(column),
    part: (column) => block.part(column),
    handles: (place) => block.handles(place),
    hasWideHandles: () => block.hasWideHandles?.() === true,
  };
}

/**
 * A block belongs to the thread that asks for its rows first. `owners` is shared memory, with the owner's index plus 1
 * for each block. A thread starts with the blocks that it had in earlier queries, which are in its cache, and then
 * takes over those that the others have not reached.
 */
export function morselView(view: TableView, owners: Int32Array, { index, count }: Share): TableView {
  const blocks = view.blocks.map((block, number) =>
    withRows(block, () => {
      const owner = Atomics.compareExchange(owners, number, 0, index + 1);
      return owner === 0 || owner === index + 1 ? block.rows : NO_ROWS;
    }),
  );
  const usual = blocks.filter((_, number) => number % count === index);
  const others = blocks.filter((_, number) => number % count !== index).reverse();
  return { ...view, blocks: [...usual, ...others] };
}

/** Returns an upper bound of the distinct values in a scan's column, or 0 if `hashedView` cannot split by it. */
export function valuesIn({ table, offsets }: PhysicalScan, at: number, { blocks }: TableView): number {
  const column = table.columns[offsets[at]!];
  // Different TIMESTAMP values can be equal in the session's time zone.
  if (column === undefined || column.type.name === 'timestamp') return 0;
  if (!['int', 'decimal', 'datetime', 'string'].includes(column.type.class)) return 0;
  let [least, greatest, rows] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 0];
  for (const block of blocks) {
    const summary = block.summary(column.id);
    if (summary === undefined || summary.kind === 'values') return 0;
    rows += block.length;
    if (summary.kind === 'numbers' || summary.kind === 'wide') {
      least = Math.min(least, summary.least);
      greatest = Math.max(greatest, summary.greatest);
    } else {
      least = 1;
      greatest = Math.max(greatest, summary.kind === 'codes' ? summary.dictionary.texts.length : rows);
    }
  }
  return Math.max(0, Math.min(rows, greatest - least + 1));
}

/** A row belongs to the thread that its value hashes to. Equal integers of different columns have the same thread. */
export function hashedView(
  view: TableView,
  { table, offsets, columns }: PhysicalScan,
  at: number,
  share: Share,
): TableView {
  const selector = new HashSelector(table.columns[offsets[at]!]!.id, columns[at]!.type, share);
  return { ...view, blocks: view.blocks.map((block) => withRows(block, () => selector.rowsOf(block))) };
}

/** Returns 1 if the key belongs to the share, and otherwise 0. Only the low 32 bits of the key matter. */
function owns(key: number, index: number, count: number): number {
  return +(Math.imul(Math.imul(key, 0x9e3779b1) >>> 16, count) >>> 16 === index);
}

function selectKeys(keys: Int32Array, length: number, { index, count }: Share, chosen: Int32Array): number {
  let found = 0;
  for (let row = 0; row < length; row++) {
    chosen[found] = row;
    found += owns(keys[row]!, index, count);
  }
  return found;
}

class HashSelector {
  readonly #column: ColumnId;
  readonly #hasher: TextHasher | undefined;
  readonly #share: Share;
  #keys = NO_ROWS;
  /** The hashes of the last dictionary's entries, after that of NULL. */
  #hashes: { readonly entries: object; readonly values: Int32Array } | undefined;
  #last: { readonly block: BlockView; readonly rows: Int32Array } | undefined;

  constructor(column: ColumnId, type: FieldType, share: Share) {
    this.#column = column;
    this.#hasher = type.class === 'string' ? new TextHasher(textOrderOf(type)) : undefined;
    this.#share = share;
  }

  rowsOf(block: BlockView): Int32Array {
    if (this.#last?.block !== block) this.#last = { block, rows: this.#select(block) };
    return this.#last.rows;
  }

  #select(block: BlockView): Int32Array {
    const { length, rows: visible } = block;
    const keys = this.#keysOf(block.part(this.#column)!, length);
    const chosen = new Int32Array(length);
    if (visible === undefined) return chosen.subarray(0, selectKeys(keys, length, this.#share, chosen));
    const { index, count } = this.#share;
    let found = 0;
    for (let at = 0; at < visible.length; at++) {
      chosen[found] = visible[at]!;
      found += owns(keys[visible[at]!]!, index, count);
    }
    return chosen.subarray(0, found);
  }

  /** Returns 32 bits for each row that are the same for equal values, and 0 for NULL. */
  #keysOf(part: ColumnPart, length: number): Int32Array {
    if (part.kind === 'values') throw new Error('a column of plain values cannot be split by a hash');
    if (this.#keys.length < length) this.#keys = new Int32Array(length);
    const keys = this.#keys;
    if (part.kind === 'numbers' || part.kind === 'wide') {
      const { nulls } = part;
      keys.set((part.kind === 'wide' ? part.limbs : part.values).subarray(0, length));
      if (nulls !== undefined) for (let row = 0; row < length; row++) if (nulls[row] === 1) keys[row] = 0;
      return keys;
    }
    const entries = part.kind === 'codes' ? part.dictionary.entries : part;
    if (this.#hashes?.entries !== entries) {
      const run = new TextRun(0, entries, true);
      const values = new Int32Array(entries.count - NO_TEXT);
      for (let entry = 0; entry < entries.count; entry++) values[entry - NO_TEXT] = this.#hasher!.hash(run, entry);
      this.#hashes = { entries, values };
    }
    const { values } = this.#hashes;
    const { codes } = part;
    for (let row = 0; row < length; row++) keys[row] = values[codes[row]! - NO_TEXT]!;
    return keys;
  }
}
