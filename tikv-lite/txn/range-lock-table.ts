/**
 * The range locks and write intents of a region, in the memory of its leader.
 *
 * A write intent tells that a transaction has a write of a key in its buffer although it has not locked the key, as for
 * the entry of a non-unique index. Like InnoDB's implicit lock on an uncommitted record, it makes range locks wait.
 */

import { GcFriendlyMap, type Key, type KeyRange, type Timers, type Ts } from '../../base/index.ts';
import { clipRange, endOf, rangeContains } from '../kv/key-tree.ts';
import { RangeMap } from '../kv/range-map.ts';
import { areInConflict, includesMode, type RangeLock, type RangeLockMode, type RangeRead } from '../mvcc/range-lock.ts';
import { KeyList } from './key-list.ts';

/** The number of locks of a finished transaction that are removed between two yields. */
const LOCKS_REMOVED_PER_YIELD = 512;
/** For more write intents than this, building a set is faster than searching the list for each. */
const MAX_SEARCHED_INTENTS = 16;

/** The locks of one transaction in one region. */
export class RangeLockHolder {
  readonly startTs: Ts;
  /** In the order in which they were granted. They may overlap. */
  locks: RangeLock[] = [];
  intents = new KeyList();
  /** The engine keys under which a leader handover has stored these locks. */
  readonly records: Key[] = [];
  /** The expiry checks since its client was last heard. Undefined for a client in this process, which cannot vanish. */
  quietChecks: number | undefined;
  /** Its transaction is prepared, so it stays if its client is gone. Any client may send its heartbeats. */
  isPrepared = false;
  /** A split or a merge has changed its region, so its records may lack some of its locks or have those of another region. */
  hasStaleRecords = false;
  /** Its locks no longer count, although some may still be in the table. */
  isReleased = false;

  constructor(startTs: Ts) {
    this.startTs = startTs;
  }
}

/** A key on which a request conflicts with the transaction `holderTs`. */
export interface Conflict {
  readonly key: Key;
  readonly holderTs: Ts;
}

interface Grant {
  readonly holder: RangeLockHolder;
  readonly mode: RangeLockMode;
}

export class RangeLockTable {
  readonly #timers: Timers;
  readonly #grants = new RangeMap<readonly Grant[]>(areSameGrants);
  readonly #holders = new GcFriendlyMap<Ts, RangeLockHolder>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** The number of transactions that hold range locks or write intents. */
  get holderCount(): number {
    return this.#holders.size;
  }

  holders(): RangeLockHolder[] {
    return [...this.#holders.values()];
  }

  holder(startTs: Ts): RangeLockHolder | undefined {
    return this.#holders.size === 0 ? undefined : this.#holders.get(startTs);
  }

  /** Returns the holder of a transaction, and creates it if necessary. */
  getOrCreateHolder(startTs: Ts): RangeLockHolder {
    let holder = this.#holders.get(startTs);
    if (holder === undefined) {
      holder = new RangeLockHolder(startTs);
      this.#holders.set(startTs, holder);
    }
    return holder;
  }

  /** Adds a lock without checking for conflicts. The holder need not have been entered. */
  grant(holder: RangeLockHolder, lock: RangeLock): void {
    const grant: Grant = { holder, mode: lock.mode };
    holder.locks.push(lock);
    this.#grants.update(lock.range, (grants = []) =>
      grants.some((other) => isSameGrant(other, grant)) ? grants : [...grants, grant],
    );
  }

