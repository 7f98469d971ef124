/**
 * Estimates where recent deletions have left much garbage on disk. A deletion does not say how large the value was, so
 * a sample of the deleted keys is measured: all bytes between a deleted key and the next live key are garbage.
 */

import { type Key, type KeyRange, nextKey } from '../../base/index.ts';
import type { GarbageRange } from './compaction-plan.ts';

/** The sample has between half as many keys and this many. */
const MAX_SAMPLED_KEYS = 32;
/** A range is worth compacting if it has this much garbage, and garbage is at least this share of it. */
const MIN_GARBAGE_BYTES = 2 << 20;
const MIN_GARBAGE_SHARE = 1 / 4;

/** The reads of the engine that the estimate needs. */
export interface RangeProbe {
  /** Returns the size of the range in SSTables, including garbage. */
  sizeOf(range: KeyRange): number;
  /** Returns the first key of the range that exists. */
  firstKeyOf(range: KeyRange): Promise<Key | undefined>;
}

interface SampledKey {
  readonly key: Key;
  /** The key that was deleted next, if it is greater. It keeps a run of deletions from being measured as one. */
  next: Key | undefined;
}

/** The deletions in one column family. */
export class DeletionSample {
  #sampledKeys: SampledKey[] = [];
  /** One of this many deletions is in the sample. */
  #stride = 1;
  #count = 0;
  #greatestKey = '' as Key;
  /** The sampled key whose `next` is not known yet. */
  #sampleAwaitingNextKey: SampledKey | undefined;

  note(key: Key): void {
    if (key > this.#greatestKey) this.#greatestKey = key;
    if (this.#sampleAwaitingNextKey !== undefined && key > this.#sampleAwaitingNextKey.key)
      this.#sampleAwaitingNextKey.next = key;
    this.#sampleAwaitingNextKey = undefined;
    if (this.#count++ % this.#stride !== 0) return;
    if (this.#sampledKeys.length === MAX_SAMPLED_KEYS) {
      this.#sampledKeys = this.#sampledKeys.filter((_, at) => at % 2 === 0);
      this.#stride *= 2;
    }
    this.#sampleAwaitingNextKey = { key, next: undefined };
    this.#sampledKeys.push(this.#sampleAwaitingNextKey);
  }

  /** Returns the ranges that are worth compacting, in key order. */
  async garbageRanges(probe: RangeProbe): Promise<readonly GarbageRange[]> {
    const sampled = this.#sampledKeys.toSorted((a, b) => (a.key < b.key ? -1 : 1));
    const [first] = sampled;
    if (first === undefined) return [];
    const familyEnd = String.fromCharCode(first.key.charCodeAt(0) + 1) as Key;
    if (probe.sizeOf({ start: first.key, end: familyEnd }) < MIN_GARBAGE_BYTES) return [];
    const found: { start: Key; end: Key; garbageBytes: number }[] = [];
    for (const [at, { key: start, next = familyEnd }] of sampled.entries()) {
      // The sampled key stands for all deletions up to the next one.
      const following = sampled[at + 1]?.key;
      const limit = following !== undefined && following < next ? following : next;
      const deadEnd = (await probe.firstKeyOf({ start, end: limit })) ?? limit;
      const deadBytes = probe.sizeOf({ start, end: deadEnd });
      if (deadBytes === 0) continue;
      const end = following ?? nextKey(this.#greatestKey);
      const sizeBytes = Math.max(deadBytes, probe.sizeOf({ start, end }));
      const garbageBytes = Math.min(sizeBytes, deadBytes * this.#stride);
      const isDense = garbageBytes >= sizeBytes * MIN_GARBAGE_SHARE;
      const part = isDense ? { start, end, garbageBytes } : { start, end: deadEnd, garbageBytes: deadBytes };
      const last = found.at(-1);
      if (last?.end === start)
        Object.assign(last, { end: part.end, garbageBytes: last.garbageBytes + part.garbageBytes });
      else found.push(part);
    }
    return found.filter(({ garbageBytes }) => garbageBytes >= MIN_GARBAGE_BYTES);
  }
}
