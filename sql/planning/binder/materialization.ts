/**
 * Decides which derived tables are materialized before the outer query reads them. MySQL materializes all that it
 * cannot merge. That is observable only if the query has side effects (variable assignments, SLEEP), so all others stay
 * part of the outer plan.
 */

import type { Steps } from '../../../base/index.ts';
import { type Expression, hasComputedScale, isOrderedIndex, roundedToDeclaredScale } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { columnOrigins } from '../plan/column-origins.ts';
import { columnOf } from '../plan/expressions.ts';
import type { AggregateCall, LogicalPlan } from '../plan/logical-plan.ts';
import { project } from '../plan/plan-builders.ts';
import { hasSideEffects } from '../plan/plan-walk.ts';
import { COLLECTING_AGGREGATES } from '../plan/speculation.ts';
import { containsNode } from './ast-walk.ts';
import type { BindContext } from './bind-context.ts';
import type { BoundQuery, QueryBlock } from './block.ts';
import { callsFunctionWithEffects } from './subquery-effects.ts';

export function isMaterializedQuery(query: ast.QueryExpression, bound: BoundQuery): boolean {
  return (hasSideEffects(bound.plan) || callsFunctionWithEffects(bound.plan)) && !isMergeable(query);
}

const UNMERGEABLE_KINDS: readonly unknown[] = ['aggregate', 'window-function', 'variable-assignment', 'subquery'];

function isMergeable({ body, limit }: ast.QueryExpression): boolean {
  if (body.kind !== 'select' || limit !== undefined || body.from.length === 0 || body.distinct) return false;
  if (body.groupBy !== undefined || body.having !== undefined || body.qualify !== undefined) return false;
  return !containsNode(body.items, ({ kind }) => UNMERGEABLE_KINDS.includes(kind));
}

/* ------------------------------------------------------------------ rounding */

// Rounds the results of decimal division where MySQL does. MySQL keeps extra digits in a quotient until it stores the
// value in a temporary table, which rounds it to its declared scale (see `engine/expression/computed-scale.ts`). Shoal
// rounds wherever MySQL would use such a table, even if its own plan has none.

/** Rounds the columns of a derived table, view or common table expression that MySQL cannot merge into the outer query. */
function roundMaterialized(context: BindContext, query: ast.QueryExpression, bound: BoundQuery): BoundQuery {
  if (!bound.output.some(({ column }) => hasComputedScale(column)) || isMergeable(query)) return bound;
  const values = bound.output.map(({ column }) => roundedToDeclaredScale(columnOf(column)));
  const output = bound.output.map((item, i) => ({
    ...item,
    column: { ...item.column, uid: context.nextUid(), type: (values[i] as Expression).type },
  }));
  const columns = output.map(({ column }) => column);
  return { plan: project(bound.plan, columns, values), output };
}

/** These keep their running value in a DECIMAL column of the temporary table. */
const ROUNDING_AGGREGATES: ReadonlySet<string> = new Set(['sum', 'avg', 'min', 'max']);

/** Rounds the arguments of aggregates where MySQL groups through a temporary table: where no index delivers the groups in order. */
export function roundGroupedArguments(
  child: LogicalPlan,
  groupBy: readonly Expression[],
  calls: readonly AggregateCall[],
): readonly AggregateCall[] {
  if (groupBy.length === 0 || !calls.some(({ descriptor }) => descriptor.args.some(hasComputedScale))) return calls;
  // MySQL cannot update these in a temporary table. It sorts the rows instead, and aggregates each group at full precision.
  const sorts = calls.some(({ descriptor }) => descriptor.distinct || COLLECTING_AGGREGATES.includes(descriptor.name));
  if (sorts || isIndexPrefix(child, groupBy)) return calls;
  return calls.map((call) => {
    const { descriptor } = call;
    if (!ROUNDING_AGGREGATES.has(descriptor.name)) return call;
    return { ...call, descriptor: { ...descriptor, args: descriptor.args.map(roundedToDeclaredScale) } };
  });
}

function isIndexPrefix(child: LogicalPlan, groupBy: readonly Expression[]): boolean {
  const origins = columnOrigins(child);
  const columns = groupBy.map((group) => (group.kind === 'column' ? origins.get(group.index) : undefined));
  const source = columns[0]?.source;
  if (source === undefined || columns.some((column) => column?.source !== source)) return false;
  const offsets = new Set(columns.map((column) => column?.offset));
  return source.table.indexes.filter(isOrderedIndex).some((index) => {
    const leading = index.columns.slice(0, offsets.size);
    const coversGroups = leading.length === offsets.size || index.primary;
    return coversGroups && leading.every(({ columnOffset }) => offsets.has(columnOffset));
  });
}

/** Binds the query of a view, a derived table or a common table expression. */
export function* bindStoredQuery(
  context: BindContext,
  query: ast.QueryExpression,
  block: QueryBlock,
): Steps<BoundQuery> {
  return roundMaterialized(context, query, yield* context.bindQuery(query, block));
}
