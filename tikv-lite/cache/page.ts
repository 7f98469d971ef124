/**
 * Entries in key order in 8 KB of memory that the collector never looks into. In words of four bytes:
 *
 *   page:    records… free …slots prefix(12)
 *   slot:    head(1) flags and place of the record(1)
 *   record:  lengths of key and value(1) tag(2) key value, each up to a whole word
 *
 * All keys of a page begin with its prefix, and a head is the four bytes behind it: a search reads slots, which lie together, and
 * mostly one record (Graefe and Larson, "B-tree indexes and CPU caches"). Flags and tags mean what the owner of the page makes of them.
 */

import { type Key, readBinary } from '../../base/index.ts';
import { compareBytes, PLACES } from '../kv/entries.ts';
import type { PackedPairs } from '../kv/packed-pairs.ts';
import type { SortedBatch } from '../kv/sorted-batch.ts';
import { copyAsWords, copyOut, copyWords, wordsFor } from '../kv/word-copy.ts';
import { LONGEST_KEY_BYTES, type Probe } from './probe.ts';

export const PAGE_WORDS = 2048;
export const PAGE_BYTES = 4 * PAGE_WORDS;
/** With the longest key, two such entries fit into a page. */
export const LONGEST_VALUE_BYTES = 3000;

const PREFIX_WORDS = 12;
const SLOT_WORDS = 2;
const HEADER_WORDS = 3;
/** For records and slots; the prefix stands behind it. */
const ROOM_WORDS = PAGE_WORDS - PREFIX_WORDS;
/** Less is not worth moving all records for. */
const TIDIED_WORDS = PAGE_WORDS / 16;
const LOW_HALF = 0xffff;
const SIGN = 1 << 31;
const TAG_UNIT = 2 ** 30;

const scratch = new Int32Array(ROOM_WORDS);

/** What an entry takes of a page. */
export function entryWords(keyLength: number, valueLength: number): number {
  return SLOT_WORDS + HEADER_WORDS + wordsFor(keyLength) + wordsFor(valueLength);
}

export class Page {
  readonly number: number;
  count = 0;
  /** Keys from here on are sought in it, up to where the next page begins. */
  low = '' as Key;
  previous: Page | undefined = undefined;
  next: Page | undefined = undefined;
  /** The slot of the entry that came last. */
  newest = -1;
  /** Views of memory that it shares with other pages, and its first word there. */
  readonly #bytes: Buffer;
  readonly #words: Int32Array;
  readonly #view: DataView;
  readonly #base: number;
  #prefixLength = 0;
  /** Where the records end. */
  #top = 0;
  #usedWords = 0;

  constructor(number: number, bytes: Buffer, words: Int32Array, view: DataView, base: number) {
    this.number = number;
    this.#bytes = bytes;
    this.#words = words;
    this.#view = view;
    this.#base = base;
  }

  /** The share of its room that entries take. */
  get fill(): number {
    return this.#usedWords / ROOM_WORDS;
  }

