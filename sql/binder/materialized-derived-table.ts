/**
 * Derived tables whose rows are computed before the query around them reads any: those that MySQL cannot merge into it. It
 * only shows where computing them does more than answer values (variables that are set, SLEEP); the others stay part of the
 * whole plan.
 */

import type * as ast from '../../parser/index.ts';
import { hasSideEffects } from '../plan/plan-walk.ts';
import { containsNode } from './ast-walk.ts';
import type { BoundQuery } from './block.ts';

export function isKeptQuery(query: ast.QueryExpression, bound: BoundQuery): boolean {
  return hasSideEffects(bound.plan) && !isMergeable(query);
}

export function isMergeable({ body, limit }: ast.QueryExpression): boolean {
  if (body.kind !== 'select' || limit !== undefined || body.from.length === 0 || body.distinct) return false;
  if (body.groupBy !== undefined || body.having !== undefined) return false;
  return !containsNode(body.items, (node) => {
    if (node.kind === 'aggregate' || node.kind === 'window-function' || node.kind === 'variable-assignment')
      return true;
    return node.kind === 'subquery';
  });
}
