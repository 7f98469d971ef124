/**
 * Keeps the index reads of a REPEATABLE READ transaction consistent with its own writes.
 *
 * A write changes the latest version of a row, and buffers only the index entries that differ from that version. The
 * transaction's snapshot may have an older version of the row, or none. An index read, which merges the snapshot with
 * the write buffer, could then show entries of the old row and miss entries of the new one.
 *
 * So before an index of a written table is read, this reader compares the newly written rows with the snapshot and
 * computes the entries to add or hide. These corrections override the snapshot, are overridden by the write buffer, and
 * are never committed.
 *
 * The key of a unique entry has no handle. If another transaction has freed a unique value since the snapshot, and this
 * one writes it, the write hides the entry of a row that the snapshot still has. Scans return such a hidden entry under
 * the next possible key. The index is listed in `duplicates`, so that plans scan it and do not rely on its uniqueness.
 */

import {
  chain,
  type IndexId,
  type Key,
  type KeyRange,
  type KvPair,
  nextKey,
  type TableId,
  type ValueOrPromise,
} from '../../../base/index.ts';
import {
  type IndexInfo,
  indexIdOfKey,
  indexRange,
  isClusteredKey,
  isGlobalIndex,
  isIndexKey,
  recordRange,
  tableIdOfKey,
} from '../../../engine/index.ts';
import {
  type Checkpoint,
  type DagSelect,
  type DagStream,
  endOf,
  type KeyTree,
  newKeyTree,
  overlayScanner,
  type Reader,
  type Scanner,
  type ScanOptions,
  type Transaction,
} from '../../../tikv-lite/index.ts';
import type { IndexedTable } from '../../statement/statement-context.ts';

/** With more written keys than this, they are taken from the transaction's buffer instead of being listed twice. */
const MAX_TRACKED_WRITTEN_KEYS = 4096;
const ROWS_PER_READ = 512;

/** A table or one partition. The partitions of a table with a global index share one. */
interface TrackedTable {
  readonly table: IndexedTable;
  /** The key ranges that have written rows. */
  readonly ids: TableId[];
  readonly uniqueIndexes: ReadonlyMap<IndexId, IndexInfo>;
  /** The keys of written records and of deleted unique entries that have not been compared yet. */
  unchecked: Set<Key> | 'all';
  /** The comparison that is under way. */
  checking: Promise<void> | undefined;
}

/** null hides the snapshot's entry. */
interface IndexEntryRepair {
  readonly value: Uint8Array | null;
}

/** A unique entry of the snapshot whose key the transaction has written for another row. */
interface HiddenEntry {
  readonly value: Uint8Array;
  readonly recordKey: Key;
}

export interface IndexRepairOptions {
  /** Both are replaced when the session gets its first temporary table. */
  readonly transaction: () => Transaction;
  /** The snapshot with the transaction's writes on top. */
  readonly view: () => Reader;
  /** The snapshot alone. */
  readonly snapshot: Reader;
  /** Lets other sessions run between two batches of rows. */
  readonly yieldPoint: () => Promise<void>;
}

export class IndexRepairReader implements Reader {
  /** The unique indexes in which a write has hidden an entry of the snapshot, by table id. */
  readonly duplicates = new Map<number, Set<IndexId>>();
  readonly #options: IndexRepairOptions;
  readonly #tables = new Map<TableId, TrackedTable>();
  #repairs = newKeyTree<IndexEntryRepair>();
  #hiddenEntries = newKeyTree<HiddenEntry>();
  #duplicateIndexCount = 0;
  /** Where the transaction's writes stood at the last comparison. */
  #checkedSavepoint: Checkpoint | undefined;

  constructor(parts: IndexRepairOptions) {
    this.#options = parts;
  }

  /** `key` is that of a written record, or of a deleted index entry of a record that was noted before. */
  noteWrite(table: IndexedTable, key: Key): void {
    const id = tableIdOfKey(key) as TableId;
    let written = this.#tables.get(id);
    if (written === undefined) {
      const owner = table.table.indexes.some(isGlobalIndex) ? table.table.id : id;
      written = this.#tables.get(owner) ?? newTrackedTable(table);
      written.ids.push(id);
      this.#tables.set(id, written).set(owner, written);
    }
    if (written.unchecked === 'all' || (isIndexKey(key) && !written.uniqueIndexes.has(indexIdOfKey(key)))) return;
    if (written.unchecked.add(key).size > MAX_TRACKED_WRITTEN_KEYS) written.unchecked = 'all';
  }