  /** The slot of the key, or the complement (`~`) of the one where it belongs. */
  search(probe: Probe): number {
    const words = this.#words;
    const prefixLength = this.#prefixLength;
    const shared = this.#sharedWith(probe);
    if (shared < prefixLength) {
      const isBelow = shared === probe.length || probe.bytes[shared]! < this.#bytes[4 * this.#prefixAt() + shared]!;
      return isBelow ? ~0 : ~this.count;
    }
    const head = headOf(probe.bytes, prefixLength);
    // Not `partitionPoint`, because its callback would slow down every read of a key.
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >> 1;
      const other = words[this.#slotAt(middle)]!;
      const order = other < head ? -1 : other > head ? 1 : this.#compare(middle, probe);
      if (order === 0) return middle;
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    return ~low;
  }

  /** How many of its keys are less. */
  countBelow(probe: Probe): number {
    const found = this.search(probe);
    return found < 0 ? ~found : found;
  }

  flags(slot: number): number {
    return this.#words[this.#slotAt(slot) + 1]! >> 16;
  }

  /** Fifteen bits. */
  setFlags(slot: number, flags: number): void {
    const at = this.#slotAt(slot) + 1;
    this.#words[at] = (flags << 16) | (this.#words[at]! & LOW_HALF);
  }

  tag(slot: number): number {
    const record = this.#recordAt(slot);
    return this.#words[record + 1]! * TAG_UNIT + this.#words[record + 2]!;
  }

  /** A whole number from 0 on. */
  setTag(slot: number, tag: number): void {
    const record = this.#recordAt(slot);
    const high = Math.floor(tag / TAG_UNIT);
    this.#words[record + 1] = high;
    this.#words[record + 2] = tag - high * TAG_UNIT;
  }

  keyLength(slot: number): number {
    return this.#words[this.#recordAt(slot)]! & LOW_HALF;
  }

  valueLength(slot: number): number {
    return this.#words[this.#recordAt(slot)]! >> 16;
  }

  key(slot: number): Key {
    const start = 4 * (this.#recordAt(slot) + HEADER_WORDS);
    return readBinary(this.#bytes, start, start + this.keyLength(slot)) as Key;
  }

  /** A copy. */
  value(slot: number): Buffer {
    return copyOut(this.#words, this.#valueAt(slot), this.valueLength(slot));
  }

  copyValue(slot: number, target: Int32Array, to: number): void {
    copyWords(this.#words, this.#valueAt(slot), target, to, wordsFor(this.valueLength(slot)));
  }

  /** Adds the pairs `from` … `to` − 1. Their records are copied in one piece, with whatever lies between them. */
  pack(from: number, to: number, packed: PackedPairs): void {
    const words = this.#words;
    const base = this.#base;
    const [first, behind] = [this.#slotAt(from), this.#slotAt(to)];
    const span = to - from === this.count ? { start: base, end: base + this.#top } : this.#spanOf(from, to);
    const shift = packed.append(this.#view, 4 * span.start, 4 * span.end) - 4 * span.start;
    let at = packed.extend(to - from);
    const { places } = packed;
    for (let slot = first; slot > behind; slot -= SLOT_WORDS) {
      const record = base + (words[slot + 1]! & LOW_HALF);
      const lengths = words[record]!;
      const keyStart = shift + 4 * (record + HEADER_WORDS);
      const valueStart = keyStart + 4 * wordsFor(lengths & LOW_HALF);
      places[at++] = keyStart;
      places[at++] = keyStart + (lengths & LOW_HALF);
      places[at++] = valueStart;
      places[at++] = valueStart + (lengths >> 16);
    }
  }

  /** The words in which the records of these entries lie. */
  #spanOf(from: number, to: number): { readonly start: number; readonly end: number } {
    let start = this.#recordAt(from);
    let last = start;
    for (let slot = from + 1; slot < to; slot++) {
      const record = this.#recordAt(slot);
      if (record < start) start = record;
      if (record > last) last = record;
    }
    return { start, end: last + this.#recordWords(last) };
  }

  /** The first slot from `from` on, `to` at most, whose flags under `mask` are not `wanted`. Those before it get `hit` added, up to three times. */
  passAlike(from: number, to: number, mask: number, wanted: number, hit: number): number {
    const words = this.#words;
    const most = (3 * hit) << 16;
    let slot = from;
    for (let at = this.#slotAt(from) + 1; slot < to; slot++, at -= SLOT_WORDS) {
      const word = words[at]!;
      if (((word >> 16) & mask) !== wanted) break;
      if ((word & most) !== most) words[at] = word + (hit << 16);
    }
    return slot;
  }

  /** Whether an entry of so many words may be inserted now. */
  makeRoom(words: number): boolean {
    if (ROOM_WORDS - this.#top - SLOT_WORDS * this.count >= words) return true;
    if (ROOM_WORDS - this.#usedWords < words + TIDIED_WORDS && this.count > 1) return false;
    this.#tidy();
    return true;
  }

  /** There is room. Its flags and its tag are 0. */
  insert(slot: number, probe: Probe, value: Uint8Array): void {
    this.#fitPrefix(probe);
    const words = this.#words;
    const size = entryWords(probe.length, value.length);
    this.#usedWords += size;
    const record = this.#base + this.#top;
    const keyWords = wordsFor(probe.length);
    words[record] = (value.length << 16) | probe.length;
    words[record + 1] = 0;
    words[record + 2] = 0;
    copyWords(probe.words, 0, words, record + HEADER_WORDS, keyWords);
    this.#bytes.set(value, 4 * (record + HEADER_WORDS + keyWords));
    const at = this.#slotAt(slot);
    const end = this.#slotAt(this.count);
    copyWords(words, end + SLOT_WORDS, words, end, at - end);
    words[at] = headOf(probe.bytes, this.#prefixLength);
    words[at + 1] = this.#top;
    this.#top += size - SLOT_WORDS;
    this.count++;
    this.newest = slot;
  }

  /**
   * Pairs of a run that belong behind its last entry, from `from` on, as long as they fit. They get the flags and the tag of that
   * entry. Answers how many; `probe` is changed.
   */
  append(run: SortedBatch, from: number, probe: Probe): number {
    const count = fitting(run.places, from, ROOM_WORDS - this.#top - SLOT_WORDS * this.count);
    if (count === 0) return 0;
    this.#fitPrefix(probe.setFrom(run, from + count - 1));
    const top = this.#copyIn(run, from, from + count);
    this.#usedWords += top - this.#top + SLOT_WORDS * count;
    this.#top = top;
    this.count += count;
    this.newest = this.count - 1;
    return count;
  }

  /** Answers where the records end. */
  #copyIn({ view, places }: SortedBatch, from: number, to: number): number {
    const words = this.#words;
    const base = this.#base;
    const prefixLength = this.#prefixLength;
    const model = this.#recordAt(this.count - 1);
    const flags = this.flags(this.count - 1) << 16;
    let record = base + this.#top;
    for (let at = PLACES * from, slot = this.#slotAt(this.count); at < PLACES * to; at += PLACES, slot -= SLOT_WORDS) {
      const keyStart = places[at]!;
      const keyEnd = places[at + 1]!;
      // Each has more than the prefix, or it would not be above the entry before it.
      const missingBits = 8 * Math.max(0, keyStart + prefixLength + 4 - keyEnd);
      words[slot] = (view.getInt32(keyStart + prefixLength) & (-1 << missingBits)) ^ SIGN;
      words[slot + 1] = flags | (record - base);
      words[record] = ((places[at + 3]! - places[at + 2]!) << 16) | (keyEnd - keyStart);
      words[record + 1] = words[model + 1]!;
      words[record + 2] = words[model + 2]!;
      const value = copyAsWords(view, keyStart, keyEnd, words, record + HEADER_WORDS);
      record = copyAsWords(view, places[at + 2]!, places[at + 3]!, words, value);
    }
    return record - base;
  }

  /** False, and nothing is changed, where the value takes more words than the present one. */
  overwrite(slot: number, value: Uint8Array): boolean {
    const freed = wordsFor(this.valueLength(slot)) - wordsFor(value.length);
    if (freed < 0) return false;
    this.#bytes.set(value, 4 * this.#valueAt(slot));
    this.#words[this.#recordAt(slot)] = (value.length << 16) | this.keyLength(slot);
    this.#usedWords -= freed;
    return true;
  }

  /** The entries `from` … `to` − 1. */
  remove(from: number, to: number): void {
    if (to - from === this.count) {
      this.#usedWords = 0;
      this.#top = 0;
    } else {
      for (let slot = to - 1; slot >= from; slot--) {
        const record = this.#recordAt(slot);
        const size = this.#recordWords(record);
        this.#usedWords -= SLOT_WORDS + size;
        if (record + size === this.#base + this.#top) this.#top -= size;
      }
      this.#words.copyWithin(
        this.#slotAt(this.count - 1 - (to - from)),
        this.#slotAt(this.count - 1),
        this.#slotAt(to - 1),
      );
    }
    this.count -= to - from;
    this.newest = -1;
  }

  /** The entries from a slot on go to the end of a page that has room for them, and only lesser keys. */
  moveTo(other: Page, from: number): void {
    other.#tidy();
    for (let slot = from; slot < this.count; slot++) {
      const record = this.#recordAt(slot);
      const size = this.#recordWords(record);
      other.#usedWords += SLOT_WORDS + size;
      copyWords(this.#words, record, other.#words, other.#base + other.#top, size);
      other.#words[other.#slotAt(other.count++) + 1] = (this.flags(slot) << 16) | other.#top;
      other.#top += size;
    }
    this.remove(from, this.count);
    this.#findPrefix();
    other.#findPrefix();
  }

  #prefixAt(): number {
    return this.#base + ROOM_WORDS;
  }

  #slotAt(slot: number): number {
    return this.#base + ROOM_WORDS - SLOT_WORDS * (slot + 1);
  }

  #recordAt(slot: number): number {
    return this.#base + (this.#words[this.#slotAt(slot) + 1]! & LOW_HALF);
  }

  #valueAt(slot: number): number {
    const record = this.#recordAt(slot);
    return record + HEADER_WORDS + wordsFor(this.#words[record]! & LOW_HALF);
  }

  #recordWords(record: number): number {
    const lengths = this.#words[record]!;
    return HEADER_WORDS + wordsFor(lengths & LOW_HALF) + wordsFor(lengths >> 16);
  }

  /** How many bytes of the prefix the key begins with. */
  #sharedWith(probe: Probe): number {
    const length = Math.min(this.#prefixLength, probe.length);
    const prefix = this.#prefixAt();
    let word = 0;
    while (word < length >> 2 && this.#words[prefix + word] === probe.words[word]) word++;
    let shared = 4 * word;
    while (shared < length && this.#bytes[4 * prefix + shared] === probe.bytes[shared]) shared++;
    return shared;
  }

  /** The entry's key against one that has the prefix, too. */
  #compare(slot: number, probe: Probe): number {
    const start = 4 * (this.#recordAt(slot) + HEADER_WORDS);
    const from = this.#prefixLength;
    return compareBytes(this.#bytes, start + from, start + this.keyLength(slot), probe.bytes, from, probe.length);
  }

  #fitPrefix(probe: Probe): void {
    if (this.count === 0) {
      this.#prefixLength = Math.min(probe.length, 4 * PREFIX_WORDS);
      copyWords(probe.words, 0, this.#words, this.#prefixAt(), PREFIX_WORDS);
      return;
    }
    const shared = this.#sharedWith(probe);
    if (shared < this.#prefixLength) this.#setHeads(shared);
  }

  /** What the first and the last key share. */
  #findPrefix(): void {
    if (this.count === 0) return;
    const bytes = this.#bytes;
    const first = this.#recordAt(0) + HEADER_WORDS;
    const last = this.#recordAt(this.count - 1) + HEADER_WORDS;
    const length = Math.min(this.keyLength(0), this.keyLength(this.count - 1), 4 * PREFIX_WORDS);
    let shared = 0;
    while (shared < length && bytes[4 * first + shared] === bytes[4 * last + shared]) shared++;
    copyWords(this.#words, first, this.#words, this.#prefixAt(), wordsFor(shared));
    this.#setHeads(shared);
  }

  #setHeads(prefixLength: number): void {
    this.#prefixLength = prefixLength;
    for (let slot = 0; slot < this.count; slot++) {
      const start = 4 * (this.#recordAt(slot) + HEADER_WORDS);
      const length = this.keyLength(slot);
      let head = 0;
      for (let i = prefixLength; i < prefixLength + 4; i++)
        head = (head << 8) | (i < length ? this.#bytes[start + i]! : 0);
      this.#words[this.#slotAt(slot)] = head ^ SIGN;
    }
  }

  /** Closes the holes between the records, and puts them in key order. */
  #tidy(): void {
    let top = 0;
    for (let slot = 0; slot < this.count; slot++) {
      const record = this.#recordAt(slot);
      const size = this.#recordWords(record);
      copyWords(this.#words, record, scratch, top, size);
      this.#words[this.#slotAt(slot) + 1] = (this.flags(slot) << 16) | top;
      top += size;
    }
    copyWords(scratch, 0, this.#words, this.#base, top);
    this.#top = top;
  }
}

/** How many pairs of a run, from `from` on, have room in so many words. */
function fitting(places: Int32Array, from: number, roomWords: number): number {
  let count = 0;
  for (let at = PLACES * from, left = roomWords; at < places.length; at += PLACES, count++) {
    const keyLength = places[at + 1]! - places[at]!;
    const valueLength = places[at + 3]! - places[at + 2]!;
    left -= entryWords(keyLength, valueLength);
    if (left < 0 || keyLength > LONGEST_KEY_BYTES || valueLength > LONGEST_VALUE_BYTES) break;
  }
  return count;
}

/** As a signed number of the same order. */
function headOf(bytes: Uint8Array, at: number): number {
  return ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) ^ SIGN;
}
