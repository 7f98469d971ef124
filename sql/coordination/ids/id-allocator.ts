/**
 * The AUTO_INCREMENT values and hidden row ids of tables. Statements and DDL read and change counters only through this
 * class, which selects each counter's sequencer by the table's AUTO_ID_CACHE. The README of this folder has the design.
 */

import { assert, chain, type Key, type ValueOrPromise } from '../../../base/index.ts';
import { generatesIds, type TableInfo } from '../../../engine/index.ts';
import { MAX_COUNTER_VALUE } from '../../../pd/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import type { Counter, CounterService } from './counters.ts';
import { fullIdSeries } from './id-series.ts';
import type { PeerIdRanges } from './peer-ranges.ts';
import { columnLayout, largestCounter } from './sharded-ids.ts';
import { type AutoIncrementIdSource, StatementIds } from './statement-ids.ts';
import { type CountedTable, type CounterValues, counterKeys } from './stored-counter.ts';

/** The table option that selects ids in insert order if it is 1, and a range for each gateway otherwise. */
export const AUTO_ID_CACHE = 'auto_id_cache';

type TableCounters = Readonly<Record<keyof CounterValues, Counter>>;

/** The schema change in which DDL sets counters. */
interface CounterChange {
  readonly snapshot: { tableById(id: number): TableInfo | undefined };
  readonly transaction: Transaction;
  /** Receives the keys to `forget` after the commit. */
  readonly changedCounters: Set<Key>;
}

interface CounterSharing {
  /** The sequencer of an ordered counter is on another server or thread. */
  readonly isRemote?: boolean;
  /** Present if each gateway has its own range of the other counters. */
  readonly peers?: PeerIdRanges;
}

export class IdAllocator {
  readonly #counters: CounterService;
  readonly #isRemote: boolean;
  readonly #peers: PeerIdRanges | undefined;
  readonly #tables = new WeakMap<TableInfo, TableCounters>();
  /** The ids of the tables that have no writers on any gateway, because DDL of this server holds them. */
  readonly #drainedTableIds: number[] = [];

  constructor(counters: CounterService, { isRemote = false, peers }: CounterSharing = {}) {
    this.#counters = counters;
    this.#isRemote = isRemote;
    this.#peers = peers;
  }

  /** Returns whether all gateways get the table's ids from one sequencer. A single server is in order anyway. */
  isOrdered(table: TableInfo): boolean {
    return this.#countersOf(table).autoIncrement.isOrdered;
  }

