/**
 * The primary key index of a segment: its keys in sorted order, in pages that are read on demand, and a directory with
 * the last key of each page. A segment whose rows are not in key order also has a Bloom filter, because its key range
 * usually overlaps with those of all others.
 */

import { assert } from '../../../../base/index.ts';
import { KEY_PAGE_ROWS } from '../limits.ts';
import { hashOfKey, KeyList, NO_ROW } from '../row-keys.ts';
import { decodeArray, encodeArray } from './array-codec.ts';
import type { ChunkReader } from './chunk-reader.ts';
import { decodeIntegers, encodeIntegers } from './integer-codec.ts';
import { CacheSlot } from './part-cache.ts';
import {
  type ChunkWriter,
  type Extent,
  extentAt,
  readChunk,
  type SegmentAccess,
  type SegmentFile,
} from './segment-file.ts';
import type { WordWriter } from './word-writer.ts';

const BLOOM_BITS_PER_KEY = 12;
const BLOOM_PROBES = 6;
/** Stands for the length of keys that differ in length. */
const VARIABLE_WIDTH = 0;

export interface StoredKeys {
  readonly least: string;
  readonly greatest: string;
  readonly directory: Extent;
}

interface PageDirectory {
  readonly lastKeys: KeyList;
  /** The offset, length and checksum of each page. */
  readonly extents: Int32Array;
  /** Empty if the segment has no filter. */
  readonly bloom: Int32Array;
}

interface Page {
  readonly keys: KeyList;
  /** The row of each key. */
  readonly rows: Int32Array;
}

/** Of several versions with one key, the live one is sorted first, which is where a lookup finds it. */
export function writeKeys(chunks: ChunkWriter, keys: KeyList, isLive: (row: number) => boolean): StoredKeys {
  const order = new Int32Array(keys.length);
  for (let row = 0; row < order.length; row++) order[row] = row;
  let sorted = keys;
  let bloom: Int32Array = new Int32Array(0);
  if (!keys.isAscending()) {
    const texts = Array.from(order, (row) => keys.keyAt(row));
    order.sort((a, b) => (texts[a] === texts[b] ? +isLive(b) - +isLive(a) : texts[a]! < texts[b]! ? -1 : 1));
    const isUnique = order.every((row, at) => at === 0 || !isLive(row) || texts[row] !== texts[order[at - 1]!]);
    assert(isUnique, 'a key has at most one live row');
    sorted = new KeyList();
    for (const row of order) sorted.addFrom(keys, row);
    bloom = bloomOf(texts);
  }
  const lastKeys = new KeyList();
  const extents: number[] = [];
  for (let from = 0; from < keys.length; from += KEY_PAGE_ROWS) {
    const to = Math.min(from + KEY_PAGE_ROWS, keys.length);
    const { offset, length, checksum } = chunks.add((writer) => {
      encodeKeys(writer, sorted, from, to);
      encodeArray(writer, order.subarray(from, to));
    });
    extents.push(offset, length, checksum);
    lastKeys.addFrom(sorted, to - 1);
  }
  const directory = chunks.add((writer) => {
    encodeKeys(writer, lastKeys, 0, lastKeys.length);
    encodeArray(writer, Int32Array.from(extents));
    encodeArray(writer, bloom);
  });
  return { least: sorted.keyAt(0), greatest: sorted.keyAt(keys.length - 1), directory };
}

/** Keys of one length usually consist of integers, so each 4 bytes of them are compressed as a column of numbers. */
function encodeKeys(writer: WordWriter, { bytes, ends }: KeyList, from: number, to: number): void {
  const start = ends[from]!;
  const own = ends.subarray(from, to + 1).map((end) => end - start);
  const size = own.every((end, i) => end === i * own[1]!) ? own[1]! : VARIABLE_WIDTH;
  writer.put(to - from, size);
  if (size === VARIABLE_WIDTH) {
    encodeArray(writer, own);
    encodeArray(writer, bytes.subarray(start, ends[to]));
    return;
  }
  const words = new Int32Array(to - from);
  for (let first = 0; first < size; first += 4) {
    const count = Math.min(4, size - first);
    for (let i = 0, at = start + first; i < words.length; i++, at += size) {
      let word = 0;
      for (let k = 0; k < count; k++) word = (word << 8) | bytes[at + k]!;
      words[i] = word;
    }
    encodeIntegers(writer, words);
  }
}

function decodeKeys(reader: ChunkReader): KeyList {
  const length = reader.next();
  const size = reader.next();
  if (size === VARIABLE_WIDTH)
    return new KeyList(length, decodeArray(reader) as Int32Array, decodeArray(reader) as Buffer);
  const bytes = Buffer.allocUnsafeSlow(length * size);
  const view = new DataView(bytes.buffer);
  for (let first = 0; first < size; first += 4) {
    const address = decodeIntegers(reader, length);
    const words = reader.integersAt(address, length);
    reader.release(address);
    if (first + 4 <= size) for (let i = 0, at = first; i < length; i++, at += size) view.setInt32(at, words[i]!);
    else for (let k = first; k < size; k++) setBytes(bytes, k, size, words, 8 * (size - 1 - k));
  }
  const ends = new Int32Array(length + 1);
  for (let i = 1; i <= length; i++) ends[i] = i * size;
  return new KeyList(length, ends, bytes);
}

