/**
 * The changes that a replica has received, but that the resolved timestamp has not passed yet. Those of a large
 * transaction are spilled to files.
 */

import type { PackedRows } from '../../../engine/index.ts';
import { BLOCK_ROWS } from './limits.ts';
import type { TableStorage } from './saved-table.ts';
import { decodeArray, encodeArray } from './segments/array-codec.ts';
import { ChunkWriter, type Extent, readChunk, type SegmentFile } from './segments/segment-file.ts';

/** The approximate memory for the objects of one batch. */
const BATCH_BYTES = 600;

export interface Change {
  readonly rows: PackedRows;
  readonly at: number;
  readonly time: number;
}

interface RowsWithCommitTimes {
  readonly rows: PackedRows;
  readonly times: Float64Array;
}

/** A file, and the number of batches in it that are still pending. */
interface ChangeSpillFile {
  readonly file: SegmentFile;
  batches: number;
}

interface Batch {
  contents: RowsWithCommitTimes | { readonly spill: ChangeSpillFile; readonly extent: Extent };
  readonly count: number;
  readonly least: number;
  readonly greatest: number;
  /** The changes up to this time have been taken. */
  takenTo: number;
}

function sizeOf({ contents }: Batch): number {
  if (!('rows' in contents)) return 0;
  return BATCH_BYTES + contents.rows.bytes.length + contents.rows.places.byteLength + contents.times.byteLength;
}

export class PendingChanges {
  readonly #storage: TableStorage;
  #batches: Batch[] = [];
  /** The memory that `spill` would free. */
  bytes = 0;

  constructor(storage: TableStorage) {
    this.#storage = storage;
  }

  add(rows: PackedRows, times: Float64Array): void {
    if (rows.count === 0) return;
    const least = times.reduce((one, other) => Math.min(one, other));
    const greatest = times.reduce((one, other) => Math.max(one, other));
    const batch = { contents: { rows, times }, count: rows.count, least, greatest, takenTo: -Infinity };
    this.#batches.push(batch);
    this.bytes += sizeOf(batch);
  }

  spill(): void {
    const chunks = new ChunkWriter();
    const extents = new Map<Batch, Extent>();
    for (const batch of this.#batches) {
      if (!('rows' in batch.contents)) continue;
      const { rows, times } = batch.contents;
      const extent = chunks.add((writer) => {
        for (const array of [rows.bytes, rows.places, times]) encodeArray(writer, array);
      });
      extents.set(batch, extent);
    }
    if (extents.size === 0) return;
    const spill = { file: chunks.finish(), batches: extents.size };
    this.#storage.addSegmentFile(spill.file);
    for (const [batch, extent] of extents) batch.contents = { spill, extent };
    this.bytes = 0;
  }

  /**
   * Removes the changes up to `time`, and yields them in commit order. Each group ends after about a block of rows, or
   * sooner if they are large, unless the times of the next batch overlap with it.
   */
  *take(time: number): Generator<readonly Change[]> {
    const ready = this.#batches.filter(({ least }) => least <= time);
    if (ready.length === 0) return;
    this.#batches = this.#batches.filter(({ greatest }) => greatest > time);
    ready.sort((one, other) => one.least - other.least || one.greatest - other.greatest);
    let group: Change[] = [];
    let bytes = 0;
    let latest = -Infinity;
    for (const batch of ready) {
      if ((group.length >= BLOCK_ROWS || bytes >= this.#storage.partBytes) && batch.least >= latest) {
        yield group.sort(byTime);
        group = [];
        bytes = 0;
      }
      bytes += this.#takeChangesUpTo(batch, time, group);
      latest = Math.max(latest, batch.greatest);
    }
    yield group.sort(byTime);
  }

  /** Returns the size of the rows that the changes keep in memory. */
  #takeChangesUpTo(batch: Batch, time: number, changes: Change[]): number {
    const { rows, times } = this.#read(batch);
    for (let at = 0; at < batch.count; at++) {
      if (times[at]! > batch.takenTo && times[at]! <= time) changes.push({ rows, at, time: times[at]! });
    }
    batch.takenTo = time;
    if (batch.greatest > time) return rows.bytes.length;
    this.bytes -= sizeOf(batch);
    const { contents } = batch;
    if ('spill' in contents && --contents.spill.batches === 0) this.#storage.releaseSegmentFile(contents.spill.file);
    return rows.bytes.length;
  }

  #read({ contents, count }: Batch): RowsWithCommitTimes {
    if ('rows' in contents) return contents;
    const reader = readChunk(contents.spill.file, contents.extent, this.#storage);
    const rows = { bytes: decodeArray(reader) as Buffer, places: decodeArray(reader) as Int32Array, count };
    return { rows, times: decodeArray(reader) as Float64Array };
  }
}

function byTime(one: Change, other: Change): number {
  return one.time - other.time;
}

export function isDeletion({ rows, at }: Change): boolean {
  return rows.places[4 * at + 2] === rows.places[4 * at + 3];
}

/** Packs the rows of changes into one buffer. */
export function packedRows(changes: readonly Change[]): PackedRows {
  const whole = changes[0]!.rows;
  if (changes.length === whole.count && changes.every(({ rows, at }, i) => rows === whole && at === i)) return whole;
  let length = 0;
  for (const { rows, at } of changes) length += rows.places[4 * at + 3]! - rows.places[4 * at]!;
  const bytes = Buffer.allocUnsafe(length);
  const places = new Int32Array(4 * changes.length);
  let to = 0;
  for (const [i, { rows, at }] of changes.entries()) {
    const start = rows.places[4 * at]!;
    for (let part = 0; part < 4; part++) places[4 * i + part] = rows.places[4 * at + part]! - start + to;
    to += rows.bytes.copy(bytes, to, start, rows.places[4 * at + 3]);
  }
  return { bytes, places, count: changes.length };
}
