/**
 * Runtime filters for columnar scans. They drop rows that cannot satisfy the scan's conditions or have no match in a
 * later join, one column at a time, before the query's compiled loop runs. That loop checks every condition again, so a
 * filter may let extra rows pass. Filters are tried on a sample of each block, and only the selective ones are used, the
 * most selective first.
 */

import type { ColumnInfo } from '../../../engine/index.ts';
import { type ColumnChunk, NO_TEXT } from '../storage/column.ts';
import type { BlockView } from '../storage/table-view.ts';
import type { ColumnPredicate } from './column-predicates.ts';
import { refineSelectionByLookup, refineSelectionByRange, selectRowsByLookup, selectRowsInRange } from './selection.ts';

/** A filter on one column. */
type ColumnFilter = { readonly column: ColumnInfo } & (
  | { readonly kind: 'between'; least: number; greatest: number }
  | { readonly kind: 'flags'; readonly first: number; readonly flags: Uint8Array; readonly of: ColumnChunk['kind'] }
);

const [MIN_INT32, MAX_INT32] = [-(2 ** 31), 2 ** 31 - 1];
/** A filter that passes a larger share of rows costs more than it saves. */
const MAX_PASS_RATIO = 0.6;
const SAMPLED_ROWS = 128;
/** The maximum size of a flag array, in total and per scanned row. */
const MAX_LOOKUP_TABLE_SIZE = 1 << 24;
const LOOKUP_ENTRIES_PER_ROW = 8;
/** Excluding one of more values than this seldom removes many rows. */
const MAX_EXCLUSION_LOOKUP_SIZE = 1 << 16;
/** A string predicate is evaluated for each dictionary entry, which pays if there are this many rows per entry. */
const MIN_ROWS_PER_STRING = 16;
const SMALL_DICTIONARY_SIZE = 16;

export class RuntimeFilter {
  readonly #blocks: readonly BlockView[];
  readonly #rows: number;
  readonly #filters: ColumnFilter[] = [];
  #selectedRows = new Int32Array(0);

  constructor(blocks: readonly BlockView[], predicates: readonly ColumnPredicate[]) {
    this.#blocks = blocks;
    this.#rows = blocks.reduce((sum, { length }) => sum + length, 0);
    for (const predicate of predicates) {
      if (predicate.kind === 'range') this.#addRange(predicate);
      else if (predicate.kind === 'text') this.#addStringFilter(predicate);
      else if (predicate.kind === 'other than') this.#addLookupFilter(predicate.column, [predicate.number], 1, 0);
      else this.addKeyFilter(predicate.column, predicate.members, predicate.members.length);
    }
  }

  /**
   * Adds a filter for rows whose value in the column is among the first `count` of `numbers`. Rows with NULL may be
   * dropped too.
   */
  addKeyFilter(column: ColumnInfo, numbers: ArrayLike<number>, count: number): void {
    this.#addLookupFilter(column, numbers, count, 1);
  }

