/**
 * A sorted write batch: many pairs in key order, written as one operation. They are stored in one buffer in the Raft
 * log's encoding of puts, so the log takes them with one copy, and neither the cache nor LevelDB's batch needs an
 * object or string per pair.
 *
 *   1 · length of the key (varint) · key · length of the value (varint) · value
 */

import {
  assert,
  ByteReader,
  bufferOver,
  type Key,
  type KeyRange,
  readBinary,
  viewOf,
  writeBinary,
  writeUvarint,
} from '../../base/index.ts';
import { type FixedWidthPairs, HANDLE_START } from '../../engine/index.ts';
import { ENTRY_OFFSETS } from './entries.ts';
import { endOf } from './key-tree.ts';
import type { KeyOperation, WriteOperation } from './kv-engine.ts';
import { RecordAllocator } from './record-allocator.ts';

export const OPERATION_PUT = 1;
/** The size of a sorted batch, which is passed to LevelDB without yielding. */
export const PAIRS_PER_BATCH = 1024;
/** Fewer pairs share their batch with those of the next table. */
const MIN_PAIRS_OF_TABLE = 32;
/** The overhead of a pair: its kind, its column family and two lengths. */
const MAX_FRAMING_BYTES = 10;
/** Padding after the last pair, for code that reads whole words. */
const PADDING_BYTES = 4;

export class SortedBatchWriter {
  readonly #columnFamilyByte: number;
  readonly #bytes: Buffer;
  readonly #offsets: Int32Array;
  #count = 0;
  #writeOffset = 0;
  #sizeBytes = 0;
  #lastKey = '' as Key;

  /**
   * `family` is the character prefixed to each key. `room` gives the number of pairs and the total size of their keys
   * and values.
   */
  constructor(family: string, room: { readonly pairs: number; readonly bytes: number }) {
    this.#columnFamilyByte = family.charCodeAt(0);
    this.#bytes = Buffer.allocUnsafeSlow(room.bytes + room.pairs * MAX_FRAMING_BYTES + PADDING_BYTES);
    this.#offsets = new Int32Array(ENTRY_OFFSETS * room.pairs);
  }

