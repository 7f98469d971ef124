/**
 * Writes the rows of a table copy to a shadow table, which no statement can see yet. Unique keys are checked but not
 * locked, with at most one lookup request for each batch. The writes are not logged row changes, so they have no order
 * numbers.
 */

import { isPromise, type Key, runInSlices, type ValueOrPromise } from '../../../base/index.ts';
import {
  type EvaluationContext,
  type IndexCodec,
  type IndexEntry,
  SqlError,
  type TableInfo,
  yieldOrInterrupt,
} from '../../../engine/index.ts';
import type { Storage, Transaction } from '../../../tikv-lite/index.ts';
import type { MaxKeyTracker } from './ascending-keys.ts';
import type { StoredRow } from './stored-row.ts';
import type { TableCodec } from './table-codec.ts';
import { TableWriter, valueAt } from './table-writer.ts';

const ROWS_PER_YIELD_CHECK = 64;

/** A unique key that a row takes. `index` is undefined for the record key. */
interface TakenKey {
  readonly key: Key;
  readonly row: StoredRow;
  readonly index: IndexCodec | undefined;
}

export class ShadowRowWriter {
  readonly codec: TableCodec;
  readonly #writer: TableWriter;
  readonly #storage: Storage;
  readonly #evaluation: EvaluationContext;
  readonly #ascendingKeys: MaxKeyTracker | undefined;

  /** `ascendingKeys` must have seen every record key of the table. */
  constructor(storage: Storage, evaluation: EvaluationContext, table: TableInfo, ascendingKeys?: MaxKeyTracker) {
    this.#writer = new TableWriter(table);
    this.codec = this.#writer.codec;
    this.#storage = storage;
    this.#evaluation = evaluation;
    this.#ascendingKeys = ascendingKeys;
  }

  /** Writes the rows that `convert` returns. Throws the error of the first row that has one, such as 1062. */
  async write<T>(
    transaction: Transaction,
    sources: readonly T[],
    convert: (source: T, at: number) => ValueOrPromise<StoredRow | undefined>,
  ): Promise<void> {
    const { texts } = this.codec;
    const yieldPoint = (): ReturnType<typeof yieldOrInterrupt> => yieldOrInterrupt(this.#evaluation);
    const unchecked: TakenKey[] = [];
    try {
      for (let at = 0; at < sources.length; at++) {
        if (at % ROWS_PER_YIELD_CHECK === 0) await yieldPoint();
        const converted = convert(sources[at] as T, at);
        const row = isPromise(converted) ? await converted : converted;
        if (row === undefined) continue;
        this.#put(transaction, row, unchecked);
        for (const text of texts)
          await runInSlices(text.write(transaction, undefined, row, this.#evaluation.timeZone), yieldPoint);
      }
    } catch (error) {
      if (error instanceof SqlError) await this.#checkStoredKeys(transaction, unchecked);
      throw error;
    }
    await this.#checkStoredKeys(transaction, unchecked);
  }

  /** Returns whether a row has the record key. */
  hasRecord(transaction: Transaction, key: Key): ValueOrPromise<boolean> {
    return this.#ascendingKeys?.isGreater(key) !== true && valueAt(transaction, key).then((old) => old !== undefined);
  }

  delete(transaction: Transaction, row: StoredRow): ValueOrPromise<void> {
    const evaluation = this.#evaluation;
    return this.#writer.deleteShadowRow(transaction, row, evaluation.timeZone, () => yieldOrInterrupt(evaluation));
  }

  #put(transaction: Transaction, row: StoredRow, unchecked: TakenKey[]): void {
    const { codec } = this;
    const { handle, values } = row;
    const zone = this.#evaluation.timeZone;
    const key = codec.recordKey(handle);
    if (this.#ascendingKeys?.advanceIfGreater(key) !== true && !codec.hasRowId)
      this.#take(transaction, { key, row, index: undefined }, unchecked);
    transaction.put(key, codec.encodeRow(values, zone));
    for (const index of codec.indexes)
      this.#putEntry(transaction, row, index, index.encode(values, handle, zone), unchecked);
    for (const array of codec.arrays)
      for (const entry of array.entries(values, handle, zone))
        this.#putEntry(transaction, row, entry.index, entry, unchecked);
  }

  #putEntry(
    transaction: Transaction,
    row: StoredRow,
    index: IndexCodec,
    { key, value, distinct }: IndexEntry,
    unchecked: TakenKey[],
  ): void {
    if (distinct) this.#take(transaction, { key, row, index }, unchecked);
    transaction.put(key, value);
  }

  /** Checks a key against the buffered writes, or else leaves it for the lookup at the end of the batch. */
  #take(transaction: Transaction, taken: TakenKey, unchecked: TakenKey[]): void {
    const buffered = transaction.buffered(taken.key);
    if (buffered === undefined) unchecked.push(taken);
    else this.#refuseDuplicate(taken, buffered ?? undefined);
  }

  async #checkStoredKeys({ startTs }: Transaction, keys: readonly TakenKey[]): Promise<void> {
    if (keys.length === 0) return;
    const stored = await this.#storage.snapshot(startTs).batchGet(keys.map(({ key }) => key));
    if (stored.size > 0) for (const taken of keys) this.#refuseDuplicate(taken, stored.get(taken.key));
  }

  #refuseDuplicate({ key, row, index }: TakenKey, existing: Uint8Array | undefined): void {
    if (existing !== undefined && index?.decodeHandle(key, existing) !== row.handle)
      throw this.#writer.dupEntry(row, index);
  }
}
