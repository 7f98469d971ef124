/**
 * One thread's share of a table. It is an ordinary view in which only that thread's rows are visible, so operators
 * need not know about threads, and may read their input more than once.
 */

import type { ColumnId } from '../../../base/index.ts';
import type { FieldType } from '../../../engine/index.ts';
import type { PhysicalScan } from '../../planning/plan/physical-plan.ts';
import { TextHasher, textOrderOf } from '../compute/text/text-order.ts';
import { StringChunk } from '../compute/text/text-pool.ts';
import { type ColumnChunk, NO_TEXT, type NumericChunk } from '../storage/column.ts';
import type { NumbersSummary } from '../storage/part-summary.ts';
import type { BlockRowFilter, BlockView, TableView } from '../storage/table-view.ts';

/** One of the `count` threads that run a fragment. */
export interface ThreadShare {
  readonly index: number;
  readonly count: number;
}

const NO_ROWS = new Int32Array(0);

function withRows(block: BlockView, rows: () => Int32Array | undefined, rowTest?: BlockRowFilter): BlockView {
  return {
    ...{ length: block.length, ...(rowTest && { rowTest }) },
    get rows(): Int32Array | undefined {
      return rows();
    },
    summary: (column) => block.summary(column),
    part: (column) => block.part(column),
    handles: (row) => block.handles(row),
    hasWideHandles: () => block.hasWideHandles?.() === true,
  };
}

/**
 * A block belongs to the thread that asks for its rows first. `owners` is shared memory, with the owner's index plus 1
 * for each block. A thread starts with the blocks that it had in earlier queries, which are in its cache, and then
 * takes over those that the others have not reached.
 */
export function morselView(view: TableView, owners: Int32Array, { index, count }: ThreadShare): TableView {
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

/** Returns the id of a scan's output column, which must not be the hidden row id. */
export function columnIdAt({ table, offsets }: PhysicalScan, at: number): ColumnId {
  return table.columns[offsets[at]!]!.id;
}

/** Returns an upper bound of the distinct values in a scan's column, or 0 if `hashedView` cannot split by it. */
export function maxDistinctValues({ table, offsets }: PhysicalScan, at: number, { blocks }: TableView): number {
  const column = table.columns[offsets[at]!];
  // A TIMESTAMP is stored in UTC, so its numbers differ from those of an equal DATETIME.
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
      greatest = Math.max(greatest, summary.kind === 'codes' ? summary.dictionary.count : rows);
    }
  }
  return Math.max(0, Math.min(rows, greatest - least + 1));
}

function filteredBlock(block: BlockView, passing: BlockRowFilter['passing']): BlockView {
  return withRows(block, () => passing(0, block.length, block.rows).slice(), { candidates: () => block.rows, passing });
}

/** A row belongs to the thread that its value hashes to. Equal integers of different columns have the same thread. */
export function hashedView(view: TableView, column: ColumnId, type: FieldType, share: ThreadShare): TableView {
  const selector = new HashPartitionSelector(column, type, share);
  return {
    ...view,
    blocks: view.blocks.map((block) => filteredBlock(block, (...rows) => selector.select(block, ...rows))),
  };
}

/** Ranges of numbers with equal widths, which the threads own in turn. */
export interface RangePartitions {
  readonly first: number;
  readonly width: number;
}

/** More stripes balance the threads better, but every thread reads the blocks in which a stripe ends. */
const RANGES_PER_THREAD = 4;
/** A column is clustered if the ranges of its blocks cover the range of the whole column at most this many times. */
const MAX_OVERLAP = 2;

/** Returns stripes for a column whose values follow the order of the rows, as those of a primary key do. */
export function rangePartitionsOf(
  { blocks }: TableView,
  column: ColumnId,
  threads: number,
): RangePartitions | undefined {
  let [first, last, covered] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 0];
  for (const block of blocks) {
    const summary = block.summary(column);
    if (summary?.kind !== 'numbers') return undefined;
    first = Math.min(first, summary.least);
    last = Math.max(last, summary.greatest);
    covered += Math.max(0, summary.greatest - summary.least);
  }
  const stripes = threads * RANGES_PER_THREAD;
  const isClustered = blocks.length >= 2 * stripes && last > first && covered <= (last - first) * MAX_OVERLAP;
  return isClustered ? { first, width: Math.ceil((last - first + 1) / stripes) } : undefined;
}

/**
 * A row belongs to the thread that owns the stripe of its value, and NULL to the first thread. The zone map decides most
 * blocks of a clustered column. All blocks must store the column as numbers.
 */
