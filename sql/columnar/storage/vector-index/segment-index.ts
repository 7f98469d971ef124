/** The vector index of one segment. Its chunks are read on demand, through the cache of the replicas. */

import { CacheSlot } from '../segments/part-cache.ts';
import { type Extent, readChunk, type SegmentAccess } from '../segments/segment-file.ts';
import {
  CODE_CHUNK,
  type CodeChunk,
  DIRECTORY,
  type Directory,
  type Layout,
  readArrays,
  SIGN_CHUNK,
  type SignChunk,
  type StoredVectorIndex,
} from './index-format.ts';

const SLOT_BYTES = 64;
/** The approximate size of the array objects of a cached chunk. */
const VIEW_BYTES = 800;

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
    return this.#slots.length * SLOT_BYTES;
  }

  directory(): Directory {
    return this.#chunk(this.#slots.length - 1, DIRECTORY, this.stored.directory);
  }

  /** The directory, if it is cached. Reading it does not count as a use. */
  get cachedDirectory(): Directory | undefined {
    return this.#slots[this.#slots.length - 1]!.value as Directory | undefined;
  }

  signs(directory: Directory, cluster: number): SignChunk {
    return this.#chunk(2 * cluster, SIGN_CHUNK, extentAt(directory, 2 * cluster));
  }

  codes(directory: Directory, cluster: number): CodeChunk {
    return this.#chunk(2 * cluster + 1, CODE_CHUNK, extentAt(directory, 2 * cluster + 1));
  }

  #chunk<Chunk>(number: number, layout: Layout<Chunk>, extent: Extent): Chunk {
    const { cache } = this.#access;
    const slot = this.#slots[number] as CacheSlot<Chunk>;
    const cached = cache.get(slot);
    if (cached !== undefined) return cached;
    const chunk = readArrays(readChunk(this.stored.file, extent, this.#access), layout);
    return this.#isRetired ? chunk : cache.offer(slot, chunk, extent.length + VIEW_BYTES);
  }

  /** Frees the cached chunks. Running searches can still read them from the file. */
  retire(): void {
    this.#isRetired = true;
    for (const slot of this.#slots) this.#access.cache.drop(slot);
  }
}

function extentAt({ extents }: Directory, chunk: number): Extent {
  return { offset: extents[3 * chunk]!, length: extents[3 * chunk + 1]!, checksum: extents[3 * chunk + 2]! };
}
