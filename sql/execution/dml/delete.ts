/**
 * Executes DELETE. It reads and locks the rows, and deletes them with their foreign key cascades and triggers. A
 * single-table DELETE without cascades or triggers deletes each batch of rows before it reads the next batch.
 */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { type Batch, type Handle, type SpillableRowBuffer, SqlError } from '../../../engine/index.ts';
import type { BoundWrite } from '../../planning/binder/bind-write.ts';
import { rowBinder } from '../../planning/binder/table-expression.ts';
import { deleteInBatches, type LockedFamily } from '../../schema/table/cascade-batches.ts';
import { type RowChanger, RowChangers } from '../../schema/table/row-changer.ts';
import type { StoredRow } from '../../schema/table/stored-row.ts';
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
} from '../executor/execution-context.ts';
import { compileInitPlans, type WriteContextFactory, writeOpener } from '../executor/initial-subqueries.ts';
import { planUsageOf } from '../executor/plan-usage.ts';
import { readsWholeTable } from '../executor/select-plan.ts';
import type { CatalogLookup } from './guarded-write.ts';
import { isUnfilteredPointGet, mayPredictIntents, predictIntents } from './predicted-intents.ts';
import type { ReturnedRows } from './returning.ts';
import { eachBatch, mayChangeWhileRead, type Row, rowsOf, withBufferedRows } from './source-rows.ts';
import { TargetRows } from './target-rows.ts';
import { isIgnorable, okOutcome } from './write-outcome.ts';

const NO_COLUMNS: ReadonlySet<number> = new Set();

/** The deletion of buffered rows from one table. */
interface TargetDeletion {
  readonly target: TargetRows;
  readonly session: WriteSession;
  /** The rows that have already been deleted. */
  readonly seen: Set<Handle>;
  readonly returned: ReturnedRows | undefined;
}

export class DeletePlan {
  readonly readsWholeTable: boolean;
  readonly usage: PlanUsage | undefined;
  readonly #boundDelete: BoundWrite;
  readonly #catalogOf: CatalogLookup;
  readonly #createSourceOperator: OperatorFactory;
  readonly #openExecution: WriteContextFactory;
  readonly #targets: readonly TargetRows[];
  readonly #removesWhileReading: boolean;
  readonly #hasPredictableIntents: boolean;

  constructor(bound: BoundWrite, catalogOf: CatalogLookup) {
    const { plan, slotCount } = bound.plan;
    this.usage = planUsageOf(plan, bound.plan.initial);
    this.readsWholeTable = readsWholeTable(plan);
    const { environment } = bound.context;
    const changers = new RowChangers(environment.catalog, catalogOf, rowBinder(environment));
    this.#boundDelete = bound;
    this.#catalogOf = catalogOf;
    this.#createSourceOperator = compilePlan(plan);
    const initial = compileInitPlans(bound.plan.initial);
    this.#targets = bound.targets.map((target) => new TargetRows(target, bound.targets, changers));
    // See `openExecution`.
    const readsByKeyLocks =
      locksOneRow(bound.plan) && this.#targets.every(({ changer }) => changer.accessesOnlyOwnRow());
    this.#openExecution = writeOpener(slotCount, initial, countTableReads(bound.plan), plan, readsByKeyLocks);
    this.#hasPredictableIntents = readsByKeyLocks && isUnfilteredPointGet(plan);
    this.#removesWhileReading = bound.targets.length === 1 && mayChangeWhileRead(plan, NO_COLUMNS);
  }

