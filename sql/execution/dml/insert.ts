/** Executes INSERT and REPLACE, with rows from a VALUES list or from a query. */

import { chain, isPromise, mapInSteps, type Steps, type ValueOrPromise } from '../../../base/index.ts';
import { LazyOperator, type Operator, SqlError, type SqlWarning, withIgnore } from '../../../engine/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import type { BoundInsert, InsertItem } from '../../planning/binder/bind-insert.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import type { MaxKeyTracker } from '../../schema/table/ascending-keys.ts';
import { WriteSession } from '../../schema/table/write-session.ts';
import type { StatementContext, StatementOutcome } from '../../statement/statement-context.ts';
import type { PlanUsage } from '../../statement/usage.ts';
import { compilePlan } from '../executor/compile-plan.ts';
import { type ExecutionContext, locksOf, type OperatorFactory, withEvaluation } from '../executor/execution-context.ts';
import {
  type CompiledInitialSubquery,
  compileInitPlans,
  evaluateInitialSubqueries,
  type WriteContextFactory,
  writeOpener,
} from '../executor/initial-subqueries.ts';
import { planUsageOf } from '../executor/plan-usage.ts';
import { RowSubqueries } from '../executor/row-subqueries.ts';
import { callsStoredPrograms } from '../executor/select-plan.ts';
import type { AssignedValue } from './assigned-value.ts';
import { ColumnarSource } from './columnar-source.ts';
import type { InsertRun } from './insert-run.ts';
import type { ReturnedRows } from './returning.ts';
import { type InsertRowSource, RowInserter } from './row-inserter.ts';
import { eachBatch, type Row, RowCoalescer, readsTable, rowsOf, withBufferedRows } from './source-rows.ts';
import { okOutcome } from './write-outcome.ts';

/** Lets INSERT … SELECT write a table that no other session can see in many transactions. It cannot handle duplicates. */
export interface InsertBatches {
  readonly ascendingKeys: MaxKeyTracker | undefined;
  /** Returns the session for the next rows, which is `current` until that has written enough. */
  sessionAfter(current: WriteSession): ValueOrPromise<WriteSession>;
}

/** With a plan on columnar replicas, the initial subqueries run only if the row store has to be read. */
function compileSource(
  { source, columnarSource }: BoundInsert,
  initial: readonly CompiledInitialSubquery[],
): OperatorFactory | undefined {
  if (source === undefined) return undefined;
  const onRowStore = compilePlan(source.plan);
  if (columnarSource === undefined) return onRowStore;
  const replicas = new ColumnarSource(columnarSource, source);
  const output = source.plan.columns.map(({ type }) => type);
  return (context) =>
    new LazyOperator(output, () =>
      replicas.open(context, () => evaluateInitialSubqueries(initial, context).then(() => onRowStore(context))),
    );
}

export class InsertPlan {
  readonly usage: PlanUsage | undefined;
  readonly #boundInsert: BoundInsert;
  readonly #catalog: Catalog;
  readonly #inserter: RowInserter;
  readonly #batches: InsertBatches | undefined;
  /** The VALUES rows that follow `plainRows`. */
  #rows: readonly (readonly AssignedValue[])[] = [];
  readonly #createSourceOperator: OperatorFactory | undefined;
  readonly #selectedValueAssignments: readonly AssignedValue[];
  readonly #openExecution: WriteContextFactory;
  readonly #rowSubqueries: RowSubqueries;
  /** The source query can be streamed while rows are inserted. */
  readonly #insertsWhileReading: boolean;
  readonly #callsStoredPrograms: boolean;
  /** The statement has several rows, so its OK packet reports records, duplicates and warnings. */
  readonly #isBulk: boolean;

  static *of(bound: BoundInsert, catalog: Catalog, batches?: InsertBatches): Steps<InsertPlan> {
    const plan = new InsertPlan(bound, catalog, batches);
    plan.#rows = yield* mapInSteps(bound.rows, (row) => plan.#compileAssignedValues(row));
    return plan;
  }

