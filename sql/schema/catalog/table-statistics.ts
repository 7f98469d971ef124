/**
 * Per-table row counts and modification counts since the last ANALYZE, maintained by writers. Rolled-back changes still
 * count as modifications, which only makes the next automatic ANALYZE run earlier. Tables are identified by their
 * physical table id. The catalog removes an entry together with its table.
 */

export interface TableChanges {
  /** The net change in the row count. */
  readonly rows: number;
  /** Rows that were inserted, updated or deleted. */
  readonly changed: number;
}

interface RowCounters {
  /** If false, the base count is unknown and `rows` is only a delta. */
  isKnown: boolean;
  rows: number;
  changed: number;
  /** The part of these counts that `takeChanges` has not returned yet. */
  newRows: number;
  newChanges: number;
}

/** Smaller tables are all in one size class, because their plans do not matter. */
const MIN_CLASSIFIED_ROWS = 64;

function sizeClassOf(rows: number): number {
  return Math.floor(Math.log2(Math.max(MIN_CLASSIFIED_ROWS, rows)));
}

export class TableStatistics {
  readonly #tables = new Map<number, RowCounters>();
  readonly #changedTableIds = new Set<number>();
  /** Called for the first change after `takeChanges`. */
  onChange: (() => void) | undefined;
  /** If true, a table without an entry is new and therefore started empty. */
  knowsAll = true;
  /** Changes when a table's row count passes a power of two, so that cached plans notice fast growth at once. */
  sizeEpoch = 0;

  /** Returns the row count, or undefined if it is unknown. */
  rows(tableId: number): number | undefined {
    const count = this.#tables.get(tableId);
    if (count === undefined) return this.knowsAll ? 0 : undefined;
    return count.isKnown ? Math.max(0, count.rows) : undefined;
  }

  /** Returns the number of rows modified since the last ANALYZE. */
  changes(tableId: number): number {
    return this.#tables.get(tableId)?.changed ?? 0;
  }

  /** Counts |difference| rows as changed. */
  add(tableId: number, difference: number): void {
    this.#addRowCounts(tableId, difference, Math.abs(difference));
  }

  recordUpdatedRows(tableId: number, rows: number): void {
    this.#addRowCounts(tableId, 0, rows);
  }

  /**
   * Sets a guess for a table that gained or lost an unknown number of rows. All its rows count as changed, which makes an
   * automatic ANALYZE due, also after a restart.
   */
  recordGuess(tableId: number, rows: number): void {
    this.#addRowCounts(tableId, rows - (this.rows(tableId) ?? rows), Math.max(rows, 1));
  }

  #addRowCounts(tableId: number, rows: number, changed: number): void {
    if (changed === 0) return;
    const count = this.#rowCountersOf(tableId);
    if (rows !== 0 && sizeClassOf(count.rows) !== sizeClassOf(count.rows + rows)) this.sizeEpoch++;
    count.rows += rows;
    count.changed += changed;
    count.newRows += rows;
    count.newChanges += changed;
    if (this.#changedTableIds.size === 0) this.onChange?.();
    this.#changedTableIds.add(tableId);
  }

  #rowCountersOf(tableId: number): RowCounters {
    let count = this.#tables.get(tableId);
    if (count === undefined) {
      count = { isKnown: this.knowsAll, rows: 0, changed: 0, newRows: 0, newChanges: 0 };
      this.#tables.set(tableId, count);
    }
    return count;
  }

  /** Loads a table's persisted counts, which exclude the local changes that `takeChanges` has yet to return. */
  load(tableId: number, rows: number | undefined, changed: number): void {
    const count = this.#rowCountersOf(tableId);
    count.isKnown = rows !== undefined;
    count.rows = (rows ?? 0) + count.newRows;
    count.changed = changed + count.newChanges;
  }

  /** Returns the current counts, to be passed to `recordRecount` after the table has been scanned. */
  mark(tableId: number): TableChanges {
    const { rows = 0, changed = 0 } = this.#tables.get(tableId) ?? {};
    return { rows, changed };
  }

  /** Records that the table had `rows` rows when `mark` was taken. Later changes are added on top. */
  recordRecount(tableId: number, rows: number, mark: TableChanges): void {
    const count = this.#rowCountersOf(tableId);
    count.isKnown = true;
    count.rows += rows - mark.rows;
    count.changed -= mark.changed;
    count.newRows = 0;
    count.newChanges = 0;
    this.#changedTableIds.delete(tableId);
  }

  /** Returns the changes that `takeChanges` has yet to return. */
  unstoredChanges(tableId: number): TableChanges {
    const { newRows = 0, newChanges = 0 } = this.#tables.get(tableId) ?? {};
    return { rows: newRows, changed: newChanges };
  }

  /** Returns the changes since the last call, by table id. */
  takeChanges(): ReadonlyMap<number, TableChanges> {
    const taken = new Map<number, TableChanges>();
    for (const tableId of this.#changedTableIds) {
      const count = this.#tables.get(tableId);
      if (count === undefined) continue;
      taken.set(tableId, { rows: count.newRows, changed: count.newChanges });
      count.newRows = 0;
      count.newChanges = 0;
    }
    this.#changedTableIds.clear();
    return taken;
  }

  /** Removes the entry of an id that is no longer a table's. */
  forget(tableId: number): void {
    this.#tables.delete(tableId);
    this.#changedTableIds.delete(tableId);
  }
}
