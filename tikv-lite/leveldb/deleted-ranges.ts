/**
 * Tracks ranges with many or large recent deletions, to trigger manual compactions. LevelDB reclaims deleted data only when it
 * compacts those tables, which it does by itself only as more is written there. Until then scans step over every
 * tombstone.
 */

import { type Key, nextKey } from '../../base/index.ts';
import type { BoundedRange } from '../kv/key-tree.ts';
import { type GarbageRange, planCompactions, type TableSizes } from './compaction-plan.ts';
import { DeletionSample, type RangeProbe } from './deletion-sample.ts';

/** This many tombstones slow down scans, however little space they take. */
const COMPACTION_TRIGGER_DELETIONS = 10_000;
/** The threshold for the total size of destroyed ranges, because SQL tables may be small and many. */
const COMPACTION_TRIGGER_BYTES = 8 << 20;
/** The limit on destroyed ranges that wait for compaction. Beyond it one is left to LevelDB. */
const MAX_DESTROYED_RANGES = 1000;
/** The bytes that a compaction may rewrite per deletion, so sparse deletions in a large table wait for more. */
const COMPACTION_BYTES_PER_DELETION = 1024;
/** A stream of deletions postpones the compaction at most this many times. */
const MAX_POSTPONEMENTS = 24;

interface DeletedSpan {
  first: Key;
  last: Key;
  count: number;
}

export class DeletionTracker {
  /** Keyed by the first byte of the keys, because column families are far apart. */
  readonly #spans = new Map<string, DeletedSpan>();
  /** The deletions since the last `take`, by column family. */
  #samples = new Map<string, DeletionSample>();
  readonly #destroyedRanges: GarbageRange[] = [];
  #destroyedBytes = 0;
  #recentDeletions = 0;
  #postponements = 0;

  note(key: Key): void {
    this.#recentDeletions++;
    const family = key.charAt(0);
    let sample = this.#samples.get(family);
    if (sample === undefined) {
      sample = new DeletionSample();
      this.#samples.set(family, sample);
    }
    sample.note(key);
    const span = this.#spans.get(family);
    if (span === undefined) {
      this.#spans.set(family, { first: key, last: key, count: 1 });
      return;
    }
    span.count++;
    if (key < span.first) span.first = key;
    else if (key > span.last) span.last = key;
  }

  /** Whether keys were deleted since the last `take`. */
  get hasNewDeletions(): boolean {
    return this.#samples.size > 0;
  }

  /**
   * Returns true if many keys were deleted since the last call. Each compaction also rewrites all recent writes, so it is
   * cheaper to compact once at the end of a bulk deletion, such as that of a large transaction's locks.
   */
  shouldPostpone(): boolean {
    const isBusy = this.#recentDeletions >= COMPACTION_TRIGGER_DELETIONS && this.#postponements < MAX_POSTPONEMENTS;
    this.#recentDeletions = 0;
    this.#postponements = isBusy ? this.#postponements + 1 : 0;
    return isBusy;
  }

  /** Returns and forgets the ranges that are worth compacting. */
  async take(probe: RangeProbe): Promise<readonly GarbageRange[]> {
    const samples = this.#samples;
    this.#samples = new Map();
    const ranges: GarbageRange[] = [];
    for (const [family, sample] of samples) {
      const crowded = this.#takeDeletionHeavyRange(family, probe);
      ranges.push(...(crowded === undefined ? await sample.garbageRanges(probe) : [crowded]));
    }
    return ranges;
  }

  /** Returns the range of all deletions in the family, if they are many and dense. */
  #takeDeletionHeavyRange(family: string, probe: RangeProbe): GarbageRange | undefined {
    const span = this.#spans.get(family);
    if (span === undefined || span.count < COMPACTION_TRIGGER_DELETIONS) return undefined;
    const range = {
      start: span.first,
      end: nextKey(span.last),
      garbageBytes: span.count * COMPACTION_BYTES_PER_DELETION,
    };
    if (probe.sizeOf(range) > range.garbageBytes) return undefined;
    this.#spans.delete(family);
    return range;
  }

  /** Records a destroyed range that occupied `sizeBytes` in SSTables. */
  noteDestroyed(range: BoundedRange, sizeBytes: number): void {
    if (sizeBytes === 0) return;
    if (this.#destroyedRanges.length >= MAX_DESTROYED_RANGES) this.#destroyedRanges.shift();
    this.#destroyedRanges.push({ ...range, garbageBytes: sizeBytes });
    this.#destroyedBytes += sizeBytes;
  }

  /** Returns and forgets the destroyed ranges that are worth a compaction by now. */
  takeDestroyed(tables: TableSizes): readonly GarbageRange[] {
    if (this.#destroyedBytes < COMPACTION_TRIGGER_BYTES) return [];
    this.#destroyedBytes = 0;
    const { worthwhile, postponed } = planCompactions(this.#destroyedRanges.splice(0), tables);
    this.#destroyedRanges.push(...postponed);
    return worthwhile;
  }
}
