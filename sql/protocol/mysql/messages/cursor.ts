/**
 * A read-only cursor of a prepared statement, read with COM_STMT_FETCH. As in MySQL, the whole result is materialized
 * at execution, so the session is free for other statements. Large results spill to disk.
 */

import { chain, type ValueOrPromise } from '../../../../base/index.ts';
import type { Batch, Operator, SpillableRowBuffer } from '../../../../engine/index.ts';
import type { OkResult, ResultColumn } from '../../../statement/result.ts';
import type { ResultWriter, SqlSession } from '../session-port.ts';
import type { PacketBuffer } from '../wire/packet-buffer.ts';
import { writeBinaryRow } from './binary-row.ts';
import type { ValueWriter } from './text-row.ts';

export class Cursor {
  readonly #rowBuffer: SpillableRowBuffer;
  readonly #reader: Operator;
  readonly #writers: readonly ValueWriter[];
  #batch: Batch | null = null;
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
  }

  /** Writes up to `count` more rows. */
  fetch(count: number, out: PacketBuffer): ValueOrPromise<void> {
    const batch = this.#batch;
    let left = count;
    if (batch !== null) {
      const vectors = batch.columns.map((column) => column.values);
      const end = Math.min(this.#row + left, batch.length);
      left -= end - this.#row;
      while (this.#row < end) writeBinaryRow(out, this.#writers, vectors, this.#row++);
    }
    if (left === 0) return;
    return chain(this.#reader.next(), (next) => {
      this.#batch = next;
      this.#row = 0;
      this.exhausted = next === null;
      return next === null ? undefined : this.fetch(left, out);
    });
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
