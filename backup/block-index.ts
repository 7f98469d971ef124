/**
 * Which blocks a data file consists of, and where each of them lies. Those that have not changed since the copy before stay in its files:
 * a block is cut where one of them was, and compared by its digest.
 */

import { type Key, keyFromBytes } from '../base/index.ts';
import type { FileSummary } from './block-file.ts';
import { encodeRecord, FORMAT, folderOf, type Manifest, readRecord } from './layout.ts';
import { BackupError, type BackupTarget } from './target.ts';

export interface IndexedBlock {
  /** Its first key, in hexadecimal. */
  readonly key: string;
  readonly digest: string;
  /** The data file, by its name in the target. */
  readonly file: string;
  readonly at: number;
  /** With its header. */
  readonly bytes: number;
  /** The one in its header. */
  readonly checksum: number;
}

export interface FileIndex extends FileSummary {
  readonly blocks: readonly IndexedBlock[];
}

type StoredBlock = readonly [key: string, digest: string, file: number, at: number, bytes: number, checksum: number];

interface StoredIndex extends FileSummary {
  readonly format: number;
  readonly files: readonly string[];
  readonly blocks: readonly StoredBlock[];
}

/** `file`: the data file's name in the target. */
const indexName = (file: string): string => file.replace(/\.data$/, '.index');

export async function writeIndex(target: BackupTarget, file: string, { blocks, ...summary }: FileIndex): Promise<void> {
  const numbers = new Map<string, number>();
  const stored = blocks.map((block): StoredBlock => {
    const number = numbers.get(block.file) ?? numbers.size;
    numbers.set(block.file, number);
    return [block.key, block.digest, number, block.at, block.bytes, block.checksum];
  });
  const index: StoredIndex = { format: FORMAT, ...summary, files: [...numbers.keys()], blocks: stored };
  await target.put(indexName(file), encodeRecord(index, 0));
}

/** Undefined where there is none: copies of earlier versions have no index. */
export async function readIndex(target: BackupTarget, file: string): Promise<FileIndex | undefined> {
  const stored = await readRecord<StoredIndex>(target, indexName(file));
  if (stored === undefined) return undefined;
  const { files, blocks, bytes, pairs, checksum } = stored;
  return {
    ...{ bytes, pairs, checksum },
    blocks: blocks.map(([key, digest, number, at, length, crc]) => ({
      ...{ key, digest, at, file: files[number] ?? '' },
      ...{ bytes: length, checksum: crc },
    })),
  };
}

/** Blocks of an earlier copy from a key on, in their order. */
export class BaseBlocks {
  readonly #blocks: ReadonlyMap<string, IndexedBlock>;
  readonly #cuts: readonly { readonly key: Key; readonly bytes: Buffer }[];
  #next = 0;

  constructor(blocks: readonly IndexedBlock[]) {
    this.#blocks = new Map(blocks.map((block) => [block.key, block]));
    this.#cuts = blocks.map(({ key }) => {
      const bytes = Buffer.from(key, 'hex');
      return { bytes, key: keyFromBytes(bytes) };
    });
  }

  /** The next key at which a block began. */
  get cut(): { readonly key: Key; readonly bytes: Buffer } | undefined {
    return this.#cuts[this.#next];
  }

  /** The cut is behind the writer. */
  pass(): void {
    this.#next++;
  }

  /** The block that holds the same. */
  same(key: string, digest: string, bytes: number): IndexedBlock | undefined {
    const found = this.#blocks.get(key);
    return found?.digest === digest && found.bytes === bytes ? found : undefined;
  }
}

/** What `base` has of a range of keys (hexadecimal, '' for the end). */
export async function baseBlocksIn(
  target: BackupTarget,
  base: Manifest,
  { start, end }: { readonly start: string; readonly end: string },
): Promise<BaseBlocks> {
  const blocks: IndexedBlock[] = [];
  for (const file of base.files) {
    if ((file.end !== '' && file.end <= start) || (end !== '' && file.start >= end)) continue;
    const index = await readIndex(target, `${folderOf(base)}/${file.file}`).catch((error: unknown) => {
      // Then all of it is written once more.
      if (error instanceof BackupError) return undefined;
      throw error;
    });
    for (const block of index?.blocks ?? [])
      if (block.key >= start && (end === '' || block.key < end)) blocks.push(block);
  }
  return new BaseBlocks(blocks);
}
