/**
 * Disk space for what does not fit into memory: sorts, hash tables, results and large transactions. Files are written at
 * their end only and read at any place; they go with whoever made them, and what a killed process left is removed at the
 * next start. Nothing here is ever synced.
 */

import { assert, defined } from '../assert.ts';
import { type Disk, DiskError, type DiskFile } from '../env/env.ts';
import type { ValueOrPromise } from '../value-or-promise.ts';

export interface TemporaryFilesOptions {
  /** Belongs to this object alone: what lies there is removed. Made when it is first needed. */
  readonly directory: string;
  /** Bytes of all files together. */
  readonly quotaBytes: number;
  /** Space on the disk that is left to others. */
  readonly reserveBytes?: number;
}

/** Small pieces are collected in buffers of this size. */
const BUFFER_BYTES = 256 * 1024;

/** Bytes that wait for the disk above which `whenWritten` makes the writer wait. */
const MAX_WAITING_BYTES = 4 * 1024 * 1024;

export class TemporaryFiles {
  readonly #disk: Disk;
  readonly #options: TemporaryFilesOptions;
  readonly #open = new Set<TemporaryFile>();
  #directory: Promise<void> | undefined;
  #made = 0;
  #usedBytes = 0;

  constructor(disk: Disk, options: TemporaryFilesOptions) {
    this.#disk = disk;
    this.#options = options;
  }

  /** Removes what a process that was killed has left in the directory. */
  static async open(disk: Disk, options: TemporaryFilesOptions): Promise<TemporaryFiles> {
    await disk.remove(options.directory);
    return new TemporaryFiles(disk, options);
  }

  /** Bytes in all files. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Files that were not closed yet. */
  get fileCount(): number {
    return this.#open.size;
  }

  /** Files made since the start. */
  get madeCount(): number {
    return this.#made;
  }

  /** An empty file. It reaches the disk with its first full buffer. */
  create(): TemporaryFile {
    const path = `${this.#options.directory}/${++this.#made}.tmp`;
    const file = new TemporaryFile(path, {
      open: () => this.#openFile(path),
      grow: (bytes) => this.#grow(path, bytes),
      requireSpace: () => this.#requireSpace(path),
      remove: async (bytes, isOnDisk) => {
        this.#open.delete(file);
        this.#usedBytes -= bytes;
        if (isOnDisk) await this.#disk.remove(path);
      },
    });
    this.#open.add(file);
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
    await this.#disk.remove(path).catch(() => undefined);
    return file;
  }

