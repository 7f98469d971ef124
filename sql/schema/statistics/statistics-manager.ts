/**
 * Maintains the statistics of all tables. Writes update the row counts, and statistics are collected again in the
 * background once a tenth of a table's rows have changed. Both are stored in the KV store, so they survive a restart
 * and other gateways see them. A single server without writes does no work here.
 */

import {
  defined,
  type Env,
  type Priority,
  pause,
  reportIfBug,
  Task,
  type TimerHandle,
  type Ts,
  type ValueOrPromise,
} from '../../../base/index.ts';
import {
  type Datum,
  type IndexInfo,
  isOrderedIndex,
  type SqlMode,
  stableTableId,
  type TableInfo,
} from '../../../engine/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { allTables } from '../catalog/catalog-snapshot.ts';
import { decodeRecord, encodeRecord } from '../catalog/json-records.ts';
import { tableRowCountKey, tableRowCountsRange, tableStatisticsKey } from '../catalog/meta-keys.ts';
import { inTransaction } from '../catalog/metadata-transaction.ts';
import { pagesOf } from '../catalog/range-scans.ts';
import { collectTableStatistics } from './collect-table.ts';
import { newStatisticsCache } from './collected-cache.ts';
import { CollectedEstimates } from './collected-estimates.ts';
import { type CollectedTable, decodeTableStatistics, encodeTableStatistics, keyTypeOf } from './collected-table.ts';
import { DefaultEstimates } from './default-estimates.ts';
import { StatementPlanValues, type TableState } from './plan-values.ts';
import type { TableRowCount } from './table-count.ts';
import { constantPlanValues, type PlanTimeValues, type TableEstimates } from './table-estimates.ts';
import { summarize, summaryOf, type TableSummary } from './table-summary.ts';
import { validateCount, validateTableStatistics } from './valid-statistics.ts';

/** The row count assumed for a table that was never counted. */
const DEFAULT_ROW_COUNT = 1_000;
/** The fraction of changed rows that triggers a new collection. */
const STALE_CHANGE_FRACTION = 0.1;
/** The delay of the first round after startup or after the first change. */
const FIRST_REFRESH_DELAY_MS = 3_000;
/** The interval between rounds while there are changes. */
const REFRESH_INTERVAL_MS = 10_000;
/** The minimum interval between two automatic collections of a table. */
const MIN_REANALYZE_SECONDS = 10;
/** The interval is also at least this multiple of the last collection's work time, however fast the table grows. */
const ANALYZE_COOLDOWN_FACTOR = 50;
/**
 * A table that changes by this fraction during a short observation is being loaded, so its statistics would soon be
 * stale.
 */
const BULK_LOAD_CHANGE_FRACTION = 0.01;
const BULK_LOAD_CHECKS = 10;
const BULK_LOAD_CHECK_MS = 50;
/** The longest time that a collection is postponed during a load. */
const MAX_BULK_LOAD_WAIT_SECONDS = 60;
/**
 * Rows are counted before they are committed, so a collection during a long transaction would erase them from the count.
 * If this fraction of the table has changed, it waits for the transactions that write the table, up to the given time.
 */
const UNCOMMITTED_ROWS_FRACTION = 0.5;
const MAX_UNCOMMITTED_WAIT_SECONDS = 3_600;
const ANALYZE_LEASE_SECONDS = 300;
/** Sample sizes. Background collections use the smaller one, because a larger sample would slow down writers. */
const ANALYZE_SAMPLE_ROWS = 30_000;
export const AUTO_ANALYZE_SAMPLE_ROWS = 10_000;

export interface StatisticsManagerOptions {
  readonly env: Env;
  readonly catalog: Catalog;
  /** True if other gateways also update the counts. */
  readonly isShared: boolean;
}

type LastAnalyzeResult = Pick<TableRowCount, 'collected' | 'summary'>;

interface PlanRequest {
  readonly parameterValues?: readonly Datum[] | undefined;
  readonly sqlMode: SqlMode;
  readonly fixedNowMicros?: number | undefined;
}

interface AnalyzeOptions {
  readonly priority: Priority;
  readonly wantedRows: number;
  checkInterrupted(): void;
  readonly histograms?: ReadonlyMap<number, number> | undefined;
}

