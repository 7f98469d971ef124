/** Searches a syntax tree, whatever the kinds of its nodes. */

import type { BaseTable, Expression } from './ast.ts';

/** Any object of a tree. Names and clauses have no `kind`. */
export interface TreeNode {
  readonly kind?: unknown;
}

/** Lists each node before its children, which are skipped if `enters` returns false. The depth is not limited. */
export function treeNodes(root: unknown, enters?: (node: TreeNode) => boolean): TreeNode[] {
  const nodes: TreeNode[] = [];
  const pending = [root];
  while (pending.length > 0) {
    const node = pending.pop();
    if (typeof node !== 'object' || node === null || ArrayBuffer.isView(node)) continue;
    if (Array.isArray(node)) pushInReverse(node, pending);
    else {
      nodes.push(node);
      if (enters?.(node) !== false) pushFieldsInReverse(node, pending);
    }
  }
  return nodes;
}

/** As an inner loop of `treeNodes`, V8 would optimize this for one long list, and then deoptimize it for every node. */
function pushInReverse(children: readonly unknown[], pending: unknown[]): void {
  for (let at = children.length - 1; at >= 0; at--) if (typeof children[at] === 'object') pending.push(children[at]);
}

/** `Object.values` would take most of the time of a walk. */
function pushFieldsInReverse(node: object, pending: unknown[]): void {
  const first = pending.length;
  for (const name in node) {
    const value: unknown = node[name as keyof typeof node];
    if (typeof value === 'object' && value !== null) pending.push(value);
  }
  for (let low = first, high = pending.length - 1; low < high; low++, high--) {
    const value = pending[low];
    pending[low] = pending[high];
    pending[high] = value;
  }
}

type ExpressionOrTableNode = Expression | BaseTable;

/** Returns the nodes of one kind, in the order of `treeNodes`. */
export function nodesOfKind<Kind extends ExpressionOrTableNode['kind']>(
  root: unknown,
  kind: Kind,
  enters?: (node: TreeNode) => boolean,
): Extract<ExpressionOrTableNode, { readonly kind: Kind }>[] {
  const found: Extract<ExpressionOrTableNode, { readonly kind: Kind }>[] = [];
  for (const node of treeNodes(root, enters)) if (node.kind === kind) found.push(node as (typeof found)[number]);
  return found;
}