function setBytes(bytes: Buffer, first: number, step: number, words: Int32Array, shift: number): void {
  for (let i = 0, at = first; i < words.length; i++, at += step) bytes[at] = words[i]! >>> shift;
}

/** Returns the bit that one probe tests, by double hashing. */
function bloomBit(bloom: Int32Array, hash: number, probe: number): number {
  return ((hash + Math.imul(probe, (hash >>> 17) | (hash << 15))) >>> 1) % (32 * bloom.length);
}

function bloomOf(keys: readonly string[]): Int32Array {
  const bloom = new Int32Array(Math.ceil((keys.length * BLOOM_BITS_PER_KEY) / 32));
  for (const key of keys) {
    const hash = hashOfKey(key);
    for (let probe = 0; probe < BLOOM_PROBES; probe++) {
      const bit = bloomBit(bloom, hash, probe);
      bloom[bit >>> 5]! |= 1 << bit;
    }
  }
  return bloom;
}

function mayContain(bloom: Int32Array, hash: number): boolean {
  for (let probe = 0; probe < BLOOM_PROBES && bloom.length > 0; probe++) {
    const bit = bloomBit(bloom, hash, probe);
    if ((bloom[bit >>> 5]! & (1 << bit)) === 0) return false;
  }
  return true;
}

export class KeyIndex {
  readonly #file: SegmentFile;
  readonly #storedKeys: StoredKeys;
  readonly #access: SegmentAccess;
  readonly #directory = new CacheSlot<PageDirectory>();
  readonly #pages: CacheSlot<Page>[] = [];

  constructor(file: SegmentFile, stored: StoredKeys, access: SegmentAccess) {
    this.#file = file;
    this.#storedKeys = stored;
    this.#access = access;
  }

  /**
   * Returns a function that finds the row with a key, or NO_ROW. It takes keys up to the segment's greatest, with their
   * `hashOfKey`. If they ascend, it reads each page at most once.
   */
  createRowLookup(): (key: string, hash: number) => number {
    const directory = this.#readDirectory();
    let page: Page | undefined;
    let pageNumber = -1;
    return (key, hash) => {
      if (!mayContain(directory.bloom, hash)) return NO_ROW;
      const number = directory.lastKeys.lowerBound(key);
      if (page === undefined || number !== pageNumber) page = this.#cachedPage(directory, number);
      pageNumber = number;
      const at = page.keys.lowerBound(key);
      return page.keys.compare(at, key) === 0 ? page.rows[at]! : NO_ROW;
    };
  }

  /** Returns the keys of the segment's `length` rows, in the order of the rows. */
  readAll(length: number): KeyList {
    const directory = this.#readDirectory();
    const pages = Array.from({ length: directory.lastKeys.length }, (_, number) => this.#readPage(directory, number));
    assert(pages.reduce((sum, page) => sum + page.keys.length, 0) === length, 'the index has a key for each row');
    const ranks = new Int32Array(length);
    const pageRows = pages[0]!.rows.length;
    for (const [number, { rows }] of pages.entries()) {
      for (let i = 0; i < rows.length; i++) ranks[rows[i]!] = number * pageRows + i;
    }
    const keys = new KeyList();
    for (const rank of ranks) keys.addFrom(pages[Math.floor(rank / pageRows)]!.keys, rank % pageRows);
    return keys;
  }

  evict(): void {
    for (const slot of [this.#directory, ...this.#pages]) if (slot !== undefined) this.#access.cache.drop(slot);
  }

  #readDirectory(): PageDirectory {
    const { cache } = this.#access;
    const cached = cache.get(this.#directory);
    if (cached !== undefined) return cached;
    const reader = readChunk(this.#file, this.#storedKeys.directory, this.#access);
    const lastKeys = decodeKeys(reader);
    const extents = decodeArray(reader) as Int32Array;
    const bloom = decodeArray(reader) as Int32Array;
    return cache.offer(this.#directory, { lastKeys, extents, bloom }, lastKeys.size + bloom.byteLength);
  }

  #cachedPage(directory: PageDirectory, number: number): Page {
    const { cache } = this.#access;
    this.#pages[number] ??= new CacheSlot();
    const slot = this.#pages[number];
    const cached = cache.get(slot);
    if (cached !== undefined) return cached;
    const page = this.#readPage(directory, number);
    return cache.offer(slot, page, page.keys.size + page.rows.byteLength);
  }

  #readPage({ extents }: PageDirectory, number: number): Page {
    const reader = readChunk(this.#file, extentAt(extents, number), this.#access);
    return { keys: decodeKeys(reader), rows: decodeArray(reader) as Int32Array };
  }
}
