/**
 * Counts the ALTER TABLE statements that a MySQL replica may have run with ALGORITHM=INSTANT, which adds or drops
 * columns without rebuilding the table. MySQL allows at most 64 such changes, and refuses EXCHANGE PARTITION after any
 * of them, until the table is rebuilt. The count is stored in the table options and is an upper bound of the replica's
 * own count.
 */

import type { TableInfo } from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import { needsTableCopy } from '../stored-form.ts';
import { engineOf } from '../table-options.ts';

const INSTANT_COUNT_OPTION = 'instant_changes';
const MAX_INSTANT_CHANGES = 64;

export function instantChangesOf({ options }: TableInfo): number {
  return Number(options[INSTANT_COUNT_OPTION] ?? 0);
}

/** Returns `after` with this change counted. */
export function withInstantChange(before: TableInfo, after: TableInfo): TableInfo {
  if (after.nextColumnId === before.nextColumnId && after.columns.length === before.columns.length) return after;
  return { ...after, options: { ...after.options, [INSTANT_COUNT_OPTION]: String(instantChangesOf(before) + 1) } };
}

/** Returns the table as it is once replicas have rebuilt it. */
export function withoutInstantChanges(table: TableInfo): TableInfo {
  const { [INSTANT_COUNT_OPTION]: _, ...options } = table.options;
  return { ...table, options };
}

/** Whether MySQL certainly accepts ALGORITHM=INSTANT for this change. */
export function mayBeInstant({ actions }: ddl.AlterTable, before: TableInfo, after: TableInfo): boolean {
  const indexed = ({ indexes }: TableInfo): string => indexes.map(({ id, columns }) => [id, columns.length]).join(';');
  return (
    actions.every(({ kind }) => kind === 'add-column' || kind === 'drop-column') &&
    !needsTableCopy(before, after) &&
    indexed(before) === indexed(after) &&
    before.checks.length === after.checks.length &&
    engineOf(before) === 'InnoDB' &&
    before.options['row_format'] === undefined &&
    before.options['key_block_size'] === undefined &&
    before.indexes.every(({ kind }) => kind === 'btree') &&
    [...before.columns, ...after.columns].every(({ generated }) => generated === undefined) &&
    instantChangesOf(before) < MAX_INSTANT_CHANGES
  );
}
