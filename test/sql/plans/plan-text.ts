/** Plans as indented lines: one node each, with what it computes. */

import { type Expression, printExpression } from '../../../engine/index.ts';
import { childrenOf, type LogicalPlan, type SortItem } from '../../../sql/planning/plan/logical-plan.ts';
import { type PhysicalPlan, physicalChildren } from '../../../sql/planning/plan/physical-plan.ts';
import { rangeText } from '../../../sql/planning/plan/range-text.ts';

function indented(depth: number, parts: readonly string[]): string {
  return '  '.repeat(depth) + parts.filter((part) => part !== '').join(' ');
}

function list(expressions: readonly Expression[]): string {
  return expressions
    .map((expression) => printExpression(expression))
    .join(', ')
    .replaceAll('`', '');
}

function where(conditions: readonly Expression[]): string {
  return conditions.length === 0 ? '' : `where ${list(conditions)}`;
}

function order(items: readonly SortItem[]): string {
  return items.map(({ expression, descending }) => `${list([expression])}${descending ? ' desc' : ''}`).join(', ');
}

function calls(aggregates: readonly { readonly descriptor: { readonly name: string; args: readonly Expression[] } }[]) {
  return aggregates.map(({ descriptor }) => `${descriptor.name}(${list(descriptor.args)})`).join(', ');
}

function named(columns: readonly { readonly name: string }[]): string {
  return columns.map(({ name }) => name.split('.').at(-1)).join(', ');
}

export function logicalLines(plan: LogicalPlan, depth = 0): string[] {
  return [indented(depth, describe(plan)), ...childrenOf(plan).flatMap((child) => logicalLines(child, depth + 1))];
}

function describe(plan: LogicalPlan): readonly string[] {
  switch (plan.kind) {
    case 'data-source':
      return [`${plan.alias}(${named(plan.columns)})`, where(plan.conditions)];
    case 'virtual-source':
    case 'cte-reference':
      return [plan.kind, plan.alias];
    case 'selection':
      return ['select', where(plan.conditions)];
    case 'projection':
      return ['project', list(plan.expressions)];
    case 'join':
      return [`${plan.type} join`, plan.conditions.length === 0 ? '' : `on ${list(plan.conditions)}`];
    case 'apply':
      return ['apply', plan.mode.kind];
    case 'aggregation':
      return ['aggregate', calls(plan.aggregates), plan.groupBy.length === 0 ? '' : `by ${list(plan.groupBy)}`];
    case 'sort':
      return ['sort by', order(plan.items)];
    case 'limit':
      return ['limit', list([plan.count])];
    default:
      return [plan.kind];
  }
}

export function physicalLines(plan: PhysicalPlan, depth = 0): string[] {
  const children = physicalChildren(plan).flatMap((child) => physicalLines(child, depth + 1));
  return [`${indented(depth, describePhysical(plan))} (${plan.estimatedRows})`, ...children];
}

function describePhysical(plan: PhysicalPlan): readonly string[] {
  switch (plan.kind) {
    case 'point-get':
      return ['get', plan.alias, plan.index?.name ?? '', `[${list(plan.key)}]`, where(plan.conditions)];
    case 'scan': {
      const access = plan.index === undefined ? 'records' : plan.index.name + (plan.covering ? ' alone' : '');
      const direction = plan.reverse ? 'backwards' : '';
      return [
        'scan',
        plan.alias,
        access,
        rangeText(plan.ranges).replaceAll('`', ''),
        direction,
        where(plan.conditions),
      ];
    }
    case 'filter':
      return ['filter', where(plan.conditions)];
    case 'project':
      return ['project', list(plan.expressions)];
    case 'hash-join':
      return [`${plan.type} hash join`, `${list(plan.leftKeys)} = ${list(plan.rightKeys)}`, where(plan.conditions)];
    case 'loop-join':
      return [`${plan.type} loop join`, where(plan.conditions)];
    case 'apply':
      return ['for each row', plan.mode.kind];
    case 'aggregate':
      return [
        plan.isOrdered === true ? 'aggregate as it comes' : 'aggregate',
        calls(plan.aggregates),
        plan.groupBy.length === 0 ? '' : `by ${list(plan.groupBy)}`,
      ];
    case 'sort':
      return ['sort by', order(plan.items)];
    case 'top-n':
      return ['first', list([plan.count]), 'by', order(plan.items)];
    case 'limit':
      return ['limit', list([plan.count])];
    default:
      return [plan.kind];
  }
}
