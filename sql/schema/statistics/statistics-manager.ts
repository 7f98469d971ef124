/**
 * Maintains the statistics of all tables. Writes update the row counts, and statistics are collected again in the
 * background once a tenth of a table's rows have changed. Both are stored in the KV store, so they survive a restart
 * and other gateways see them. A single server without writes does no work here.
 */

import {
  defined,
  type Env,
  type LruCache,
  memoryShares,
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
import { decodeRecord, encodeRecord } from '../../metadata/json-records.ts';
import { tableRowCountKey, tableRowCountsRange, tableStatisticsKey } from '../../metadata/meta-keys.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { pagesOf } from '../../metadata/range-scans.ts';
import type { Catalog, SchemaListener } from '../catalog/catalog.ts';
import { allTables } from '../catalog/catalog-snapshot.ts';
import { AnalyzeJobs } from './analyze-jobs.ts';
import { BulkLoadDetector } from './bulk-loads.ts';
import { collectTableStatistics } from './collect-table.ts';
import { newStatisticsCache } from './collected-cache.ts';
import { estimatesFrom } from './collected-estimates.ts';
import { type CollectedTable, decodeTableStatistics, encodeTableStatistics, keyTypeOf } from './collected-table.ts';
import { RowCountPoller } from './count-poller.ts';
import { DefaultEstimates } from './default-estimates.ts';
import { type Freshness, freshnessOf } from './freshness.ts';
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
/** A small table is collected within one time slice, so a series of them would never yield otherwise. */
const PAUSE_BETWEEN_TABLES_MS = 10;
const ANALYZE_LEASE_SECONDS = 300;
/** Sample sizes. Background collections use the smaller one, because a larger sample would slow down writers. */
const ANALYZE_SAMPLE_ROWS = 30_000;
export const AUTO_ANALYZE_SAMPLE_ROWS = 10_000;

export interface StatisticsManagerOptions {
  readonly env: Env;
  readonly catalog: Catalog;
  /** Passes the count of newly stored statistics to `adopt` on the other threads of this server. */
  readonly announce?: ((count: TableRowCount) => Promise<unknown>) | undefined;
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
  /** The connection that runs ANALYZE TABLE. */
  readonly connectionId?: number;
  checkInterrupted(): void;
  readonly histograms?: ReadonlyMap<number, number> | undefined;
}

export class StatisticsManager {
  readonly jobs: AnalyzeJobs;
  readonly #options: StatisticsManagerOptions;
  readonly #cache: LruCache<number, CollectedTable>;
  /** The stored counts, by table id. */
  readonly #rowCounts = new Map<number, TableRowCount>();
  /** By identity. */
  readonly #lastCollections = new Map<number, LastAnalyzeResult>();
  /** The work time of each table's last collection. */
  readonly #analyzeDurationsMs = new Map<number, number>();
  /** Tables that may need new statistics. */
  readonly #analyzeCandidates = new Set<number>();
  /** Tables whose count is stored in the next round even if no row changes. */
  readonly #unstoredTables = new Set<number>();
  /** Ids that have a stored count, but no table in the schema. */
  readonly #missingTables = new Set<number>();
  readonly #bulkLoads: BulkLoadDetector;
  /** Undefined on a single server. */
  #poller: RowCountPoller | undefined;
  #timer: TimerHandle | undefined;
  #nextRefreshAtMs = Number.POSITIVE_INFINITY;
  #isRunning = false;
  /** True if something has changed since the current round began. */
  #isRunRequested = false;
  #isClosed = false;
  /** Undefined until `start`. */
  #isAutoAnalyzeEnabled: (() => boolean) | undefined;
  /** During a poll, the tables whose statistics were collected after its snapshot. */
  #recountedTables: Set<number> | undefined;
  /** Changes whenever cached plans may have become outdated. */
  #epoch = 0;
  #pendingWork: Promise<void> = Promise.resolve();

  private constructor(options: StatisticsManagerOptions) {
    this.#options = options;
    this.jobs = new AnalyzeJobs(options.env.clock);
    this.#cache = newStatisticsCache(memoryShares(options.env.host).statisticsBytes);
    this.#bulkLoads = new BulkLoadDetector(options.env, options.catalog);
    this.#poller = options.catalog.isShared ? new RowCountPoller() : undefined;
  }

  /** Reads the row counts. Tables without one are counted soon after `start`. */
  static async open(options: StatisticsManagerOptions): Promise<StatisticsManager> {
    const manager = new StatisticsManager(options);
    const { statistics } = options.catalog;
    await manager.reload();
    statistics.onChange = () => manager.#scheduleRefresh(FIRST_REFRESH_DELAY_MS);
    options.catalog.listeners.add(manager.#onSchemaChange);
    return manager;
  }

  readonly #onSchemaChange: SchemaListener = ({ removed, added }) => {
    for (const { id } of removed.map(({ info }) => info)) {
      if (this.#tableOf(id) !== undefined) continue;
      if (this.#rowCounts.has(id)) this.#missingTables.add(id);
      this.#forgetTable(id);
    }
    for (const { info } of added) this.#checkCountIsStored(info);
    if (this.#missingTables.size + this.#unstoredTables.size > 0) this.#scheduleRefresh(REFRESH_INTERVAL_MS);
  };

  /** A table that got a new key range keeps its statistics, and one that was filled before it was published has rows. */
  #checkCountIsStored(table: TableInfo): void {
    const hasFigures =
      this.#lastCollections.has(stableTableId(table)) || this.#options.catalog.statistics.changes(table.id) > 0;
    if (hasFigures && !this.#rowCounts.has(table.id)) this.#unstoredTables.add(table.id);
  }

  /** Returns undefined for an id that EXCHANGE PARTITION has passed to a partition. */
  #tableOf(id: number): TableInfo | undefined {
    const table = this.#options.catalog.snapshot().tableById(id);
    return table?.id === id ? table : undefined;
  }

  #noteStoredCount(count: TableRowCount): void {
    this.#rowCounts.set(count.table, count);
    this.#unstoredTables.delete(count.table);
    if (this.#tableOf(count.table) !== undefined) return;
    this.#missingTables.add(count.table);
    this.#scheduleRefresh(REFRESH_INTERVAL_MS);
  }

  #forgetTable(id: number): void {
    this.#options.catalog.statistics.forget(id);
    this.#unstoredTables.delete(id);
    this.#analyzeCandidates.delete(id);
    this.#analyzeDurationsMs.delete(id);
    this.#bulkLoads.forget(id);
  }

  /** Starts the background rounds. `isAutomatic` returns innodb_stats_auto_recalc. */
  start(isAutomatic: () => boolean): void {
    this.#isAutoAnalyzeEnabled = isAutomatic;
    this.#scheduleFirstRefresh();
  }

  /** Is called when other threads begin to write the tables of this server. */
  beginSharing(): void {
    this.#poller = new RowCountPoller();
    this.#options.catalog.statistics.knowsAll = false;
    this.#scheduleRefresh(0);
  }

  /** Reloads the counts, for tables that were not written through this server. */
  async reload(): Promise<void> {
    const { catalog } = this.#options;
    const { statistics, isShared } = catalog;
    await this.#readRowCounts((value) => this.#loadRowCount(value));
    statistics.knowsAll = !isShared;
    for (const table of storedTables(catalog)) {
      const count = this.#rowCounts.get(table.id);
      if (count?.rows === undefined) statistics.load(table.id, undefined, 0);
      this.#checkCountIsStored(table);
      const isDoubtful = count?.rows === undefined || (count.open === true && !isShared);
      if (isDoubtful || isOutdated(count.rows ?? 0, count.changed)) this.#analyzeCandidates.add(table.id);
    }
    this.#epoch++;
    this.#scheduleFirstRefresh();
  }

  #scheduleFirstRefresh(): void {
    if (this.#analyzeCandidates.size > 0) this.#scheduleRefresh(FIRST_REFRESH_DELAY_MS);
    else if (this.#options.catalog.isShared || this.#missingTables.size > 0) this.#scheduleRefresh(REFRESH_INTERVAL_MS);
  }

  /* ------------------------------------------------------------------ estimates */

  get epoch(): number {
    return this.#epoch + this.#options.catalog.statistics.sizeEpoch;
  }

  stateOf(table: TableInfo): TableState {
    this.#poller?.noteUse(table.id);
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
    return estimatesFrom(table, collected, rows ?? collected.rows, known);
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
        this.#epoch++;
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
    this.#poller?.noteUse(table.id);
    this.#lookForNewIndexes(table);
    const last = this.#lastCollections.get(stableTableId(table));
    const rows = this.#options.catalog.statistics.rows(table.id) ?? last?.summary?.rows ?? 0;
    return summarize(table, rows, last?.summary, last?.collected ?? 0);
  }

  /** Returns a function that describes a table. On a gateway, the stored counts are read first. */
  async freshness(): Promise<(table: TableInfo) => Freshness> {
    const { statistics: counters, isShared } = this.#options.catalog;
    const stored = isShared ? new Map<number, TableRowCount>() : this.#rowCounts;
    if (isShared) {
      await this.#readRowCounts((value) => {
        const count = validateCount(decodeRecord(value)).value;
        stored.set(count.table, count);
      });
    }
    return (table) =>
      freshnessOf(
        table.id,
        { counters, isShared },
        stored.get(table.id),
        this.#lastCollections.get(stableTableId(table)),
      );
  }

  /* ------------------------------------------------------------------ collections */

  /** Runs ANALYZE TABLE. For UPDATE HISTOGRAM, `histograms` has the bucket counts by column id. */
  analyze(
    table: TableInfo,
    checkInterrupted: () => void,
    histograms?: ReadonlyMap<number, number>,
    connectionId = 0,
  ): Promise<void> {
    return this.#collectStatistics(table, {
      connectionId,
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

  #collectStatistics(table: TableInfo, rules: AnalyzeOptions): Promise<void> {
    const { catalog } = this.#options;
    const request = {
      identity: stableTableId(table),
      connectionId: rules.connectionId,
      estimatedRows: catalog.statistics.rows(table.id),
    };
    return this.jobs.run(request, (countRows) => this.#sampleAndSave(table, rules, countRows));
  }

  async #sampleAndSave(table: TableInfo, rules: AnalyzeOptions, countRows: (rows: number) => void): Promise<void> {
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
        countRows,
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
    this.#recountedTables?.add(table.id);
    this.#noteStoredCount(count);
    this.#lastCollections.set(identity, count);
    this.#cache.set(identity, collected);
    this.#epoch++;
    await this.#options.announce?.(count);
  }

  /** Switches to statistics that another thread has just stored. */
  adopt(count: TableRowCount): void {
    this.#recountedTables?.add(count.table);
    this.#noteStoredCount(count);
    this.#options.catalog.statistics.forget(count.table);
    this.#options.catalog.statistics.load(count.table, count.rows, count.changed);
    this.#lastCollections.set(count.identity, count);
    this.#cache.delete(count.identity);
    this.#epoch++;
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
    const { isShared } = this.#options.catalog;
    await this.#pollRowCounts();
    const hadChanges = await this.#writeRowCounts(true);
    await this.#forgetDroppedTables();
    await this.#refreshStale();
    if (hadChanges || isShared || this.#analyzeCandidates.size > 0)
      this.#scheduleRefresh(this.#options.env.timers.coalesce?.(REFRESH_INTERVAL_MS) ?? REFRESH_INTERVAL_MS);
  }

  async #readRowCounts(take: (stored: Uint8Array) => void): Promise<void> {
    const { storage } = this.#options.catalog;
    const scanner = storage.snapshot(await storage.currentTs()).scan(tableRowCountsRange, {});
    for await (const page of pagesOf(scanner)) for (const { value } of page) take(value);
  }

  async #pollRowCounts(): Promise<void> {
    if (this.#poller === undefined) return;
    const { storage } = this.#options.catalog;
    this.#recountedTables = new Set();
    try {
      for await (const page of this.#poller.poll(storage.snapshot(await storage.currentTs())))
        for (const value of page) this.#loadRowCount(value);
    } finally {
      this.#recountedTables = undefined;
    }
    // The cached plans that are in use check their tables again, which also marks those for the next poll.
    this.#epoch++;
  }

  #loadRowCount(stored: Uint8Array): void {
    const { value: count, wasRepaired } = validateCount(decodeRecord(stored));
    if (this.#recountedTables?.has(count.table) === true) return;
    if (wasRepaired) this.#analyzeCandidates.add(count.table);
    this.#noteStoredCount(count);
    this.#options.catalog.statistics.load(count.table, count.rows, count.changed);
    this.#noteCollection(count);
  }

  /** Switches to the statistics that a stored count refers to, if they are newer. */
  #noteCollection(count: TableRowCount): void {
    if (count.collected <= (this.#lastCollections.get(count.identity)?.collected ?? 0)) return;
    this.#lastCollections.set(count.identity, count);
    this.#cache.delete(count.identity);
  }

  /** Stores the changed counts and returns true if there were any. `isOpen` means that more changes may follow. */
  async #writeRowCounts(isOpen: boolean): Promise<boolean> {
    const { catalog } = this.#options;
    const { isShared } = catalog;
    const changes = new Map(catalog.statistics.takeChanges());
    const same = { rows: 0, changed: 0 };
    if (!isOpen) for (const [id, { open }] of this.#rowCounts) if (open === true) this.#unstoredTables.add(id);
    for (const id of this.#unstoredTables) if (!changes.has(id)) changes.set(id, same);
    if (changes.size === 0) return false;
    const written = await inTransaction(catalog.storage, async (transaction) => {
      const counts: TableRowCount[] = [];
      for (const [id, { rows, changed }] of changes) {
        const table = this.#tableOf(id);
        if (table === undefined) continue;
        const value = isShared ? await transaction.get(tableRowCountKey(id)) : undefined;
        const before = value === undefined ? this.#rowCounts.get(id) : validateCount(decodeRecord(value)).value;
        if (isShared && before !== undefined) this.#noteCollection(before);
        const last = this.#lastCollections.get(stableTableId(table));
        const count: TableRowCount = {
          table: id,
          identity: stableTableId(table),
          rows: isShared && before?.rows !== undefined ? before.rows + rows : catalog.statistics.rows(id),
          changed: isShared ? (before?.changed ?? 0) + changed : catalog.statistics.changes(id),
          collected: last?.collected ?? 0,
          updated: changed === 0 ? before?.updated : Math.floor(this.#options.env.clock.nowMs() / 1000),
          summary: last?.summary,
          claimed: before?.claimed,
          open: isOpen,
        };
        transaction.put(tableRowCountKey(id), encodeRecord(count));
        counts.push(count);
      }
      return counts;
    });
    this.#epoch++;
    for (const count of written) {
      this.#noteStoredCount(count);
      if (isOutdated(count.rows ?? 0, count.changed)) this.#analyzeCandidates.add(count.table);
    }
    return written.length > 0;
  }

  /** Deletes the counts and statistics of dropped tables. */
  async #forgetDroppedTables(): Promise<void> {
    if (this.#missingTables.size === 0) return;
    const { catalog } = this.#options;
    const ids = [...this.#missingTables];
    // A count may belong to a table that another gateway has just created.
    const schema = await catalog.reload();
    const gone = ids.filter((id) => this.#tableOf(id) === undefined).flatMap((id) => this.#rowCounts.get(id) ?? []);
    const identities = gone.map(({ identity }) => identity).filter((id) => schema.tableByIdentity(id) === undefined);
    // The count of a replaced table is the only link to its statistics until its successor has one.
    const replaced = gone.filter(({ identity }) => this.#unstoredTables.has(schema.tableByIdentity(identity)?.id ?? 0));
    const kept = new Set(replaced.map(({ table }) => table));
    const deleted = gone.map(({ table }) => table).filter((id) => !kept.has(id));
    await inTransaction(catalog.storage, (transaction) => {
      for (const id of deleted) transaction.delete(tableRowCountKey(id));
      for (const identity of identities) transaction.delete(tableStatisticsKey(identity));
    });
    for (const id of ids) if (!kept.has(id)) this.#missingTables.delete(id);
    for (const id of deleted) {
      this.#rowCounts.delete(id);
      // FLASHBACK may have brought the table back meanwhile.
      if (this.#tableOf(id) === undefined) this.#forgetTable(id);
      else this.#scheduleAnalyze(id);
    }
    for (const identity of identities) {
      this.#lastCollections.delete(identity);
      this.#cache.delete(identity);
    }
  }

  /** Stops after one interval, so that a long list of tables does not keep the row counts from being stored. */
  async #refreshStale(): Promise<void> {
    const { clock } = this.#options.env;
    const mustStop = (): boolean => this.#isClosed || this.#isAutoAnalyzeEnabled?.() !== true;
    if (mustStop()) return;
    const due = [...this.#analyzeCandidates].filter((id) => !this.#isRecentlyCollected(id));
    const observations = await this.#bulkLoads.observe(due, mustStop);
    const deadlineMs = clock.monotonicMs() + REFRESH_INTERVAL_MS;
    for (const observation of observations) {
      if (mustStop()) return;
      const { tableId } = observation;
      const table = this.#tableOf(tableId);
      const nowSeconds = clock.nowMs() / 1000;
      if (
        table !== undefined &&
        (this.#isRecentlyCollected(tableId) || this.#bulkLoads.isLoading(observation, nowSeconds))
      )
        continue;
      this.#analyzeCandidates.delete(tableId);
      if (table === undefined || !(await this.#acquireAnalyzeLease(table, nowSeconds))) continue;
      await this.#collectStatistics(table, {
        priority: 'background',
        wantedRows: AUTO_ANALYZE_SAMPLE_ROWS,
        checkInterrupted: () => this.#checkOpen(),
      });
      if (clock.monotonicMs() >= deadlineMs) return;
      await pause(this.#options.env.timers, PAUSE_BETWEEN_TABLES_MS);
    }
  }

  #isRecentlyCollected(tableId: number): boolean {
    const cooldownSeconds = ((this.#analyzeDurationsMs.get(tableId) ?? 0) * ANALYZE_COOLDOWN_FACTOR) / 1000;
    const ageSeconds = this.#options.env.clock.nowMs() / 1000 - (this.#rowCounts.get(tableId)?.collected ?? 0);
    return ageSeconds < Math.max(MIN_REANALYZE_SECONDS, cooldownSeconds);
  }

  /** Claims the collection, so that only one gateway runs it. */
  async #acquireAnalyzeLease(table: TableInfo, nowSeconds: number): Promise<boolean> {
    const { catalog } = this.#options;
    if (!catalog.isShared) return true;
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
    this.#options.catalog.listeners.delete(this.#onSchemaChange);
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
