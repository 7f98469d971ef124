/** The state of one execution of a plan: the statement's context, its parameters and its reader. */

import { chain, defined, isPromise, type KeyRange, type ValueOrPromise } from '../../../base/index.ts';
import {
  type Datum,
  deriveEvaluation,
  type EvaluationContext,
  type Operator,
  type Spool,
  type TableInfo,
} from '../../../engine/index.ts';
import type { Reader, Transaction } from '../../../tikv-lite/index.ts';
import type { PreparedPlan } from '../../planning/binder/prepare-query.ts';
import type { CteDefinition } from '../../planning/plan/logical-plan.ts';
import { type PhysicalPlan, type PhysicalVirtualScan, physicalChildren } from '../../planning/plan/physical-plan.ts';
import { historicalSnapshotOf } from '../../schema/catalog/versions/past-schema.ts';
import type { ColumnFilter } from '../../schema/catalog/virtual-schema.ts';
import { LockingReader } from '../../schema/table/locking-reader.ts';
import { StatementLocks } from '../../schema/table/statement-locks.ts';
import type { StatementContext } from '../../statement/statement-context.ts';

/** A filter that a join has derived from its keys for one column of a system table's scan. */
export interface JoinFilter {
  readonly scan: PhysicalVirtualScan;
  readonly position: number;
  readonly filter: ColumnFilter;
}

/** Returns the lock context of a statement that was opened for locking. */
export function locksOf(context: ExecutionContext): StatementLocks {
  return defined(context.locks, 'a write has a transaction');
}

/** Returns an evaluation context whose parameter array has `slotCount` entries. */
function withParameterSlots(evaluation: EvaluationContext, slotCount: number): EvaluationContext {
  const parameters = evaluation.parameters.slice();
  while (parameters.length < slotCount) parameters.push(null);
  return deriveEvaluation(evaluation, { parameters, parameterErrors: new Map() });
}

const TABLE_READING_PLAN_KINDS: ReadonlySet<PhysicalPlan['kind']> = new Set([
  'point-get',
  'scan',
  'reader',
  'text-search',
  'stored-call',
]);

export type OperatorFactory = (context: ExecutionContext) => Operator;

/** The reader for statements without tables, which need no timestamp. */
const noReader: Reader = {
  get: () => undefined,
  batchGet: () => new Map(),
  scan: () => ({ next: () => [], close: () => undefined }),
};

export class ExecutionContext {
  readonly statement: StatementContext;
  readonly evaluation: EvaluationContext;
  /** The statement's parameters, followed by the slots that Apply operators and initial subqueries fill. */
  readonly parameters: Datum[];
  /** It takes shared locks if the statement locks all that it reads. */
  readonly reader: Reader;
  /** Present for statements that lock rows. */
  readonly locks: StatementLocks | undefined;
  /** The parent context that owns the maps, if this context is derived from another. */
  readonly #parent: ExecutionContext | undefined;
  #spools: Map<CteDefinition, Spool> | undefined;
  #cteWorkingTables: Map<CteDefinition, () => Operator> | undefined;
  #runtimeScanRanges: Map<number, readonly KeyRange[]> | undefined;
  #joinFilters: Map<object, readonly JoinFilter[]> | undefined;

  constructor(
    statement: StatementContext,
    evaluation: EvaluationContext,
    reader: Reader,
    locks: StatementLocks | undefined,
    whole?: ExecutionContext,
  ) {
    this.statement = statement;
    this.evaluation = evaluation;
    this.parameters = whole?.parameters ?? (evaluation.parameters as Datum[]);
    this.#parent = whole;
    this.reader = reader;
    this.locks = locks;
  }

  /** Common table expressions that several references share. */
  get spools(): Map<CteDefinition, Spool> {
    this.#spools ??= this.#parent?.spools ?? new Map();
    return this.#spools;
  }

  /** The key ranges that each index join requests from its right side, by join number. */
  get runtimeScanRanges(): Map<number, readonly KeyRange[]> {
    this.#runtimeScanRanges ??= this.#parent?.runtimeScanRanges ?? new Map();
    return this.#runtimeScanRanges;
  }

  /** The current filters on system tables, by the join key that they come from. */
  get joinFilters(): Map<object, readonly JoinFilter[]> {
    this.#joinFilters ??= this.#parent?.joinFilters ?? new Map();
    return this.#joinFilters;
  }