export function stripedView(
  view: TableView,
  column: ColumnId,
  { first, width }: RangePartitions,
  share: ThreadShare,
): TableView {
  const { index, count } = share;
  const stripeOf = (number: number): number => Math.floor((number - first) / width);
  const isOwn = (stripe: number): boolean => ((stripe % count) + count) % count === index;
  let chosen = NO_ROWS;
  const blocks = view.blocks.map((block) => {
    const { least, greatest, hasNulls } = block.summary(column) as NumbersSummary;
    if (!hasNulls && stripeOf(least) === stripeOf(greatest)) {
      return isOwn(stripeOf(least)) ? block : withRows(block, () => NO_ROWS);
    }
    return filteredBlock(block, (from, to, selection) => {
      const { values, nulls } = block.part(column) as NumericChunk;
      if (chosen.length < block.length) chosen = new Int32Array(block.length);
      let found = 0;
      for (let at = 0, length = selection?.length ?? to - from, last = Number.NaN, owned = 0; at < length; at++) {
        const row = selection === undefined ? from + at : selection[at]!;
        const stripe = nulls?.[row] === 1 ? 0 : stripeOf(values[row]!);
        if (stripe !== last) owned = +isOwn(stripe);
        last = stripe;
        chosen[found] = row;
        found += owned;
      }
      return chosen.subarray(0, found);
    });
  });
  return { ...view, blocks };
}

/** Returns 1 if the key belongs to the share, and otherwise 0. Only the low 32 bits of the key matter. */
function threadOwnsKey(key: number, index: number, count: number): number {
  return +(Math.imul(Math.imul(key, 0x9e3779b1) >>> 16, count) >>> 16 === index);
}

function selectRowsForThread(
  keys: Int32Array,
  from: number,
  to: number,
  { index, count }: ThreadShare,
  chosen: Int32Array,
): number {
  let found = 0;
  for (let row = from; row < to; row++) {
    chosen[found] = row;
    found = (found + threadOwnsKey(keys[row]!, index, count)) | 0;
  }
  return found;
}

function refineSelectionForThread(
  keys: Int32Array,
  selection: Int32Array,
  { index, count }: ThreadShare,
  chosen: Int32Array,
): number {
  let found = 0;
  for (let at = 0; at < selection.length; at++) {
    chosen[found] = selection[at]!;
    found = (found + threadOwnsKey(keys[selection[at]!]!, index, count)) | 0;
  }
  return found;
}

class HashPartitionSelector {
  readonly #column: ColumnId;
  readonly #hasher: TextHasher | undefined;
  readonly #threadPartition: ThreadShare;
  #keys = NO_ROWS;
  #selectedRows = NO_ROWS;
  /** The hashes of the last dictionary's entries, after that of NULL. */
  #hashes: { readonly entries: object; readonly values: Int32Array } | undefined;
  #lastBlockKeys: { readonly block: BlockView; readonly keys: Int32Array } | undefined;

  constructor(column: ColumnId, type: FieldType, share: ThreadShare) {
    this.#column = column;
    this.#hasher = type.class === 'string' ? new TextHasher(textOrderOf(type)) : undefined;
    this.#threadPartition = share;
  }

  select(block: BlockView, from: number, to: number, selection: Int32Array | undefined): Int32Array {
    if (this.#lastBlockKeys?.block !== block)
      this.#lastBlockKeys = { block, keys: this.#keysOf(block.part(this.#column)!, block.length) };
    if (this.#selectedRows.length < block.length) this.#selectedRows = new Int32Array(block.length);
    const [{ keys }, share, chosen] = [this.#lastBlockKeys, this.#threadPartition, this.#selectedRows];
    const found =
      selection === undefined
        ? selectRowsForThread(keys, from, to, share, chosen)
        : refineSelectionForThread(keys, selection, share, chosen);
    return chosen.subarray(0, found);
  }

  /** Returns 32 bits for each row that are the same for equal values, and 0 for NULL. */
  #keysOf(part: ColumnChunk, length: number): Int32Array {
    if (part.kind === 'values') throw new Error('a column of plain values cannot be split by a hash');
    if (this.#keys.length < length) this.#keys = new Int32Array(length);
    const keys = this.#keys;
    if (part.kind === 'numbers' || part.kind === 'wide') {
      const { nulls } = part;
      const numbers = part.kind === 'wide' ? part.limbs : part.values;
      if (numbers instanceof Int32Array && nulls === undefined) return numbers;
      keys.set(numbers.subarray(0, length));
      if (nulls !== undefined) for (let row = 0; row < length; row++) if (nulls[row] === 1) keys[row] = 0;
      return keys;
    }
    const entries = part.kind === 'codes' ? part.dictionary.entries : part;
    if (this.#hashes?.entries !== entries) {
      const run = new StringChunk(0, entries, true);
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
