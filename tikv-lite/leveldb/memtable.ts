/**
 * The recent writes, in key order. LevelDB has a memtable too, but it can only be read through LevelDB's iterator.
 *
 * Entries are only appended, and their numbers ascend. An entry links to the older entry of the same key, so the number
 * of entries is all that a snapshot needs. Keys and values live in large buffers outside the JavaScript heap, which never
 * change. The index is a B+ tree with two levels, whose leaves hold the number of each key's newest entry.
 *
 * Most of the cost of the index is CPU cache misses. Leaves therefore hold abbreviated keys, and new entries are indexed in
 * batches, unless a read needs them earlier.
 */

import { type Key, readBinary, viewOf, writeBinary } from '../../base/index.ts';
import {
  compareEntry,
  ENTRY_OFFSETS,
  type KeySlice,
  LARGE_VALUE_BYTES,
  NO_VIEW,
  type PackedEntries,
} from '../kv/entries.ts';
import type { KeyOperation, WriteOperation } from '../kv/kv-engine.ts';
import type { SortedBatch } from '../kv/sorted-batch.ts';

export const NO_ENTRY = -1;

const CHUNK_BYTES = 256 << 10;
/** Padding after a chunk, for code that reads whole words. */
const PADDING_BYTES = 4;
const INITIAL_ENTRY_CAPACITY = 1024;
const LEAF_ENTRIES = 128;
const MAX_LEAVES_PER_ALLOCATION = 16;
/** The length of an abbreviated key. It reaches the row id of an index entry, and the timestamp of an old version. */
const ABBREVIATED_KEY_WORDS = 4;
/** Indexing this many entries takes about a millisecond. */
const MAX_UNINDEXED_ENTRIES = 512;
/** Each entry has three links: to its chunk, and to the older and the newer entry of its key. */
const LINKS_PER_ENTRY = 3;
const [CHUNK, OLDER, NEWER] = [0, 1, 2];
/** The places, the links, and a slot in a leaf that is half full. */
const ENTRY_BYTES = 4 * (ENTRY_OFFSETS + LINKS_PER_ENTRY + 2 * (1 + ABBREVIATED_KEY_WORDS));

/** All chunks share one array of places. */
interface Chunk extends PackedEntries {
  places: Int32Array;
}

export interface Leaf {
  readonly entries: Int32Array;
  /** For each entry, the first bytes of its key that follow the prefix. */
  readonly abbreviations: Int32Array;
  /** The length of the prefix that the leaf's bounds share, and with them every key that can belong to it. */
  prefixLength: number;
  count: number;
}

/** A slot of a leaf, or the end of a leaf. It is valid until the next write. */
export interface Position {
  leaf: number;
  slot: number;
}

export class Memtable {
  readonly #leaves = newLeaves(1);
  #spareLeaves: Leaf[] = [];
  /** For each leaf, a lower bound of its keys, which is also the exclusive upper bound of the previous leaf's. */
  readonly #leafLowerBounds: string[] = [''];
  readonly #chunks: Chunk[] = [];
  #offsets = new Int32Array(ENTRY_OFFSETS * INITIAL_ENTRY_CAPACITY);
  #links = new Int32Array(LINKS_PER_ENTRY * INITIAL_ENTRY_CAPACITY);
  #count = 0;
  #indexedCount = 0;
  #sizeBytes = 0;
  /** The chunk to which small entries are added, and the bytes that are used in it. */
  #currentChunkIndex = -1;
  #chunkUsedBytes = CHUNK_BYTES;
  /** For each column family, the position after its last write. Keys often arrive in ascending order. */
  readonly #insertHints: Position[] = [];
  readonly #overwriteHint: Position = { leaf: 0, slot: 0 };
  readonly #scratchKeySlice = { view: NO_VIEW, keyStart: 0, keyEnd: 0 };
  readonly #searchPosition: Position = { leaf: 0, slot: 0 };

  /** `shared` is memory of another thread, which holds the entries for `addShared`. */
  constructor(shared?: Pick<PackedEntries, 'bytes' | 'view'>) {
    if (shared !== undefined)
      this.#chunks.push({ bytes: shared.bytes, view: shared.view, places: this.#offsets, isOfOtherThread: true });
  }

  /** The number of entries, including superseded ones. */
  get count(): number {
    return this.#count;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get leaves(): readonly Leaf[] {
    this.#updateIndex();
    return this.#leaves;
  }

