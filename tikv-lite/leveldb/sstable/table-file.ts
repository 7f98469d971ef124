/** Reads the metadata of an SSTable from its file, and verifies a whole file. All functions throw DamagedTableError on damage. */

import { assert, type DiskFile } from '../../../base/index.ts';
import { acquireBuffer, releaseBuffer } from '../../kv/buffer-pool.ts';
import { confirmingDamage, describeCorruption } from './damage.ts';
import {
  type Block,
  Cursor,
  entriesEnd,
  FOOTER_BYTES,
  footerOf,
  TRAILER_BYTES,
  verifiedBlockContents,
  verifyBlock,
} from './sstable.ts';

export type TableFile = Pick<DiskFile, 'read'>;

/** The most that is read and verified in one event-loop iteration, unless a block is larger. */
const READ_CHUNK_BYTES = 512 << 10;
const BLOOM_FILTER_NAME = 'filter.leveldb.BuiltinBloomFilter2';

export async function readBlock(file: TableFile, block: Block): Promise<Uint8Array> {
  return verifiedBlockContents(await file.read(block.start, block.end + TRAILER_BYTES - block.start), block);
}

/** Returns the contents of the index block, and where the filter block is. */
export async function readMetadata(
  file: TableFile,
  sizeBytes: number,
): Promise<{ readonly index: Uint8Array; readonly filter: Block | undefined }> {
  const { metaIndex, index } = footerOf(
    await file.read(Math.max(0, sizeBytes - FOOTER_BYTES), FOOTER_BYTES),
    sizeBytes,
  );
  const metaBlocks = await readBlock(file, metaIndex);
  const [filter, ...others] = blocksIn(metaBlocks);
  const isBloomFilter = others.length === 0 && Buffer.from(metaBlocks).includes(BLOOM_FILTER_NAME);
  assert(filter === undefined || isBloomFilter, "the only meta block of an SSTable is LevelDB's Bloom filter");
  return { index: await readBlock(file, index), filter };
}

/** Verifies every block. Returns a description of the first damage, or undefined. */
export function findCorruption(file: TableFile, sizeBytes: number): Promise<string | undefined> {
  return confirmingDamage(() => verifyTable(file, sizeBytes)).then(() => undefined, describeCorruption);
}

async function verifyTable(file: TableFile, sizeBytes: number): Promise<void> {
  const { index, filter } = await readMetadata(file, sizeBytes);
  const blocks = [...blocksIn(index), ...(filter === undefined ? [] : [filter])];
  for (let first = 0, end = 0; first < blocks.length; first = end) {
    const { start } = blocks[end++]!;
    while (end < blocks.length && blocks[end]!.end - start <= READ_CHUNK_BYTES) end++;
    const length = blocks[end - 1]!.end + TRAILER_BYTES - start;
    const memory = acquireBuffer(length);
    const bytes = await file.read(start, length, Buffer.from(memory));
    for (let at = first; at < end; at++) verifyBlock(bytes, start, blocks[at]!);
    releaseBuffer(memory);
  }
}

/** Returns the blocks that an index block lists. */
function blocksIn(index: Uint8Array): readonly Block[] {
  const blocks: Block[] = [];
  for (const cursor = new Cursor(index, 0, entriesEnd(index)); cursor.at < cursor.end;) {
    cursor.varint();
    const keyLength = cursor.varint();
    cursor.varint();
    cursor.skip(keyLength);
    blocks.push(cursor.block());
  }
  return blocks;
}
