/**
 * Bytes of many short pieces, outside of the heap: appended, and read by their address. Those of the oldest blocks go to a
 * temporary file where there is one, once more than a quota is in memory; their addresses stay.
 */

import { defined, partOf, type TemporaryFile, type TemporaryFiles } from '../../base/index.ts';

const BLOCK_BYTES = 1 << 20;
/** Read ahead of someone who reads on where the last read ended. */
const WINDOW_BYTES = 256 << 10;

interface Block {
  /** Undefined once they are in the file. */
  bytes: Buffer | undefined;
  usedBytes: number;
  fileOffset: number;
}

interface Window {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

const NOTHING: Window = { offset: 0, bytes: new Uint8Array(0) };

export class ByteArena {
  readonly #files: TemporaryFiles | undefined;
  readonly #quotaBytes: number;
  readonly #blocks: Block[] = [];
  #file: TemporaryFile | undefined;
  /** Blocks before this one are in the file. */
  #spilled = 0;
  #memoryBytes = 0;
  #window = NOTHING;
  #lastEnd = -1;

  constructor(files?: TemporaryFiles, quotaBytes = Number.POSITIVE_INFINITY) {
    this.#files = files;
    this.#quotaBytes = quotaBytes;
  }

  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  /** Room for so many bytes in one piece, and its address. */
  reserve(length: number): { readonly bytes: Buffer; readonly at: number; readonly address: number } {
    let block = this.#blocks.at(-1);
    if (block?.bytes === undefined || block.usedBytes + length > block.bytes.length) {
      this.#spillOldest();
      block = { bytes: Buffer.allocUnsafeSlow(Math.max(BLOCK_BYTES, length)), usedBytes: 0, fileOffset: -1 };
      this.#memoryBytes += defined(block.bytes, 'a new block is in memory').length;
      this.#blocks.push(block);
    }
    const at = block.usedBytes;
    block.usedBytes += length;
    return {
      bytes: defined(block.bytes, 'the last block is in memory'),
      at,
      address: (this.#blocks.length - 1) * MAX_BLOCK_BYTES + at,
    };
  }

  append(bytes: Uint8Array): number {
    const place = this.reserve(bytes.length);
    place.bytes.set(bytes, place.at);
    return place.address;
  }

  /** Shared bytes: nobody may change them. */
  read(address: number, length: number): Buffer {
    const { block, at } = this.#find(address);
    if (block.bytes !== undefined) return partOf(block.bytes, at, at + length);
    return this.#readFile(block, at, length);
  }

  /** The block with the address, which was never in a file. */
  bytesAt(address: number): { readonly bytes: Buffer; readonly at: number } {
    const { block, at } = this.#find(address);
    return { bytes: defined(block.bytes, 'without files all is in memory'), at };
  }

  /** A promise while the disk is behind. */
  whenWritten(): Promise<void> | undefined {
    return this.#file?.whenWritten();
  }

  async close(): Promise<void> {
    this.#blocks.length = 0;
    this.#window = NOTHING;
    this.#memoryBytes = 0;
    await this.#file?.close();
  }

  #find(address: number): { readonly block: Block; readonly at: number } {
    const index = Math.floor(address / MAX_BLOCK_BYTES);
    // An integer to V8, or all objects of this shape are slow.
    return { block: this.#blocks[index]!, at: (address - index * MAX_BLOCK_BYTES) | 0 };
  }

  #spillOldest(): void {
    if (this.#files === undefined) return;
    while (this.#memoryBytes > this.#quotaBytes && this.#spilled < this.#blocks.length) {
      const block = this.#blocks[this.#spilled++]!;
      const bytes = defined(block.bytes, 'a block goes to the file once');
      this.#file ??= this.#files.create();
      block.fileOffset = this.#file.append(bytes.subarray(0, block.usedBytes));
      this.#memoryBytes -= bytes.length;
      block.bytes = undefined;
    }
  }

  #readFile(block: Block, at: number, length: number): Buffer {
    const file = defined(this.#file, 'the block is in the file');
    const offset = block.fileOffset + at;
    const isSequential = offset === this.#lastEnd;
    this.#lastEnd = offset + length;
    const start = offset - this.#window.offset;
    if (start >= 0 && start + length <= this.#window.bytes.length)
      return Buffer.from(this.#window.bytes.subarray(start, start + length));
    if (!isSequential || length > WINDOW_BYTES) return asBuffer(file.readNow(offset, length));
    const ahead = Math.min(WINDOW_BYTES, block.usedBytes - at);
    this.#window = { offset, bytes: file.readNow(offset, ahead) };
    return Buffer.from(this.#window.bytes.subarray(0, length));
  }
}

/** Addresses are numbers: a block, and a place in it. */
const MAX_BLOCK_BYTES = 2 ** 31;

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
