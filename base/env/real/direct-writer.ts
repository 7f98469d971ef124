/**
 * Writes a file from its start to its end past the system's cache (O_DIRECT). Through the cache every page has to be found,
 * zeroed, filled and written back, which costs ten times the CPU and pushes out what readers need.
 */

import { constants, promises as fs } from 'node:fs';

/** Offsets, lengths and addresses of such writes are multiples of it. */
const PAGE_BYTES = 4096;
const STAGE_BYTES = 1 << 20;
const WASM_PAGE_BYTES = 1 << 16;
const MAX_IDLE_STAGES = 4;

declare const WebAssembly: { readonly Memory: new (size: { initial: number }) => { readonly buffer: ArrayBuffer } };

const idleStages: Buffer[] = [];

/** The memory of WebAssembly is the only one that is known to begin at a page. */
function newStage(): Buffer {
  return Buffer.from(new WebAssembly.Memory({ initial: STAGE_BYTES / WASM_PAGE_BYTES }).buffer);
}

export class DirectWriter {
  readonly #handle: fs.FileHandle;
  readonly #stage: Buffer;
  /** Where in the file the stage belongs, and how much of it is filled. */
  #at = 0;
  #staged = 0;

  private constructor(handle: fs.FileHandle, stage: Buffer) {
    this.#handle = handle;
    this.#stage = stage;
  }

  /** Undefined where the system, or the file system of `path`, has no such writes. */
  static async open(path: string): Promise<DirectWriter | undefined> {
    if (constants.O_DIRECT === undefined) return undefined;
    try {
      const stage = idleStages.pop() ?? newStage();
      return new DirectWriter(await fs.open(path, constants.O_WRONLY | constants.O_DIRECT), stage);
    } catch {
      return undefined;
    }
  }

  /** What was taken and is not in the file, up to `end`. */
  get rest(): { readonly at: number; readonly bytes: Buffer } {
    return { at: this.#at, bytes: this.#stage.subarray(0, this.#staged) };
  }

  get end(): number {
    return this.#at + this.#staged;
  }

  /** Answers how much of `bytes` it has taken: less than all where a write has failed, whose cause ordinary writes tell. */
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

  /** The whole ones. False where that has failed; they are part of `rest` then. */
  async writePages(): Promise<boolean> {
    const length = this.#staged - (this.#staged % PAGE_BYTES);
    const written = await this.#handle.write(this.#stage, 0, length, this.#at).catch(() => undefined);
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
