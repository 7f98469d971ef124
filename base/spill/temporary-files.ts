/**
 * Temporary files for data that does not fit in memory: sorts, hash tables, results and large transactions. Files are
 * append-only, allow random reads, and are deleted when they are closed. Files left by a killed process are removed at
 * the next start. Nothing is ever synced.
 */

import { assert, assertOpen, defined } from '../assert.ts';
import { reportIfBug } from '../bugs.ts';
import { type Disk, DiskError, type DiskFile } from '../env/env.ts';
import type { ValueOrPromise } from '../value-or-promise.ts';

export interface TemporaryFilesOptions {
  /** A directory for this object alone, because its contents are deleted. It is created on first use. */
  readonly directory: string;
  /** The limit on the total size of all files. */
  readonly quotaBytes: number;
  /** The disk space that temporary files must leave free. */
  readonly reserveBytes?: number;
}

/** Small writes are collected in buffers of this size. */
const BUFFER_BYTES = 256 * 1024;

/** `whenWritten` makes the writer wait if more than this many bytes are not yet on disk. */
const MAX_UNWRITTEN_BYTES = 1024 * 1024;

export class TemporaryFiles {
  readonly #disk: Disk;
  readonly #options: TemporaryFilesOptions;
  readonly #openFiles = new Set<TemporaryFile>();
  #directory: Promise<void> | undefined;
  #createdCount = 0;
  #usedBytes = 0;

  constructor(disk: Disk, options: TemporaryFilesOptions) {
    this.#disk = disk;
    this.#options = options;
  }

  /** Removes any files that a killed process left in the directory. */
  static async open(disk: Disk, options: TemporaryFilesOptions): Promise<TemporaryFiles> {
    await disk.remove(options.directory);
    return new TemporaryFiles(disk, options);
  }

  /** The total size of all files. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** The number of open files. */
  get fileCount(): number {
    return this.#openFiles.size;
  }

  /** The number of files created since the start. */
  get createdCount(): number {
    return this.#createdCount;
  }

  /** Returns an empty file. It is created on disk when its first buffer is full. */
  create(): TemporaryFile {
    const path = `${this.#options.directory}/${++this.#createdCount}.tmp`;
    const file = new TemporaryFile(path, {
      open: () => this.#openFile(path),
      grow: (bytes) => this.#reserveQuota(path, bytes),
      requireSpace: () => this.#requireSpace(path),
      remove: async (bytes, isOnDisk) => {
        this.#openFiles.delete(file);
        this.#usedBytes -= bytes;
        if (isOnDisk) await this.#disk.remove(path);
      },
    });
    this.#openFiles.add(file);
    return file;
  }

