/**
 * Divides the memory quota of all replicas. Open blocks, dictionaries and the times of removals each get a share, and
 * the cache gets whatever is not in use. A replica fails only if the memory that nothing can free exceeds the quota.
 */

import { MEGABYTE } from '../../../base/index.ts';
import type { ResidentMemory } from '../storage/column-table.ts';
import { cacheBudget, DecodedChunkCache } from '../storage/segments/part-cache.ts';
import type { Replica } from './replica.ts';

/** Above this share of the quota, the largest open blocks are sealed early and pending changes are spilled. */
const BUFFERS_SHARE = 1 / 3;
/** Dictionaries stop growing as they approach this share, and new blocks then have dictionaries of their own. */
const DICTIONARY_QUOTA_FRACTION = 1 / 4;
/** One dictionary may take this part of what is left of that share, and a small one is always allowed. */
const SINGLE_DICTIONARY_FRACTION = 1 / 8;
const SMALL_DICTIONARY_BYTES = 2048;
/** Saved replicas are rebuilt if their dictionaries exceed this share, as they may after the quota was lowered. */
const RESTORED_DICTIONARIES_SHARE = 1 / 2;
/** Above this share, removed rows stay readable only for REDUCED_HISTORY_RETENTION_MS. */
const MVCC_HISTORY_QUOTA_FRACTION = 1 / 8;
const REDUCED_HISTORY_RETENTION_MS = 5000;
/** Above this share of unwritten segments, acknowledgements wait for the disk. */
const UNWRITTEN_SEGMENT_QUOTA_FRACTION = 1 / 8;
const MAX_UNWRITTEN_BYTES = 64 * MEGABYTE;
/** The share and the bounds for the decoded size of one column of a block. */
const COLUMN_CHUNK_QUOTA_FRACTION = 1 / 8;
const MIN_COLUMN_CHUNK_BYTES = MEGABYTE;
const MAX_COLUMN_CHUNK_BYTES = 32 * MEGABYTE;

interface Usage extends ResidentMemory {
  /** Segments that wait for the disk. */
  readonly unwritten: number;
  /** Segments that have no disk, or whose disk is failing. */
  readonly stranded: number;
  /** The build of a vector index, which takes its memory from the cache. */
  readonly building: number;
}

const NO_USAGE: Usage = { buffers: 0, history: 0, dictionaries: 0, footers: 0, unwritten: 0, stranded: 0, building: 0 };
const MEMORY_CATEGORIES = Object.keys(NO_USAGE) as readonly (keyof Usage)[];

function sumOf(usage: Usage): number {
  return MEMORY_CATEGORIES.reduce((sum, kind) => sum + usage[kind], 0);
}

function usageOf({ table, files, fileBytes, indexBuildBytes }: Replica): Usage {
  const inMemory = files?.unwrittenBytes ?? fileBytes;
  const isWriting = files !== undefined && files.failure === undefined;
  const unwritten = isWriting ? inMemory : 0;
  return { ...table.residentMemory, unwritten, stranded: inMemory - unwritten, building: indexBuildBytes };
}

export class ReplicaMemory {
  readonly cache: DecodedChunkCache;
  readonly partBytes: number;
  readonly #limitBytes: number;
  readonly #usages = new Map<Replica, Usage>();
  readonly #total = { ...NO_USAGE };

  constructor(limitBytes: number, cacheBytes = limitBytes) {
    this.#limitBytes = limitBytes;
    this.cache = new DecodedChunkCache(cacheBudget(limitBytes, cacheBytes));
    this.partBytes = Math.min(
      MAX_COLUMN_CHUNK_BYTES,
      Math.max(MIN_COLUMN_CHUNK_BYTES, limitBytes * COLUMN_CHUNK_QUOTA_FRACTION),
    );
  }

  /** The memory that all replicas hold outside the caches. */
  get residentBytes(): number {
    return sumOf(this.#total);
  }

  residentBytesOf(replica: Replica): number {
    return sumOf(this.#usages.get(replica) ?? NO_USAGE);
  }

  dictionaryLimit(): number {
    const free = this.#limitBytes * DICTIONARY_QUOTA_FRACTION - this.#total.dictionaries;
    return Math.max(SMALL_DICTIONARY_BYTES, free * SINGLE_DICTIONARY_FRACTION);
  }

  hasRoomForRestored({ table }: Replica): boolean {
    return (
      this.#total.dictionaries + table.residentMemory.dictionaries <= this.#limitBytes * RESTORED_DICTIONARIES_SHARE
    );
  }

  /** Whether the replica should take no more rows until its files are written. */
  needsBackpressure(replica: Replica): boolean {
    const limitBytes = Math.min(MAX_UNWRITTEN_BYTES, this.#limitBytes * UNWRITTEN_SEGMENT_QUOTA_FRACTION);
    return this.#total.unwritten > limitBytes && (this.#usages.get(replica)?.unwritten ?? 0) > 0;
  }

  /** Records what a replica holds now. */
  updateUsage(replica: Replica): void {
    const before = this.#usages.get(replica) ?? NO_USAGE;
    const isGone = replica.isClosed || replica.failure !== undefined;
    const now = isGone ? NO_USAGE : usageOf(replica);
    for (const kind of MEMORY_CATEGORIES) this.#total[kind] += now[kind] - before[kind];
    if (isGone) this.#usages.delete(replica);
    else this.#usages.set(replica, now);
    this.cache.setNonCacheBytes(this.residentBytes);
  }

  /** Brings the memory within its shares after a replica has changed. Replicas that cannot continue are marked as failed. */
  enforceQuotas(changed: Replica): void {
    this.updateUsage(changed);
    if (this.#total.history > this.#limitBytes * MVCC_HISTORY_QUOTA_FRACTION) {
      changed.table.pruneHistory(REDUCED_HISTORY_RETENTION_MS);
      this.updateUsage(changed);
    }
    while (this.#total.buffers > this.#limitBytes * BUFFERS_SHARE)
      this.#flush(this.#largestReplicaBy(({ buffers }) => buffers));
    while (unevictableBytes(this.#total) > this.#limitBytes) {
      const replica = this.#largestReplicaBy(unevictableBytes);
      const cause = replica.files?.failure === undefined ? '' : `, and cannot be written (${replica.files.failure})`;
      replica.markDamaged(`the columnar replicas take more than ${this.#limitBytes / MEGABYTE} MB${cause}`);
      this.updateUsage(replica);
    }
  }

  #flush(replica: Replica): void {
    try {
      replica.table.flush();
      replica.table.compact();
    } catch (error) {
      replica.markDamaged(String(error));
    }
    this.updateUsage(replica);
  }

  #largestReplicaBy(bytesOf: (usage: Usage) => number): Replica {
    return [...this.#usages].reduce((one, other) => (bytesOf(other[1]) > bytesOf(one[1]) ? other : one))[0];
  }
}

function unevictableBytes({ dictionaries, footers, stranded }: Usage): number {
  return dictionaries + footers + stranded;
}