  /** The first `count` of `numbers` get the flag, and all other values its opposite. */
  #addLookupFilter(column: ColumnInfo, numbers: ArrayLike<number>, count: number, flag: 0 | 1): void {
    let [first, last] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
    for (const block of this.#blocks) {
      const part = block.summary(column.id);
      if (part?.kind !== 'numbers' || !part.isNarrow) continue;
      // A NULL is stored as 0 in the values.
      const zero = part.hasNulls ? [0] : [];
      first = Math.min(first, part.least, ...zero);
      last = Math.max(last, part.greatest, ...zero);
    }
    const size = last - first + 1;
    const maxSize = flag === 1 ? MAX_LOOKUP_TABLE_SIZE : MAX_EXCLUSION_LOOKUP_SIZE;
    if (!(size >= 1 && size <= Math.min(maxSize, this.#rows * LOOKUP_ENTRIES_PER_ROW))) return;
    const flags = new Uint8Array(size);
    if (flag === 0) flags.fill(1);
    for (let i = 0; i < count; i++) {
      const at = numbers[i]! - first;
      if (at >= 0 && at < size && at === (at | 0)) flags[at | 0] = flag;
    }
    this.#filters.push({ column, kind: 'flags', first: first | 0, flags, of: 'numbers' });
  }

  #addRange({ column, low, high }: Extract<ColumnPredicate, { kind: 'range' }>): void {
    const least = Math.max(MIN_INT32, low.isIncluded ? Math.ceil(low.number) : Math.floor(low.number) + 1);
    const greatest = Math.min(MAX_INT32, high.isIncluded ? Math.floor(high.number) : Math.ceil(high.number) - 1);
    const bounds = least <= greatest ? { least: least | 0, greatest: greatest | 0 } : { least: 1, greatest: 0 };
    const known = this.#filters.find((filter) => filter.kind === 'between' && filter.column === column);
    if (known?.kind !== 'between') this.#filters.push({ column, kind: 'between', ...bounds });
    else {
      known.least = Math.max(known.least, bounds.least);
      known.greatest = Math.min(known.greatest, bounds.greatest);
    }
  }

  /** All dictionary-encoded blocks of a column share one dictionary. */
  #addStringFilter({ column, passes }: Extract<ColumnPredicate, { kind: 'text' }>): void {
    const part = this.#blocks.map((block) => block.summary(column.id)).find((one) => one?.kind === 'codes');
    const coded = this.#blocks.filter((block) => block.summary(column.id)?.kind === 'codes');
    const rows = coded.reduce((sum, { length }) => sum + length, 0);
    if (part === undefined || part.dictionary.count > Math.max(SMALL_DICTIONARY_SIZE, rows / MIN_ROWS_PER_STRING))
      return;
    const flags = Uint8Array.from([null, ...part.dictionary.textsFrom(0)], (text) => (passes(text) ? 1 : 0));
    this.#filters.push({ column, kind: 'flags', first: NO_TEXT, flags, of: 'codes' });
  }

  /**
   * Returns the positions that may match, in ascending order, or undefined if nothing was filtered. The input is
   * `selection` if the block has invisible rows, and otherwise `from` to `to` − 1. The result is valid until the next
   * call.
   */
  select(block: BlockView, from: number, to: number, selection: Int32Array | undefined): Int32Array | undefined {
    let left = selection;
    for (const filter of this.#selectiveFilters(block, from, to)) {
      if (left?.length === 0) break;
      const values = valuesOf(filter, block);
      if (values === undefined) continue;
      if (this.#selectedRows.length < block.length) this.#selectedRows = new Int32Array(block.length);
      const chosen = this.#selectedRows;
      let count: number;
      if (left !== undefined) count = refineSelection(filter, values, left, chosen);
      else if (filter.kind === 'flags')
        count = selectRowsByLookup(values, from, to, filter.first, filter.flags, chosen);
      else count = selectRowsInRange(values, from, to, filter.least, filter.greatest, chosen);
      left = chosen.subarray(0, count);
    }
    return left;
  }

  /** Only the block that is being scanned is sampled, because any other one might have to be read from disk. */
  #selectiveFilters(block: BlockView, from: number, to: number): readonly ColumnFilter[] {
    if (this.#filters.length === 0) return this.#filters;
    const count = Math.min(SAMPLED_ROWS, to - from);
    const sample = new Int32Array(count);
    // An odd step is unlikely to coincide with a period of the values.
    const step = Math.max(1, (Math.floor((to - from) / count) - 1) | 1);
    for (let i = 0; i < count; i++) sample[i] = from + i * step;
    const passing = new Int32Array(count);
    const shareOf = (filter: ColumnFilter): number => {
      const values = valuesOf(filter, block);
      return values === undefined ? 1 : refineSelection(filter, values, sample, passing) / count;
    };
    return this.#filters
      .map((filter) => ({ filter, share: shareOf(filter) }))
      .filter(({ share }) => share <= MAX_PASS_RATIO)
      .sort((one, other) => one.share - other.share)
      .map(({ filter }) => filter);
  }
}

/** Returns undefined if the block lacks the column or stores it in another encoding. */
function valuesOf(filter: ColumnFilter, block: BlockView): Int32Array | undefined {
  const part = block.part(filter.column.id);
  if (part?.kind !== (filter.kind === 'flags' ? filter.of : 'numbers')) return undefined;
  if (part.kind === 'codes') return part.codes;
  return part.kind === 'numbers' && part.values instanceof Int32Array ? part.values : undefined;
}

function refineSelection(filter: ColumnFilter, values: Int32Array, selection: Int32Array, chosen: Int32Array): number {
  return filter.kind === 'between'
    ? refineSelectionByRange(values, selection, filter.least, filter.greatest, chosen)
    : refineSelectionByLookup(values, selection, filter.first, filter.flags, chosen);
}
