/** The pessimistic locks of a region: by key for lock requests, and by transaction for searches of a range. */

import { GcFriendlyMap, type Key, type Ts } from '../../base/index.ts';
import { KeyRuns } from '../kv/key-runs.ts';
import type { Lock } from '../mvcc/lock.ts';
import { KeyList } from './key-list.ts';

/** A list is rebuilt when it has this many more released keys than held ones. */
const MAX_STALE_KEYS = 1024;

interface LockHolder {
  /** Released keys stay in the list. */
  keys: KeyList;
  count: number;
}

export class PessimisticLocks {
  readonly #byKey = new GcFriendlyMap<Key, Lock>();
  readonly #holders = new GcFriendlyMap<Ts, LockHolder>();
  /** The locks that were taken in sorted batches. They are in neither map. */
  #runs = new KeyRuns<Lock>();

  get size(): number {
    return this.#byKey.size + this.#runs.size;
  }

  get(key: Key): Lock | undefined {
    return this.#runs.get(key) ?? this.#byKey.get(key);
  }

  /** Returns false only if no key from `first` to `last` is locked. */
  overlaps(first: Key, last: Key): boolean {
    for (const { keys } of this.#holders.values()) if (keys.overlaps(first, last)) return true;
    return this.#runs.overlaps(first, last);
  }

  /** Locks keys that have no lock. */
  addAll(keys: readonly Key[], lock: Lock): void {
    if (!this.#runs.add(keys, lock)) for (const key of keys) this.set(key, lock);
  }

  set(key: Key, lock: Lock): void {
    const { startTs } = lock;
    this.#runs.delete(key);
    const before = this.#byKey.get(key);
    if (before?.startTs !== startTs) {
      if (before !== undefined) this.#removeFromHolder(before.startTs);
      this.#addToHolder(key, startTs);
    }
    this.#byKey.set(key, lock);
  }

  delete(key: Key): void {
    const lock = this.#runs.delete(key) ? undefined : this.#byKey.get(key);
    if (lock === undefined) return;
    this.#byKey.delete(key);
    this.#removeFromHolder(lock.startTs);
  }

  /** Deletes the locks on ascending keys on which no other transaction than `startTs` has one. */
  deleteOwn(writes: readonly { readonly key: Key }[], startTs: Ts): void {
    if (!this.overlaps(writes[0]!.key, writes.at(-1)!.key)) return;
    let deleted = 0;
    for (const { key } of writes) if (!this.#runs.delete(key) && this.#byKey.delete(key)) deleted++;
    this.#removeFromHolder(startTs, deleted);
  }

  clear(): void {
    this.#byKey.clear();
    this.#holders.clear();
    this.#runs = new KeyRuns();
  }

  *entries(): IterableIterator<readonly [Key, Lock]> {
    yield* this.#byKey.entries();
    yield* this.#runs.entries();
  }

  /** Returns the least key from `start` to below `end` that a transaction other than `ownTs` has locked. */
  firstLockOfOtherTxn(start: Key, end: Key, ownTs: Ts): Key | undefined {
    const isOther = ({ startTs }: Lock): boolean => startTs !== ownTs;
    let first = this.#runs.size === 0 ? undefined : this.#runs.entries(start, end, isOther).next().value?.[0];
    for (const [startTs, { keys }] of this.#holders) {
      if (startTs !== ownTs) first = keys.first(start, first ?? end, (key) => this.#isHeld(key, startTs)) ?? first;
    }
    return first;
  }

  /** Yields keys from `start` to below `end` of the transactions that `wants` accepts, among which are the `limit` least. */
  *pages(start: Key, end: Key, limit: number, wants: (startTs: Ts) => boolean): Iterable<Key> {
    for (const [startTs, { keys }] of this.#holders)
      if (wants(startTs)) yield* keys.page(start, end, limit, (key) => this.#isHeld(key, startTs));
    let left = limit;
    for (const [key] of this.#runs.entries(start, end, ({ startTs }) => wants(startTs))) {
      if (left-- === 0) return;
      yield key;
    }
  }

  #isHeld(key: Key, startTs: Ts): boolean {
    return this.#byKey.get(key)?.startTs === startTs;
  }

  #addToHolder(key: Key, startTs: Ts): void {
    let holder = this.#holders.get(startTs);
    if (holder === undefined) {
      holder = { keys: new KeyList(), count: 0 };
      this.#holders.set(startTs, holder);
    } else if (holder.keys.length > 2 * holder.count + MAX_STALE_KEYS) {
      const listed = new Set(holder.keys.keys());
      holder.keys = new KeyList();
      for (const other of listed) if (this.#isHeld(other, startTs)) holder.keys.add(other);
    }
    holder.keys.add(key);
    holder.count++;
  }

  #removeFromHolder(startTs: Ts, locks = 1): void {
    const holder = this.#holders.get(startTs);
    if (holder === undefined) return;
    holder.count -= locks;
    if (holder.count === 0) this.#holders.delete(startTs);
  }
}
