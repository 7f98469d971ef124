/** A segment: the immutable, compressed form of a block. Each column is read and decoded separately, on demand. */

import { assert, type ColumnId, defined } from '../../../../base/index.ts';
import type { ColumnChunk } from '../column.ts';
import type { Dictionary } from '../dictionary.ts';
import { type ColumnChunkSummary, trimmedColumnChunk } from '../part-summary.ts';
import { exceedsSafeInteger, type KeyList } from '../row-keys.ts';
import type { BlockContents, ColumnReadCounts } from '../table-view.ts';
import { decodeArray, encodeArray } from './array-codec.ts';
import { KeyIndex, type StoredKeys, writeKeys } from './key-index.ts';
import { CacheSlot } from './part-cache.ts';
import { type ColumnChunkLayout, decodeColumnChunk, encodeColumnChunk, type ValueCodec } from './part-codec.ts';
import { ChunkWriter, type Extent, readChunk, type SegmentAccess, type SegmentFile } from './segment-file.ts';

/** The approximate memory for the description of a segment, and of each of its columns. */
const SEGMENT_METADATA_BYTES = 1200;
const COLUMN_METADATA_BYTES = 700;

interface StoredColumn extends Extent, ColumnChunkLayout {
  readonly id: ColumnId;
  /** A summary of dictionary codes lacks its dictionary here. */
  readonly summary: ColumnChunkSummary;
}

/** Everything about a segment that is known without reading its file. It is plain data. */
export interface SegmentFooter {
  readonly length: number;
  readonly columns: readonly StoredColumn[];
  /** Absent only in a segment that is sent to a thread. */
  readonly keys: StoredKeys | undefined;
  /** The insertion times. Undefined if no reader can be older than any row. */
  readonly added: Extent | undefined;
  readonly lastAdded: number;
}

export interface EncodedSegment {
  readonly footer: SegmentFooter;
  readonly file: SegmentFile;
}

/** Encodes a segment one column at a time. */
export class SegmentWriter {
  readonly #chunks = new ChunkWriter();
  readonly #columns: StoredColumn[] = [];
  readonly #length: number;
  readonly #codec: ValueCodec;
  #keys: StoredKeys | undefined;

  constructor(length: number, codec: ValueCodec) {
    assert(length > 0, 'a segment has rows');
    this.#length = length;
    this.#codec = codec;
  }