  add(operations: readonly WriteOperation[]): void {
    for (const operation of operations) {
      if (operation.kind === 'run') this.#addSortedBatch(operation);
      else this.#copyOperation(operation);
    }
    if (this.#count - this.#indexedCount >= MAX_UNINDEXED_ENTRIES) this.#updateIndex();
  }

  /** Adds an entry that lies in the shared memory, where its value follows its key. A deletion has the length −1. */
  addShared(keyStart: number, keyLength: number, valueLength: number): void {
    const keyEnd = keyStart + keyLength;
    this.#append(0, keyStart, keyEnd, valueLength < 0 ? -1 : keyEnd, keyEnd + Math.max(0, valueLength));
    if (this.#count - this.#indexedCount >= MAX_UNINDEXED_ENTRIES) this.#updateIndex();
  }

  /** Adds the operation only if its key has an entry, and returns that entry or NO_ENTRY. */
  overwrite(operation: KeyOperation, slice: KeySlice): number {
    this.#updateIndex();
    const position = this.#overwriteHint;
    const { entries, count } = this.#leaves[position.leaf]!;
    const isNext = position.slot < count && this.compare(entries[position.slot]!, slice) === 0;
    if (!isNext && !this.#search(operation.key, slice, position)) return NO_ENTRY;
    this.#copyOperation(operation);
    return this.#supersede(position, this.#indexedCount++);
  }

  isDeletion(entry: number): boolean {
    return this.#offsets[ENTRY_OFFSETS * entry + 2]! < 0;
  }

  /** Returns the key's newest entry among the first `visible` ones, or NO_ENTRY. `slice` holds the bytes of `key`. */
  find(key: Key, slice: KeySlice, visible: number): number {
    const found = this.#searchPosition;
    return this.seek(key, slice, found)
      ? this.visibleEntry(this.#leaves[found.leaf]!.entries[found.slot]!, visible)
      : NO_ENTRY;
  }

  /** Moves `position` behind all smaller keys. Returns whether the key itself is there. */
  seek(key: Key, slice: KeySlice, position: Position): boolean {
    this.#updateIndex();
    return this.#search(key, slice, position);
  }

  #search(key: Key, slice: KeySlice, position: Position): boolean {
    const leaves = this.#leaves;
    let [low, high] = [1, leaves.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#leafLowerBounds[middle]! <= key) low = middle + 1;
      else high = middle;
    }
    position.leaf = low - 1;
    const { entries, abbreviations, prefixLength, count } = leaves[low - 1]!;
    writeAbbreviatedKey(slice.view, slice.keyStart + prefixLength, slice.keyEnd, abbreviatedSearchKey, 0);
    for (low = 0, high = count; low < high;) {
      const middle = (low + high) >>> 1;
      const order = compareToSearchKey(abbreviations, middle) || this.compare(entries[middle]!, slice);
      if (order === 0) {
        position.slot = middle;
        return true;
      }
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    position.slot = low;
    return false;
  }

  /** Goes back from `newest` to the first entry of the same key that is among the first `visible` ones. */
  visibleEntry(newest: number, visible: number): number {
    let entry = newest;
    while (entry >= visible) entry = this.#links[LINKS_PER_ENTRY * entry + OLDER]!;
    return entry;
  }

  /** Returns whether one of the first `count` entries replaces this one. */
  isSuperseded(entry: number, count: number): boolean {
    if (count > this.#indexedCount) this.#updateIndex();
    const newer = this.#links[LINKS_PER_ENTRY * entry + NEWER]!;
    return newer !== NO_ENTRY && newer < count;
  }

  chunkOf(entry: number): PackedEntries {
    return this.#chunks[this.#links[LINKS_PER_ENTRY * entry + CHUNK]!]!;
  }

  keyOf(entry: number): Key {
    const at = ENTRY_OFFSETS * entry;
    return readBinary(this.chunkOf(entry).bytes, this.#offsets[at]!, this.#offsets[at + 1]!) as Key;
  }

  compare(entry: number, key: KeySlice): number {
    return compareEntry(this.chunkOf(entry), entry, key, 0);
  }

  #copyOperation(operation: KeyOperation): void {
    const { key } = operation;
    const value = operation.kind === 'put' ? operation.value : undefined;
    const length = key.length + (value?.length ?? 0);
    const isLarge = length >= LARGE_VALUE_BYTES;
    if (!isLarge && this.#chunkUsedBytes + length > CHUNK_BYTES) {
      this.#currentChunkIndex = this.#newChunk(CHUNK_BYTES);
      this.#chunkUsedBytes = 0;
    }
    const chunk = isLarge ? this.#newChunk(length) : this.#currentChunkIndex;
    const keyStart = isLarge ? 0 : this.#chunkUsedBytes;
    if (!isLarge) this.#chunkUsedBytes += length;
    const { bytes } = this.#chunks[chunk]!;
    const keyEnd = keyStart + writeBinary(bytes, keyStart, key);
    if (value !== undefined) bytes.set(value, keyEnd);
    this.#append(chunk, keyStart, keyEnd, value === undefined ? -1 : keyEnd, keyStart + length);
    this.#sizeBytes += length + ENTRY_BYTES;
  }

  /** The buffer of the batch becomes a chunk. */
  #addSortedBatch({ bytes, view, places, count }: SortedBatch): void {
    const chunk = this.#chunks.push({ bytes, view, places: this.#offsets }) - 1;
    for (let at = 0; at < places.length; at += ENTRY_OFFSETS)
      this.#append(chunk, places[at]!, places[at + 1]!, places[at + 2]!, places[at + 3]!);
    this.#sizeBytes += view.byteLength + count * ENTRY_BYTES;
  }

  #newChunk(length: number): number {
    const bytes = Buffer.allocUnsafeSlow(length + PADDING_BYTES);
    return this.#chunks.push({ bytes, view: viewOf(bytes), places: this.#offsets }) - 1;
  }

  #append(chunk: number, keyStart: number, keyEnd: number, valueStart: number, valueEnd: number): void {
    const entry = this.#count++;
    if (LINKS_PER_ENTRY * entry === this.#links.length) {
      this.#offsets = withDoubledCapacity(this.#offsets);
      this.#links = withDoubledCapacity(this.#links);
      for (const each of this.#chunks) each.places = this.#offsets;
    }
    const [places, links] = [this.#offsets, this.#links];
    places[ENTRY_OFFSETS * entry] = keyStart;
    places[ENTRY_OFFSETS * entry + 1] = keyEnd;
    places[ENTRY_OFFSETS * entry + 2] = valueStart;
    places[ENTRY_OFFSETS * entry + 3] = valueEnd;
    links[LINKS_PER_ENTRY * entry + CHUNK] = chunk;
    links[LINKS_PER_ENTRY * entry + OLDER] = NO_ENTRY;
    links[LINKS_PER_ENTRY * entry + NEWER] = NO_ENTRY;
  }

  #updateIndex(): void {
    while (this.#indexedCount < this.#count) this.#indexEntry(this.#indexedCount++);
  }

  #indexEntry(entry: number): void {
    const slice = this.#scratchKeySlice;
    slice.view = this.chunkOf(entry).view;
    slice.keyStart = this.#offsets[ENTRY_OFFSETS * entry]!;
    slice.keyEnd = this.#offsets[ENTRY_OFFSETS * entry + 1]!;
    const position = (this.#insertHints[slice.view.getUint8(slice.keyStart)] ??= { leaf: 0, slot: 0 });
    if (this.#belongsAt(position, slice)) this.#insert(position, entry, true);
    else if (this.#search(this.keyOf(entry), slice, position)) this.#supersede(position, entry);
    else this.#insert(position, entry, false);
  }

  /** Replaces and returns the entry at `position`, which it leaves behind that slot. */
  #supersede(position: Position, entry: number): number {
    const { entries } = this.#leaves[position.leaf]!;
    const older = entries[position.slot]!;
    this.#links[LINKS_PER_ENTRY * entry + OLDER] = older;
    this.#links[LINKS_PER_ENTRY * older + NEWER] = entry;
    entries[position.slot++] = entry;
    return older;
  }

  /** Returns whether the key is new and belongs at a position that may be outdated. */
  #belongsAt({ leaf, slot }: Position, key: KeySlice): boolean {
    const { entries, count } = this.#leaves[leaf]!;
    if (slot === 0 || slot > count) return false;
    const next = slot < count ? entries[slot] : this.#leaves[leaf + 1]?.entries[0];
    return (next === undefined || this.compare(next, key) > 0) && this.compare(entries[slot - 1]!, key) < 0;
  }

  /** Leaves `position` behind the new entry. Keys that arrive in ascending order leave full leaves behind them. */
  #insert(position: Position, entry: number, isAscending: boolean): void {
    const leaf = this.#leaves[position.leaf]!;
    const { entries, abbreviations } = leaf;
    const slot = position.slot++;
    if (slot < leaf.count) {
      entries.copyWithin(slot + 1, slot, leaf.count);
      abbreviations.copyWithin(
        ABBREVIATED_KEY_WORDS * (slot + 1),
        ABBREVIATED_KEY_WORDS * slot,
        ABBREVIATED_KEY_WORDS * leaf.count,
      );
    }
    entries[slot] = entry;
    this.#abbreviateKeyAt(leaf, slot);
    if (++leaf.count < LEAF_ENTRIES) return;
    this.#splitLeaf(position.leaf, Math.max(LEAF_ENTRIES / 2, isAscending ? slot : 0));
    if (position.slot <= leaf.count) return;
    position.leaf++;
    position.slot -= leaf.count;
  }

  #splitLeaf(at: number, kept: number): void {
    const lower = this.#leaves[at]!;
    const upper = this.#newLeaf();
    upper.entries.set(lower.entries.subarray(kept));
    upper.abbreviations.set(lower.abbreviations.subarray(ABBREVIATED_KEY_WORDS * kept));
    upper.prefixLength = lower.prefixLength;
    upper.count = LEAF_ENTRIES - kept;
    lower.count = kept;
    this.#leaves.splice(at + 1, 0, upper);
    this.#leafLowerBounds.splice(at + 1, 0, this.keyOf(upper.entries[0]!));
    this.#extendLeafPrefix(at);
    this.#extendLeafPrefix(at + 1);
  }

  /** Allocating memory outside the heap is slow, so a large memtable does it for several leaves at once. */
  #newLeaf(): Leaf {
    if (this.#spareLeaves.length === 0)
      this.#spareLeaves = newLeaves(Math.min(MAX_LEAVES_PER_ALLOCATION, this.#leaves.length));
    return this.#spareLeaves.pop()!;
  }

  #extendLeafPrefix(at: number): void {
    const leaf = this.#leaves[at]!;
    const [lowerBound, upperBound] = [this.#leafLowerBounds[at]!, this.#leafLowerBounds[at + 1] ?? ''];
    let length = leaf.prefixLength;
    while (length < upperBound.length && lowerBound[length] === upperBound[length]) length++;
    if (length === leaf.prefixLength) return;
    leaf.prefixLength = length;
    for (let slot = 0; slot < leaf.count; slot++) this.#abbreviateKeyAt(leaf, slot);
  }

  #abbreviateKeyAt({ entries, abbreviations, prefixLength }: Leaf, slot: number): void {
    const at = ENTRY_OFFSETS * entries[slot]!;
    const { view } = this.chunkOf(entries[slot]!);
    writeAbbreviatedKey(view, this.#offsets[at]! + prefixLength, this.#offsets[at + 1]!, abbreviations, slot);
  }
}

function newLeaves(count: number): Leaf[] {
  const leafBytes = 4 * (1 + ABBREVIATED_KEY_WORDS) * LEAF_ENTRIES;
  const memory = new ArrayBuffer(count * leafBytes);
  return Array.from({ length: count }, (_, at) => ({
    entries: new Int32Array(memory, at * leafBytes, LEAF_ENTRIES),
    abbreviations: new Int32Array(memory, at * leafBytes + 4 * LEAF_ENTRIES, ABBREVIATED_KEY_WORDS * LEAF_ENTRIES),
    prefixLength: 0,
    count: 0,
  }));
}

/** Stores the first bytes, padded with zeros, as big-endian words. */
function writeAbbreviatedKey(view: DataView, start: number, end: number, target: Int32Array, slot: number): void {
  for (let word = 0, at = start; word < ABBREVIATED_KEY_WORDS; word++, at += 4) {
    let bits = 0;
    if (at + 4 <= end) bits = view.getInt32(at);
    else for (let byte = 0; at + byte < end; byte++) bits |= view.getUint8(at + byte) << (24 - 8 * byte);
    target[ABBREVIATED_KEY_WORDS * slot + word] = bits;
  }
}

/** The abbreviation of the key that a search looks for. */
const abbreviatedSearchKey = new Int32Array(ABBREVIATED_KEY_WORDS);

function compareToSearchKey(abbreviations: Int32Array, slot: number): number {
  for (let word = 0; word < ABBREVIATED_KEY_WORDS; word++) {
    const bits = abbreviations[ABBREVIATED_KEY_WORDS * slot + word]!;
    if (bits !== abbreviatedSearchKey[word]) return bits >>> 0 < abbreviatedSearchKey[word]! >>> 0 ? -1 : 1;
  }
  return 0;
}

function withDoubledCapacity(numbers: Int32Array): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(2 * numbers.length);
  larger.set(numbers);
  return larger;
}
