/**
 * Grouping of long UNION chains. Thousands of UNIONs would make the tree too deep, so the later ones are grouped. A
 * right operand that is a UNION of the same kind as its parent is such a group, and is equivalent to its operands in
 * its place. A parenthesised part of the SQL text is a `query` node and never a group.
 */

import type { QueryBody, SetOperation } from './ast.ts';

export function isSameUnion(body: QueryBody, other: Pick<SetOperation, 'operator' | 'all'>): body is SetOperation {
  return (
    body.kind === 'set-operation' && body.operator === 'union' && other.operator === 'union' && body.all === other.all
  );
}
