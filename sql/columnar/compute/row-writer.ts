/**
 * Generates the last step of a columnar query's compiled loop, which appends each output row to a column-oriented
 * buffer of numbers.
 */

import { assert } from '../../../base/index.ts';
import type { MemoryTracker } from '../../../engine/index.ts';
import type { KernelWriter } from './kernel.ts';
import { type ColumnShape, NumericRowBuffer, shapeOf } from './number-rows.ts';
import type { Sink } from './stream.ts';
import type { CompiledTerm } from './term.ts';

/**
 * All loops of one pipeline append to the same rows. Later loops may write values outside the bounds that the first
 * loop saw.
 */
export class RowsSink<Rows extends NumericRowBuffer = NumericRowBuffer> {
  readonly #createRowBuffer: (shapes: readonly ColumnShape[], memory: MemoryTracker) => Rows;
  readonly #memory: MemoryTracker;
  /** Undefined if no loop was generated because there were no rows. */
  rows: Rows | undefined;

  constructor(make: (shapes: readonly ColumnShape[], memory: MemoryTracker) => Rows, memory: MemoryTracker) {
    this.#createRowBuffer = make;
    this.#memory = memory;
  }

  getOrCreateRowBuffer(shapes: readonly ColumnShape[]): Rows {
    this.rows ??= this.#createRowBuffer(shapes, this.#memory);
    assert(this.rows.shapes.length === shapes.length, 'all loops of a pipeline write the same columns');
    return this.rows;
  }

  /** The sink that appends all columns. */
  get sink(): Sink {
    return (writer, columns) =>
      this.write(
        writer,
        columns.map((column) => column()),
      );
  }

  write(writer: KernelWriter, terms: readonly CompiledTerm[]): void {
    const rows = writer.constant(this, 'rows', () => this.getOrCreateRowBuffer(terms.map(shapeOf)));
    const [count, capacity] = [writer.name(), writer.name()];
    writer.addPrologueLine(`let ${count} = ${rows}.count, ${capacity} = ${rows}.capacity;`);
    const columns = terms.map(() => writer.name());
    for (const [c, column] of columns.entries()) writer.addPrologueLine(`let ${column} = ${rows}.columns[${c}];`);
    const reload = columns.map((column, c) => `${column} = ${rows}.columns[${c}];`).join(' ');
    writer.line(`if (${count} === ${capacity}) { ${rows}.count = ${count}; ${rows}.makeRoom();`);
    writer.line(`${count} = ${rows}.count; ${capacity} = ${rows}.capacity; ${reload} }`);
    for (const [c, column] of columns.entries()) writer.line(`${column}[${count}] = ${terms[c]!.code};`);
    writer.line(`${count}++;`);
    writer.addEpilogueLine(`${rows}.count = ${count};`);
  }
}

export function newNumericRowBuffer(shapes: readonly ColumnShape[], memory: MemoryTracker): NumericRowBuffer {
  return new NumericRowBuffer(shapes, memory);
}
