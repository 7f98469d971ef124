/** Lists of strings whose bytes can be read without decoding them. */

import { viewOf } from '../../../../base/index.ts';
import type { Datum, MemoryTracker } from '../../../../engine/index.ts';
import { entryAt, type TextEntries } from '../../storage/dictionary.ts';
import { ID_BITS, IDS_PER_BLOCK } from '../column-reader.ts';
import type { ValuePool } from '../form.ts';

/** The strings of consecutive ids. Id p is entry p − `first`. */
export class StringChunk implements TextEntries {
  readonly first: number;
  count: number;
  bytes: Buffer;
  /** A view of `bytes`, for reading four of them at once. */
  words: DataView;
  ends: Uint32Array;
  readonly encoding: TextEntries['encoding'];
  /** The replica's own immutable dictionary, which identifies these strings in caches that outlive the query. */
  readonly stored: TextEntries | undefined;

  constructor(first: number, entries: TextEntries, isStored: boolean) {
    this.first = first;
    this.count = entries.count;
    this.bytes = entries.bytes;
    this.words = viewOf(entries.bytes);
    this.ends = entries.ends;
    this.encoding = entries.encoding;
    this.stored = isStored ? entries : undefined;
  }

  /** Returns a run that holds one value, which `setSingleString` replaces. */
  static of(value: string | Uint8Array): StringChunk {
    const encoding = typeof value === 'string' ? 'utf8' : 'binary';
    return new StringChunk(
      0,
      { count: 1, bytes: Buffer.alloc(0), ends: new Uint32Array(2), encoding },
      false,
    ).setSingleString(value);
  }

  setSingleString(value: string | Uint8Array): this {
    const most = typeof value === 'string' ? 3 * value.length : value.length;
    if (most > this.bytes.length) this.resize(2 * most, 0);
    if (typeof value !== 'string') this.bytes.set(value);
    this.ends[1] = typeof value === 'string' ? this.bytes.write(value) : value.length;
    return this;
  }

  /** Replaces the buffer, and keeps its first `used` bytes. */
  resize(size: number, used: number): void {
    const bytes = Buffer.allocUnsafeSlow(size);
    this.bytes.copy(bytes, 0, 0, used);
    this.bytes = bytes;
    this.words = viewOf(bytes);
  }
}

/** Returns the number of bytes with which two entries begin alike. */
export function commonPrefix(one: StringChunk, oneEntry: number, other: StringChunk, otherEntry: number): number {
  const a = one.ends[oneEntry]!;
  const b = other.ends[otherEntry]!;
  const length = Math.min(one.ends[oneEntry + 1]! - a, other.ends[otherEntry + 1]! - b);
  let at = 0;
  while (at + 4 <= length && one.words.getInt32(a + at, true) === other.words.getInt32(b + at, true)) at += 4;
  while (at < length && one.bytes[a + at] === other.bytes[b + at]) at++;
  return at;
}

export function haveSameBytes(one: StringChunk, oneEntry: number, other: StringChunk, otherEntry: number): boolean {
  const length = one.ends[oneEntry + 1]! - one.ends[oneEntry]!;
  if (length !== other.ends[otherEntry + 1]! - other.ends[otherEntry]!) return false;
  return commonPrefix(one, oneEntry, other, otherEntry) === length;
}

export abstract class TextPool implements ValuePool {
  abstract readonly size: number;

  /** Returns the run that contains the id. The caller must not keep many runs, because each may retain a block. */
  abstract chunkOf(id: number): StringChunk;

  at(id: number): Datum {
    const run = this.chunkOf(id);
    return entryAt(run, id - run.first);
  }

  /** Returns the length in UTF-8, or NaN for NO_ID. */
  byteLength(id: number): number {
    if (id < 0) return Number.NaN;
    const { ends, first } = this.chunkOf(id);
    return ends[id - first + 1]! - ends[id - first]!;
  }

  /** Returns the position of a byte from 1, or 0. Returns NaN for NO_ID, or if a character before it is not ASCII. */
  asciiPosition(id: number, byte: number): number {
    if (id < 0) return Number.NaN;
    const { bytes, ends, first } = this.chunkOf(id);
    for (let at = ends[id - first]!, end = ends[id - first + 1]!; at < end; at++) {
      if (bytes[at] === byte) return at - ends[id - first]! + 1;
      if (bytes[at]! > 0x7f) return Number.NaN;
    }
    return 0;
  }

