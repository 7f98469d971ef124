/**
 * Inserts rows into one table for INSERT, REPLACE and LOAD DATA. It builds each row from the given values, defaults and
 * ids, and skips, replaces or updates the rows that have the same unique keys.
 *
 * Uniqueness is checked in one of three ways:
 * - The first attempt of an autocommit INSERT defers the check to the commit. One that is large or has a query locks its
 *   first rows all the same, so that it reports the usual duplicates early.
 * - Other statements that only need to know that their keys are unused build a batch of rows and lock all its keys at
 *   once.
 * - All remaining statements lock the keys row by row. With remote stores, they predict the keys of the following rows
 *   and lock them ahead.
 */

import { chain, isPromise, type ValueOrPromise } from '../../../base/index.ts';
import {
  assignLargeJson,
  type Datum,
  deriveEvaluation,
  type EvaluationContext,
  reportDataError,
  SqlError,
  sqlErrors,
  withoutWarnings,
  yieldOrInterrupt,
} from '../../../engine/index.ts';
import { fullIdSeries } from '../../coordination/ids/id-series.ts';
import { AutoRandomIds, columnLayout, shardedRowId } from '../../coordination/ids/sharded-ids.ts';
import { type BoundInsert, type InsertItem, writesRowsFromOtherServer } from '../../planning/binder/bind-insert.ts';
import { rowBinder } from '../../planning/binder/table-expression.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import type { MaxKeyTracker } from '../../schema/table/ascending-keys.ts';
import {
  forEachLockingAhead,
  lockNewRows,
  MIN_ROWS_AHEAD,
  mayLockAhead,
  type UpcomingInsertRow,
} from '../../schema/table/lock-ahead.ts';
import { type RowChanger, RowChangers } from '../../schema/table/row-changer.ts';
import { checkNulls } from '../../schema/table/row-triggers.ts';
import type { StoredRow } from '../../schema/table/stored-row.ts';
import {
  applyChecks,
  computeAndCheckCopiedRow,
  type RowCheck,
  RowSkipped,
  type RowValue,
} from '../../schema/table/table-rules.ts';
import type { NewRow, UniqueKeyConflict } from '../../schema/table/table-writer.ts';
import { viewCheck } from '../../schema/table/view-check.ts';
import type { WriteSession } from '../../schema/table/write-session.ts';
import { evaluateUntilFailure } from '../executor/prediction.ts';
import {
  type AssignedValue,
  assignedColumn,
  assignedValue,
  assignInOrder,
  ColumnAssignerCache,
  hasExpressionDefault,
  isLargeJsonText,
  updatedValue,
} from './assigned-value.ts';
import { DuplicateRows } from './duplicate-rows.ts';
import { type AutoIncrementSource, InsertIds } from './insert-ids.ts';
import { InsertRun } from './insert-run.ts';
import { mayPredictIntents } from './predicted-intents.ts';
import { isIgnorable } from './write-outcome.ts';

/** The number of rows that are built before their keys are locked in one batch. */
const LOCK_BATCH_ROWS = 128;
/** The most keys for which the uniqueness check is deferred to a one-phase commit. */
const MAX_DEFERRED_UNIQUE_KEYS = 49_152;
/** Other statements defer the check after this many rows, which is too many for a one-phase commit. */
const ROWS_BEFORE_DEFERRING = 8192;

const NO_WARNINGS: BatchedRow['warnings'] = [];

/** The rows of one call. Each is requested when it is processed, and again if the statement is retried. */
export interface InsertRowSource {
  readonly count: number;
  /** Returns the values for the listed columns. With `isQuiet`, it raises no warnings. */
  items(at: number, isQuiet?: boolean): readonly AssignedValue[];
  /** Returns the input over which the items are evaluated, or undefined to use the row under construction. */
  input(at: number, evaluation: EvaluationContext): readonly Datum[] | undefined;
}

/** A row under construction. Its ids are generated last. */
interface DraftRow {
  readonly values: Datum[];
  /** The value that the statement gave to the AUTO_INCREMENT column. */
  givenId: Datum | undefined;
  /** The row number, for messages. */
  readonly number: number;
}

/** A row that was built before its keys were locked. */
interface BatchedRow {
  readonly draft: DraftRow;
  readonly row: NewRow;
  /** Takes back the ids of the rows after this one. */
  readonly rewindIds: () => void;
  /** Reports the warnings that were raised since the previous row of the batch. */
  readonly warnings: readonly (() => void)[];
}

