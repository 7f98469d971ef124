/** The bounded queue between the events of a point-in-time restore and its applier. */

import { MAX_QUEUED_BYTES } from '../../session/replication/limits.ts';
import type { SourceChunk } from '../../statement/source-stream.ts';

/** An estimate of the space that a chunk needs in addition to its events. The offsets of stored relay logs depend on it. */
const CHUNK_OVERHEAD_BYTES = 256;

export function sizeOf({ bytes }: Pick<SourceChunk, 'bytes'>): number {
  return bytes + CHUNK_OVERHEAD_BYTES;
}

export class ChunkQueue {
  #chunks: SourceChunk[] = [];
  #nextChunkIndex = 0;
  #hasEnded = false;
  #wakeApplier: (() => void) | undefined;
  #wakeReceiver: (() => void) | undefined;
  bytes = 0;

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  get first(): SourceChunk | undefined {
    return this.#chunks[this.#nextChunkIndex];
  }

  /** Returns a promise to wait for if the queue is full. */
  push(chunk: SourceChunk): Promise<void> | undefined {
    if (this.#hasEnded) return undefined;
    this.#chunks.push(chunk);
    this.bytes += sizeOf(chunk);
    this.#wakeApplier?.();
    this.#wakeApplier = undefined;
    if (this.bytes < MAX_QUEUED_BYTES) return undefined;
    return new Promise((resolve) => {
      this.#wakeReceiver = resolve;
    });
  }

  /** Waits for a chunk and returns it without removing it. Returns undefined if none will come. */
  async peek(): Promise<SourceChunk | undefined> {
    if (this.first === undefined && !this.#hasEnded) {
      await new Promise<void>((resolve) => {
        this.#wakeApplier = resolve;
      });
    }
    return this.first;
  }

  /** Removes the first chunk. */
  shift(): void {
    const { first } = this;
    if (first === undefined) return;
    this.bytes -= sizeOf(first);
    if (++this.#nextChunkIndex * 2 >= this.#chunks.length)
      [this.#chunks, this.#nextChunkIndex] = [this.#chunks.slice(this.#nextChunkIndex), 0];
    if (this.bytes >= MAX_QUEUED_BYTES) return;
    this.#wakeReceiver?.();
    this.#wakeReceiver = undefined;
  }

  /** Accepts no more chunks. Those in the queue can still be taken. */
  end(): void {
    this.#hasEnded = true;
    this.#wakeApplier?.();
    this.#wakeReceiver?.();
  }
}
