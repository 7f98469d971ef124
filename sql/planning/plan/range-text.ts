/** Key ranges as EXPLAIN shows them. */

import { type Expression, printExpression } from '../../../engine/index.ts';
import type { SortItem } from './logical-plan.ts';
import type { KeyCondition, KeyRanges, RangeBound } from './physical-plan.ts';

export function rangeText({ points, low, high, condition }: KeyRanges): string {
  const parts = points.map((point) => `[${listText(point.values)}]`);
  const bounds = boundsText(low, high);
  if (bounds !== '') parts.push(bounds);
  if (condition !== undefined) parts.push(conditionText(condition));
  return parts.join(' ');
}

export function listText(expressions: readonly Expression[]): string {
  return expressions.map((expression) => printExpression(expression)).join(', ');
}

function boundsText(low: RangeBound | undefined, high: RangeBound | undefined): string {
  const from = low === undefined ? [] : [`from ${printExpression(low.value)}`];
  const to = high === undefined ? [] : [`to ${printExpression(high.value)}`];
  return [...from, ...to].join(' ');
}

function conditionText(condition: KeyCondition): string {
  if ('listedRows' in condition) return `rows of (${condition.conditions.map(conditionText).join(', ')})`;
  switch (condition.kind) {
    case 'and':
    case 'or':
      return `(${condition.conditions.map(conditionText).join(` ${condition.kind} `)})`;
    case 'points':
      return `[${listText(condition.values)}]`;
    case 'bounds':
      return boundsText(condition.low, condition.high) || 'not null';
    case 'others':
      return `not [${listText(condition.values)}]`;
    case 'switch':
      return `all if ${listText(condition.values)}`;
    case 'like':
      return `like ${printExpression(condition.pattern)}`;
  }
}

export function sortText(items: readonly SortItem[]): string {
  return items.map((item) => `${printExpression(item.expression)}${item.descending ? ' desc' : ''}`).join(', ');
}
