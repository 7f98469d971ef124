/**
 * A slab allocator for records: consecutive records share a buffer. A separate buffer would cost a microsecond per
 * record, and as much again in the garbage collector.
 */

import { bufferOver } from '../../base/index.ts';

/** Small enough that a long-lived record does not pin much memory. */
const SHARED_BUFFER_BYTES = 4096;

export class RecordAllocator {
  readonly #sharedBytes: number;
  #memory: ArrayBufferLike | undefined;
  #used = 0;

  constructor(sharedBytes = SHARED_BUFFER_BYTES) {
    this.#sharedBytes = sharedBytes;
  }

  /** Returns uninitialized bytes. */
  take(length: number): Buffer {
    if (length > this.#sharedBytes / 4) return Buffer.allocUnsafeSlow(length);
    if (this.#memory === undefined || this.#used + length > this.#sharedBytes) {
      this.#memory = Buffer.allocUnsafeSlow(this.#sharedBytes).buffer;
      this.#used = 0;
    }
    this.#used += length;
    return bufferOver(this.#memory, this.#used - length, length);
  }
}

/** The allocator for unrelated records. Their lifetimes differ, so its buffers are smaller. */
export const sharedAllocator = new RecordAllocator(SHARED_BUFFER_BYTES / 2);
