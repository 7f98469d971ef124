/** Sorted runs, in memory or on disk, read as one. Of equal rows those of the earlier run come first. */

import { chain, isPromise, type ValueOrPromise } from '../../base/index.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { MAX_BATCH_ROWS, plainVector, sliceBatch } from '../vector/row-store.ts';
import { BlockReader } from './block-reader.ts';
import type { KeyOrder } from './key-order.ts';
import type { Block, SpillFile } from './spill-file.ts';

/** Where a run lies. `prefix`: what the texts of the first key begin with. */
export type SortedRun =
  | { readonly kind: 'memory'; readonly rows: Batch; readonly prefix: string }
  | { readonly kind: 'disk'; readonly blocks: readonly Block[]; readonly prefix: string };

export interface MergeOptions {
  readonly order: KeyOrder;
  /** Columns of the runs. */
  readonly types: readonly FieldType[];
  /** As many of them as are answered, from the first on. */
  readonly emitted: readonly FieldType[];
  /** Where the runs on disk lie. */
  readonly file: SpillFile | undefined;
}

/** Rows in their order, a batch at a time. */
export interface SortedSource {
  /** Up to MAX_BATCH_ROWS rows; null at the end. */
  next(): ValueOrPromise<Batch | null>;
}

/** A run in memory that is all there is: nothing to be merged. */
export class OnlyRun implements SortedSource {
  readonly #rows: Batch;
  /** Columns that are answered, from the first on. */
  readonly #width: number;
  #at = 0;

  constructor(rows: Batch, width: number) {
    this.#rows = rows;
    this.#width = width;
  }

  next(): Batch | null {
    const { length, columns } = this.#rows;
    const start = this.#at;
    if (start >= length) return null;
    this.#at = Math.min(start + MAX_BATCH_ROWS, length);
    const answered = { length, columns: columns.length === this.#width ? columns : columns.slice(0, this.#width) };
    return start === 0 && this.#at === length ? answered : sliceBatch(answered, start, this.#at);
  }
}

export class Merge implements SortedSource {
  readonly #order: KeyOrder;
  readonly #emitted: readonly FieldType[];
  /** A heap: the run with the least row first. */
  readonly #heap: Cursor[] = [];
  readonly #cursors: readonly Cursor[];
  #isPrepared = false;
  /** The cursor that has to read on before anything else is done. */
  #hungry: Cursor | undefined;

  constructor(runs: readonly SortedRun[], options: MergeOptions) {
    this.#order = options.order;
    this.#emitted = options.emitted;
    const from = sharedLength(runs.map((run) => run.prefix));
    const order = runs.length > 1 ? options.order : undefined;
    this.#cursors = runs.map((run, index) => new Cursor(run, index, order, from, options));
  }

  next(): ValueOrPromise<Batch | null> {
    if (!this.#isPrepared) return chain(this.#prepare(0), () => this.next());
    const cursor = this.#hungry;
    if (cursor !== undefined) {
      return chain(cursor.load(), (isThere) => {
        this.#hungry = undefined;
        if (isThere) this.#settle(0);
        else this.#removeFirst();
        return this.next();
      });
    }
    return this.#heap.length === 0 ? null : this.#take();
  }

  #prepare(from: number): ValueOrPromise<void> {
    for (let i = from; i < this.#cursors.length; i++) {
      const cursor = this.#cursors[i]!;
      const loaded = cursor.load();
      if (isPromise(loaded)) {
        return loaded.then((isThere) => {
          if (isThere) this.#add(cursor);
          return this.#prepare(i + 1);
        });
      }
      if (loaded) this.#add(cursor);
    }
    this.#isPrepared = true;
  }

  #take(): Batch {
    const first = this.#heap[0]!;
    if (this.#heap.length === 1) {
      const batch = first.takeMany(this.#emitted);
      if (first.isEmpty) this.#hungry = first;
      return batch;
    }
    const sources: Batch[] = [];
    for (const cursor of this.#heap) {
      cursor.source = sources.length;
      sources.push(cursor.batch);
    }
    const sourceOf = new Uint16Array(MAX_BATCH_ROWS);
    const rows = new Uint32Array(MAX_BATCH_ROWS);
    let count = 0;
    while (count < MAX_BATCH_ROWS) {
      const cursor = this.#heap[0]!;
      sourceOf[count] = cursor.source;
      rows[count++] = cursor.row;
      if (!cursor.step()) {
        this.#hungry = cursor;
        break;
      }
      this.#settle(0);
    }
    return gatherFrom(this.#emitted, sources, sourceOf, rows, count);
  }

  #isBefore(left: Cursor, right: Cursor): boolean {
    if (left.head !== right.head) return left.head < right.head;
    if (!this.#order.isExact) {
      const order = this.#order.compare(left.batch, left.row, right.batch, right.row);
      if (order !== 0) return order < 0;
    }
    return left.index < right.index;
  }

