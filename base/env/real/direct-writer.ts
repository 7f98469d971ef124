/**
 * Writes a file sequentially with O_DIRECT, bypassing the page cache. Buffered writes must allocate, zero, fill and
 * write back every page, which costs far more CPU and evicts data that readers need.
 */

import { constants, promises as fs } from 'node:fs';
import { reportIfBug } from '../../bugs.ts';

/** The alignment that O_DIRECT requires of offsets, lengths and memory addresses. */
const PAGE_BYTES = 4096;
const STAGING_BUFFER_BYTES = 1 << 20;
const WASM_PAGE_BYTES = 1 << 16;
const MAX_IDLE_STAGING_BUFFERS = 4;

declare const WebAssembly: { readonly Memory: new (size: { initial: number }) => { readonly buffer: ArrayBuffer } };

const idleStagingBuffers: Buffer[] = [];

/** WebAssembly memory is the only memory in Node that is known to be page-aligned. */
function newStagingBuffer(): Buffer {
  return Buffer.from(new WebAssembly.Memory({ initial: STAGING_BUFFER_BYTES / WASM_PAGE_BYTES }).buffer);
}

export class DirectIoWriter {
  readonly #handle: fs.FileHandle;
  readonly #stagingBuffer: Buffer;
  /** The file offset of the staging buffer, and the number of bytes in it. */
  #fileOffset = 0;
  #stagedBytes = 0;

  private constructor(handle: fs.FileHandle, stage: Buffer) {
    this.#handle = handle;
    this.#stagingBuffer = stage;
  }

  /** Returns undefined if the operating system or the file system of `path` does not support O_DIRECT. */
  static async open(path: string): Promise<DirectIoWriter | undefined> {
    if (constants.O_DIRECT === undefined) return undefined;
    try {
      const stage = idleStagingBuffers.pop() ?? newStagingBuffer();
      return new DirectIoWriter(await fs.open(path, constants.O_WRONLY | constants.O_DIRECT), stage);
    } catch (error) {
      reportIfBug(error);
      return undefined;
    }
  }

  /** The bytes that have been accepted but not yet written. They extend to `end`. */
  get unwrittenTail(): { readonly at: number; readonly bytes: Buffer } {
    return { at: this.#fileOffset, bytes: this.#stagingBuffer.subarray(0, this.#stagedBytes) };
  }

  get end(): number {
    return this.#fileOffset + this.#stagedBytes;
  }

  /**
   * Returns the number of bytes accepted. It is short if a write failed; the caller then falls back to ordinary writes,
   * which report the cause.
   */
  async append(bytes: Uint8Array): Promise<number> {
    let taken = 0;
    while (taken < bytes.length) {
      if (this.#stagedBytes === STAGING_BUFFER_BYTES && !(await this.writePages())) break;
      const part = bytes.subarray(taken, taken + STAGING_BUFFER_BYTES - this.#stagedBytes);
      this.#stagingBuffer.set(part, this.#stagedBytes);
      this.#stagedBytes += part.length;
      taken += part.length;
    }
    return taken;
  }

  /** Writes all complete pages. Returns false on failure, and the pages then remain in `unwrittenTail`. */
  async writePages(): Promise<boolean> {
    const length = this.#stagedBytes - (this.#stagedBytes % PAGE_BYTES);
    const written = await this.#handle.write(this.#stagingBuffer, 0, length, this.#fileOffset).catch(reportIfBug);
    if (written?.bytesWritten !== length) return false;
    this.#stagingBuffer.copyWithin(0, length, this.#stagedBytes);
    this.#fileOffset += length;
    this.#stagedBytes -= length;
    return true;
  }

  async close(): Promise<void> {
    if (idleStagingBuffers.length < MAX_IDLE_STAGING_BUFFERS) idleStagingBuffers.push(this.#stagingBuffer);
    await this.#handle.close();
  }
}
