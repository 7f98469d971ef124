/** Properties of physical plans that operator fusion and the exchange planner share. */

import type { Expression } from '../../engine/index.ts';
import { type PhysicalPlan, type PhysicalScan, physicalChildren } from '../planning/plan/physical-plan.ts';

export function columnOf(expression: Expression | undefined): number | undefined {
  return expression?.kind === 'column' ? expression.index : undefined;
}

/** Returns the expressions of the plan's top operator, or undefined if only the row engine has that operator. */
export function expressionsOf(plan: PhysicalPlan): readonly Expression[] | undefined {
  const keysOf = (items: readonly { readonly expression: Expression }[]): Expression[] =>
    items.map(({ expression }) => expression);
  switch (plan.kind) {
    case 'scan':
      return plan.isColumnar === true ? plan.conditions : undefined;
    case 'filter':
    case 'loop-join':
      return plan.conditions;
    case 'project':
      return plan.expressions;
    case 'hash-join':
      return [...plan.leftKeys, ...plan.rightKeys, ...plan.conditions];
    case 'aggregate':
      return [
        ...plan.groupBy,
        ...plan.aggregates.flatMap(({ descriptor: { args, orderBy } }) => [...args, ...keysOf(orderBy)]),
      ];
    case 'expand':
      return plan.groups;
    case 'sort':
    case 'top-n':
      return keysOf(plan.items);
    case 'window':
      return [...plan.partitionBy, ...keysOf(plan.orderBy), ...plan.calls.flatMap(({ descriptor }) => descriptor.args)];
    case 'distinct':
    case 'limit':
    case 'set-operation':
    case 'cte-scan':
      return [];
    default:
      return undefined;
  }
}

/** Returns the columnar scans that this process runs. Those below an exchange read other nodes' replicas. */
export function localScansOf(plan: PhysicalPlan): readonly PhysicalScan[] {
  if (plan.kind === 'exchange') return [];
  if (plan.kind === 'scan') return plan.isColumnar === true ? [plan] : [];
  return physicalChildren(plan).flatMap(localScansOf);
}
