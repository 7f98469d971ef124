/** A ResultWriter that buffers a result in memory, for the expressions of SET and for internal statements. */

import type { Batch, Datum } from '../../../engine/index.ts';
import type { ResultWriter } from '../../protocol/mysql/session-port.ts';
import type { OkResult, ResultColumn } from '../../statement/result.ts';

export class CapturingWriter implements ResultWriter {
  resultColumns: readonly ResultColumn[] = [];
  readonly resultRows: Datum[][] = [];
  okResult: OkResult | undefined;

  ok(result: OkResult): void {
    this.okResult = result;
  }

  columns(columns: readonly ResultColumn[]): void {
    this.resultColumns = columns;
  }

  rows(batch: Batch): void {
    for (let row = 0; row < batch.length; row++) {
      this.resultRows.push(batch.columns.map((column) => column.values[row] ?? null));
    }
  }

  end(): void {}
}
