/** Bytes that all statements of a server hold together: one that would exceed the limit fails, the others go on. */

import type { Host, TemporaryFiles } from '../../base/index.ts';
import { type HoldingContext, type MemoryTracker, type SpillUse, sqlErrors } from '../../engine/index.ts';

/** From this share of the limit on, what can go on on disk does. */
const TIGHT_SHARE = 0.6;

/** A heap that is so full is about to end the process, whatever is charged here. */
const FULL_HEAP_SHARE = 0.8;

/** The heap is looked at again when so many bytes were taken. */
const LOOK_BYTES = 4 * 1024 * 1024;

/** Rows of one cursor in memory. */
const LASTING_BYTES = 256 * 1024;

export interface MemoryAccountOptions {
  /** Where statements go on when memory gets short; without it they fail. */
  readonly files?: TemporaryFiles | undefined;
  readonly host?: Host | undefined;
}

export class MemoryAccount implements MemoryTracker {
  readonly limitBytes: number;
  readonly files: TemporaryFiles | undefined;
  readonly #host: Host | undefined;
  #usedBytes = 0;
  #sinceLook = 0;
  #isHeapFull = false;

  constructor(limitBytes: number, { files, host }: MemoryAccountOptions = {}) {
    this.limitBytes = limitBytes;
    this.files = files;
    this.#host = host;
  }

  /** For rows that outlive their statement: what is more than a few stays on disk. */
  get lasting(): HoldingContext {
    const { files } = this;
    const isDue = (_use: SpillUse, heldBytes: number, moreBytes: number): boolean =>
      heldBytes + moreBytes > LASTING_BYTES;
    return { memory: this, spill: files && { isDue, create: () => files.create() } };
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Throws 1037 and takes nothing when the limit would be exceeded. */
  consume(bytes: number): void {
    if (this.#usedBytes + bytes > this.limitBytes) throw sqlErrors.outOfMemory(bytes);
    this.#usedBytes += bytes;
    this.#sinceLook += bytes;
  }

  release(bytes: number): void {
    this.#usedBytes -= bytes;
  }

  /** Whether somebody who could do with less should not take so many bytes more. */
  isTight(bytes: number): boolean {
    if (this.#usedBytes + bytes > this.limitBytes * TIGHT_SHARE) return true;
    if (this.#host !== undefined && this.#sinceLook + bytes > LOOK_BYTES) {
      this.#sinceLook = 0;
      this.#isHeapFull = this.#host.heapUsedBytes() > this.#host.heapLimitBytes * FULL_HEAP_SHARE;
    }
    return this.#isHeapFull;
  }
}
