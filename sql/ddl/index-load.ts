/**
 * Entries for rows that are older than an index, the way an empty table is loaded: all rows are read at one timestamp, put in
 * the order of the index, on disk where they are many, and written below whatever the writers of the table do meanwhile
 * (`Storage.ingest`). These have kept the index up since the change before ('write-only'), so an entry that is there, or was, is
 * true, and one that is missing belongs to a row that nobody has changed since.
 *
 * Under a unique index two rows may want the same entry. Where a writer was there first, or is at work, the row is looked at once
 * more by itself (`index-fill.ts`).
 */

import { type Key, type KvPair, nextKey, readBinary, type Ts, type ValueOrPromise } from '../../base/index.ts';
import {
  appendIntHandles,
  type Batch,
  columnExpressions,
  type Datum,
  decodeIntHandle,
  type EvaluationContext,
  type EvenPairs,
  emptyVectors,
  encodeIntHandle,
  type FieldType,
  fieldTypes,
  type Handle,
  type IndexCodec,
  type IndexInfo,
  indexRange,
  nullRow,
  type Operator,
  type PackedRows,
  type RowDecoder,
  recordRange,
  Sort,
  type TableInfo,
} from '../../engine/index.ts';
import type { Scanner, Snapshot, Storage } from '../../tikv-lite/index.ts';
import { type TableCodec, tableCodec } from '../table/table-codec.ts';
import { isEmptyRange } from '../table/table-scan.ts';
import { TableWriter } from '../table/table-writer.ts';

/** Rows that are read together. */
const PAGE_ROWS = 1024;
/** Entries that are written together, and how many such pieces are on their way to the log. */
const PIECE = 1024;
const PIECE_BYTES = 64 * 1024;
const MAX_UNDER_WAY = 8;

export interface IndexLoad {
  readonly storage: Storage;
  readonly evaluation: EvaluationContext;
  /** Called every now and then with the number of rows that have their entries. */
  reached(rows: number): Promise<void> | undefined;
  /** The entry of a row has to be looked into: somebody else may have it by right, or the row has changed. */
  settle(row: { readonly start: Key; readonly end: Key }): Promise<void>;
}

/** Answers the number of rows. Throws 1062 where a unique index has duplicates. */
export async function loadIndex(load: IndexLoad, table: TableInfo, index: IndexInfo): Promise<number> {
  const { storage, evaluation } = load;
  const snapshot = storage.snapshot(await storage.currentTs());
  const release = snapshot.hold();
  const loader = new IndexLoader(load, table, index, snapshot.ts);
  // Mostly nothing is there yet: the store knows it from then on, and need not look again for each piece.
  await isEmptyRange(snapshot, indexRange(table.id, index.id));
  const rows = new IndexedRows(snapshot, tableCodec(table), loader.codec.columnOffsets, evaluation);
  const keys = columnExpressions(rows.output).slice(0, index.columns.length);
  const items = index.columns.map(({ descending }, i) => ({ expression: keys[i]!, descending: descending === true }));
  const sorted = new Sort(rows, items, evaluation);
  try {
    await sorted.open();
    for (let batch = await sorted.next(); batch !== null; batch = await sorted.next()) {
      await loader.add(batch);
      evaluation.checkInterrupted();
      await evaluation.yieldIfDue?.();
    }
    return await loader.finish();
  } finally {
    await loader.settled();
    await sorted.close();
    release();
  }
}

/** What the entries of an index are made of: the columns that `offsets` name, and the handle of the row behind them, as a number where it is one. */
class IndexedRows implements Operator {
  readonly output: readonly FieldType[];
  readonly #scanner: Scanner;
  readonly #codec: TableCodec;
  readonly #decoder: RowDecoder;
  readonly #evaluation: EvaluationContext;

  constructor(snapshot: Snapshot, codec: TableCodec, offsets: readonly number[], evaluation: EvaluationContext) {
    const { table } = codec;
    this.output = [
      ...offsets.map((offset) => table.columns[offset]!.type),
      table.isCommonHandle ? fieldTypes.longtext() : fieldTypes.bigint(),
    ];
    this.#scanner = snapshot.scan(recordRange(table.id), {});
    this.#codec = codec;
    this.#decoder = codec.decoder(offsets);
    this.#evaluation = evaluation;
  }

  open(): void {}

  async next(): Promise<Batch | null> {
    const { timeZone } = this.#evaluation;
    const { isCommonHandle } = this.#codec.table;
    const columns = emptyVectors(this.output.length);
    const handles = columns[columns.length - 1]!;
    const packed = await this.#scanner.nextPacked?.(PAGE_ROWS);
    if (packed !== undefined) {
      this.#decoder.appendAll(columns.slice(0, -1), packed, timeZone);
      if (isCommonHandle) appendCommonHandles(handles, packed, this.#codec.recordPrefix.length);
      else appendIntHandles(handles, packed);
      packed.release?.();
    } else {
      for (const { key, value } of await this.#scanner.next(PAGE_ROWS)) {
        const handle = this.#codec.handleOf(key);
        const values = this.#decoder.decode(handle, value, timeZone);
        for (let i = 0; i < values.length; i++) columns[i]!.push(values[i]!);
        handles.push(isCommonHandle ? handle : decodeIntHandle(handle));
      }
    }
    if (handles.length === 0) return null;
    return {
      length: handles.length,
      columns: columns.map((values, i) => ({ kind: 'plain', type: this.output[i]!, values })),
    };
  }

  close(): ValueOrPromise<void> {
    this.#scanner.close();
  }
}

/** `start`: where they stand in the keys. */
function appendCommonHandles(handles: Datum[], { bytes, places, count }: PackedRows, start: number): void {
  for (let at = 0; at < 4 * count; at += 4) handles.push(readBinary(bytes, places[at]! + start, places[at + 1]!));
}

interface Piece {
  readonly pairs: KvPair[];
  /** By key, where a key can belong to one row only. */
  readonly handles: Map<Key, Handle> | undefined;
  sizeBytes: number;
  /** The order of the columns is that of the keys but for rows that are equal in it. */
  isInOrder: boolean;
}

class IndexLoader {
  readonly codec: IndexCodec;
  readonly #load: IndexLoad;
  readonly #writer: TableWriter;
  readonly #asOf: Ts;
  /** One row of the table, of which only what the index needs is ever filled in. */
  readonly #values: Datum[];
  readonly #offsets: readonly number[];
  #piece: Piece;
  #lastKey = '' as Key;
  #rows = 0;
  readonly #underWay: Promise<void>[] = [];

