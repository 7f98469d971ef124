/** Looks for constructs in AST expressions without entering subqueries. */

import type * as ast from '../../../parser/index.ts';

/** Returns the column references of an expression, excluding those in subqueries. */
export function columnReferences(node: ast.Expression): readonly ast.ColumnReference[] {
  return node.kind === 'column' ? [node] : childExpressions(node).flatMap(columnReferences);
}

/** Returns whether the expression contains an aggregate or window function of its own query block. */
export function hasAggregate(node: ast.Expression): boolean {
  return node.kind === 'aggregate' || node.kind === 'window-function' || childExpressions(node).some(hasAggregate);
}

export function hasWindowCall(node: ast.Expression): boolean {
  if (node.kind === 'window-function' || (node.kind === 'aggregate' && node.over !== undefined)) return true;
  return childExpressions(node).some(hasWindowCall);
}

const SUBQUERY_NODE_KINDS: ReadonlySet<string> = new Set(['exists', 'subquery']);

/** Returns the direct operands. Subqueries have none, because their expressions belong to another query block. */
function childExpressions(node: ast.Expression): readonly ast.Expression[] {
  if (SUBQUERY_NODE_KINDS.has(node.kind)) return [];
  const found: ast.Expression[] = [];
  for (const value of Object.values(node)) collectExpressions(value, found);
  return found;
}

function collectExpressions(value: unknown, into: ast.Expression[]): void {
  if (Array.isArray(value)) {
    for (const item of value) collectExpressions(item, into);
    return;
  }
  if (value === null || typeof value !== 'object' || value instanceof Uint8Array) return;
  if ('kind' in value && value.kind === 'query') return;
  if ('kind' in value && 'start' in value) {
    into.push(value as ast.Expression);
    return;
  }
  for (const item of Object.values(value)) collectExpressions(item, into);
}

/** Returns whether any node of the AST satisfies `test`, including nodes in subqueries. */
export function containsNode(tree: unknown, test: (node: { readonly kind: unknown }) => boolean): boolean {
  if (Array.isArray(tree)) return tree.some((item) => containsNode(item, test));
  if (tree === null || typeof tree !== 'object' || tree instanceof Uint8Array) return false;
  if ('kind' in tree && test(tree)) return true;
  return Object.values(tree).some((item) => containsNode(item, test));
}

/** Returns the lower-case names of the user variables that a statement assigns with `:=` or in LOAD DATA's field list. */
export function assignedVariables(statement: object | undefined): Set<string> {
  const names = new Set<string>();
  containsNode(statement, (node) => {
    if (node.kind === 'variable-assignment') names.add((node as ast.VariableAssignment).name.toLowerCase());
    if (node.kind === 'load-data') {
      for (const field of (node as ast.LoadData).columns)
        if (field.kind !== 'column') names.add(field.name.toLowerCase());
    }
    return false;
  });
  return names;
}
