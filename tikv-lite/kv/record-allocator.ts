/**
 * A slab allocator for records: consecutive records share a buffer. A separate buffer would cost a microsecond per
 * record, and as much again in the garbage collector.
 */

import { bufferOver } from '../../base/index.ts';

/** Small enough that a long-lived record does not pin much memory. */
const SHARED_BUFFER_BYTES = 4096;

export class RecordAllocator {
  readonly #sharedBufferBytes: number;
  #memory: ArrayBufferLike | undefined;
  #usedBytes = 0;

  constructor(sharedBytes = SHARED_BUFFER_BYTES) {
    this.#sharedBufferBytes = sharedBytes;
  }

  /** Returns uninitialized bytes. */
  take(length: number): Buffer {
    if (length > this.#sharedBufferBytes / 4) return Buffer.allocUnsafeSlow(length);
    if (this.#memory === undefined || this.#usedBytes + length > this.#sharedBufferBytes) {
      this.#memory = Buffer.allocUnsafeSlow(this.#sharedBufferBytes).buffer;
      this.#usedBytes = 0;
    }
    this.#usedBytes += length;
    return bufferOver(this.#memory, this.#usedBytes - length, length);
  }
}

/** The allocator for unrelated records. Their lifetimes differ, so its buffers are smaller. */
export const sharedAllocator = new RecordAllocator(SHARED_BUFFER_BYTES / 2);
