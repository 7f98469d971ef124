/**
 * Executes UPDATE. It reads and locks the rows, and changes them one by one. If a change could affect which rows are
 * read later, all rows are read before the first is changed. An assignment in SET sees the values of the assignments
 * before it. In a multi-table UPDATE, that holds at most for the first table (`leading-target.ts`).
 */

import { chain, isPromise, type Key, type ValueOrPromise } from '../../../base/index.ts';
import {
  assignLargeJson,
  type Batch,
  type Datum,
  type EvaluationContext,
  mayTakeLong,
  SqlError,
  withIgnore,
  withoutWarnings,
} from '../../../engine/index.ts';
import type { BoundTarget, BoundUpdate } from '../../planning/binder/bind-write.ts';
import { rowBinder } from '../../planning/binder/table-expression.ts';
import { positionsOf } from '../../planning/plan/column-positions.ts';
import { changedUniqueKeys, forEachLockingAhead, MIN_ROWS_AHEAD, mayLockAhead } from '../../schema/table/lock-ahead.ts';
import { RowChangers } from '../../schema/table/row-changer.ts';
import { isSameRow, type StoredRow } from '../../schema/table/stored-row.ts';
import type { RowValue } from '../../schema/table/table-rules.ts';
import { WriteSession } from '../../schema/table/write-session.ts';
import type { StatementContext, StatementOutcome } from '../../statement/statement-context.ts';
import type { PlanUsage } from '../../statement/usage.ts';
import { compilePlan } from '../executor/compile-plan.ts';
import {
  countTableReads,
  type ExecutionContext,
  locksOf,
  locksOneRow,
  type OperatorFactory,
  withEvaluation,
} from '../executor/execution-context.ts';
import { compileInitPlans, type WriteContextFactory, writeOpener } from '../executor/initial-subqueries.ts';
import { planUsageOf } from '../executor/plan-usage.ts';
import { evaluateUntilFailure } from '../executor/prediction.ts';
import { RowSubqueries, type RowSubqueryEvaluator } from '../executor/row-subqueries.ts';
import { readsWholeTable } from '../executor/select-plan.ts';
import { type AssignedValue, assignedColumn, assignInOrder, isLargeJsonText, updatedValue } from './assigned-value.ts';
import type { CatalogLookup } from './guarded-write.ts';
import { isUnfilteredPointGet, mayPredictIntents, predictIntents } from './predicted-intents.ts';
import type { ReturnedRows } from './returning.ts';
import { allRows, eachBatch, mayChangeWhileRead, type Row, rowsOf, withBufferedRows } from './source-rows.ts';
import { TargetRows } from './target-rows.ts';
import { isIgnorable, okOutcome } from './write-outcome.ts';

const NO_VALUES: readonly Datum[] = [];

interface Assignment extends AssignedValue {
  readonly offset: number;
  readonly position: number;
}

interface UpdateTarget {
  readonly rows: TargetRows;
  readonly assignments: readonly Assignment[];
  readonly assigned: ReadonlySet<number>;
}

export class UpdatePlan {
  readonly readsWholeTable: boolean;
  readonly usage: PlanUsage | undefined;
  readonly #boundUpdate: BoundUpdate;
  readonly #createSourceOperator: OperatorFactory;
  readonly #openExecution: WriteContextFactory;
  readonly #rowSubqueries: RowSubqueries;
  readonly #targets: readonly UpdateTarget[];
  /** There are several assignments, and later ones must see the first table's new values. */
  readonly #assignmentsSeeNewValues: boolean;
  readonly #hasRepeatedTable: boolean;
  /** The change of a row involves no other row. */
  readonly #hasIndependentRows: boolean;
  readonly #hasExpensiveCall: boolean;
  readonly #hasPredictableIntents: boolean;
  /** A batch may be changed before the next is read, provided that there are no triggers or cascades. */
  readonly #updatesWhileReading: boolean;

