/**
 * A batch of table rows that are still in the row format. A consumer that knows it can copy their strings without
 * decoding them. For any other consumer it is an ordinary batch, whose columns are decoded when it first reads them.
 */

import { copyRange } from '../../base/index.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { TimeZone } from '../types/time-zone.ts';
import type { Batch, Vector } from '../vector/batch.ts';
import { batchOf, emptyVectors } from '../vector/row-store.ts';
import { newInt32s } from '../vector/small-arrays.ts';
import {
  type BorrowedRows,
  type ByteSpan,
  type PackedRows,
  packedRowsBytes,
  type RowDecoder,
  type UndecodedRows,
} from './row-decoder.ts';

/** How the rows of a scan are decoded. */
export interface StoredLayout {
  readonly decoder: RowDecoder;
  /** The types of the decoder's columns. */
  readonly types: readonly FieldType[];
}

export class StoredBatch implements Batch {
  readonly length: number;
  readonly #rows: PackedRows;
  readonly #layout: StoredLayout;
  readonly #zone: TimeZone;
  /** For each column of the batch, the column of the decoder. */
  readonly #positions: readonly number[];
  #columns: readonly Vector[] | undefined;

  /** The batch takes over packed rows, and copies borrowed ones. */
  constructor(
    rows: UndecodedRows,
    layout: StoredLayout,
    zone: TimeZone,
    positions: readonly number[] = layout.types.map((_, i) => i),
  ) {
    this.length = rows.count;
    this.#rows = 'buffers' in rows ? packRows(rows) : rows;
    this.#layout = layout;
    this.#zone = zone;
    this.#positions = positions;
  }

  get columns(): readonly Vector[] {
    if (this.#columns !== undefined) return this.#columns;
    const { decoder, types } = this.#layout;
    const vectors = emptyVectors(types.length);
    decoder.appendAll(vectors, this.#rows, this.#zone);
    const { columns } = batchOf(vectors, types, this.length);
    this.#columns = this.#positions.map((position) => columns[position]!);
    return this.#columns;
  }

  /** The buffer that `locateString` refers to. */
  get bytes(): Buffer {
    return this.#rows.bytes;
  }

  /** The size of the rows, which is known without decoding them. */
  get sizeBytes(): number {
    return packedRowsBytes(this.#rows);
  }

  slice(start: number, end: number): StoredBatch {
    const rows = { bytes: this.bytes, places: this.#rows.places.subarray(4 * start, 4 * end), count: end - start };
    return new StoredBatch({ ...rows, release: () => this.release() }, this.#layout, this.#zone, this.#positions);
  }

  project(columns: readonly number[]): StoredBatch {
    const positions = columns.map((column) => this.#positions[column]!);
    return new StoredBatch(this.#rows, this.#layout, this.#zone, positions);
  }

  /** Selects the row that `value` and `locateString` read. No other row may be decoded in between. */
  openRow(row: number): void {
    this.#layout.decoder.openRow(this.#rows, row, this.#zone);
  }

  value(column: number): Datum {
    return this.#layout.decoder.columnValue(this.#positions[column]!, this.#zone);
  }

  /** See `RowDecoder.locateString`. */
  locateString(column: number, span: ByteSpan): boolean {
    return this.#layout.decoder.locateString(this.#positions[column]!, span);
  }

  /** Lets the storage reuse the buffer. Only the last consumer of the rows may call it. */
  release(): void {
    this.#rows.release?.();
  }
}

/** Buffers of up to this size are reused, because each new one brings the next full garbage collection closer. */
const SPARE_BUFFER_BYTES = 512 << 10;
/** Node takes smaller buffers from a pool of its own. */
const MIN_SPARE_USE_BYTES = 4096;
let spareBuffer: Buffer | undefined;

function packRows(rows: BorrowedRows): PackedRows {
  const { buffers, count } = rows;
  const size = packedRowsBytes(rows);
  let bytes = spareBuffer;
  if (bytes !== undefined && size >= MIN_SPARE_USE_BYTES && size <= bytes.length) spareBuffer = undefined;
  else bytes = Buffer.allocUnsafe(size);
  const places = newInt32s(4 * count);
  for (let part = 0, used = 0; part < 2 * count; part++) {
    const source = buffers[part]!;
    const start = rows.places[2 * part]!;
    const end = rows.places[2 * part + 1]!;
    places[2 * part] = used;
    copyRange(source, start, end, bytes, used);
    used += end - start;
    places[2 * part + 1] = used;
  }
  const own = bytes;
  const release = (): void => {
    if (size >= MIN_SPARE_USE_BYTES && own.length <= SPARE_BUFFER_BYTES && own.length > (spareBuffer?.length ?? 0))
      spareBuffer = own;
  };
  return { bytes, places, count, release };
}
