/**
 * Reads the data blocks of one key range of a backup. The blocks of an incremental backup may be stored in the data
 * files of earlier backups.
 */

import { type KeyRange, type KvPair, partitionPoint } from '../base/index.ts';
import { BlockReader, pairsOf } from './block-file.ts';
import { type IndexedBlock, readIndex } from './block-index.ts';
import { type BackupDataFile, folderOf, type Manifest } from './layout.ts';
import { isBelow, rangeOf, rangesWithin } from './plan.ts';
import { BackupError, type BackupTarget, type TargetReader, UnreadableFileError } from './target.ts';

/** The data of a snapshot backup cannot be read. Nothing of it has become visible. */
export class DamagedBackupError extends BackupError {
  readonly manifest: Manifest;

  constructor(manifest: Manifest, message: string) {
    super(message);
    this.manifest = manifest;
  }
}

/** Returns a handler for `catch` around the reading of a snapshot backup. */
export function rethrowAsDamagedBackup(manifest: Manifest): (error: unknown) => never {
  return (error) => {
    throw error instanceof UnreadableFileError ? new DamagedBackupError(manifest, error.message) : error;
  };
}

/**
 * Yields the contents of each block, valid until the next one. Throws BackupError for missing or corrupt data, possibly
 * only after the last block.
 */
export async function* blocksOf(
  target: BackupTarget,
  manifest: Manifest,
  file: BackupDataFile,
): AsyncGenerator<Buffer> {
  const name = `${folderOf(manifest)}/${file.file}`;
  if (manifest.base === undefined) yield* blocksStoredInFile(target, name, file);
  else yield* readGivenBlocks(target, await indexedBlocks(target, name));
}

/**
 * Yields the pairs of a file that are inside `ranges`, which are disjoint and in key order. It reads only the blocks that
 * can contain them, unless `readsWholeFile` is set, the block index is damaged or the backup is too old to have one.
 * `share` is the fraction of that work that is done.
 */
export async function* pairsInKeyRanges(
  target: BackupTarget,
  manifest: Manifest,
  file: BackupDataFile,
  ranges: readonly KeyRange[],
  { readsWholeFile = false }: { readonly readsWholeFile?: boolean | undefined } = {},
): AsyncGenerator<{ readonly pairs: readonly KvPair[]; readonly share: number }> {
  const wanted = rangesWithin(rangeOf(file), ranges);
  if (wanted.length === 0) return;
  const name = `${folderOf(manifest)}/${file.file}`;
  const index = readsWholeFile ? undefined : await readIndex(target, name).catch(UnreadableFileError.ignore);
  if (index !== undefined && index.checksum !== file.checksum)
    throw new UnreadableFileError(`the index of ${target.url}/${name} does not match its manifest: use another backup`);
  const overlapping = index?.blocks.filter(({ key }, at, all) => {
    const keys = rangeOf({ ...file, start: key, end: all[at + 1]?.key ?? file.end });
    return rangesWithin(keys, wanted).length > 0;
  });
  const blocks = overlapping === undefined ? blocksOf(target, manifest, file) : readGivenBlocks(target, overlapping);
  let [blockCount, pairCount] = [0, 0];
  for await (const block of blocks) {
    const all = pairsOf(block);
    pairCount += all.length;
    const pairs = all.filter(({ key }) => {
      const range = wanted[partitionPoint(0, wanted.length, (at) => isBelow(wanted[at] as KeyRange, key))];
      return range !== undefined && range.start <= key;
    });
    yield {
      pairs,
      share: overlapping === undefined ? pairCount / Math.max(1, file.pairs) : ++blockCount / overlapping.length,
    };
  }
}

/** Yields only the blocks stored in the data file `name`, and calls `take` with the offset and checksum of each. */
export async function* blocksStoredInFile(
  target: BackupTarget,
  name: string,
  { bytes, pairs, checksum }: BackupDataFile,
  take?: (place: Pick<IndexedBlock, 'at' | 'checksum'>) => void,
): AsyncGenerator<Buffer> {
  const shown = `${target.url}/${name}`;
  const reader = await requireFile(target, name);
  try {
    if (reader.bytes !== bytes)
      throw new UnreadableFileError(`${shown} has ${reader.bytes} bytes instead of ${bytes}: use another backup`);
    const blocks = new BlockReader(reader, shown);
    for (let block = await blocks.next(); block !== undefined; block = await blocks.next()) {
      take?.(blocks.last);
      yield block;
    }
    const { summary } = blocks;
    if (summary.pairs !== pairs || summary.checksum !== checksum)
      throw new UnreadableFileError(`${shown} does not match the manifest of its backup: use another backup`);
  } finally {
    await reader.close();
  }
}

export async function requireFile(target: BackupTarget, name: string): Promise<TargetReader> {
  const reader = await target.open(name);
  if (reader === undefined) throw new UnreadableFileError(`${target.url}/${name} is missing: use another backup`);
  return reader;
}

export async function indexedBlocks(target: BackupTarget, name: string): Promise<readonly IndexedBlock[]> {
  const index = await readIndex(target, name);
  if (index === undefined)
    throw new UnreadableFileError(`the index of ${target.url}/${name} is missing: use another backup`);
  return index.blocks;
}

export async function* readGivenBlocks(target: BackupTarget, listed: readonly IndexedBlock[]): AsyncGenerator<Buffer> {
  const readers = new Map<string, TargetReader>();
  const files = new Map<string, BlockReader>();
  try {
    for (const { file, at, checksum } of listed) {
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
