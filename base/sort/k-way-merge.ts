/** A stable k-way merge of sorted sources, which deliver their rows in batches of any representation. */

import { assert } from '../assert.ts';
import { Heap } from '../collections/heap.ts';
import { chain, isPromise, type ValueOrPromise } from '../value-or-promise.ts';

export interface Rows {
  readonly length: number;
}

export interface BatchSource<B extends Rows> {
  /** Returns the next batch, which is not empty, or null at the end. */
  next(): ValueOrPromise<B | null>;
}

export interface RowOrder<B extends Rows> {
  /** Returns an abbreviated key for each row. `compare` is called only for rows whose abbreviated keys are equal. */
  abbreviate?(batch: B): Float64Array;
  compare(left: B, leftRow: number, right: B, rightRow: number): number;
}

/** Builds a batch whose row `i` is row `rows[i]` of `batches[batchOf[i]]`. */
export type GatherRows<B> = (batches: readonly B[], batchOf: Uint32Array, rows: Uint32Array, length: number) => B;

/** The next row of one source. */
export interface MergeCursor<B> {
  readonly batch: B;
  readonly row: number;
}

interface Input<B extends Rows> {
  readonly source: BatchSource<B>;
  /** Of equal rows, the one with the lower rank comes first. */
  readonly rank: number;
}

interface Cursor<B extends Rows> extends MergeCursor<B> {
  readonly input: Input<B>;
  readonly keys: Float64Array | undefined;
  row: number;
  key: number;
  /** The index of `batch` among those that are being gathered. */
  slot: number;
}

export class KWayMerge<B extends Rows> {
  readonly #order: RowOrder<B>;
  readonly #heap: Heap<Cursor<B>>;
  /** Sources whose next batch must be loaded before the first row is known. */
  readonly #inputsAwaitingBatch: Input<B>[] = [];
  #addedInputCount = 0;

  constructor(order: RowOrder<B>, sources: readonly BatchSource<B>[] = []) {
    this.#order = order;
    this.#heap = new Heap((left, right) => {
      if (left.key !== right.key) return left.key < right.key;
      return (order.compare(left.batch, left.row, right.batch, right.row) || left.input.rank - right.input.rank) < 0;
    });
    for (const source of sources) this.add(source);
  }

  /** The number of sources that have not ended. */
  get width(): number {
    return this.#heap.items.length + this.#inputsAwaitingBatch.length;
  }

  /** The least row, or undefined at the end. It may be read only after `load` or `advance` has completed. */
  get first(): MergeCursor<B> | undefined {
    assert(this.#inputsAwaitingBatch.length === 0, 'all sources are loaded');
    return this.#heap.first;
  }

  /** Adds a source, which is allowed while the merge is running. */
  add(source: BatchSource<B>): void {
    this.#inputsAwaitingBatch.push({ source, rank: this.#addedInputCount++ });
  }

  /** Loads a batch from each source that needs one. */
  load(): ValueOrPromise<void> {
    for (let input = this.#inputsAwaitingBatch.at(-1); input !== undefined; input = this.#inputsAwaitingBatch.at(-1)) {
      const batch = input.source.next();
      if (isPromise(batch)) {
        return batch.then((loaded) => {
          this.#acceptLoadedBatch(loaded);
          return this.load();
        });
      }
      this.#acceptLoadedBatch(batch);
    }
  }

  /** Moves past the first row. */
  advance(): ValueOrPromise<void> {
    if (!this.#advanceTopCursor()) return this.load();
  }

  /** Returns a source that delivers the remaining rows in batches of at most `maxRows`. */
  batches(gather: GatherRows<B>, maxRows: number): BatchSource<B> {
    return { next: () => chain(this.load(), () => (this.width === 0 ? null : this.#takeMergedBatch(gather, maxRows))) };
  }

  #acceptLoadedBatch(batch: B | null): void {
    const input = this.#inputsAwaitingBatch.pop()!;
    if (batch === null) return;
    const keys = this.#order.abbreviate?.(batch);
    this.#heap.add({ input, batch, keys, row: 0, key: keys?.[0] ?? 0, slot: 0 });
  }

  /** Returns false if the first source has reached the end of its batch. */
  #advanceTopCursor(): boolean {
    const cursor = this.#heap.first!;
    if (++cursor.row === cursor.batch.length) {
      this.#heap.shift();
      this.#inputsAwaitingBatch.push(cursor.input);
      return false;
    }
    if (cursor.keys !== undefined) cursor.key = cursor.keys[cursor.row]!;
    this.#heap.replaceFirst(cursor);
    return true;
  }

  #takeMergedBatch(gather: GatherRows<B>, maxRows: number): B {
    const batches: B[] = [];
    for (const cursor of this.#heap.items) cursor.slot = batches.push(cursor.batch) - 1;
    const batchOf = new Uint32Array(maxRows);
    const rows = new Uint32Array(maxRows);
    let length = 0;
    do {
      const { slot, row } = this.#heap.first!;
      batchOf[length] = slot;
      rows[length++] = row;
    } while (this.#advanceTopCursor() && length < maxRows);
    return gather(batches, batchOf, rows, length);
  }
}

/** Returns a source that delivers one batch. */
export function singleBatch<B extends Rows>(batch: B): BatchSource<B> {
  const batches = batch.length > 0 ? [batch] : [];
  return { next: () => batches.pop() ?? null };
}

/** Returns the order of batches that are plain arrays. */
export function arrayOrder<T>(compare: (left: T, right: T) => number): RowOrder<readonly T[]> {
  return { compare: (left, leftRow, right, rightRow) => compare(left[leftRow]!, right[rightRow]!) };
}
