/**
 * Support for long UNION chains. Thousands of UNIONs would make the syntax tree too deep, so the parser collects the
 * later operands into nested groups.
 *
 * A group appears as a right operand that is itself a UNION of the same kind (ALL or DISTINCT) as its parent. It means
 * the same as if its operands stood directly in the chain. Parentheses in the SQL text produce a `query` node, so they
 * are never mistaken for a group.
 */

import type { QueryBody, SetOperation } from '../ast.ts';

export function isSameUnion(body: QueryBody, other: Pick<SetOperation, 'operator' | 'all'>): body is SetOperation {
  return (
    body.kind === 'set-operation' && body.operator === 'union' && other.operator === 'union' && body.all === other.all
  );
}
