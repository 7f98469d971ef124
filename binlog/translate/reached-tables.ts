/** Lists the tables that a statement may reach through foreign key actions. MySQL logs a TABLE_MAP event for each. */

import { type ForeignKeyInfo, isCascading } from '../../engine/index.ts';
import type { ChangeKind } from '../format/rows-event.ts';
import type { ChildForeignKey, TrackedTable } from './followed-schema.ts';

function actionOf({ foreignKey }: ChildForeignKey, kind: ChangeKind): ForeignKeyInfo['onDelete'] {
  return kind === 'delete' ? foreignKey.onDelete : foreignKey.onUpdate;
}

interface CascadeTarget {
  readonly table: TrackedTable;
  readonly kind: ChangeKind;
  /** The tables on the path from the directly changed table. */
  readonly path: readonly TrackedTable[];
}

/** Limits the number of paths. MySQL maps a table once for each foreign key path to it, and there may be many. */
const MAX_CASCADE_PATHS = 256;

/**
 * Returns the tables that cascading actions from `changed` may reach, in breadth-first order. A table is
 * listed once per path. With `mayGo`, inserted rows count as deletes too, because they may have replaced others.
 */
export function tablesReachedByCascade(
  changed: ReadonlyMap<TrackedTable, ChangeKind>,
  { mayGo }: { readonly mayGo: boolean },
): TrackedTable[] {
  const reached: TrackedTable[] = [];
  for (const [root, change] of changed) {
    const kind = mayGo ? 'delete' : change;
    if (kind === 'write' || root.children.length === 0) continue;
    const seen = new Set([root]);
    const queue: CascadeTarget[] = [{ table: root, kind, path: [root] }];
    for (const at of queue) {
      for (const child of sortedByName(at.table.children)) {
        const { table } = child;
        const isKnown = queue.length < MAX_CASCADE_PATHS ? at.path.includes(table) : seen.has(table);
        if (!isCascading(actionOf(child, at.kind)) || isKnown) continue;
        seen.add(table);
        reached.push(table);
        const goes = at.kind === 'delete' && actionOf(child, 'delete') === 'CASCADE';
        queue.push({ table, kind: goes ? 'delete' : 'update', path: [...at.path, table] });
      }
    }
  }
  return reached;
}

function sortedByName(children: readonly ChildForeignKey[]): readonly ChildForeignKey[] {
  const nameOf = ({ table, foreignKey }: ChildForeignKey): string => `${table.database}/${foreignKey.name}`;
  return children.toSorted((left, right) => (nameOf(left) < nameOf(right) ? -1 : 1));
}
