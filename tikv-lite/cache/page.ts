/**
 * A slotted B-tree page that holds entries in key order in 8 KB of off-heap memory. The layout, with sizes in four-byte
 * words:
 *   page:    records… free …slots prefix(12)
 *   slot:    head(1) flags and offset of the record(1)
 *   record:  lengths of key and value(1) tag(2) key value, each padded to a whole word
 *
 * The prefix that all keys of the page share is stored once. A slot's `head` holds the four bytes of its key that
 * follow the prefix. A search therefore reads the contiguous slots and usually only one record (Graefe and Larson,
 * "B-tree indexes and CPU caches"). The code that uses the page defines the meaning of the flags and the tag.
 */

import { type Key, readBinary } from '../../base/index.ts';
import type { BorrowedPairs } from '../kv/borrowed-pairs.ts';
import { compareBytes, ENTRY_OFFSETS } from '../kv/entries.ts';
import type { PackedPairs } from '../kv/packed-pairs.ts';
import type { SortedBatch } from '../kv/sorted-batch.ts';
import { copyAsWords, copyWords, copyWordsToBuffer, wordsFor } from '../kv/word-copy.ts';
import { LONGEST_KEY_BYTES, type SearchKey } from './search-key.ts';

export const PAGE_WORDS = 2048;
export const PAGE_BYTES = 4 * PAGE_WORDS;
/** With the longest key, two such entries fit into a page. */
export const MAX_INLINE_VALUE_BYTES = 3000;

const KEY_PREFIX_WORDS = 12;
const SLOT_WORDS = 2;
const HEADER_WORDS = 3;
/** The space for records and slots. The prefix is stored after it. */
const CAPACITY_WORDS = PAGE_WORDS - KEY_PREFIX_WORDS;
/** The least gain for which compacting the page is worthwhile. */
const MIN_COMPACTION_GAIN_WORDS = PAGE_WORDS / 16;
const LOW_16_BITS_MASK = 0xffff;
const SIGN_BIT = 1 << 31;
const TAG_HIGH_WORD_MULTIPLIER = 2 ** 30;

const scratch = new Int32Array(CAPACITY_WORDS);

/** Returns the number of words that an entry occupies. */
export function entryWords(keyLength: number, valueLength: number): number {
  return SLOT_WORDS + HEADER_WORDS + wordsFor(keyLength) + wordsFor(valueLength);
}

export class Page {
  readonly number: number;
  count = 0;
  /** The lower bound of the page. Its range ends where the next page begins. */
  low = '' as Key;
  previous: Page | undefined = undefined;
  next: Page | undefined = undefined;
  /** The slot of the most recently inserted entry. */
  newest = -1;
  /** Views of a buffer shared with other pages, and the index of this page's first word in it. */
  readonly #bytes: Buffer;
  readonly #words: Int32Array;
  readonly #view: DataView;
  readonly #pageStartOffset: number;
  #prefixLength = 0;
  /** Where the records end. */
  #recordsEndOffset = 0;
  #usedWords = 0;

  constructor(number: number, bytes: Buffer, words: Int32Array, view: DataView, base: number) {
    this.number = number;
    this.#bytes = bytes;
    this.#words = words;
    this.#view = view;
    this.#pageStartOffset = base;
  }

  /** The fraction of the page that entries occupy. */
  get fill(): number {
    return this.#usedWords / CAPACITY_WORDS;
  }

