/**
 * An in-memory `Disk`, whose files are lost when the process exits. Every write counts as synced, so `copy` returns the
 * state that a power failure would leave. Preallocated space uses no memory.
 */

import { type Disk, DiskError, type DiskFile } from './env.ts';

const PAGE_BYTES = 8192;
/** Returned for ranges that were never written. Callers do not modify the bytes that they read. */
const ZEROS = new Uint8Array(1 << 20);

/** The serializable contents of a file: its size and its pages by number. Missing pages are all zeros. */
export interface FileImage {
  readonly size: number;
  readonly pages: ReadonlyMap<number, Uint8Array>;
}

class MemoryFile implements FileImage {
  size = 0;
  readonly pages = new Map<number, Uint8Array>();

  /** Copies the pages, because an image may be opened many times. */
  static of({ size, pages }: FileImage): MemoryFile {
    const file = new MemoryFile();
    file.size = size;
    for (const [number, bytes] of pages) file.#writablePage(number).set(bytes);
    return file;
  }

  read(offset: number, length: number): Uint8Array {
    const end = Math.min(this.size, offset + length);
    if (end - offset <= ZEROS.byteLength && !this.#hasPages(offset, end)) return ZEROS.subarray(0, end - offset);
    const result = new Uint8Array(Math.max(0, end - offset));
    for (let at = offset; at < end;) {
      const inPage = at % PAGE_BYTES;
      const count = Math.min(PAGE_BYTES - inPage, end - at);
      const page = this.pages.get((at - inPage) / PAGE_BYTES);
      if (page !== undefined) result.set(page.subarray(inPage, inPage + count), at - offset);
      at += count;
    }
    return result;
  }

  #hasPages(offset: number, end: number): boolean {
    const first = Math.floor(offset / PAGE_BYTES);
    for (const number of this.pages.keys()) if (number >= first && number * PAGE_BYTES < end) return true;
    return false;
  }

  write(offset: number, buffers: readonly Uint8Array[]): void {
    let at = offset;
    for (const buffer of buffers) {
      for (let done = 0; done < buffer.byteLength;) {
        const inPage = at % PAGE_BYTES;
        const count = Math.min(PAGE_BYTES - inPage, buffer.byteLength - done);
        this.#writablePage((at - inPage) / PAGE_BYTES).set(buffer.subarray(done, done + count), inPage);
        done += count;
        at += count;
      }
    }
    this.size = Math.max(this.size, at);
  }

  truncate(size: number): void {
    if (size < this.size) {
      const inPage = size % PAGE_BYTES;
      const last = (size - inPage) / PAGE_BYTES;
      for (const number of this.pages.keys()) if (number > last) this.pages.delete(number);
      if (inPage === 0) this.pages.delete(last);
      else if (this.pages.has(last)) this.#writablePage(last).fill(0, inPage);
    }
    this.size = size;
  }

  #writablePage(number: number): Uint8Array {
    const page = this.pages.get(number) ?? new Uint8Array(PAGE_BYTES);
    this.pages.set(number, page);
    return page;
  }
}

function isBelow(path: string, directory: string): boolean {
  return path.startsWith(`${directory}/`);
}

/** Every operation completes before its call returns. The promises only satisfy the interface. */
export class MemoryDisk implements Disk {
  #files = new Map<string, MemoryFile>();
  readonly #directories = new Set<string>();
  readonly #locks = new Set<string>();

  /** Returns a snapshot of all files. Locks are not copied. */
  copy(): MemoryDisk {
    const copy = MemoryDisk.of(this.#files);
    for (const directory of this.#directories) copy.#directories.add(directory);
    return copy;
  }

  static of(images: ReadonlyMap<string, FileImage>): MemoryDisk {
    const disk = new MemoryDisk();
    disk.#files = new Map([...images].map(([path, image]) => [path, MemoryFile.of(image)]));
    return disk;
  }

  async open(path: string, { create }: { readonly create: boolean }): Promise<DiskFile> {
    const known = this.#files.get(path);
    if (known === undefined && !create) throw new DiskError('ENOENT', `${path}: no such file`);
    const file = known ?? new MemoryFile();
    this.#files.set(path, file);
    const write = async (offset: number, buffers: readonly Uint8Array[]): Promise<void> => file.write(offset, buffers);
    return {
      path,
      size: async () => file.size,
      read: async (offset, length) => file.read(offset, length),
      readNow: (offset, length) => file.read(offset, length),
      write,
      writeDurably: write,
      sync: async () => undefined,
      truncate: async (size) => file.truncate(size),
      allocate: async (size) => file.truncate(Math.max(size, file.size)),
      close: async () => undefined,
    };
  }

  async readFile(path: string): Promise<Uint8Array | undefined> {
    const file = this.#files.get(path);
    return file?.read(0, file.size);
  }

  readRangeNow(path: string, offset: number, into: Uint8Array): number {
    const file = this.#files.get(path);
    if (file === undefined) throw new DiskError('ENOENT', `${path}: no such file`);
    const bytes = file.read(Math.min(offset, file.size), into.length);
    into.set(bytes);
    return bytes.length;
  }

  async replaceFile(path: string, contents: Uint8Array): Promise<void> {
    const file = new MemoryFile();
    file.write(0, [contents]);
    this.#files.set(path, file);
  }

  async list(directory: string): Promise<readonly string[]> {
    const names = new Set<string>();
    for (const path of [...this.#files.keys(), ...this.#directories]) {
      if (isBelow(path, directory)) names.add(path.slice(directory.length + 1).split('/', 1)[0] ?? '');
    }
    if (names.size === 0 && !this.#directories.has(directory)) {
      throw new DiskError('ENOENT', `${directory}: no such directory`);
    }
    return [...names].sort();
  }

  async makeDirectory(path: string): Promise<void> {
    this.#directories.add(path);
  }

  async rename(from: string, to: string): Promise<void> {
    const file = this.#files.get(from);
    if (file === undefined) throw new DiskError('ENOENT', `${from}: no such file`);
    this.#files.delete(from);
    this.#files.set(to, file);
  }

  async remove(path: string): Promise<void> {
    for (const known of [...this.#files.keys()]) {
      if (known === path || isBelow(known, path)) this.#files.delete(known);
    }
    this.#directories.delete(path);
  }

  async syncDirectory(): Promise<void> {}

  async lock(path: string): Promise<{ release(): Promise<void> }> {
    if (this.#locks.has(path)) throw new DiskError('ELOCKED', `${path} is already locked`);
    this.#locks.add(path);
    return {
      release: async () => {
        this.#locks.delete(path);
      },
    };
  }

  async freeBytes(): Promise<number> {
    return Number.MAX_SAFE_INTEGER;
  }
}