  execute(statement: StatementContext, returned?: ReturnedRows): ValueOrPromise<StatementOutcome> {
    return chain(this.#openExecution(statement), (context) => this.#readAndDelete(statement, context, returned));
  }

  #readAndDelete(
    statement: StatementContext,
    context: ExecutionContext,
    returned?: ReturnedRows,
  ): ValueOrPromise<StatementOutcome> {
    returned?.start(context);
    const session = new WriteSession(statement, context.evaluation, locksOf(context));
    const source = this.#createSourceOperator(context);
    const [target] = this.#targets;
    const writer = this.#hasPredictableIntents ? target?.changer.writer : undefined;
    if (writer !== undefined && mayPredictIntents(session, writer)) predictIntents(session, writer);
    if (!this.#removesWhileReading || target?.changer.hasNoSideEffects(session) !== true) {
      return withBufferedRows(source, context.evaluation, (held) => this.#removeAll(held, session, returned));
    }
    let affectedRows = 0;
    const removeBatch = (batch: Batch): ValueOrPromise<void> => {
      const rows = rowsOf(batch)
        .map((row) => target.find(session, row))
        .filter((row) => row !== undefined);
      affectedRows += rows.length;
      return removeRows(target, session, rows, returned);
    };
    return chain(eachBatch(source, context.evaluation, removeBatch), () =>
      this.#buildOutcome(session, [[target, affectedRows]]),
    );
  }

  #buildOutcome(session: WriteSession, removed: readonly (readonly [TargetRows, number])[]): StatementOutcome {
    const count = (sign: number): void => {
      for (const [{ changer }, rows] of removed)
        session.countRows(this.#catalogOf(changer.table).statistics, changer.table, sign * rows);
    };
    count(-1);
    session.statement.setRetryUndo(() => count(1));
    return okOutcome({ affectedRows: removed.reduce((sum, [, rows]) => sum + rows, 0) });
  }

  /** Deletes the buffered rows from each target table in turn. */
  async #removeAll(
    held: SpillableRowBuffer,
    session: WriteSession,
    returned?: ReturnedRows,
  ): Promise<StatementOutcome> {
    const removed: [TargetRows, number][] = [];
    for (const target of this.#targets) {
      const deletion = { target, session, seen: new Set<Handle>(), returned };
      await target.changer.rowsAreLocked(session);
      const remove = target.changer.isWithoutChildren(session) ? this.#removeRows : this.#deleteParentRows;
      await eachBatch(held.reader(), session.evaluation, (batch) => remove(deletion, rowsOf(batch)));
      removed.push([target, deletion.seen.size]);
    }
    return this.#buildOutcome(session, removed);
  }

  readonly #removeRows = (
    { target, session, seen, returned }: TargetDeletion,
    input: readonly Row[],
  ): ValueOrPromise<void> => {
    const rows: StoredRow[] = [];
    for (const values of input) {
      const row = target.find(session, values);
      if (row === undefined || seen.has(row.handle)) continue;
      seen.add(row.handle);
      rows.push(row);
    }
    return removeRows(target, session, rows, returned);
  };

  /** Deletes parent rows one by one, because an earlier cascade may have removed a row, which is then not counted. */
  readonly #deleteParentRows = async (deletion: TargetDeletion, input: readonly Row[]): Promise<void> => {
    const { target, session, returned } = deletion;
    // Triggers and stored functions may add children between two rows.
    if (target.changer.triggers.has('DELETE') || returned?.hasSubqueries === true) {
      for (const values of input) await this.#deleteParentRow(deletion, values, undefined);
      return;
    }
    await deleteInBatches(session, target.changer, {
      count: input.length,
      depth: 0,
      rowAt: (at) => target.find(session, input[at] as Row),
      remove: (at, family) => this.#deleteParentRow(deletion, input[at] as Row, family),
    });
  };

  async #deleteParentRow(
    { target, session, seen, returned }: TargetDeletion,
    values: Row,
    family: LockedFamily | undefined,
  ): Promise<void> {
    const row = target.find(session, values);
    if (row === undefined || seen.has(row.handle)) return;
    const result = returned && (await returned.evaluate(row.values));
    let mark = this.#boundDelete.ignore ? session.transaction.checkpoint() : undefined;
    const afterTriggers = (): void => {
      if (mark !== undefined) mark = session.transaction.checkpoint();
    };
    try {
      const { changer } = target;
      await (family ? changer.removeFamily(session, row, family) : changer.remove(session, [row], afterTriggers));
      seen.add(row.handle);
    } catch (error) {
      if (mark === undefined || !isIgnorable(error)) throw error;
      session.transaction.rollbackTo(mark);
      if (error instanceof SqlError) session.evaluation.warnError(error);
    }
    if (result !== undefined && seen.has(row.handle)) await returned?.append(result);
    const pause = session.pause();
    if (pause !== undefined) await pause;
  }
}

function removeRows(
  { changer }: TargetRows,
  session: WriteSession,
  rows: readonly StoredRow[],
  returned: ReturnedRows | undefined,
): ValueOrPromise<void> {
  return returned === undefined ? changer.remove(session, rows) : returnAndRemove(changer, session, rows, returned);
}

/** As in MariaDB, RETURNING is evaluated just before its row is deleted. */
async function returnAndRemove(
  changer: RowChanger,
  session: WriteSession,
  rows: readonly StoredRow[],
  returned: ReturnedRows,
): Promise<void> {
  for (const row of rows) {
    const added = returned.add(row.values);
    if (added !== undefined) await added;
    if (returned.hasSubqueries) await changer.remove(session, [row]);
  }
  if (!returned.hasSubqueries) await changer.remove(session, rows);
}
