/**
 * An append-only off-heap arena for many short byte strings, which are read by address. Above a memory quota the oldest
 * blocks spill to a temporary file, if one is available. Addresses stay valid.
 */

import { defined, partOf, SpillFile, type TemporaryFiles } from '../../base/index.ts';

const BLOCK_BYTES = 1 << 20;
/** The read-ahead size for sequential reads from the file. */
const READ_WINDOW_BYTES = 256 << 10;

interface Block {
  /** Undefined once the block has spilled to the file. */
  bytes: Buffer | undefined;
  usedBytes: number;
  fileOffset: number;
}

interface FileReadWindow {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

const EMPTY_READ_WINDOW: FileReadWindow = { offset: 0, bytes: new Uint8Array(0) };

export class ByteArena {
  readonly #file: SpillFile | undefined;
  /** Lowering it takes effect with the next block. */
  quotaBytes: number;
  readonly #blocks: Block[] = [];
  /** Blocks before this one are in the file. */
  #spilledBlockCount = 0;
  #memoryBytes = 0;
  /** The free space in the last block. */
  #freeBytes = 0;
  #readWindow = EMPTY_READ_WINDOW;
  #lastReadEndOffset = -1;

  constructor(files?: TemporaryFiles, quotaBytes = Number.POSITIVE_INFINITY) {
    this.#file = files && new SpillFile(files);
    this.quotaBytes = quotaBytes;
  }

  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  /** Appends the bytes and returns their address. Long ones are not copied, so the caller must not modify them. */
  append(bytes: Uint8Array): number {
    const blocks = this.#blocks;
    // A view of a much larger buffer would keep memory that the quota does not count.
    if (bytes.length >= BLOCK_BYTES && bytes.buffer.byteLength - bytes.length < BLOCK_BYTES)
      return this.#addAsDedicatedBlock(bytes);
    if (bytes.length >= this.#freeBytes) this.#addBlock(bytes.length);
    const block = blocks[blocks.length - 1]!;
    const at = block.usedBytes;
    block.bytes!.set(bytes, at);
    block.usedBytes += bytes.length;
    this.#freeBytes -= bytes.length;
    return (blocks.length - 1) * BLOCK_BYTES + at;
  }

  #addAsDedicatedBlock(bytes: Uint8Array): number {
    this.#freeBytes = 0;
    this.#spillOldest();
    this.#memoryBytes += bytes.length;
    this.#blocks.push({ bytes: partOf(bytes, 0, bytes.length), usedBytes: bytes.length, fileOffset: -1 });
    return (this.#blocks.length - 1) * BLOCK_BYTES;
  }

  /** An oversized value gets its own block, so every value starts at an offset below BLOCK_BYTES. */
  #addBlock(length: number): void {
    this.#freeBytes = 0;
    this.#spillOldest();
    const bytes = Buffer.allocUnsafeSlow(Math.max(BLOCK_BYTES, length));
    this.#blocks.push({ bytes, usedBytes: 0, fileOffset: -1 });
    this.#memoryBytes += bytes.length;
    this.#freeBytes = bytes.length;
  }

  /** Returns shared bytes, which the caller must not modify. */
  read(address: number, length: number): Buffer {
    const block = this.#blocks[Math.floor(address / BLOCK_BYTES)]!;
    const at = address & (BLOCK_BYTES - 1);
    if (block.bytes !== undefined) return partOf(block.bytes, at, at + length);
    return this.#readFile(block, at, length);
  }

  /** Returns a promise while the spill file applies backpressure. */
  whenWritten(): Promise<void> | undefined {
    return this.#file?.whenWritten();
  }

  async close(): Promise<void> {
    this.#blocks.length = 0;
    this.#readWindow = EMPTY_READ_WINDOW;
    this.#memoryBytes = 0;
    await this.#file?.close();
  }

  #spillOldest(): void {
    if (this.#file === undefined) return;
    while (this.#memoryBytes > this.quotaBytes && this.#spilledBlockCount < this.#blocks.length) {
      const block = this.#blocks[this.#spilledBlockCount++]!;
      const bytes = defined(block.bytes, 'a block goes to the file once');
      block.fileOffset = this.#file.append(bytes.subarray(0, block.usedBytes)).offset;
      this.#memoryBytes -= bytes.length;
      block.bytes = undefined;
    }
  }

  #readFile(block: Block, at: number, length: number): Buffer {
    const file = defined(this.#file, 'the block is in the file');
    const offset = block.fileOffset + at;
    const isSequential = offset === this.#lastReadEndOffset;
    this.#lastReadEndOffset = offset + length;
    const start = offset - this.#readWindow.offset;
    if (start >= 0 && start + length <= this.#readWindow.bytes.length)
      return Buffer.from(this.#readWindow.bytes.subarray(start, start + length));
    if (!isSequential || length > READ_WINDOW_BYTES) return partOf(file.readNow(offset, length), 0, length);
    const ahead = Math.min(READ_WINDOW_BYTES, block.usedBytes - at);
    this.#readWindow = { offset, bytes: file.readNow(offset, ahead) };
    return Buffer.from(this.#readWindow.bytes.subarray(0, length));
  }
}
