/**
 * Derives single-table filters from an OR over two tables. For example, (a.x = 1 AND b.y = 2) OR (a.x = 3 AND b.y = 4)
 * implies a.x = 1 OR a.x = 3. The implied filter is pushed down, and the original condition stays in place.
 */

import type { CallExpression, Expression } from '../../../../engine/index.ts';
import { conjuncts, isVolatile, readsAnyColumn, sameExpression } from '../../plan/expressions.ts';

/**
 * Returns undefined if some branch has no condition on only the columns `own`. `others` are the columns of the other
 * side.
 */
export function conditionImpliedByOr(
  condition: Expression,
  own: ReadonlySet<number>,
  others: ReadonlySet<number>,
): Expression | undefined {
  if (condition.kind !== 'call' || condition.name !== 'or') return undefined;
  const branches = condition.args.map(
    (branch) => conditionImpliedByOr(branch, own, others) ?? impliedPartOf(branch, condition, own, others),
  );
  return branches.some((branch) => branch === undefined) ? undefined : { ...condition, args: branches as Expression[] };
}

function impliedPartOf(
  branch: Expression,
  like: CallExpression,
  own: ReadonlySet<number>,
  others: ReadonlySet<number>,
): Expression | undefined {
  const parts = conjuncts(branch).flatMap((part) => {
    if (readsAnyColumn(part, own) && !readsAnyColumn(part, others) && !isVolatile(part)) return [part];
    // The caller has tried the branch as a whole. Trying it again would double the work for each level of nested ORs.
    const implied = part === branch ? undefined : conditionImpliedByOr(part, own, others);
    return implied === undefined ? [] : [implied];
  });
  if (parts.length === 0) return undefined;
  return parts.reduce((all, part) => ({ ...like, name: 'and', args: [all, part] }));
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