  /** Brings `duplicates` up to date for the tables, and returns whether it has grown. */
  findDuplicates(tableIds: ReadonlySet<number>): ValueOrPromise<boolean> {
    const known = this.#duplicateIndexCount;
    for (const written of this.#tables.values()) {
      if (written.uniqueIndexes.size === 0 || !tableIds.has(written.table.table.id)) continue;
      const checked = this.#ensureRepairs(written);
      if (checked !== undefined)
        return checked.then(() => this.findDuplicates(tableIds)).then(() => this.#duplicateIndexCount > known);
    }
    return false;
  }

  /** The transaction went back to `checkpoint`. Repairs for writes that were undone must go. */
  rolledBackTo(checkpoint: Checkpoint): void {
    if (this.#checkedSavepoint === undefined || checkpoint >= this.#checkedSavepoint) return;
    this.#checkedSavepoint = undefined;
    this.#repairs = newKeyTree();
    this.#hiddenEntries = newKeyTree();
    for (const written of this.#tables.values()) written.unchecked = 'all';
  }

  get(key: Key): ValueOrPromise<Uint8Array | undefined> {
    if (!isIndexKey(key)) return this.#options.view().get(key);
    return chain(this.#ensureRepairsFor(key), () => {
      const repair = this.#repairOf(key);
      return repair === undefined ? this.#options.view().get(key) : (repair.value ?? undefined);
    });
  }

  batchGet(keys: readonly Key[], maxBytes?: number): ValueOrPromise<Map<Key, Uint8Array>> {
    const entries = keys.filter(isIndexKey);
    return entries.length === 0 ? this.#options.view().batchGet(keys, maxBytes) : this.#batchGet(keys, entries);
  }

  async #batchGet(keys: readonly Key[], entries: readonly Key[]): Promise<Map<Key, Uint8Array>> {
    for (const key of entries) await this.#ensureRepairsFor(key);
    const found = await this.#options.view().batchGet(keys);
    for (const key of entries) {
      const repair = this.#repairOf(key);
      if (repair?.value === null) found.delete(key);
      else if (repair !== undefined) found.set(key, repair.value);
    }
    return found;
  }

  scan(range: KeyRange, options: ScanOptions): Scanner {
    const scanner = this.#options.view().scan(range, options);
    if (!isIndexKey(range.start)) return scanner;
    let repaired: Scanner | undefined;
    const open = (): Scanner => {
      const reverse = options.reverse === true;
      const { transaction } = this.#options;
      const repairs = entriesIn(this.#repairs, range, reverse, (key) => transaction().buffered(key) === undefined);
      // Once the transaction has written the row, the snapshot's version of it is no longer visible.
      const isVisible = (_key: Key, { recordKey }: HiddenEntry): boolean =>
        transaction().buffered(recordKey) === undefined;
      const hidden = entriesIn(this.#hiddenEntries, range, reverse, isVisible);
      repaired = overlayScanner(overlayScanner(scanner, repairs, reverse), hidden, reverse);
      return repaired;
    };
    return {
      next: (maxPairs): ValueOrPromise<readonly KvPair[]> =>
        repaired?.next(maxPairs) ?? chain(this.#ensureRepairsFor(range.start), () => open().next(maxPairs)),
      close: () => scanner.close(),
    };
  }

  /** A store cannot compute over the indexes of a written table, since it does not know the repairs. */
  select(request: DagSelect): DagStream | undefined {
    const isWritten = ({ start }: KeyRange): boolean =>
      isIndexKey(start) && this.#writtenTableOfKey(start) !== undefined;
    return request.ranges.some(isWritten) ? undefined : this.#options.view().select?.(request);
  }

  #writtenTableOfKey(key: Key): TrackedTable | undefined {
    return this.#tables.get(tableIdOfKey(key) as TableId);
  }

  #repairOf(key: Key): IndexEntryRepair | undefined {
    const repair = this.#repairs.get(key);
    return repair !== undefined && this.#options.transaction().buffered(key) === undefined ? repair : undefined;
  }

  /** Brings the repairs up to date for the table that has the index entry `key`. */
  #ensureRepairsFor(key: Key): Promise<void> | undefined {
    const written = this.#writtenTableOfKey(key);
    return written && this.#ensureRepairs(written);
  }

  #ensureRepairs(written: TrackedTable): Promise<void> | undefined {
    const { unchecked, checking } = written;
    if (checking !== undefined) return checking.then(() => this.#ensureRepairs(written));
    if (unchecked !== 'all' && unchecked.size === 0) return undefined;
    written.unchecked = new Set();
    this.#checkedSavepoint = this.#options.transaction().checkpoint();
    const keys = unchecked === 'all' ? this.#writtenKeys(written) : unchecked;
    written.checking = this.#compareAllWithSnapshot(written, keys)
      .catch((error: unknown) => {
        written.unchecked = 'all';
        throw error;
      })
      .finally(() => {
        written.checking = undefined;
      });
    return written.checking;
  }

  /** Yields what `noteWrite` lists. */
  *#writtenKeys({ table, ids, uniqueIndexes }: TrackedTable): Generator<Key> {
    const transaction = this.#options.transaction();
    for (const id of ids) for (const [key] of transaction.writes?.(recordRange(id)) ?? []) yield key;
    for (const index of uniqueIndexes.values()) {
      for (const id of isGlobalIndex(index) ? [table.table.id] : ids)
        for (const [key] of transaction.writes?.(indexRange(id, index.id)) ?? [])
          if (transaction.buffered(key) === null) yield key;
    }
  }