  /** Returns the slot of the key, or the complement (`~`) of its insertion point. */
  search(probe: SearchKey): number {
    const words = this.#words;
    const prefixLength = this.#prefixLength;
    const shared = this.#sharedPrefixLength(probe);
    if (shared < prefixLength) {
      const isBelow = shared === probe.length || probe.bytes[shared]! < this.#bytes[4 * this.#prefixOffset() + shared]!;
      return isBelow ? ~0 : ~this.count;
    }
    const head = abbreviatedKeyOf(probe.bytes, prefixLength);
    if (this.count > 0 && head > words[this.#slotOffset(this.count - 1)]!) return ~this.count;
    // Not `partitionPoint`, because its callback would slow down every read of a key.
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >> 1;
      const other = words[this.#slotOffset(middle)]!;
      const order = other < head ? -1 : other > head ? 1 : this.#compare(middle, probe);
      if (order === 0) return middle;
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    return ~low;
  }

  /** Returns the number of keys below the probe. */
  countBelow(probe: SearchKey): number {
    const found = this.search(probe);
    return found < 0 ? ~found : found;
  }

  flags(slot: number): number {
    return this.#words[this.#slotOffset(slot) + 1]! >> 16;
  }

  /** Flags have fifteen bits. */
  setFlags(slot: number, flags: number): void {
    const at = this.#slotOffset(slot) + 1;
    this.#words[at] = (flags << 16) | (this.#words[at]! & LOW_16_BITS_MASK);
  }

  tag(slot: number): number {
    const record = this.#recordOffset(slot);
    return this.#words[record + 1]! * TAG_HIGH_WORD_MULTIPLIER + this.#words[record + 2]!;
  }

  /** A tag is a non-negative integer. */
  setTag(slot: number, tag: number): void {
    const record = this.#recordOffset(slot);
    const high = Math.floor(tag / TAG_HIGH_WORD_MULTIPLIER);
    this.#words[record + 1] = high;
    this.#words[record + 2] = tag - high * TAG_HIGH_WORD_MULTIPLIER;
  }

  keyLength(slot: number): number {
    return this.#words[this.#recordOffset(slot)]! & LOW_16_BITS_MASK;
  }

  valueLength(slot: number): number {
    return this.#words[this.#recordOffset(slot)]! >> 16;
  }

  key(slot: number): Key {
    const start = 4 * (this.#recordOffset(slot) + HEADER_WORDS);
    return readBinary(this.#bytes, start, start + this.keyLength(slot)) as Key;
  }

  /** Returns a copy of the value. */
  value(slot: number): Buffer {
    return copyWordsToBuffer(this.#words, this.#valueOffset(slot), this.valueLength(slot));
  }

  /** Makes a pair of `into` refer to the entry's key and value in this page. */
  lend(slot: number, into: BorrowedPairs, pair: number): void {
    const record = this.#recordOffset(slot);
    const lengths = this.#words[record]!;
    const key = 4 * (record + HEADER_WORDS);
    const value = key + 4 * wordsFor(lengths & LOW_16_BITS_MASK);
    into.setKey(pair, this.#bytes, key, key + (lengths & LOW_16_BITS_MASK));
    into.setValue(pair, this.#bytes, value, value + (lengths >> 16));
  }

  copyValue(slot: number, target: Int32Array, to: number): void {
    copyWords(this.#words, this.#valueOffset(slot), target, to, wordsFor(this.valueLength(slot)));
  }

  /**
   * Adds the pairs `from` … `to` − 1 to `packed`. Their records are copied as one block, including any holes between
   * them.
   */
  pack(from: number, to: number, packed: PackedPairs): void {
    const words = this.#words;
    const base = this.#pageStartOffset;
    const [first, behind] = [this.#slotOffset(from), this.#slotOffset(to)];
    const span =
      to - from === this.count
        ? { start: base, end: base + this.#recordsEndOffset }
        : this.#wordRangeOfEntries(from, to);
    const shift = packed.append(this.#view, 4 * span.start, 4 * span.end) - 4 * span.start;
    let at = packed.extend(to - from);
    const { places } = packed;
    for (let slot = first; slot > behind; slot -= SLOT_WORDS) {
      const record = base + (words[slot + 1]! & LOW_16_BITS_MASK);
      const lengths = words[record]!;
      const keyStart = shift + 4 * (record + HEADER_WORDS);
      const valueStart = keyStart + 4 * wordsFor(lengths & LOW_16_BITS_MASK);
      places[at++] = keyStart;
      places[at++] = keyStart + (lengths & LOW_16_BITS_MASK);
      places[at++] = valueStart;
      places[at++] = valueStart + (lengths >> 16);
    }
  }

  /** Returns the range of words that contains the records of these entries. */
  #wordRangeOfEntries(from: number, to: number): { readonly start: number; readonly end: number } {
    let start = this.#recordOffset(from);
    let last = start;
    for (let slot = from + 1; slot < to; slot++) {
      const record = this.#recordOffset(slot);
      if (record < start) start = record;
      if (record > last) last = record;
    }
    return { start, end: last + this.#recordWords(last) };
  }

  /**
   * Returns the first slot in `from` … `to` whose flags under `mask` differ from `wanted`. Adds `hit` to the read
   * counters of the slots before it, which saturate at three.
   */
  skipEntriesWithFlags(from: number, to: number, mask: number, wanted: number, hit: number): number {
    const words = this.#words;
    const most = (3 * hit) << 16;
    let slot = from;
    for (let at = this.#slotOffset(from) + 1; slot < to; slot++, at -= SLOT_WORDS) {
      const word = words[at]!;
      if (((word >> 16) & mask) !== wanted) break;
      if ((word & most) !== most) words[at] = word + (hit << 16);
    }
    return slot;
  }

  /** Compacts the page if necessary, and returns whether an entry of this size fits. */
  makeRoom(words: number): boolean {
    if (CAPACITY_WORDS - this.#recordsEndOffset - SLOT_WORDS * this.count >= words) return true;
    if (CAPACITY_WORDS - this.#usedWords < words + MIN_COMPACTION_GAIN_WORDS && this.count > 1) return false;
    this.#compact();
    return true;
  }

  /** Requires that the entry fits. Its flags and tag start as 0. */
  insert(slot: number, probe: SearchKey, value: Uint8Array): void {
    this.#fitPrefixToKey(probe);
    const words = this.#words;
    const size = entryWords(probe.length, value.length);
    this.#usedWords += size;
    const record = this.#pageStartOffset + this.#recordsEndOffset;
    const keyWords = wordsFor(probe.length);
    words[record] = (value.length << 16) | probe.length;
    words[record + 1] = 0;
    words[record + 2] = 0;
    copyWords(probe.words, 0, words, record + HEADER_WORDS, keyWords);
    this.#bytes.set(value, 4 * (record + HEADER_WORDS + keyWords));
    const at = this.#slotOffset(slot);
    const end = this.#slotOffset(this.count);
    copyWords(words, end + SLOT_WORDS, words, end, at - end);
    words[at] = abbreviatedKeyOf(probe.bytes, this.#prefixLength);
    words[at + 1] = this.#recordsEndOffset;
    this.#recordsEndOffset += size - SLOT_WORDS;
    this.count++;
    this.newest = slot;
  }

  /**
   * Appends pairs of a sorted batch, starting at `from`, for as long as they fit. They must sort after the last entry,
   * whose flags and tag they inherit. Returns their number and overwrites `probe`.
   */
  append(run: SortedBatch, from: number, probe: SearchKey): number {
    const count = countEntriesThatFit(
      run.places,
      from,
      CAPACITY_WORDS - this.#recordsEndOffset - SLOT_WORDS * this.count,
    );
    if (count === 0) return 0;
    this.#fitPrefixToKey(probe.setFrom(run, from + count - 1));
    const top = this.#copyFromBatch(run, from, from + count);
    this.#usedWords += top - this.#recordsEndOffset + SLOT_WORDS * count;
    this.#recordsEndOffset = top;
    this.count += count;
    this.newest = this.count - 1;
    return count;
  }

  /** Returns the new end of the records. */
  #copyFromBatch({ view, places }: SortedBatch, from: number, to: number): number {
    const words = this.#words;
    const base = this.#pageStartOffset;
    const prefixLength = this.#prefixLength;
    const model = this.#recordOffset(this.count - 1);
    const flags = this.flags(this.count - 1) << 16;
    let record = base + this.#recordsEndOffset;
    for (
      let at = ENTRY_OFFSETS * from, slot = this.#slotOffset(this.count);
      at < ENTRY_OFFSETS * to;
      at += ENTRY_OFFSETS, slot -= SLOT_WORDS
    ) {
      const keyStart = places[at]!;
      const keyEnd = places[at + 1]!;
      // Each key is longer than the prefix, or it would not sort after the previous entry.
      const missingBits = 8 * Math.max(0, keyStart + prefixLength + 4 - keyEnd);
      words[slot] = (view.getInt32(keyStart + prefixLength) & (-1 << missingBits)) ^ SIGN_BIT;
      words[slot + 1] = flags | (record - base);
      words[record] = ((places[at + 3]! - places[at + 2]!) << 16) | (keyEnd - keyStart);
      words[record + 1] = words[model + 1]!;
      words[record + 2] = words[model + 2]!;
      const value = copyAsWords(view, keyStart, keyEnd, words, record + HEADER_WORDS);
      record = copyAsWords(view, places[at + 2]!, places[at + 3]!, words, value);
    }
    return record - base;
  }

  /** Returns false and changes nothing if the new value needs more words than the old one. */
  overwrite(slot: number, value: Uint8Array): boolean {
    const freed = wordsFor(this.valueLength(slot)) - wordsFor(value.length);
    if (freed < 0) return false;
    this.#bytes.set(value, 4 * this.#valueOffset(slot));
    this.#words[this.#recordOffset(slot)] = (value.length << 16) | this.keyLength(slot);
    this.#usedWords -= freed;
    return true;
  }

  /** Removes the entries `from` … `to` − 1. */
  remove(from: number, to: number): void {
    if (to - from === this.count) {
      this.#usedWords = 0;
      this.#recordsEndOffset = 0;
    } else {
      for (let slot = to - 1; slot >= from; slot--) {
        const record = this.#recordOffset(slot);
        const size = this.#recordWords(record);
        this.#usedWords -= SLOT_WORDS + size;
        if (record + size === this.#pageStartOffset + this.#recordsEndOffset) this.#recordsEndOffset -= size;
      }
      this.#words.copyWithin(
        this.#slotOffset(this.count - 1 - (to - from)),
        this.#slotOffset(this.count - 1),
        this.#slotOffset(to - 1),
      );
    }
    this.count -= to - from;
    this.newest = -1;
  }

  /**
   * Moves the entries from slot `from` on to the end of `other`, which must have space for them and only smaller keys.
   */
  moveTo(other: Page, from: number): void {
    other.#compact();
    for (let slot = from; slot < this.count; slot++) {
      const record = this.#recordOffset(slot);
      const size = this.#recordWords(record);
      other.#usedWords += SLOT_WORDS + size;
      copyWords(this.#words, record, other.#words, other.#pageStartOffset + other.#recordsEndOffset, size);
      other.#words[other.#slotOffset(other.count++) + 1] = (this.flags(slot) << 16) | other.#recordsEndOffset;
      other.#recordsEndOffset += size;
    }
    this.remove(from, this.count);
    this.#computeCommonPrefix();
    other.#computeCommonPrefix();
  }

  #prefixOffset(): number {
    return this.#pageStartOffset + CAPACITY_WORDS;
  }

  #slotOffset(slot: number): number {
    return this.#pageStartOffset + CAPACITY_WORDS - SLOT_WORDS * (slot + 1);
  }

  #recordOffset(slot: number): number {
    return this.#pageStartOffset + (this.#words[this.#slotOffset(slot) + 1]! & LOW_16_BITS_MASK);
  }

  #valueOffset(slot: number): number {
    const record = this.#recordOffset(slot);
    return record + HEADER_WORDS + wordsFor(this.#words[record]! & LOW_16_BITS_MASK);
  }

  #recordWords(record: number): number {
    const lengths = this.#words[record]!;
    return HEADER_WORDS + wordsFor(lengths & LOW_16_BITS_MASK) + wordsFor(lengths >> 16);
  }

  /** Returns how many bytes of the page prefix the key shares. */
  #sharedPrefixLength(probe: SearchKey): number {
    const length = Math.min(this.#prefixLength, probe.length);
    const prefix = this.#prefixOffset();
    let word = 0;
    while (word < length >> 2 && this.#words[prefix + word] === probe.words[word]) word++;
    let shared = 4 * word;
    while (shared < length && this.#bytes[4 * prefix + shared] === probe.bytes[shared]) shared++;
    return shared;
  }

  /** Compares the entry's key with a probe that also has the page prefix. */
  #compare(slot: number, probe: SearchKey): number {
    const start = 4 * (this.#recordOffset(slot) + HEADER_WORDS);
    const from = this.#prefixLength;
    return compareBytes(this.#bytes, start + from, start + this.keyLength(slot), probe.bytes, from, probe.length);
  }

  #fitPrefixToKey(probe: SearchKey): void {
    if (this.count === 0) {
      this.#prefixLength = Math.min(probe.length, 4 * KEY_PREFIX_WORDS);
      copyWords(probe.words, 0, this.#words, this.#prefixOffset(), KEY_PREFIX_WORDS);
      return;
    }
    const shared = this.#sharedPrefixLength(probe);
    if (shared < this.#prefixLength) this.#setAbbreviatedKeys(shared);
  }

  /** Sets the prefix to the common prefix of the first and last key. */
  #computeCommonPrefix(): void {
    if (this.count === 0) return;
    const bytes = this.#bytes;
    const first = this.#recordOffset(0) + HEADER_WORDS;
    const last = this.#recordOffset(this.count - 1) + HEADER_WORDS;
    const length = Math.min(this.keyLength(0), this.keyLength(this.count - 1), 4 * KEY_PREFIX_WORDS);
    let shared = 0;
    while (shared < length && bytes[4 * first + shared] === bytes[4 * last + shared]) shared++;
    copyWords(this.#words, first, this.#words, this.#prefixOffset(), wordsFor(shared));
    this.#setAbbreviatedKeys(shared);
  }

  #setAbbreviatedKeys(prefixLength: number): void {
    this.#prefixLength = prefixLength;
    for (let slot = 0; slot < this.count; slot++) {
      const start = 4 * (this.#recordOffset(slot) + HEADER_WORDS);
      const length = this.keyLength(slot);
      let head = 0;
      for (let i = prefixLength; i < prefixLength + 4; i++)
        head = (head << 8) | (i < length ? this.#bytes[start + i]! : 0);
      this.#words[this.#slotOffset(slot)] = head ^ SIGN_BIT;
    }
  }

  /** Compacts the records and puts them in key order. */
  #compact(): void {
    let top = 0;
    for (let slot = 0; slot < this.count; slot++) {
      const record = this.#recordOffset(slot);
      const size = this.#recordWords(record);
      copyWords(this.#words, record, scratch, top, size);
      this.#words[this.#slotOffset(slot) + 1] = (this.flags(slot) << 16) | top;
      top += size;
    }
    copyWords(scratch, 0, this.#words, this.#pageStartOffset, top);
    this.#recordsEndOffset = top;
  }
}

/** Returns how many pairs of a batch, starting at `from`, fit into `roomWords`. */
function countEntriesThatFit(places: Int32Array, from: number, roomWords: number): number {
  let count = 0;
  for (let at = ENTRY_OFFSETS * from, left = roomWords; at < places.length; at += ENTRY_OFFSETS, count++) {
    const keyLength = places[at + 1]! - places[at]!;
    const valueLength = places[at + 3]! - places[at + 2]!;
    left -= entryWords(keyLength, valueLength);
    if (left < 0 || keyLength > LONGEST_KEY_BYTES || valueLength > MAX_INLINE_VALUE_BYTES) break;
  }
  return count;
}

/** Returns four key bytes as a signed integer that sorts in the same order. */
function abbreviatedKeyOf(bytes: Uint8Array, at: number): number {
  return ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) ^ SIGN_BIT;
}
