/**
 * Decides whether an ALTER TABLE can run without blocking writers. If it can, chooses between backfilling an index in
 * place and copying the table.
 */

import { lacksSpatialEntries } from '../../../engine/index.ts';
import type { JobWork } from '../../schema/catalog/ddl-job.ts';
import type { JobRecorder } from '../../schema/catalog/job-recorder.ts';
import { RowNumbering } from './auto-increment.ts';
import type { DdlContext } from './ddl-context.ts';
import { onlineCopy, tableCopyPlan } from './online-copy.ts';
import { addedIndexes, addIndexChange, changesIndexesOnly, type IndexChange, SMALL_ROWS } from './online-index.ts';
import { newJobWork, type OnlineChange } from './online-job.ts';
import { hasFewerRowsThan } from './scan-rows.ts';
import { needsTableCopy } from './stored-form.ts';

export interface PreparedOnlineChange {
  readonly job: JobRecorder;
  readonly change: OnlineChange;
  readonly work: JobWork;
}

/**
 * Returns undefined if the change must block writers instead: it touches no rows, the table is small, or it needs all
 * rows at once.
 */
export async function onlineChange(
  context: DdlContext,
  change: IndexChange,
): Promise<PreparedOnlineChange | undefined> {
  const { catalog, job } = context;
  const { before, after } = change;
  const isPartitioned = before.partitioning !== undefined || after.partitioning !== undefined;
  if (job === undefined || (isPartitioned && context.knowsGlobalIndexes !== true)) return undefined;
  const underWay = job.job?.work;
  const kind = underWay?.kind ?? kindOf(context, change);
  if (kind === undefined) return undefined;
  const isWorthIt =
    underWay !== undefined ||
    (!(await hasFewerRowsThan(context, before, SMALL_ROWS)) &&
      (await catalog.features.isActive(kind === 'index' ? 'online-indexes' : 'online-copies')));
  if (!isWorthIt) return undefined;
  if (kind === 'index')
    return { job, change: addIndexChange({ ...context, job }, change), work: newJobWork(kind, before) };
  return { job, ...(await onlineCopy({ ...context, job }, tableCopyPlan(context, change))) };
}

function kindOf(context: DdlContext, { before, after }: IndexChange): JobWork['kind'] | undefined {
  const addsIndexes = addedIndexes(before, after).length > 0;
  if (changesIndexesOnly(before, after)) {
    // Other gateways keep reading a dropped index until they load the new schema, so it cannot be dropped in the same
    // step. An index without entries is never read.
    const dropsIndexes = !addedIndexes(after, before).every(lacksSpatialEntries);
    return addsIndexes && !(context.catalog.isShared && dropsIndexes) ? 'index' : undefined;
  }
  if (!needsTableCopy(before, after) && !addsIndexes) return undefined;
  // Validating a new foreign key and assigning AUTO_INCREMENT values need all rows at once.
  const isReferring = after.foreignKeys.some(({ name }) => before.foreignKeys.every((old) => old.name !== name));
  const { column } = new RowNumbering(context, before, after);
  return isReferring || column !== undefined ? undefined : 'copy';
}
