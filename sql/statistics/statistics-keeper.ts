/**
 * Keeps what is known of the tables' data: row counts follow the writes, statistics are collected anew in the background
 * when a tenth of a table's rows changed. Both are in the KV, so that they outlive the process and other gateways see them.
 * A server that nobody writes to does nothing here.
 */

import {
  defined,
  type Env,
  type Priority,
  pause,
  Task,
  type TimerHandle,
  type ValueOrPromise,
} from '../../base/index.ts';
import { type Datum, identityOf, isOrderedIndex, type SqlMode, type TableInfo } from '../../engine/index.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { collectedKey, tableCountKey, tableCounts } from '../catalog/meta-keys.ts';
import { smallTransaction } from '../catalog/small-transaction.ts';
import { collectTable } from './collect-table.ts';
import { newCollectedCache } from './collected-cache.ts';
import { CollectedFigures } from './collected-figures.ts';
import { type CollectedTable, decodeCollected, encodeCollected, keyTypeOf } from './collected-table.ts';
import { GuessedFigures } from './guessed-figures.ts';
import { StatementValues, type TableState } from './plan-values.ts';
import { decodeCount, encodeCount, type TableCount } from './table-count.ts';
import { constantsOnly, type PlanValues, type TableFigures } from './table-figures.ts';
import { summarize, summaryOf, type TableSummary } from './table-summary.ts';
import { validateCollected, validateCount } from './valid-statistics.ts';

/** Of a table that nobody counted. */
const UNKNOWN_ROWS = 1_000;
/** Share of changed rows from which statistics are collected anew. */
const CHANGED_SHARE = 0.1;
/** After the start, and after the first change. */
const FIRST_ROUND_MS = 3_000;
/** While there are changes. */
const ROUND_MS = 10_000;
/** Between two collections of one table by itself. */
const RENEWAL_SECONDS = 10;
/** … and for each millisecond of work that the last one took: one in fifty at most, however fast a table grows. */
const RENEWAL_SHARE = 50;
/** A table that grows by this share while it is watched is being filled: what it holds now says little of what it will. */
const FILLING_SHARE = 0.01;
const LOOKS = 10;
const LOOK_MS = 50;
/** Statistics of such a table wait for so long at most. */
const FILLING_SECONDS = 60;
const CLAIM_SECONDS = 300;
/** Rows that a collection looks at: as many as for ANALYZE TABLE would cost writers more than better estimates are worth. */
const ANALYZED_ROWS = 30_000;
const WATCHED_ROWS = 10_000;
const PAGE = 256;

export interface KeeperOptions {
  readonly env: Env;
  readonly catalog: Catalog;
  /** Other gateways count, too. */
  readonly isShared: boolean;
  /** innodb_stats_auto_recalc. */
  isAutomatic(): boolean;
}

type LastCollection = Pick<TableCount, 'collected' | 'summary'>;

interface PlanRequest {
  readonly parameterValues?: readonly Datum[] | undefined;
  readonly sqlMode: SqlMode;
}

interface CollectingRules {
  readonly priority: Priority;
  readonly wantedRows: number;
  checkInterrupted(): void;
  readonly histograms?: ReadonlyMap<number, number> | undefined;
}

export class StatisticsKeeper {
  readonly #options: KeeperOptions;
  readonly #cache = newCollectedCache();
  /** As they are in the KV, by table id. */
  readonly #counts = new Map<number, TableCount>();
  /** By identity. */
  readonly #collected = new Map<number, LastCollection>();
  /** What the last collection of each table took. */
  readonly #workMs = new Map<number, number>();
  /** Tables that may need new statistics. */
  readonly #suspects = new Set<number>();
  /** Since when the statistics of a table wait for the end of its load. */
  readonly #fillingSince = new Map<number, number>();
  #timer: TimerHandle | undefined;
  #dueMs = Number.POSITIVE_INFINITY;
  #isAtWork = false;
  /** Something changed since the round under way began. */
  #isWanted = false;
  #isClosed = false;
  #epoch = 0;
  #work: Promise<void> = Promise.resolve();

  private constructor(options: KeeperOptions) {
    this.#options = options;
  }

