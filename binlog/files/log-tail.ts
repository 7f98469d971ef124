/**
 * The write buffer of the binlog. Recent events stay in memory, where all readers share them, and are written to disk
 * in the background. An append never waits for a sync, and waits for a write only under backpressure.
 */

import { DiskError, type DiskFile, partOf, pause, reportIfBug, withResolvers, withResource } from '../../base/index.ts';
import { FILE_FLAGS_OFFSET, isDiskFull, type LogDirectory } from './listed-files.ts';
import { logName } from './log-names.ts';

/** Consecutive complete events of one file. */
interface Chunk {
  readonly file: number;
  /** The file position of the first byte. */
  readonly start: number;
  /** The buffer is never reused, because readers keep views of it. */
  readonly bytes: Buffer;
  length: number;
  /** The number of bytes already written to disk. */
  written: number;
}

export interface LogTailOptions extends LogDirectory {
  /** The free disk space that the binlog must not use, so that it stalls before the stores do. The default is 0. */
  readonly reserveBytes?: number | undefined;
  /** The amount of recent events that are kept in memory for readers. */
  readonly recentBytes?: number | undefined;
}

const CHUNK_BYTES = 256 << 10;
const DEFAULT_TAIL_CACHE_BYTES = 16 << 20;
/** A write starts when this many bytes are buffered, or on a sync. */
const WRITE_BATCH_BYTES = 256 << 10;
/** Appends wait while more than this many bytes are unwritten. */
const MAX_UNWRITTEN_BYTES = 8 << 20;
/**
 * Sync after this many bytes. A single sync of hundreds of megabytes would block the Raft log on the same disk, and
 * with it all commits.
 */
const MAX_UNSYNCED_BYTES = 8 << 20;
const FULL_DISK_PAUSE_MS = 1000;
/** Appends that have waited this long for the disk count as stalled. */
const STALL_AFTER_MS = 10_000;

export class LogTail {
  readonly #options: LogTailOptions;
  #chunks: Chunk[] = [];
  #fileNumber: number;
  #position: number;
  #unwrittenBytes = 0;
  #unsyncedBytes = 0;
  #lastIncrementalSync: Promise<void> | undefined;
  #openFile: { readonly number: number; readonly file: DiskFile } | undefined;
  #writing: Promise<void> | undefined;
  /** The disk operations of `#writing` that are under way. It is undefined while that waits for space. */
  #attempt: Promise<void> | undefined;
  #failure: unknown;
  #isDiskFull = false;
  /** Makes a full disk fail writes instead of stalling them. */
  failsWhenDiskFull = false;
  /** True while appends have been waiting for a long time, because the disk is full or does not respond. */
  isStalled = false;
  onStall: (() => void) | undefined;
  /** Called about once a second while the disk is full. */
  onDiskFull: (() => void) | undefined;
  #isBacklogged = false;
  #nextFull: ReturnType<typeof withResolvers<void>> | undefined;

  /** Continues at `position` of `file`. Call `beginFile` to start a new file. */
  constructor(options: LogTailOptions, file: number, position: number) {
    this.#options = options;
    this.#fileNumber = file;
    this.#position = position;
  }

  /** The position after the last appended event. */
  get position(): number {
    return this.#position;
  }

  /** True while the binlog is waiting for free disk space. */
  get isFull(): boolean {
    return this.#isDiskFull;
  }

  /** Resolves when a write next finds the disk full. */
  untilFull(): Promise<void> {
    this.#nextFull ??= withResolvers<void>();
    return this.#nextFull.promise;
  }

  /** Directs the following events to the start of a new file. */
  beginFile(number: number): void {
    this.#fileNumber = number;
    this.#position = 0;
  }

  /**
   * Appends complete events and returns a view of the copy. The caller must fill in their positions and checksums
   * immediately.
   */
  put(events: Uint8Array): Buffer {
    this.#throwIfFailed();
    const last = this.#chunks.at(-1);
    const chunk = last !== undefined && this.#hasRoom(last, events.length) ? last : this.#addChunk(events.length);
    const from = chunk.length;
    chunk.bytes.set(events, from);
    chunk.length += events.length;
    this.#position += events.length;
    this.#unwrittenBytes += events.length;
    return partOf(chunk.bytes, from, chunk.length);
  }