export class StatisticsManager {
  readonly #options: StatisticsManagerOptions;
  readonly #cache = newStatisticsCache();
  /** The stored counts, by table id. */
  readonly #rowCounts = new Map<number, TableRowCount>();
  /** By identity. */
  readonly #lastCollections = new Map<number, LastAnalyzeResult>();
  /** The work time of each table's last collection. */
  readonly #analyzeDurationsMs = new Map<number, number>();
  /** Tables that may need new statistics. */
  readonly #analyzeCandidates = new Set<number>();
  /** When a table's collection was first postponed because of a load. */
  readonly #bulkLoadStartTimes = new Map<number, number>();
  #timer: TimerHandle | undefined;
  #nextRefreshAtMs = Number.POSITIVE_INFINITY;
  #isRunning = false;
  /** True if something has changed since the current round began. */
  #isRunRequested = false;
  #isClosed = false;
  /** Undefined until `start`. */
  #isAutoAnalyzeEnabled: (() => boolean) | undefined;
  /** Changes whenever cached plans may have become outdated. */
  epoch = 0;
  #pendingWork: Promise<void> = Promise.resolve();

  private constructor(options: StatisticsManagerOptions) {
    this.#options = options;
  }

  /** Reads the row counts. Tables without one are counted soon after `start`. */
  static async open(options: StatisticsManagerOptions): Promise<StatisticsManager> {
    const manager = new StatisticsManager(options);
    const { statistics } = options.catalog;
    await manager.reload();
    statistics.onChange = () => manager.#scheduleRefresh(FIRST_REFRESH_DELAY_MS);
    return manager;
  }

  /** Starts the background rounds. `isAutomatic` returns innodb_stats_auto_recalc. */
  start(isAutomatic: () => boolean): void {
    this.#isAutoAnalyzeEnabled = isAutomatic;
    this.#scheduleFirstRefresh();
  }

  /** Reloads the counts, for tables that were not written through this server. */
  async reload(): Promise<void> {
    const { catalog, isShared } = this.#options;
    const { statistics } = catalog;
    await this.#readRowCounts();
    statistics.knowsAll = !isShared;
    for (const table of storedTables(catalog)) {
      const count = this.#rowCounts.get(table.id);
      if (count?.rows === undefined) statistics.load(table.id, undefined, 0);
      const isDoubtful = count?.rows === undefined || (count.open === true && !isShared);
      if (isDoubtful || isOutdated(count.rows ?? 0, count.changed)) this.#analyzeCandidates.add(table.id);
    }
    this.epoch++;
    this.#scheduleFirstRefresh();
  }

