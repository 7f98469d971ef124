/**
 * One of LevelDB's tables, open for reading. Its blocks are found through the index at its end and read many at a time.
 * Each block's checksum is verified before it is unpacked.
 *
 * https://github.com/google/leveldb/blob/main/doc/table_format.md
 */

import { type DiskFile, partitionPoint, partOf, viewOf } from '../../../base/index.ts';
import { giveBackMemory, takeMemory } from '../../kv/buffer-pool.ts';
import { uncompress, uncompressedLength } from '../sstable/snappy.ts';
import { FOOTER_BYTES, footerOf, TRAILER_BYTES, verifiedContents, verifyBlock } from '../sstable/sstable.ts';
import { COPY_SLACK, KEY_SUFFIX_BYTES, type Segment, SegmentBuilder } from './segment.ts';
import type { Segments, Shelf } from './segment-cache.ts';

const SNAPPY = 1;
/** Read at once. */
const CHUNK_BYTES = 512 << 10;

/** Of a segment, at most: what is unpacked in one go. */
const SEGMENT_BLOCKS = 64;
const SEGMENT_BYTES = 128 << 10;

/** New memory for a segment that stays costs more than unpacking it again: the system clears it, and V8 marks its heap for it. */
const PASSING_READS = 2;

/** Consecutive segments as they lie in the file. */
interface Chunk {
  readonly start: number;
  readonly memory: ArrayBuffer;
  readonly bytes: Uint8Array;
}

/** Reads numbers of seven bits a byte, one behind the other. */
class Varints {
  readonly #bytes: Uint8Array;
  at: number;

  constructor(bytes: Uint8Array, at: number) {
    this.#bytes = bytes;
    this.at = at;
  }

  next(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = this.#bytes[this.at++];
      if (byte === undefined) throw new RangeError('beyond the end');
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  }
}

const builder = new SegmentBuilder();
/** Blocks are unpacked here, one after the other. */
let unpacked = new Uint8Array(64 << 10);
let unpackedView = viewOf(unpacked);

/** Opens a table, or answers it when it is open. */
export type OpenTable = () => Promise<Table>;

export class Table {
  readonly #file: DiskFile;
  readonly #segments: Segments;
  /** The index block: for each block a key that is not below its last one, and above all of the blocks before. */
  readonly #index: Uint8Array;
  readonly #keyStarts: readonly number[];
  readonly #keyEnds: readonly number[];
  readonly #starts: readonly number[];
  readonly #ends: readonly number[];
  /** The first block of each segment, and behind them the number of blocks. */
  readonly #firstBlocks: readonly number[];
  readonly #atHand: Shelf = [];
  readonly #unpackings: Uint8ClampedArray;
  /** Read last, until its last segment is unpacked. */
  #chunk: Chunk | undefined;

  private constructor(file: DiskFile, segments: Segments, index: Uint8Array) {
    this.#file = file;
    this.#segments = segments;
    this.#index = index;
    const keyStarts: number[] = [];
    const keyEnds: number[] = [];
    const starts: number[] = [];
    const ends: number[] = [];
    const numbers = new Varints(index, 0);
    for (const end = entriesEnd(viewOf(index), 0, index.length); numbers.at < end; ) {
      if (numbers.next() !== 0) throw new RangeError('an index with shared keys');
      const keyLength = numbers.next();
      numbers.next();
      keyStarts.push(numbers.at);
      numbers.at += keyLength;
      keyEnds.push(numbers.at - KEY_SUFFIX_BYTES);
      const start = numbers.next();
      starts.push(start);
      ends.push(start + numbers.next());
    }
    this.#keyStarts = keyStarts;
    this.#keyEnds = keyEnds;
    this.#starts = starts;
    this.#ends = ends;
    const firstBlocks: number[] = [];
    for (let block = 0; block < starts.length; block++) {
      const first = firstBlocks.at(-1);
      const isFull =
        first === undefined || block - first >= SEGMENT_BLOCKS || ends[block]! - starts[first]! > SEGMENT_BYTES;
      if (isFull) firstBlocks.push(block);
    }
    this.#firstBlocks = [...firstBlocks, starts.length];
    this.#unpackings = new Uint8ClampedArray(firstBlocks.length);
  }

