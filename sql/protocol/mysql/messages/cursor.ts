/**
 * A read-only cursor of a prepared statement, read with COM_STMT_FETCH. As in MySQL, the whole result is materialized
 * at execution, so the session is free for other statements. Large results spill to disk.
 */

import type { ValueOrPromise } from '../../../../base/index.ts';
import { type Batch, type Operator, type SpillableRowBuffer, sliceBatch } from '../../../../engine/index.ts';
import type { OkResult, ResultColumn } from '../../../statement/result.ts';
import type { ResultWriter, SqlSession } from '../session-port.ts';
import type { PacketResultWriter } from './result-writer.ts';
import type { ValueWriter } from './text-row.ts';

export class Cursor {
  readonly #rowBuffer: SpillableRowBuffer;
  readonly #reader: Operator;
  readonly #writers: readonly ValueWriter[];
  /** The size of the largest batch that a fetch loads from disk. */
  readonly largestBatchBytes: number;
  /** A batch whose rows from `#row` on are still to be sent. */
  #unsentRows: Batch | undefined;
  #row = 0;
  /**
   * Set once a fetch has asked for more rows than remained. Until then, the client is not told that the result has
   * ended.
   */
  exhausted = false;

  constructor(held: SpillableRowBuffer, writers: readonly ValueWriter[]) {
    this.#rowBuffer = held;
    this.#reader = held.reader();
    this.#writers = writers;
    this.largestBatchBytes = held.largestBlockBytes;
  }

  /** Writes up to `count` more rows, with backpressure. */
  async fetch(count: number, writer: PacketResultWriter): Promise<void> {
    writer.beginFetch(this.#writers);
    for (let left = count; left > 0;) {
      const batch = this.#unsentRows ?? (await this.#reader.next());
      this.exhausted = batch === null;
      if (batch === null) return;
      const end = Math.min(this.#row + left, batch.length);
      const rows = sliceBatch(batch, this.#row, end);
      left -= rows.length;
      this.#row = end < batch.length ? end : 0;
      this.#unsentRows = end < batch.length ? batch : undefined;
      await writer.rows(rows);
    }
  }

  close(): ValueOrPromise<void> {
    return this.#rowBuffer.close();
  }
}

/** Collects a result set for a cursor. A result without rows is stored in `okResult`. */
export class CursorWriter implements ResultWriter {
  readonly #session: Pick<SqlSession, 'createRowBuffer'>;
  /** Undefined if the statement returned no result set. The caller must close it. */
  rowBuffer: SpillableRowBuffer | undefined;
  okResult: OkResult | undefined;
  resultColumns: readonly ResultColumn[] | undefined;
  warnings = 0;

  constructor(session: Pick<SqlSession, 'createRowBuffer'>) {
    this.#session = session;
  }

  ok(result: OkResult): void {
    this.okResult = result;
  }

  columns(columns: readonly ResultColumn[]): void {
    this.resultColumns = columns;
    this.rowBuffer = this.#session.createRowBuffer(columns.map((column) => column.type));
  }

  rows(batch: Batch): ValueOrPromise<void> {
    return this.rowBuffer?.append(batch);
  }

  end(warnings: number): void {
    this.warnings = warnings;
  }
}
