/**
 * A query that is compiled for execution: the factory of its operators, the uncorrelated subqueries that run before
 * them, and how it reads from storage.
 */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import type { FieldType, Operator } from '../../../engine/index.ts';
import type { PreparedPlan } from '../../planning/binder/prepare-query.ts';
import type { StatementContext } from '../../statement/statement-context.ts';
import { compilePlan } from './compile-plan.ts';
import {
  countTableReads,
  type ExecutionContext,
  locksOneRow,
  type OperatorFactory,
  openExecution,
  type RowAccess,
} from './execution-context.ts';
import { type CompiledInitialSubquery, compileInitial, evaluateInitialSubqueries } from './initial-subqueries.ts';

export class CompiledQuery {
  readonly #outputTypes: readonly FieldType[];
  readonly #createOperator: OperatorFactory;
  readonly #initialSubqueries: readonly CompiledInitialSubquery[];
  readonly #parameterSlotCount: number;
  readonly #rowAccessMode: RowAccess;
  readonly #tableReadCount: number;
  /** See `openExecution`. */
  readonly #readsByKeyLocks: boolean;

  constructor({ plan, initial, slotCount }: PreparedPlan, access: RowAccess, readsTables: boolean) {
    this.#outputTypes = plan.columns.map((column) => column.type);
    this.#createOperator = compilePlan(plan);
    this.#initialSubqueries = compileInitial(initial);
    this.#parameterSlotCount = slotCount;
    this.#rowAccessMode = access;
    this.#tableReadCount = access === 'read' && !readsTables ? 0 : countTableReads({ plan, initial });
    this.#readsByKeyLocks = locksOneRow({ plan, initial });
  }

  /** Creates the operator for one execution. The caller opens it. */
  open(statement: StatementContext): ValueOrPromise<Operator> {
    const opened = openExecution(
      statement,
      this.#parameterSlotCount,
      this.#rowAccessMode,
      this.#tableReadCount,
      this.#readsByKeyLocks,
    );
    return chain(opened, (context) => {
      if (this.#initialSubqueries.length === 0) return this.#createOperator(context);
      return new InitialSubqueriesOperator(this.#initialSubqueries, this.#createOperator, context, this.#outputTypes);
    });
  }
}

/** Evaluates the initial subqueries when it is opened, and then delegates to the plan's operator. */
class InitialSubqueriesOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #initialSubqueries: readonly CompiledInitialSubquery[];
  readonly #createOperator: OperatorFactory;
  readonly #context: ExecutionContext;
  #inner: Operator | undefined;

  constructor(
    initial: readonly CompiledInitialSubquery[],
    make: OperatorFactory,
    context: ExecutionContext,
    output: readonly FieldType[],
  ) {
    this.output = output;
    this.#initialSubqueries = initial;
    this.#createOperator = make;
    this.#context = context;
  }

  async open(): Promise<void> {
    await evaluateInitialSubqueries(this.#initialSubqueries, this.#context);
    this.#inner = this.#createOperator(this.#context);
    await this.#inner.open();
  }

  next(): ReturnType<Operator['next']> {
    return this.#inner?.next() ?? null;
  }

  close(): ValueOrPromise<void> {
    return this.#inner?.close();
  }
}
