/**
 * The file format for all data that spills to disk: opaque blocks, appended to a temporary file. The caller keeps the
 * offsets of the blocks in memory, so one file can hold many independent lists of blocks. A spill file never outlives
 * its process, and therefore has no header, version or checksum.
 */

import { assertOpen, defined } from '../assert.ts';
import { chain, isPromise, type ValueOrPromise } from '../value-or-promise.ts';
import type { TemporaryFile, TemporaryFiles } from './temporary-files.ts';

/** The size that writers aim at for a block when it is read back. A single large row can exceed it. */
export const SPILL_BLOCK_BYTES = 128 * 1024;
/** Small adjacent blocks are read together, because a read costs as much as decoding thousands of numbers. */
const READ_AHEAD_BYTES = 64 * 1024;
const NO_BYTES: Uint8Array = new Uint8Array(0);

export interface SpillBlock {
  readonly offset: number;
  readonly length: number;
  /** The approximate size of its contents once they are decoded. */
  readonly memoryBytes: number;
}

export class SpillFile {
  readonly #files: Pick<TemporaryFiles, 'create'>;
  /** Created with the first block. */
  #file: TemporaryFile | undefined;
  #isClosed = false;

  constructor(files: Pick<TemporaryFiles, 'create'>) {
    this.#files = files;
  }

  /** Never waits, so the caller must check `whenWritten` regularly. The bytes must not be changed afterwards. */
  append(bytes: Uint8Array, memoryBytes = bytes.length): SpillBlock {
    assertOpen(!this.#isClosed, 'the spill file is closed');
    this.#file ??= this.#files.create();
    return { offset: this.#withTemporaryFile((file) => file.append(bytes)), length: bytes.length, memoryBytes };
  }

  /** Backpressure: returns a promise while too much data waits for the disk. */
  whenWritten(): Promise<void> | undefined {
    return (
      this.#file &&
      this.#withTemporaryFile((file) => file.whenWritten()?.catch((error: unknown) => this.#fail(error, file)))
    );
  }

  /** Starts writing what is buffered, so that a file that stays open keeps no memory. */
  flush(): void {
    this.#file?.flush();
  }

  /** Reads within one block or across adjacent ones. The caller must not change the result. */
  read(offset: number, length: number): ValueOrPromise<Uint8Array> {
    return this.#withTemporaryFile((file) => {
      const bytes = file.read(offset, length);
      return isPromise(bytes) ? bytes.catch((error: unknown) => this.#fail(error, file)) : bytes;
    });
  }

  /** Like `read`, but blocks the event loop. For small reads by callers that cannot wait. */
  readNow(offset: number, length: number): Uint8Array {
    return this.#withTemporaryFile((file) => file.readNow(offset, length));
  }

  /** Deletes the file. */
  close(): ValueOrPromise<void> {
    const file = this.#file;
    this.#file = undefined;
    this.#isClosed = true;
    return file?.close();
  }

  /** Returns the error to throw for a failure of the file. */
  protected translateError(error: unknown, _path: string): unknown {
    return error;
  }

  #withTemporaryFile<T>(action: (file: TemporaryFile) => T): T {
    assertOpen(!this.#isClosed, 'the spill file is closed');
    const file = defined(this.#file, 'the spill file is empty');
    try {
      return action(file);
    } catch (error) {
      return this.#fail(error, file);
    }
  }

  #fail(error: unknown, file: TemporaryFile): never {
    throw this.translateError(error, file.path);
  }
}

/** Reads a list of blocks in order. */
export class SpillReader {
  readonly #file: SpillFile;
  readonly #blocks: readonly SpillBlock[];
  #nextBlockIndex = 0;
  /** The bytes of the next blocks, as far as they have been read ahead. */
  #readAheadBuffer = NO_BYTES;

  constructor(file: SpillFile, blocks: readonly SpillBlock[]) {
    this.#file = file;
    this.#blocks = blocks;
  }

  /** Returns the bytes of the next block, which the caller must not change, or null at the end. */
  next(): ValueOrPromise<Uint8Array | null> {
    const index = this.#nextBlockIndex++;
    const block = this.#blocks[index];
    if (block === undefined) return null;
    const read =
      this.#readAheadBuffer.length > 0 ? this.#readAheadBuffer : this.#file.read(block.offset, this.#readLength(index));
    return chain(read, (bytes) => {
      this.#readAheadBuffer = bytes.length > block.length ? bytes.subarray(block.length) : NO_BYTES;
      return bytes.subarray(0, block.length);
    });
  }

  #readLength(index: number): number {
    const { offset, length: first } = this.#blocks[index]!;
    let length = first;
    for (let next = index + 1; this.#blocks[next]?.offset === offset + length; next++) {
      if (length + this.#blocks[next]!.length > READ_AHEAD_BYTES) break;
      length += this.#blocks[next]!.length;
    }
    return length;
  }
}
