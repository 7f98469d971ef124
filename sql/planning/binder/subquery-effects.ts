/**
 * Classifies subqueries and stored function calls by what their evaluation can reveal. The class decides whether the
 * optimizer may choose when to run them, or whether they must run where they stand in their expression.
 */

import { compileExpression, type Expression } from '../../../engine/index.ts';
import { argumentsOf, callsWithSideEffects, readsAnyColumn } from '../plan/expressions.ts';
import { hasAtMostOneRow } from '../plan/functional-dependency.ts';
import type { LogicalPlan } from '../plan/logical-plan.ts';
import type { PendingApply } from '../plan/plan-builders.ts';
import { expressionsOf, freeColumnUids, someNode } from '../plan/plan-walk.ts';
import type { BindContext } from './bind-context.ts';

/**
 * - 'none': an unnecessary evaluation cannot be noticed.
 * - 'may fail': it can raise an error or a warning for a row that its expression would have skipped.
 * - 'side effects': it calls a stored function, or a built-in function such as SLEEP or UUID.
 * - 'ordered': its result or its effect depends on what was evaluated before it. This is a stored function call itself,
 *   or a subquery that uses a user variable which the statement assigns.
 */
export type Effects = 'none' | 'may fail' | 'side effects' | 'ordered';

export function effectsOf(context: BindContext, { mode, plan }: Pick<PendingApply, 'mode' | 'plan'>): Effects {
  if (plan.kind === 'stored-call' || usesAssignedVariable(context, plan)) return 'ordered';
  if (callsStoredFunction(plan) || someExpression(plan, callsWithSideEffects)) return 'side effects';
  const needsOneRow = mode.kind === 'scalar' || plan.kind === 'max-one-row';
  if (needsOneRow && !hasAtMostOneRow(plan)) return 'may fail';
  const outer = freeColumnUids(plan);
  return someExpression(plan, (expression) => mayFailForOuterRow(expression, outer)) ? 'may fail' : 'none';
}

/** Returns whether the number and the order of evaluations can be observed. */
export function needsSequentialEvaluation(effects: Effects): boolean {
  return effects === 'ordered' || effects === 'side effects';
}

/** Returns whether an uncorrelated subquery can raise an error that depends on the data. */
export function mayFail(plan: LogicalPlan, mode: 'scalar' | 'exists'): boolean {
  if (mode === 'scalar' && !hasAtMostOneRow(plan)) return true;
  return someNode(plan, ({ kind }) => kind === 'json-table') || someExpression(plan, (one) => !cannotWarnOrFail(one));
}

/** Returns whether evaluating the expression can neither warn nor throw. */
export function cannotWarnOrFail(expression: Expression): boolean {
  return compileExpression(expression).quiet;
}

export function callsStoredFunction(plan: LogicalPlan): boolean {
  return someNode(plan, (node) => node.kind === 'stored-call');
}

export function callsFunctionWithEffects(plan: LogicalPlan): boolean {
  return someNode(plan, (node) => node.kind === 'stored-call' && node.hasEffects);
}

export function readsTable(plan: LogicalPlan, tableId: number): boolean {
  return someNode(plan, (node) => node.kind === 'data-source' && node.table.id === tableId);
}

/** Returns whether the plan reads or writes a user variable that the statement assigns. */
export function usesAssignedVariable(context: BindContext, plan: LogicalPlan): boolean {
  const uses = (expression: Expression): boolean => {
    if (expression.kind !== 'call') return false;
    const name = variableOf(expression);
    return (name !== undefined && context.assignsVariable(name)) || expression.args.some(uses);
  };
  return someExpression(plan, uses);
}

/** Returns the name of the user variable that the expression reads or assigns. */
export function variableOf(expression: Expression): string | undefined {
  const [name] = argumentsOf(expression, '@', ':=');
  return name?.kind === 'constant' ? String(name.value) : undefined;
}

/** Returns whether a function of the outer row can fail. JSON_TABLE parses its document through a cast. */
function mayFailForOuterRow(expression: Expression, outer: ReadonlySet<number>): boolean {
  return expression.kind === 'call' && readsAnyColumn(expression, outer) && !cannotWarnOrFail(expression);
}

function someExpression(plan: LogicalPlan, test: (expression: Expression) => boolean): boolean {
  return someNode(plan, (node) => expressionsOf(node).some(test));
}
