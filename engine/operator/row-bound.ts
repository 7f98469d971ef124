/**
 * A dynamic filter that TopN pushes down to its scan: rows that sort after the last row kept cannot be in the result.
 * It tests only the first sort key, so that the scan decodes the other columns for few rows.
 */

import type { Batch } from '../vector/batch.ts';
import type { KeyOrder } from './key-order.ts';

export class RowBound {
  #last: { readonly order: KeyOrder; readonly row: Batch } | undefined;

  /** `row` is the last row that TopN keeps, as a batch of one row. */
  moveTo(order: KeyOrder, row: Batch): void {
    this.#last = { order, row };
  }

  /**
   * Returns the rows that may still be in the result, or undefined for all of them. The batch needs only the first
   * key's column.
   */
  passing(batch: Batch): readonly number[] | undefined {
    if (this.#last === undefined) return undefined;
    return this.#last.order.notAfter(batch, this.#last.row);
  }
}
