/**
 * Reads an SSTable for scans that bypass LevelDB's iterator. It reads many blocks at a time, verifies their checksums,
 * and decompresses them into cached segments (`segment.ts`).
 */

import { type DiskFile, partitionPoint, viewOf } from '../../../base/index.ts';
import { giveBackMemory, takeMemory } from '../../kv/buffer-pool.ts';
import { entriesEnd, FOOTER_BYTES, footerOf, TRAILER_BYTES, verifiedContents } from '../sstable/sstable.ts';
import { TableIndex } from '../sstable/table-index.ts';
import { COPY_SLACK, type Segment, SegmentBuilder } from './segment.ts';
import type { Segments, Shelf } from './segment-cache.ts';

/** The size of one file read. */
const CHUNK_BYTES = 512 << 10;

/** The maximum size of a segment, the unit of decompression. */
const SEGMENT_BLOCKS = 64;
const SEGMENT_BYTES = 128 << 10;

/**
 * A segment is cached permanently only after this many reads. New memory costs more than decompressing again: the OS
 * clears it, and it triggers marking in V8.
 */
const PASSING_READS = 2;

/** Consecutive segments as they are stored in the file. */
interface Chunk {
  readonly start: number;
  readonly memory: ArrayBuffer;
  readonly bytes: Uint8Array;
}

const builder = new SegmentBuilder();
/** The shared buffer into which blocks are decompressed. */
let unpacked = new Uint8Array(64 << 10);
let unpackedView = viewOf(unpacked);

function unpackingBuffer(length: number): Uint8Array {
  if (length + COPY_SLACK > unpacked.length) {
    unpacked = new Uint8Array(2 * length + COPY_SLACK);
    unpackedView = viewOf(unpacked);
  }
  return unpacked;
}

/** Opens an SSTable, or returns it if it is already open. */
export type OpenTable = () => Promise<Table>;

export class Table {
  readonly #file: DiskFile;
  readonly #segments: Segments;
  readonly #index: TableIndex;
  /** The first block of each segment, followed by the number of blocks. */
  readonly #firstBlocks: readonly number[];
  readonly #atHand: Shelf = [];
  readonly #unpackings: Uint8ClampedArray;
  /** The most recently read chunk, kept until its last segment is decompressed. */
  #chunk: Chunk | undefined;

  private constructor(file: DiskFile, segments: Segments, index: TableIndex) {
    this.#file = file;
    this.#segments = segments;
    this.#index = index;
    const firstBlocks: number[] = [];
    for (let block = 0; block < index.blocks; block++) {
      const first = firstBlocks.at(-1);
      const isFull =
        first === undefined ||
        block - first >= SEGMENT_BLOCKS ||
        index.offsetOf(block + 1) - index.offsetOf(first) > SEGMENT_BYTES;
      if (isFull) firstBlocks.push(block);
    }
    this.#firstBlocks = [...firstBlocks, index.blocks];
    this.#unpackings = new Uint8ClampedArray(firstBlocks.length);
  }

  static async open(file: DiskFile, segments: Segments): Promise<Table> {
    const size = await file.size();
    const { index } = footerOf(await file.read(Math.max(0, size - FOOTER_BYTES), FOOTER_BYTES), size);
    const stored = await file.read(index.start, index.end + TRAILER_BYTES - index.start);
    return new Table(file, segments, new TableIndex(verifiedContents(stored, index)));
  }

  get segments(): number {
    return this.#firstBlocks.length - 1;
  }

  /** Returns the first segment that may hold `key` or a greater key, or `segments` if there is none. */
  find(key: Uint8Array): number {
    const block = this.#index.firstBlockOf(key);
    return partitionPoint(0, this.segments, (at) => this.#firstBlocks[at + 1]! <= block);
  }

  #offsetOf(segment: number): number {
    return this.#index.offsetOf(this.#firstBlocks[segment]!);
  }

  /** Returns undefined if the segment has to be loaded first. */
  segment(number: number): Segment | undefined {
    const known = this.#atHand[number];
    if (known !== undefined) {
      this.#segments.touch(known);
      return known;
    }
    const chunk = this.#chunk;
    const first = this.#firstBlocks[number]!;
    const end = this.#firstBlocks[number + 1]!;
    if (chunk === undefined || this.#offsetOf(number) < chunk.start) return undefined;
    if (this.#offsetOf(number + 1) > chunk.start + chunk.bytes.length) return undefined;
    const segment = this.#unpack(chunk, first, end);
    this.#segments.keep(segment, this.#atHand, number, ++this.#unpackings[number]! <= PASSING_READS);
    if (this.#offsetOf(number + 1) === chunk.start + chunk.bytes.length) this.#setChunk(undefined);
    return segment;
  }

  /** Reads a segment and, as read-ahead, the following ones. */
  async load(number: number): Promise<void> {
    const start = this.#offsetOf(number);
    let last = number + 1;
    while (last < this.segments && this.#offsetOf(last + 1) - start <= CHUNK_BYTES) last++;
    const length = this.#offsetOf(last) - start;
    const memory = takeMemory(length);
    const bytes = await this.#file.read(start, length, Buffer.from(memory));
    if (bytes.length < length) throw new RangeError('corrupt SSTable: the file is truncated');
    this.#setChunk({ start, memory, bytes });
  }

  #setChunk(chunk: Chunk | undefined): void {
    if (this.#chunk !== undefined) giveBackMemory(this.#chunk.memory);
    this.#chunk = chunk;
  }

  #unpack(chunk: Chunk, first: number, behind: number): Segment {
    try {
      for (let block = first; block < behind; block++) this.#addBlock(chunk, block);
      return builder.finish();
    } catch (error) {
      builder.clear();
      throw error;
    }
  }

  #addBlock({ start, bytes }: Chunk, block: number): void {
    const contents = verifiedContents(bytes, this.#index.block(block), start, unpackingBuffer);
    builder.add(unpacked, unpackedView, 0, entriesEnd(contents));
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}
