/**
 * Decides whether an ALTER TABLE can run without blocking writers. If it can, chooses between backfilling an index in
 * place and copying the table.
 */

import type { JobWork } from '../../schema/catalog/ddl-job.ts';
import { checksForeignKeys } from '../../schema/table/write-session.ts';
import { AutoIncrementAssigner } from './auto-increment.ts';
import { newForeignKeys } from './compatibility/table-checks.ts';
import type { DdlContext, TableChange } from './ddl-context.ts';
import { prepareOnlineCopy, tableCopyPlan } from './online-copy.ts';
import { addForeignKeyChange, changesKeysOnly } from './online-foreign-key.ts';
import { addedIndexes, addIndexChange, changesIndexesOnly, MIN_ROWS_FOR_ONLINE_DDL } from './online-index.ts';
import type { OnlineChange } from './online-job.ts';
import { checkReferences } from './reference-check.ts';
import { hasFewerRowsThan } from './scan-rows.ts';
import { needsTableCopy } from './stored-form.ts';

/**
 * Returns undefined if the change must block writers instead: it touches no rows, the table is small, or it needs all
 * rows at once.
 */
export async function prepareOnlineChange(context: DdlContext, change: TableChange): Promise<OnlineChange | undefined> {
  const { catalog, job } = context;
  const { before, after } = change;
  if (job === undefined) return undefined;
  const underWay = job.job?.work;
  const kind = underWay?.kind ?? onlineChangeKind(context, change);
  if (kind === undefined) return undefined;
  if (underWay === undefined && (await hasFewerRowsThan(context, before, MIN_ROWS_FOR_ONLINE_DDL))) return undefined;
  const isReferring = newForeignKeys(after, before).length > 0;
  // An invalid definition is refused before any rows are read.
  if (isReferring && underWay === undefined)
    await catalog.changeSchema((schema) => checkReferences(context, schema, change.database, after, before));
  if (kind === 'copy') return prepareOnlineCopy(context, tableCopyPlan(context, change));
  return isReferring ? addForeignKeyChange({ ...context, job }, change) : addIndexChange(context, change);
}

function onlineChangeKind(context: DdlContext, { before, after }: TableChange): JobWork['kind'] | undefined {
  const addsIndexes = addedIndexes(before, after).length > 0;
  const isReferring = newForeignKeys(after, before).length > 0;
  if (isReferring ? changesKeysOnly(before, after) : changesIndexesOnly(before, after)) {
    // Other gateways keep reading a dropped index until they load the new schema, so it cannot be dropped in the same
    // step.
    const dropsIndexes = addedIndexes(after, before).length > 0;
    if (context.catalog.isShared && dropsIndexes) return isReferring && addsIndexes ? 'copy' : undefined;
    return addsIndexes || (isReferring && checksForeignKeys(context.statement)) ? 'index' : undefined;
  }
  if (!needsTableCopy(before, after) && !addsIndexes) return undefined;
  // Assigning AUTO_INCREMENT values needs all rows at once.
  const { column } = new AutoIncrementAssigner(context, before, after);
  return column === undefined ? 'copy' : undefined;
}
