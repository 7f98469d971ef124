/**
 * The memory-only locks that protect the keys of large one-phase commits while they are in progress. Each commit has
 * one lock with a sorted list of its keys, because a lock table entry for each key would cost as much as the write
 * itself.
 */

import { type Key, type KeyRange, lowerBound, nextKey, type Ts } from '../../base/index.ts';
import { type BoundedRange, endOf } from '../kv/key-tree.ts';
import { hasKey, isAscending } from '../kv/sorted-keys.ts';
import type { Lock, LockedKey } from '../mvcc/lock.ts';
import { type BypassedLocks, blocksRead } from '../mvcc/read.ts';

export interface InFlightCommitLocks {
  readonly lock: Lock;
  /** In order, never empty. */
  readonly keys: readonly Key[];
}

export class OnePhaseLocks {
  /** Keyed by start_ts. There are few at a time. */
  readonly #commits = new Map<Ts, InFlightCommitLocks>();

  /** The number of locked keys. */
  get size(): number {
    let size = 0;
    for (const { keys } of this.#commits.values()) size += keys.length;
    return size;
  }

  get isEmpty(): boolean {
    return this.#commits.size === 0;
  }

  add(keys: readonly Key[], lock: Lock): void {
    this.#commits.set(lock.startTs, { lock, keys: isAscending(keys) ? keys : [...keys].sort() });
  }

  remove(startTs: Ts): void {
    this.#commits.delete(startTs);
  }

  clear(): void {
    this.#commits.clear();
  }

  get(key: Key): Lock | undefined {
    for (const { lock, keys } of this.#commits.values()) if (hasKey(keys, key)) return lock;
    return undefined;
  }

  /** The first key in the range, in scan order, where a read at `ts` has to wait. */
  firstBlocking(range: KeyRange, ts: Ts, bypass: BypassedLocks, reverse: boolean): LockedKey | undefined {
    let first: LockedKey | undefined;
    for (const { lock, keys } of this.#commits.values()) {
      const from = lowerBound(keys, range.start);
      const to = lowerBound(keys, endOf(range));
      const step = reverse ? -1 : 1;
      for (let i = reverse ? to - 1 : from; i >= from && i < to; i += step) {
        const key = keys[i]!;
        if (!blocksRead(lock, key, ts, bypass)) continue;
        if (first === undefined || first.key < key === reverse) first = { key, lock };
        break;
      }
    }
    return first;
  }

  /** Returns one range for each commit that a read at `ts` has to wait for. */
  blockedRanges(ts: Ts): BoundedRange[] {
    const ranges: BoundedRange[] = [];
    for (const { lock, keys } of this.#commits.values())
      if (blocksRead(lock, keys[0]!, ts, undefined)) ranges.push({ start: keys[0]!, end: nextKey(keys.at(-1)!) });
    return ranges;
  }

  /** Yields the first `limit` keys of each commit in the range. */
  *entries(range: KeyRange, limit = Number.POSITIVE_INFINITY): IterableIterator<readonly [Key, Lock]> {
    for (const { lock, keys } of this.#commits.values()) {
      const from = lowerBound(keys, range.start);
      const to = Math.min(lowerBound(keys, endOf(range)), from + limit);
      for (let i = from; i < to; i++) yield [keys[i]!, lock];
    }
  }

  /** Yields one key per commit, because all its latches are released together. */
  *commits(): IterableIterator<readonly [Key, Lock]> {
    for (const { lock, keys } of this.#commits.values()) yield [keys[0]!, lock];
  }

  /** Drops everything outside `range`. */
  retain(range: KeyRange): void {
    for (const [startTs, { lock, keys }] of this.#commits) {
      const inside = keys.slice(lowerBound(keys, range.start), lowerBound(keys, endOf(range)));
      if (inside.length === 0) this.#commits.delete(startTs);
      else this.#commits.set(startTs, { lock, keys: inside });
    }
  }
}
