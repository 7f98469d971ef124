/**
 * All locks of a region in memory.
 *
 * Prewrite locks are ordered, for scans, and mirror the `l` family (rebuilt from it on open). Guards stand in the same
 * place while a one-phase commit is on its way through the log. Pessimistic locks mostly exist nowhere else: a crash
 * forgets them, and the prewrite of their transaction finds out. Readers look at the first kind only. Prewrite locks of
 * large transactions are not here, but in `stored`.
 */

import { assert, GcFriendlyMap, type Key, type KeyRange, type Ts } from '../../base/index.ts';
import { ABOVE_ALL_KEYS, endOf, type KeyTree, newKeyTree } from '../kv/key-tree.ts';
import type { LockChange } from '../mvcc/changes.ts';
import type { Lock, LockInfo } from '../mvcc/lock.ts';
import { lockInfo } from '../mvcc/lock.ts';
import { blocksRead } from '../mvcc/read.ts';
import type { LockView } from '../mvcc/reader.ts';
import type { AlikeLocks } from '../mvcc/sorted-batches.ts';
import { OnePhaseLocks } from './one-phase-locks.ts';
import { StoredLocks } from './stored-locks.ts';

/** Longer values stay in the `l` record. */
const MAX_VALUE_IN_TABLE = 255;
/** From here on the guards of a one-phase commit stand together. */
const MANY_KEYS = 32;

export class LockTable implements LockView {
  readonly #written: KeyTree<Lock> = newKeyTree<Lock>();
  readonly #guarded = new OnePhaseLocks();
  readonly #pessimistic = new GcFriendlyMap<Key, Lock>();
  readonly stored: StoredLocks;

  constructor(stored = new StoredLocks()) {
    this.stored = stored;
  }

  /** A large transaction counts once. */
  get size(): number {
    return this.#written.size + this.#guarded.size + this.#pessimistic.size + this.stored.size;
  }

  /** Without the stored ones. */
  get(key: Key): Lock | undefined {
    return this.written(key) ?? this.#pessimistic.get(key);
  }

  /** The prewrite lock or guard on the key. */
  written(key: Key): Lock | undefined {
    const lock = this.#written.size === 0 ? undefined : this.#written.get(key);
    return lock === undefined && !this.#guarded.areNone ? this.#guarded.get(key) : lock;
  }

  /** Puts the guard of a one-phase commit on its keys. */
  guard(keys: readonly Key[], guard: Lock): void {
    if (keys.length >= MANY_KEYS) this.#guarded.add(keys, guard);
    else for (const key of keys) this.publish(key, guard);
  }

  unguard(keys: readonly Key[], startTs: Ts): void {
    if (keys.length >= MANY_KEYS) this.#guarded.remove(startTs);
    else for (const key of keys) this.withdraw(key);
  }

  /** Makes a lock visible to readers ahead of the log. */
  publish(key: Key, lock: Lock): void {
    if (this.stored.takes(lock)) return;
    const { value } = lock;
    const isLong = value !== undefined && value.length > MAX_VALUE_IN_TABLE;
    this.#written.set(key, isLong ? { ...lock, value: undefined, valueBytes: value.length } : lock);
  }

  /** Takes back what `publish` put there, in the place of `replaced`. */
  withdraw(key: Key, replaced?: Lock): void {
    if (replaced === undefined || replaced.kind === 'pessimistic') this.#written.delete(key);
    else this.publish(key, replaced);
  }

