/** The index block of an SSTable, which maps keys to data blocks. */

import { assert, viewOf } from '../../../base/index.ts';
import { compareWith, type KeySlice } from '../../kv/entries.ts';
import { DamagedTableError } from './damage.ts';
import { type Block, Cursor, entriesEnd, KEY_SUFFIX_BYTES, TRAILER_BYTES } from './sstable.ts';

/** The arrays of an index, as a message to another thread carries them. */
export type PackedIndex = readonly [offsets: Uint8Array, separators: Uint8Array, separatorOffsets: Uint8Array];

function bytesOf({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}

export class TableIndex {
  /** The file offset of each block, and finally the offset after the last one. */
  readonly #offsets: Float64Array;
  /**
   * Between every two blocks, a key that is at least the last key of the first. It is smaller than the first key of the
   * second, unless that is an older version of the same key. The table's common prefix is left out.
   */
  readonly #separators: DataView;
  readonly #separatorOffsets: Uint32Array;
  readonly #prefixLength: number;

  private constructor(offsets: Float64Array, separators: Uint8Array, bounds: Uint32Array, prefixLength: number) {
    this.#offsets = offsets;
    this.#separators = viewOf(separators);
    this.#separatorOffsets = bounds;
    this.#prefixLength = prefixLength;
  }

  /** It copies the arrays, which may be unaligned parts of a message. */
  static unpack([offsets, separators, bounds]: PackedIndex, prefixLength: number): TableIndex {
    return new TableIndex(
      new Float64Array(new Uint8Array(offsets).buffer),
      new Uint8Array(separators),
      new Uint32Array(new Uint8Array(bounds).buffer),
      prefixLength,
    );
  }

  /** `contents` is the verified index block. All keys of the table share their first `prefixLength` bytes. */
  static parse(contents: Uint8Array, prefixLength: number): TableIndex {
    const offsets = [0];
    const separators = new Uint8Array(contents.length);
    const separatorOffsets = [0];
    let filled = 0;
    for (const cursor = new Cursor(contents, 0, entriesEnd(contents)); cursor.at < cursor.end;) {
      if (cursor.varint() !== 0) throw new DamagedTableError('corrupt SSTable index: keys share a prefix');
      const keyLength = cursor.varint();
      cursor.varint();
      const keyStart = cursor.skip(keyLength);
      const { start, end } = cursor.block();
      assert(start === offsets.at(-1), 'the data blocks of an SSTable follow each other from its beginning');
      offsets.push(end + TRAILER_BYTES);
      if (cursor.at === cursor.end) break;
      for (let i = prefixLength; i < keyLength - KEY_SUFFIX_BYTES; i++) separators[filled++] = contents[keyStart + i]!;
      separatorOffsets.push(filled);
    }
    assert(offsets.length > 1, 'an SSTable has a data block');
    const bounds = Uint32Array.from(separatorOffsets);
    return new TableIndex(Float64Array.from(offsets), separators.slice(0, filled), bounds, prefixLength);
  }

  pack(): PackedIndex {
    return [bytesOf(this.#offsets), bytesOf(this.#separators), bytesOf(this.#separatorOffsets)];
  }

  get blocks(): number {
    return this.#offsets.length - 1;
  }

  get sizeBytes(): number {
    return this.#offsets.byteLength + this.#separators.byteLength + this.#separatorOffsets.byteLength;
  }

  block(number: number): Block {
    return { start: this.offsetOf(number), end: this.offsetOf(number + 1) - TRAILER_BYTES };
  }

  offsetOf(block: number): number {
    return this.#offsets[block]!;
  }

  /**
   * Returns the block in which a key belongs. The key must lie between the table's smallest and largest key. If it is
   * known not to be before the block `likely`, that one is tried first.
   */
  blockOf(key: KeySlice, likely?: number): number {
    let low = likely ?? 0;
    let high = this.blocks - 1;
    if (likely !== undefined && low < high && this.compareSeparator(low, key) >= 0) return low;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.compareSeparator(middle, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Compares the separator after `block` with a key of the table. */
  compareSeparator(block: number, key: KeySlice): number {
    const [offsets, prefixLength] = [this.#separatorOffsets, this.#prefixLength];
    return compareWith(this.#separators, offsets[block]! - prefixLength, offsets[block + 1]!, key, prefixLength);
  }
}
