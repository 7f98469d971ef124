/**
 * Derives single-table filters from an OR over two tables. For example, (a.x = 1 AND b.y = 2) OR (a.x = 3 AND b.y = 4)
 * implies a.x = 1 OR a.x = 3. The implied filter is pushed down, and the original condition stays in place.
 */

import { type CallExpression, type Expression, RowSet } from '../../../../engine/index.ts';
import { ExpressionIndex } from '../../plan/expression-index.ts';
import {
  combineConditions,
  conjuncts,
  isVolatile,
  readsAnyColumn,
  sameTypedExpression,
} from '../../plan/expressions.ts';

/**
 * Returns the implied filter, or none if some branch has no condition on only the columns `own`. `others` are the
 * columns of the other side.
 */
export function impliedByOr(or: Expression, own: ReadonlySet<number>, others: ReadonlySet<number>): Expression[] {
  const projected = RowSet.of(or)?.project(
    (operand) => readsAnyColumn(operand, own) && !readsAnyColumn(operand, others) && !isVolatile(operand),
  );
  if (projected !== undefined) return [projected];
  if (or.kind !== 'call' || or.name !== 'or') return [];
  const branches = or.args.flatMap((branch) => {
    const nested = impliedByOr(branch, own, others);
    if (nested.length > 0) return nested;
    const parts = conjuncts(branch).flatMap((part) => {
      if (readsAnyColumn(part, own) && !readsAnyColumn(part, others) && !isVolatile(part)) return [part];
      // The branch has been tried as a whole. Trying it again would double the work for each level of nested ORs.
      return part === branch ? [] : impliedByOr(part, own, others);
    });
    return parts.length === 0
      ? []
      : [
          parts.length > LONG_LIST_ITEMS
            ? combineConditions('and', parts)
            : parts.reduce((all, part) => ({ ...or, name: 'and', args: [all, part] })),
        ];
  });
  return branches.length < or.args.length ? [] : [{ ...or, args: branches }];
}

const LONG_LIST_ITEMS = 64;

/** Such a list may be what a row set implies. */
function isLongList(call: CallExpression): boolean {
  return (call.name === 'in' || call.name === 'row in') && call.args.length > LONG_LIST_ITEMS && !isVolatile(call);
}

/** Removes duplicate OR conditions and long lists, which arise because pushdown runs more than once. */
export function withoutDuplicateOrs(conditions: readonly Expression[]): readonly Expression[] {
  const isList = (condition: Expression): boolean =>
    condition.kind === 'call' && (condition.name === 'or' || isLongList(condition));
  if (conditions.filter(isList).length < 2) return conditions;
  const kept = new ExpressionIndex<Expression>();
  return conditions.filter((condition) => {
    if (!isList(condition)) return true;
    if (kept.find([condition], (known) => sameTypedExpression(known, condition)) !== undefined) return false;
    kept.add([condition], condition);
    return true;
  });
}