  apply(change: LockChange): void {
    const { key, lock } = change;
    if (lock?.kind === 'pessimistic') {
      this.#pessimistic.set(key, lock);
      return;
    }
    if (this.#pessimistic.size > 0) this.#pessimistic.delete(key);
    if (lock !== undefined && this.stored.takes(lock)) this.stored.note(key, lock, change.replaced);
    if (lock === undefined) {
      if (this.#written.size > 0) this.#written.delete(key);
    } else this.publish(key, lock);
  }

  applyStored({ model, mutations }: AlikeLocks): void {
    assert(this.stored.takes(model), 'the locks are of a large transaction');
    const pessimistic = this.#pessimistic;
    for (let i = 0; i < mutations.length; i++) pessimistic.delete(mutations[i]!.key);
    this.stored.noteAll(model, mutations[0]!.key, mutations.at(-1)!.key, mutations.length);
  }

  get hasWritten(): boolean {
    return this.#written.size > 0 || !this.#guarded.areNone || this.stored.size > 0;
  }

  /** Whether a read of the range at `ts` could have to settle a lock. */
  mayBlock(range: KeyRange, ts: Ts): boolean {
    return this.stored.size > 0 || this.firstBlocking(range, ts, undefined, false) !== undefined;
  }

  /** The same for one key. */
  mayBlockKey(key: Key, ts: Ts): boolean {
    const lock = this.written(key);
    return this.stored.size > 0 || (lock !== undefined && blocksRead(lock, key, ts, undefined));
  }

  /** The first lock in the range, in scan order, that a read at `ts` has to settle. */
  firstBlocking(range: KeyRange, ts: Ts, bypass: ReadonlySet<Ts> | undefined, reverse: boolean): LockedKey | undefined {
    const lock = this.#firstWritten(range, ts, bypass, reverse);
    if (this.#guarded.areNone) return lock;
    const guard = this.#guarded.firstBlocking(range, ts, bypass, reverse);
    return guard === undefined || (lock !== undefined && lock.key < guard.key !== reverse) ? lock : guard;
  }

  #firstWritten(range: KeyRange, ts: Ts, bypass: ReadonlySet<Ts> | undefined, reverse: boolean): LockedKey | undefined {
    const entries = reverse
      ? this.#written.entriesReversed(endOf(range), undefined, true)
      : this.#written.entries(range.start);
    const end = endOf(range);
    for (const [key, lock] of entries) {
      if (reverse ? key < range.start : key >= end) return undefined;
      if (blocksRead(lock, key, ts, bypass)) return { key, lock };
    }
    return undefined;
  }

  /**
   * Locks of transactions that started at or before `maxTs`, in key order; `startTs` narrows to one of them. Pessimistic ones have
   * no order, and each page costs a look at all of them: who does not need them asks for those that are written.
   */
  scan(
    range: KeyRange,
    limit: number,
    maxTs: Ts,
    { startTs, areWritten }: { readonly startTs?: Ts | undefined; readonly areWritten?: boolean | undefined } = {},
  ): LockInfo[] {
    const found: LockInfo[] = [];
    const wants = (lock: Lock): boolean => lock.startTs <= maxTs && (startTs === undefined || lock.startTs === startTs);
    this.#written.forRange(range.start, endOf(range), false, (key, lock) => {
      if (wants(lock)) found.push(lockInfo(key, lock));
      return found.length >= limit ? { break: undefined } : undefined;
    });
    for (const [key, lock] of this.#guarded.entries(range)) if (wants(lock)) found.push(lockInfo(key, lock));
    const end = range.end ?? ABOVE_ALL_KEYS;
    for (const [key, lock] of areWritten === true ? [] : this.#pessimistic) {
      if (key >= range.start && key < end && wants(lock)) found.push(lockInfo(key, lock));
    }
    found.sort((a, b) => (a.key < b.key ? -1 : 1));
    return found.slice(0, limit);
  }

  /** The prewrite locks and guards; of guards that stand together one. */
  *writtenEntries(): IterableIterator<readonly [Key, Lock]> {
    if (this.#written.size > 0) yield* this.#written.entries();
    yield* this.#guarded.commits();
  }

  pessimisticEntries(): IterableIterator<readonly [Key, Lock]> {
    return this.#pessimistic.entries();
  }

  /** Drops everything outside `range`; answers the pessimistic locks that were there. */
  retain(range: KeyRange): readonly (readonly [Key, Lock])[] {
    const isOutside = (key: Key): boolean => key < range.start || key >= endOf(range);
    const outside = [...this.#pessimistic].filter(([key]) => isOutside(key));
    for (const [key] of outside) this.#pessimistic.delete(key);
    for (const key of [...this.#written.keys()].filter(isOutside)) this.#written.delete(key);
    this.#guarded.retain(range);
    this.stored.retain(range);
    return outside;
  }

  clearPessimistic(): void {
    this.#pessimistic.clear();
  }

  /** Forgets what the `l` family holds; the rest stays. */
  clearRecorded(): void {
    this.#written.clear();
    this.#guarded.clear();
    this.stored.clear();
    for (const [key, lock] of this.#pessimistic) if (lock.isPersisted === true) this.#pessimistic.delete(key);
  }

  clear(): void {
    this.#written.clear();
    this.#guarded.clear();
    this.stored.clear();
    this.#pessimistic.clear();
  }
}

export interface LockedKey {
  readonly key: Key;
  readonly lock: Lock;
}
