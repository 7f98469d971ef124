/** FOR UPDATE and FOR SHARE: marks the stored tables whose rows are locked as they are read. */

import { flatMap } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import type { LogicalPlan, RowLock } from '../plan/logical-plan.ts';
import { mapChildren } from '../plan/plan-walk.ts';
import type { Relation } from './scope.ts';

/** Returns the row lock for a table. The last locking clause that applies to it wins. */
export function rowLock(alias: string, clauses: readonly ast.LockingClause[] | undefined): RowLock | undefined {
  const clause = clauses?.findLast(
    ({ tables }) => tables.length === 0 || tables.some((table) => table.name.name === alias),
  );
  if (clause === undefined) return undefined;
  return { kind: clause.strength, wait: clause.wait === 'skip locked' ? 'skip-locked' : clause.wait };
}

/** Throws 3568 for FOR UPDATE OF a table that FROM does not name. */
export function checkLockedNames(relations: readonly Relation[], clauses: readonly ast.LockingClause[]): void {
  for (const { name } of flatMap(clauses, (clause) => clause.tables)) {
    if (!relations.some((relation) => relation.alias === name.name)) throw sqlErrors.unresolvedTableLock(name.name);
  }
}

/** Sets the lock on all data sources of the plan, and adds their tables to `locked`. */
export function lockSources(plan: LogicalPlan, lock: RowLock, locked: Map<number, 'read' | 'write'>): LogicalPlan {
  if (plan.kind !== 'data-source') return mapChildren(plan, (child) => lockSources(child, lock, locked));
  const { table } = plan;
  if (!isTemporaryTable(table) && locked.get(table.id) !== 'write') {
    locked.set(table.id, lock.kind === 'share' ? 'read' : 'write');
  }
  return { ...plan, lock };
}
