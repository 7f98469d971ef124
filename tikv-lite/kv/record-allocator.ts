/**
 * Room for records: those that are written one after the other share a buffer. One of its own costs a record a microsecond, and
 * the collector as much again.
 */

import { bufferOver } from '../../base/index.ts';

/** Few enough that a record which outlives the others does not hold much. */
const SHARED_BUFFER_BYTES = 4096;

export class RecordAllocator {
  readonly #sharedBytes: number;
  #memory: ArrayBufferLike | undefined;
  #used = 0;

  constructor(sharedBytes = SHARED_BUFFER_BYTES) {
    this.#sharedBytes = sharedBytes;
  }

  /** Its contents are whatever was there. */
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

/** Of records that have nothing to do with each other, and go at different times: they share less. */
export const sharedAllocator = new RecordAllocator(SHARED_BUFFER_BYTES / 2);
