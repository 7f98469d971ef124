/**
 * An open SSTable. Its index is always in memory, and its data blocks go through the block cache. The file stays readable
 * after a compaction has deleted it. Methods throw DamagedTableError.
 */

import { bufferOver, commonPrefixLength, defined, type Key, viewOf } from '../../../base/index.ts';
import { acquireBuffer, releaseBuffer } from '../../kv/buffer-pool.ts';
import { ENTRY_OFFSETS, type KeySlice, LARGE_VALUE_BYTES } from '../../kv/entries.ts';
import type { ReadLatency } from '../read-latency.ts';
import type { ManifestTable } from '../recovery/manifest.ts';
import { BloomFilter } from '../sstable/bloom-filter.ts';
import { confirmingDamage, DamagedTableError, describeCorruption } from '../sstable/damage.ts';
import { type Block, verifiedBlockContents } from '../sstable/sstable.ts';
import { findCorruption, readBlock, readMetadata } from '../sstable/table-file.ts';
import { type PackedIndex, TableIndex } from '../sstable/table-index.ts';
import type { BlockCache, Slab } from './block-cache.ts';
import { BlockDecoder } from './block-decoder.ts';
import type { OpenTable, TableLocation } from './table-files.ts';

export type ListedTable = Pick<ManifestTable, 'name' | 'sizeBytes' | 'smallestKey' | 'largestKey'>;

/** What all tables of an engine share. */
export interface TableContext {
  readonly cache: BlockCache;
  readonly latency: ReadLatency;
}

/** The blocks from `first` up to `end`, as the file stores them. */
export interface StoredBlocks {
  readonly first: number;
  readonly end: number;
  readonly bytes: Uint8Array;
  /** The pooled buffer that was offered for the bytes. */
  readonly into: Buffer;
}

/** The entries from `first` up to `end`. They are valid until the next read, unless the caller holds the slab. */
export interface BlockEntries {
  readonly slab: Slab;
  readonly first: number;
  readonly end: number;
}

export function releaseBlocks({ into }: StoredBlocks): void {
  releaseBuffer(into.buffer as ArrayBuffer);
}

/** Like `Promise.all`, but rejects only after all reads have ended, because their files may be closed then. */
export async function allReads(reads: readonly Promise<void>[]): Promise<void> {
  for (const result of await Promise.allSettled(reads)) if (result.status === 'rejected') throw result.reason;
}

/** Most blocks are decompressed into this buffer. */
const scratch = new Uint8Array(128 << 10);

function decompressionBuffer(length: number): Uint8Array {
  return length <= scratch.length ? scratch : Buffer.allocUnsafeSlow(length);
}

/** The bytes per block that say where it is cached. */
const BLOCK_LOCATION_BYTES = 10;
const HEADER_BYTES = 4 * ENTRY_OFFSETS;
/** The header of a block that is cached undecoded holds this value and the block's end. */
const UNDECODED_BLOCK = -1;

/** Returns the number of the block's header. */
function appendUndecodedBlock(slab: Slab, contents: Uint8Array): number {
  const header = Math.ceil(slab.filled / HEADER_BYTES);
  slab.bytes.set(contents, HEADER_BYTES * (header + 1));
  slab.filled = HEADER_BYTES * (header + 1) + contents.length;
  slab.places[ENTRY_OFFSETS * header] = UNDECODED_BLOCK;
  slab.places[ENTRY_OFFSETS * header + 1] = slab.filled;
  return header;
}

/** What opening a table finds out, so that another thread need not read, decompress and parse it again. */
export interface TableMetadata {
  readonly index: PackedIndex;
  readonly filter: Block | undefined;
}

export class SstableReader {
  readonly name: string;
  readonly sizeBytes: number;
  readonly smallestKey: Key;
  readonly largestKey: Key;
  readonly index: TableIndex;
  readonly #file: OpenTable;
  readonly #context: TableContext;
  readonly #filterBlock: Block | undefined;
  #filter: BloomFilter | undefined;
  /** For each block, the slab that last held it, and the number of its header there. */
  readonly #slabIds: Float64Array;
  readonly #blockHeaderIndexes: Uint16Array;

