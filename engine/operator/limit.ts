/**
 * The operator for LIMIT and OFFSET. It stops reading its input as soon as it has enough rows, unless it must count
 * them all for SQL_CALC_FOUND_ROWS.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Batch } from '../vector/batch.ts';
import { sliceBatch } from '../vector/row-store.ts';
import { ForwardingOperator } from './forwarding-operator.ts';
import type { Operator } from './operator.ts';
import { drainBatches, pullNextBatch } from './pull.ts';

/**
 * Receives the row count for FOUND_ROWS(): all input rows with `countsAll`, and otherwise those up to the end of the
 * limit.
 */
export interface FoundRows {
  readonly countsAll: boolean;
  note(rows: number): void;
}

export class Limit extends ForwardingOperator {
  readonly #context: EvaluationContext;
  readonly #count: number;
  readonly #offset: number;
  readonly #foundRowsCounter: FoundRows | undefined;
  #rowsToSkip = 0;
  #remainingRows = 0;
  /** The number of rows after the limit. */
  #rowsPastLimit = 0;

  /** `count` may be Infinity. */
  constructor(
    input: Operator,
    options: { readonly count: number; readonly offset: number },
    context: EvaluationContext,
    found?: FoundRows,
  ) {
    super(input);
    this.#context = context;
    this.#count = options.count;
    this.#offset = options.offset;
    this.#foundRowsCounter = found;
  }

  override open(): ValueOrPromise<void> {
    this.#rowsPastLimit = 0;
    this.#rowsToSkip = this.#offset;
    this.#remainingRows = this.#count;
    return this.input.open();
  }

  override next(): ValueOrPromise<Batch | null> {
    if (this.#remainingRows <= 0) return this.#countRowsPastLimit();
    return pullNextBatch(this.input, this.#context, (batch) => {
      if (batch === null) return null;
      if (this.#rowsToSkip >= batch.length) {
        this.#rowsToSkip -= batch.length;
        return undefined;
      }
      const start = this.#rowsToSkip;
      const end = Math.min(batch.length, start + this.#remainingRows);
      this.#rowsToSkip = 0;
      this.#remainingRows -= end - start;
      this.#rowsPastLimit += batch.length - end;
      return start === 0 && end === batch.length ? batch : sliceBatch(batch, start, end);
    });
  }

  #countRowsPastLimit(): ValueOrPromise<null> {
    if (this.#foundRowsCounter?.countsAll !== true) return null;
    const counted = drainBatches(this.input, this.#context, (batch) => {
      this.#rowsPastLimit += batch.length;
    });
    return chain(counted, () => null);
  }

  override close(): ValueOrPromise<void> {
    const found = this.#offset - this.#rowsToSkip + this.#count - this.#remainingRows;
    this.#foundRowsCounter?.note(this.#foundRowsCounter.countsAll ? found + this.#rowsPastLimit : found);
    return this.input.close();
  }
}
