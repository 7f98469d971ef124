/**
 * Reads the data blocks of one key range of a backup. The blocks of an incremental backup may be stored in the data
 * files of earlier backups.
 */

import { BlockReader } from './block-file.ts';
import { readIndex } from './block-index.ts';
import { type CopiedFile, folderOf, type Manifest } from './layout.ts';
import { BackupError, type BackupTarget, type TargetReader } from './target.ts';

/**
 * Yields the contents of each block, valid until the next one. Throws BackupError for missing or corrupt data, possibly
 * only after the last block.
 */
export function blocksOf(target: BackupTarget, manifest: Manifest, file: CopiedFile): AsyncGenerator<Buffer> {
  const name = `${folderOf(manifest)}/${file.file}`;
  return manifest.base === undefined ? ownBlocks(target, name, file) : indexedBlocks(target, name);
}

export type PlaceTaker = (place: { readonly at: number; readonly checksum: number }) => void;

/** Yields only the blocks stored in the data file `name`, and calls `take` with the offset and checksum of each. */
export async function* ownBlocks(
  target: BackupTarget,
  name: string,
  { bytes, pairs, checksum }: CopiedFile,
  take?: PlaceTaker,
): AsyncGenerator<Buffer> {
  const shown = `${target.url}/${name}`;
  const reader = await requireFile(target, name);
  try {
    if (reader.bytes !== bytes)
      throw new BackupError(`${shown} has ${reader.bytes} bytes instead of ${bytes}: use another backup`);
    const blocks = new BlockReader(reader, shown);
    for (let block = await blocks.next(); block !== undefined; block = await blocks.next()) {
      take?.(blocks.last);
      yield block;
    }
    const { summary } = blocks;
    if (summary.pairs !== pairs || summary.checksum !== checksum)
      throw new BackupError(`${shown} does not match the manifest of its backup: use another backup`);
  } finally {
    await reader.close();
  }
}

async function requireFile(target: BackupTarget, name: string): Promise<TargetReader> {
  const reader = await target.open(name);
  if (reader === undefined) throw new BackupError(`${target.url}/${name} is missing: use another backup`);
  return reader;
}

async function* indexedBlocks(target: BackupTarget, name: string): AsyncGenerator<Buffer> {
  const index = await readIndex(target, name);
  if (index === undefined) throw new BackupError(`the index of ${target.url}/${name} is missing: use another backup`);
  const readers = new Map<string, TargetReader>();
  const files = new Map<string, BlockReader>();
  try {
    for (const { file, at, checksum } of index.blocks) {
      let blocks = files.get(file);
      if (blocks === undefined) {
        const reader = await requireFile(target, file);
        readers.set(file, reader);
        blocks = new BlockReader(reader, `${target.url}/${file}`);
        files.set(file, blocks);
      }
      yield await blocks.blockAt(at, checksum);
    }
  } finally {
    for (const reader of readers.values()) await reader.close();
  }
}
