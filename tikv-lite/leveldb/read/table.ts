/**
 * An open SSTable. Its index is always in memory, and its data blocks go through the block cache. The file stays readable
 * after a compaction has deleted it. Methods throw DamagedTableError.
 */

import { bufferOver, type DiskFile, type Key } from '../../../base/index.ts';
import { giveBackMemory, takeMemory } from '../../kv/buffer-pool.ts';
import { type KeyPlace, PLACES } from '../../kv/entries.ts';
import type { ReadLatency } from '../read-latency.ts';
import type { ManifestTable } from '../recovery/manifest.ts';
import { BloomFilter } from '../sstable/bloom-filter.ts';
import { type Block, DamagedTableError, problemOf, verifiedContents } from '../sstable/sstable.ts';
import { findDamage, readBlock, readMetadata } from '../sstable/table-file.ts';
import { TableIndex } from '../sstable/table-index.ts';
import type { BlockCache, Slab } from './block-cache.ts';
import { BlockDecoder } from './block-decoder.ts';
import { sharedLength } from './key-place.ts';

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

export function releaseBlocks({ into }: StoredBlocks): void {
  giveBackMemory(into.buffer as ArrayBuffer);
}

/** Most blocks are decompressed into this buffer. */
const scratch = new Uint8Array(128 << 10);

function decompressionBuffer(length: number): Uint8Array {
  return length <= scratch.length ? scratch : Buffer.allocUnsafeSlow(length);
}

/** The bytes per block that say where it is cached. */
const LOCATION_BYTES = 10;

export class Table {
  readonly name: string;
  readonly sizeBytes: number;
  readonly smallestKey: Key;
  readonly largestKey: Key;
  readonly index: TableIndex;
  readonly #file: DiskFile;
  readonly #context: TableContext;
  readonly #filterBlock: Block | undefined;
  #filter: BloomFilter | undefined;
  /** For each block, the slab that last held it, and the number of its header there. */
  readonly #slabIds: Float64Array;
  readonly #headers: Uint16Array;

  static async open(file: DiskFile, listed: ManifestTable, context: TableContext): Promise<Table> {
    try {
      const { index, filter } = await readMetadata(file, listed.sizeBytes);
      const prefixLength = sharedLength(listed.smallestKey, listed.largestKey);
      return new Table(file, listed, context, new TableIndex(index, prefixLength), filter);
    } catch (error) {
      await file.close();
      throw new DamagedTableError(problemOf(error), listed.name);
    }
  }

  private constructor(
    file: DiskFile,
    listed: ManifestTable,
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
    this.#headers = new Uint16Array(index.blocks);
  }

  get indexBytes(): number {
    return this.index.sizeBytes + LOCATION_BYTES * this.index.blocks;
  }

  /** The memory that the Bloom filter takes if it is loaded. */
  get filterBytes(): number {
    return this.#filterBlock === undefined ? 0 : this.#filterBlock.end - this.#filterBlock.start;
  }

  /** Loads or drops the Bloom filter. Without it, looking for an absent key reads a block. */
  async useFilter(isWanted: boolean): Promise<void> {
    try {
      if (!isWanted || this.#filterBlock === undefined) this.#filter = undefined;
      else this.#filter ??= new BloomFilter(await readBlock(this.#file, this.#filterBlock));
    } catch (error) {
      throw new DamagedTableError(problemOf(error), this.name);
    }
  }

  /** Returns the block in which a key belongs, or the first or last block if it is outside of the table. */
  blockOf(key: Key, { view, keyStart, keyEnd }: KeyPlace, likely?: number): number {
    if (key <= this.smallestKey) return 0;
    return key > this.largestKey ? this.index.blocks - 1 : this.index.blockOf(view, keyStart, keyEnd, likely);
  }

  mayHold(block: number, hash: number): boolean {
    return this.#filter?.mayHold(this.index.offsetOf(block), hash) !== false;
  }

  /** Returns the slab that holds the block. It is valid until the next block is decoded, unless the caller holds it. */
  cached(block: number): Slab | undefined {
    return this.#context.cache.slab(this.#slabIds[block]!);
  }

  /** Returns the number of the first entry of a cached block in its slab. */
  firstEntry(block: number, slab: Slab): number {
    return slab.places[PLACES * this.#headers[block]!]!;
  }

  endEntry(block: number, slab: Slab): number {
    return slab.places[PLACES * this.#headers[block]! + 1]!;
  }

  /** Reads blocks on the event loop. */
  readNow(first: number, end: number): StoredBlocks {
    const { latency } = this.#context;
    const into = this.#bufferFor(first, end);
    latency.beginRead();
    const bytes = this.#file.readNow(this.index.offsetOf(first), into.length, into);
    latency.endRead(bytes.length);
    return { first, end, into, bytes };
  }

  /** Reads blocks in the thread pool. */
  read(first: number, end: number): Promise<StoredBlocks> {
    return this.#context.latency.inThread(async () => {
      const into = this.#bufferFor(first, end);
      return { first, end, into, bytes: await this.#file.read(this.index.offsetOf(first), into.length, into) };
    });
  }

  /** Verifies one of the blocks, and puts it into the cache. */
  decode({ first, bytes }: StoredBlocks, block: number, isLargeScan: boolean): Slab {
    const { index } = this;
    let decoder: BlockDecoder;
    try {
      decoder = new BlockDecoder(
        verifiedContents(bytes, index.block(block), index.offsetOf(first), decompressionBuffer),
      );
    } catch (error) {
      throw new DamagedTableError(problemOf(error), this.name);
    }
    const slab = this.#context.cache.slabFor(decoder.neededBytes, this.#slabIds[block]!, isLargeScan);
    const header = decoder.decodeInto(slab);
    const { view, places } = slab;
    const firstAt = PLACES * (header + 1);
    // The previous block ends with a newer version of the first key.
    if (block > 0 && index.compareSeparator(block - 1, view, places[firstAt]!, places[firstAt + 1]!) === 0)
      places[PLACES * header]!++;
    this.#slabIds[block] = slab.id;
    this.#headers[block] = header;
    return slab;
  }

  /** Verifies every block as the file holds it now. */
  async verify(): Promise<void> {
    const problem = await findDamage(this.#file, this.sizeBytes);
    if (problem !== undefined) throw new DamagedTableError(problem, this.name);
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  #bufferFor(first: number, end: number): Buffer {
    const length = this.index.offsetOf(end) - this.index.offsetOf(first);
    return bufferOver(takeMemory(length), 0, length);
  }
}
