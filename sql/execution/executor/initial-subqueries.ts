/**
 * Uncorrelated subqueries. Each is evaluated once before the main plan, and its result is stored in a parameter slot.
 */

import { chain, defined, type ValueOrPromise } from '../../../base/index.ts';
import { type Datum, reportSeveralRows, SqlError } from '../../../engine/index.ts';
import type { PhysicalInitialSubquery } from '../../planning/binder/prepare-query.ts';
import type { PhysicalPlan } from '../../planning/plan/physical-plan.ts';
import type { StatementContext } from '../../statement/statement-context.ts';
import { compilePlan } from './compile-plan.ts';
import { type ExecutionContext, type OperatorFactory, openExecution } from './execution-context.ts';

export interface CompiledInitialSubquery extends Omit<PhysicalInitialSubquery, 'plan'> {
  readonly make: OperatorFactory;
}

export function compileInitPlans(subqueries: readonly PhysicalInitialSubquery[]): readonly CompiledInitialSubquery[] {
  return subqueries.map(({ plan, ...subquery }) => ({ ...subquery, make: compilePlan(plan) }));
}

/** Skips the subqueries that run for each row; see `row-subqueries.ts`. */
export async function evaluateInitialSubqueries(
  subqueries: readonly CompiledInitialSubquery[],
  context: ExecutionContext,
): Promise<void> {
  const { parameters, evaluation } = context;
  for (const subquery of subqueries) {
    if (subquery.inputs !== undefined) continue;
    try {
      parameters[subquery.slot] = await evaluateSubquery(subquery, context);
    } catch (error) {
      if (subquery.defersErrors !== true || !isCausedByData(error)) throw error;
      defined(evaluation.parameterErrors, 'an execution with subqueries keeps their errors').set(subquery.slot, error);
    }
  }
}

/** The SQLSTATE classes for no data, CASE not found, cardinality violation, data exception and routine exception. */
const DATA_ERROR_CLASSES: ReadonlySet<string> = new Set(['02', '20', '21', '22', '2F']);
/** The conversion errors with the general SQLSTATE: an incorrect value for a column, a type or a function. */
const CONVERSION_ERRORS: ReadonlySet<number> = new Set([1265, 1366, 1411, 1525]);

/** Other errors, such as a deadlock or a KILL, end the statement whether or not it needs the subquery. */
function isCausedByData(error: unknown): error is SqlError {
  if (!(error instanceof SqlError)) return false;
  return DATA_ERROR_CLASSES.has(error.sqlState.slice(0, 2)) || CONVERSION_ERRORS.has(error.errno);
}

export type WriteContextFactory = (statement: StatementContext) => ValueOrPromise<ExecutionContext>;

/**
 * Returns a function that opens the execution of a write statement and evaluates its initial subqueries. `source` is
 * the plan that finds the rows to change.
 */
export function writeOpener(
  slotCount: number,
  subqueries: readonly CompiledInitialSubquery[],
  tableReads: number,
  source?: PhysicalPlan,
  readsByKeyLocks = false,
): WriteContextFactory {
  const access = source?.kind === 'point-get' && subqueries.length === 0 ? 'write-one' : 'write';
  return (statement) =>
    chain(openExecution(statement, slotCount, access, tableReads, readsByKeyLocks), (context) =>
      subqueries.length === 0 ? context : evaluateInitialSubqueries(subqueries, context).then(() => context),
    );
}

export async function evaluateSubquery(
  { make, mode }: CompiledInitialSubquery,
  context: ExecutionContext,
): Promise<Datum> {
  const operator = make(context);
  try {
    await operator.open();
    const first = await operator.next();
    if (mode === 'exists') return first === null ? 0 : 1;
    if (first === null) return null;
    if (first.length > 1 || (await operator.next()) !== null) return reportSeveralRows(context.evaluation);
    return first.columns[0]?.values[0] ?? null;
  } finally {
    await operator.close();
  }
}