  private constructor(bound: BoundInsert, catalog: Catalog, batches: InsertBatches | undefined) {
    this.#boundInsert = bound;
    this.usage = planUsageOf(bound.source?.plan, bound.initial.initial);
    this.#catalog = catalog;
    this.#inserter = new RowInserter(bound, catalog, batches?.ascendingKeys);
    this.#batches = batches;
    this.#selectedValueAssignments = this.#compileAssignedValues(bound.sourceItems);
    const initial = compileInitPlans(bound.initial.initial);
    this.#createSourceOperator = compileSource(bound, initial);
    this.#rowSubqueries = new RowSubqueries(initial);
    this.#insertsWhileReading = bound.source !== undefined && !readsTable(bound.source.plan, bound.table.id);
    this.#callsStoredPrograms = bound.source !== undefined && callsStoredPrograms(bound.source.plan);
    // The number of table reads. An upsert reads the conflicting row, and its subqueries read in addition.
    const tableReads = 1 + (bound.onDuplicate.length > 0 || !this.#rowSubqueries.isEmpty ? initial.length : 0);
    this.#isBulk = bound.source !== undefined || bound.rowCount > 1;
    const isPlain = !this.#isBulk && !bound.replace && !bound.ignore && bound.onDuplicate.length === 0;
    const hasTriggers = bound.context.environment.catalog.triggersOf(bound.table).length > 0;
    // See `openExecution`.
    const readsByKeyLocks = isPlain && !hasTriggers && initial.length + bound.table.foreignKeys.length === 0;
    const early = bound.columnarSource === undefined ? initial : [];
    this.#openExecution = writeOpener(bound.initial.slotCount, early, tableReads, undefined, readsByKeyLocks);
  }

  execute(statement: StatementContext, returned?: ReturnedRows): ValueOrPromise<StatementOutcome> {
    return chain(this.#openExecution(statement), (context) => this.#run(statement, context, returned));
  }

  #run(
    statement: StatementContext,
    context: ExecutionContext,
    returned?: ReturnedRows,
  ): ValueOrPromise<StatementOutcome> {
    const evaluation = this.#boundInsert.ignore ? withIgnore(context.evaluation) : context.evaluation;
    const run = this.#inserter.begin(new WriteSession(statement, evaluation, locksOf(context)));
    run.returned = returned;
    returned?.start(withEvaluation(context, evaluation));
    if (!this.#rowSubqueries.isEmpty)
      run.evaluateSubquery = this.#rowSubqueries.evaluator(withEvaluation(context, evaluation));
    const { rowCount } = this.#boundInsert;
    if (!this.#callsStoredPrograms) this.#inserter.deferUniquenessCheck(run, rowCount > 0 ? rowCount : undefined);
    for (const warning of this.#boundInsert.context.warnings) evaluation.warn(warning);
    if (this.#createSourceOperator === undefined)
      return this.#insert(run, () => this.#inserter.insert(run, this.#valuesRows(run)));
    const source = this.#createSourceOperator(this.#boundInsert.ignore ? withEvaluation(context, evaluation) : context);
    // A stored function must see the earlier rows, and what their triggers did.
    if (this.#insertsWhileReading && (this.#callsStoredPrograms || this.#inserter.changesOnlyTarget(run.session))) {
      return this.#insert(run, () => this.#insertFrom(source, run));
    }
    return withBufferedRows(source, evaluation, (held) =>
      this.#insert(run, () => this.#insertFrom(held.reader(), run)),
    );
  }

  #compileAssignedValues(items: readonly InsertItem[]): readonly AssignedValue[] {
    const { offsets } = this.#boundInsert;
    return items.map((item, i) => this.#inserter.compileValue(item, offsets[i] as number));
  }

  #valuesRows({ session }: InsertRun): InsertRowSource {
    const { rowCount, plainRows } = this.#boundInsert;
    const warn = (warning: SqlWarning): void => session.evaluation.warn(warning);
    const items = (at: number, isQuiet = false): readonly AssignedValue[] =>
      plainRows !== undefined && at < plainRows.count
        ? this.#compileAssignedValues(plainRows.row(at, isQuiet ? () => undefined : warn))
        : (this.#rows[at - (plainRows?.count ?? 0)] as readonly AssignedValue[]);
    return { count: rowCount, items, input: () => undefined };
  }

  #insertFrom(source: Operator, run: InsertRun): ValueOrPromise<void> {
    const { evaluation } = run.session;
    const insert = (rows: readonly Row[]): ValueOrPromise<void> =>
      chain(this.#batches?.sessionAfter(run.session) ?? run.session, (session) => {
        run.session = session;
        return this.#inserter.insert(run, this.#toRowFeed(rows));
      });
    // A stored function may read the rows that the statement has inserted so far.
    if (this.#callsStoredPrograms) return eachBatch(source, evaluation, (batch) => insert(rowsOf(batch)));
    return this.#insertCoalesced(source, run, new RowCoalescer(insert));
  }

  async #insertCoalesced(source: Operator, { session }: InsertRun, gathered: RowCoalescer): Promise<void> {
    try {
      await eachBatch(source, session.evaluation, (batch) => gathered.add(batch));
    } catch (error) {
      // Insert the earlier rows first, because their errors take precedence over the read error.
      await gathered.end();
      throw error;
    }
    await gathered.end();
  }

  #toRowFeed(rows: readonly Row[]): InsertRowSource {
    return { count: rows.length, items: () => this.#selectedValueAssignments, input: (at) => rows[at] };
  }

  #insert(run: InsertRun, insertAll: () => ValueOrPromise<void>): ValueOrPromise<StatementOutcome> {
    const fail = (cause: unknown): ValueOrPromise<never> => {
      // An earlier row may have an unchecked duplicate key, whose error takes precedence. A write conflict forces a
      // retry with checks.
      const isEarly = run.claimsAtCommit && cause instanceof SqlError;
      const error = isEarly ? new TransactionError('write-conflict', cause.message) : cause;
      return chain(run.ids.abandon(error), () => {
        throw error;
      });
    };
    let inserted: ValueOrPromise<void>;
    try {
      inserted = insertAll();
    } catch (error) {
      return fail(error);
    }
    const finish = (): ValueOrPromise<StatementOutcome> =>
      chain(run.ids.finish(), (lastInsertId) => this.#buildOutcome(run, lastInsertId));
    return isPromise(inserted) ? inserted.then(finish, fail) : finish();
  }

  /** Undoes the row count and ids after the commit met a duplicate key or a lock, because the statement is retried. */
  #resetForRetry(run: InsertRun): void {
    run.session.countRows(this.#catalog.statistics, this.#boundInsert.table, -run.added);
    if (run.claimsAtCommit) run.ids.undoForRetry();
  }

  #buildOutcome(run: InsertRun, lastInsertId: number | bigint): StatementOutcome {
    const { copied, deleted } = run;
    const records = run.records - run.omitted;
    const { ignore, context, table } = this.#boundInsert;
    run.session.countRows(this.#catalog.statistics, table, run.added);
    run.session.statement.setRetryUndo(() => this.#resetForRetry(run));
    const updated = context.environment.countFoundRows ? run.touched : run.updated;
    // For INSERT … SELECT, only rows that changed count as duplicates.
    const duplicates = ignore
      ? records - copied
      : deleted + (this.#createSourceOperator === undefined ? updated : run.updated);
    return okOutcome({
      affectedRows: copied + deleted + updated,
      lastInsertId,
      info: this.#isBulk
        ? `Records: ${records}  Duplicates: ${duplicates}  Warnings: ${run.session.statement.warningCount}`
        : '',
    });
  }
}
