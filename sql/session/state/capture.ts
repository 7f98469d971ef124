/** The ResultWriters of statements without a client, such as the expressions of SET and internal statements. */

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

  end(_warnings: number, _moreResults: boolean, written?: OkResult): void {
    if (written !== undefined) this.ok(written);
  }
}

export const DISCARDING_WRITER: ResultWriter = {
  ok: () => undefined,
  columns: () => undefined,
  rows: () => undefined,
  end: () => undefined,
};
