/** Memory accounting for the buffers and hash tables of generated loops. */

import { type MemoryTracker, SqlError, sqlErrors } from '../../../../engine/index.ts';

const OUT_OF_MEMORY = 1037;

/** Returns whether the error reports an exceeded memory quota. */
export function isOutOfMemory(error: unknown): boolean {
  return error instanceof SqlError && error.errno === OUT_OF_MEMORY;
}

/** Tracks a share of another tracker's memory, so that it can be released all at once. */
export class ScopedMemoryTracker implements MemoryTracker {
  readonly #tracker: MemoryTracker;
  readonly #limitBytes: number;
  #bytes = 0;

  constructor(tracker: MemoryTracker, limitBytes = Number.POSITIVE_INFINITY) {
    this.#tracker = tracker;
    this.#limitBytes = limitBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  consume(bytes: number): void {
    if (this.#bytes + bytes > this.#limitBytes) throw sqlErrors.outOfMemory(bytes);
    this.#tracker.consume(bytes);
    this.#bytes += bytes;
  }

  release(bytes = this.#bytes): void {
    const released = Math.min(bytes, this.#bytes);
    this.#tracker.release(released);
    this.#bytes -= released;
  }
}
