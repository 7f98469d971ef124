/**
 * Buffers a statement's rows between the session that produces them and the client that fetches them later. A slow
 * reader applies backpressure. If the session is needed for another statement, the remaining rows go to a spillable
 * buffer.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import type { Batch, FieldType, Operator, SpillableRowBuffer } from '../../../engine/index.ts';
import type { OkResult, ResultColumn } from '../../statement/result.ts';
import type { ResultWriter } from '../mysql/session-port.ts';
import { MAX_WAITING_BATCHES } from './limits.ts';

export class QueryResult implements ResultWriter {
  readonly #hold: (types: readonly FieldType[]) => SpillableRowBuffer;
  #columns: readonly ResultColumn[] | undefined;
  /** A procedure may return several result sets. Only the first is kept. */
  #isLater = false;
  #affectedRows = 0;
  #batches: Batch[] = [];
  #held: SpillableRowBuffer | undefined;
  #heldReader: Operator | undefined;
  #isWanted = false;
  #isAbandoned = false;
  #end: { readonly error: unknown } | undefined;
  #resume: (() => void) | undefined;
  readonly #readers: (() => void)[] = [];

  constructor(hold: (types: readonly FieldType[]) => SpillableRowBuffer) {
    this.#hold = hold;
  }

  // ---- the session's side ---------------------------------------------------------------------------------------------

  ok(result: OkResult): void {
    this.#affectedRows += result.affectedRows;
  }

  columns(columns: readonly ResultColumn[]): void {
    this.#isLater = this.#columns !== undefined;
    this.#columns ??= columns;
    this.#wakeReaders();
  }

  rows(batch: Batch): ValueOrPromise<void> {
    if (this.#isLater || this.#isAbandoned) return;
    if (this.#isWanted) {
      this.#held ??= this.#hold((this.#columns ?? []).map(({ type }) => type));
      return this.#held.append(batch);
    }
    this.#batches.push(batch);
    this.#wakeReaders();
    if (this.#batches.length < MAX_WAITING_BATCHES) return;
    return new Promise((resolve) => {
      this.#resume = resolve;
    });
  }

  end(): void {}

  /** Marks the statement as finished. */
  settle(error?: unknown): void {
    this.#end = { error };
    if (this.#isAbandoned) void this.#held?.close();
    this.#wakeReaders();
  }

  /** The query waits for the reader. */
  get isStalled(): boolean {
    return this.#resume !== undefined;
  }

  get isSettled(): boolean {
    return this.#end !== undefined;
  }

  /** Stops applying backpressure, because the session is needed for another statement. */
  release(): void {
    this.#isWanted = true;
    this.#resumeQuery();
  }

  #resumeQuery(): void {
    const resume = this.#resume;
    this.#resume = undefined;
    resume?.();
  }

  #wakeReaders(): void {
    for (const wake of this.#readers.splice(0)) wake();
  }

  // ---- the reader's side ----------------------------------------------------------------------------------------------

  #untilChanged(): Promise<void> {
    return new Promise((resolve) => {
      this.#readers.push(resolve);
    });
  }

  /**
   * Resolves to the columns once they are known, or to an empty list if the statement returns no rows. Rejects with the
   * statement's error.
   */
  async described(): Promise<readonly ResultColumn[]> {
    while (this.#columns === undefined && this.#end === undefined) await this.#untilChanged();
    if (this.#columns === undefined && this.#end?.error !== undefined) throw this.#end.error;
    return this.#columns ?? [];
  }

  /** Waits for the statement to finish. Rejects with its error. */
  async affectedRows(): Promise<number> {
    while (this.#end === undefined) await this.#untilChanged();
    if (this.#end.error !== undefined) throw this.#end.error;
    return this.#affectedRows;
  }

  async next(): Promise<Batch | null> {
    for (;;) {
      const batch = this.#batches.shift();
      if (batch !== undefined) {
        this.#resumeQuery();
        return batch;
      }
      if (this.#end !== undefined) {
        if (this.#end.error !== undefined) throw this.#end.error;
        return this.#nextHeld();
      }
      await this.#untilChanged();
    }
  }

  async #nextHeld(): Promise<Batch | null> {
    if (this.#held === undefined) return null;
    if (this.#heldReader === undefined) {
      this.#heldReader = this.#held.reader();
      await this.#heldReader.open();
    }
    return this.#heldReader.next();
  }

  /** Discards the result. */
  async close(): Promise<void> {
    this.#isAbandoned = true;
    this.#batches = [];
    this.#resumeQuery();
    if (!this.isSettled) return;
    await this.#heldReader?.close();
    await this.#held?.close();
  }
}
