/**
 * The events of one transaction on their way into the log. A large transaction leaves most of them in a temporary file; what
 * may still change stays in memory.
 */

import { chain, type SpillBlock, SpillFile, type TemporaryFiles, type ValueOrPromise } from '../../base/index.ts';

/** Of one transaction. */
const MAX_MEMORY_BYTES = 4 << 20;

type Piece = Buffer | SpillBlock;

export class EntryPieces {
  readonly #file: SpillFile;
  readonly #pieces: Piece[] = [];
  #memoryBytes = 0;
  #next = 0;
  byteLength = 0;

  constructor(temporaryFiles: TemporaryFiles) {
    this.#file = new SpillFile(temporaryFiles);
  }

  /** Whole events, which are the pieces' from now on. */
  add(events: Buffer): void {
    if (events.length === 0) return;
    this.byteLength += events.length;
    if (this.#memoryBytes + events.length <= MAX_MEMORY_BYTES) {
      this.#memoryBytes += events.length;
      this.#pieces.push(events);
      return;
    }
    this.#pieces.push(this.#file.append(events));
  }

  /** Events that `replace` may still change; answers their place. */
  keep(events: Buffer): number {
    this.byteLength += events.length;
    return this.#pieces.push(events) - 1;
  }

  replace(place: number, events: Buffer): void {
    const before = this.#pieces[place];
    this.byteLength += events.length - (before?.length ?? 0);
    this.#pieces[place] = events;
  }

  /** A promise while too much waits for the disk. */
  whenWritten(): Promise<void> | undefined {
    return this.#file.whenWritten();
  }

  /** Whole events in order, for the caller to change; empty at the end only. */
  next(): ValueOrPromise<Buffer> {
    const piece = this.#pieces[this.#next];
    if (piece === undefined) return Buffer.alloc(0);
    this.#next++;
    if (Buffer.isBuffer(piece)) return piece;
    return chain(this.#file.read(piece.offset, piece.length), (bytes) => Buffer.from(bytes));
  }

  close(): void {
    void this.#file.close();
  }
}
