/**
 * Persistence of columnar replicas. Each table has a directory with one immutable Arrow file per block, and a manifest
 * that lists the blocks of the replica at one timestamp, with their checksums. The manifest is replaced atomically.
 */

import { join } from 'node:path';
import type { Disk, TableId } from '../../../base/index.ts';
import { ColumnTable, crc32c, Dictionary, type SavedBlock, type SavedTable } from '../../../tikv-lite/index.ts';
import { pack, unpack } from '../../offload/packing.ts';
import { filesOf } from '../replica-frames.ts';
import { decodeBlock, encodeBlock } from './arrow-block.ts';

/** The format version of the manifest and its files. Other versions are ignored. */
export const FORMAT = 1;
const LIST = 'blocks';

interface FileEntry {
  readonly name: string;
  /** The number of rows. */
  readonly length: number;
  /** Absent in manifests of earlier versions. */
  readonly bytes?: number;
  readonly checksum: number;
}

/** A block file and its deleted rows, whose positions and deletion times are stored as bytes. */
interface ListEntry extends FileEntry {
  readonly places: Uint8Array;
  readonly times: Uint8Array;
}

interface List extends Omit<SavedTable, 'blocks'> {
  readonly format: number;
  readonly blocks: readonly ListEntry[];
}

function bytesOf(array: Int32Array | Float64Array): Uint8Array {
  return new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
}

export class ReplicaFiles {
  readonly #disk: Disk;
  readonly #directory: string;
  /** The file entry of each block that has been written. */
  readonly #written = new WeakMap<object, FileEntry>();
  #files = 0;
  /** The total size of the files in the manifest. */
  bytes = 0;

  constructor(disk: Disk, directory: string, tableId: TableId) {
    this.#disk = disk;
    this.#directory = join(directory, filesOf(tableId));
  }

  /** Returns the last saved replica, or undefined if there is no intact one. */
  async read(): Promise<ColumnTable | undefined> {
    try {
      const bytes = await this.#disk.readFile(join(this.#directory, LIST));
      if (bytes === undefined) return undefined;
      const { format, blocks, ...table } = unpack<List>(bytes.subarray(4));
      if (format !== FORMAT || crc32c(bytes, 4, bytes.length) !== Buffer.from(bytes.subarray(0, 4)).readUInt32LE(0)) {
        return undefined;
      }
      const arrow = await import('apache-arrow');
      const dictionaries = new Map<number, Dictionary>();
      const dictionaryOf = (column: number): Dictionary => {
        const known = dictionaries.get(column) ?? new Dictionary();
        dictionaries.set(column, known);
        return known;
      };
      const restored: SavedBlock[] = [];
      for (const { places, times, ...entry } of blocks) {
        const file = await this.#disk.readFile(join(this.#directory, entry.name));
        if (file === undefined || crc32c(file, 0, file.length) !== entry.checksum) return undefined;
        this.bytes += file.length;
        this.#files = Math.max(this.#files, Number.parseInt(entry.name.replace(/\D/g, ''), 10));
        // Arrow reads numbers in place, which requires 8-byte alignment.
        const block = decodeBlock(arrow, file.byteOffset % 8 === 0 ? file : new Uint8Array(file), dictionaryOf);
        const removed = {
          places: new Int32Array(new Uint8Array(places).buffer),
          times: new Float64Array(new Uint8Array(times).buffer),
        };
        this.#written.set(entry, { ...entry, bytes: file.length });
        restored.push({ ...block, owner: entry, removed });
      }
      return ColumnTable.restore({ ...table, blocks: restored }, dictionaries);
    } catch {
      // If the files are unreadable for any reason, the replica is rebuilt from the row store.
      return undefined;
    }
  }

  async write(saved: SavedTable): Promise<void> {
    const arrow = await import('apache-arrow');
    await this.#disk.makeDirectory(this.#directory);
    const blocks: ListEntry[] = [];
    for (const block of saved.blocks) {
      const known = this.#written.get(block.owner);
      const entry = known?.length === block.length ? known : await this.#writeBlock(encodeBlock(arrow, block), block);
      blocks.push({ ...entry, places: bytesOf(block.removed.places), times: bytesOf(block.removed.times) });
    }
    await this.#disk.syncDirectory(this.#directory);
    const list: List = { ...saved, format: FORMAT, blocks };
    const bytes = pack(list);
    const checksum = Buffer.alloc(4);
    checksum.writeUInt32LE(crc32c(bytes, 0, bytes.length));
    await this.#disk.replaceFile(join(this.#directory, LIST), Buffer.concat([checksum, bytes]));
    this.bytes = blocks.reduce((sum, block) => sum + (block.bytes ?? 0), bytes.length);
    await this.#removeOthers(new Set(blocks.map(({ name }) => name)));
  }

  async #writeBlock(bytes: Uint8Array, { owner, length }: SavedBlock): Promise<FileEntry> {
    const checksum = crc32c(bytes, 0, bytes.length);
    const entry = { name: `${++this.#files}.arrow`, length, bytes: bytes.length, checksum };
    const file = await this.#disk.open(join(this.#directory, entry.name), { create: true });
    try {
      await file.truncate(0);
      await file.writeDurably(0, [bytes]);
    } finally {
      await file.close();
    }
    this.#written.set(owner, entry);
    return entry;
  }

  async #removeOthers(named: ReadonlySet<string>): Promise<void> {
    for (const name of await this.#disk.list(this.#directory)) {
      if (name.endsWith('.arrow') && !named.has(name)) await this.#disk.remove(join(this.#directory, name));
    }
  }

  /** Deletes the replica's files. */
  remove(): Promise<void> {
    return this.#disk.remove(this.#directory);
  }
}
