/** Finds the operands of an expression that can be bound before the expression itself. */

import { isVectorFunction } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import type { BindContext } from './bind-context.ts';
import { isStoredCall } from './stored-calls.ts';

/** These functions bind their arguments in a way of their own. */
function isSpecial(node: ast.FunctionCall): boolean {
  return (
    isStoredCall(node) || isVectorFunction(node.name) || ['load_file', 'last_insert_id', 'grouping'].includes(node.name)
  );
}

/** Returns the operands that binding `node` would pass to `bind` of the same binder, once each, in that order. */
export function plainOperands(node: ast.Expression, context: BindContext): readonly ast.Expression[] {
  // The arguments of functions get other binders if the plan cache has extracted the literals.
  const keepsBinder = context.environment.literals === undefined;
  switch (node.kind) {
    case 'logical':
      return node.operands;
    case 'unary':
      return node.operator === 'not' ? [node.operand] : [];
    case 'is':
      return [node.operand];
    case 'binary':
      return node.left.kind === 'subquery' && node.right.kind === 'subquery'
        ? []
        : withoutRows([node.left, node.right]);
    case 'in-list': {
      const literals = context.literalLists?.get(node);
      return withoutRows([node.operand, ...node.list.filter((_, i) => literals?.[i] === undefined)]);
    }
    case 'case': {
      const branches = node.branches.flatMap(({ when, result }) => [when, result]);
      return keepsBinder ? [node.operand ?? [], branches, node.otherwise ?? []].flat() : [];
    }
    case 'call':
      return keepsBinder && !isSpecial(node) ? node.args : [];
    default:
      return [];
  }
}

/** Operands that are compared with a row are bound as rows. */
function withoutRows(operands: readonly ast.Expression[]): readonly ast.Expression[] {
  return operands.some(({ kind }) => kind === 'row') ? [] : operands;
}
