/**
 * The buffer of ORDER BY … LIMIT. Whenever it is full, it is sorted and cut to the rows that are needed. The last of
 * them is the threshold: the loop skips a row that does not sort before it, without loading its other columns.
 */

import type { MemoryTracker } from '../../../../engine/index.ts';
import type { KernelWriter } from '../kernel.ts';
import { type ColumnShape, NumericRowBuffer } from '../number-rows.ts';
import type { CompiledTerm } from '../term.ts';
import { nullsFirstOrder } from './id-order.ts';
import { sortOrderSync } from './row-order.ts';
import type { SortColumn, SortKey } from './sort-words.ts';

/** Returns the sort keys of rows whose first columns are the keys. */
export function sortColumnsOf({ shapes, columns }: NumericRowBuffer, keys: readonly SortKey[]): readonly SortColumn[] {
  return keys.map(({ type, descending }, k) => ({ type, descending, form: shapes[k]!.form, values: columns[k]! }));
}

export class TopNThreshold {
  readonly keys: readonly SortKey[];
  /** The keys of the last row that is needed, with −Infinity for NaN. They are followed by 1 once there is such a row. */
  readonly numbers: Float64Array;
  /** The first of these keys, unless it is an id. */
  first: number | undefined;

  constructor(keys: readonly SortKey[]) {
    this.keys = keys;
    this.numbers = new Float64Array(keys.length + 1);
  }

  get isSet(): boolean {
    return this.numbers[this.keys.length] === 1;
  }

  moveTo(rows: NumericRowBuffer, row: number): void {
    for (let k = 0; k < this.keys.length; k++) {
      const number = rows.columns[k]![row]!;
      this.numbers[k] = Number.isNaN(number) ? Number.NEGATIVE_INFINITY : number;
    }
    this.numbers[this.keys.length] = 1;
    if (rows.shapes[0]!.form.kind !== 'id') this.first = this.numbers[0];
  }

  /** Generates the code that skips a row. On a tie, the earlier row wins. */
  write(writer: KernelWriter, terms: readonly CompiledTerm[]): void {
    const numbers = writer.constant(this, 'numbers', () => this.numbers);
    writer.line(`if (${numbers}[${terms.length}] === 1) {`);
    for (const [k, { form, code, nullable }] of terms.entries()) {
      const { type, descending } = this.keys[k]!;
      let [own, last] = [nullable ? `(${code} === ${code} ? ${code} : -Infinity)` : code, `${numbers}[${k}]`];
      if (form.kind === 'id') {
        const compare = writer.constant(this, `order ${k}`, () => nullsFirstOrder(form.values, type));
        [own, last] = [`${compare}(${code}, ${last} | 0)`, '0'];
      }
      const name = writer.bind(own);
      writer.line(`if (${name} ${descending ? '<' : '>'} ${last}) continue;`);
      writer.line(`if (${name} === ${last}) {`);
    }
    writer.line(`continue; ${'}'.repeat(terms.length + 1)}`);
  }
}

export class TopRows extends NumericRowBuffer {
  readonly #threshold: TopNThreshold;
  readonly #rowLimit: number;

  /** The first columns are the threshold's keys. `keep` is at least 1. */
  constructor(shapes: readonly ColumnShape[], memory: MemoryTracker, threshold: TopNThreshold, keep: number) {
    super(shapes, memory);
    this.#threshold = threshold;
    this.#rowLimit = keep;
  }

  override makeRoom(): void {
    if (this.count < 2 * this.#rowLimit) this.grow();
    else this.#sortAndTruncate();
  }

  /** Moves the threshold between calls of the loop, because the rows of a selective filter may never fill the buffer. */
  tightenThreshold(): void {
    if (this.count >= (this.#threshold.isSet ? 2 : 1) * this.#rowLimit) this.#sortAndTruncate();
  }

  #sortAndTruncate(): void {
    const order = sortOrderSync(sortColumnsOf(this, this.#threshold.keys), this.count, this.#rowLimit, this.memory);
    const kept = new Float64Array(order.length);
    for (const column of this.columns) {
      for (let i = 0; i < order.length; i++) kept[i] = column[order[i]!]!;
      column.set(kept);
    }
    this.count = order.length;
    this.#threshold.moveTo(this, this.count - 1);
  }
}
