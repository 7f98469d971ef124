/** The index block of an SSTable, which maps keys to data blocks. Direct scans and checksum verification both find blocks through it. */

import { partitionPoint } from '../../../base/index.ts';
import { type Block, Cursor, entriesEnd, KEY_SUFFIX_BYTES, TRAILER_BYTES } from './sstable.ts';

export class TableIndex {
  /** The file offset of each block, and finally the offset after the last one. */
  readonly #offsets: Float64Array;
  /** For each group of `#stride` blocks, an upper bound of its keys that is also a lower bound of the next group's keys. */
  readonly #separators: Uint8Array;
  readonly #separatorOffsets: Uint32Array;
  readonly #stride: number;

  /** `contents` is the verified index block. Only every `stride`-th key is kept, so lookups name up to that many blocks. */
  constructor(contents: Uint8Array, stride = 1) {
    const offsets = [0];
    const separators = new Uint8Array(contents.length);
    const separatorOffsets = [0];
    for (const cursor = new Cursor(contents, 0, entriesEnd(contents)); cursor.at < cursor.end; ) {
      if (cursor.varint() !== 0) throw new RangeError('corrupt SSTable index: keys share a prefix');
      const keyLength = cursor.varint();
      cursor.varint();
      const keyStart = cursor.skip(keyLength);
      const blocks = offsets.push(cursor.block().end + TRAILER_BYTES) - 1;
      if (blocks % stride !== 0 && cursor.at < cursor.end) continue;
      let to = separatorOffsets.at(-1)!;
      for (let i = 0; i < keyLength - KEY_SUFFIX_BYTES; i++) separators[to++] = contents[keyStart + i]!;
      separatorOffsets.push(to);
    }
    this.#offsets = Float64Array.from(offsets);
    this.#separators = separators.slice(0, separatorOffsets.at(-1));
    this.#separatorOffsets = Uint32Array.from(separatorOffsets);
    this.#stride = stride;
  }

  get blocks(): number {
    return this.#offsets.length - 1;
  }

  get sizeBytes(): number {
    return this.#offsets.byteLength + this.#separators.length + this.#separatorOffsets.byteLength;
  }

  block(number: number): Block {
    return { start: this.offsetOf(number), end: this.offsetOf(number + 1) - TRAILER_BYTES };
  }

  offsetOf(block: number): number {
    return this.#offsets[block]!;
  }

  /** Returns the first block that may hold `key` or a greater key; `blocks` if there is none. */
  firstBlockOf(key: Uint8Array): number {
    return Math.min(this.blocks, this.#groupOf(key) * this.#stride);
  }

  /** Returns the block after the last one that may hold `key`. `from` is a block at or before `firstBlockOf(key)`. */
  endBlockOf(key: Uint8Array, from = this.firstBlockOf(key)): number {
    const groups = this.#separatorOffsets.length - 1;
    let group = Math.floor(from / this.#stride);
    // Older versions of the key may continue in the next block.
    while (group < groups && this.#compare(group, key) <= 0) group++;
    return Math.min(this.blocks, (group + 1) * this.#stride);
  }

  #groupOf(key: Uint8Array): number {
    return partitionPoint(0, this.#separatorOffsets.length - 1, (at) => this.#compare(at, key) < 0);
  }

  #compare(group: number, key: Uint8Array): number {
    return compareWithKey(this.#separators, this.#separatorOffsets[group]!, this.#separatorOffsets[group + 1]!, key);
  }
}

/** Compares `bytes` from `start` to `end` with `key`. Keys are short, so a loop is faster than a native call. */
export function compareWithKey(bytes: Uint8Array, start: number, end: number, key: Uint8Array): number {
  const shared = Math.min(end - start, key.length);
  for (let i = 0; i < shared; i++) {
    const difference = bytes[start + i]! - key[i]!;
    if (difference !== 0) return difference;
  }
  return end - start - key.length;
}
