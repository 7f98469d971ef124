/**
 * Derives single-table filters from an OR over two tables. For example, (a.x = 1 AND b.y = 2) OR (a.x = 3 AND b.y = 4)
 * implies a.x = 1 OR a.x = 3. The implied filter is pushed down, and the original condition stays in place.
 */

import type { Expression } from '../../../../engine/index.ts';
import { conjuncts, isVolatile, readsAnyColumn, sameExpression } from '../../plan/expressions.ts';

/**
 * Returns the implied filter, or none if some branch has no condition on only the columns `own`. `others` are the
 * columns of the other side.
 */
export function impliedByOr(or: Expression, own: ReadonlySet<number>, others: ReadonlySet<number>): Expression[] {
  if (or.kind !== 'call' || or.name !== 'or') return [];
  const branches = or.args.flatMap((branch) => {
    const nested = impliedByOr(branch, own, others);
    if (nested.length > 0) return nested;
    const parts = conjuncts(branch).flatMap((part) => {
      if (readsAnyColumn(part, own) && !readsAnyColumn(part, others) && !isVolatile(part)) return [part];
      // The branch has been tried as a whole. Trying it again would double the work for each level of nested ORs.
      return part === branch ? [] : impliedByOr(part, own, others);
    });
    return parts.length === 0 ? [] : [parts.reduce((all, part) => ({ ...or, name: 'and', args: [all, part] }))];
  });
  return branches.length < or.args.length ? [] : [{ ...or, args: branches }];
}

/** Removes duplicate OR conditions, which arise because pushdown runs more than once. */
export function withoutDuplicateOrs(conditions: readonly Expression[]): readonly Expression[] {
  const kept: Expression[] = [];
  for (const condition of conditions) {
    const isOr = condition.kind === 'call' && condition.name === 'or';
    if (!isOr || !kept.some((known) => sameExpression(known, condition))) kept.push(condition);
  }
  return kept;
}
