/**
 * Buffers a statement's rows between the session that produces them and the client that fetches them later. A slow
 * reader applies backpressure. If the session is needed for another statement, the remaining rows go to a spillable
 * buffer.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import {
  type Batch,
  batchBytes,
  type FieldType,
  forEachSequentially,
  type Operator,
  type SpillableRowBuffer,
} from '../../../engine/index.ts';
import type { OkResult, ResultColumn } from '../../statement/result.ts';
import type { ResultWriter } from '../mysql/session-port.ts';
import { BATCH_TEXT_BYTES, MAX_UNREAD_RESULT_BATCHES, MAX_UNREAD_RESULT_BYTES } from './limits.ts';

export class QueryResult implements ResultWriter {
  /** A record batch is collected as values, and then exists as a message and as bytes for the socket. */
  readonly buffering = { bytes: MAX_UNREAD_RESULT_BYTES + 2 * BATCH_TEXT_BYTES, copies: 2 };
  readonly #createBuffer: (types: readonly FieldType[]) => SpillableRowBuffer;
  #columns: readonly ResultColumn[] | undefined;
  /** A procedure may return several result sets. Only the first is kept. */
  #isExtraResultSet = false;
  #affectedRows = 0;
  #batches: Batch[] = [];
  /** The size of the batches that were added since the reader last found none. */
  #unreadBytes = 0;
  #spillBuffer: SpillableRowBuffer | undefined;
  #spillReader: Operator | undefined;
  #spillsRows = false;
  #isAbandoned = false;
  #outcome: { readonly error: unknown } | undefined;
  #resumeCallback: (() => void) | undefined;
  readonly #waitingReaders: (() => void)[] = [];

  constructor(hold: (types: readonly FieldType[]) => SpillableRowBuffer) {
    this.#createBuffer = hold;
  }

  // ---- the session's side ---------------------------------------------------------------------------------------------

  ok(result: OkResult): void {
    this.#affectedRows += result.affectedRows;
  }

  columns(columns: readonly ResultColumn[]): void {
    this.#isExtraResultSet = this.#columns !== undefined;
    this.#columns ??= columns;
    this.#wakeReaders();
  }

  rows(batch: Batch): ValueOrPromise<void> {
    if (this.#isExtraResultSet || this.#isAbandoned) return;
    if (this.#spillsRows) {
      this.#spillBuffer ??= this.#createBuffer((this.#columns ?? []).map(({ type }) => type));
      const buffer = this.#spillBuffer;
      return forEachSequentially([...this.#batches.splice(0), batch], (rows) => buffer.append(rows));
    }
    this.#batches.push(batch);
    this.#wakeReaders();
    this.#unreadBytes += batchBytes(batch);
    if (this.#batches.length < MAX_UNREAD_RESULT_BATCHES && this.#unreadBytes < MAX_UNREAD_RESULT_BYTES) return;
    return new Promise((resolve) => {
      this.#resumeCallback = resolve;
    });
  }

  end(_warnings: number, _moreResults: boolean, written?: OkResult): void {
    if (written !== undefined) this.ok(written);
  }

  /** Marks the statement as finished. */
  markFinished(error?: unknown): void {
    this.#outcome = { error };
    if (this.#isAbandoned) void this.#spillBuffer?.close();
    this.#wakeReaders();
  }

  /** The query waits for the reader. */
  get isStalled(): boolean {
    return this.#resumeCallback !== undefined;
  }

  get isSettled(): boolean {
    return this.#outcome !== undefined;
  }

  /** Stops applying backpressure, because the session is needed for another statement. */
  stopBackpressure(): void {
    this.#spillsRows = true;
    this.#resumeQuery();
  }

  #resumeQuery(): void {
    const resume = this.#resumeCallback;
    this.#resumeCallback = undefined;
    resume?.();
  }

  #wakeReaders(): void {
    for (const wake of this.#waitingReaders.splice(0)) wake();
  }

  // ---- the reader's side ----------------------------------------------------------------------------------------------

  #waitForStateChange(): Promise<void> {
    return new Promise((resolve) => {
      this.#waitingReaders.push(resolve);
    });
  }

  /**
   * Resolves to the columns once they are known, or to an empty list if the statement returns no rows. Rejects with the
   * statement's error.
   */
  async awaitColumns(): Promise<readonly ResultColumn[]> {
    while (this.#columns === undefined && this.#outcome === undefined) await this.#waitForStateChange();
    if (this.#columns === undefined && this.#outcome?.error !== undefined) throw this.#outcome.error;
    return this.#columns ?? [];
  }

  /** Waits for the statement to finish, and discards its rows. Rejects with its error. */
  async affectedRows(): Promise<number> {
    await this.close();
    while (this.#outcome === undefined) await this.#waitForStateChange();
    if (this.#outcome.error !== undefined) throw this.#outcome.error;
    return this.#affectedRows;
  }

  async next(): Promise<Batch | null> {
    for (;;) {
      const batch = this.#batches.shift();
      if (batch !== undefined) {
        if (this.#unreadBytes < MAX_UNREAD_RESULT_BYTES) this.#resumeQuery();
        return batch;
      }
      // The query continues only when large batches have been sent, because its reservation accounts for them.
      this.#unreadBytes = 0;
      this.#resumeQuery();
      if (this.#outcome !== undefined) {
        if (this.#outcome.error !== undefined) throw this.#outcome.error;
        return this.#nextSpilledBatch();
      }
      await this.#waitForStateChange();
    }
  }

  async #nextSpilledBatch(): Promise<Batch | null> {
    if (this.#spillBuffer === undefined) return null;
    if (this.#spillReader === undefined) {
      this.#spillReader = this.#spillBuffer.reader();
      await this.#spillReader.open();
    }
    return this.#spillReader.next();
  }

  /** Discards the result. */
  async close(): Promise<void> {
    this.#isAbandoned = true;
    this.#batches = [];
    this.#resumeQuery();
    if (!this.isSettled) return;
    await this.#spillReader?.close();
    await this.#spillBuffer?.close();
  }
}
