/** The literals of the syntax tree at run time: nothing lies below them, and a statement may have many thousands. */

import type { Literal } from './ast.ts';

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

/** Of an expression that holds no other. */
export function isLeafKind(kind: unknown): boolean {
  return kind === 'parameter' || kind === 'column' || KINDS.has(kind);
}
