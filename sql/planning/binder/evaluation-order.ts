/**
 * Fixes the evaluation order of subqueries and stored function calls in a bound plan, before the optimizer sees it.
 *
 * The binder puts the Apply operators of a clause directly below the node that evaluates the clause. Those without
 * effects stay as they are, and the optimizer is free to turn them into joins. The others are rebuilt in the order of
 * the node's expressions by `EvaluationSteps`.
 */

import type { Expression } from '../../../engine/index.ts';
import { isVolatile, readsAnyColumn, uidsOf } from '../plan/expressions.ts';
import type { Apply, CteDefinition, LogicalPlan, Selection } from '../plan/logical-plan.ts';
import { applyPending, type PendingApply, select } from '../plan/plan-builders.ts';
import { expressionsOf, mapChildren, mapOwnExpressions } from '../plan/plan-walk.ts';
import type { BindContext } from './bind-context.ts';
import { columnsOfApply } from './block-expressions.ts';
import { EvaluationSteps, outputColumnIds, readsInBranch, withSubqueryOperands } from './evaluation-steps.ts';
import { cannotWarnOrFail, type Effects, effectsOf } from './subquery-effects.ts';

export function fixEvaluationOrder(root: LogicalPlan, context: BindContext): LogicalPlan {
  const seen = new Set<CteDefinition>();
  const visit = (plan: LogicalPlan): LogicalPlan => {
    if (plan.kind === 'cte-reference' && plan.definition.plan !== undefined && !seen.has(plan.definition)) {
      seen.add(plan.definition);
      plan.definition.plan = visit(plan.definition.plan);
    }
    const user = 'child' in plan && isExpressionApply(plan.child) ? plan : undefined;
    if (user === undefined && !isExpressionApply(plan)) return mapChildren(plan, visit);
    const { input, applies } = detachSubqueries(user?.child ?? plan, visit);
    return planInEvaluationOrder(context, visit(input), applies, user);
  };
  return visit(root);
}

/** Takes the subqueries of expressions off the top of a plan, and passes the plan of each through `map`. */
export function detachSubqueries(
  plan: LogicalPlan,
  map: (subquery: LogicalPlan) => LogicalPlan,
): { readonly input: LogicalPlan; readonly applies: readonly PendingApply[] } {
  const applies: PendingApply[] = [];
  let input = plan;
  for (; isExpressionApply(input); input = input.left) {
    const { mode, right, columns, left } = input;
    applies.push({ mode, plan: map(right), output: columns.slice(left.columns.length) });
  }
  return { input, applies: applies.reverse() };
}

/** Returns whether the node computes a subquery of an expression, and has not been placed yet. */
function isExpressionApply(plan: LogicalPlan): plan is Apply {
  if (plan.kind !== 'apply' || plan.mode.kind === 'in-place') return false;
  return plan.mode.kind !== 'join' || plan.right.kind === 'max-one-row';
}

/** Builds `user` over `input` and the subqueries that its expressions read. */
function planInEvaluationOrder(
  context: BindContext,
  input: LogicalPlan,
  applies: readonly PendingApply[],
  user: LogicalPlan | undefined,
): LogicalPlan {
  const expressions = user === undefined ? [] : expressionsOf(user);
  // A join would not preserve the order that ORDER BY has established.
  const keepsOrder = user?.kind === 'projection' && (input.kind === 'sort' || input.kind === 'limit');
  const placed = keepsOrder
    ? new Map(applies.map((pending) => [pending, effectsOf(context, pending)]))
    : orderSensitiveApplies(context, applies, expressions);
  const free = applies.filter((pending) => !placed.has(pending));
  const below = applyPending(input, free);
  if (placed.size === 0) return user === undefined ? below : mapChildren(user, () => below);
  const steps = new EvaluationSteps(context, below, placed, keepsOrder);
  if (user?.kind === 'selection') return filterInEvaluationOrder(user, steps, outputColumnIds(placed.keys()));
  const distinct = [...new Set(expressions)];
  const rest = new Map(steps.add(distinct).map((expression, i) => [distinct[i], expression]));
  steps.addUnused();
  if (user === undefined) return steps.plan;
  return mapChildren(
    mapOwnExpressions(user, (expression) => rest.get(expression) ?? expression),
    () => steps.plan,
  );
}

/** Returns the subqueries whose place matters, and those that read their results. */
export function orderSensitiveApplies(
  context: BindContext,
  applies: readonly PendingApply[],
  expressions: readonly Expression[],
): Map<PendingApply, Effects> {
  const placed = new Map<PendingApply, Effects>();
  const results = new Set<number>();
  const all = withSubqueryOperands(expressions, applies);
  for (const pending of applies) {
    const effects = effectsOf(context, pending);
    const readsPlaced = results.size > 0 && [...columnsOfApply(pending)].some((uid) => results.has(uid));
    if (effects === 'none' && !readsPlaced && !hasOperandInBranch(pending, all)) continue;
    placed.set(pending, effects);
    for (const { uid } of pending.output) results.add(uid);
  }
  return placed;
}

/** Returns whether the subquery is part of an IN, ANY or ALL in a branch, whose comparison may fail. */
function hasOperandInBranch({ mode, output }: PendingApply, expressions: readonly Expression[]): boolean {
  if (mode.kind !== 'quantified') return false;
  const result = uidsOf(output);
  if (!expressions.some((expression) => readsInBranch(expression, result))) return false;
  return isVolatile(mode.comparison) || !cannotWarnOrFail(mode.comparison);
}

/**
 * Tests the conditions without placed subqueries first, so that indexes can serve them. The others follow one by one, so
 * that each sees only the rows that have passed those before it.
 */
function filterInEvaluationOrder(
  selection: Selection,
  steps: EvaluationSteps,
  results: ReadonlySet<number>,
): LogicalPlan {
  const { conditions, isFixed } = selection;
  const filter = (tested: readonly Expression[]): void => {
    const next = select(steps.plan, tested);
    steps.plan = isFixed === true && next.kind === 'selection' ? { ...next, isFixed } : next;
  };
  const first = conditions.findIndex((condition) => readsAnyColumn(condition, results));
  const isLate = (condition: Expression, i: number): boolean =>
    readsAnyColumn(condition, results) || (first >= 0 && i > first && isVolatile(condition));
  filter(conditions.filter((condition, i) => !isLate(condition, i)));
  for (const condition of conditions.filter(isLate)) filter(steps.add([condition]));
  steps.addUnused();
  return steps.plan;
}
