/**
 * Binds scalar and row comparisons, such as (a, b) = (1, 2) and (a, b) IN ((1, 2), (3, 4)). Row comparisons expand to
 * comparisons of their items, except in a long list.
 */

import { type Expression, sqlErrors } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import type { ExpressionBinder } from './bind-expression.ts';
import { withPadding } from './bind-literal.ts';
import { compareWithRows } from './bind-row-set.ts';
import { bindOperand } from './bind-subquery.ts';
import { compareItems } from './compare-rows.ts';

export function bindComparison(
  binder: ExpressionBinder,
  operator: string,
  left: ast.Expression,
  right: ast.Expression,
): Expression {
  const areQueries = left.kind === 'subquery' && right.kind === 'subquery';
  const isRow = left.kind === 'row' || right.kind === 'row' || areQueries;
  if (!isRow) return binder.call(operator, [binder.bind(left), binder.bind(right)]);
  return compareItems(binder, operator, bindOperand(binder, left), bindOperand(binder, right));
}

export function bindInList(binder: ExpressionBinder, node: ast.InList): Expression {
  const literals = binder.context.literalLists?.get(node);
  if (node.operand.kind !== 'row') {
    for (const item of node.list) if (item.kind === 'row') throw sqlErrors.operandColumns(1);
    const value = binder.bind(node.operand);
    const items = node.list.map((item, i) => literals?.[i]?.[0] ?? binder.bind(item));
    return binder.call('in', [value, ...withPadding(value, items, binder.context)]);
  }
  const operand = bindOperand(binder, node.operand);
  const rows = node.list.map((item, i) => literals?.[i] ?? bindOperand(binder, item));
  return binder.balancedLogicalCall('or', compareWithRows(binder, operand, rows));
}