  /** Returns the number of characters, or NaN for NO_ID. */
  characterLength(id: number): number {
    if (id < 0) return Number.NaN;
    const { bytes, ends, first, encoding } = this.chunkOf(id);
    const start = ends[id - first]!;
    const end = ends[id - first + 1]!;
    if (encoding !== 'utf8') return end - start;
    let count = 0;
    for (let at = start; at < end; at++) count += +((bytes[at]! & 0xc0) !== 0x80);
    return count;
  }
}

const INITIAL_BYTES = 1024;
const INITIAL_ENTRIES = 64;
/** Longer strings are copied by `Buffer.copy`, whose call costs as much as copying this many bytes in a loop. */
const MAX_LOOP_COPY_BYTES = 256;

/** A growing list of copied strings, for values that must outlive their block. */
export class TextList extends TextPool {
  readonly size = Number.POSITIVE_INFINITY;
  readonly #chunks: StringChunk[] = [];
  readonly #encoding: TextEntries['encoding'];
  protected readonly memory: MemoryTracker;
  count = 0;

  constructor(isBinary: boolean, memory: MemoryTracker) {
    super();
    this.#encoding = isBinary ? 'binary' : 'utf8';
    this.memory = memory;
  }

  chunkOf(id: number): StringChunk {
    return this.#chunks[id >>> ID_BITS]!;
  }

  /** Appends a copy of the entry and returns its id. Throws error 1037 if the memory quota is exceeded. */
  append(from: StringChunk, entry: number): number {
    const start = from.ends[entry]!;
    const length = from.ends[entry + 1]! - start;
    const run = this.#chunks[this.count >>> ID_BITS] ?? this.#addChunk();
    const to = run.ends[run.count]!;
    if (to + length > run.bytes.length || run.count + 1 === run.ends.length) this.#grow(run, to, length);
    if (length > MAX_LOOP_COPY_BYTES) from.bytes.copy(run.bytes, to, start, start + length);
    else {
      const [source, target] = [from.words, run.words];
      let at = 0;
      for (; at + 4 <= length; at += 4) target.setInt32(to + at, source.getInt32(start + at, true), true);
      for (; at < length; at++) run.bytes[to + at] = from.bytes[start + at]!;
    }
    run.ends[++run.count] = to + length;
    return this.count++;
  }

  /** A run starts a little larger than the one before it, so that it seldom has to grow. */
  #addChunk(): StringChunk {
    const last = this.#chunks.at(-1);
    const size = last === undefined ? INITIAL_BYTES : Math.ceil(last.ends[last.count]! * 1.1);
    const entries = last === undefined ? INITIAL_ENTRIES : IDS_PER_BLOCK + 1;
    this.memory.consume(size + 4 * entries);
    const arrays = { bytes: Buffer.allocUnsafeSlow(size), ends: new Uint32Array(entries) };
    const run = new StringChunk(this.count, { count: 0, ...arrays, encoding: this.#encoding }, false);
    this.#chunks.push(run);
    return run;
  }

  #grow(run: StringChunk, used: number, added: number): void {
    if (used + added > run.bytes.length) {
      const size = Math.max(2 * run.bytes.length, used + added);
      this.memory.consume(size - run.bytes.length);
      run.resize(size, used);
    }
    if (run.count + 1 === run.ends.length) {
      const ends = new Uint32Array(Math.min(4 * run.ends.length, IDS_PER_BLOCK + 1));
      this.memory.consume(ends.byteLength - run.ends.byteLength);
      ends.set(run.ends);
      run.ends = ends;
    }
  }
}

/** Gives access to the bytes of any list of strings. Those that are not stored as bytes are encoded one at a time. */
export class TextCursor {
  readonly #pool: ValuePool;
  readonly #texts: TextPool | undefined;
  #singleStringChunk: StringChunk | undefined;
  /** The entry of the last id that was sought. */
  entry = 0;

  constructor(pool: ValuePool) {
    this.#pool = pool;
    this.#texts = pool instanceof TextPool ? pool : undefined;
  }

  /** The result is valid until the next call. */
  seek(id: number): StringChunk {
    if (this.#texts !== undefined) {
      const run = this.#texts.chunkOf(id);
      this.entry = id - run.first;
      return run;
    }
    const value = this.#pool.at(id) as string | Uint8Array;
    this.#singleStringChunk = this.#singleStringChunk?.setSingleString(value) ?? StringChunk.of(value);
    return this.#singleStringChunk;
  }
}
