/**
 * Matches expressions to functional indexes. In conditions and ORDER BY, an indexed expression is replaced by the
 * index's hidden column, so ordinary index selection applies to it. Expressions are compared by the SQL text stored in
 * the schema.
 */

import type { Expression } from '../../engine/index.ts';
import type * as ast from '../../parser/index.ts';
import { columnOf, columnUids } from '../plan/expressions.ts';
import { quoteIdentifier } from '../plan/quoting.ts';
import type { BindContext } from './bind-context.ts';
import type { Block } from './block.ts';
import { ExpressionText } from './expression-text.ts';
import type { ClauseName, IndexedExpression, ScopeColumn } from './scope.ts';

interface Binder {
  readonly context: BindContext;
  readonly block: Block;
  readonly clause: ClauseName;
}

const CLAUSES: ReadonlySet<ClauseName> = new Set(['where clause', 'on clause', 'order clause']);

/** Literals and plain column names are never the expression of a functional index. */
const PLAIN: ReadonlySet<ast.Expression['kind']> = new Set([
  'string',
  'integer',
  'decimal',
  'float',
  'bytes',
  'null',
  'boolean',
  'temporal',
  'parameter',
  'column',
]);

/** For each function, the argument positions that may hold an indexed array. */
const ARRAY_ARGUMENTS: Readonly<Record<string, readonly number[]>> = {
  'member of': [1],
  json_contains: [0],
  json_overlaps: [0, 1],
};

export function bindIndexedExpression(
  binder: Binder,
  indexed: readonly IndexedExpression[],
  node: ast.Expression,
): Expression | undefined {
  if (PLAIN.has(node.kind) || !CLAUSES.has(binder.clause)) return undefined;
  const [found] = matching(
    binder,
    indexed.filter(({ arrayOffset }) => arrayOffset === undefined),
    node,
  );
  return found && columnOf(found.column);
}

/** Annotates a MEMBER OF, JSON_CONTAINS or JSON_OVERLAPS call with the multi-valued indexes on its array argument. */
export function withIndexedArrays(binder: Binder, node: ast.Expression, bound: Expression): Expression {
  if (bound.kind !== 'call' || !CLAUSES.has(binder.clause)) return bound;
  const args = node.kind === 'member-of' ? [node.operand, node.array] : node.kind === 'call' ? node.args : [];
  const arrays = binder.block.scope.indexed.filter(({ arrayOffset }) => arrayOffset !== undefined);
  for (const argument of args.length === 2 ? (ARRAY_ARGUMENTS[bound.name] ?? []) : []) {
    const offsets = matching(binder, arrays, args[argument] as ast.Expression).map(
      ({ arrayOffset }) => arrayOffset as number,
    );
    const uids = [...columnUids(bound.args[argument] as Expression)];
    if (offsets.length > 0) return { ...bound, indexed: { argument, offsets, uids } };
  }
  return bound;
}

function matching(
  { context, block, clause }: Binder,
  indexed: readonly IndexedExpression[],
  node: ast.Expression,
): readonly IndexedExpression[] {
  if (indexed.length === 0) return [];
  const named: ScopeColumn[] = [];
  let isForeign = false;
  const printer = new ExpressionText({
    introducers: true,
    query: () => {
      isForeign = true;
      return '';
    },
    column: (reference) => {
      const column = block.scope.find(reference, clause);
      if (column === undefined) isForeign = true;
      else named.push(column);
      return quoteIdentifier(column?.origin?.column ?? '');
    },
  });
  const text = printer.print(node);
  const [first] = named;
  if (isForeign || first === undefined) return [];
  const found = indexed.filter(
    ({ text: known, column }) => known === text && named.every(({ relation }) => relation === column.relation),
  );
  if (found.length === 0) return found;
  for (const column of named) context.needsColumn(column);
  fixLiterals(context, node);
  return found;
}

/** Marks the plan as valid only for the current values of these literals. */
function fixLiterals(context: BindContext, value: unknown): void {
  if (value === null || typeof value !== 'object' || value instanceof Uint8Array) return;
  if ('slot' in value && typeof value.slot === 'number' && value.slot >= 0) context.fixedSlots.add(value.slot);
  for (const item of Object.values(value)) fixLiterals(context, item);
}
