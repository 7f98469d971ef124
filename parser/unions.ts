/**
 * Thousands of UNIONs in a row would make a tree as high. So the later ones stand in groups: a right operand that is a UNION of the
 * same kind as its parent is such a group, and means what its operands would mean in its place. What a text puts in parentheses
 * is a `query`, never a group.
 */

import type { QueryBody, SetOperation } from './ast.ts';

export function isSameUnion(body: QueryBody, other: Pick<SetOperation, 'operator' | 'all'>): body is SetOperation {
  return (
    body.kind === 'set-operation' && body.operator === 'union' && other.operator === 'union' && body.all === other.all
  );
}
