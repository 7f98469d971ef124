/** The vector index of one segment. Its chunks are read on demand, through the cache of the replicas. */

import type { ChunkReader } from '../segments/chunk-reader.ts';
import { CacheSlot } from '../segments/part-cache.ts';
import { type Extent, extentAt, readChunk, type SegmentAccess } from '../segments/segment-file.ts';
import {
  type ClusterDirectory,
  type CodeChunk,
  DIRECTORY_LAYOUT,
  QUANTIZED_CHUNK_LAYOUT,
  readArrays,
  readWords,
  type StoredVectorIndex,
} from './index-format.ts';

const CACHE_SLOT_BYTES = 80;
/** The approximate size of the array objects of a cached chunk. */
const CHUNK_OVERHEAD_BYTES = 800;

/** Its reads throw SegmentDamaged. */
export class SegmentIndex {
  readonly stored: StoredVectorIndex;
  readonly #access: SegmentAccess;
  /** One for each chunk, in the order of the file. */
  readonly #slots: readonly CacheSlot<unknown>[];
  #isRetired = false;

  constructor(stored: StoredVectorIndex, access: SegmentAccess) {
    this.stored = stored;
    this.#access = access;
    this.#slots = Array.from({ length: 2 * stored.clusterCount + 1 }, () => new CacheSlot());
  }

  get residentBytes(): number {
    return this.#slots.length * CACHE_SLOT_BYTES;
  }

  directory(): ClusterDirectory {
    const number = this.#slots.length - 1;
    return (
      this.#cachedChunk(number) ??
      this.#read(number, this.stored.directory, (reader) => readArrays(reader, DIRECTORY_LAYOUT))
    );
  }

  /** The directory, if it is cached. Reading it does not count as a use. */
  get cachedDirectory(): ClusterDirectory | undefined {
    return this.#slots[this.#slots.length - 1]!.value as ClusterDirectory | undefined;
  }

  /** Returns the stored words of a cluster's SIGN_BIT_CHUNK_LAYOUT. */
  signBitsOf(directory: ClusterDirectory, cluster: number): Int32Array {
    const number = 2 * cluster;
    return this.#cachedChunk(number) ?? this.#read(number, extentAt(directory.extents, number), readWords);
  }

  codes(directory: ClusterDirectory, cluster: number): CodeChunk {
    const number = 2 * cluster + 1;
    return (
      this.#cachedChunk(number) ??
      this.#read(number, extentAt(directory.extents, number), (reader) => readArrays(reader, QUANTIZED_CHUNK_LAYOUT))
    );
  }

  #cachedChunk<Chunk>(number: number): Chunk | undefined {
    return this.#access.cache.get(this.#slots[number] as CacheSlot<Chunk>);
  }

  #read<Chunk>(number: number, extent: Extent, decode: (reader: ChunkReader) => Chunk): Chunk {
    const chunk = decode(readChunk(this.stored.file, extent, this.#access));
    if (!this.#isRetired) this.#access.cache.offer(this.#slots[number]!, chunk, extent.length + CHUNK_OVERHEAD_BYTES);
    return chunk;
  }

  /** Frees the cached chunks. Running searches can still read them from the file. */
  retire(): void {
    this.#isRetired = true;
    for (const slot of this.#slots) this.#access.cache.drop(slot);
  }
}
