/**
 * The end of the log. What was appended lately is in memory, where all who read it share it, and goes to the disk in the
 * background: nobody waits for a sync, and for a write only while too much is waiting.
 */

import { type Disk, DiskError, type DiskFile, type Logger, partOf, pause, type Timers } from '../../base/index.ts';
import { FLAGS_AT } from './kept-files.ts';
import { logName } from './log-names.ts';

/** Whole events of one file, one behind the other. */
interface Chunk {
  readonly file: number;
  /** Position of its first byte. */
  readonly start: number;
  /** Readers keep views of it, so it is never used again. */
  readonly bytes: Buffer;
  length: number;
  /** So many of them are on the disk. */
  written: number;
}

export interface LogTailOptions {
  readonly disk: Disk;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly directory: string;
  /** Space on the disk that is left to others: the log stands still before the stores do. */
  readonly reserveBytes: number;
}

const CHUNK_BYTES = 256 << 10;
/** Kept in memory behind the end. */
const SHARED_BYTES = 16 << 20;
/** A write begins once so much is waiting, or when a sync asks for it. */
const WRITE_BYTES = 256 << 10;
/** Whoever appends waits while more is on its way to the disk. */
const MAX_WAITING_BYTES = 8 << 20;
/** Of a long transaction: a sync of hundreds of megabytes would keep the disk from the raft log, and so from all commits. */
const MAX_UNSYNCED_BYTES = 8 << 20;
const FULL_DISK_PAUSE_MS = 1000;

export class LogTail {
  readonly #options: LogTailOptions;
  #chunks: Chunk[] = [];
  #file: number;
  #position: number;
  #waitingBytes = 0;
  #unsyncedBytes = 0;
  #lastPieceSync: Promise<void> | undefined;
  #open: { readonly number: number; readonly file: DiskFile } | undefined;
  #writing: Promise<void> | undefined;
  #failure: unknown;
  #isFull = false;
  #isHurried = false;

  /** Goes on at `position` of `file`; a new file begins with `beginFile`. */
  constructor(options: LogTailOptions, file: number, position: number) {
    this.#options = options;
    this.#file = file;
    this.#position = position;
  }

  /** Behind everything that was put. */
  get position(): number {
    return this.#position;
  }

  /** The disk is full, and the log waits for space. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** What follows stands in this file, from its beginning on. */
  beginFile(number: number): void {
    this.#file = number;
    this.#position = 0;
  }

  /** Puts whole events behind the others. The answer is where they are now; the caller completes them there at once. */
  put(events: Uint8Array): Buffer {
    this.#requireHealth();
    const last = this.#chunks.at(-1);
    const chunk = last !== undefined && this.#hasRoom(last, events.length) ? last : this.#addChunk(events.length);
    const from = chunk.length;
    chunk.bytes.set(events, from);
    chunk.length += events.length;
    this.#position += events.length;
    this.#waitingBytes += events.length;
    return partOf(chunk.bytes, from, chunk.length);
  }

  /** A promise while too much is on its way to the disk. */
  room(): Promise<void> | undefined {
    if (this.#waitingBytes >= WRITE_BYTES) this.#startWriting();
    return this.#waitingBytes > MAX_WAITING_BYTES ? this.#written() : undefined;
  }

  /** Events from `position` on up to `end` at most, if they are still in memory. */
  read(file: number, position: number, end: number): Buffer | undefined {
    for (let i = this.#chunks.length - 1; i >= 0; i--) {
      const chunk = this.#chunks[i] as Chunk;
      if (chunk.file !== file || chunk.start > position) continue;
      const to = Math.min(chunk.length, end - chunk.start);
      return position - chunk.start < to ? chunk.bytes.subarray(position - chunk.start, to) : undefined;
    }
    return undefined;
  }

  /** Everything that was put before the call survives a power cut. */
  async sync(): Promise<void> {
    await this.#written();
    await this.#syncWritten();
    // Of two syncs that meet only one may hear of a failure.
    await this.#lastPieceSync;
  }

  async #syncWritten(): Promise<void> {
    this.#unsyncedBytes = 0;
    await this.#open?.file.sync();
  }

  /** From now on a full disk is a failure. */
  hurry(): void {
    this.#isHurried = true;
  }

  bePatient(): void {
    this.#isHurried = false;
  }