  #countersOf(table: TableInfo): TableCounters {
    let counters = this.#tables.get(table);
    if (counters !== undefined) return counters;
    const keys = counterKeys(table);
    const column = table.columns.find(generatesIds);
    const layout = column && columnLayout(column);
    const max = layout ? largestCounter(layout) : column ? fullIdSeries(column.type).max : MAX_COUNTER_VALUE;
    const cacheSize = table.options[AUTO_ID_CACHE];
    const isWanted = cacheSize === undefined ? layout === undefined : cacheSize === '1';
    counters = {
      autoIncrement: {
        key: keys.autoIncrement,
        max,
        isOrdered: this.#isRemote && (isWanted || this.#peers === undefined),
        isVisible: true,
      },
      rowId: { key: keys.rowId, max: MAX_COUNTER_VALUE, isOrdered: false, isVisible: false },
    };
    this.#tables.set(table, counters);
    return counters;
  }

  /* ---------------------------------------------------------------- statements */

  /** Returns the source of one statement's ids. `rowCount` is the number of rows that it lists, or 0. */
  sourceFor(table: TableInfo, rowCount: number): AutoIncrementIdSource {
    return this.#sourceOf(this.#countersOf(table).autoIncrement, rowCount);
  }

  #sourceOf(counter: Counter, rowCount: number): AutoIncrementIdSource {
    return new StatementIds(this.#counters, counter, rowCount, counter.isOrdered ? undefined : this.#peers);
  }

  /** Returns a new hidden row id, synchronously while this server's range lasts. */
  nextRowId(table: TableInfo, writer?: Transaction): ValueOrPromise<bigint> {
    return this.#counters.nextRowId(this.#countersOf(table).rowId, writer);
  }

  /** Advances a counter past an id that was stored by other means than INSERT. */
  advancePast(table: TableInfo, used: bigint, which: keyof CounterValues = 'autoIncrement'): ValueOrPromise<void> {
    return used > 0n ? this.#sourceOf(this.#countersOf(table)[which], 1).rebase(used) : undefined;
  }

  /** Must be called before a row is deleted, with its AUTO_INCREMENT value or the largest of several. */
  recordDeletedId(table: TableInfo, id: bigint): ValueOrPromise<void> {
    return this.#counters.recordDeletedId(this.#countersOf(table).autoIncrement.key, id);
  }

  /** Returns the next AUTO_INCREMENT value as SHOW CREATE TABLE shows it. It is above the ids of all gateways. */
  peek(table: TableInfo): ValueOrPromise<bigint> {
    return chain(this.#counters.position(this.#countersOf(table).autoIncrement.key), (position) => position + 1n);
  }

  /* ---------------------------------------------------------------- DDL */

  /**
   * Runs `change`, during which the caller keeps `tableIds` without writers on all gateways. `tables` are those of them
   * that exist. A dropped table gave its ids back when it was dropped, and may be restored while `change` runs.
   */
  async whileDrained<T>(
    tableIds: readonly number[],
    tables: readonly TableInfo[],
    change: () => Promise<T>,
  ): Promise<T> {
    for (const table of tables) if (table.columns.some(generatesIds)) await this.release(table);
    const drained = this.#drainedTableIds;
    drained.push(...tableIds);
    try {
      return await change();
    } finally {
      for (const id of tableIds) drained.splice(drained.indexOf(id), 1);
    }
  }

  /** Takes the unused AUTO_INCREMENT values back from the counter's owner. */
  release(table: TableInfo): Promise<void> {
    return this.#counters.release(this.#countersOf(table).autoIncrement.key);
  }

  /** Returns the last ids of a table whose writers are drained, so that another table can continue after them. */
  async finalValues(table: TableInfo): Promise<CounterValues> {
    this.#assertDrained(table);
    const { autoIncrement, rowId } = this.#countersOf(table);
    return {
      autoIncrement: await this.#counters.position(autoIncrement.key),
      rowId: await this.#counters.position(rowId.key),
    };
  }

  /** Sets counters as a part of a schema change. The table must be new in it, or its writers must be drained. */
  async set(schema: CounterChange, table: TableInfo, values: Partial<CounterValues>): Promise<void> {
    if (schema.snapshot.tableById(table.id)?.id === table.id) this.#assertDrained(table);
    const keys = counterKeys(table);
    for (const which of ['autoIncrement', 'rowId'] as const) {
      const value = values[which];
      if (value === undefined) continue;
      await this.#counters.overwrite(schema.transaction, keys[which], value);
      schema.changedCounters.add(keys[which]);
    }
  }

  #assertDrained(table: TableInfo): void {
    assert(
      this.#drainedTableIds.includes(table.id) || isTemporaryTable(table),
      'DDL takes over the id counters of a table only while it has no writers',
    );
  }

  /** Forgets this server's ranges of a table whose counters have been changed or deleted. */
  forgetTable(table: CountedTable): void {
    this.forget(Object.values(counterKeys(table)));
  }

  forget(counters: Iterable<Key>): void {
    for (const key of counters) this.#counters.forget(key);
  }

  /** Reports that crash recovery has left marks behind. */
  expectLeftoverMarks(): void {
    this.#counters.expectLeftoverMarks();
  }

  /** Returns the unused ids to the store. */
  close(): Promise<void> {
    return this.#counters.close();
  }
}
