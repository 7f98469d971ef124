/**
 * A dynamic filter that the TopN operator pushes down to its scan. Once TopN holds enough rows, a row that sorts after
 * the last of them cannot be in the result. The filter tests only the first sort key, so the scan need not decode the
 * other columns of the rows that it rejects.
 */

import type { Batch } from '../vector/batch.ts';
import type { KeyOrder } from './key-order.ts';

export class TopNCutoff {
  #cutoffRow: { readonly order: KeyOrder; readonly row: Batch } | undefined;

  /** `row` is the last row that TopN keeps, as a batch of one row. */
  moveTo(order: KeyOrder, row: Batch): void {
    this.#cutoffRow = { order, row };
  }

  /**
   * Returns the rows that may still be in the result, or undefined for all of them. The batch needs only the first
   * key's column.
   */
  candidateRows(batch: Batch): readonly number[] | undefined {
    if (this.#cutoffRow === undefined) return undefined;
    return this.#cutoffRow.order.rowsUpToCutoff(batch, this.#cutoffRow.row);
  }
}
