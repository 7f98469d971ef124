/**
 * A growable, column-oriented buffer of rows whose values are encoded as numbers. The compiled loops of columnar
 * queries write and read it.
 */

import type { MemoryTracker } from '../../../engine/index.ts';
import { NO_ID, type ValuePool } from './form.ts';
import type { CompiledTerm } from './terms/term-code.ts';

export type NumberColumn = Int32Array | Float64Array;

/** The encoding, nullability and bounds of a column. The bounds may be wider than the actual values. */
export type ColumnShape = Omit<CompiledTerm, 'code'>;

const INITIAL_ROWS = 1024;
const MAX_INT32 = 2 ** 31 - 1;

export function shapeOf({ form, nullable, least, greatest }: CompiledTerm): ColumnShape {
  return { form, nullable, least, greatest };
}

/** Returns whether every value of the column fits in an Int32Array. */
export function fitsInt32({ form, nullable, least, greatest }: ColumnShape): boolean {
  if (form.kind === 'id') return true;
  return form.kind !== 'real' && !nullable && least >= -MAX_INT32 && greatest <= MAX_INT32;
}

/** Returns the actual bounds of the first `count` numbers. */
export function boundsIn(values: NumberColumn, count: number): { least: number; greatest: number; hasNull: boolean } {
  let least = Number.POSITIVE_INFINITY;
  let greatest = Number.NEGATIVE_INFINITY;
  let hasNull = false;
  for (let i = 0; i < count; i++) {
    const value = values[i]!;
    if (value < least) least = value;
    if (value > greatest) greatest = value;
    if (Number.isNaN(value)) hasNull = true;
  }
  return { least, greatest, hasNull };
}

export class NumericRowBuffer {
  readonly shapes: ColumnShape[];
  readonly columns: NumberColumn[];
  protected readonly memory: MemoryTracker;
  #bytes = 0;
  count = 0;
  capacity = INITIAL_ROWS;

  /** Throws error 1037 if the memory quota is exceeded, here and in `grow`. */
  constructor(shapes: readonly ColumnShape[], memory: MemoryTracker) {
    this.shapes = [...shapes];
    this.memory = memory;
    this.columns = shapes.map((shape) =>
      fitsInt32(shape) ? new Int32Array(INITIAL_ROWS) : new Float64Array(INITIAL_ROWS),
    );
    this.#trackColumnMemory();
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Charges the current size of the arrays to the memory tracker. */
  #trackColumnMemory(): void {
    const bytes = this.columns.reduce((sum, column) => sum + column.byteLength, 0);
    this.memory.consume(bytes);
    this.#bytes += bytes;
  }

  /** Returns the position of a new row. This may replace the arrays. */
  addRow(): number {
    if (this.count === this.capacity) this.grow();
    return this.count++;
  }

  /** Called by a loop when the rows are full. Afterwards `count` is below `capacity`. */
  makeRoom(): void {
    this.grow();
  }

  /** Doubles the capacity, which reallocates the arrays. */
  grow(): void {
    this.#trackColumnMemory();
    this.capacity *= 2;
    for (const [i, column] of this.columns.entries()) {
      const grown = column instanceof Int32Array ? new Int32Array(this.capacity) : new Float64Array(this.capacity);
      grown.set(column);
      this.columns[i] = grown;
    }
  }

  release(): void {
    this.memory.release(this.#bytes);
    this.#bytes = 0;
  }
}

/** Returns the shape of ids in a pool, none of which exceeds `greatest`. */
export function idShape(values: ValuePool, nullable: boolean, greatest: number): ColumnShape {
  return { form: { kind: 'id', values }, nullable, least: NO_ID, greatest };
}