  constructor(bound: BoundUpdate, catalogOf: CatalogLookup) {
    const { plan, slotCount } = bound.plan;
    this.usage = planUsageOf(plan, bound.plan.initial);
    this.readsWholeTable = readsWholeTable(plan);
    const { environment } = bound.context;
    const changers = new RowChangers(environment.catalog, catalogOf, rowBinder(environment));
    this.#boundUpdate = bound;
    this.#createSourceOperator = compilePlan(plan);
    const initial = compileInitPlans(bound.plan.initial);
    this.#rowSubqueries = new RowSubqueries(initial);
    this.#targets = bound.targets.map((target, i) => {
      const assignments = assignmentsOf(bound, target, i);
      const assigned = new Set(assignments.map(({ offset }) => offset));
      return { rows: new TargetRows(target, bound.targets, changers), assignments, assigned };
    });
    const [first, ...others] = bound.targets;
    this.#hasRepeatedTable = others.some(({ table }) => table.id === first?.table.id);
    this.#hasExpensiveCall = bound.assignments.some(({ value }) => value !== undefined && mayTakeLong(value));
    this.#assignmentsSeeNewValues = bound.assignments.length > 1 && bound.seesNewValues && !this.#hasRepeatedTable;
    this.#hasIndependentRows = this.#targets.every((each) =>
      each.rows.changer.accessesOnlyOwnRow(changedColumns(each)),
    );
    // See `openExecution`.
    const readsByKeyLocks = this.#hasIndependentRows && locksOneRow(bound.plan);
    this.#openExecution = writeOpener(slotCount, initial, countTableReads(bound.plan), plan, readsByKeyLocks);
    const [target] = this.#targets;
    this.#hasPredictableIntents =
      readsByKeyLocks &&
      isUnfilteredPointGet(plan) &&
      !this.#hasExpensiveCall &&
      this.#targets.every(changesIndexPredictably);
    this.#updatesWhileReading =
      this.#targets.length === 1 && target !== undefined && mayChangeWhileRead(plan, changedColumns(target));
  }

  execute(statement: StatementContext, returned?: ReturnedRows): ValueOrPromise<StatementOutcome> {
    return chain(this.#openExecution(statement), (context) => this.#readAndUpdate(statement, context, returned));
  }

  #readAndUpdate(
    statement: StatementContext,
    context: ExecutionContext,
    returned?: ReturnedRows,
  ): ValueOrPromise<StatementOutcome> {
    const evaluation = this.#boundUpdate.ignore ? withIgnore(context.evaluation) : context.evaluation;
    const session = new WriteSession(statement, evaluation, locksOf(context));
    for (const { rows, assigned } of this.#targets)
      if (assigned.size > 0) session.recordAssignedColumns(rows.changer.table, assigned);
    const idChanges = evaluation.session.lastInsertIdChanges;
    const execution = withEvaluation(context, evaluation);
    const evaluateSubquery = this.#rowSubqueries.isEmpty
      ? undefined
      : this.#rowSubqueries.evaluator(execution, positionsOf(this.#boundUpdate.plan.plan.columns));
    returned?.start(execution);
    const run: UpdateExecution = {
      session,
      returned,
      evaluateSubquery,
      idChanges,
      matched: 0,
      changed: 0,
      before: 0,
      seen: new Map(),
    };
    if (this.#hasPredictableIntents) this.#predictIntents(session);
    const source = this.#createSourceOperator(execution);
    const isStreamed = this.#updatesWhileReading && this.#targets[0]?.rows.changer.hasNoSideEffects(session) === true;
    const updateBatch = (batch: Batch): ValueOrPromise<void> => this.#updateAll(run, rowsOf(batch));
    const done = isStreamed
      ? eachBatch(source, evaluation, updateBatch)
      : this.#targets.length === 1
        ? withBufferedRows(source, evaluation, (held) => eachBatch(held.reader(), evaluation, updateBatch))
        : chain(allRows(source, evaluation), (rows) => this.#updateAll(run, rows));
    return chain(done, () => this.#buildOutcome(run));
  }

  #predictIntents(session: WriteSession): void {
    const target = this.#targets[0] as UpdateTarget;
    const { writer } = target.rows.changer;
    if (!mayPredictIntents(session, writer)) return;
    predictIntents(session, writer, (row) => {
      const input: Datum[] = [];
      target.rows.copyIntoPlanRow(input, row.values);
      return predictValues(target, withoutWarnings(session.evaluation), input, row);
    });
  }

  #buildOutcome({ session, matched, changed, idChanges }: UpdateExecution): StatementOutcome {
    const { session: functions } = session.evaluation;
    return okOutcome({
      affectedRows: this.#boundUpdate.context.environment.countFoundRows ? matched : changed,
      // The value of LAST_INSERT_ID(n) is also sent to the client.
      lastInsertId: functions.lastInsertIdChanges === idChanges ? 0 : functions.lastInsertId(),
      info: `Rows matched: ${matched}  Changed: ${changed}  Warnings: ${session.statement.warningCount}`,
    });
  }

  /** Updates the rows. It stays synchronous until a row has to wait or the statement must yield. */
  #updateAll(run: UpdateExecution, rows: readonly Row[]): ValueOrPromise<void> {
    if (rows.length >= MIN_ROWS_AHEAD && this.#shouldPrelockKeys(run)) return this.#updateWithPrelocking(run, rows);
    for (let t = 0; t < this.#targets.length; t++) {
      for (let i = -1; i < rows.length; i++) {
        const pending = this.#processTargetRow(run, rows, t, i);
        if (pending !== undefined) return this.#updateRestAsync(run, rows, t, i, pending);
      }
    }
    run.before += rows.length;
  }

  async #updateRestAsync(
    run: UpdateExecution,
    rows: readonly Row[],
    target: number,
    row: number,
    pending: Promise<void>,
  ): Promise<void> {
    await pending;
    let i = row + 1;
    for (let t = target; t < this.#targets.length; t++) {
      for (; i < rows.length; i++) {
        const waits = this.#processTargetRow(run, rows, t, i);
        if (waits !== undefined) await waits;
      }
      i = -1;
    }
    run.before += rows.length;
  }

  /** Returns whether the rows take and give up unique keys that can be predicted. */
  #shouldPrelockKeys({ session, evaluateSubquery }: UpdateExecution): boolean {
    const [target] = this.#targets;
    if (target === undefined || this.#targets.length > 1 || evaluateSubquery !== undefined) return false;
    const { changer } = target.rows;
    if (!mayLockAhead(session, changer) || target.assignments.some(({ isVolatile }) => isVolatile === true))
      return false;
    const changed = changedColumns(target);
    return changer.table.indexes.some(
      ({ unique, columns }) => unique && columns.some(({ columnOffset }) => changed.has(columnOffset)),
    );
  }

  async #updateWithPrelocking(run: UpdateExecution, rows: readonly Row[]): Promise<void> {
    const { session } = run;
    const target = this.#targets[0] as UpdateTarget;
    const { changer } = target.rows;
    const evaluation = withoutWarnings(session.evaluation);
    const changedKeys = (at: number): readonly Key[] => {
      const input = (rows[at] as Row).slice();
      const row = target.rows.find(session, input);
      if (row === undefined) return [];
      return changedUniqueKeys(session, changer.writer, row, predictValues(target, evaluation, input, row));
    };
    await this.#processTargetRow(run, rows, 0, -1);
    await forEachLockingAhead(session, rows.length, {
      lock: async (from, end) => {
        const keys = evaluateUntilFailure(from, end, changedKeys);
        await session.locks.lockAhead(keys.flat());
        return keys.length;
      },
      process: (at) => this.#processTargetRow(run, rows, 0, at),
    });
    run.before += rows.length;
  }

  /** Processes row `i` of target `t`. An `i` of −1 starts the target. */
  #processTargetRow(run: UpdateExecution, rows: readonly Row[], t: number, i: number): Promise<void> | undefined {
    const target = this.#targets[t] as UpdateTarget;
    if (i < 0) {
      if (t > 0) run.seen.clear();
      if (this.#hasIndependentRows) return undefined;
      const locked = target.rows.changer.rowsAreLocked(run.session);
      return isPromise(locked) ? locked : undefined;
    }
    const changed = this.#updateOne(run, target, rows[i] as Row, run.before + i + 1);
    if (isPromise(changed)) {
      return changed.then((isChanged) => {
        if (isChanged) run.changed++;
        return run.session.pause(this.#hasExpensiveCall);
      });
    }
    if (changed) run.changed++;
    return run.session.pause(this.#hasExpensiveCall);
  }

  /** Returns whether the row has changed, or undefined if IGNORE has skipped it. */
  #updateOne(
    run: UpdateExecution,
    target: UpdateTarget,
    input: Row,
    number: number,
  ): ValueOrPromise<boolean | undefined> {
    const { session } = run;
    const row = target.rows.find(session, input);
    if (row === undefined) return false;
    const known = this.#updatesWhileReading ? undefined : run.seen.get(row.handle);
    if (known !== undefined) {
      if (this.#isVisibleToLaterTargets(target)) target.rows.copyIntoPlanRow(input, known);
      return false;
    }
    const values = row.values.slice();
    // A single streamed scan never returns a row twice, so it needs no tracking.
    if (!this.#updatesWhileReading)
      run.seen.set(row.handle, this.#isVisibleToLaterTargets(target) ? values : NO_VALUES);
    run.matched++;
    const changed = this.#boundUpdate.ignore
      ? this.#updateIgnoringErrors(run, target, input, row, values, number)
      : this.#updateRow(run, target, input, row, values, number);
    const { returned } = run;
    if (returned === undefined && !this.#isVisibleToLaterTargets(target)) return changed;
    return chain(changed, (isChanged) => {
      if (returned === undefined) target.rows.copyIntoPlanRow(input, values);
      else if (isChanged !== undefined) return chain(returned.add(values), () => isChanged);
      return isChanged;
    });
  }

  #isVisibleToLaterTargets(target: UpdateTarget): boolean {
    return this.#targets.length > 1 && target === this.#targets[0] && this.#assignmentsSeeNewValues;
  }

  /** Updates a row under IGNORE. On an ignorable error, the row and its cascades are rolled back, but not its BEFORE triggers. */
  async #updateIgnoringErrors(
    run: UpdateExecution,
    target: UpdateTarget,
    input: readonly Datum[],
    row: StoredRow,
    values: Datum[],
    number: number,
  ): Promise<boolean | undefined> {
    const { session } = run;
    let mark = session.transaction.checkpoint();
    const afterTriggers = (): void => {
      mark = session.transaction.checkpoint();
    };
    try {
      return await this.#updateRow(run, target, input, row, values, number, afterTriggers);
    } catch (error) {
      if (!isIgnorable(error)) throw error;
      session.transaction.rollbackTo(mark);
      for (const [offset, value] of row.values.entries()) values[offset] = value;
      if (error instanceof SqlError) session.evaluation.warnError(error);
      return undefined;
    }
  }

  #updateRow(
    { session, evaluateSubquery }: UpdateExecution,
    target: UpdateTarget,
    input: readonly Datum[],
    row: StoredRow,
    values: Datum[],
    number: number,
    afterTriggers?: () => void,
  ): ValueOrPromise<boolean> {
    const { evaluation } = session;
    const { assignments, assigned } = target;
    const { changer } = target.rows;
    const seen = this.#assignmentsSeeNewValues && target === this.#targets[0] ? input.slice() : input;
    const store = ({ offset, position }: Assignment, next: Datum): void => {
      values[offset] = next;
      if (seen !== input && position >= 0) (seen as Datum[])[position] = next;
    };
    const assignOne = (assignment: Assignment): ValueOrPromise<void> => {
      const { offset, value, assign } = assignment;
      const given = value?.(seen, evaluation) ?? null;
      if (isLargeJsonText(given, changer.table, offset)) {
        const site = { context: evaluation, column: assignedColumn(changer.table, offset), row: number };
        return assignLargeJson(given, site).then((document) => store(assignment, document));
      }
      const next =
        value === undefined
          ? (changer.rules.defaults[offset] as RowValue)(values, evaluation, number)
          : // A BEFORE trigger may still replace NULL in a NOT NULL column.
            given === null && changer.triggers.hasBefore('UPDATE')
            ? null
            : assign(evaluation, given, number);
      return store(assignment, next);
    };
    let pending: ValueOrPromise<void> = evaluateSubquery && Promise.resolve();
    let done = 0;
    while (pending === undefined && done < assignments.length) pending = assignOne(assignments[done++] as Assignment);
    if (!isPromise(pending)) return changer.update(session, row, values, assigned, number, afterTriggers);
    return pending
      .then(() => assignInOrder(assignments.slice(done), seen, evaluateSubquery, assignOne))
      .then(() => changer.update(session, row, values, assigned, number, afterTriggers));
  }
}

function assignmentsOf({ assignments }: BoundUpdate, target: BoundTarget, index: number): readonly Assignment[] {
  return assignments
    .filter((assignment) => assignment.target === index)
    .map(({ offset, value }) => {
      const position = target.positions[offset] ?? -1;
      return { offset, position, ...updatedValue(value, assignedColumn(target.table, offset), position, false) };
    });
}

/** Returns the values that the row will get, and assigns them in `input` too. */
function predictValues(target: UpdateTarget, evaluation: EvaluationContext, input: Datum[], row: StoredRow): Datum[] {
  const { changer } = target.rows;
  const values = row.values.slice();
  for (const { offset, position, value, assign } of target.assignments) {
    values[offset] =
      value === undefined
        ? (changer.rules.defaults[offset] as RowValue)(values, evaluation, 1)
        : assign(evaluation, value(input, evaluation) ?? null, 1);
    if (position >= 0) input[position] = values[offset];
  }
  if (isSameRow(row.values, values)) return values;
  for (const { offset, value } of changer.rules.onUpdateNow)
    if (!target.assigned.has(offset)) values[offset] = value(values, evaluation, 1);
  changer.computeGeneratedAndCheck({ evaluation }, values, 1, row.values);
  return values;
}

/** JSON may take long to parse, and the first vector of a column decides its format, so neither is assigned twice. */
function changesIndexPredictably(target: UpdateTarget): boolean {
  const { columns, indexes } = target.rows.changer.table;
  const isRepeatable = ({ offset, isVolatile }: Assignment): boolean =>
    isVolatile !== true && columns[offset]?.type.name !== 'json' && columns[offset]?.type.vector === undefined;
  const changed = changedColumns(target);
  return (
    target.assignments.every(isRepeatable) &&
    indexes.some((index) => index.columns.some(({ columnOffset }) => changed.has(columnOffset)))
  );
}

/** Returns the columns that may change: assigned, generated and ON UPDATE columns. */
function changedColumns({ rows, assigned }: UpdateTarget): ReadonlySet<number> {
  const { generated, onUpdateNow } = rows.changer.rules;
  return new Set([...assigned, ...[...generated, ...onUpdateNow].map(({ offset }) => offset)]);
}

interface UpdateExecution {
  readonly session: WriteSession;
  readonly evaluateSubquery: RowSubqueryEvaluator | undefined;
  readonly returned: ReturnedRows | undefined;
  readonly idChanges: number;
  /** The number of rows in earlier batches. */
  before: number;
  /** The current table's processed rows by old handle, with their new values if later tables need them. */
  readonly seen: Map<string, readonly Datum[]>;
  matched: number;
  changed: number;
}