  static async open(file: DiskFile, segments: Segments): Promise<Table> {
    const size = await file.size();
    const { index } = footerOf(await file.read(Math.max(0, size - FOOTER_BYTES), FOOTER_BYTES), size);
    const stored = await file.read(index.start, index.end + TRAILER_BYTES - index.start);
    return new Table(file, segments, verifiedContents(stored, index));
  }

  get segments(): number {
    return this.#firstBlocks.length - 1;
  }

  /** The first segment that may hold `key` or greater ones; `segments` when there is none. */
  find(key: Uint8Array): number {
    return partitionPoint(0, this.segments, (at) => this.#isBelow(this.#firstBlocks[at + 1]! - 1, key));
  }

  #isBelow(block: number, key: Uint8Array): boolean {
    const start = this.#keyStarts[block]!;
    const length = this.#keyEnds[block]! - start;
    for (let i = 0; i < length && i < key.length; i++) {
      const difference = this.#index[start + i]! - key[i]!;
      if (difference !== 0) return difference < 0;
    }
    return length < key.length;
  }

  /** Undefined when it has to be loaded first. */
  segment(number: number): Segment | undefined {
    const known = this.#atHand[number];
    if (known !== undefined) {
      this.#segments.touch(known);
      return known;
    }
    const chunk = this.#chunk;
    const first = this.#firstBlocks[number]!;
    const end = this.#firstBlocks[number + 1]!;
    if (chunk === undefined || this.#starts[first]! < chunk.start) return undefined;
    if (this.#ends[end - 1]! + TRAILER_BYTES > chunk.start + chunk.bytes.length) return undefined;
    const segment = this.#unpack(chunk, first, end);
    this.#segments.keep(segment, this.#atHand, number, ++this.#unpackings[number]! <= PASSING_READS);
    if (this.#ends[end - 1]! + TRAILER_BYTES === chunk.start + chunk.bytes.length) this.#setChunk(undefined);
    return segment;
  }

  /** Reads a segment and those behind it. */
  async load(number: number): Promise<void> {
    const start = this.#starts[this.#firstBlocks[number]!]!;
    let last = number + 1;
    while (last < this.segments && this.#ends[this.#firstBlocks[last + 1]! - 1]! - start <= CHUNK_BYTES) last++;
    const length = this.#ends[this.#firstBlocks[last]! - 1]! + TRAILER_BYTES - start;
    const memory = takeMemory(length);
    const bytes = await this.#file.read(start, length, Buffer.from(memory));
    if (bytes.length < length) throw new RangeError('a table that is cut off');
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
    verifyBlock(bytes, start, { start: this.#starts[block]!, end: this.#ends[block]! });
    const end = this.#ends[block]! - start;
    const stored = partOf(bytes, this.#starts[block]! - start, end);
    const isPacked = bytes[end] === SNAPPY;
    const length = isPacked ? uncompressedLength(stored) : stored.length;
    if (length + COPY_SLACK > unpacked.length) {
      unpacked = new Uint8Array(2 * length + COPY_SLACK);
      unpackedView = viewOf(unpacked);
    }
    if (isPacked) uncompress(stored, unpacked);
    else unpacked.set(stored);
    builder.add(unpacked, unpackedView, 0, entriesEnd(unpackedView, 0, length));
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

/** Behind the entries of a block stand places to start from, and their number. */
function entriesEnd(view: DataView, start: number, end: number): number {
  const at = end - 4 * (view.getUint32(end - 4, true) + 1);
  if (at < start) throw new RangeError('a block without entries');
  return at;
}
