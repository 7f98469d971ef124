/** Undoes the intermediate schema states of an online DDL job that will not be completed. */

import type { KeyRange, TableId } from '../../../base/index.ts';
import { type DatabaseInfo, indexRanges, type TableInfo, tableRange } from '../../../engine/index.ts';
import { encodeRecord } from '../../metadata/json-records.ts';
import type { SchemaEdit } from './catalog.ts';
import type { DdlJob } from './ddl-job.ts';
import { decodeTable } from './meta-json.ts';

export function tableBeforeJob(job: DdlJob): TableInfo {
  const { databaseId, work } = job;
  return decodeTable(databaseId as TableInfo['databaseId'], encodeRecord(work?.before));
}

/**
 * Stores the definition that the table had before the job, and schedules the job's data for deletion. `adapt` may
 * change that definition first.
 */
export function undoJob(
  schema: SchemaEdit,
  job: DdlJob,
  { database, current }: { readonly database: DatabaseInfo; readonly current: TableInfo },
  adapt = (table: TableInfo): TableInfo => table,
): void {
  const before = tableBeforeJob(job);
  // Ids are not reused, because other gateways may briefly still write under them.
  schema.putTable(database, adapt({ ...before, nextIndexId: current.nextIndexId, nextColumnId: current.nextColumnId }));
  for (const range of orphanedKeyRanges(job, before, current)) schema.discardRange(range);
}

function orphanedKeyRanges({ work }: DdlJob, before: TableInfo, current: TableInfo): readonly KeyRange[] {
  const known = new Set(before.indexes.map(({ id }) => id));
  const indexes = current.indexes.filter(({ id }) => !known.has(id));
  const ranges = [work?.copyId, work?.notesId, work?.handlesId, ...(work?.partitionIds ?? [])].flatMap((id) =>
    id === undefined ? [] : [tableRange(id as TableId)],
  );
  return [...indexes.flatMap((index) => indexRanges(current, index)), ...ranges];
}
