/** EXPLAIN ANALYZE, which runs a query to completion and returns the statistics of its operators. */

import { type Batch, drainBatches, type FieldType, fieldTypes } from '../../../engine/index.ts';
import type { PreparedPlan } from '../../planning/binder/prepare-query.ts';
import type { StatementContext } from '../../statement/statement-context.ts';
import { compileInstrumented } from '../executor/compile-plan.ts';
import type { CompiledQuery } from '../executor/compiled-query.ts';
import { OperatorProfiler } from '../executor/instrumented-operator.ts';
import { explainTree } from './explain-tree.ts';
import { separateFilters } from './separate-filters.ts';

export const TREE_COLUMN_TYPE: FieldType = fieldTypes.longtext();

/** Returns the annotated plan tree as text. `compile` compiles the query for the process in which it runs. */
export async function analyzeQuery(
  { plan, initial, slotCount }: PreparedPlan,
  statement: StatementContext,
  compile: (prepared: PreparedPlan) => Pick<CompiledQuery, 'open'>,
): Promise<string> {
  const { evaluation } = statement;
  const apart: PreparedPlan = {
    plan: separateFilters(plan),
    initial: initial.map((subquery) => ({ ...subquery, plan: separateFilters(subquery.plan) })),
    slotCount,
  };
  const watch = new OperatorProfiler(() => evaluation.currentMicros() / 1000);
  const source = await compileInstrumented(watch, () => compile(apart)).open(statement);
  try {
    await source.open();
    await drainBatches(source, evaluation, () => undefined);
  } finally {
    await source.close();
  }
  return explainTree([apart.plan, ...apart.initial.map((subquery) => subquery.plan)], watch);
}

export function planTextToBatch(tree: string): Batch {
  return { length: 1, columns: [{ kind: 'plain', type: TREE_COLUMN_TYPE, values: [tree] }] };
}
