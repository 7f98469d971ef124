/**
 * The queue of writes that are waiting for LevelDB. Writes are collected in groups ("generations"), and each group
 * becomes one LevelDB batch. The oldest group may be in the process of being written, and the newest accepts writes
 * until it is full. Reads check all groups, newest first.
 */

import { defined, type Key, type KeyRange, nextKey, reportIfBug } from '../../base/index.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { livePair, mergePending, type PendingPair } from '../kv/merge-scan.ts';
import { keyCountOf } from '../kv/sorted-batch.ts';
import { PendingWrites } from './pending-writes.ts';

/** The size at which a batch is closed. Building one costs the event loop about 10 ms per MB. */
const MAX_GENERATION_BYTES = 1 << 20;

/** A write of this many keys starts a new generation, which can then benefit from their being sorted. */
const OWN_GENERATION = 1024;

/** One batch of merged writes, with the promise of its completion. */
export class Generation {
  readonly writes: PendingWrites;
  readonly done: Promise<void>;
  sync = false;
  resolve!: () => void;
  reject!: (error: Error) => void;

  constructor(writes: PendingWrites) {
    this.writes = writes;
    this.done = new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
    this.done.catch(reportIfBug);
  }
}

/** Smaller generations are merged once they are written, because every scan page checks each retained one. */
const SMALL_GENERATION_BYTES = 32 << 10;

export class WriteQueue {
  #generations: Generation[] = [];
  /** Written since `keepLanded`, oldest first. */
  #landed: PendingWrites[] | undefined;
  #landedBytes = 0;
  #isFlying = false;

  get sizeBytes(): number {
    let sizeBytes = 0;
    for (const { writes } of this.#generations) sizeBytes += writes.sizeBytes;
    return sizeBytes;
  }

  get isFlying(): boolean {
    return this.#isFlying;
  }

  /** The next one to write, if any and if none is in flight. */
  get waiting(): Generation | undefined {
    return this.#isFlying ? undefined : this.#generations[0];
  }

  /** The newest one: when it is written, everything added so far is. */
  get newest(): Generation | undefined {
    return this.#generations.at(-1);
  }

  add(operations: readonly WriteOperation[], sync: boolean): Generation {
    let newest = this.newest;
    const isClosed = (this.#isFlying && this.#generations.length === 1) || keyCountOf(operations) >= OWN_GENERATION;
    if (newest === undefined || isClosed || newest.writes.sizeBytes >= MAX_GENERATION_BYTES) {
      newest = new Generation(new PendingWrites());
      this.#generations.push(newest);
    }
    newest.writes.add(operations);
    if (sync) newest.sync = true;
    return newest;
  }

  takeOff(): Generation {
    this.#isFlying = true;
    return defined(this.#generations[0], 'a batch is waiting');
  }

  landed(): void {
    this.#isFlying = false;
    const generation = this.#generations.shift();
    if (this.#landed !== undefined && generation !== undefined) {
      const last = this.#landed.at(-1);
      if (last !== undefined && generation.writes.sizeBytes < SMALL_GENERATION_BYTES) last.addNewer(generation.writes);
      else this.#landed.push(generation.writes);
      this.#landedBytes += generation.writes.sizeBytes;
    }
    generation?.resolve();
  }

  /** Retains the batches written from now on for `collectSince`. */
  keepLanded(): void {
    this.#landed = [];
    this.#landedBytes = 0;
  }

  forgetLanded(): void {
    this.#landed = undefined;
    this.#landedBytes = 0;
  }

  get landedBytes(): number {
    return this.#landedBytes;
  }

  /** Rejects all waiting callers after a failure. The writes stay visible and at the head of the queue. */
  fail(error: Error): void {
    this.#isFlying = false;
    const failed = this.#generations;
    if (failed.length === 0) return;
    const merged = new PendingWrites();
    for (let i = failed.length - 1; i >= 0; i--) merged.addOlder((failed[i] as Generation).writes);
    this.#generations = [new Generation(merged)];
    for (const generation of failed) generation.reject(error);
  }

  removeRange(range: KeyRange): void {
    for (const { writes } of this.#generations) writes.removeRange(range);
  }

  /** TOMBSTONE when deleted, undefined when nothing is pending for the key. */
  get(key: Key): Uint8Array | undefined {
    for (let i = this.#generations.length - 1; i >= 0; i--) {
      const value = (this.#generations[i] as Generation).writes.get(key);
      if (value !== undefined) return value;
    }
    return undefined;
  }

  /** Returns the pending writes in a range that affect a page of `limit` pairs, in scan order. */
  collect(range: KeyRange, limit: number, reverse: boolean): PendingPair[] {
    return collectFrom(
      this.#generations.map(({ writes }) => writes),
      range,
      limit,
      reverse,
    );
  }

  /** Like `collect`, for a page of the data that LevelDB held when `keepLanded` was called. */
  collectSince(range: KeyRange, limit: number): PendingPair[] {
    const pending = this.#generations.map(({ writes }) => writes);
    return collectFrom([...(this.#landed ?? []), ...pending], range, limit, false);
  }

  copy(): PendingWrites {
    const copy = new PendingWrites();
    for (let i = this.#generations.length - 1; i >= 0; i--) copy.addOlder((this.#generations[i] as Generation).writes);
    return copy;
  }
}

/** The result is complete up to its `limit`-th put. */
function collectFrom(
  writes: readonly PendingWrites[],
  range: KeyRange,
  limit: number,
  reverse: boolean,
): PendingPair[] {
  let merged: PendingPair[] = [];
  let rest = range;
  for (let i = writes.length - 1; i >= 0; i--) {
    const older = (writes[i] as PendingWrites).collect(rest, limit + merged.length, reverse);
    if (older.length === 0) continue;
    merged = mergePending(merged, older, reverse);
    const last = livePair(merged, limit);
    if (last < 0) continue;
    merged.length = last + 1;
    // Older generations need not be read beyond this key.
    const { key } = merged[last] as PendingPair;
    rest = reverse ? { ...range, start: key } : { ...range, end: nextKey(key) };
  }
  return merged;
}
