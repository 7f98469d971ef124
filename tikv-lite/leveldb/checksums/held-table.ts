/** An SSTable that is held open to verify its blocks. It stays readable after a compaction has deleted its file. */

import { type DiskFile, reportIfBug, type Timers, yieldNow } from '../../../base/index.ts';
import { type Block, DamagedTableError, problemOf, TRAILER_BYTES, verifyBlock } from '../sstable/sstable.ts';
import { BlockMap, type ReadBytes } from './block-map.ts';

/** The most that is read and verified in one event-loop iteration. */
const SLICE_BYTES = 512 << 10;
/** Below this size, a synchronous read from the page cache costs less than a trip to the thread pool. */
const SYNCHRONOUS_BYTES = 64 << 10;

/** A block is larger than this only if it ends with a large value. */
const LARGE_BLOCK_BYTES = 64 << 10;

/** The memory that is left for dense block maps. Once it is used up, further maps are sparse. */
export interface MapBudget {
  bytes: number;
}

/** A lookup that has found its key may have stopped at a newer table, without opening this one. */
type ReadKind = 'hit' | 'miss' | 'scan';

export class HeldTable {
  readonly name: string;
  readonly #file: DiskFile;
  readonly #sizeBytes: number;
  readonly #budget: MapBudget;
  #map: BlockMap | undefined;
  #isClosed = false;
  /** The large blocks that were verified since `forgetVerified`. */
  readonly #verifiedLarge = new Set<number>();
  /** The kinds of reads after which all metadata has been verified. */
  readonly #verifiedFor = new Set<ReadKind>();
  readonly #read: ReadBytes = (offset, length) => this.#file.readNow(offset, length);

  constructor(name: string, file: DiskFile, sizeBytes: number, budget: MapBudget) {
    this.name = name;
    this.#file = file;
    this.#sizeBytes = sizeBytes;
    this.#budget = budget;
  }

  /** It is loaded on first use. Throws DamagedTableError, as do all `verify` methods. */
  get map(): BlockMap {
    if (this.#map !== undefined) return this.#map;
    try {
      this.#map = new BlockMap(this.#read, this.#sizeBytes, { isSparse: this.#budget.bytes <= 0 });
    } catch (error) {
      throw this.#named(error);
    }
    this.#budget.bytes -= this.#map.sizeBytes;
    return this.#map;
  }

  /** Verifies the index by which LevelDB has found its blocks. */
  verifyIndex(kind: ReadKind): void {
    const { metadata, mappedIndex } = this.map;
    // LevelDB may have opened the table long after the map was loaded.
    if (!this.#verifiedFor.has(kind)) for (const block of metadata) this.#verifyMetadata(block);
    else if (mappedIndex !== undefined) this.#verifyMetadata(mappedIndex);
    this.#verifiedFor.add(kind);
  }

  /** Verifies the index and the filter that may have made LevelDB skip a key in this block. */
  verifyLookup(block: number, kind: ReadKind): void {
    this.verifyIndex(kind);
    if (!this.map.hasSameFilter(block, this.#read))
      throw new DamagedTableError('its Bloom filter has changed', this.name);
  }

  /**
   * Visits the blocks from `first` up to `end`, except for large ones that were verified a moment ago and whose large value the read has not
   * returned. Otherwise each read of a small neighbour of such a value would cost a checksum over megabytes.
   */
  visitDue(first: number, end: number, returnedBytes: number, visit: (first: number, end: number) => void): void {
    let from = first;
    for (let block = first; block < end && this.#verifiedLarge.size > 0; block++) {
      if (!this.#verifiedLarge.has(block)) continue;
      if (2 * returnedBytes >= this.map.offsetOf(block + 1) - this.map.offsetOf(block)) continue;
      if (from < block) visit(from, block);
      from = block + 1;
    }
    if (from < end) visit(from, end);
  }

  forgetVerified(): void {
    this.#verifiedLarge.clear();
  }

  /** Verifies the blocks from `first` up to `end`, as the file holds them now. */
  verifyNow(first: number, end: number): void {
    const offset = this.map.offsetOf(first);
    this.#verify(this.#file.readNow(offset, this.map.offsetOf(end) - offset), first, end);
  }

  /** Does the same in slices. A table is closed only after it was verified as a whole, so closing ends this early. */
  async verify(first: number, end: number, { isSlow }: { readonly isSlow: boolean }): Promise<void> {
    for (let from = first; from < end && !this.#isClosed; ) {
      const { map } = this;
      const offset = map.offsetOf(from);
      let to = from + 1;
      while (to < end && map.offsetOf(to + 1) - offset <= SLICE_BYTES) to++;
      const length = map.offsetOf(to) - offset;
      if (!isSlow && length <= SYNCHRONOUS_BYTES) this.verifyNow(from, to);
      else this.#verify(await this.#file.read(offset, length), from, to);
      from = to;
    }
  }

  /** Verifies every block, including the index and the filter. */
  async verifyAll(timers: Timers): Promise<void> {
    await yieldNow(timers);
    this.#dropMap();
    await this.verify(0, this.map.blocks, { isSlow: true });
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#budget.bytes += this.#map?.sizeBytes ?? 0;
    return this.#file.close().catch(reportIfBug);
  }

  #verifyMetadata(block: Block): void {
    try {
      verifyBlock(this.#read(block.start, block.end + TRAILER_BYTES - block.start), block.start, block);
    } catch (error) {
      throw this.#named(error);
    }
  }

  #dropMap(): void {
    this.#budget.bytes += this.#map?.sizeBytes ?? 0;
    this.#map = undefined;
  }

  #verify(bytes: Uint8Array, first: number, end: number): void {
    const { map } = this;
    const offset = map.offsetOf(first);
    try {
      for (let block = first; block < end; block++) {
        const [start, next] = [map.offsetOf(block), map.offsetOf(block + 1)];
        verifyBlock(bytes, offset, { start, end: next - TRAILER_BYTES });
        if (next - start > LARGE_BLOCK_BYTES) this.#verifiedLarge.add(block);
      }
    } catch (error) {
      throw this.#named(error);
    }
  }

  #named(error: unknown): DamagedTableError {
    return new DamagedTableError(problemOf(error), this.name);
  }
}