  #add(cursor: Cursor): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(cursor);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!this.#isBefore(cursor, heap[parent]!)) break;
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = cursor;
  }

  #removeFirst(): void {
    const last = this.#heap.pop()!;
    if (this.#heap.length === 0) return;
    this.#heap[0] = last;
    this.#settle(0);
  }

  /** Lets the cursor at `at` sink to its place. */
  #settle(start: number): void {
    const heap = this.#heap;
    const cursor = heap[start]!;
    let at = start;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && this.#isBefore(heap[child + 1]!, heap[child]!)) child++;
      if (!this.#isBefore(heap[child]!, cursor)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = cursor;
  }
}

function gatherFrom(
  types: readonly FieldType[],
  sources: readonly Batch[],
  sourceOf: Uint16Array,
  rows: Uint32Array,
  length: number,
): Batch {
  const columns = types.map((type, c) => {
    const columnOf = sources.map((source) => source.columns[c]!.values);
    const values = new Array<Datum>(length);
    for (let i = 0; i < length; i++) values[i] = columnOf[sourceOf[i]!]![rows[i]!]!;
    return plainVector(type, values);
  });
  return { length, columns };
}

const NO_ROWS: Batch = { length: 0, columns: [] };

/** Walks over one run, block by block. */
class Cursor {
  readonly index: number;
  /** The rows at hand, and the one that comes next. */
  batch = NO_ROWS;
  row = 0;
  head = 0;
  /** The place of `batch` among the sources of the batch that is being made. */
  source = 0;
  readonly #run: SortedRun;
  /** Undefined where there is nothing to compare with. */
  readonly #order: KeyOrder | undefined;
  readonly #from: number;
  /** Of a run on disk. */
  readonly #reader: BlockReader | undefined;
  #heads: Float64Array = new Float64Array(0);
  /** Of a run in memory. */
  #nextRow = 0;

  constructor(run: SortedRun, index: number, order: KeyOrder | undefined, from: number, options: MergeOptions) {
    this.#order = order;
    this.#run = run;
    this.index = index;
    this.#from = from;
    this.#reader = run.kind === 'disk' ? new BlockReader(options.file!, run.blocks, options.types) : undefined;
  }

  get isEmpty(): boolean {
    return this.row >= this.batch.length;
  }

  /** Brings the next rows; false at the end of the run. */
  load(): ValueOrPromise<boolean> {
    const run = this.#run;
    if (run.kind === 'disk') return chain(this.#reader!.next(), (batch) => this.#accept(batch ?? NO_ROWS));
    // Piece by piece, or the heads of all rows of all runs would be made in one step.
    const start = this.#nextRow;
    this.#nextRow = Math.min(start + MAX_BATCH_ROWS, run.rows.length);
    return this.#accept(start < this.#nextRow ? sliceBatch(run.rows, start, this.#nextRow) : NO_ROWS);
  }

  #accept(batch: Batch): boolean {
    this.batch = batch;
    this.row = 0;
    if (batch.length === 0) return false;
    if (this.#order === undefined) return true;
    this.#heads = this.#order.heads(batch, this.#from);
    this.head = this.#heads[0]!;
    return true;
  }

  /** Goes on to the next row; false where there is none at hand. */
  step(): boolean {
    const row = ++this.row;
    if (row >= this.#heads.length) return false;
    this.head = this.#heads[row]!;
    return true;
  }

  /** The next rows, when no other run has any. */
  takeMany(types: readonly FieldType[]): Batch {
    const start = this.row;
    const end = Math.min(start + MAX_BATCH_ROWS, this.batch.length);
    this.row = end;
    const columns = types.map((type, c) => plainVector(type, this.batch.columns[c]!.values.slice(start, end)));
    return { length: end - start, columns };
  }
}

/** Characters that all prefixes begin with. */
function sharedLength(prefixes: readonly string[]): number {
  const [first = '', ...others] = prefixes;
  let length = first.length;
  for (const other of others) {
    let at = 0;
    while (at < length && other.charCodeAt(at) === first.charCodeAt(at)) at++;
    length = at;
  }
  return length;
}
