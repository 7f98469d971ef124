/**
 * Decides which derived tables are materialized before the outer query reads them. MySQL materializes all that it
 * cannot merge. That is observable only if the query has side effects (variable assignments, SLEEP), so all others stay
 * part of the outer plan.
 */

import type * as ast from '../../../parser/index.ts';
import { hasSideEffects } from '../plan/plan-walk.ts';
import { containsNode } from './ast-walk.ts';
import type { BoundQuery } from './block.ts';
import { callsFunctionWithEffects } from './subquery-effects.ts';

export function isMaterializedQuery(query: ast.QueryExpression, bound: BoundQuery): boolean {
  return (hasSideEffects(bound.plan) || callsFunctionWithEffects(bound.plan)) && !isMergeable(query);
}

export function isMergeable({ body, limit }: ast.QueryExpression): boolean {
  if (body.kind !== 'select' || limit !== undefined || body.from.length === 0 || body.distinct) return false;
  if (body.groupBy !== undefined || body.having !== undefined || body.qualify !== undefined) return false;
  return !containsNode(body.items, (node) => {
    if (node.kind === 'aggregate' || node.kind === 'window-function' || node.kind === 'variable-assignment')
      return true;
    return node.kind === 'subquery';
  });
}
