/**
 * Predicate pushdown into a common table expression with several references. It is computed once for all of them, so it
 * may omit only the rows that every reference rejects. The references keep their own conditions.
 */

import { groupBy } from '../../../../base/index.ts';
import type { Expression } from '../../../../engine/index.ts';
import {
  columnOf,
  combineConditions,
  isVolatile,
  readsOnlyColumns,
  substituteColumns,
  uidsOf,
} from '../../plan/expressions.ts';
import { type CteReference, childrenOf, type LogicalPlan } from '../../plan/logical-plan.ts';
import { hasSideEffects } from '../../plan/plan-walk.ts';

interface FilteredReference {
  readonly reference: CteReference;
  readonly conditions: readonly Expression[];
}

/** Sets `neededRows` of each definition whose references are all in `plan` and all have a filter directly above them. */
export function filterSharedCtes(plan: LogicalPlan): LogicalPlan {
  for (const [definition, references] of groupBy(filteredReferences(plan), ({ reference }) => reference.definition)) {
    const { plan: query, isKept } = definition;
    // A subquery that the statement uses in several places repeats its reference.
    const count = new Set(references.map(({ reference }) => reference.columns[0]?.uid)).size;
    if (query === undefined || isKept === true || count !== definition.references || hasSideEffects(query)) continue;
    const filters = references.flatMap((reference) => filterOf(reference, query) ?? []);
    if (filters.length === references.length) definition.neededRows = combineConditions('or', filters);
  }
  return plan;
}

function filteredReferences(plan: LogicalPlan, conditions: readonly Expression[] = []): FilteredReference[] {
  if (plan.kind === 'cte-reference') return [{ reference: plan, conditions }];
  if (plan.kind === 'selection') return filteredReferences(plan.child, plan.conditions);
  return childrenOf(plan).flatMap((child) => filteredReferences(child));
}

/** Returns the conditions of a reference in terms of the columns of the query, or undefined if it has none. */
function filterOf({ reference, conditions }: FilteredReference, query: LogicalPlan): Expression | undefined {
  const own = uidsOf(reference.columns);
  const usable = conditions.filter((condition) => readsOnlyColumns(condition, own) && !isVolatile(condition));
  if (usable.length === 0) return undefined;
  const byUid = new Map(query.columns.map((column, i) => [reference.columns[i]?.uid ?? -1, columnOf(column)]));
  return substituteColumns(combineConditions('and', usable), byUid);
}