  /** The previous iteration's rows, inside the step of a recursive common table expression. */
  get cteWorkingTables(): Map<CteDefinition, () => Operator> {
    this.#cteWorkingTables ??= this.#parent?.cteWorkingTables ?? new Map();
    return this.#cteWorkingTables;
  }
}

/** Returns the same execution with a different evaluation context, for a part of its plan. */
export function withEvaluation(context: ExecutionContext, evaluation: EvaluationContext): ExecutionContext {
  return new ExecutionContext(context.statement, evaluation, context.reader, context.locks, context);
}

/** Makes an operator on `table` read the table's own snapshot, without locks, if it is a table of the past. */
export function withTableSnapshot(table: TableInfo, factory: OperatorFactory): OperatorFactory {
  const reader = historicalSnapshotOf(table);
  if (reader === undefined) return factory;
  return (context) => factory(new ExecutionContext(context.statement, context.evaluation, reader, undefined, context));
}

/**
 * How a statement uses the rows that it reads. 'share' locks them, even in a read-only transaction. 'write-one' reads a
 * single key and does nothing if the row is missing.
 */
export type RowAccess = 'read' | 'share' | 'write' | 'write-one';

/**
 * Opens the reader that the statement needs: a snapshot reader, or a current reader that can lock. For `tableReads`,
 * see `countTableReads`. With `readsByKeyLocks`, the statement reads only the values that its key locks return. Those are the
 * newest whatever the timestamp, so it need not fetch one.
 */
export function openExecution(
  statement: StatementContext,
  slotCount: number,
  access: RowAccess,
  tableReads: number,
  readsByKeyLocks = false,
): ValueOrPromise<ExecutionContext> {
  const evaluation =
    slotCount > statement.evaluation.parameters.length
      ? withParameterSlots(statement.evaluation, slotCount)
      : statement.evaluation;
  if (tableReads === 0 && access === 'read') return new ExecutionContext(statement, evaluation, noReader, undefined);
  const { transaction: control } = statement;
  if (access === 'read' && control.locksReads !== true) {
    const reader = control.consistentReader();
    if (isPromise(reader)) return reader.then((late) => new ExecutionContext(statement, evaluation, late, undefined));
    return new ExecutionContext(statement, evaluation, reader, undefined);
  }
  return chain(
    access === 'read' || access === 'share' ? control.transactionForLocking() : control.transactionForWriting(),
    (transaction) => {
      const isStale = readsByKeyLocks && control.mayLockAtStartTs === true && hasRemoteShoalStores(transaction);
      return chain(isStale ? transaction.startTs : control.forUpdateTs(), (forUpdateTs) => {
        const skipsMissingKey = access === 'write-one' && control.isAutocommit;
        const locks = new StatementLocks({
          transaction,
          forUpdateTs,
          control,
          readsMore: tableReads > 1,
          skipsMissingKey,
          isStale,
        });
        const reader = locks.locksReads ? new LockingReader(locks, { mode: 'shared' }) : locks.first.reader;
        return new ExecutionContext(statement, evaluation, reader, locks);
      });
    },
  );
}

function hasRemoteShoalStores(transaction: Transaction): boolean {
  return transaction.lockAhead !== undefined && transaction.ranges?.areLocked === true;
}

/** Returns whether all that the plan reads is one row, which it locks exclusively by a unique key. */
export function locksOneRow({ plan, initial }: Pick<PreparedPlan, 'plan' | 'initial'>): boolean {
  if (initial.length > 0) return false;
  if (plan.kind === 'point-get') return plan.lock?.kind === 'update' && plan.lock.wait !== 'skip-locked';
  const [child, other] = physicalChildren(plan);
  if (child === undefined || other !== undefined || TABLE_READING_PLAN_KINDS.has(plan.kind)) return false;
  return locksOneRow({ plan: child, initial });
}

/** Counts the steps of a statement that read tables, calls of stored functions included. */
export function countTableReads({ plan, initial }: Pick<PreparedPlan, 'plan' | 'initial'>): number {
  const count = (step: PhysicalPlan): number =>
    physicalChildren(step).reduce((sum, child) => sum + count(child), TABLE_READING_PLAN_KINDS.has(step.kind) ? 1 : 0);
  return initial.reduce((sum, subquery) => sum + count(subquery.plan), count(plan));
}