  /** Reads the row counts. The tables of a store that has none are counted soon afterwards. */
  static async open(options: KeeperOptions): Promise<StatisticsKeeper> {
    const keeper = new StatisticsKeeper(options);
    const { statistics } = options.catalog;
    await keeper.reload();
    statistics.onChange = () => keeper.#plan(FIRST_ROUND_MS);
    return keeper;
  }

  /** Tables are there that nobody here has filled. */
  async reload(): Promise<void> {
    const { catalog, isShared } = this.#options;
    const { statistics } = catalog;
    await this.#readCounts();
    statistics.knowsAll = !isShared;
    for (const table of storedTables(catalog)) {
      const count = this.#counts.get(table.id);
      if (count?.rows === undefined) statistics.load(table.id, undefined, 0);
      const isDoubtful = count?.rows === undefined || (count.open === true && !isShared);
      if (isDoubtful || isOutdated(count.rows ?? 0, count.changed)) this.#suspects.add(table.id);
    }
    this.#epoch++;
    if (this.#suspects.size > 0) this.#plan(FIRST_ROUND_MS);
    else if (isShared) this.#plan(ROUND_MS);
  }

  /* ------------------------------------------------------------------ answers */

  /** Changes when tables may have become others to whoever made plans for them. */
  get epoch(): number {
    return this.#epoch;
  }

  stateOf(table: TableInfo): TableState {
    const rows = this.#options.catalog.statistics.rows(table.id) ?? UNKNOWN_ROWS;
    const identity = identityOf(table);
    // Those that are on their way yet do not speak for a plan.
    return { rows, collection: this.#cache.entries.has(identity) ? this.#collected.get(identity) : undefined };
  }

  /** For a plan that is about to be made. */
  valuesOf({ parameterValues, sqlMode }: PlanRequest): StatementValues {
    const nowMicros = this.#options.env.clock.nowMicros();
    return new StatementValues(this, { parameters: parameterValues, sqlMode, nowMicros });
  }

  /** `known` tells the values of a statement's expressions. */
  figures(table: TableInfo, known: PlanValues = constantsOnly): TableFigures {
    const rows = this.#options.catalog.statistics.rows(table.id);
    const collected = this.collected(table);
    if (collected === undefined) return new GuessedFigures(rows ?? UNKNOWN_ROWS, known);
    return new CollectedFigures(table, collected, rows ?? collected.rows, known);
  }

  /** An index that is younger than the statistics makes them be collected anew. */
  #lookForNewIndexes(table: TableInfo): void {
    const indexes = this.#collected.get(identityOf(table))?.summary?.indexes;
    if (indexes === undefined || this.#suspects.has(table.id)) return;
    for (const { id, state } of table.indexes.filter(isOrderedIndex)) {
      if (state !== 'public' || indexes[id] !== undefined) continue;
      this.#collectSoon(table.id);
      return;
    }
  }

  /** Undefined where nothing was collected, or it is on its way from another process. */
  collected(table: TableInfo): CollectedTable | undefined {
    const identity = identityOf(table);
    this.#lookForNewIndexes(table);
    if (!this.#collected.has(identity)) return undefined;
    const known = this.#cache.get(identity);
    if (known !== undefined) return known;
    let value: ValueOrPromise<Uint8Array | undefined>;
    try {
      value = this.#options.catalog.storage.getLatest(collectedKey(identity));
    } catch {
      return undefined;
    }
    if (value instanceof Promise) {
      value.then(
        (late) => {
          this.#keep(table, late);
          this.#epoch++;
        },
        () => undefined,
      );
      return undefined;
    }
    return this.#keep(table, value);
  }

  #keep(table: TableInfo, stored: Uint8Array | undefined): CollectedTable | undefined {
    const identity = identityOf(table);
    const decoded = stored === undefined ? undefined : decodeCollected(stored);
    if (decoded === undefined) {
      this.#collected.delete(identity);
      return undefined;
    }
    const { value, wasRepaired } = validateCollected(decoded);
    if (wasRepaired) this.#collectSoon(table.id);
    this.#cache.set(identity, value);
    return value;
  }

  #collectSoon(tableId: number): void {
    this.#suspects.add(tableId);
    this.#plan(FIRST_ROUND_MS);
  }

  /** What users are shown. */
  summary(table: TableInfo): TableSummary {
    this.#lookForNewIndexes(table);
    const last = this.#collected.get(identityOf(table));
    const rows = this.#options.catalog.statistics.rows(table.id) ?? last?.summary?.rows ?? 0;
    return summarize(table, rows, last?.summary, last?.collected ?? 0);
  }

  /* ------------------------------------------------------------------ collections */

  /** ANALYZE TABLE, with buckets by column id for UPDATE HISTOGRAM. */
  analyze(table: TableInfo, checkInterrupted: () => void, histograms?: ReadonlyMap<number, number>): Promise<void> {
    return this.#collect(table, { priority: 'normal', wantedRows: ANALYZED_ROWS, checkInterrupted, histograms });
  }

  /** Answers the ids of the columns that had one. */
  async dropHistograms(table: TableInfo, columnIds: readonly number[]): Promise<ReadonlySet<number>> {
    const collected = await this.#loaded(table);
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

  /** By column id, as JSON text. */
  async histograms(table: TableInfo): Promise<ReadonlyMap<number, string>> {
    const found = new Map<number, string>();
    if (this.#collected.get(identityOf(table))?.summary?.hasHistograms !== true) return found;
    const collected = await this.#loaded(table);
    for (const { id, type } of table.columns) {
      const column = collected?.columns.get(id);
      if (column?.histogram !== undefined && column.type === keyTypeOf(type)) found.set(id, column.histogram);
    }
    return found;
  }

  async #loaded(table: TableInfo): Promise<CollectedTable | undefined> {
    const known = this.collected(table);
    const identity = identityOf(table);
    if (known !== undefined || !this.#collected.has(identity)) return known;
    return this.#keep(table, await this.#options.catalog.storage.getLatest(collectedKey(identity)));
  }

  async #collect(table: TableInfo, rules: CollectingRules): Promise<void> {
    const { priority, wantedRows, checkInterrupted, histograms } = rules;
    const { env, catalog } = this.#options;
    const { storage, statistics } = catalog;
    const counted = statistics.rows(table.id);
    const mark = statistics.mark(table.id);
    const snapshot = storage.snapshot(await storage.currentTs());
    const release = snapshot.hold();
    const task = new Task(env, { priority, checkKilled: checkInterrupted });
    try {
      const fresh = await collectTable(table, {
        reader: snapshot,
        random: env.random,
        nowMicros: env.clock.nowMicros(),
        wantedRows,
        expectedRows: counted,
        histograms,
        yieldPoint: task.yieldPoint(),
      });
      const counts = validateCollected({ ...fresh, rows: trueRows(fresh, counted) }).value;
      const collected = withHistograms(counts, await this.#loaded(table), table);
      statistics.recounted(table.id, collected.rows, mark);
      await this.save(table, collected);
      this.#workMs.set(table.id, task.workMs);
    } finally {
      release();
    }
  }

  /** Puts what is known of a table into the KV, its count included. */
  async save(table: TableInfo, statistics: CollectedTable): Promise<void> {
    const { env, catalog } = this.#options;
    const collected = validateCollected(statistics).value;
    const identity = identityOf(table);
    const count: TableCount = {
      table: table.id,
      identity,
      rows: catalog.statistics.rows(table.id),
      changed: catalog.statistics.changes(table.id),
      collected: collected.atSeconds,
      summary: summaryOf(collected),
    };
    await smallTransaction(env, catalog.storage, (transaction) => {
      transaction.put(collectedKey(identity), encodeCollected(collected));
      transaction.put(tableCountKey(table.id), encodeCount(count));
    });
    this.#counts.set(table.id, count);
    this.#collected.set(identity, count);
    this.#cache.set(identity, collected);
    this.#epoch++;
  }

  /* ------------------------------------------------------------------ rounds */

  /** The next round begins that soon, or sooner; while one is under way, some time after its end. */
  #plan(delayMs: number): void {
    if (this.#isAtWork) {
      this.#isWanted = true;
      return;
    }
    const { clock, timers } = this.#options.env;
    const dueMs = clock.monotonicMs() + delayMs;
    if (this.#isClosed || dueMs >= this.#dueMs) return;
    this.#timer?.cancel();
    this.#dueMs = dueMs;
    this.#timer = timers.after(delayMs, () => {
      this.#dueMs = Number.POSITIVE_INFINITY;
      this.#work = this.#runRound();
    });
  }

  /** What fails here is tried again in the next round. */
  async #runRound(): Promise<void> {
    this.#isAtWork = true;
    this.#isWanted = false;
    try {
      await this.#round();
    } catch {
      this.#isWanted = true;
    }
    this.#isAtWork = false;
    if (this.#isWanted) this.#plan(ROUND_MS);
  }

  async #round(): Promise<void> {
    const { isShared } = this.#options;
    if (isShared) await this.#readCounts();
    const hadChanges = await this.#writeCounts(true);
    await this.#forgetDropped();
    await this.#renew();
    if (hadChanges || isShared || this.#suspects.size > 0) this.#plan(ROUND_MS);
  }

  async #readCounts(): Promise<void> {
    const { storage, statistics } = this.#options.catalog;
    const scanner = storage.snapshot(await storage.currentTs()).scan(tableCounts, {});
    try {
      for (;;) {
        const page = await scanner.next(PAGE);
        if (page.length === 0) return;
        for (const { value } of page) {
          const { value: count, wasRepaired } = validateCount(decodeCount(value));
          if (wasRepaired) this.#suspects.add(count.table);
          this.#counts.set(count.table, count);
          statistics.load(count.table, count.rows, count.changed);
          if (count.collected <= (this.#collected.get(count.identity)?.collected ?? 0)) continue;
          this.#collected.set(count.identity, count);
          this.#cache.delete(count.identity);
        }
      }
    } finally {
      scanner.close();
    }
  }

  /** `isOpen`: more changes may come. Answers whether there were any. */
  async #writeCounts(isOpen: boolean): Promise<boolean> {
    const { env, catalog, isShared } = this.#options;
    const changes = new Map(catalog.statistics.takeChanges());
    const same = { rows: 0, changed: 0 };
    for (const [id, { open }] of this.#counts) if (!isOpen && open === true && !changes.has(id)) changes.set(id, same);
    // What hangs on a table follows it to its new place.
    for (const { id, identity } of storedTables(catalog)) {
      if (identity !== undefined && this.#collected.has(identity) && !this.#counts.has(id) && !changes.has(id))
        changes.set(id, same);
    }
    if (changes.size === 0) return false;
    const written: TableCount[] = [];
    await smallTransaction(env, catalog.storage, async (transaction) => {
      written.length = 0;
      for (const [id, { rows, changed }] of changes) {
        const table = catalog.snapshot().tableById(id);
        if (table === undefined) continue;
        const value = isShared ? await transaction.get(tableCountKey(id)) : undefined;
        const before = value === undefined ? this.#counts.get(id) : validateCount(decodeCount(value)).value;
        const last = this.#collected.get(identityOf(table));
        const count: TableCount = {
          table: id,
          identity: identityOf(table),
          rows: isShared && before?.rows !== undefined ? before.rows + rows : catalog.statistics.rows(id),
          changed: isShared ? (before?.changed ?? 0) + changed : catalog.statistics.changes(id),
          collected: last?.collected ?? 0,
          summary: last?.summary,
          claimed: before?.claimed,
          open: isOpen,
        };
        transaction.put(tableCountKey(id), encodeCount(count));
        written.push(count);
      }
    });
    this.#epoch++;
    for (const count of written) {
      this.#counts.set(count.table, count);
      if (isOutdated(count.rows ?? 0, count.changed)) this.#suspects.add(count.table);
    }
    return written.length > 0;
  }

  /** What is kept of tables that are gone goes, too. */
  async #forgetDropped(): Promise<void> {
    const { env, catalog } = this.#options;
    const tables = new Set<number>();
    const identities = new Set<number>();
    for (const table of storedTables(catalog)) {
      tables.add(table.id);
      identities.add(identityOf(table));
    }
    const gone = [...this.#counts.values()].filter(({ table }) => !tables.has(table) && this.#wasThere(table));
    if (gone.length === 0) return;
    await smallTransaction(env, catalog.storage, (transaction) => {
      for (const { table, identity } of gone) {
        transaction.delete(tableCountKey(table));
        if (!identities.has(identity)) transaction.delete(collectedKey(identity));
      }
    });
    for (const { table, identity } of gone) {
      this.#counts.delete(table);
      catalog.statistics.forget(table);
      this.#suspects.delete(table);
      this.#workMs.delete(table);
      this.#fillingSince.delete(table);
      if (identities.has(identity)) continue;
      this.#collected.delete(identity);
      this.#cache.delete(identity);
    }
  }

  /** Ids are handed out in their order: one that is younger than the schema known here belongs to a table to come. */
  #wasThere(tableId: number): boolean {
    if (!this.#options.isShared) return true;
    for (const { id } of storedTables(this.#options.catalog)) if (id > tableId) return true;
    return false;
  }

  async #renew(): Promise<void> {
    const { env, catalog } = this.#options;
    for (const tableId of [...this.#suspects]) {
      if (this.#isClosed || !this.#options.isAutomatic()) return;
      const table = catalog.snapshot().tableById(tableId);
      const nowSeconds = env.clock.nowMs() / 1000;
      const quietSeconds = Math.max(RENEWAL_SECONDS, ((this.#workMs.get(tableId) ?? 0) * RENEWAL_SHARE) / 1000);
      const isFresh = nowSeconds - (this.#counts.get(tableId)?.collected ?? 0) < quietSeconds;
      if (table !== undefined && isFresh) continue;
      if (table !== undefined && (await this.#isFilling(tableId, nowSeconds))) continue;
      this.#suspects.delete(tableId);
      if (table === undefined || !(await this.#claim(table, nowSeconds))) continue;
      await this.#collect(table, {
        priority: 'background',
        wantedRows: WATCHED_ROWS,
        checkInterrupted: () => this.#checkOpen(),
      });
    }
  }

  /** Reading a table costs its writers more than statistics that are outdated at once are worth. */
  async #isFilling(tableId: number, nowSeconds: number): Promise<boolean> {
    const { env, catalog } = this.#options;
    const since = this.#fillingSince.get(tableId) ?? nowSeconds;
    const before = catalog.statistics.changes(tableId);
    const looks = nowSeconds - since < FILLING_SECONDS ? LOOKS : 0;
    for (let look = 0; look < looks && !this.#isClosed; look++) await pause(env.timers, LOOK_MS);
    const changed = catalog.statistics.changes(tableId) - before;
    const isFilling = changed > 0 && changed > (catalog.statistics.rows(tableId) ?? 0) * FILLING_SHARE;
    if (isFilling) this.#fillingSince.set(tableId, since);
    else this.#fillingSince.delete(tableId);
    return isFilling;
  }

  /** Among gateways one collects. */
  async #claim(table: TableInfo, nowSeconds: number): Promise<boolean> {
    const { env, catalog, isShared } = this.#options;
    if (!isShared) return true;
    let isMine = false;
    await smallTransaction(env, catalog.storage, async (transaction) => {
      const value = await transaction.get(tableCountKey(table.id));
      const count: TableCount =
        value === undefined
          ? { table: table.id, identity: identityOf(table), changed: 0, collected: 0 }
          : validateCount(decodeCount(value)).value;
      isMine = (count.claimed ?? 0) < nowSeconds && nowSeconds - count.collected >= RENEWAL_SECONDS;
      if (!isMine) return;
      transaction.put(tableCountKey(table.id), encodeCount({ ...count, claimed: nowSeconds + CLAIM_SECONDS }));
    });
    return isMine;
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new Error('the server is closing');
  }

  /** Writes the counts down; a collection under way is given up. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#options.catalog.statistics.onChange = undefined;
    await this.#work;
    // What is not written is counted anew after the next start.
    await this.#writeCounts(false).catch(() => undefined);
  }
}

function isOutdated(rows: number, changed: number): boolean {
  return changed > 0 && changed > rows * CHANGED_SHARE;
}

function* storedTables(catalog: Catalog): Generator<TableInfo> {
  for (const { tables } of catalog.snapshot().databases.values()) {
    for (const table of tables.values()) if (table.view === undefined) yield table;
  }
}

/** A sample knows the rows of a large table to a percent or two, whoever counted them as they came knows them better. */
function trueRows({ rows, sampledRows }: CollectedTable, counted: number | undefined): number {
  const isWhole = sampledRows === rows;
  return isWhole || counted === undefined || Math.abs(counted - rows) > rows * CHANGED_SHARE ? rows : counted;
}

/** Histograms that users made stay while their columns are what they were. */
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
