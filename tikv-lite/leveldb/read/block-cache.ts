/**
 * The cache of verified SSTable blocks. Blocks are appended to large buffers, the *slabs*, and whole slabs
 * are evicted in FIFO order. A cached block therefore needs no JavaScript object, and a hit needs no bookkeeping.
 *
 * Large scans put their blocks into a small probationary queue. A block enters the main queue only if it is read again so
 * soon that the main queue would still have held it. A scan that is larger than the cache thus evicts nothing.
 */

import { assert, viewOf } from '../../../base/index.ts';
import { acquireBuffer, releaseBuffer } from '../../kv/buffer-pool.ts';
import { LARGE_VALUE_BYTES, type PackedEntries } from '../../kv/entries.ts';

const SLAB_BYTES = 256 << 10;
const PROBATION_SHARE = 1 / 8;
const MAX_PROBATION_BYTES = 4 << 20;

export class Slab implements PackedEntries {
  /** Numbers ascend by one for every SLAB_BYTES that were allocated. */
  readonly id: number;
  readonly bytes: Buffer;
  readonly view: DataView;
  /** The same memory as `bytes`. */
  readonly places: Int32Array;
  /** The number of bytes in use. */
  filled = 0;
  /** The memory of a large block is not reused, so readers may keep views of its value. */
  readonly #isPooled: boolean;
  #refCount = 1;

  constructor(id: number, neededBytes: number) {
    this.id = id;
    this.#isPooled = neededBytes < LARGE_VALUE_BYTES;
    const memory = this.#isPooled ? acquireBuffer(SLAB_BYTES) : Buffer.allocUnsafeSlow(neededBytes).buffer;
    this.bytes = Buffer.from(memory);
    this.view = viewOf(this.bytes);
    this.places = new Int32Array(memory, 0, memory.byteLength >>> 2);
  }

  /** True while a reader holds it. */
  get isShared(): boolean {
    return this.#refCount > 1;
  }

  /** Keeps the bytes valid after an eviction, until `release`. Without a release, the garbage collector frees them. */
  hold(): void {
    assert(this.#refCount > 0, 'a slab is not held after it was freed');
    this.#refCount++;
  }

  release(): void {
    assert(this.#refCount > 0, 'a slab is released once for each hold');
    if (--this.#refCount === 0 && this.#isPooled) releaseBuffer(this.bytes.buffer as ArrayBuffer);
  }
}

interface EvictionQueue {
  /** The oldest first. */
  readonly slabs: Set<Slab>;
  sizeBytes: number;
  /** The slab to which small blocks are appended. */
  open: Slab | undefined;
}

export class BlockCache {
  /** It may be changed at any time, and takes effect with the next slab. Each queue keeps at least one slab. */
  capacityBytes: number;
  /** The number of times that reads have used a block, and have had to load it first. */
  blocksUsed = 0;
  blocksLoaded = 0;
  readonly #slabs = new Map<number, Slab>();
  readonly #mainQueue: EvictionQueue = { slabs: new Set(), sizeBytes: 0, open: undefined };
  readonly #probationQueue: EvictionQueue = { slabs: new Set(), sizeBytes: 0, open: undefined };
  #nextId = 1;
  #transientSlab: Slab | undefined;

  constructor(capacityBytes: number) {
    this.capacityBytes = capacityBytes;
  }

  get sizeBytes(): number {
    return this.#mainQueue.sizeBytes + this.#probationQueue.sizeBytes;
  }

  /** True if the next slab of the main queue evicts another. */
  get isFull(): boolean {
    return this.#mainQueue.sizeBytes + SLAB_BYTES > this.capacityBytes - this.#probationBytes;
  }

  get #probationBytes(): number {
    return Math.min(MAX_PROBATION_BYTES, this.capacityBytes * PROBATION_SHARE);
  }

  /** Returns undefined if the slab has been evicted. */
  slab(id: number): Slab | undefined {
    return this.#slabs.get(id);
  }

  /** Returns a slab with room for a block. `formerId` is the slab that last held the block, or 0. */
  slabFor(neededBytes: number, formerId: number, isLargeScan: boolean): Slab {
    const probationBytes = this.#probationBytes;
    const mainBytes = this.capacityBytes - probationBytes;
    const isReadAgain = formerId > 0 && (this.#nextId - formerId) * SLAB_BYTES <= mainBytes;
    const isMain = (!isLargeScan || isReadAgain) && neededBytes <= Math.max(SLAB_BYTES, mainBytes / 2);
    const queue = isMain ? this.#mainQueue : this.#probationQueue;
    const isSmall = neededBytes < LARGE_VALUE_BYTES;
    if (isSmall && queue.open !== undefined && queue.open.filled + neededBytes <= SLAB_BYTES) return queue.open;
    this.#evictToSize(queue, (isMain ? mainBytes : probationBytes) - (isSmall ? SLAB_BYTES : neededBytes));
    const slab = new Slab(this.#nextId, neededBytes);
    this.#nextId += Math.ceil(neededBytes / SLAB_BYTES);
    this.#slabs.set(slab.id, slab);
    queue.slabs.add(slab);
    queue.sizeBytes += slab.bytes.length;
    if (isSmall) queue.open = slab;
    return slab;
  }

  /** Returns a slab for entries that are not cached. They are valid until the next call, unless the caller holds it. */
  transientSlab(neededBytes: number): Slab {
    if (neededBytes >= LARGE_VALUE_BYTES) return new Slab(0, neededBytes);
    if (this.#transientSlab?.isShared === false) this.#transientSlab.filled = 0;
    if (this.#transientSlab === undefined || this.#transientSlab.filled + neededBytes > SLAB_BYTES) {
      const full = this.#transientSlab;
      this.#transientSlab = new Slab(0, neededBytes);
      full?.release();
    }
    return this.#transientSlab;
  }

  clear(): void {
    for (const queue of [this.#mainQueue, this.#probationQueue]) this.#evictToSize(queue, 0);
  }

  #evictToSize(queue: EvictionQueue, sizeBytes: number): void {
    for (const slab of queue.slabs) {
      if (queue.sizeBytes <= sizeBytes) return;
      queue.slabs.delete(slab);
      queue.sizeBytes -= slab.bytes.length;
      if (queue.open === slab) queue.open = undefined;
      this.#slabs.delete(slab.id);
      slab.release();
    }
  }
}