  /** Returns a promise to wait for if too many bytes are unwritten (backpressure). */
  waitIfBacklogged(): Promise<void> | undefined {
    if (this.#unwrittenBytes >= WRITE_BATCH_BYTES) this.#startWriting();
    return this.#unwrittenBytes > MAX_UNWRITTEN_BYTES ? this.#waitForBacklog() : undefined;
  }

  async #waitForBacklog(): Promise<void> {
    this.#isBacklogged = true;
    const timer = this.#options.timers.after(this.#isDiskFull ? 0 : STALL_AFTER_MS, () => this.#stall());
    try {
      await this.#waitUntilWritten();
    } finally {
      timer.cancel();
      this.isStalled = this.#isBacklogged = false;
    }
  }

  #stall(): void {
    if (this.isStalled) return;
    this.isStalled = true;
    this.onStall?.();
  }

  /** Returns events from `position` up to at most `end`, if they are still in memory. */
  read(file: number, position: number, end: number): Buffer | undefined {
    for (let i = this.#chunks.length - 1; i >= 0; i--) {
      const chunk = this.#chunks[i] as Chunk;
      if (chunk.file !== file || chunk.start > position) continue;
      const to = Math.min(chunk.length, end - chunk.start);
      return position - chunk.start < to ? chunk.bytes.subarray(position - chunk.start, to) : undefined;
    }
    return undefined;
  }

  /** Makes everything appended before the call durable. */
  async sync(): Promise<void> {
    await this.#waitUntilWritten();
    await this.#syncWritten();
    // Of two concurrent syncs, only one may report a failure, so wait for the other too.
    await this.#lastIncrementalSync;
  }

  async #syncWritten(): Promise<void> {
    this.#unsyncedBytes = 0;
    await this.#openFile?.file.sync();
  }

  /** Makes a file durable up to `end`, ahead of the earlier files and without regard to the reserved space. */
  async syncPrefix(number: number, end: number): Promise<void> {
    const { disk, directory } = this.#options;
    const chunks = this.#chunks.filter(({ file, start }) => file === number && start < end);
    await withResource(await disk.open(`${directory}/${logName(number)}`, { create: true }), async (file) => {
      for (const { start, bytes, written, length } of chunks) {
        const to = Math.min(length, end - start);
        if (written < to) await file.write(start + written, [bytes.subarray(written, to)]);
      }
      await file.sync();
    });
    await disk.syncDirectory(directory);
  }

  /** Stops writing the files before `number`, so that their removal frees their space. */
  async abandonFilesBefore(number: number): Promise<void> {
    while (this.#attempt !== undefined) await this.#attempt.catch(reportIfBug);
    for (const { file, length, written } of this.#chunks) if (file < number) this.#unwrittenBytes -= length - written;
    this.#chunks = this.#chunks.filter(({ file }) => file >= number);
    const open = this.#openFile;
    if (open === undefined || open.number >= number) return;
    this.#openFile = undefined;
    await open.file.close();
  }

  /** Closes the file. Unsynced events may be lost. */
  async close(): Promise<void> {
    this.failsWhenDiskFull = true;
    await this.#writing;
    await this.#openFile?.file.close();
    this.#openFile = undefined;
  }

  #hasRoom(chunk: Chunk, bytes: number): boolean {
    return (
      chunk.file === this.#fileNumber &&
      chunk.start + chunk.length === this.#position &&
      chunk.length + bytes <= chunk.bytes.length
    );
  }

  #addChunk(bytes: number): Chunk {
    const room = Buffer.allocUnsafeSlow(Math.max(bytes, CHUNK_BYTES));
    const chunk = { file: this.#fileNumber, start: this.#position, bytes: room, length: 0, written: 0 };
    this.#chunks.push(chunk);
    return chunk;
  }

  #throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  async #waitUntilWritten(): Promise<void> {
    while (this.#unwrittenBytes > 0 && this.#failure === undefined) {
      this.#startWriting();
      await this.#writing;
    }
    this.#throwIfFailed();
  }

  /** Starts a background write. A failure is stored and thrown by the next operation. */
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
    while (this.#unwrittenBytes > 0) {
      await this.#retryWhileFull(() => {
        this.#attempt = this.#writeOldestFile().finally(() => {
          this.#attempt = undefined;
        });
        return this.#attempt;
      });
      this.#evictOldChunks();
      if (this.#unsyncedBytes < MAX_UNSYNCED_BYTES) continue;
      this.#lastIncrementalSync = this.#syncWritten();
      await this.#lastIncrementalSync;
    }
  }

  async #writeOldestFile(): Promise<void> {
    const chunks = this.#nextUnwrittenChunks();
    if (chunks[0] === undefined) return;
    const { file: number, start, written } = chunks[0];
    const file = await this.#fileOf(number);
    const views = chunks.map((chunk) => chunk.bytes.subarray(chunk.written, chunk.length));
    await file.write(start + written, views);
    for (const [i, view] of views.entries()) {
      (chunks[i] as Chunk).written += view.length;
      this.#unwrittenBytes -= view.length;
      this.#unsyncedBytes += view.length;
    }
  }

  /** Returns the unwritten chunks of the oldest file that has any. */
  #nextUnwrittenChunks(): readonly Chunk[] {
    const first = this.#chunks.find((chunk) => chunk.written < chunk.length);
    return this.#chunks.filter((chunk) => chunk.file === first?.file && chunk.written < chunk.length);
  }

  #evictOldChunks(): void {
    let bytes = this.#chunks.reduce((sum, chunk) => sum + chunk.bytes.length, 0);
    while (bytes > (this.#options.recentBytes ?? DEFAULT_TAIL_CACHE_BYTES) && this.#chunks.length > 1) {
      const [oldest] = this.#chunks as [Chunk];
      if (oldest.written < oldest.length) return;
      bytes -= oldest.bytes.length;
      this.#chunks.shift();
    }
  }

  /** Opens a file for writing. The previous file is synced and closed first. */
  async #fileOf(number: number): Promise<DiskFile> {
    if (this.#openFile?.number === number) return this.#openFile.file;
    const { disk, directory } = this.#options;
    if (this.#openFile !== undefined) {
      const { file } = this.#openFile;
      await file.write(FILE_FLAGS_OFFSET, [Uint8Array.of(0, 0)]);
      await file.sync();
      await file.close();
      this.#openFile = undefined;
    }
    const file = await disk.open(`${directory}/${logName(number)}`, { create: true });
    await disk.syncDirectory(directory);
    this.#openFile = { number, file };
    return file;
  }

  /** Runs a disk operation and retries it while the disk is full. That stalls the binlog but not the server. */
  async #retryWhileFull<T>(action: () => Promise<T>): Promise<T> {
    const { disk, timers, logger, directory, reserveBytes = 0 } = this.#options;
    for (;;) {
      try {
        if (reserveBytes > 0 && (await disk.freeBytes(directory)) < reserveBytes) {
          throw new DiskError(
            'ENOSPC',
            `${directory}: not enough disk space for the binlog; the last ${reserveBytes} free bytes are reserved for data`,
          );
        }
        const result = await action();
        if (this.#isDiskFull) logger.info({ directory }, 'disk space is available again; resuming the binlog');
        this.#isDiskFull = false;
        return result;
      } catch (error) {
        if (!isDiskFull(error) || this.failsWhenDiskFull) throw error;
        if (!this.#isDiskFull)
          logger.error({ directory, err: error }, 'the disk is full; the binlog is paused until space is available');
        this.#isDiskFull = true;
        if (this.#isBacklogged) this.#stall();
        this.#nextFull?.resolve();
        this.#nextFull = undefined;
        this.onDiskFull?.();
        await pause(timers, FULL_DISK_PAUSE_MS);
      }
    }
  }
}