  release(holder: RangeLockHolder): void {
    holder.isReleased = true;
    if (this.#holders.get(holder.startTs) === holder) this.#holders.delete(holder.startTs);
    for (const { range } of holder.locks.splice(-LOCKS_REMOVED_PER_YIELD)) {
      this.#grants.update(range, (grants) => {
        const others = grants?.filter((grant) => grant.holder !== holder);
        return others?.length === 0 ? undefined : others;
      });
    }
    if (holder.locks.length > 0) this.#timers.nextTurn(() => this.release(holder));
  }

  /** Returns a transaction other than `ownTs` whose range lock forbids writing the key. */
  blockerOfWrite(key: Key, ownTs: Ts): Ts | undefined {
    if (this.#grants.size === 0) return undefined;
    return this.#grants.at(key)?.find(({ holder }) => isOtherTransaction(holder, ownTs))?.holder.startTs;
  }

  /** Returns all transactions other than `ownTs` whose range locks on the key conflict with a lock or with a write. */
  blockers(key: Key, wanted: RangeLockMode | 'write', ownTs: Ts): Ts[] {
    const blocks = ({ holder, mode }: Grant): boolean =>
      isOtherTransaction(holder, ownTs) && (wanted === 'write' || areInConflict(mode, wanted));
    const grants = this.#grants.at(key)?.filter(blocks) ?? [];
    return [...new Set(grants.map(({ holder }) => holder.startTs))];
  }

  /** Returns the first of the keys that lies in a range lock of a transaction other than `ownTs`. */
  firstBlockedWrite(keys: readonly Key[], ownTs: Ts): Conflict | undefined {
    if (this.#grants.size === 0) return undefined;
    for (const key of keys) {
      const holderTs = this.blockerOfWrite(key, ownTs);
      if (holderTs !== undefined) return { key, holderTs };
    }
    return undefined;
  }

  /** Returns whether the transaction has a range lock on the key. */
  covers(key: Key, startTs: Ts): boolean {
    return this.#grants.at(key)?.some(({ holder }) => holder.startTs === startTs) === true;
  }

  /** Returns the start of the first range that the transaction does not hold in its mode. Those without one are skipped. */
  firstLost(locks: readonly Pick<RangeRead, 'range' | 'mode'>[], startTs: Ts): Key | undefined {
    const holder = this.holder(startTs);
    return locks.find(({ range, mode }) => mode !== undefined && !this.#holds(holder, range, mode))?.range.start;
  }

  #holds(holder: RangeLockHolder | undefined, range: KeyRange, mode: RangeLockMode): boolean {
    let covered = range.start;
    this.#grants.find(range, ({ start, end, value }) => {
      if (start > covered || !value.some((grant) => grant.holder === holder && includesMode(grant.mode, mode)))
        return true;
      covered = end;
      return false;
    });
    return covered >= endOf(range);
  }

  /** Returns the first of the keys for which the transaction has no write intent. */
  firstLostIntent(keys: readonly Key[], startTs: Ts): Key | undefined {
    const intents = this.holder(startTs)?.intents;
    if (intents === undefined || keys.length <= MAX_SEARCHED_INTENTS) return keys.find((key) => !intents?.has(key));
    const held = new Set(intents.keys());
    return keys.find((key) => !held.has(key));
  }

  /** Returns the first conflict of a lock with the range locks and write intents of other transactions. */
  firstConflict({ range, mode }: RangeLock, ownTs: Ts): Conflict | undefined {
    let first = mode === 'gap' ? undefined : this.#firstConflictingGrant(range, mode, ownTs);
    for (const { startTs, intents } of this.#holders.values()) {
      const key = startTs === ownTs ? undefined : intents.first(range.start, first?.key ?? endOf(range));
      if (key !== undefined) first = { key, holderTs: startTs };
    }
    return first;
  }

  #firstConflictingGrant(range: KeyRange, mode: RangeLockMode, ownTs: Ts): Conflict | undefined {
    const conflicts = (grant: Grant): boolean =>
      isOtherTransaction(grant.holder, ownTs) && areInConflict(grant.mode, mode);
    const segment = this.#grants.find(range, ({ value }) => value.some(conflicts));
    const grant = segment?.value.find(conflicts);
    if (segment === undefined || grant === undefined) return undefined;
    return { key: segment.start > range.start ? segment.start : range.start, holderTs: grant.holder.startTs };
  }

  /** Adds the part of another table's holder that lies in `range`, after a split or a merge. */
  inheritLocks(from: RangeLockHolder, range: KeyRange): RangeLockHolder | undefined {
    const locks = from.locks.map(({ range: own, mode }) => ({ range: clipRange(own, range), mode }));
    const inside = locks.filter((lock) => lock.range.start < endOf(lock.range));
    const intents = from.intents.keys().filter((key) => rangeContains(range, key));
    if (inside.length + intents.length === 0) return undefined;
    const holder = this.getOrCreateHolder(from.startTs);
    holder.quietChecks = from.quietChecks;
    holder.isPrepared ||= from.isPrepared;
    for (const lock of inside) this.grant(holder, lock);
    for (const key of intents) holder.intents.add(key);
    return holder;
  }
}

function isOtherTransaction(holder: RangeLockHolder, ownTs: Ts): boolean {
  return holder.startTs !== ownTs && !holder.isReleased;
}

function isSameGrant(a: Grant, b: Grant | undefined): boolean {
  return a.holder === b?.holder && a.mode === b.mode;
}

function areSameGrants(a: readonly Grant[], b: readonly Grant[]): boolean {
  return a.length === b.length && a.every((grant, i) => isSameGrant(grant, b[i]));
}
