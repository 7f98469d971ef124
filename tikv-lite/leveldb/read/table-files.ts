/**
 * Opens SSTables within a budget of file descriptors. A table must stay readable after a compaction has deleted it, so
 * it cannot simply be closed and opened again later. Beyond the budget, a hard link therefore takes the place of the
 * descriptor, and each read opens that link.
 */

import { type Disk, DiskError, type DiskFile, partOf, withResource } from '../../../base/index.ts';

/** How another thread reads an open table: through its descriptor, or else by opening the path for each read. */
export interface TableLocation {
  readonly path: string;
  readonly descriptor?: number | undefined;
}

export interface OpenTable extends Pick<DiskFile, 'read' | 'readNow' | 'close'> {
  readonly location?: TableLocation;
}

export type TableDisk = Pick<Disk, 'open' | 'link' | 'list' | 'readRangeNow' | 'remove'>;

const READ_ONLY = { create: false, isReadOnly: true };
const LINK_NAME = /^\d+\.ldb\.link\d+$/;

export class TableFiles {
  readonly #disk: TableDisk;
  readonly #directory: string;
  readonly #linkPaths = new Set<string>();
  #freeDescriptors: number;

  constructor(disk: TableDisk, directory: string, descriptors: number) {
    this.#disk = disk;
    this.#directory = directory;
    this.#freeDescriptors = descriptors;
  }

  /** Rejects with DiskError. Where no link can be created, the budget is exceeded. */
  async open(name: string): Promise<OpenTable> {
    const path = `${this.#directory}/${name}`;
    const linkPath = this.#freeDescriptors > 0 ? undefined : await this.#link(path);
    if (linkPath !== undefined) return this.#linkedTable(linkPath);
    this.#freeDescriptors--;
    const file = await this.#disk.open(path, READ_ONLY).catch((error: unknown) => {
      this.#freeDescriptors++;
      throw error;
    });
    return {
      location: { path, descriptor: file.descriptor },
      read: (offset, length, into) => file.read(offset, length, into),
      readNow: (offset, length, into) => file.readNow(offset, length, into),
      close: () => {
        this.#freeDescriptors++;
        return file.close();
      },
    };
  }

  /** Removes the links that a crash has left. The caller must hold LevelDB's lock. */
  async removeStaleLinks(): Promise<void> {
    for (const name of await this.#disk.list(this.#directory)) {
      const path = `${this.#directory}/${name}`;
      if (LINK_NAME.test(name) && !this.#linkPaths.has(path)) await this.#disk.remove(path);
    }
  }

  /** Tables are opened before LevelDB's lock is taken, so an existing link may belong to a running process. */
  async #link(path: string): Promise<string | undefined> {
    if (this.#disk.link === undefined) return undefined;
    for (let number = 0; ; number++) {
      try {
        const linkPath = `${path}.link${number}`;
        await this.#disk.link(path, linkPath);
        return linkPath;
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        if (error.code !== 'EEXIST') return undefined;
      }
    }
  }

  #linkedTable(path: string): OpenTable {
    this.#linkPaths.add(path);
    return tableAtPath(this.#disk, path, () => {
      this.#linkPaths.delete(path);
      return this.#disk.remove(path);
    });
  }
}

function tableAtPath(disk: TableDisk, path: string, close: () => Promise<void>): OpenTable {
  return {
    location: { path },
    read: async (offset, length, into) =>
      withResource(await disk.open(path, READ_ONLY), (file) => file.read(offset, length, into)),
    readNow: (offset, length, into = Buffer.allocUnsafe(length)) =>
      partOf(into, 0, disk.readRangeNow(path, offset, partOf(into, 0, length))),
    close,
  };
}

/** Returns a table that another thread keeps open. */
export function borrowTable(disk: TableDisk & Pick<Disk, 'borrow'>, location: TableLocation): OpenTable {
  const { path, descriptor } = location;
  const file = descriptor === undefined ? undefined : disk.borrow?.(path, descriptor);
  return file === undefined ? tableAtPath(disk, path, () => Promise.resolve()) : Object.assign(file, { location });
}
