/**
 * Writes a file sequentially with O_DIRECT, bypassing the page cache. Buffered writes must allocate, zero, fill and
 * write back every page, which costs far more CPU and evicts data that readers need.
 */

import { constants, promises as fs } from 'node:fs';
import { reportIfBug } from '../../bugs.ts';

/** The alignment that O_DIRECT requires of offsets, lengths and memory addresses. */
const PAGE_BYTES = 4096;
const STAGE_BYTES = 1 << 20;
const WASM_PAGE_BYTES = 1 << 16;
const MAX_IDLE_STAGES = 4;

declare const WebAssembly: { readonly Memory: new (size: { initial: number }) => { readonly buffer: ArrayBuffer } };

const idleStages: Buffer[] = [];

/** WebAssembly memory is the only memory in Node that is known to be page-aligned. */
function newStage(): Buffer {
  return Buffer.from(new WebAssembly.Memory({ initial: STAGE_BYTES / WASM_PAGE_BYTES }).buffer);
}

export class DirectWriter {
  readonly #handle: fs.FileHandle;
  readonly #stage: Buffer;
  /** The file offset of the staging buffer, and the number of bytes in it. */
  #at = 0;
  #staged = 0;

  private constructor(handle: fs.FileHandle, stage: Buffer) {
    this.#handle = handle;
    this.#stage = stage;
  }

  /** Returns undefined if the operating system or the file system of `path` does not support O_DIRECT. */
  static async open(path: string): Promise<DirectWriter | undefined> {
    if (constants.O_DIRECT === undefined) return undefined;
    try {
      const stage = idleStages.pop() ?? newStage();
      return new DirectWriter(await fs.open(path, constants.O_WRONLY | constants.O_DIRECT), stage);
    } catch (error) {
      reportIfBug(error);
      return undefined;
    }
  }

  /** The bytes that have been accepted but not yet written. They extend to `end`. */
  get rest(): { readonly at: number; readonly bytes: Buffer } {
    return { at: this.#at, bytes: this.#stage.subarray(0, this.#staged) };
  }

  get end(): number {
    return this.#at + this.#staged;
  }

  /**
   * Returns the number of bytes accepted. It is short if a write failed; the caller then falls back to ordinary writes,
   * which report the cause.
   */
  async append(bytes: Uint8Array): Promise<number> {
    let taken = 0;
    while (taken < bytes.length) {
      if (this.#staged === STAGE_BYTES && !(await this.writePages())) break;
      const part = bytes.subarray(taken, taken + STAGE_BYTES - this.#staged);
      this.#stage.set(part, this.#staged);
      this.#staged += part.length;
      taken += part.length;
    }
    return taken;
  }

  /** Writes all complete pages. Returns false on failure, and the pages then remain in `rest`. */
  async writePages(): Promise<boolean> {
    const length = this.#staged - (this.#staged % PAGE_BYTES);
    const written = await this.#handle.write(this.#stage, 0, length, this.#at).catch(reportIfBug);
    if (written?.bytesWritten !== length) return false;
    this.#stage.copyWithin(0, length, this.#staged);
    this.#at += length;
    this.#staged -= length;
    return true;
  }

  async close(): Promise<void> {
    if (idleStages.length < MAX_IDLE_STAGES) idleStages.push(this.#stage);
    await this.#handle.close();
  }
}
