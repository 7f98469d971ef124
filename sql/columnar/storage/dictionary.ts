/**
 * Dictionary encoding for string columns. The blocks of a column share one dictionary until it is full. After that, and
 * for binary strings, each block has a dictionary of its own.
 */

import { growBuffer } from './array-growth.ts';
import { MAX_DICTIONARY_ENTRIES } from './limits.ts';
import { mixHashBits } from './row-keys.ts';

/** The first strings of a shared dictionary are also kept decoded. More would slow down every garbage collection. */
const MAX_DECODED_ENTRIES = 4096;
/** The overhead of an entry in addition to its characters, if it is kept decoded and if not. */
const DECODED_ENTRY_BYTES = 80;
const ENTRY_BYTES = 32;
const INITIAL_ENTRIES = 8;
const INITIAL_BYTES = 64;
/** Room for a shorter string is reserved without measuring it. */
const SHORT_STRING_LENGTH = 4096;

/** The entries of a dictionary as concatenated bytes. Only the first `count` entries may be read. */
export interface TextEntries {
  readonly count: number;
  readonly bytes: Buffer;
  /** Element i + 1 is where entry i ends, and the next one starts. */
  readonly ends: Uint32Array;
  /** Character strings are stored as UTF-8 whatever their character set. `ascii` means that no byte is above 127. */
  readonly encoding: 'ascii' | 'utf8' | 'binary';
}

/** Decodes an entry. Binary strings are copied, so that they do not retain the block. */
export function entryAt({ bytes, ends, encoding }: TextEntries, entry: number): string | Uint8Array {
  if (encoding === 'binary') return Buffer.from(bytes.subarray(ends[entry], ends[entry + 1]));
  return bytes.toString(encoding === 'ascii' ? 'latin1' : 'utf8', ends[entry], ends[entry + 1]);
}

/** An append-only list of entries. A full array is replaced by a larger one, so snapshots stay valid. */
class EntryList {
  count = 0;
  bytes: Buffer = Buffer.allocUnsafeSlow(INITIAL_BYTES);
  ends: Uint32Array = new Uint32Array(INITIAL_ENTRIES);
  encoding: TextEntries['encoding'] = 'ascii';

  /** Writes the value after the last entry without adding it, and returns where it ends. */
  write(value: string | Uint8Array): number {
    const start = this.ends[this.count]!;
    const most =
      typeof value === 'string' && value.length < SHORT_STRING_LENGTH ? value.length * 3 : Buffer.byteLength(value);
    if (start + most > this.bytes.length) this.bytes = growBuffer(this.bytes, start, most);
    if (typeof value !== 'string') {
      this.bytes.set(value, start);
      return start + value.length;
    }
    const length = this.bytes.write(value, start, 'utf8');
    if (length !== value.length) this.encoding = 'utf8';
    return start + length;
  }

  /** Adds the value that was last written, and returns its number. */
  commit(end: number): number {
    if (this.count + 1 === this.ends.length) {
      const ends = new Uint32Array(this.ends.length * 2);
      ends.set(this.ends);
      this.ends = ends;
    }
    this.ends[this.count + 1] = end;
    return this.count++;
  }

  get snapshot(): TextEntries {
    return { count: this.count, bytes: this.bytes, ends: this.ends, encoding: this.encoding };
  }
}

/** The dictionary that the blocks of a column share: its distinct strings, numbered in insertion order. */
export class Dictionary {
  readonly #table = new BlockDictionary();
  readonly #decodedStrings: string[] = [];
  readonly #decodedCodes = new Map<string, number>();
  #entries: TextEntries | undefined;
  count = 0;
  /** The approximate memory size. */
  bytes = 0;

  get isFull(): boolean {
    return this.count >= MAX_DICTIONARY_ENTRIES;
  }

  /** Returns the code of a string, adding it if necessary, or undefined if the dictionary is full. */
  codeOf(text: string): number | undefined {
    const code = this.#decodedCodes.get(text) ?? this.#table.codeOf(text, !this.isFull);
    if (code !== this.count) return code === NO_ENTRY ? undefined : code;
    const isDecoded = this.count++ < MAX_DECODED_ENTRIES;
    this.bytes += (isDecoded ? DECODED_ENTRY_BYTES : ENTRY_BYTES) + Buffer.byteLength(text);
    this.#entries = undefined;
    if (isDecoded) this.#decodedCodes.set(text, this.#decodedStrings.push(text) - 1);
    return code;
  }

  textAt(code: number): string {
    return code < MAX_DECODED_ENTRIES ? this.#decodedStrings[code]! : (entryAt(this.entries, code) as string);
  }

  /** Returns the strings from the code `first` on. */
  textsFrom(first: number): string[] {
    return Array.from({ length: this.count - first }, (_, at) => this.textAt(first + at));
  }

  /** The strings as bytes. It is the same object until a string is added. */
  get entries(): TextEntries {
    this.#entries ??= this.#table.entries;
    return this.#entries;
  }
}

const NO_ENTRY = -1;

/** Builds the dictionary of one block. Entries are equal only if their bytes are, so no collation is involved. */
export class BlockDictionary {
  readonly #list = new EntryList();
  /** An open-addressing hash table of pairs: an entry's hash, and its number plus 1. */
  #hashSlots = new Int32Array(2 * INITIAL_ENTRIES);

  /** Starts with a copy of `entries`, which keep their numbers. */
  constructor(entries?: TextEntries) {
    if (entries === undefined) return;
    if (entries.encoding === 'binary') this.#list.encoding = 'binary';
    for (let entry = 0; entry < entries.count; entry++) this.codeOf(entryAt(entries, entry));
  }

  get entries(): TextEntries {
    return this.#list.snapshot;
  }

  /** Returns the number of the value's entry, and adds one if necessary, or else returns NO_ENTRY. */
  codeOf(value: string | Uint8Array, mayAdd = true): number {
    const list = this.#list;
    const end = list.write(value);
    const { bytes, ends } = list;
    const start = ends[list.count]!;
    let hash = 0;
    for (let at = start; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193) + 1;
    hash = mixHashBits(hash) | 0;
    const slots = this.#hashSlots;
    const mask = slots.length - 2;
    let slot = (hash << 1) & mask;
    for (; slots[slot + 1] !== 0; slot = (slot + 2) & mask) {
      const entry = slots[slot + 1]! - 1;
      if (slots[slot] === hash && bytes.compare(bytes, start, end, ends[entry], ends[entry + 1]) === 0) return entry;
    }
    if (!mayAdd) return NO_ENTRY;
    slots[slot] = hash;
    slots[slot + 1] = list.count + 1;
    if (list.count * 4 >= slots.length) this.#rehash();
    return list.commit(end);
  }

  #rehash(): void {
    const old = this.#hashSlots;
    const slots = new Int32Array(old.length * 2);
    const mask = slots.length - 2;
    for (let from = 0; from < old.length; from += 2) {
      if (old[from + 1] === 0) continue;
      let slot = (old[from]! << 1) & mask;
      while (slots[slot + 1] !== 0) slot = (slot + 2) & mask;
      slots[slot] = old[from]!;
      slots[slot + 1] = old[from + 1]!;
    }
    this.#hashSlots = slots;
  }
}
