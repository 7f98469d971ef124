/**
 * Run-time checks for the leaf kinds of the AST. Tree walkers use them to skip literals, of which a statement may have
 * thousands.
 */

import type { Expression, Literal } from './ast.ts';

const KINDS: ReadonlySet<unknown> = new Set<Literal['kind']>([
  'string',
  'integer',
  'decimal',
  'float',
  'bytes',
  'null',
  'boolean',
  'temporal',
]);

export function isLiteralKind(kind: unknown): boolean {
  return KINDS.has(kind);
}

export function isLiteral(node: Expression): node is Literal {
  return KINDS.has(node.kind);
}

/** Returns whether an expression of this kind has no subexpressions. */
export function isLeafKind(kind: unknown): boolean {
  return kind === 'parameter' || kind === 'column' || KINDS.has(kind);
}
