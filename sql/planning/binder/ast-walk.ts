/** Looks for constructs in AST expressions without entering subqueries. */

import type * as ast from '../../../parser/index.ts';
import { nodesOfKind, treeNodes } from '../../../parser/index.ts';

/** Returns the column references of an expression, excluding those in subqueries. */
export function columnReferences(node: ast.Expression): readonly ast.ColumnReference[] {
  return node.kind === 'column' ? [node] : nodesOfKind(node, 'column', isInSameBlock);
}

/** Returns whether the expression contains an aggregate or window function of its own query block. */
export function hasAggregate(node: ast.Expression): boolean {
  return aggregateCalls(node).length > 0;
}

export function hasWindowCall(node: ast.Expression): boolean {
  return aggregateCalls(node).some(({ over }) => over !== undefined);
}

/** Returns the aggregates and window functions outside subqueries. */
export function aggregateCalls(tree: object): readonly (ast.AggregateFunction | ast.WindowFunction)[] {
  const nodes = treeNodes(tree, isInSameBlock) as ast.Expression[];
  return nodes.filter((node) => node.kind === 'aggregate' || node.kind === 'window-function');
}

/** The expressions of a subquery belong to another query block. */
function isInSameBlock({ kind }: { readonly kind?: unknown }): boolean {
  return kind !== 'query';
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
