/** Rows of numbers, column by column, that a generated loop adds to and reads. */

import type { MemoryTracker } from '../../../engine/index.ts';
import type { Form } from './form.ts';
import type { Term } from './term.ts';

export type NumberColumn = Int32Array | Float64Array;

/** What a column holds; its bounds may be wider than its values. */
export type ColumnShape = Omit<Term, 'code'>;

const FIRST_ROWS = 1024;
const MAX_INT32 = 2 ** 31 - 1;

export function shapeOf({ form, nullable, least, greatest }: Term): ColumnShape {
  return { form, nullable, least, greatest };
}

/** Whether 32 bits hold all of it. */
export function isNarrow({ form, nullable, least, greatest }: ColumnShape): boolean {
  if (form.kind === 'place') return true;
  return form.kind !== 'real' && !nullable && least >= -MAX_INT32 && greatest <= MAX_INT32;
}

export class NumberRows {
  readonly shapes: readonly ColumnShape[];
  readonly columns: NumberColumn[];
  readonly #memory: MemoryTracker;
  #bytes = 0;
  count = 0;
  capacity = FIRST_ROWS;

  /** Throws 1037 from `memory` here and when it grows. */
  constructor(shapes: readonly ColumnShape[], memory: MemoryTracker) {
    this.shapes = shapes;
    this.#memory = memory;
    this.columns = shapes.map((shape) => (isNarrow(shape) ? new Int32Array(FIRST_ROWS) : new Float64Array(FIRST_ROWS)));
    this.#chargeColumns();
  }

  /** As much as they take now. */
  #chargeColumns(): void {
    const bytes = this.columns.reduce((sum, column) => sum + column.byteLength, 0);
    this.#memory.consume(bytes);
    this.#bytes += bytes;
  }

  /** The arrays are others afterwards. */
  grow(): void {
    this.#chargeColumns();
    this.capacity *= 2;
    for (const [i, column] of this.columns.entries()) {
      const grown = column instanceof Int32Array ? new Int32Array(this.capacity) : new Float64Array(this.capacity);
      grown.set(column);
      this.columns[i] = grown;
    }
  }

  release(): void {
    this.#memory.release(this.#bytes);
    this.#bytes = 0;
  }
}

export function formsOf(shapes: readonly ColumnShape[]): readonly Form[] {
  return shapes.map(({ form }) => form);
}