  /** Adds a pair whose value is the concatenation of `head` and `tail`. */
  add(key: Key, head: Uint8Array, tail: Uint8Array): void {
    assert(key > this.#lastKey || this.#count === 0, 'the keys of a sorted batch ascend');
    const bytes = this.#bytes;
    const places = this.#offsets;
    const valueLength = head.length + tail.length;
    bytes[this.#writeOffset] = OPERATION_PUT;
    const keyStart = writeUvarint(bytes, this.#writeOffset + 1, 1 + key.length);
    bytes[keyStart] = this.#columnFamilyByte;
    const keyEnd = keyStart + 1 + writeBinary(bytes, keyStart + 1, key);
    const valueStart = writeUvarint(bytes, keyEnd, valueLength);
    bytes.set(head, valueStart);
    bytes.set(tail, valueStart + head.length);
    const at = ENTRY_OFFSETS * this.#count++;
    places[at] = keyStart;
    places[at + 1] = keyEnd;
    places[at + 2] = valueStart;
    places[at + 3] = valueStart + valueLength;
    this.#writeOffset = valueStart + valueLength;
    this.#sizeBytes += keyEnd - keyStart + valueLength;
    this.#lastKey = key;
  }

  finish(): SortedBatch {
    assert(
      this.#count > 0 && ENTRY_OFFSETS * this.#count === this.#offsets.length,
      'a batch has the declared number of pairs',
    );
    assert(this.#writeOffset + PADDING_BYTES <= this.#bytes.length, 'a batch fits into its declared size');
    return new SortedBatch(this.#bytes.buffer, this.#offsets, this.#sizeBytes);
  }
}

/**
 * Builds a batch that gives each key the same `value`, by repeating the first pair and overwriting the key suffixes.
 */
export function fixedWidthBatch(
  family: string,
  { first, count, tails, tailBytes }: FixedWidthPairs,
  value: Uint8Array,
): SortedBatch {
  const writer = new SortedBatchWriter(family, { pairs: 1, bytes: first.length + value.length });
  writer.add(first, value, new Uint8Array(0));
  const model = writer.finish();
  const pairBytes = model.bytes.length;
  const bytes = Buffer.allocUnsafeSlow(count * pairBytes + PADDING_BYTES).fill(model.bytes);
  copyKeySuffixes(viewOf(tails), tailBytes, viewOf(bytes), model.places[1]! - tailBytes, pairBytes);
  const places = new Int32Array(ENTRY_OFFSETS * count);
  places.set(model.places);
  fillFixedWidthOffsets(places, pairBytes);
  return new SortedBatch(bytes.buffer, places, count * model.sizeBytes);
}

/**
 * Reads `count` operations, at least one, in the Raft log's encoding as sorted batches, which copy their bytes. A batch
 * that is long enough ends with its table, because the range cache takes it whole only if no other keys lie within it.
 * Returns undefined unless all are puts of ascending keys in the column family.
 */
export function readSortedBatches(encoded: Buffer, count: number, family: string): SortedBatch[] | undefined {
  const reader = new ByteReader(encoded);
  const batches: SortedBatch[] = [];
  const places = new Int32Array(ENTRY_OFFSETS * Math.min(count, PAIRS_PER_BATCH));
  const tablePrefixBytes = family.length + HANDLE_START;
  let [start, pairs, sizeBytes] = [0, 0, 0];
  const endBatch = (): void => {
    const length = places[ENTRY_OFFSETS * pairs - 1]!;
    const bytes = Buffer.allocUnsafeSlow(length + PADDING_BYTES);
    encoded.copy(bytes, 0, start, start + length);
    batches.push(new SortedBatch(bytes.buffer, places.slice(0, ENTRY_OFFSETS * pairs), sizeBytes));
    [start, pairs, sizeBytes] = [start + length, 0, 0];
  };
  for (let left = count, lastStart = 0, lastBytes = 0; left > 0; left--) {
    if (reader.u8() !== OPERATION_PUT) return undefined;
    const keyBytes = reader.uvarintNumber();
    const keyStart = reader.position;
    const keyEnd = reader.skip(keyBytes).position;
    if (keyBytes === 0 || encoded[keyStart] !== family.charCodeAt(0)) return undefined;
    let shared = 0;
    while (shared < lastBytes && shared < keyBytes && encoded[keyStart + shared] === encoded[lastStart + shared])
      shared++;
    if (shared === keyBytes || (shared < lastBytes && encoded[keyStart + shared]! < encoded[lastStart + shared]!))
      return undefined;
    const beginsTable = shared < tablePrefixBytes && keyBytes > tablePrefixBytes;
    if (pairs === PAIRS_PER_BATCH || (beginsTable && pairs >= MIN_PAIRS_OF_TABLE)) endBatch();
    const valueBytes = reader.uvarintNumber();
    const at = ENTRY_OFFSETS * pairs++;
    places[at] = keyStart - start;
    places[at + 1] = keyEnd - start;
    places[at + 2] = reader.position - start;
    places[at + 3] = reader.skip(valueBytes).position - start;
    sizeBytes += keyBytes + valueBytes;
    lastStart = keyStart;
    lastBytes = keyBytes;
  }
  endBatch();
  return batches;
}

/** Four bytes at a time; the last four may overlap those before. */
function copyKeySuffixes(tails: DataView, tailBytes: number, target: DataView, first: number, step: number): void {
  const last = tailBytes - 4;
  for (let from = 0, end = tails.byteLength, to = first; from < end; from += tailBytes, to += step) {
    for (let at = 0; at < last; at += 4) target.setInt32(to + at, tails.getInt32(from + at, true), true);
    target.setInt32(to + last, tails.getInt32(from + last, true), true);
  }
}

function fillFixedWidthOffsets(places: Int32Array, step: number): void {
  for (let at = ENTRY_OFFSETS; at < places.length; at++) places[at] = places[at - ENTRY_OFFSETS]! + step;
}

export class SortedBatch {
  readonly kind = 'run';
  /** The first key. */
  readonly key: Key;
  readonly lastKey: Key;
  readonly count: number;
  /** The size of the keys and values. */
  readonly sizeBytes: number;
  readonly bytes: Buffer;
  /** A view of the same bytes, including the padding. */
  readonly view: DataView;
  /** For pair i, starting at `PLACES * i`: the start and end of its key and of its value. */
  readonly places: Int32Array;
  readonly #memory: ArrayBufferLike;

  /** For the functions of this file. */
  constructor(memory: ArrayBufferLike, places: Int32Array, sizeBytes: number) {
    this.#memory = memory;
    this.bytes = bufferOver(memory, 0, places[places.length - 1]!);
    this.view = new DataView(memory);
    this.places = places;
    this.count = places.length / ENTRY_OFFSETS;
    this.sizeBytes = sizeBytes;
    this.key = this.keyAt(0);
    this.lastKey = this.keyAt(this.count - 1);
  }

  /** Returns a key without its first `skipped` bytes. */
  keyAt(pair: number, skipped = 0): Key {
    return readBinary(
      this.bytes,
      this.places[ENTRY_OFFSETS * pair]! + skipped,
      this.places[ENTRY_OFFSETS * pair + 1]!,
    ) as Key;
  }

  /** Returns a view, which keeps the whole batch in memory. */
  valueAt(pair: number): Buffer {
    return this.part(this.places[ENTRY_OFFSETS * pair + 2]!, this.places[ENTRY_OFFSETS * pair + 3]!);
  }

  part(start: number, end: number): Buffer {
    return bufferOver(this.#memory, start, end - start);
  }

  /** Returns whether the range overlaps the span from its first to its last key. */
  overlaps(range: KeyRange): boolean {
    return range.start <= this.lastKey && this.key < endOf(range);
  }

  /** Returns the pairs as individual puts with copied values. */
  puts(): KeyOperation[] {
    const space = new RecordAllocator();
    return Array.from({ length: this.count }, (_, pair) => {
      const view = this.valueAt(pair);
      const value = space.take(view.length);
      value.set(view);
      return { kind: 'put', key: this.keyAt(pair), value };
    });
  }
}

export function lastKeyOf(operation: WriteOperation): Key {
  return operation.kind === 'run' ? operation.lastKey : operation.key;
}

export function keyCountOf(operations: readonly WriteOperation[]): number {
  let count = 0;
  for (const operation of operations) count += operation.kind === 'run' ? operation.count : 1;
  return count;
}

/** Expands sorted batches into individual operations. */
export function toKeyOperations(operations: readonly WriteOperation[]): readonly KeyOperation[] {
  if (operations.every((operation) => operation.kind !== 'run')) return operations;
  return operations.flatMap((operation) => (operation.kind === 'run' ? operation.puts() : operation));
}