  constructor(load: IndexLoad, table: TableInfo, index: IndexInfo, asOf: Ts) {
    this.#load = load;
    this.#writer = new TableWriter(table);
    this.codec = this.#writer.codec.indexCodec(index);
    this.#asOf = asOf;
    this.#offsets = this.codec.columnOffsets;
    this.#values = nullRow(table.columns.length);
    this.#piece = this.#newPiece();
  }

  #newPiece(): Piece {
    return { pairs: [], handles: this.codec.index.unique ? new Map() : undefined, sizeBytes: 0, isInOrder: true };
  }

  /** Rows of `IndexedRows`, in the order of the index. */
  async add(batch: Batch): Promise<void> {
    const even = this.codec.encodeEvenly(batch);
    if (even !== undefined) {
      await this.#write();
      return this.#send(this.#ingestEven(even));
    }
    for (let row = this.#fill(batch, 0); row < batch.length; row = this.#fill(batch, row)) await this.#write();
  }

  /** Until the piece is full; answers the first row that is left. */
  #fill({ length, columns }: Batch, from: number): number {
    const { timeZone } = this.#load.evaluation;
    const handles = columns[columns.length - 1]!.values as (Handle | number | bigint)[];
    const { codec } = this;
    const piece = this.#piece;
    const values = this.#values;
    const offsets = this.#offsets;
    const end = Math.min(length, from + PIECE - piece.pairs.length);
    let row = from;
    for (; row < end && piece.sizeBytes < PIECE_BYTES; row++) {
      for (let i = 0; i < offsets.length; i++) values[offsets[i]!] = columns[i]!.values[row]!;
      const read = handles[row]!;
      const handle = typeof read === 'string' ? read : encodeIntHandle(read);
      const entry = codec.encode(values, handle, timeZone);
      const { key } = entry;
      if (entry.distinct) this.#claim(key, handle);
      if (key < this.#lastKey) piece.isInOrder = false;
      this.#lastKey = key;
      piece.pairs.push(entry);
      piece.sizeBytes += key.length + entry.value.length;
    }
    return row;
  }

  /** Where only the beginning of a column counts, others may stand between two equal ones. */
  #claim(key: Key, handle: Handle): void {
    const { handles } = this.#piece;
    if (key === this.#lastKey || handles?.has(key) === true)
      throw this.#writer.dupEntry({ handle, values: this.#values.slice() }, this.codec);
    handles?.set(key, handle);
  }

  async #write(): Promise<void> {
    const piece = this.#piece;
    if (piece.pairs.length === 0) return;
    this.#piece = this.#newPiece();
    await this.#send(this.#ingest(piece));
  }

  async #send(written: Promise<void>): Promise<void> {
    // Whoever waits for it hears of its failure.
    written.catch(() => undefined);
    this.#underWay.push(written);
    if (this.#underWay.length >= MAX_UNDER_WAY) await this.#underWay.shift();
    await this.#load.reached(this.#rows);
    await this.#load.evaluation.yieldIfDue?.();
  }

  async #ingestEven(pairs: EvenPairs): Promise<void> {
    await this.#load.storage.ingest!(pairs, { asOf: this.#asOf, areDistinct: false });
    this.#rows += pairs.count;
  }

  async #ingest({ pairs, handles, isInOrder }: Piece): Promise<void> {
    if (!isInOrder) pairs.sort((left, right) => (left.key < right.key ? -1 : 1));
    const distinct = handles === undefined || handles.size === 0 ? [] : pairs.filter(({ key }) => handles.has(key));
    const others = distinct.length === 0 ? pairs : pairs.filter(({ key }) => handles?.has(key) !== true);
    const { storage } = this.#load;
    if (others.length > 0) await storage.ingest!(others, { asOf: this.#asOf, areDistinct: false });
    const left = distinct.length > 0 ? await storage.ingest!(distinct, { asOf: this.#asOf, areDistinct: true }) : [];
    for (const key of left) {
      const start = this.#writer.codec.recordKey(handles!.get(key)!);
      await this.#load.settle({ start, end: nextKey(start) });
    }
    this.#rows += pairs.length;
  }

  async finish(): Promise<number> {
    await this.#write();
    await Promise.all(this.#underWay);
    return this.#rows;
  }

  /** Nothing is under way any more, whatever came of it. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#underWay);
  }
}