  async #compareAllWithSnapshot(written: TrackedTable, keys: Iterable<Key>): Promise<void> {
    let batch: Key[] = [];
    for (const key of keys) {
      if (batch.push(key) < ROWS_PER_READ) continue;
      await this.#compareWithSnapshot(written, batch);
      await this.#options.yieldPoint();
      batch = [];
    }
    await this.#compareWithSnapshot(written, batch);
  }

  async #compareWithSnapshot(written: TrackedTable, keys: readonly Key[]): Promise<void> {
    const transaction = this.#options.transaction();
    const { table, uniqueIndexes } = written;
    const old = await this.#options.snapshot.batchGet(keys);
    const newUniqueKeys: Key[] = [];
    for (const key of keys) {
      const [oldValue, newValue] = [old.get(key), transaction.buffered(key)];
      if (newValue === undefined) continue;
      if (isIndexKey(key)) {
        if (oldValue !== undefined) this.#keepHiddenEntry(written, key, oldValue);
        continue;
      }
      const oldEntries = oldValue && table.entriesOfRecord(key, oldValue);
      const newEntries = newValue && table.entriesOfRecord(key, newValue);
      for (const entry of oldEntries?.keys() ?? []) {
        // Another row that was written may have taken the key of a unique index.
        if (newEntries?.has(entry) !== true && !this.#repairs.has(entry)) this.#repairIndexEntry(entry, null);
      }
      for (const [entry, value] of newEntries ?? []) {
        const before = oldEntries?.get(entry);
        if (before === undefined || Buffer.compare(before, value) !== 0) this.#repairIndexEntry(entry, value);
        if (before === undefined && uniqueIndexes.has(indexIdOfKey(entry))) newUniqueKeys.push(entry);
      }
    }
    if (newUniqueKeys.length === 0) return;
    for (const [key, value] of await this.#options.snapshot.batchGet(newUniqueKeys))
      this.#keepHiddenEntry(written, key, value);
  }

  #repairIndexEntry(entry: Key, value: Uint8Array | null): void {
    if (this.#options.transaction().buffered(entry) === undefined) this.#repairs.set(entry, { value });
  }

  /** Keeps the snapshot's entry under a unique key that the transaction has written, unless it has written that row too. */
  #keepHiddenEntry({ table, uniqueIndexes }: TrackedTable, key: Key, value: Uint8Array): void {
    const index = uniqueIndexes.get(indexIdOfKey(key)) as IndexInfo;
    const recordKey = table.recordKeyOfEntry(index, key, value);
    if (this.#options.transaction().buffered(recordKey) !== undefined) return;
    this.#hiddenEntries.set(nextKey(key), { value: Buffer.from(value), recordKey });
    const indexes = this.duplicates.get(table.table.id) ?? new Set();
    if (!indexes.has(index.id)) this.#duplicateIndexCount++;
    this.duplicates.set(table.table.id, indexes.add(index.id));
  }
}

function newTrackedTable(table: IndexedTable): TrackedTable {
  const unique = table.table.indexes.filter(
    (index) => index.unique && index.state === 'public' && !isClusteredKey(index),
  );
  const uniqueIndexes = new Map(unique.map((index) => [index.id, index]));
  return { table, ids: [], uniqueIndexes, unchecked: new Set(), checking: undefined };
}

/** Yields the entries of `tree` that are in the range now, and that pass the test when they are reached. */
function* entriesIn<T>(
  tree: KeyTree<T>,
  range: KeyRange,
  reverse: boolean,
  test: (key: Key, entry: T) => boolean,
): Generator<readonly [Key, T]> {
  if (tree.size === 0) return;
  const copy = tree.clone();
  const end = endOf(range);
  for (const pair of reverse ? copy.entriesReversed(end, undefined, true) : copy.entries(range.start)) {
    if (pair[0] < range.start || pair[0] >= end) return;
    if (test(pair[0], pair[1])) yield pair;
  }
}
