/**
 * Maps keys to the data blocks of one SSTable, so that the checksums of the blocks that LevelDB reads can be verified.
 * It uses a verified copy of the table's index block and Bloom filter.
 *
 * The sparse variant keeps only every eighth index key and no filter. It takes a tenth of the memory, but returns more
 * blocks than LevelDB actually reads.
 *
 * https://github.com/google/leveldb/blob/main/doc/table_format.md
 */

import { viewOf } from '../../../base/index.ts';
import {
  type Block,
  blockOf,
  entriesOf,
  FOOTER_BYTES,
  footerOf,
  KEY_SUFFIX_BYTES,
  TRAILER_BYTES,
  verifiedContents,
} from '../sstable/sstable.ts';
import { TableIndex } from '../sstable/table-index.ts';

const SPARSE_STRIDE = 8;
const UNCOMPRESSED = 0;
const BLOOM_SEED = 0xbc9f1d34;
const HASH_FACTOR = 0xc6a4a793;

/** LevelDB's hash function for Bloom filters (util/hash.cc). */
export function bloomHash(key: Uint8Array): number {
  let hash = BLOOM_SEED ^ Math.imul(key.length, HASH_FACTOR);
  let at = 0;
  for (; at + 4 <= key.length; at += 4) {
    const word = key[at]! | (key[at + 1]! << 8) | (key[at + 2]! << 16) | (key[at + 3]! << 24);
    hash = Math.imul(hash + word, HASH_FACTOR);
    hash ^= hash >>> 16;
  }
  if (at === key.length) return hash;
  for (let shift = 0; at < key.length; shift += 8) hash += key[at++]! << shift;
  hash = Math.imul(hash, HASH_FACTOR);
  return hash ^ (hash >>> 24);
}

export type ReadBytes = (offset: number, length: number) => Uint8Array;

export class BlockMap extends TableIndex {
  /** The smallest key of the table. */
  readonly firstKey: Uint8Array;
  /** The blocks that LevelDB reads when it opens the table: index, filter and the list that names the filter. */
  readonly metadata: readonly Block[];
  /** The index block if it is not compressed, as in small tables. LevelDB then keeps no copy, and searches it in the mapped file. */
  readonly mappedIndex: Block | undefined;
  readonly #filterOffset: number;
  readonly #filter: DataView | undefined;

  /** Throws DamagedTableError. */
  constructor(read: ReadBytes, tableBytes: number, { isSparse }: { readonly isSparse: boolean }) {
    const contentsOf = ({ start, end }: Block): Uint8Array =>
      verifiedContents(read(start, Math.min(end + TRAILER_BYTES, tableBytes) - start), { start, end });
    const { metaIndex, index } = footerOf(read(Math.max(0, tableBytes - FOOTER_BYTES), FOOTER_BYTES), tableBytes);
    super(contentsOf(index), isSparse ? SPARSE_STRIDE : 1);
    const [firstEntry] = this.blocks === 0 ? [] : entriesOf(contentsOf(this.block(0)));
    this.firstKey = Uint8Array.from(firstEntry?.keyPart.subarray(0, -KEY_SUFFIX_BYTES) ?? []);
    const [filterEntry] = entriesOf(contentsOf(metaIndex));
    const filterBlock = filterEntry && blockOf(filterEntry.value);
    const filter = filterBlock && contentsOf(filterBlock);
    this.metadata = filterBlock === undefined ? [metaIndex, index] : [metaIndex, index, filterBlock];
    this.mappedIndex = read(index.end, 1)[0] === UNCOMPRESSED ? index : undefined;
    this.#filterOffset = filterBlock?.start ?? 0;
    this.#filter = filter === undefined || isSparse ? undefined : viewOf(filter);
  }

  override get sizeBytes(): number {
    return super.sizeBytes + (this.#filter?.byteLength ?? 0);
  }

  /** Returns false if the Bloom filter rules out that the block holds the key with this hash. LevelDB does not read it then. */
  mayHold(block: number, hash: number): boolean {
    const filter = this.#filter;
    const at = this.#filterSlotOf(block);
    if (filter === undefined || at === undefined) return true;
    const start = filter.getUint32(at, true);
    const probesAt = filter.getUint32(at + 4, true) - 1;
    if (probesAt <= start) return true;
    const delta = (hash >>> 17) | (hash << 15);
    for (let probes = filter.getUint8(probesAt), next = hash; probes > 0; probes--, next = (next + delta) | 0) {
      const bit = (next >>> 0) % (8 * (probesAt - start));
      if ((filter.getUint8(start + (bit >>> 3)) & (1 << (bit & 7))) === 0) return false;
    }
    return true;
  }

  /** Returns whether the file still has the same Bloom filter for the block. LevelDB always reads filters from the mapped file. */
  hasSameFilter(block: number, read: ReadBytes): boolean {
    const filter = this.#filter;
    const at = this.#filterSlotOf(block);
    if (filter === undefined || at === undefined) return true;
    const isSame = (start: number, end: number): boolean => {
      const known = new Uint8Array(filter.buffer, filter.byteOffset + start, end - start);
      return Buffer.compare(known, read(this.#filterOffset + start, end - start)) === 0;
    };
    return isSame(at, at + 8) && isSame(filter.getUint32(at, true), filter.getUint32(at + 4, true));
  }

  /** Returns where the filter block stores the start and the end of this block's filter. */
  #filterSlotOf(block: number): number | undefined {
    const filter = this.#filter;
    if (filter === undefined) return undefined;
    const listEnd = filter.byteLength - 5;
    const slot = Math.floor(this.offsetOf(block) / (1 << filter.getUint8(listEnd + 4)));
    const at = filter.getUint32(listEnd, true) + 4 * slot;
    return at < listEnd ? at : undefined;
  }
}