/** Rows that are built ahead. Their warnings are held back, so that they stay in order with those about duplicates. */
interface RowBatch extends HasEvaluationContext {
  readonly rows: BatchedRow[];
  readonly warnings: (() => void)[];
}

type HasEvaluationContext = Pick<WriteSession, 'evaluation'>;

/** The rest of a row's assignments, if one of them must yield. A prediction of the row does not run it. */
type SlowAssignment = () => Promise<void>;

interface OmittedColumn {
  readonly offset: number;
  readonly value: RowValue;
}

interface Assignment extends AssignedValue {
  readonly offset: number;
}

export class RowInserter {
  readonly #boundInsert: BoundInsert;
  readonly #catalog: Catalog;
  readonly #rowChanger: RowChanger;
  readonly #duplicates: DuplicateRows;
  /** The value compilers, by column offset. */
  readonly #columnAssigners: ColumnAssignerCache[] = [];
  readonly #onDuplicate: readonly Assignment[];
  readonly #updatedOffsets: ReadonlySet<number>;
  readonly #setAssignments: readonly Assignment[];
  /** The omitted columns: those with a default expression (see `defaultSteps`), and those without any default. */
  readonly #omittedWithDefaultExpression: readonly OmittedColumn[];
  readonly #omittedWithoutDefault: readonly OmittedColumn[];
  readonly #refusesNull: boolean;
  readonly #returnedChecks: readonly RowCheck[];
  readonly #autoIncrementIdSource: Omit<AutoIncrementSource, 'allocator'> | undefined;
  /** The offset of the AUTO_INCREMENT column, or -1 if there is none. */
  readonly #idOffset: number;
  /** For copied rows, returns whether the statement gives the value of a generated column. */
  readonly #isColumnSupplied: ((offset: number) => boolean) | undefined;
  readonly #ascendingKeys: MaxKeyTracker | undefined;

