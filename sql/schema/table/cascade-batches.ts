/**
 * Batches the searches and locks of cascading deletes. For a batch of parent rows, it reads the children under each
 * foreign key together, level by level, and locks all of them without waiting. The caller then deletes the parents one by
 * one in MySQL's order, and takes their children from the batch.
 *
 * The batch stays valid meanwhile: its locks keep other transactions out, and the cascades of a deletion only remove rows
 * and set keys to NULL. It ends before the first parent whose deletion may fail, so that a statement holds no lock that it
 * would not have reached. If another transaction is in the way, the rows go one by one and wait as usual.
 */

import { type Key, type KvPair, nextKey, prefixRange, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import { enclosingIndexRange, isCascading } from '../../../engine/index.ts';
import { KeyQueue, type RangeLock, TransactionError } from '../../../tikv-lite/index.ts';
import { type ChildKey, MAX_CASCADE_DEPTH } from './foreign-keys.ts';
import { changedUniqueKeys, MIN_ROWS_AHEAD, UNBATCHED_ROWS_AFTER_FAILURE } from './lock-ahead.ts';
import type { RowChanger } from './row-changer.ts';
import { type RowSearchKey, rowSearchKey } from './row-search.ts';
import { isUsedUp, type ReadAllowance, readSortedRanges, type WantedRange } from './sorted-ranges.ts';
import { keyLocks } from './statement-locks.ts';
import type { StoredRow } from './stored-row.ts';
import { KEYS_PER_LOCK_REQUEST, type WriteSession } from './write-session.ts';

const MAX_BATCH_PARENTS = 256;
/** The limits on the descendants of a batch. One that exceeds them is repeated with a quarter of the parents. */
const MAX_BATCH_ROWS = 4096;
const MAX_BATCH_BYTES = 16 << 20;

/** A row that a batch has locked, with all rows that refer to it. */
export interface LockedFamily {
  readonly row: StoredRow;
  /** The position in the batch of the parent from which the row descends. */
  readonly origin: number;
  /** By the position of their foreign key in `ForeignKeys.children`. */
  children: (LockedFamily[] | undefined)[] | undefined;
}

export interface ParentDeletions {
  readonly count: number;
  /** The depth of the rows in their cascade, which is 0 for those that the statement names. */
  readonly depth: number;
  /** Returns the row as it is now, or undefined if it is not going to be deleted. */
  rowAt(at: number): StoredRow | undefined;
  remove(at: number, family: LockedFamily | undefined): ValueOrPromise<void>;
}

/** Deletes locked rows of a table that has children, in order. Nothing else may write between two of the rows. */
export async function deleteInBatches(
  session: WriteSession,
  changer: RowChanger,
  { count, depth, rowAt, remove }: ParentDeletions,
): Promise<void> {
  let size = MAX_BATCH_PARENTS;
  for (let at = 0; at < count;) {
    size = Math.min(size, count - at);
    const rows = Array.from({ length: size }, (_, i) => rowAt(at + i));
    const mayBatch = size >= MIN_ROWS_AHEAD && session.locks.hasSharedLocks;
    const families = mayBatch ? await new CascadeBatch(session, size).lock(changer, rows, depth) : [];
    if (families === 'too-large') {
      size >>= 2;
      continue;
    }
    const length = families.length > 0 ? families.length : Math.min(count - at, UNBATCHED_ROWS_AFTER_FAILURE);
    for (let i = 0; i < length; i++) await remove(at++, families[i]);
    size = Math.min(MAX_BATCH_PARENTS, Math.max(2 * families.length, UNBATCHED_ROWS_AFTER_FAILURE));
  }
}

/** The keys under which the children of equal parents lie. */
interface ChildRange extends WantedRange {
  /** In the order of their origins. There are several if the referenced key is not unique, or a row is reached twice. */
  readonly parents: LockedFamily[];
}

/** Rows of one table that are deleted, or whose columns at `nulled` become NULL. */
interface ChangedRows {
  readonly changer: RowChanger;
  readonly families: readonly LockedFamily[];
  readonly depth: number;
  readonly nulled?: readonly number[] | undefined;
}

class CascadeBatch {
  readonly #session: WriteSession;
  readonly #allowance: ReadAllowance = { pairs: MAX_BATCH_ROWS, bytes: MAX_BATCH_BYTES };
  /** The parents, followed by each group of their descendants. */
  readonly #changes: ChangedRows[] = [];
  /** The ranges of each search, in key order. */
  readonly #searches: (readonly ChildRange[])[] = [];
  /** The number of leading parents whose deletion cannot fail. */
  #safeParents: number;

  constructor(session: WriteSession, parents: number) {
    this.#session = session;
    this.#safeParents = parents;
  }

  /** Returns the families of the leading rows, or none if they could not be locked. */
  async lock(
    changer: RowChanger,
    rows: readonly (StoredRow | undefined)[],
    depth: number,
  ): Promise<readonly (LockedFamily | undefined)[] | 'too-large'> {
    const { locks } = this.#session;
    // A row that the transaction has locked before is not checked for changes, so the view must be newer than its lock.
    await locks.advanceToNow();
    const { ts } = locks.latest;
    const parents = rows.map((row, origin) => row && { row, origin, children: undefined });
    this.#changes.push({ changer, families: parents.filter((parent) => parent !== undefined), depth });
    // The list grows during the loop.
    for (const change of this.#changes) {
      if (change.nulled !== undefined) continue;
      for (const position of change.changer.foreignKeys.children.keys()) {
        await this.#findChildren(change, position);
        if (isUsedUp(this.#allowance)) return 'too-large';
      }
    }
    return this.#safeParents > 0 && (await this.#lockAll(ts)) ? parents.slice(0, this.#safeParents) : [];
  }

  async #findChildren({ changer, families, depth }: ChangedRows, position: number): Promise<void> {
    const session = this.#session;
    const key = changer.foreignKeys.children[position]!;
    const search = rowSearchKey(key.table, key.own);
    if (search === undefined) return;
    const ranges = this.#childRanges(families, key, search);
    await readSortedRanges(session.locks.latest.reader, ranges, this.#allowance, () => session.pause());
    this.#searches.push(ranges);
    const filled = ranges.filter(({ pairs }) => pairs !== undefined);
    if (filled.length === 0 || isUsedUp(this.#allowance)) return;
    const child = changer.childChanger(key);
    if (depth + 1 >= MAX_CASCADE_DEPTH || mayRefuse(key, child)) {
      for (const { parents } of filled) this.#safeParents = Math.min(this.#safeParents, parents[0]!.origin);
      return;
    }
    const pairs = filled.flatMap((range) => range.pairs ?? []);
    const rows = await this.#readRows(child, search, pairs);
    if (rows.length < pairs.length) {
      this.#safeParents = 0;
      return;
    }
    const found: LockedFamily[] = [];
    let next = 0;
    for (const range of filled) {
      const { origin } = range.parents[0]!;
      const children = range.pairs!.map(() => ({ row: rows[next++]!, origin, children: undefined }));
      for (const parent of range.parents) (parent.children ??= [])[position] = children;
      found.push(...children);
    }
    const nulled = key.foreignKey.onDelete === 'CASCADE' ? undefined : key.own;
    this.#changes.push({ changer: child, families: found, depth: depth + 1, nulled });
  }

  #childRanges(families: readonly LockedFamily[], { referenced }: ChildKey, search: RowSearchKey): ChildRange[] {
    const { zone } = this.#session;
    const all: ChildRange[] = [];
    let isSorted = true;
    for (const parent of families) {
      const wanted = referenced.map((offset) => parent.row.values[offset] ?? null);
      if (parent.origin >= this.#safeParents || wanted.includes(null)) continue;
      const start = search.keyOf(wanted, zone);
      const end = search.isWholeRecordKey ? nextKey(start) : prefixRange(start).end!;
      isSorted &&= all.length === 0 || all.at(-1)!.start < start;
      all.push({ start, end, pairs: undefined, adjoinsPrevious: false, parents: [parent] });
    }
    if (isSorted) return all;
    all.sort((a, b) =>
      a.start === b.start ? a.parents[0]!.origin - b.parents[0]!.origin : a.start < b.start ? -1 : 1,
    );
    const distinct: ChildRange[] = [];
    for (const range of all) {
      const last = distinct.at(-1);
      if (last?.start === range.start) last.parents.push(...range.parents);
      else distinct.push(range);
    }
    return distinct;
  }

  /** Returns the row of each pair. Some are missing if the allowance is used up. */
  async #readRows({ writer }: RowChanger, search: RowSearchKey, pairs: readonly KvPair[]): Promise<StoredRow[]> {
    const session = this.#session;
    const { codec } = writer;
    const decode = ({ key, value }: KvPair): StoredRow => writer.decode(session, codec.handleOf(key), value);
    if (search.readsRecords) return pairs.map(decode);
    const rows: StoredRow[] = [];
    const queue = new KeyQueue();
    for (let at = 0; at < pairs.length && !isUsedUp(this.#allowance); at += queue.readKeys) {
      queue.fill(pairs.slice(at, at + KEYS_PER_LOCK_REQUEST).map((pair) => codec.recordKey(search.handleOf(pair))));
      for (const record of await queue.read(session.locks.latest.reader)) {
        this.#allowance.bytes -= record.value.length;
        rows.push(decode(record));
      }
      await session.pause(true);
    }
    return rows;
  }

  /** Returns whether everything is locked, and unchanged since `readTs`. */
  async #lockAll(readTs: Ts): Promise<boolean> {
    const session = this.#session;
    const { locks, transaction } = session;
    const keys = this.#changes.map((change) => this.#keysToLock(change)).filter(({ length }) => length > 0);
    const searches = this.#searches.map((ranges) => mergedLocks(ranges, this.#safeParents));
    // Locks cannot be given back, and those of later parents must not be held while an earlier parent waits.
    for (const ranges of searches) if (!(await this.#areFree(ranges, readTs))) return false;
    for (const some of keys)
      if (
        !(await this.#areFree(
          keyLocks(some, () => 'exclusive'),
          readTs,
        ))
      )
        return false;
    for (const ranges of searches) {
      if (ranges.length > 0 && !(await locks.lockRangesAhead(ranges, readTs))) return false;
      await session.pause(true);
    }
    try {
      for (const some of keys)
        await transaction.lockKeys([...new Set(some)].sort(), { forUpdateTs: readTs, waitTimeoutMs: 0 });
      return true;
    } catch (error) {
      if (error instanceof TransactionError && ['lock-not-available', 'write-conflict'].includes(error.kind))
        return false;
      throw error;
    }
  }

  /** Returns whether no other transaction holds a conflicting lock. Usually none holds any lock nearby. */
  async #areFree(ranges: readonly RangeLock[], readTs: Ts): Promise<boolean> {
    const { locks } = this.#session;
    const [first, last] = [ranges[0]?.range, ranges.at(-1)?.range];
    if (first === undefined || last === undefined) return true;
    const around = { start: first.start, end: last.end };
    const isOneIndex = ranges.length > 1 && enclosingIndexRange(around) !== undefined;
    if (isOneIndex && (await locks.lockRangesAhead([{ range: around, mode: 'exclusive' }], readTs, true))) return true;
    return locks.lockRangesAhead(ranges, readTs, true);
  }

  /** Returns the records of descendants, and the unique keys that the rows give up. */
  #keysToLock(change: ChangedRows): Key[] {
    const session = this.#session;
    const { nulled } = change;
    const { writer } = change.changer;
    const keys: Key[] = [];
    for (const { row, origin } of change.families) {
      if (origin >= this.#safeParents) continue;
      if (change !== this.#changes[0]) keys.push(writer.codec.recordKey(row.handle));
      if (!writer.codec.hasUniqueIndex) continue;
      const after = nulled && row.values.map((value, offset) => (nulled.includes(offset) ? null : value));
      keys.push(...(after ? changedUniqueKeys(session, writer, row, after) : writer.uniqueKeysToLock(session, row)));
    }
    return keys.filter((key) => session.transaction.buffered(key) === undefined);
  }
}

/** Returns whether a child under this key may fail or delay the deletion, or change other keys than to NULL. */
function mayRefuse({ foreignKey, own }: ChildKey, { foreignKeys, rules }: RowChanger): boolean {
  if (!isCascading(foreignKey.onDelete) || foreignKey.isPending === true) return true;
  if (foreignKey.onDelete === 'CASCADE') return false;
  const generated = rules.generated.map(({ offset }) => offset);
  const changed = [...own, ...generated];
  return (
    foreignKeys.usesColumns(new Set(generated)) ||
    foreignKeys.children.some(({ referenced }) => referenced.some((offset) => changed.includes(offset)))
  );
}

/**
 * Returns the locks for the ranges of the leading `parents`. Ranges without a key between them share one lock. InnoDB
 * locks that space too, because its gap locks reach to the next record.
 */
function mergedLocks(ranges: readonly ChildRange[], parents: number): RangeLock[] {
  const locks: RangeLock[] = [];
  let open: RangeLock | undefined;
  for (const { start, end, pairs, adjoinsPrevious, parents: owners } of ranges) {
    if (owners[0]!.origin >= parents) {
      open = undefined;
      continue;
    }
    const before = adjoinsPrevious ? open : undefined;
    const mode = pairs === undefined ? (before?.mode ?? 'gap') : 'exclusive';
    open = { range: { start: before?.range.start ?? start, end }, mode };
    locks[before === undefined ? locks.length : locks.length - 1] = open;
  }
  return locks;
}
