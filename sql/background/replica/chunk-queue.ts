/** The bounded queue between a channel's receiver and its applier, which takes the place of MySQL's relay log. */

import { MAX_QUEUED_BYTES } from '../../session/replication/limits.ts';
import type { SourceChunk, SourceTransaction } from '../../statement/source-stream.ts';

/** An estimate of the memory that a chunk needs in addition to its events. */
const CHUNK_OVERHEAD_BYTES = 256;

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

  /** The first queued transaction. */
  get oldestTransaction(): SourceTransaction | undefined {
    return this.#chunks.find(({ transaction }, i) => i >= this.#nextChunkIndex && transaction !== undefined)
      ?.transaction;
  }

  /** Returns a promise to wait for if the queue is full. */
  push(chunk: SourceChunk): Promise<void> | undefined {
    if (this.#hasEnded) return undefined;
    this.#chunks.push(chunk);
    this.bytes += chunk.bytes + CHUNK_OVERHEAD_BYTES;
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
    this.bytes -= first.bytes + CHUNK_OVERHEAD_BYTES;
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