  addColumn(id: ColumnId, part: ColumnChunk, summary: ColumnChunkSummary): void {
    const trimmed = trimmedColumnChunk(part, this.#length);
    assert(rowCountOf(trimmed) === this.#length, 'a column has one value for each row of its segment');
    let layout: ColumnChunkLayout | undefined;
    const extent = this.#chunks.add((writer) => {
      layout = encodeColumnChunk(writer, trimmed, this.#codec);
    });
    const own = { ...summary, bytes: part.kind === 'values' ? summary.bytes : arrayBytes(trimmed) };
    const stored = own.kind === 'codes' ? { ...own, dictionary: undefined as never } : own;
    this.#columns.push({ id, ...extent, ...layout!, summary: stored });
  }

  addKeys(keys: KeyList, isLive: (row: number) => boolean): void {
    assert(keys.length === this.#length, 'a segment has one key for each row');
    this.#keys = writeKeys(this.#chunks, keys, isLive);
  }

  finish(times: Float64Array | undefined, lastAdded: number): EncodedSegment {
    const length = this.#length;
    const added = times && this.#chunks.add((writer) => encodeArray(writer, times.subarray(0, length)));
    const footer = { length, columns: this.#columns, keys: this.#keys, added, lastAdded };
    return { footer, file: this.#chunks.finish() };
  }
}

/** Encodes some columns of an open block. Its keys are included if `isLive` is given. */
export function encodeOpenBlock(
  contents: BlockContents,
  columns: readonly ColumnId[],
  codec: ValueCodec,
  isLive: ((row: number) => boolean) | undefined,
): EncodedSegment {
  const writer = new SegmentWriter(contents.length, codec);
  for (const id of columns) writer.addColumn(id, contents.part(id)!, contents.summary(id)!);
  if (isLive !== undefined) writer.addKeys(contents.keys(), isLive);
  return writer.finish(contents.readInsertionTimes(), contents.lastAdded);
}

function rowCountOf(part: ColumnChunk): number {
  if (part.kind === 'wide') return part.limbs.length / part.limbCount;
  return 'codes' in part ? part.codes.length : part.values.length;
}

function arrayBytes(part: ColumnChunk): number {
  return Object.values(part).reduce<number>(
    (sum, field) => sum + (ArrayBuffer.isView(field) ? field.byteLength : 0),
    0,
  );
}

class ColumnSlot extends CacheSlot<ColumnChunk> {
  readonly stored: StoredColumn;
  summary: ColumnChunkSummary | undefined;

  constructor(stored: StoredColumn) {
    super();
    this.stored = stored;
  }
}

export class Segment implements BlockContents {
  readonly footer: SegmentFooter;
  readonly file: SegmentFile;
  readonly length: number;
  readonly lastAdded: number;
  /** The decoded size of the largest column. */
  readonly largestColumnBytes: number;
  readonly #access: SegmentAccess;
  readonly #dictionaryOf: (column: ColumnId) => Dictionary;
  readonly #columns: ReadonlyMap<ColumnId, ColumnSlot>;
  readonly #index: KeyIndex | undefined;
  #isRetired = false;

  constructor({ footer, file }: EncodedSegment, access: SegmentAccess, dictionaryOf: (column: ColumnId) => Dictionary) {
    this.footer = footer;
    this.file = file;
    this.length = footer.length;
    this.lastAdded = footer.lastAdded;
    this.largestColumnBytes = footer.columns.reduce((bytes, { summary }) => Math.max(bytes, summary.bytes), 0);
    this.#access = access;
    this.#dictionaryOf = dictionaryOf;
    this.#columns = new Map(footer.columns.map((stored) => [stored.id, new ColumnSlot(stored)]));
    this.#index = footer.keys && new KeyIndex(file, footer.keys, access);
  }

  /** The approximate memory that the segment takes while nothing of it is cached. */
  get residentBytes(): number {
    return SEGMENT_METADATA_BYTES + this.#columns.size * COLUMN_METADATA_BYTES;
  }

  get columnIds(): readonly ColumnId[] {
    return [...this.#columns.keys()];
  }

  get index(): KeyIndex {
    return defined(this.#index, 'the segment has its keys');
  }

  hasWideHandles(): boolean {
    const { least, greatest } = defined(this.footer.keys, 'the segment has its keys');
    return exceedsSafeInteger(least) || exceedsSafeInteger(greatest);
  }

  summary(column: ColumnId): ColumnChunkSummary | undefined {
    const slot = this.#columns.get(column);
    if (slot === undefined) return undefined;
    const { summary } = slot.stored;
    slot.summary ??= summary.kind === 'codes' ? { ...summary, dictionary: this.#dictionaryOf(column) } : summary;
    return slot.summary;
  }

  part(column: ColumnId, counts: ColumnReadCounts = { hits: 0, misses: 0, bytes: 0 }): ColumnChunk | undefined {
    const slot = this.#columns.get(column);
    if (slot === undefined) return undefined;
    const { cache } = this.#access;
    const cached = cache.get(slot);
    if (cached !== undefined) {
      counts.hits++;
      return cached;
    }
    counts.misses++;
    counts.bytes += slot.stored.length;
    const part = this.#decode(slot.stored);
    return this.#isRetired ? part : cache.offer(slot, part, slot.stored.summary.bytes);
  }

  /** Returns a column without changing the cache, for a merge. */
  readWithoutCaching(column: ColumnId): ColumnChunk | undefined {
    const slot = this.#columns.get(column);
    return slot && (slot.value ?? this.#decode(slot.stored));
  }

  /** Caches a column that has just been encoded, if there is room without an eviction. */
  preload(column: ColumnId, part: ColumnChunk, bytes: number): void {
    this.#access.cache.offer(this.#columns.get(column)!, part, bytes);
  }

  #decode(stored: StoredColumn): ColumnChunk {
    const dictionary = stored.summary.kind === 'codes' ? this.#dictionaryOf(stored.id) : undefined;
    const part = decodeColumnChunk(readChunk(this.file, stored, this.#access), stored, dictionary, this.#access.values);
    // The checksum has been verified, so a mismatch is a bug and not damage.
    assert(rowCountOf(part) === this.length, 'a decoded column has one value for each row of its segment');
    return part;
  }

  readInsertionTimes(): Float64Array | undefined {
    const { added } = this.footer;
    return added && (decodeArray(readChunk(this.file, added, this.#access)) as Float64Array);
  }

  keys(): KeyList {
    return this.index.readAll(this.length);
  }

  /** Frees the cached columns of a segment that has left its replica. Running queries can still read it. */
  retire(): void {
    this.#isRetired = true;
    for (const slot of this.#columns.values()) this.#access.cache.drop(slot);
    this.#index?.evict();
  }
}
