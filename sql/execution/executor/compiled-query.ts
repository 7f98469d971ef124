/**
 * A query that is compiled for execution: the factory of its operators, the uncorrelated subqueries that run before
 * them, and how it reads from storage.
 */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { type FieldType, LazyOperator, type Operator } from '../../../engine/index.ts';
import type { PreparedPlan } from '../../planning/binder/prepare-query.ts';
import type { StatementContext } from '../../statement/statement-context.ts';
import { compilePlan } from './compile-plan.ts';
import {
  countTableReads,
  locksOneRow,
  type OperatorFactory,
  openExecution,
  type RowAccess,
} from './execution-context.ts';
import { type CompiledInitialSubquery, compileInitPlans, evaluateInitialSubqueries } from './initial-subqueries.ts';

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
    this.#createOperator = compilePlan(plan, undefined, access === 'read');
    this.#initialSubqueries = compileInitPlans(initial);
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
      return new LazyOperator(this.#outputTypes, async () => {
        await evaluateInitialSubqueries(this.#initialSubqueries, context);
        return this.#createOperator(context);
      });
    });
  }
}
