/**
 * Decides which values the assignments of a multi-table UPDATE read. MySQL changes the first table of its join order
 * while it reads it, so later assignments see that table's new values. They see the old values of all other tables. Shoal
 * derives that order from the statement alone, so that the result does not change with statistics or indexes.
 */

import type { Expression } from '../../../engine/index.ts';
import { readsAnyColumn, readsOnlyColumns, uidsOf } from '../plan/expressions.ts';
import { childrenOf, type DataSource, type LogicalPlan } from '../plan/logical-plan.ts';
import { sourcesOf } from './merged-view.ts';

/**
 * Returns whether the first target counts as the first table of `plan`. LEFT JOIN and STRAIGHT_JOIN must allow that. If
 * they also allow a table that is only read to come first, a condition of WHERE must be on the target alone.
 */
export function isLeadingTable(plan: LogicalPlan, targets: readonly DataSource[]): boolean {
  const target = targets[0] as DataSource;
  const uids = uidsOf(target.columns);
  const restricts = (condition: Expression): boolean =>
    readsAnyColumn(condition, uids) && readsOnlyColumns(condition, uids);
  let isForced = true;
  let isRestricted = false;
  for (let node: LogicalPlan | undefined = plan; node !== undefined && node !== target;) {
    const child: LogicalPlan | undefined = childrenOf(node).find((each) => sourcesOf(each).includes(target));
    if (node.kind === 'selection') isRestricted ||= node.conditions.some(restricts);
    if (node.kind === 'join') {
      const isOrdered = node.type !== 'inner' || node.straight;
      if (isOrdered && child === node.right) return false;
      isForced &&=
        isOrdered || sourcesOf(child === node.left ? node.right : node.left).every((table) => targets.includes(table));
    }
    node = child;
  }
  return isForced || isRestricted;
}
