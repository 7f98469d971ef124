/**
 * Rows of numbers in the spill file. A block holds some rows, one column after the other. Ids are written as they
 * are, so the lists of values that they refer to stay in memory.
 */

import type { SpillBlock, SpillFile } from '../../../../base/index.ts';
import type { MemoryTracker } from '../../../../engine/index.ts';
import { type ColumnShape, fitsInt32, type NumberColumn, NumericRowBuffer } from '../number-rows.ts';
import { type Chunk, type ComputedRows, RowsSource, type Source } from '../source.ts';

/** Where the loops of one attempt spill to. */
export interface SpillTarget {
  /** Returns whether a buffer of this size should be spilled instead of doubled. */
  isSpillDue(heldBytes: number): boolean;
  readonly spillFile: SpillFile;
}

const MAX_BLOCK_ROWS = 8192;

export class SpilledRows {
  readonly shapes: readonly ColumnShape[];
  readonly #file: SpillFile;
  readonly #blocks: { readonly block: SpillBlock; readonly count: number }[] = [];
  count = 0;

  constructor(shapes: readonly ColumnShape[], file: SpillFile) {
    this.shapes = shapes;
    this.#file = file;
  }

  /** Appends the rows that `order` lists, or all of them. */
  append({ columns, count: all }: ComputedRows, order?: Int32Array, blockRows = MAX_BLOCK_ROWS): void {
    const total = order?.length ?? all;
    const step = Math.min(blockRows, MAX_BLOCK_ROWS);
    for (let from = 0; from < total; from += step) {
      const count = Math.min(step, total - from);
      const bytes = new Uint8Array(this.#bytesOf(count));
      for (const [c, target] of this.#columnsIn(bytes, count).entries()) {
        const source = columns[c]!;
        if (order === undefined) target.set(source.subarray(from, from + count));
        else for (let i = 0; i < count; i++) target[i] = source[order[from + i]!]!;
      }
      this.#blocks.push({ block: this.#file.append(bytes), count });
    }
    this.count += total;
  }

  /** Reads the blocks in order. */
  *blocks(): Generator<ComputedRows, undefined> {
    for (const { block, count } of this.#blocks) {
      // The copy is aligned for the typed arrays.
      const bytes = new Uint8Array(this.#file.readNow(block.offset, block.length));
      yield { count, shapes: this.shapes, columns: this.#columnsIn(bytes, count) };
    }
  }

  get source(): Source {
    return sourceOfBlocks(this.shapes, () => this.blocks());
  }

  #bytesOf(count: number): number {
    return this.shapes.reduce((sum, shape) => sum + columnBytes(shape, count), Float64Array.BYTES_PER_ELEMENT);
  }

  #columnsIn({ buffer }: Uint8Array, count: number): readonly NumberColumn[] {
    let offset = 0;
    return this.shapes.map((shape) => {
      const column = fitsInt32(shape) ? new Int32Array(buffer, offset, count) : new Float64Array(buffer, offset, count);
      offset += columnBytes(shape, count);
      return column;
    });
  }
}

function columnBytes(shape: ColumnShape, count: number): number {
  return Float64Array.BYTES_PER_ELEMENT * (fitsInt32(shape) ? Math.ceil(count / 2) : count);
}

/** Returns a source of rows that arrive in blocks. A chunk's `base` is the number of rows before it. */
export function sourceOfBlocks(shapes: readonly ColumnShape[], blocks: () => Iterable<ComputedRows>): Source {
  const loaders = new RowsSource({ count: 0, shapes, columns: [] });
  return {
    *chunks(): Generator<Chunk> {
      let base = 0;
      for (const { count, columns } of blocks()) {
        yield { from: 0, to: count, rows: undefined, columns, base, layout: '' };
        base += count;
      }
    },
    columns: (writer) => loaders.columns(writer),
  };
}

interface FlushPolicy {
  mayGrow(rows: NumericRowBuffer): boolean;
  flush(rows: NumericRowBuffer): void;
}

/** A buffer that passes its rows on when it is full and may not grow. The caller flushes the last rows. */
export class AutoFlushRowBuffer extends NumericRowBuffer {
  readonly #policy: FlushPolicy;

  constructor(shapes: readonly ColumnShape[], memory: MemoryTracker, policy: FlushPolicy) {
    super(shapes, memory);
    this.#policy = policy;
  }

  override makeRoom(): void {
    if (this.#policy.mayGrow(this)) this.grow();
    else this.flush();
  }

  flush(): void {
    if (this.count > 0) this.#policy.flush(this);
    this.count = 0;
  }
}
