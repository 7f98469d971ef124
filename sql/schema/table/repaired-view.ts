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
 */

import { chain, type Key, type KeyRange, type KvPair, type TableId, type ValueOrPromise } from '../../../base/index.ts';
import { isGlobalIndex, isIndexKey, recordRange, tableIdOfKey } from '../../../engine/index.ts';
import {
  type Checkpoint,
  type DagSelect,
  type DagStream,
  endOf,
  newKeyTree,
  overlayScanner,
  type Reader,
  type Scanner,
  type ScanOptions,
  type Transaction,
} from '../../../tikv-lite/index.ts';
import type { IndexedTable } from '../../statement/statement-context.ts';

/** With more written rows than this, their keys are taken from the transaction's buffer instead of being listed twice. */
const MAX_TRACKED_WRITTEN_ROWS = 4096;
const ROWS_PER_READ = 512;

/** A table or one partition. The partitions of a table with a global index share one. */
interface TrackedTable {
  readonly table: IndexedTable;
  /** The key ranges that have written rows. */
  readonly ids: TableId[];
  /** The record keys that have not been compared yet. */
  unchecked: Set<Key> | 'all';
  /** The comparison that is under way. */
  checking: Promise<void> | undefined;
}

/** null hides the snapshot's entry. */
interface IndexEntryRepair {
  readonly value: Uint8Array | null;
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
  readonly #options: IndexRepairOptions;
  readonly #tables = new Map<TableId, TrackedTable>();
  #repairs = newKeyTree<IndexEntryRepair>();
  /** Where the transaction's writes stood at the last comparison. */
  #checkedSavepoint: Checkpoint | undefined;

  constructor(parts: IndexRepairOptions) {
    this.#options = parts;
  }

  noteWrite(table: IndexedTable, recordKey: Key): void {
    const id = tableIdOfKey(recordKey) as TableId;
    let written = this.#tables.get(id);
    if (written === undefined) {
      const owner = table.table.indexes.some(isGlobalIndex) ? table.table.id : id;
      written = this.#tables.get(owner) ?? { table, ids: [], unchecked: new Set(), checking: undefined };
      written.ids.push(id);
      this.#tables.set(id, written).set(owner, written);
    }
    if (written.unchecked !== 'all' && written.unchecked.add(recordKey).size > MAX_TRACKED_WRITTEN_ROWS)
      written.unchecked = 'all';
  }

  /** The transaction went back to `checkpoint`. Repairs for writes that were undone must go. */
  rolledBackTo(checkpoint: Checkpoint): void {
    if (this.#checkedSavepoint === undefined || checkpoint >= this.#checkedSavepoint) return;
    this.#checkedSavepoint = undefined;
    this.#repairs = newKeyTree();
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
      repaired = overlayScanner(scanner, this.#repairsIn(range, reverse), reverse);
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

  *#repairsIn(range: KeyRange, reverse: boolean): Generator<readonly [Key, IndexEntryRepair]> {
    const repairs = this.#repairs.clone();
    const end = endOf(range);
    for (const pair of reverse ? repairs.entriesReversed(end, undefined, true) : repairs.entries(range.start)) {
      if (pair[0] < range.start || pair[0] >= end) return;
      if (this.#options.transaction().buffered(pair[0]) === undefined) yield pair;
    }
  }

  /** Brings the repairs up to date for the table that has the index entry `key`. */
  #ensureRepairsFor(key: Key): Promise<void> | undefined {
    const written = this.#writtenTableOfKey(key);
    if (written === undefined) return undefined;
    const { unchecked, checking } = written;
    if (checking !== undefined) return checking.then(() => this.#ensureRepairsFor(key));
    if (unchecked !== 'all' && unchecked.size === 0) return undefined;
    written.unchecked = new Set();
    this.#checkedSavepoint = this.#options.transaction().checkpoint();
    const keys = unchecked === 'all' ? this.#writtenRecords(written) : unchecked;
    written.checking = this.#compareAllRowVersions(written.table, keys)
      .catch((error: unknown) => {
        written.unchecked = 'all';
        throw error;
      })
      .finally(() => {
        written.checking = undefined;
      });
    return written.checking;
  }

  *#writtenRecords({ ids }: TrackedTable): Generator<Key> {
    for (const id of ids) for (const [key] of this.#options.transaction().writes?.(recordRange(id)) ?? []) yield key;
  }

  async #compareAllRowVersions(table: IndexedTable, keys: Iterable<Key>): Promise<void> {
    let batch: Key[] = [];
    for (const key of keys) {
      if (batch.push(key) < ROWS_PER_READ) continue;
      await this.#compareRowVersions(table, batch);
      await this.#options.yieldPoint();
      batch = [];
    }
    await this.#compareRowVersions(table, batch);
  }

  async #compareRowVersions(table: IndexedTable, keys: readonly Key[]): Promise<void> {
    const transaction = this.#options.transaction();
    const oldRows = await this.#options.snapshot.batchGet(keys);
    for (const key of keys) {
      const [oldRow, newRow] = [oldRows.get(key), transaction.buffered(key)];
      if (newRow === undefined) continue;
      const oldEntries = oldRow && table.entriesOfRecord(key, oldRow);
      const newEntries = newRow && table.entriesOfRecord(key, newRow);
      for (const entry of oldEntries?.keys() ?? []) {
        // Another row that was written may have taken the key of a unique index.
        if (newEntries?.has(entry) !== true && !this.#repairs.has(entry)) this.#repairIndexEntry(entry, null);
      }
      for (const [entry, value] of newEntries ?? []) {
        const oldValue = oldEntries?.get(entry);
        if (oldValue === undefined || Buffer.compare(oldValue, value) !== 0) this.#repairIndexEntry(entry, value);
      }
    }
  }

  #repairIndexEntry(entry: Key, value: Uint8Array | null): void {
    if (this.#options.transaction().buffered(entry) === undefined) this.#repairs.set(entry, { value });
  }
}