  static async open(
    file: OpenTable,
    listed: ListedTable,
    context: TableContext,
    known?: TableMetadata,
  ): Promise<SstableReader> {
    const prefixLength = commonPrefixLength(listed.smallestKey, listed.largestKey);
    if (known !== undefined)
      return new SstableReader(file, listed, context, TableIndex.unpack(known.index, prefixLength), known.filter);
    try {
      const { index, filter } = await confirmingDamage(() => readMetadata(file, listed.sizeBytes));
      return new SstableReader(file, listed, context, TableIndex.parse(index, prefixLength), filter);
    } catch (error) {
      await file.close();
      throw new DamagedTableError(describeCorruption(error), listed.name);
    }
  }

  private constructor(
    file: OpenTable,
    listed: ListedTable,
    context: TableContext,
    index: TableIndex,
    filterBlock: Block | undefined,
  ) {
    this.name = listed.name;
    this.sizeBytes = listed.sizeBytes;
    this.smallestKey = listed.smallestKey;
    this.largestKey = listed.largestKey;
    this.index = index;
    this.#file = file;
    this.#context = context;
    this.#filterBlock = filterBlock;
    this.#slabIds = new Float64Array(index.blocks);
    this.#blockHeaderIndexes = new Uint16Array(index.blocks);
  }