  /**
   * `ascendingKeys` may be given only for a table that has no other writers and no unique key except its record key.
   */
  constructor(bound: BoundInsert, catalog: Catalog, ascendingKeys?: MaxKeyTracker) {
    const { table, database, offsets } = bound;
    const { environment } = bound.context;
    this.#boundInsert = bound;
    this.#catalog = catalog;
    this.#refusesNull = bound.rowCount === 1;
    this.#rowChanger = new RowChangers(environment.catalog, () => catalog, rowBinder(environment)).of({
      database,
      table,
      viewChecks: bound.viewChecks,
      partitions: bound.partitions,
      refusesNull: this.#refusesNull,
    });
    const refusesNull = this.#refusesNull || bound.source !== undefined;
    this.#onDuplicate = bound.onDuplicate.map(({ offset, value }) => ({
      offset,
      ...updatedValue(value, assignedColumn(table, offset), offset, refusesNull),
    }));
    this.#updatedOffsets = new Set(this.#onDuplicate.map(({ offset }) => offset));
    this.#setAssignments = bound.sets.map(({ offset, value }) => ({
      offset,
      ...assignedValue(value, assignedColumn(table, offset), new Map(), false),
    }));
    this.#returnedChecks = bound.returnedChecks?.map(viewCheck) ?? [];
    const { rules } = this.#rowChanger;
    const given = new Set([...offsets, ...this.#setAssignments.map(({ offset }) => offset)]);
    const left = (offsets: readonly number[]): readonly OmittedColumn[] =>
      offsets
        .filter((offset) => !given.has(offset))
        .map((offset) => ({ offset, value: rules.defaults[offset] as RowValue }));
    const isSupplied = writesRowsFromOtherServer(bound.context)
      ? (offset: number): boolean => given.has(offset) && table.columns[offset]?.generated?.stored === true
      : undefined;
    this.#isColumnSupplied = isSupplied;
    this.#omittedWithDefaultExpression = rules.defaultSteps(
      (offset) =>
        given.has(offset) && (table.columns[offset]?.generated === undefined || isSupplied?.(offset) === true),
    );
    this.#omittedWithoutDefault = left(rules.required);
    const { autoIncrement: column } = rules;
    const losesIds = bound.source !== undefined;
    this.#autoIncrementIdSource =
      column === undefined ? undefined : { column, everyId: fullIdSeries(column.type), losesIds };
    this.#idOffset = column?.offset ?? -1;
    this.#duplicates = new DuplicateRows(bound, this.#rowChanger);
    this.#ascendingKeys = ascendingKeys;
  }

  /** Compiles the assignment of `item` to a column. */
  compileValue(item: InsertItem, offset: number): AssignedValue {
    this.#columnAssigners[offset] ??= new ColumnAssignerCache(this.#boundInsert.table, offset, this.#refusesNull);
    return this.#columnAssigners[offset].of(item);
  }

  /**
   * Like `item`, for a field of a file. NULL for a NOT NULL column is reported and replaced by the implicit default.
   */
  compileFileField(item: InsertItem, offset: number): AssignedValue {
    const { type, name } = assignedColumn(this.#boundInsert.table, offset);
    const given = this.compileValue(item, offset);
    if (type.nullable || item === undefined) return given;
    const { assign } = given;
    const emptied = this.#rowChanger.rules.missing[offset] as RowValue;
    return {
      value: (row, evaluation) => given.value?.(row, evaluation),
      assign: (evaluation, field, number) => {
        if (field !== null) return assign(evaluation, field, number);
        if (type.name !== 'timestamp') reportDataError(evaluation, sqlErrors.warnNullToNotNull(name, number));
        return emptied([], evaluation, number);
      },
    };
  }

  /** Starts an execution. `before` is the number of the statement's rows in earlier executions. */
  begin(session: WriteSession, before = 0): InsertRun {
    const { table, offsets, replace, namesColumns } = this.#boundInsert;
    const given = [...offsets, ...this.#setAssignments.map(({ offset }) => offset), ...this.#updatedOffsets];
    const isComplete = namesColumns && !this.#rowChanger.triggers.hasBefore('INSERT');
    session.recordAssignedColumns(table, isComplete ? new Set(given) : undefined, true);
    if (replace && !this.#rowChanger.isWithoutChildren(session)) session.recordReplace();
    return new InsertRun(session, new InsertIds(session.statement, this.#autoIncrementSource(session)), before);
  }

  #autoIncrementSource({ statement, transaction }: WriteSession): AutoIncrementSource | undefined {
    const { ids } = this.#catalog;
    const source = this.#autoIncrementIdSource;
    if (source === undefined) return undefined;
    const counter = ids.sourceFor(this.#boundInsert.table, this.#boundInsert.rowCount);
    const { column, everyId, losesIds } = source;
    const layout = columnLayout(column);
    if (layout === undefined) return { column, everyId, losesIds, allocator: counter };
    return {
      ...source,
      allocator: new AutoRandomIds(counter, column, layout, transaction.startTs),
      refusesExplicitIds: statement.variable('allow_auto_random_explicit_insert').value === 0,
    };
  }

  /**
   * Defers the uniqueness check to the commit if possible, because duplicates are rare. If the commit finds one, the
   * statement is retried with ordinary checks. `rows` is undefined for the result of a query.
   */
  deferUniquenessCheck(run: InsertRun, rows: number | undefined): void {
    const { session } = run;
    const { writer } = this.#rowChanger;
    if (run.evaluateSubquery !== undefined) return;
    // A vector format is stored before the commit, and a duplicate row must not decide it.
    if (session.evaluation.session.firstVectorFormats !== undefined) return;
    const isOnePhase = rows !== undefined && rows * (1 + writer.codec.indexes.length) <= MAX_DEFERRED_UNIQUE_KEYS;
    const mayWait = session.statement.transaction.claimsAtCommit === true && !this.#handlesDuplicates();
    if (!mayWait || !this.#rowChanger.needsOnlyKeys(session) || !writer.mayDeferUniqueCheck(session)) return;
    if (isOnePhase) run.claimsAtCommit = true;
    else run.defersWhenLarge = true;
  }

  /** Returns whether the insert changes no other table, through triggers or cascades. */
  changesOnlyTarget(session: WriteSession): boolean {
    if (this.#rowChanger.hasTriggers) return false;
    return !this.#handlesDuplicates() || this.#rowChanger.isWithoutChildren(session);
  }

  /** Inserts the rows. It stays synchronous until a row has to wait or the statement must yield. */
  insert(run: InsertRun, feed: InsertRowSource): ValueOrPromise<void> {
    if (feed.count > 1 && this.#locksInBatches(run)) return this.#insertInBatches(run, feed);
    if (feed.count >= MIN_ROWS_AHEAD && this.#shouldPrelockKeys(run)) return this.#insertWithPrelocking(run, feed);
    for (let i = 0; i < feed.count; i++) {
      const pending = this.#insertOne(run, feed, i) ?? run.session.pause();
      if (pending !== undefined) return this.#insertRestAsync(run, feed, i + 1, pending);
    }
  }

  async #insertRestAsync(run: InsertRun, feed: InsertRowSource, first: number, pending: Promise<void>): Promise<void> {
    await pending;
    for (let i = first; i < feed.count; i++) {
      const written = this.#insertOne(run, feed, i);
      if (written !== undefined) await written;
      const pause = run.session.pause();
      if (pause !== undefined) await pause;
    }
  }

  #insertOne(run: InsertRun, feed: InsertRowSource, at: number): ValueOrPromise<void> {
    const input = feed.input(at, run.session.evaluation);
    const draft = this.#makeRow(run, run.session, feed.items(at), input);
    if (isPromise(draft)) return draft.then((late) => late && this.#insertDraft(run, late, input));
    return draft && this.#insertDraft(run, draft, input);
  }

  #insertDraft(run: InsertRun, draft: DraftRow, input: readonly Datum[] | undefined): ValueOrPromise<void> {
    const row = this.#assignIds(run, draft);
    if (isPromise(row)) return row.then((late) => late && this.#write(run, late, input));
    return row && this.#write(run, row, input);
  }

  /** Reading a row of a file may assign user variables, so it cannot be done twice. */
  #shouldPrelockKeys({ session, claimsAtCommit, evaluateSubquery }: InsertRun): boolean {
    const { source, rowCount, table } = this.#boundInsert;
    if (claimsAtCommit || evaluateSubquery !== undefined || (source === undefined && rowCount === 0)) return false;
    // A volatile function may wait, and must not do so with the keys of later rows locked.
    if (this.#onDuplicate.some(({ isVolatile }) => isVolatile === true)) return false;
    if (!mayLockAhead(session, this.#rowChanger) || this.#ascendingKeys !== undefined) return false;
    return (
      this.#setAssignments.length === 0 &&
      !this.#omittedWithDefaultExpression.some(({ offset }) => hasExpressionDefault(assignedColumn(table, offset)))
    );
  }

  #insertWithPrelocking(run: InsertRun, feed: InsertRowSource): Promise<void> {
    const { replace, ignore, table } = this.#boundInsert;
    const changesKeys = table.indexes.some(
      ({ unique, columns }) => unique && columns.some(({ columnOffset }) => this.#updatedOffsets.has(columnOffset)),
    );
    const update = changesKeys ? 'replace' : 'update';
    const onDuplicate = replace ? 'replace' : this.#onDuplicate.length > 0 ? update : ignore ? 'skip' : 'fail';
    return forEachLockingAhead(run.session, feed.count, {
      // The first row sets the transaction's primary key and the first generated id.
      lock: async (from, end) => {
        if (from === 0) return 1;
        const rows = this.#predictRows(run, feed, from, end);
        const explicit = this.#idOffset < 0 ? [] : rows.filter(({ guessed }) => guessed < 0);
        await run.ids.publishExplicitIds(explicit.map(({ values }) => values[this.#idOffset] ?? 0));
        return lockNewRows(run.session, this.#rowChanger, rows, onDuplicate);
      },
      process: (at) => chain(this.#insertOne(run, feed, at), () => run.session.pause()),
    });
  }

  /** Builds the leading rows without any effect. It stops at a row that has a volatile value or an error. */
  #predictRows(
    { session, ids, records }: InsertRun,
    feed: InsertRowSource,
    from: number,
    end: number,
  ): readonly UpcomingInsertRow[] {
    const quiet = { evaluation: withoutWarnings(session.evaluation) };
    let generated = 0;
    return evaluateUntilFailure(from, end, (at) => {
      const items = feed.items(at, true);
      if (items.some(({ isVolatile }) => isVolatile === true)) return undefined;
      const number = records + 1 + at - from;
      const values = this.#rowChanger.rules.initial.slice();
      const draft: DraftRow = { values, givenId: undefined, number };
      if (this.#assignGivenValues(quiet, draft, items, feed.input(at, quiet.evaluation) ?? values) !== undefined)
        return undefined;
      for (const { offset, value } of this.#omittedWithDefaultExpression)
        values[offset] = value(values, quiet.evaluation, number);
      this.#applyRowRules(quiet, draft);
      const id = this.#idOffset < 0 ? null : ids.predictId(draft.givenId, generated + 1);
      if (id === undefined) return undefined;
      const guessed = id === draft.givenId ? -1 : this.#idOffset;
      if (guessed >= 0) {
        values[guessed] = id;
        generated++;
      }
      const handle = this.#rowChanger.handleOf(session, values, 0n);
      return { ...this.#rowChanger.writer.encode(session, { handle, values }), guessed };
    });
  }

  #locksInBatches({ session, claimsAtCommit, defersWhenLarge, evaluateSubquery }: InsertRun): boolean {
    if (defersWhenLarge) return true;
    if (evaluateSubquery !== undefined) return false;
    const { source, rowCount, replace } = this.#boundInsert;
    // LOAD DATA … IGNORE rarely meets a duplicate, so it uses batched locking, too.
    const isFile = source === undefined && rowCount === 0;
    const expectsFreeKeys = isFile ? !replace : !this.#handlesDuplicates();
    return !claimsAtCommit && expectsFreeKeys && this.#rowChanger.needsOnlyKeys(session);
  }

  async #insertInBatches(run: InsertRun, feed: InsertRowSource): Promise<void> {
    for (let first = 0; first < feed.count; first += LOCK_BATCH_ROWS) {
      await yieldOrInterrupt(run.session.evaluation);
      const warnings: (() => void)[] = [];
      const evaluation = deriveEvaluation(run.session.evaluation, { defer: (report) => warnings.push(report) });
      const batch: RowBatch = { evaluation, rows: [], warnings };
      let failure: { readonly error: unknown } | undefined;
      try {
        for (let i = first; i < Math.min(feed.count, first + LOCK_BATCH_ROWS); i++) {
          const added = this.#addToBatch(run, batch, feed, i);
          if (added !== undefined) await added;
        }
      } catch (error) {
        failure = { error };
      }
      // A duplicate among the earlier rows is reported before the error of the row that could not be built.
      await this.#writeBatch(run, batch.rows);
      reportWarnings(warnings);
      if (failure !== undefined) throw failure.error;
    }
  }

  #addToBatch(run: InsertRun, batch: RowBatch, feed: InsertRowSource, at: number): ValueOrPromise<void> {
    const draft = this.#makeRow(run, batch, feed.items(at), feed.input(at, batch.evaluation));
    if (isPromise(draft)) return this.#addDraftLater(run, batch, draft);
    return draft && this.#addDraft(run, batch, draft);
  }

  async #addDraftLater(run: InsertRun, batch: RowBatch, pending: Promise<DraftRow | undefined>): Promise<void> {
    const draft = await pending;
    if (draft !== undefined) await this.#addDraft(run, batch, draft);
  }

  #addDraft(run: InsertRun, batch: RowBatch, draft: DraftRow): ValueOrPromise<void> {
    const row = this.#assignIds(run, draft);
    return isPromise(row) ? row.then((late) => addRow(run, batch, draft, late)) : addRow(run, batch, draft, row);
  }

  async #writeBatch(run: InsertRun, batch: readonly BatchedRow[]): Promise<void> {
    const { writer } = this.#rowChanger;
    const rows = batch.map(({ row }) => row);
    const published = run.ids.publishExplicitIds();
    if (published !== undefined) await published;
    // `advanceIfGreater` has to see every key, so the filter must not stop early.
    const areAscending = rows.filter((row) => this.#hasHighestKey(row)).length === rows.length;
    run.claimsAtCommit ||= run.defersWhenLarge && run.added >= ROWS_BEFORE_DEFERRING;
    const locked =
      areAscending || run.claimsAtCommit ? rows.length : await writer.lockUniqueKeysAhead(run.session, rows);
    for (const { row, warnings } of batch.slice(0, locked)) {
      reportWarnings(warnings);
      const written = run.claimsAtCommit ? writer.putWithDeferredCheck(run.session, row) : writer.put(run.session, row);
      if (written !== undefined) await written;
      const returned = run.returned?.add(row.values);
      if (returned !== undefined) await returned;
    }
    run.copied += locked;
    run.added += locked;
    const [next, ...others] = batch.slice(locked);
    if (next === undefined) return;
    // The remaining rows go one by one and get their ids again, so that a rejected row leaves no gap.
    next.rewindIds();
    reportWarnings(next.warnings);
    await this.#write(run, next.row, undefined);
    for (const { draft, warnings } of others) {
      reportWarnings(warnings);
      await this.#insertDraft(run, draft, undefined);
    }
  }

  #hasHighestKey({ key }: NewRow): boolean {
    return this.#ascendingKeys?.advanceIfGreater(key) === true;
  }

  /* ---------------------------------------------------------------- building rows */

  /** Builds a row. Returns undefined if IGNORE skips it. */
  #makeRow(
    run: InsertRun,
    session: HasEvaluationContext,
    items: readonly AssignedValue[],
    input: readonly Datum[] | undefined,
  ): ValueOrPromise<DraftRow | undefined> {
    const values = this.#rowChanger.rules.initial.slice();
    const draft: DraftRow = { values, givenId: undefined, number: ++run.records };
    if (run.evaluateSubquery !== undefined) {
      const filled = this.#assignValuesWithSubqueries(run, draft, items, input ?? values);
      return filled.then(() => this.#addDefaults(run, session, draft));
    }
    const slow = this.#assignGivenValues(session, draft, items, input ?? values);
    if (slow !== undefined) return slow().then(() => this.#addDefaults(run, session, draft));
    return this.#addDefaults(run, session, draft);
  }

  #addDefaults(run: InsertRun, session: HasEvaluationContext, draft: DraftRow): ValueOrPromise<DraftRow | undefined> {
    const { values, number } = draft;
    // A missing required column is reported only once per statement.
    const isTriggered = this.#rowChanger.triggers.hasBefore('INSERT');
    if (isTriggered) for (const { offset } of this.#omittedWithoutDefault) values[offset] = null;
    else if (number === 1)
      for (const { offset, value } of this.#omittedWithoutDefault)
        values[offset] = value(values, session.evaluation, 1);
    for (const { offset, value } of this.#omittedWithDefaultExpression)
      values[offset] = value(values, session.evaluation, number);
    return isTriggered ? this.#makeRowWithTriggers(run, draft) : this.#finishRow(run, session, draft);
  }

  /** Runs the BEFORE INSERT triggers. They see 0 for an id that has not been generated yet. */
  #makeRowWithTriggers(run: InsertRun, draft: DraftRow): ValueOrPromise<DraftRow | undefined> {
    const { values, number } = draft;
    const { session } = run;
    const at = this.#idOffset;
    const before = at < 0 ? null : (values[at] as Datum);
    if (at >= 0 && before === null) values[at] = 0;
    this.#rowChanger.previewGenerated(session, values, number);
    return chain(this.#rowChanger.triggers.before(session, 'INSERT', undefined, values), () => {
      // A trigger may supply a value that the statement omitted.
      for (const { offset, value } of this.#omittedWithoutDefault) {
        if (values[offset] === null) values[offset] = value(values, session.evaluation, number);
      }
      checkNulls(this.#boundInsert.table, values, session.evaluation);
      if (at >= 0) {
        if (values[at] === (before ?? 0)) values[at] = before;
        else draft.givenId = values[at];
      }
      return this.#finishRow(run, session, draft);
    });
  }

  #finishRow(run: InsertRun, session: HasEvaluationContext, draft: DraftRow): DraftRow | undefined {
    // Checks come first: a row that fails them takes no AUTO_INCREMENT value.
    try {
      this.#applyRowRules(session, draft);
    } catch (error) {
      if (!(error instanceof RowSkipped)) throw error;
      run.omitted++;
      return undefined;
    }
    return draft;
  }

  #applyRowRules(session: HasEvaluationContext, { values, number }: DraftRow): void {
    if (this.#isColumnSupplied === undefined) this.#rowChanger.computeGeneratedAndCheck(session, values, number);
    else computeAndCheckCopiedRow(this.#rowChanger.rules, values, this.#isColumnSupplied, session.evaluation, number);
  }

  #assignIds(run: InsertRun, { values, givenId }: DraftRow): ValueOrPromise<NewRow | undefined> {
    const settled = this.#autoIncrementIdSource === undefined ? undefined : run.ids.assignId(values, givenId);
    return isPromise(settled) ? settled.then(() => this.#encodeRow(run, values)) : this.#encodeRow(run, values);
  }

  #assignGivenValues(
    session: HasEvaluationContext,
    draft: DraftRow,
    items: readonly AssignedValue[],
    input: readonly Datum[],
    first = 0,
  ): SlowAssignment | undefined {
    const { offsets } = this.#boundInsert;
    let slow: SlowAssignment | undefined;
    let i = first;
    for (; slow === undefined && i < items.length; i++)
      slow = this.#assignColumn(session, draft, offsets[i] as number, items[i] as AssignedValue, input);
    for (; slow === undefined && i < items.length + this.#setAssignments.length; i++) {
      const set = this.#setAssignments[i - items.length] as Assignment;
      slow = this.#assignColumn(session, draft, set.offset, set, draft.values);
    }
    return slow && this.#resumeAssignments(slow, session, draft, items, input, i);
  }

  /** It is a method of its own, because a closure would cost the caller an allocation for every row. */
  #resumeAssignments(
    slow: SlowAssignment,
    session: HasEvaluationContext,
    draft: DraftRow,
    items: readonly AssignedValue[],
    input: readonly Datum[],
    next: number,
  ): SlowAssignment {
    return () => slow().then(() => this.#assignGivenValues(session, draft, items, input, next)?.());
  }

  /** Like `#assignGivenValues`, for a statement in which some values are queries of their own. */
  async #assignValuesWithSubqueries(
    { session, evaluateSubquery }: InsertRun,
    draft: DraftRow,
    items: readonly AssignedValue[],
    input: readonly Datum[],
  ): Promise<void> {
    await assignInOrder(items, input, evaluateSubquery, (item, i) =>
      this.#assignColumn(session, draft, this.#boundInsert.offsets[i] as number, item, input)?.(),
    );
    await assignInOrder(this.#setAssignments, draft.values, evaluateSubquery, (set) =>
      this.#assignColumn(session, draft, set.offset, set, draft.values)?.(),
    );
  }

  #assignColumn(
    { evaluation }: HasEvaluationContext,
    draft: DraftRow,
    offset: number,
    item: AssignedValue,
    input: readonly Datum[],
  ): SlowAssignment | undefined {
    const { rules } = this.#rowChanger;
    const { values, number } = draft;
    const value = item.value?.(input, evaluation);
    if (item.value === undefined) {
      values[offset] = (rules.defaults[offset] as RowValue)(values, evaluation, number);
    } else if (value === null && (offset === this.#idOffset || this.#rowChanger.triggers.hasBefore('INSERT'))) {
      values[offset] = null;
    } else if (value === undefined) {
      reportDataError(evaluation, sqlErrors.warnTooFewRecords(number));
      values[offset] = (rules.missing[offset] as RowValue)(values, evaluation, number);
    } else if (isLargeJsonText(value, this.#boundInsert.table, offset)) {
      return this.#largeJsonAssignment(evaluation, draft, offset, value);
    } else {
      values[offset] = item.assign(evaluation, value, number);
    }
    if (offset === this.#idOffset) draft.givenId = values[offset];
    return undefined;
  }

  #largeJsonAssignment(
    context: EvaluationContext,
    { values, number: row }: Pick<DraftRow, 'values' | 'number'>,
    offset: number,
    text: string,
  ): SlowAssignment {
    return async () => {
      values[offset] = await assignLargeJson(text, {
        context,
        column: assignedColumn(this.#boundInsert.table, offset),
        row,
      });
    };
  }

  #encodeRow(run: InsertRun, values: Datum[]): ValueOrPromise<NewRow | undefined> {
    const { table } = this.#boundInsert;
    if (table.pkIsHandle || table.isCommonHandle) return this.#encodeInPartition(run, values, 0n);
    const encode = (rowId: bigint): NewRow | undefined =>
      this.#encodeInPartition(run, values, shardedRowId(table, rowId, run.session.transaction.startTs));
    const rowId = this.#catalog.ids.nextRowId(table, run.session.transaction);
    return isPromise(rowId) ? rowId.then(encode) : encode(rowId);
  }

  /** Encodes the row. Returns undefined if it fits no partition and IGNORE skips it. */
  #encodeInPartition(run: InsertRun, values: Datum[], rowId: bigint): NewRow | undefined {
    const { session } = run;
    try {
      return this.#rowChanger.writer.encode(session, {
        handle: this.#rowChanger.handleOf(session, values, rowId),
        values,
      });
    } catch (error) {
      if (!this.#boundInsert.ignore || !(error instanceof SqlError) || !isIgnorable(error)) throw error;
      session.evaluation.warnError(error);
      run.ids.rowRejected();
      return undefined;
    }
  }

  /* ---------------------------------------------------------------- writing rows */

  /** Returns whether duplicate keys are handled by REPLACE, IGNORE or ON DUPLICATE KEY UPDATE. */
  #handlesDuplicates(): boolean {
    const { replace, ignore } = this.#boundInsert;
    return replace || ignore || this.#onDuplicate.length > 0;
  }

  #write(run: InsertRun, row: NewRow, input: readonly Datum[] | undefined): ValueOrPromise<void> {
    if (run.claimsAtCommit) {
      const written = this.#rowChanger.writer.putWithDeferredCheck(run.session, row);
      return isPromise(written) ? written.then(() => this.#afterInsert(run, row)) : this.#afterInsert(run, row);
    }
    const published = run.ids.publishExplicitIds();
    if (isPromise(published)) return published.then(() => this.#write(run, row, input));
    if (this.#hasHighestKey(row)) {
      return chain(this.#rowChanger.insertLocked(run.session, row), () => this.#afterInsert(run, row));
    }
    if (this.#handlesDuplicates()) return this.#writeHandlingDuplicates(run, row, input);
    if (this.#boundInsert.rowCount === 1) this.#predictIntents(run.session, row);
    const pending = this.#rowChanger.insert(run.session, row);
    return isPromise(pending) ? pending.then(() => this.#afterInsert(run, row)) : this.#afterInsert(run, row);
  }

  #predictIntents(session: WriteSession, { entries }: NewRow): void {
    const { writer } = this.#rowChanger;
    if (mayPredictIntents(session, writer) && !writer.codec.hasUniqueIndex && this.#rowChanger.needsOnlyKeys(session))
      session.locks.intentsFor = () => entries.map(({ key }) => key);
  }

  #afterInsert(run: InsertRun, { values }: NewRow): ValueOrPromise<void> {
    run.countInserted();
    return run.returned?.add(values);
  }

  /** Writes a row with duplicate-key handling: IGNORE, REPLACE or ON DUPLICATE KEY UPDATE. */
  async #writeHandlingDuplicates(run: InsertRun, row: NewRow, input: readonly Datum[] | undefined): Promise<void> {
    const { session } = run;
    const { ignore, replace } = this.#boundInsert;
    let mark = ignore ? session.transaction.checkpoint() : undefined;
    const afterTriggers = (): void => {
      if (mark !== undefined) mark = session.transaction.checkpoint();
    };
    let stored: readonly Datum[] | undefined = row.values;
    try {
      const conflicts = await this.#duplicates.find(run, row);
      const [first] = conflicts;
      if (first === undefined) {
        await this.#rowChanger.insertLocked(session, row);
        run.countInserted();
      } else if (this.#onDuplicate.length > 0)
        stored = await this.#updateExisting(run, first, row, input, afterTriggers);
      else if (replace) await this.#duplicates.replace(run, conflicts, row);
      else throw first.error();
    } catch (error) {
      if (mark === undefined || !isIgnorable(error)) throw error;
      session.transaction.rollbackTo(mark);
      run.ids.rowRejected();
      if (error instanceof SqlError) session.evaluation.warnError(error);
      return;
    }
    // IGNORE does not skip a row because of an error in RETURNING.
    if (run.returned !== undefined && stored !== undefined) await run.returned.add(stored);
  }

  /** Returns the row's values after the update, or undefined if it is gone. */
  async #updateExisting(
    run: InsertRun,
    conflict: UniqueKeyConflict,
    wanted: StoredRow,
    input: readonly Datum[] | undefined,
    afterTriggers: () => void,
  ): Promise<readonly Datum[] | undefined> {
    const { session, records: number } = run;
    const before = await this.#rowChanger.writer.readConflict(session, conflict, session.locks.readsMore);
    if (before === undefined) return undefined;
    this.#rowChanger.checkPartition(session, before.values);
    applyChecks(this.#returnedChecks, before.values, session.evaluation);
    const values = before.values.slice();
    const both = [...values, ...wanted.values, ...(input?.slice(this.#boundInsert.offsets.length) ?? [])];
    if (run.touched === 0)
      for (const slot of this.#boundInsert.atFirstDuplicate ?? []) await run.evaluateSubquery?.(slot, both);
    for (const { offset, value, assign, subquery } of this.#onDuplicate) {
      if (subquery !== undefined) await run.evaluateSubquery?.(subquery, both);
      const given = value?.(both, session.evaluation) ?? null;
      if (value === undefined) {
        values[offset] = (this.#rowChanger.rules.defaults[offset] as RowValue)(values, session.evaluation, number);
      } else if (isLargeJsonText(given, this.#boundInsert.table, offset)) {
        await this.#largeJsonAssignment(session.evaluation, { values, number }, offset, given)();
      } else {
        // NULL for an AUTO_INCREMENT column is not an error here, but does not generate an id either.
        values[offset] = given === null && offset === this.#idOffset ? 0 : assign(session.evaluation, given, number);
      }
      both[offset] = values[offset] as Datum;
    }
    run.touched++;
    const isChanged = await this.#rowChanger.update(
      session,
      before,
      values,
      this.#updatedOffsets,
      number,
      afterTriggers,
    );
    run.ids.rowUpdatedInstead();
    if (!isChanged) return values;
    run.copied++;
    run.updated++;
    run.ids.existingRowChanged(values[this.#idOffset] ?? null);
    return values;
  }
}

function addRow({ ids }: InsertRun, batch: RowBatch, draft: DraftRow, row: NewRow | undefined): void {
  if (row === undefined) return;
  const warnings = batch.warnings.length === 0 ? NO_WARNINGS : batch.warnings.splice(0);
  batch.rows.push({ draft, row, rewindIds: ids.savepoint(), warnings });
  ids.rowInserted();
}

function reportWarnings(warnings: readonly (() => void)[]): void {
  for (const report of warnings) report();
}
