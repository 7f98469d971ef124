/**
 * Buffers the encoded events of one transaction, in chunks, until they are appended to the binlog. A large transaction
 * spills most chunks to a temporary file. Chunks that may still be modified stay in memory.
 */

import { chain, type SpillBlock, SpillFile, type TemporaryFiles, type ValueOrPromise } from '../../base/index.ts';

/** Beyond this many bytes of one transaction, `add` spills events to the temporary file. */
const MAX_MEMORY_BYTES = 4 << 20;

type EventChunk = Buffer | SpillBlock;

export class SpillableEventChunks {
  readonly #file: SpillFile;
  readonly #chunks: EventChunk[] = [];
  #memoryBytes = 0;
  #nextChunkIndex = 0;
  byteLength = 0;

  constructor(temporaryFiles: TemporaryFiles) {
    this.#file = new SpillFile(temporaryFiles);
  }

  /** Appends a chunk of complete events. The caller must not modify the buffer afterwards. */
  add(events: Buffer): void {
    if (events.length === 0) return;
    this.byteLength += events.length;
    if (this.#memoryBytes + events.length <= MAX_MEMORY_BYTES) {
      this.#memoryBytes += events.length;
      this.#chunks.push(events);
    } else this.#chunks.push(this.#file.append(events));
  }

  /** Appends a chunk of events that stays in memory, and returns the index with which `replace` can change it later. */
  addReplaceable(events: Buffer): number {
    this.byteLength += events.length;
    return this.#chunks.push(events) - 1;
  }

  replace(place: number, events: Buffer): void {
    const before = this.#chunks[place];
    this.byteLength += events.length - (before?.length ?? 0);
    this.#chunks[place] = events;
  }

  /** Returns a promise to wait for if too much data is queued for the disk (backpressure), and otherwise undefined. */
  whenWritten(): Promise<void> | undefined {
    return this.#file.whenWritten();
  }

  /**
   * Returns the next chunk of complete events, which the caller may modify. An empty buffer means that none are left.
   */
  next(): ValueOrPromise<Buffer> {
    const piece = this.#chunks[this.#nextChunkIndex];
    if (piece === undefined) return Buffer.alloc(0);
    this.#nextChunkIndex++;
    if (Buffer.isBuffer(piece)) return piece;
    return chain(this.#file.read(piece.offset, piece.length), (bytes) => Buffer.from(bytes));
  }

  close(): void {
    void this.#file.close();
  }
}