  #grow(path: string, bytes: number): void {
    if (this.#usedBytes + bytes > this.#options.quotaBytes) {
      throw new DiskError('ENOSPC', `${path}: temporary files hold ${this.#usedBytes} bytes, which is their quota`);
    }
    this.#usedBytes += bytes;
  }

  async #requireSpace(path: string): Promise<void> {
    const { directory, reserveBytes = 0 } = this.#options;
    if (reserveBytes > 0 && (await this.#disk.freeBytes(directory)) < reserveBytes) {
      throw new DiskError('ENOSPC', `${path}: the last ${reserveBytes} bytes of the disk are not for temporary files`);
    }
  }

  /** Closes all files and removes the directory. */
  async close(): Promise<void> {
    await Promise.all([...this.#open].map((file) => file.close()));
    if (this.#directory !== undefined) await this.#disk.remove(this.#options.directory);
    this.#directory = undefined;
  }
}

/** What a file asks of the space that it is part of. */
interface Space {
  open(): Promise<DiskFile>;
  /** Throws DiskError ENOSPC beyond the quota. */
  grow(bytes: number): void;
  requireSpace(): Promise<void>;
  remove(bytes: number, isOnDisk: boolean): Promise<void>;
}

/** Bytes of a file that are still in memory. */
interface Chunk {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** Made by `TemporaryFiles.create`. All failures are DiskErrors; after one of them the file can only be closed. */
export class TemporaryFile {
  readonly path: string;
  readonly #space: Space;
  #file: DiskFile | undefined;
  #sizeBytes = 0;
  /** Everything before this offset can be read from the disk. */
  #writtenBytes = 0;
  /** On their way to the disk, in the order of their offsets. */
  #waiting: Chunk[] = [];
  /** Collects short pieces behind what waits. */
  #buffer: Chunk | undefined;
  #bufferedBytes = 0;
  #writing: Promise<void> | undefined;
  #failure: unknown;
  #isClosed = false;

  constructor(path: string, space: Space) {
    this.path = path;
    this.#space = space;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /**
   * Puts the bytes behind those that are there and answers where they begin. Never waits: writers ask `whenWritten` now and
   * then. Short pieces are copied; longer ones are kept as they are, so they must not change afterwards.
   */
  append(bytes: Uint8Array): number {
    this.#requireOpen();
    this.#space.grow(bytes.byteLength);
    const offset = this.#sizeBytes;
    this.#sizeBytes += bytes.byteLength;
    if (bytes.byteLength >= BUFFER_BYTES / 4) {
      this.#passBuffer();
      this.#waiting.push({ offset, bytes });
    } else {
      if (this.#bufferedBytes + bytes.byteLength > BUFFER_BYTES) this.#passBuffer();
      this.#buffer ??= { offset, bytes: new Uint8Array(BUFFER_BYTES) };
      this.#buffer.bytes.set(bytes, this.#bufferedBytes);
      this.#bufferedBytes += bytes.byteLength;
    }
    this.#startWriting();
    return offset;
  }

  /** A promise while more waits for the disk than should: writers wait for it. */
  whenWritten(): Promise<void> | undefined {
    this.#requireOpen();
    if (this.#sizeBytes - this.#writtenBytes <= MAX_WAITING_BYTES) return undefined;
    return this.#writing?.then(() => this.#requireOpen());
  }

  /** The bytes from `offset` on; there must be as many. They may be the writer's own: read only. */
  read(offset: number, length: number): ValueOrPromise<Uint8Array> {
    this.#requireOpen();
    assert(offset >= 0 && offset + length <= this.#sizeBytes, 'a temporary file is read where it was written');
    if (offset + length <= this.#writtenBytes) return this.#readDisk(offset, length);
    for (const chunk of this.#buffer === undefined ? this.#waiting : [...this.#waiting, this.#buffer]) {
      const start = offset - chunk.offset;
      if (start >= 0 && start + length <= chunk.bytes.byteLength) return chunk.bytes.subarray(start, start + length);
    }
    this.#passBuffer();
    this.#startWriting();
    return defined(this.#writing, 'there is something to write').then(() => this.#readDisk(offset, length));
  }

  /** Like `read`, for those who cannot wait: a short piece that was written lately is in the system's memory mostly. */
  readNow(offset: number, length: number): Uint8Array {
    this.#requireOpen();
    assert(offset >= 0 && offset + length <= this.#sizeBytes, 'a temporary file is read where it was written');
    const written = Math.max(0, Math.min(length, this.#writtenBytes - offset));
    const parts = written > 0 ? [defined(this.#file, 'what was written has a file').readNow(offset, written)] : [];
    if (written > 0 && parts[0]?.byteLength !== written) throw new DiskError('EIO', `${this.path} was cut off`);
    if (written === length) return defined(parts[0], 'all of it was written');
    for (const { offset: start, bytes } of this.#buffer === undefined
      ? this.#waiting
      : [...this.#waiting, this.#buffer]) {
      const from = Math.max(offset + written, start);
      const to = Math.min(offset + length, start + bytes.byteLength);
      if (from < to) parts.push(bytes.subarray(from - start, to - start));
    }
    return parts.length === 1 ? defined(parts[0], 'it lies in one piece') : Buffer.concat(parts);
  }

  /** Deletes the file. Nothing can be asked of it afterwards. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#waiting = [];
    this.#buffer = undefined;
    await this.#writing;
    await this.#file?.close();
    await this.#space.remove(this.#sizeBytes, this.#file !== undefined);
  }

  #requireOpen(): void {
    if (this.#failure !== undefined) throw this.#failure;
    assert(!this.#isClosed, 'a temporary file is used before it is closed');
  }

  #passBuffer(): void {
    if (this.#buffer === undefined) return;
    this.#waiting.push({ offset: this.#buffer.offset, bytes: this.#buffer.bytes.subarray(0, this.#bufferedBytes) });
    this.#buffer = undefined;
    this.#bufferedBytes = 0;
  }

  async #readDisk(offset: number, length: number): Promise<Uint8Array> {
    this.#requireOpen();
    const bytes = await defined(this.#file, 'what was written has a file').read(offset, length);
    if (bytes.byteLength < length) throw new DiskError('EIO', `${this.path} was cut off`);
    return bytes;
  }

  /** One write at a time. It never rejects: who uses the file next is told. */
  #startWriting(): void {
    if (this.#waiting.length > 0) this.#writing ??= this.#writeWaiting();
  }

  async #writeWaiting(): Promise<void> {
    try {
      this.#file ??= await this.#space.open();
      while (this.#waiting.length > 0) {
        await this.#space.requireSpace();
        const chunks = this.#waiting.slice();
        await this.#file.write(
          this.#writtenBytes,
          chunks.map((chunk) => chunk.bytes),
        );
        for (const { bytes } of chunks) this.#writtenBytes += bytes.byteLength;
        this.#waiting.splice(0, chunks.length);
      }
    } catch (error) {
      this.#failure = error;
    } finally {
      this.#writing = undefined;
    }
  }
}
