/**
 * The manifest of a replica: its segments with their footers and removed rows, and its dictionaries, as of one
 * timestamp. The file is the manifest in V8's serialization format, followed by its CRC-32.
 */

import { deserialize, serialize } from 'node:v8';
import { crc32 } from 'node:zlib';
import type { TableInfo } from '../../../engine/index.ts';
import { pack, unpack } from '../../offload/packing.ts';
import type { SavedTable } from '../storage/saved-table.ts';
import type { SegmentFile } from '../storage/segments/segment-file.ts';

/** The format version of the manifest and its files. */
export const FORMAT = 3;
/** Format 2 differs only in how it stores JSON. A replica of any other version is rebuilt. */
const READABLE_FORMATS: readonly number[] = [2, FORMAT];

const CHECKSUM_BYTES = 4;

interface Manifest extends Omit<SavedTable, 'table'> {
  readonly format: number;
  /** The packed definition. */
  readonly table: Uint8Array;
}

export function filesIn({ blocks, dictionaries }: SavedTable): readonly SegmentFile[] {
  return [...blocks, ...dictionaries, ...blocks.flatMap(({ vectorIndexes = [] }) => vectorIndexes)].map(
    ({ file }) => file,
  );
}

/** Paths are stored relative to the manifest, so that a data directory can be moved. */
function withPaths(saved: SavedTable, pathOf: (path: string) => string): SavedTable {
  const moved = <T extends { readonly file: SegmentFile }>(item: T): T => ({
    ...item,
    file: { size: item.file.size, bytes: undefined, path: pathOf(item.file.path!) },
  });
  const blocks = saved.blocks.map((block) => ({ ...moved(block), vectorIndexes: block.vectorIndexes?.map(moved) }));
  return { ...saved, blocks, dictionaries: saved.dictionaries.map(moved) };
}

/** All files of `saved` must have been written. */
export function encodeManifest(saved: SavedTable, nameOf: (path: string) => string): Buffer {
  const manifest: Manifest = { ...withPaths(saved, nameOf), format: FORMAT, table: pack(saved.table) };
  const bytes = Buffer.concat([serialize(manifest), Buffer.alloc(CHECKSUM_BYTES)]);
  bytes.writeUInt32LE(crc32(bytes.subarray(0, -CHECKSUM_BYTES)), bytes.length - CHECKSUM_BYTES);
  return bytes;
}

/** Throws if the manifest is damaged or has another format. */
export function decodeManifest(file: Uint8Array, pathOf: (name: string) => string): SavedTable {
  const body = file.subarray(0, -CHECKSUM_BYTES);
  if (Buffer.from(file.subarray(-CHECKSUM_BYTES)).readUInt32LE() !== crc32(body)) {
    throw new Error('the manifest has a wrong checksum');
  }
  const { format, table, ...rest } = deserialize(body) as Manifest;
  if (!READABLE_FORMATS.includes(format)) throw new Error(`the manifest has format ${format}`);
  return withPaths({ ...rest, table: unpack<TableInfo>(table) }, pathOf);
}
