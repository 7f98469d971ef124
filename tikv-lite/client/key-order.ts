/**
 * Comparison and MSD radix sort of word-aligned keys. Keys have long common prefixes, which a comparison sort would
 * read repeatedly. Instead, a group is sorted numerically by the first word in which its keys differ, and keys with
 * equal words form new groups.
 */

import { type KeyRange, MIN_KEY } from '../../base/index.ts';
import { ABOVE_ALL_KEYS, endOf } from '../kv/key-tree.ts';

/** Keys indexed by number. Each is word-aligned and zero-padded. */
export interface WordEncodedKeys {
  readonly words: Int32Array;
  /** The first word of each key, followed by the end of the last key. */
  readonly starts: Int32Array;
  /** In bytes. */
  readonly lengths: Int32Array;
}

/** The exclusive upper bound of key numbers. */
const KEY_INDEX_LIMIT = 1 << 16;
const NO_DIFFERENCE = 1 << 29;
/** Groups up to this size use insertion sort. */
const INSERTION_SORT_MAX_KEYS = 8;

/** A range of key numbers whose keys are equal before `word`. */
interface EqualPrefixGroup {
  readonly from: number;
  readonly to: number;
  readonly word: number;
}

/** Encodes the start of a range as key 0, and its end, if it has one, as key 1. */
export function boundsOf(range: KeyRange): WordEncodedKeys {
  const [start, end] = range.start < endOf(range) ? [range.start, endOf(range)] : [MIN_KEY, MIN_KEY];
  const keys = end === ABOVE_ALL_KEYS ? [start] : [start, end];
  const words: number[] = [];
  const starts = [0];
  for (const key of keys) {
    for (let at = 0; at < key.length; at += 4) {
      let word = 0;
      for (let i = Math.min(key.length, at + 4) - 1; i >= at; i--) word = (word << 8) | key.charCodeAt(i);
      words.push(word);
    }
    starts.push(words.length);
  }
  const lengths = keys.map(({ length }) => length);
  return { words: new Int32Array(words), starts: new Int32Array(starts), lengths: new Int32Array(lengths) };
}

/** Returns a negative number, zero or a positive number. */
export function compareKeys(block: WordEncodedKeys, at: number, otherBlock: WordEncodedKeys, otherAt: number): number {
  const { words } = block;
  const others = otherBlock.words;
  const length = block.lengths[at]!;
  const otherLength = otherBlock.lengths[otherAt]!;
  let order = length - otherLength;
  let i = block.starts[at]!;
  let k = otherBlock.starts[otherAt]!;
  for (let left = Math.min(length, otherLength); left > 0; left -= 4, i++, k++) {
    const different = words[i]! ^ others[k]!;
    if (different === 0) continue;
    // The first byte of a word is its lowest.
    const shift = (31 - Math.clz32(different & -different)) & 24;
    order = ((words[i]! >> shift) & 255) - ((others[k]! >> shift) & 255);
    break;
  }
  return order;
}

/** Sorts `numbers` by their keys, which must be distinct. */
export function sortKeys(block: WordEncodedKeys, numbers: Uint16Array): void {
  const groups: EqualPrefixGroup[] = [{ from: 0, to: numbers.length, word: 0 }];
  const packed = new Float64Array(numbers.length);
  for (let group = groups.pop(); group !== undefined; group = groups.pop()) {
    const { from, to } = group;
    if (to - from <= INSERTION_SORT_MAX_KEYS) {
      insertionSort(block, numbers, group);
      continue;
    }
    const word = firstDifference(block, numbers, group);
    if (word === undefined) {
      numbers.subarray(from, to).sort((one, other) => block.lengths[one]! - block.lengths[other]!);
      continue;
    }
    packSortKeys(block, numbers, { from, to, word }, packed);
    packed.subarray(from, to).sort();
    unpackSortKeys(packed, { from, to, word }, numbers, groups);
  }
}

/**
 * Returns the first word in which the keys differ, or undefined if they differ only in length. Keys count as
 * zero-padded.
 */
function firstDifference(
  { words, starts }: WordEncodedKeys,
  numbers: Uint16Array,
  { from, to, word }: EqualPrefixGroup,
): number | undefined {
  const model = starts[numbers[from]!]!;
  const modelWords = starts[numbers[from]! + 1]! - model;
  let found = NO_DIFFERENCE;
  for (let i = from + 1; i < to && found > word; i++) {
    const start = starts[numbers[i]!]!;
    const length = starts[numbers[i]! + 1]! - start;
    const end = Math.min(found, Math.max(length, modelWords));
    let at = word;
    while (at < end && (at < length ? words[start + at] : 0) === (at < modelWords ? words[model + at] : 0)) at++;
    if (at < end) found = at;
  }
  return found === NO_DIFFERENCE ? undefined : found;
}

/** Packs each key's word, in big-endian order, and its number into one sortable value. */
function packSortKeys(
  { words, starts }: WordEncodedKeys,
  numbers: Uint16Array,
  { from, to, word }: EqualPrefixGroup,
  packed: Float64Array,
): void {
  for (let i = from; i < to; i++) {
    const number = numbers[i]!;
    const at = starts[number]! + word;
    const bytes = at < starts[number + 1]! ? words[at]! : 0;
    const head = (bytes << 24) | ((bytes & 0xff00) << 8) | ((bytes >> 8) & 0xff00) | (bytes >>> 24);
    packed[i] = (head >>> 0) * KEY_INDEX_LIMIT + number;
  }
}

/** Unpacks the key numbers, and adds a group for each sequence of keys with an equal word. */
function unpackSortKeys(
  packed: Float64Array,
  { from, to, word }: EqualPrefixGroup,
  numbers: Uint16Array,
  groups: EqualPrefixGroup[],
): void {
  let first = from;
  for (let i = from; i < to; i++) {
    const number = packed[i]! & (KEY_INDEX_LIMIT - 1);
    numbers[i] = number;
    if (i + 1 < to && packed[i + 1]! - packed[i]! + number < KEY_INDEX_LIMIT) continue;
    if (i > first) groups.push({ from: first, to: i + 1, word: word + 1 });
    first = i + 1;
  }
}

function insertionSort(block: WordEncodedKeys, numbers: Uint16Array, { from, to }: EqualPrefixGroup): void {
  for (let i = from + 1; i < to; i++) {
    const number = numbers[i]!;
    let at = i;
    for (; at > from && compareKeys(block, numbers[at - 1]!, block, number) > 0; at--) numbers[at] = numbers[at - 1]!;
    numbers[at] = number;
  }
}
