/**
 * The operator for LIMIT and OFFSET. It stops reading its input as soon as it has enough rows, unless it must count
 * them all for SQL_CALC_FOUND_ROWS.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { sliceBatch } from '../vector/row-store.ts';
import type { Operator } from './operator.ts';
import { drain, pull } from './pull.ts';

/**
 * Receives the row count for FOUND_ROWS(): all input rows with `countsAll`, and otherwise those up to the end of the
 * limit.
 */
export interface FoundRows {
  readonly countsAll: boolean;
  note(rows: number): void;
}

export class Limit implements Operator {
  readonly output: readonly FieldType[];
  readonly #input: Operator;
  readonly #context: EvaluationContext;
  readonly #count: number;
  readonly #offset: number;
  readonly #found: FoundRows | undefined;
  #skip = 0;
  #left = 0;
  /** The number of rows after the limit. */
  #beyond = 0;

  /** `count` may be Infinity. */
  constructor(
    input: Operator,
    options: { readonly count: number; readonly offset: number },
    context: EvaluationContext,
    found?: FoundRows,
  ) {
    this.output = input.output;
    this.#input = input;
    this.#context = context;
    this.#count = options.count;
    this.#offset = options.offset;
    this.#found = found;
  }

  open(): ValueOrPromise<void> {
    this.#beyond = 0;
    this.#skip = this.#offset;
    this.#left = this.#count;
    return this.#input.open();
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#left <= 0) return this.#countRest();
    return pull(this.#input, this.#context, (batch) => {
      if (batch === null) return null;
      if (this.#skip >= batch.length) {
        this.#skip -= batch.length;
        return undefined;
      }
      const start = this.#skip;
      const end = Math.min(batch.length, start + this.#left);
      this.#skip = 0;
      this.#left -= end - start;
      this.#beyond += batch.length - end;
      return start === 0 && end === batch.length ? batch : sliceBatch(batch, start, end);
    });
  }

  #countRest(): ValueOrPromise<null> {
    if (this.#found?.countsAll !== true) return null;
    const counted = drain(this.#input, this.#context, (batch) => {
      this.#beyond += batch.length;
    });
    return chain(counted, () => null);
  }

  close(): ValueOrPromise<void> {
    const found = this.#offset - this.#skip + this.#count - this.#left;
    this.#found?.note(this.#found.countsAll ? found + this.#beyond : found);
    return this.#input.close();
  }
}