  #scheduleFirstRefresh(): void {
    if (this.#analyzeCandidates.size > 0) this.#scheduleRefresh(FIRST_REFRESH_DELAY_MS);
    else if (this.#options.isShared) this.#scheduleRefresh(REFRESH_INTERVAL_MS);
  }

  /* ------------------------------------------------------------------ estimates */

  stateOf(table: TableInfo): TableState {
    const rows = this.#options.catalog.statistics.rows(table.id) ?? DEFAULT_ROW_COUNT;
    const identity = stableTableId(table);
    // Statistics that are still loading do not count, because the plan did not use them.
    return { rows, collection: this.#cache.entries.has(identity) ? this.#lastCollections.get(identity) : undefined };
  }

  /** Returns the values for planning one statement. */
  createPlanValues({ parameterValues, sqlMode, fixedNowMicros }: PlanRequest): StatementPlanValues {
    const nowMicros = fixedNowMicros ?? this.#options.env.clock.nowMicros();
    return new StatementPlanValues(this, { parameters: parameterValues, sqlMode, nowMicros });
  }

  /** Returns the estimates for a table. `known` provides the values of the statement's expressions. */
  estimatesOf(table: TableInfo, known: PlanTimeValues = constantPlanValues): TableEstimates {
    const rows = this.#options.catalog.statistics.rows(table.id);
    const collected = this.collectedStatistics(table);
    if (collected === undefined) return new DefaultEstimates(rows ?? DEFAULT_ROW_COUNT, known);
    return new CollectedEstimates(table, collected, rows ?? collected.rows, known);
  }

  /** Schedules a collection if an index is newer than the statistics. */
  #lookForNewIndexes(table: TableInfo): void {
    const indexes = this.#lastCollections.get(stableTableId(table))?.summary?.indexes;
    if (indexes === undefined || this.#analyzeCandidates.has(table.id)) return;
    const isNew = (index: IndexInfo): boolean => index.state === 'public' && indexes[index.id] === undefined;
    if (table.indexes.filter(isOrderedIndex).some(isNew)) this.#scheduleAnalyze(table.id);
  }

  /** Returns undefined if nothing was collected, or if the statistics are still loading from a remote store. */
  collectedStatistics(table: TableInfo): CollectedTable | undefined {
    const identity = stableTableId(table);
    this.#lookForNewIndexes(table);
    if (!this.#lastCollections.has(identity)) return undefined;
    const known = this.#cache.get(identity);
    if (known !== undefined) return known;
    let value: ValueOrPromise<Uint8Array | undefined>;
    try {
      value = this.#options.catalog.storage.getLatest(tableStatisticsKey(identity));
    } catch (error) {
      reportIfBug(error);
      return undefined;
    }
    if (value instanceof Promise) {
      value.then((late) => {
        this.#cacheStatistics(table, late);
        this.epoch++;
      }, reportIfBug);
      return undefined;
    }
    return this.#cacheStatistics(table, value);
  }

  #cacheStatistics(table: TableInfo, stored: Uint8Array | undefined): CollectedTable | undefined {
    const identity = stableTableId(table);
    const decoded = stored === undefined ? undefined : decodeTableStatistics(stored);
    if (decoded === undefined) {
      this.#lastCollections.delete(identity);
      return undefined;
    }
    const { value, wasRepaired } = validateTableStatistics(decoded);
    if (wasRepaired) this.#scheduleAnalyze(table.id);
    this.#cache.set(identity, value);
    return value;
  }

  #scheduleAnalyze(tableId: number): void {
    this.#analyzeCandidates.add(tableId);
    this.#scheduleRefresh(FIRST_REFRESH_DELAY_MS);
  }

  /** Returns the statistics that users see. */
  summary(table: TableInfo): TableSummary {
    this.#lookForNewIndexes(table);
    const last = this.#lastCollections.get(stableTableId(table));
    const rows = this.#options.catalog.statistics.rows(table.id) ?? last?.summary?.rows ?? 0;
    return summarize(table, rows, last?.summary, last?.collected ?? 0);
  }

  /* ------------------------------------------------------------------ collections */

  /** Runs ANALYZE TABLE. For UPDATE HISTOGRAM, `histograms` has the bucket counts by column id. */
  analyze(table: TableInfo, checkInterrupted: () => void, histograms?: ReadonlyMap<number, number>): Promise<void> {
    return this.#collectStatistics(table, {
      priority: 'normal',
      wantedRows: ANALYZE_SAMPLE_ROWS,
      checkInterrupted,
      histograms,
    });
  }

  /** Returns the ids of the columns that had a histogram. */
  async dropHistograms(table: TableInfo, columnIds: readonly number[]): Promise<ReadonlySet<number>> {
    const collected = await this.#loadStatistics(table);
    const there = await this.histograms(table);
    const dropped = new Set(columnIds.filter((id) => there.has(id)));
    if (collected === undefined || dropped.size === 0) return dropped;
    const columns = new Map(collected.columns);
    for (const id of dropped) {
      const { type, distribution } = defined(columns.get(id), 'it has a histogram');
      columns.set(id, { type, distribution });
    }
    await this.save(table, { ...collected, columns });
    return dropped;
  }

  /** Returns the histograms as JSON text, by column id. */
  async histograms(table: TableInfo): Promise<ReadonlyMap<number, string>> {
    const found = new Map<number, string>();
    if (this.#lastCollections.get(stableTableId(table))?.summary?.hasHistograms !== true) return found;
    const collected = await this.#loadStatistics(table);
    for (const { id, type } of table.columns) {
      const column = collected?.columns.get(id);
      if (column?.histogram !== undefined && column.type === keyTypeOf(type)) found.set(id, column.histogram);
    }
    return found;
  }

  async #loadStatistics(table: TableInfo): Promise<CollectedTable | undefined> {
    const known = this.collectedStatistics(table);
    const identity = stableTableId(table);
    if (known !== undefined || !this.#lastCollections.has(identity)) return known;
    return this.#cacheStatistics(table, await this.#options.catalog.storage.getLatest(tableStatisticsKey(identity)));
  }

  async #collectStatistics(table: TableInfo, rules: AnalyzeOptions): Promise<void> {
    const { priority, wantedRows, checkInterrupted, histograms } = rules;
    const { env, catalog } = this.#options;
    const { storage, statistics } = catalog;
    const counted = statistics.rows(table.id);
    const mark = statistics.mark(table.id);
    const snapshot = storage.snapshot(await storage.currentTs());
    const release = snapshot.hold();
    const task = new Task(env, { priority, checkKilled: checkInterrupted });
    try {
      const fresh = await collectTableStatistics(table, {
        reader: snapshot,
        random: env.random,
        nowMicros: env.clock.nowMicros(),
        wantedRows,
        expectedRows: counted,
        histograms,
        yieldPoint: task.yieldPoint(),
      });
      const counts = validateTableStatistics({ ...fresh, rows: bestRowCount(fresh, counted) }).value;
      const collected = withHistograms(counts, await this.#loadStatistics(table), table);
      statistics.recordRecount(table.id, collected.rows, mark);
      await this.save(table, collected);
      this.#analyzeDurationsMs.set(table.id, task.workMs);
    } finally {
      release();
    }
  }

  /** Stores a table's statistics and its row count. */
  async save(table: TableInfo, statistics: CollectedTable): Promise<void> {
    const { catalog } = this.#options;
    const collected = validateTableStatistics(statistics).value;
    const identity = stableTableId(table);
    const count: TableRowCount = {
      table: table.id,
      identity,
      rows: catalog.statistics.rows(table.id),
      changed: catalog.statistics.changes(table.id),
      collected: collected.atSeconds,
      summary: summaryOf(collected),
    };
    await inTransaction(catalog.storage, (transaction) => {
      transaction.put(tableStatisticsKey(identity), encodeTableStatistics(collected));
      transaction.put(tableRowCountKey(table.id), encodeRecord(count));
    });
    this.#rowCounts.set(table.id, count);
    this.#lastCollections.set(identity, count);
    this.#cache.set(identity, collected);
    this.epoch++;
  }

  /**
   * Gives a table that FLASHBACK has brought back the row count and the statistics that it had at `ts`, under `identity`.
   * If they cannot be read or stored, the next collection replaces them.
   */
  async recover(
    table: TableInfo,
    { ts, identity, rows }: { readonly ts: Ts; readonly identity: number; readonly rows?: number | undefined },
  ): Promise<void> {
    const { storage, statistics } = this.#options.catalog;
    statistics.forget(table.id);
    statistics.load(table.id, rows, 0);
    try {
      const stored = await storage.snapshot(ts).get(tableStatisticsKey(identity));
      const collected = stored && decodeTableStatistics(stored);
      if (collected !== undefined) return await this.save(table, collected);
    } catch (error) {
      if (!(error instanceof TransactionError)) throw error;
    }
    this.#scheduleAnalyze(table.id);
  }

  /* ------------------------------------------------------------------ rounds */

  /** Schedules the next round within `delayMs`. If a round is running, the next one is scheduled when it ends. */
  #scheduleRefresh(delayMs: number): void {
    if (this.#isRunning) {
      this.#isRunRequested = true;
      return;
    }
    const { clock, timers } = this.#options.env;
    const dueMs = clock.monotonicMs() + delayMs;
    if (this.#isClosed || this.#isAutoAnalyzeEnabled === undefined || dueMs >= this.#nextRefreshAtMs) return;
    this.#timer?.cancel();
    this.#nextRefreshAtMs = dueMs;
    this.#timer = timers.after(delayMs, () => {
      this.#nextRefreshAtMs = Number.POSITIVE_INFINITY;
      this.#pendingWork = this.#runRefreshCycle();
    });
  }

  /** After a failure, the next round retries. */
  async #runRefreshCycle(): Promise<void> {
    this.#isRunning = true;
    this.#isRunRequested = false;
    try {
      await this.#refreshOnce();
    } catch (error) {
      reportIfBug(error);
      this.#isRunRequested = true;
    }
    this.#isRunning = false;
    if (this.#isRunRequested) this.#scheduleRefresh(REFRESH_INTERVAL_MS);
  }

  async #refreshOnce(): Promise<void> {
    const { isShared } = this.#options;
    if (isShared) await this.#readRowCounts();
    const hadChanges = await this.#writeRowCounts(true);
    await this.#forgetDroppedTables();
    await this.#refreshStale();
    if (hadChanges || isShared || this.#analyzeCandidates.size > 0)
      this.#scheduleRefresh(this.#options.env.timers.coalesce?.(REFRESH_INTERVAL_MS) ?? REFRESH_INTERVAL_MS);
  }

  async #readRowCounts(): Promise<void> {
    const { storage, statistics } = this.#options.catalog;
    const scanner = storage.snapshot(await storage.currentTs()).scan(tableRowCountsRange, {});
    for await (const page of pagesOf(scanner)) {
      for (const { value } of page) {
        const { value: count, wasRepaired } = validateCount(decodeRecord(value));
        if (wasRepaired) this.#analyzeCandidates.add(count.table);
        this.#rowCounts.set(count.table, count);
        statistics.load(count.table, count.rows, count.changed);
        if (count.collected <= (this.#lastCollections.get(count.identity)?.collected ?? 0)) continue;
        this.#lastCollections.set(count.identity, count);
        this.#cache.delete(count.identity);
      }
    }
  }

  /** Stores the changed counts and returns true if there were any. `isOpen` means that more changes may follow. */
  async #writeRowCounts(isOpen: boolean): Promise<boolean> {
    const { catalog, isShared } = this.#options;
    const changes = new Map(catalog.statistics.takeChanges());
    const same = { rows: 0, changed: 0 };
    for (const [id, { open }] of this.#rowCounts)
      if (!isOpen && open === true && !changes.has(id)) changes.set(id, same);
    // A table that got a new key range keeps its statistics, so store a count under the new id.
    for (const { id, identity } of storedTables(catalog)) {
      if (identity !== undefined && this.#lastCollections.has(identity) && !this.#rowCounts.has(id) && !changes.has(id))
        changes.set(id, same);
    }
    if (changes.size === 0) return false;
    const written = await inTransaction(catalog.storage, async (transaction) => {
      const counts: TableRowCount[] = [];
      for (const [id, { rows, changed }] of changes) {
        const table = catalog.snapshot().tableById(id);
        if (table === undefined) continue;
        const value = isShared ? await transaction.get(tableRowCountKey(id)) : undefined;
        const before = value === undefined ? this.#rowCounts.get(id) : validateCount(decodeRecord(value)).value;
        const last = this.#lastCollections.get(stableTableId(table));
        const count: TableRowCount = {
          table: id,
          identity: stableTableId(table),
          rows: isShared && before?.rows !== undefined ? before.rows + rows : catalog.statistics.rows(id),
          changed: isShared ? (before?.changed ?? 0) + changed : catalog.statistics.changes(id),
          collected: last?.collected ?? 0,
          summary: last?.summary,
          claimed: before?.claimed,
          open: isOpen,
        };
        transaction.put(tableRowCountKey(id), encodeRecord(count));
        counts.push(count);
      }
      return counts;
    });
    this.epoch++;
    for (const count of written) {
      this.#rowCounts.set(count.table, count);
      if (isOutdated(count.rows ?? 0, count.changed)) this.#analyzeCandidates.add(count.table);
    }
    return written.length > 0;
  }

  /** Deletes the counts and statistics of dropped tables. */
  async #forgetDroppedTables(): Promise<void> {
    const { catalog, isShared } = this.#options;
    const tables = storedTables(catalog);
    const ids = new Set<number>(tables.map(({ id }) => id));
    const identities = new Set<number>(tables.map(stableTableId));
    // Ids are allocated in order, so an id above all known ones may belong to a table that this gateway has not seen yet.
    const isDropped = (id: number): boolean => !ids.has(id) && (!isShared || tables.some((table) => table.id > id));
    const gone = [...this.#rowCounts.values()].filter(({ table }) => isDropped(table));
    if (gone.length === 0) return;
    await inTransaction(catalog.storage, (transaction) => {
      for (const { table, identity } of gone) {
        transaction.delete(tableRowCountKey(table));
        if (!identities.has(identity)) transaction.delete(tableStatisticsKey(identity));
      }
    });
    for (const { table, identity } of gone) {
      this.#rowCounts.delete(table);
      catalog.statistics.forget(table);
      this.#analyzeCandidates.delete(table);
      this.#analyzeDurationsMs.delete(table);
      this.#bulkLoadStartTimes.delete(table);
      if (identities.has(identity)) continue;
      this.#lastCollections.delete(identity);
      this.#cache.delete(identity);
    }
  }

  async #refreshStale(): Promise<void> {
    const { env, catalog } = this.#options;
    for (const tableId of [...this.#analyzeCandidates]) {
      if (this.#isClosed || this.#isAutoAnalyzeEnabled?.() !== true) return;
      const table = catalog.snapshot().tableById(tableId);
      const nowSeconds = env.clock.nowMs() / 1000;
      const quietSeconds = Math.max(
        MIN_REANALYZE_SECONDS,
        ((this.#analyzeDurationsMs.get(tableId) ?? 0) * ANALYZE_COOLDOWN_FACTOR) / 1000,
      );
      const isFresh = nowSeconds - (this.#rowCounts.get(tableId)?.collected ?? 0) < quietSeconds;
      if (table !== undefined && isFresh) continue;
      if (table !== undefined && (await this.#isBulkLoading(tableId, nowSeconds))) continue;
      this.#analyzeCandidates.delete(tableId);
      if (table === undefined || !(await this.#acquireAnalyzeLease(table, nowSeconds))) continue;
      await this.#collectStatistics(table, {
        priority: 'background',
        wantedRows: AUTO_ANALYZE_SAMPLE_ROWS,
        checkInterrupted: () => this.#checkOpen(),
      });
    }
  }

  /** Returns true if the table is being loaded. A collection would then slow down the writers and be stale at once. */
  async #isBulkLoading(tableId: number, nowSeconds: number): Promise<boolean> {
    const { env, catalog } = this.#options;
    const since = this.#bulkLoadStartTimes.get(tableId) ?? nowSeconds;
    const before = catalog.statistics.changes(tableId);
    const writers = catalog.metadataLocks.writersOf(tableId);
    for (let step = 0; step < BULK_LOAD_CHECKS && !this.#isClosed; step++) await pause(env.timers, BULK_LOAD_CHECK_MS);
    const rows = catalog.statistics.rows(tableId) ?? 0;
    const changed = catalog.statistics.changes(tableId) - before;
    const isGrowing =
      changed > 0 && changed > rows * BULK_LOAD_CHANGE_FRACTION && nowSeconds - since < MAX_BULK_LOAD_WAIT_SECONDS;
    const isUncommitted =
      before > rows * UNCOMMITTED_ROWS_FRACTION &&
      nowSeconds - since < MAX_UNCOMMITTED_WAIT_SECONDS &&
      writers.some((writer) => catalog.metadataLocks.holdsSharedLock(writer, tableId));
    const isFilling = isGrowing || isUncommitted;
    if (isFilling) this.#bulkLoadStartTimes.set(tableId, since);
    else this.#bulkLoadStartTimes.delete(tableId);
    return isFilling;
  }

  /** Claims the collection, so that only one gateway runs it. */
  async #acquireAnalyzeLease(table: TableInfo, nowSeconds: number): Promise<boolean> {
    const { catalog, isShared } = this.#options;
    if (!isShared) return true;
    return inTransaction(catalog.storage, async (transaction) => {
      const value = await transaction.get(tableRowCountKey(table.id));
      const count: TableRowCount =
        value === undefined
          ? { table: table.id, identity: stableTableId(table), changed: 0, collected: 0 }
          : validateCount(decodeRecord(value)).value;
      const isMine = (count.claimed ?? 0) < nowSeconds && nowSeconds - count.collected >= MIN_REANALYZE_SECONDS;
      if (isMine)
        transaction.put(
          tableRowCountKey(table.id),
          encodeRecord<TableRowCount>({ ...count, claimed: nowSeconds + ANALYZE_LEASE_SECONDS }),
        );
      return isMine;
    });
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new Error('the server is closing');
  }

  /** Aborts a running collection and stores the counts. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#options.catalog.statistics.onChange = undefined;
    await this.#pendingWork;
    // If this fails, the tables are counted again after the next start.
    await this.#writeRowCounts(false).catch(reportIfBug);
  }
}

function isOutdated(rows: number, changed: number): boolean {
  return changed > 0 && changed > rows * STALE_CHANGE_FRACTION;
}

function storedTables(catalog: Catalog): readonly TableInfo[] {
  return allTables(catalog.snapshot().databases).filter(({ view }) => view === undefined);
}

/** Prefers the running count unless it is far from the sample's estimate, which is only accurate to a few percent. */
function bestRowCount({ rows, sampledRows }: CollectedTable, counted: number | undefined): number {
  const isWhole = sampledRows === rows;
  return isWhole || counted === undefined || Math.abs(counted - rows) > rows * STALE_CHANGE_FRACTION ? rows : counted;
}

/** Carries over the users' histograms for columns whose type has not changed. */
function withHistograms(fresh: CollectedTable, before: CollectedTable | undefined, table: TableInfo): CollectedTable {
  if (before === undefined) return fresh;
  const columns = new Map(fresh.columns);
  for (const { id } of table.columns) {
    const [column, old] = [columns.get(id), before.columns.get(id)];
    if (column === undefined || old?.histogram === undefined || old.type !== column.type) continue;
    columns.set(id, { histogram: old.histogram, ...column });
  }
  return { ...fresh, columns };
}
