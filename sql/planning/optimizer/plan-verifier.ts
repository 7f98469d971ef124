/**
 * Checks the invariants of a logical plan after an optimizer rule, so that a defect is reported with the rule that
 * caused it. It runs if `shoal_verify_plans` is set, as it is in tests.
 */

import { assert } from '../../../base/index.ts';
import { type Expression, type FieldType, functionTraits, hasTruthValue } from '../../../engine/index.ts';
import { forEachColumn, uidsOf } from '../plan/expressions.ts';
import { childrenOf, type LogicalPlan, type PlanColumn } from '../plan/logical-plan.ts';
import { joinColumns } from '../plan/plan-builders.ts';
import { expressionsOf, freeColumnUids, nodesOf } from '../plan/plan-walk.ts';

/** Fails an assertion unless `after` is well formed and can replace `before`. */
export function verifyRewrite(rule: string, before: LogicalPlan, after: LogicalPlan): void {
  const problems: string[] = [];
  const returned = typesOf(after.columns);
  for (const { uid, name, type } of before.columns) {
    const found = returned.get(uid);
    if (found === undefined || !canBeReadAs(found, type)) problems.push(`the result lost or changed column ${name}`);
  }
  if (volatileCalls(after) > volatileCalls(before)) problems.push('a call of a volatile function was duplicated');
  checkNode(after, freeColumnUids(before), problems);
  assert(problems.length === 0, `optimizer rule ${rule} produced an invalid plan: ${problems[0]}`);
}

function typesOf(columns: readonly PlanColumn[]): ReadonlyMap<number, FieldType> {
  return new Map(columns.map(({ uid, type }) => [uid, type]));
}

/** The class of a type decides how its values are represented. */
function canBeReadAs(produced: FieldType, read: FieldType): boolean {
  return produced.class === read.class || produced.class === 'null';
}

/** `outer` has the columns that enclosing queries supply. */
function checkNode(plan: LogicalPlan, outer: ReadonlySet<number>, problems: string[]): void {
  const children = childrenOf(plan);
  const inputs = typesOf(plan.kind === 'data-source' ? plan.columns : children.flatMap(({ columns }) => columns));
  for (const expression of expressionsOf(plan)) {
    forEachColumn(expression, ({ index, name, type }) => {
      const produced = inputs.get(index);
      if (produced === undefined && !outer.has(index))
        problems.push(`${plan.kind} reads column ${name}, which is not in scope`);
      if (produced !== undefined && !canBeReadAs(produced, type))
        problems.push(`${plan.kind} reads the ${produced.name} column ${name} as ${type.name}`);
    });
  }
  for (const { type } of ('conditions' in plan ? plan.conditions : undefined) ?? [])
    if (!hasTruthValue(type)) problems.push(`${plan.kind} has a condition of type ${type.name}`);
  if (!hasExpectedColumns(plan)) problems.push(`the columns of ${plan.kind} do not match what it computes`);
  for (const child of children) {
    const isSubquery = plan.kind === 'apply' && child === plan.right;
    checkNode(child, isSubquery ? new Set([...outer, ...uidsOf(plan.left.columns)]) : outer, problems);
  }
}

function hasExpectedColumns(plan: LogicalPlan): boolean {
  const { columns } = plan;
  const passesOn = (input: readonly PlanColumn[], added = 0): boolean =>
    columns.length === input.length + added && input.every(({ uid }, i) => uid === columns[i]?.uid);
  const holds = (values: readonly { readonly type: FieldType }[]): boolean =>
    columns.length === values.length &&
    values.every(({ type }, i) => canBeReadAs(type, (columns[i] as PlanColumn).type));
  switch (plan.kind) {
    case 'data-source':
    case 'virtual-source':
      return columns.length === plan.offsets.length;
    case 'values':
      return plan.rows.every(holds);
    case 'projection':
      return holds(plan.expressions);
    case 'aggregation':
      return holds([...plan.groupBy, ...plan.aggregates.map(({ descriptor }) => descriptor)]);
    case 'set-operation':
    case 'recursive-cte':
      return childrenOf(plan).every((child) => holds(child.columns));
    case 'join':
      return passesOn(joinColumns(plan.type, plan.left, plan.right));
    case 'apply':
      return passesOn(plan.left.columns, columns.length - plan.left.columns.length);
    case 'window':
      return passesOn(plan.child.columns, plan.calls.length);
    case 'expand':
      return passesOn(plan.child.columns, plan.groups.length + 1);
    case 'selection':
    case 'sort':
    case 'limit':
    case 'distinct':
    case 'max-one-row':
      return passesOn(plan.child.columns);
    case 'json-table':
    case 'stored-call':
    case 'text-search':
    case 'cte-reference':
      return true;
  }
}

function volatileCalls(plan: LogicalPlan): number {
  let count = 0;
  const visit = (expression: Expression): void => {
    if (expression.kind !== 'call') return;
    if (functionTraits(expression.name).volatility === 'volatile') count++;
    expression.args.forEach(visit);
  };
  for (const node of nodesOf(plan)) expressionsOf(node).forEach(visit);
  return count;
}