  async #openFile(path: string): Promise<DiskFile> {
    this.#directory ??= this.#disk.makeDirectory(this.#options.directory);
    try {
      await this.#directory;
    } catch (error) {
      this.#directory = undefined;
      throw error;
    }
    const file = await this.#disk.open(path, { create: true });
    await this.#disk.remove(path).catch(reportIfBug);
    return file;
  }

  #reserveQuota(path: string, bytes: number): void {
    if (this.#usedBytes + bytes > this.#options.quotaBytes) {
      throw new DiskError('ENOSPC', `${path}: temporary file quota exceeded (${this.#usedBytes} bytes in use)`);
    }
    this.#usedBytes += bytes;
  }

  async #requireSpace(path: string): Promise<void> {
    const { directory, reserveBytes = 0 } = this.#options;
    if (reserveBytes > 0 && (await this.#disk.freeBytes(directory)) < reserveBytes) {
      throw new DiskError('ENOSPC', `${path}: temporary files must leave ${reserveBytes} bytes of the disk free`);
    }
  }

  /** Closes all files and removes the directory. */
  async close(): Promise<void> {
    await Promise.all([...this.#openFiles].map((file) => file.close()));
    if (this.#directory !== undefined) await this.#disk.remove(this.#options.directory);
    this.#directory = undefined;
  }
}

/** The services that a file needs from its `TemporaryFiles`. */
interface TemporaryFileOwner {
  open(): Promise<DiskFile>;
  /** Throws DiskError ENOSPC if the quota would be exceeded. */
  grow(bytes: number): void;
  requireSpace(): Promise<void>;
  remove(bytes: number, isOnDisk: boolean): Promise<void>;
}

/** Bytes of a file that are still in memory. */
interface Chunk {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** Created by `TemporaryFiles.create`. All failures are DiskErrors, and after a failure the file can only be closed. */
export class TemporaryFile {
  readonly path: string;
  readonly #owner: TemporaryFileOwner;
  #file: DiskFile | undefined;
  #sizeBytes = 0;
  /** Everything before this offset can be read from the disk. */
  #writtenBytes = 0;
  /** The chunks that are waiting to be written, in offset order. */
  #unwrittenChunks: Chunk[] = [];
  /** Collects small writes that follow the waiting chunks. */
  #buffer: Chunk | undefined;
  #bufferedBytes = 0;
  #writing: Promise<void> | undefined;
  #failure: unknown;
  #isClosed = false;

  constructor(path: string, space: TemporaryFileOwner) {
    this.path = path;
    this.#owner = space;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /**
   * Appends the bytes and returns their offset. Never waits, so the caller must check `whenWritten` regularly. Small
   * inputs are copied. Larger ones are not, so they must not be changed afterwards.
   */
  append(bytes: Uint8Array): number {
    this.#requireOpen();
    this.#owner.grow(bytes.byteLength);
    const offset = this.#sizeBytes;
    this.#sizeBytes += bytes.byteLength;
    if (bytes.byteLength >= BUFFER_BYTES / 4) {
      this.#enqueueBuffer();
      this.#unwrittenChunks.push({ offset, bytes });
    } else {
      if (this.#bufferedBytes + bytes.byteLength > BUFFER_BYTES) this.#enqueueBuffer();
      this.#buffer ??= { offset, bytes: new Uint8Array(BUFFER_BYTES) };
      this.#buffer.bytes.set(bytes, this.#bufferedBytes);
      this.#bufferedBytes += bytes.byteLength;
    }
    this.#startWriting();
    return offset;
  }

  /** Backpressure: returns a promise while too much data is waiting for the disk. The writer must await it. */
  whenWritten(): Promise<void> | undefined {
    this.#requireOpen();
    if (this.#sizeBytes - this.#writtenBytes <= MAX_UNWRITTEN_BYTES) return undefined;
    return this.#writing?.then(() => this.#requireOpen());
  }

  /** Reads a range that must lie within the file. The result may be the writer's own buffer and must not be changed. */
  read(offset: number, length: number): ValueOrPromise<Uint8Array> {
    this.#requireOpen();
    assert(offset >= 0 && offset + length <= this.#sizeBytes, 'read beyond the end of a temporary file');
    if (offset + length <= this.#writtenBytes) return this.#readDisk(offset, length);
    for (const chunk of this.#buffer === undefined ? this.#unwrittenChunks : [...this.#unwrittenChunks, this.#buffer]) {
      const start = offset - chunk.offset;
      if (start >= 0 && start + length <= chunk.bytes.byteLength) return chunk.bytes.subarray(start, start + length);
    }
    this.flush();
    return defined(this.#writing, 'a write must be in progress').then(() => this.#readDisk(offset, length));
  }

  /** Starts writing the buffered bytes. */
  flush(): void {
    this.#enqueueBuffer();
    this.#startWriting();
  }

  /** Like `read`, but synchronous. For small reads of recent data, which is usually in the page cache. */
  readNow(offset: number, length: number): Uint8Array {
    this.#requireOpen();
    assert(offset >= 0 && offset + length <= this.#sizeBytes, 'read beyond the end of a temporary file');
    const written = Math.max(0, Math.min(length, this.#writtenBytes - offset));
    const parts = written > 0 ? [defined(this.#file, 'the file must be open').readNow(offset, written)] : [];
    if (written > 0 && parts[0]?.byteLength !== written) throw new DiskError('EIO', `${this.path} was truncated`);
    if (written === length) return defined(parts[0], 'the range must be on disk');
    for (const { offset: start, bytes } of this.#buffer === undefined
      ? this.#unwrittenChunks
      : [...this.#unwrittenChunks, this.#buffer]) {
      const from = Math.max(offset + written, start);
      const to = Math.min(offset + length, start + bytes.byteLength);
      if (from < to) parts.push(bytes.subarray(from - start, to - start));
    }
    return parts.length === 1 ? defined(parts[0], 'there must be one part') : Buffer.concat(parts);
  }

  /** Deletes the file. It cannot be used afterwards. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#unwrittenChunks = [];
    this.#buffer = undefined;
    await this.#writing;
    await this.#file?.close();
    await this.#owner.remove(this.#sizeBytes, this.#file !== undefined);
  }

  #requireOpen(): void {
    if (this.#failure !== undefined) throw this.#failure;
    assertOpen(!this.#isClosed, 'the temporary file is closed');
  }

  #enqueueBuffer(): void {
    if (this.#buffer === undefined) return;
    this.#unwrittenChunks.push({
      offset: this.#buffer.offset,
      bytes: this.#buffer.bytes.subarray(0, this.#bufferedBytes),
    });
    this.#buffer = undefined;
    this.#bufferedBytes = 0;
  }

  async #readDisk(offset: number, length: number): Promise<Uint8Array> {
    this.#requireOpen();
    const bytes = await defined(this.#file, 'the file must be open').read(offset, length);
    if (bytes.byteLength < length) throw new DiskError('EIO', `${this.path} was truncated`);
    return bytes;
  }

  /** Runs one write at a time. A failure is stored and thrown by the next operation on the file. */
  #startWriting(): void {
    if (this.#unwrittenChunks.length > 0) this.#writing ??= this.#writeQueuedChunks();
  }

  async #writeQueuedChunks(): Promise<void> {
    try {
      this.#file ??= await this.#owner.open();
      while (this.#unwrittenChunks.length > 0) {
        await this.#owner.requireSpace();
        const chunks = this.#unwrittenChunks.slice();
        await this.#file.write(
          this.#writtenBytes,
          chunks.map((chunk) => chunk.bytes),
        );
        for (const { bytes } of chunks) this.#writtenBytes += bytes.byteLength;
        this.#unwrittenChunks.splice(0, chunks.length);
      }
    } catch (error) {
      this.#failure = error;
    } finally {
      this.#writing = undefined;
    }
  }
}