  /** What was not synced may be lost. */
  async close(): Promise<void> {
    this.#isHurried = true;
    await this.#writing;
    await this.#open?.file.close();
    this.#open = undefined;
  }

  #hasRoom(chunk: Chunk, bytes: number): boolean {
    return (
      chunk.file === this.#file &&
      chunk.start + chunk.length === this.#position &&
      chunk.length + bytes <= chunk.bytes.length
    );
  }

  #addChunk(bytes: number): Chunk {
    const room = Buffer.allocUnsafeSlow(Math.max(bytes, CHUNK_BYTES));
    const chunk = { file: this.#file, start: this.#position, bytes: room, length: 0, written: 0 };
    this.#chunks.push(chunk);
    return chunk;
  }

  #requireHealth(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  async #written(): Promise<void> {
    while (this.#waitingBytes > 0 && this.#failure === undefined) {
      this.#startWriting();
      await this.#writing;
    }
    this.#requireHealth();
  }

  /** It never rejects: who uses the log next is told. */
  #startWriting(): void {
    this.#writing ??= this.#write()
      .catch((error: unknown) => {
        this.#failure = error;
      })
      .finally(() => {
        this.#writing = undefined;
      });
  }

  async #write(): Promise<void> {
    for (let chunks = this.#unwritten(); chunks.length > 0; chunks = this.#unwritten()) {
      const [{ file: number, start, written }] = chunks as [Chunk];
      const file = await this.#patiently(() => this.#fileOf(number));
      const views = chunks.map((chunk) => chunk.bytes.subarray(chunk.written, chunk.length));
      await this.#patiently(() => file.write(start + written, views));
      for (const [i, view] of views.entries()) {
        (chunks[i] as Chunk).written += view.length;
        this.#waitingBytes -= view.length;
        this.#unsyncedBytes += view.length;
      }
      this.#forget();
      if (this.#unsyncedBytes < MAX_UNSYNCED_BYTES) continue;
      this.#lastPieceSync = this.#syncWritten();
      await this.#lastPieceSync;
    }
  }

  /** Those of one file. */
  #unwritten(): readonly Chunk[] {
    const first = this.#chunks.find((chunk) => chunk.written < chunk.length);
    return this.#chunks.filter((chunk) => chunk.file === first?.file && chunk.written < chunk.length);
  }

  #forget(): void {
    let bytes = this.#chunks.reduce((sum, chunk) => sum + chunk.bytes.length, 0);
    while (bytes > SHARED_BYTES && this.#chunks.length > 1) {
      const [oldest] = this.#chunks as [Chunk];
      if (oldest.written < oldest.length) return;
      bytes -= oldest.bytes.length;
      this.#chunks.shift();
    }
  }

  /** Before a file is begun, the one in front of it is whole on the disk. */
  async #fileOf(number: number): Promise<DiskFile> {
    if (this.#open?.number === number) return this.#open.file;
    const { disk, directory } = this.#options;
    if (this.#open !== undefined) {
      const { file } = this.#open;
      await file.write(FLAGS_AT, [Uint8Array.of(0, 0)]);
      await file.sync();
      await file.close();
      this.#open = undefined;
    }
    const file = await disk.open(`${directory}/${logName(number)}`, { create: true });
    await disk.syncDirectory(directory);
    this.#open = { number, file };
    return file;
  }

  /** A full disk stops the log, not the server: it goes on as soon as there is space. */
  async #patiently<T>(action: () => Promise<T>): Promise<T> {
    const { disk, timers, logger, directory, reserveBytes } = this.#options;
    for (;;) {
      try {
        if (reserveBytes > 0 && (await disk.freeBytes(directory)) < reserveBytes) {
          throw new DiskError(
            'ENOSPC',
            `${directory}: the last ${reserveBytes} bytes of the disk are not for the binlog`,
          );
        }
        const result = await action();
        if (this.#isFull) logger.info({ directory }, 'the binlog has space again and goes on');
        this.#isFull = false;
        return result;
      } catch (error) {
        if (!(error instanceof DiskError && error.code === 'ENOSPC') || this.#isHurried) throw error;
        if (!this.#isFull)
          logger.error({ directory, err: error }, 'the disk is full: the binlog stands still until there is space');
        this.#isFull = true;
        await pause(timers, FULL_DISK_PAUSE_MS);
      }
    }
  }
}
