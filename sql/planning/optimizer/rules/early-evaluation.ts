/**
 * Evaluates JSON_TABLE, JSON paths and string functions before a join that multiplies the rows which they read. The color
 * of a product is then extracted once per product instead of once per sale. Only what cannot fail is moved, because it
 * also sees the rows that the join drops.
 */

import type { Expression } from '../../../../engine/index.ts';
import { positionOf } from '../../plan/column-positions.ts';
import { columnOf, columnUids, rewrite, sameExpression } from '../../plan/expressions.ts';
import { haveSameOrdering } from '../../plan/functional-dependency.ts';
import {
  type Aggregation,
  type Apply,
  childrenOf,
  type GroupingSetExpand,
  type LogicalPlan,
  type Projection,
} from '../../plan/logical-plan.ts';
import { propagatesNullFrom } from '../../plan/null-rejection.ts';
import { withColumns } from '../../plan/plan-builders.ts';
import { freeColumnUids, mapChildren, mapOwnExpressions, withLeft } from '../../plan/plan-walk.ts';
import { isSafePlan, isSafeToSpeculate } from '../../plan/speculation.ts';
import { estimateRows } from '../cardinality.ts';
import { newColumn, type OptimizerContext } from '../optimizer-context.ts';
import { limitEarlyStopEstimate } from '../subquery-cost.ts';

const MIN_JOINED_ROWS = 1000;
/** The join must have this many times the rows of the input. */
const MIN_JOIN_FANOUT = 3;
/** These cost little themselves, and their result is converted according to their arguments. */
const CHEAP_FUNCTIONS: ReadonlySet<string> = new Set([
  'cast',
  'if',
  'case',
  'ifnull',
  'coalesce',
  'nullif',
  'greatest',
  'least',
]);

export function evaluateBeforeJoins(plan: LogicalPlan, context: OptimizerContext): LogicalPlan {
  if (context.locksRows || !hasJoin(plan)) return plan;
  const rebuilt = mapChildren(plan, (child) => evaluateBeforeJoins(child, context));
  // A plan that stops early computes only the first joined rows.
  if (plan.kind === 'limit' && rebuilt !== plan && limitEarlyStopEstimate(plan) !== undefined) return plan;
  if (rebuilt.kind === 'apply') return moveJsonTableBelowJoin(rebuilt) ?? rebuilt;
  const computes = rebuilt.kind === 'aggregation' || rebuilt.kind === 'projection' || rebuilt.kind === 'expand';
  return computes ? moveExpressionsBelowJoin(rebuilt, context) : rebuilt;
}

function hasJoin(plan: LogicalPlan): boolean {
  return plan.kind === 'join' || childrenOf(plan).some(hasJoin);
}

function isJsonTable(plan: LogicalPlan): boolean {
  return plan.kind === 'selection' || plan.kind === 'projection' ? isJsonTable(plan.child) : plan.kind === 'json-table';
}

function moveJsonTableBelowJoin(plan: Apply): LogicalPlan | undefined {
  const { left, right, mode } = plan;
  if (mode.kind !== 'join' || !isJsonTable(right) || !isSafePlan(right)) return undefined;
  const input = fannedOutJoinInput(left, freeColumnUids(right), false);
  return input && replaceInput(left, input, withLeft(plan, input));
}

function moveExpressionsBelowJoin(
  plan: Aggregation | Projection | GroupingSetExpand,
  context: OptimizerContext,
): LogicalPlan {
  let { child } = plan;
  const moved: (readonly [Expression, Expression])[] = [];
  const move = (expression: Expression): Expression | undefined => {
    if (!isExpensive(expression)) return undefined;
    const known = moved.find(([other]) => sameExpression(other, expression) && haveSameOrdering(other, expression));
    if (known !== undefined) return known[1];
    const read = columnUids(expression);
    const input = fannedOutJoinInput(child, read, propagatesNullFrom(expression, read));
    if (input === undefined || !isSafeToSpeculate(expression)) return undefined;
    const column = newColumn(expression, context);
    child = replaceInput(child, input, withColumns(input, new Map([[column, expression]])));
    moved.push([expression, columnOf(column)]);
    return columnOf(column);
  };
  const rewritten = mapOwnExpressions(plan, (expression) => rewrite(expression, move));
  return moved.length === 0 ? plan : mapChildren(rewritten, () => child);
}

function isExpensive(expression: Expression): boolean {
  if (expression.kind !== 'call' || CHEAP_FUNCTIONS.has(expression.name)) return false;
  return expression.type.class === 'string' || expression.type.class === 'json';
}

/**
 * Returns the smallest input of the joins in `plan` that has the columns `read`, if it has far fewer rows than `plan`.
 * With `keepsNull`, that may be the optional side of an outer join.
 */
function fannedOutJoinInput(plan: LogicalPlan, read: ReadonlySet<number>, keepsNull: boolean): LogicalPlan | undefined {
  if (read.size === 0 || estimateRows(plan) < MIN_JOINED_ROWS) return undefined;
  const hasAll = ({ columns }: LogicalPlan): boolean => [...read].every((uid) => positionOf(columns, uid) >= 0);
  const inputOf = (node: LogicalPlan): LogicalPlan | undefined => {
    if (node.kind !== 'join') return node.kind === 'selection' ? [node.child].find(hasAll) : undefined;
    const mayUseRight = node.type === 'inner' || (node.type === 'left' && keepsNull);
    return (mayUseRight ? [node.left, node.right] : [node.left]).find(hasAll);
  };
  let best = plan;
  for (let input = inputOf(plan); input !== undefined; input = inputOf(input))
    if (estimateRows(input) <= estimateRows(best)) best = input;
  return estimateRows(best) * MIN_JOIN_FANOUT <= estimateRows(plan) ? best : undefined;
}

function replaceInput(plan: LogicalPlan, input: LogicalPlan, replacement: LogicalPlan): LogicalPlan {
  if (plan === input) return replacement;
  const isPassed = plan.kind === 'join' || plan.kind === 'selection';
  return isPassed ? mapChildren(plan, (child) => replaceInput(child, input, replacement)) : plan;
}