  get location(): TableLocation {
    return defined(this.#file.location, 'a table of a running engine has a location');
  }

  get metadata(): TableMetadata {
    return { index: this.index.pack(), filter: this.#filterBlock };
  }

  get indexBytes(): number {
    return this.index.sizeBytes + BLOCK_LOCATION_BYTES * this.index.blocks;
  }

  /** The memory that the Bloom filter takes if it is loaded. */
  get filterBytes(): number {
    return this.#filterBlock === undefined ? 0 : this.#filterBlock.end - this.#filterBlock.start;
  }

  get hasFilter(): boolean {
    return this.#filter !== undefined;
  }

  /** Loads or drops the Bloom filter. Without it, looking for an absent key reads a block. */
  async useFilter(isWanted: boolean): Promise<void> {
    const block = this.#filterBlock;
    try {
      if (!isWanted || block === undefined) this.#filter = undefined;
      else this.#filter ??= new BloomFilter(await confirmingDamage(() => readBlock(this.#file, block)));
    } catch (error) {
      throw new DamagedTableError(describeCorruption(error), this.name);
    }
  }

  /** Returns the block in which a key belongs, or the first or last block if it is outside of the table. */
  blockOf(key: Key, slice: KeySlice, likely?: number): number {
    if (key <= this.smallestKey) return 0;
    return key > this.largestKey ? this.index.blocks - 1 : this.index.blockOf(slice, likely);
  }

  mayContain(block: number, hash: number): boolean {
    return this.#filter?.mayContain(this.index.offsetOf(block), hash) !== false;
  }

  /** Returns the slab that holds the block. It is valid until the next block is loaded. */
  cachedSlab(block: number): Slab | undefined {
    return this.#context.cache.slab(this.#slabIds[block]!);
  }

  /**
   * Returns entries of a cached block, which include those from `start` up to `end`. A point read passes its key as both.
   */
  entries(block: number, cached: Slab, start: KeySlice | undefined, end: KeySlice | undefined): BlockEntries {
    this.#context.cache.blocksUsed++;
    let slab = cached;
    let header = this.#blockHeaderIndexes[block]!;
    if (slab.places[ENTRY_OFFSETS * header] === UNDECODED_BLOCK) {
      try {
        const { bytes, view, places } = cached;
        const decoder = new BlockDecoder(bytes, view, HEADER_BYTES * (header + 1), places[ENTRY_OFFSETS * header + 1]!);
        decoder.restrictToRange(start, end);
        slab = this.#context.cache.transientSlab(decoder.measureDecodedSize());
        header = this.#decode(decoder, block, slab);
      } catch (error) {
        slab = this.#reloadAfter(error, block);
        header = this.#blockHeaderIndexes[block]!;
      }
    }
    return { slab, first: slab.places[ENTRY_OFFSETS * header]!, end: slab.places[ENTRY_OFFSETS * header + 1]! };
  }

  /** Reads blocks on the event loop. */
  readNow(first: number, end: number): StoredBlocks {
    const { latency } = this.#context;
    const into = this.#bufferForBlocks(first, end);
    latency.beginRead();
    const bytes = this.#file.readNow(this.index.offsetOf(first), into.length, into);
    latency.endRead(bytes.length);
    return { first, end, into, bytes };
  }

  /** Reads blocks in the thread pool. */
  async read(first: number, end: number): Promise<StoredBlocks> {
    const { latency } = this.#context;
    const queuedMs = latency.nowMs();
    const thread = latency.takeThread();
    if (thread !== undefined) await thread;
    try {
      const into = this.#bufferForBlocks(first, end);
      return { first, end, into, bytes: await this.#file.read(this.index.offsetOf(first), into.length, into) };
    } finally {
      latency.releaseThread(queuedMs);
    }
  }

  /**
   * Verifies one of the blocks, and puts it into the cache. A full cache takes the blocks of small reads undecoded: they
   * need less room, and most of their entries would be evicted unread.
   */
  load(stored: StoredBlocks, block: number, isLargeScan: boolean): Slab {
    this.#context.cache.blocksLoaded++;
    try {
      return this.#load(stored, block, isLargeScan);
    } catch (error) {
      return this.#reloadAfter(error, block);
    }
  }

  /** Reads a block that seemed damaged again, and decodes all of it. Only a second failure counts as damage. */
  #reloadAfter(error: unknown, block: number): Slab {
    if (!(error instanceof DamagedTableError)) throw error;
    try {
      return this.#load(this.readNow(block, block + 1), block, true);
    } catch (again) {
      throw new DamagedTableError(describeCorruption(again), this.name);
    }
  }

  #load({ first, bytes }: StoredBlocks, block: number, isLargeScan: boolean): Slab {
    const { cache } = this.#context;
    const formerId = this.#slabIds[block]!;
    let slab: Slab;
    const contents = verifiedBlockContents(
      bytes,
      this.index.block(block),
      this.index.offsetOf(first),
      decompressionBuffer,
    );
    if (cache.isFull && !isLargeScan && contents.length < LARGE_VALUE_BYTES) {
      slab = cache.slabFor(2 * HEADER_BYTES + contents.length, formerId, false);
      this.#blockHeaderIndexes[block] = appendUndecodedBlock(slab, contents);
    } else {
      const decoder = new BlockDecoder(contents, viewOf(contents), 0, contents.length);
      slab = cache.slabFor(decoder.measureDecodedSize(), formerId, isLargeScan);
      this.#blockHeaderIndexes[block] = this.#decode(decoder, block, slab);
    }
    this.#slabIds[block] = slab.id;
    return slab;
  }

  /** Verifies every block as the file holds it now. */
  async verify(): Promise<void> {
    const problem = await findCorruption(this.#file, this.sizeBytes);
    if (problem !== undefined) throw new DamagedTableError(problem, this.name);
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  /** Returns the number of the entries' header. */
  #decode(decoder: BlockDecoder, block: number, slab: Slab): number {
    const header = decoder.decodeInto(slab);
    const { view, places } = slab;
    if (block === 0 || places[ENTRY_OFFSETS * header + 1] === header + 1) return header;
    const firstKey = {
      view,
      keyStart: places[ENTRY_OFFSETS * (header + 1)]!,
      keyEnd: places[ENTRY_OFFSETS * (header + 1) + 1]!,
    };
    // The previous block ends with a newer version of the first key.
    if (this.index.compareSeparator(block - 1, firstKey) === 0) places[ENTRY_OFFSETS * header]!++;
    return header;
  }

  #bufferForBlocks(first: number, end: number): Buffer {
    const length = this.index.offsetOf(end) - this.index.offsetOf(first);
    return bufferOver(acquireBuffer(length), 0, length);
  }
}
