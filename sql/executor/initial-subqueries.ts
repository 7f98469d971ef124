/**
 * Uncorrelated subqueries. Each is evaluated once before the main plan, and its result is stored in a parameter slot.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import { type Datum, type Operator, sqlErrors } from '../../engine/index.ts';
import type { PhysicalInitialSubquery } from '../binder/prepare-query.ts';
import type { RowSubquery } from '../binder/row-subquery.ts';
import type { PhysicalPlan } from '../plan/physical-plan.ts';
import type { StatementContext } from '../statement/statement-context.ts';
import { compilePlan, forgetSpools } from './compile-plan.ts';
import { type ExecutionContext, type OperatorFactory, openExecution } from './execution-context.ts';

export interface CompiledInitialSubquery {
  readonly slot: number;
  readonly mode: 'scalar' | 'exists';
  readonly make: OperatorFactory;
}

export function compileInitial(subqueries: readonly PhysicalInitialSubquery[]): readonly CompiledInitialSubquery[] {
  return subqueries.map(({ slot, mode, plan }) => ({ slot, mode, make: compilePlan(plan) }));
}

export async function evaluateInitial(
  subqueries: readonly CompiledInitialSubquery[],
  context: ExecutionContext,
): Promise<void> {
  for (const { slot, mode, make } of subqueries) {
    context.parameters[slot] = await evaluateOne(make(context), mode);
  }
}

/**
 * Re-evaluates a subquery that depends on a row. Common table expressions that it materializes for that row are
 * discarded afterwards.
 */
export async function evaluateForRow(
  subquery: CompiledInitialSubquery,
  { inputs }: RowSubquery,
  row: readonly Datum[],
  context: ExecutionContext,
): Promise<void> {
  const { parameters, spools } = context;
  for (const [position, slot] of inputs) parameters[slot] = row[position] ?? null;
  const kept = new Set(spools.keys());
  await evaluateInitial([subquery], context);
  await forgetSpools(
    context,
    [...spools.keys()].filter((definition) => !kept.has(definition)),
  );
}

/**
 * Opens the execution of a write statement and evaluates its initial subqueries. `source` is the plan that finds the
 * rows to change.
 */
export function openWriting(
  statement: StatementContext,
  slotCount: number,
  subqueries: readonly CompiledInitialSubquery[],
  tableReads: number,
  source?: PhysicalPlan,
): ValueOrPromise<ExecutionContext> {
  const access = source?.kind === 'point-get' && subqueries.length === 0 ? 'write-one' : 'write';
  return chain(openExecution(statement, slotCount, access, tableReads), (context) =>
    subqueries.length === 0 ? context : evaluateInitial(subqueries, context).then(() => context),
  );
}

async function evaluateOne(operator: Operator, mode: 'scalar' | 'exists'): Promise<Datum> {
  await operator.open();
  try {
    const first = await operator.next();
    if (mode === 'exists') return first === null ? 0 : 1;
    if (first === null) return null;
    if (first.length > 1 || (await operator.next()) !== null) throw sqlErrors.subqueryNo1Row();
    return first.columns[0]?.values[0] ?? null;
  } finally {
    await operator.close();
  }
}
