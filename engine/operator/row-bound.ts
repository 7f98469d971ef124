/**
 * What a TopN knows and the source of its rows can use: behind which row of the order nothing counts any more. By its first key
 * alone, so that a source reads the other columns of few rows only.
 */

import type { Batch } from '../vector/batch.ts';
import type { KeyOrder } from './key-order.ts';

export class RowBound {
  #last: { readonly order: KeyOrder; readonly row: Batch } | undefined;

  /** `row` is the last of those that are kept, as a batch of one row. */
  moveTo(order: KeyOrder, row: Batch): void {
    this.#last = { order, row };
  }

  /** The rows that may still count, of a batch with the column of the first key; undefined: all of them. */
  passing(batch: Batch): readonly number[] | undefined {
    if (this.#last === undefined) return undefined;
    return this.#last.order.notBehind(batch, this.#last.row);
  }
}
