/** Online ALTER TABLE by copying to a shadow table while writes continue. */

import { defined, type TableId, type ValueOrPromise } from '../../../base/index.ts';
import { keyRangeTableIds, stableTableId, type TableInfo, tableRange } from '../../../engine/index.ts';
import { largerId } from '../../coordination/ids/id-series.ts';
import { capabilitiesOf } from '../../metadata/storage-capabilities.ts';
import type { Catalog, SchemaEdit } from '../../schema/catalog/catalog.ts';
import type { JobWork } from '../../schema/catalog/ddl-job.ts';
import { withNewPhysicalIds } from '../../schema/partition/new-ranges.ts';
import type { DdlContext, TableChange } from './ddl-context.ts';
import { checkCopiedRows } from './existing-rows.ts';
import { newJobWork, type OnlineChange } from './online-job.ts';
import { replaceTable } from './reference-check.ts';
import { rowMapping } from './row-mapping.ts';
import { preservesRowKeys } from './stored-form.ts';
import { type CopiedRows, TableCopier } from './table-copier.ts';

/** Catch-up ends, and writers are blocked for the swap, when a round finds at most this many change log entries. */
const CATCH_UP_THRESHOLD = 64;
const MAX_CATCH_UP_ROUNDS = 50;

/** Describes a copy of a whole table, or of some of its partitions. */
export interface CopyPlan extends CopiedRows {
  readonly before: TableInfo;
  /** See `JobWork.draft`. */
  readonly draft?: string;
  /** Replaces the current definition with `after`, and updates the objects that depend on it. */
  replace(schema: SchemaEdit, current: TableInfo, after: TableInfo): ValueOrPromise<void>;
  /**
   * Returns the new definition, and takes the ids of its new key ranges from `nextId`, always in the same order. The
   * rows of a partition that keeps its id are not copied.
   */
  shadow(nextId: () => number): TableInfo;
  /** Runs when the copy is complete and writers are blocked. */
  beforeSwap?(after: TableInfo): Promise<void>;
}

export function tableCopyPlan(context: DdlContext, { database, before, after: draft }: TableChange): CopyPlan {
  return {
    before,
    replace: (schema, current, after) => replaceTable(context, schema, { database, before: current, after }),
    shadow: (nextId) => shadowTable(before, draft, nextId),
    mapping: (after, evaluation) => rowMapping(context, before, after, evaluation).map,
    beforeSwap: (after) => checkCopiedRows(context, { database, before, after }),
  };
}

/** Returns the empty table with the definition `draft` into which all rows of `before` are copied. */
export function shadowTable(before: TableInfo, draft: TableInfo, nextId: () => number): TableInfo {
  return {
    ...withNewPhysicalIds(draft, nextId(), nextId),
    identity: stableTableId(before),
    columns: draft.columns.map((column) => ({ ...column, originDefault: undefined })),
  };
}

/**
 * Allocates the key ranges for a copy. `interrupted` is an ingested copy that this one replaces. Its change log is kept,
 * and the rows are now written in transactions, so that further interruptions lose no work.
 */
function allocateCopyRanges(context: DdlContext, schema: SchemaEdit, plan: CopyPlan, interrupted?: JobWork): JobWork {
  const { before, draft, shadow } = plan;
  const { features, storage } = context.catalog;
  const ids: TableId[] = [];
  const after = shadow(() => {
    const id = schema.reserveId() as TableId;
    ids.push(id);
    return id;
  });
  const [copyId, ...partitionIds] = ids;
  const notesId = interrupted?.notesId ?? (schema.reserveId() as TableId);
  const isKnownToAll = features.has('ingested-copies');
  const needsMap = !preservesRowKeys(before, after) || (!isKnownToAll && after.partitioning !== undefined);
  const handlesId = needsMap ? (schema.reserveId() as TableId) : undefined;
  const isIngested = interrupted === undefined && isKnownToAll && capabilitiesOf(storage).ingests;
  return { ...newJobWork('copy', before), draft, copyId, partitionIds, notesId, handlesId, isIngested };
}

function shadowOf(plan: CopyPlan, { copyId, partitionIds = [] }: JobWork): TableInfo {
  const ids = [copyId, ...partitionIds];
  return plan.shadow(() => defined(ids.shift(), 'a copy job has an id for each new key range'));
}

/** Prepares a new copy, or the one that the statement's job has already begun. */
export async function prepareOnlineCopy(context: DdlContext, plan: CopyPlan): Promise<OnlineChange> {
  const { catalog, job } = context;
  const underWay = job?.job?.work;
  let work = underWay ?? (await catalog.changeSchema((schema) => allocateCopyRanges(context, schema, plan)));
  const { before, replace } = plan;
  const notesId = defined(work.notesId, 'a copy job has a change log');
  const noted: TableInfo = { ...before, notesId };
  let after = shadowOf(plan, work);
  const hasNewId = after.id !== before.id;
  let copier: TableCopier | undefined;
  return {
    work,
    during: () => noted,
    fill: async (report, steps) => {
      // An ingested page may be incomplete, and a request of the previous owner may still arrive.
      if (underWay?.isIngested === true) {
        await steps.define((schema) => {
          for (const id of [underWay.copyId, underWay.handlesId, ...(underWay.partitionIds ?? [])])
            if (id !== undefined) schema.discardRange(tableRange(id));
          work = allocateCopyRanges(context, schema, plan, underWay);
          job?.setProgress({ work, rowCount: 0 });
          return noted;
        });
        after = shadowOf(plan, work);
      }
      const { handlesId, isIngested = false } = work;
      const isResumed = work === underWay;
      copier = new TableCopier(context, plan, { from: noted, to: after, notesId, handlesId, isIngested, isResumed });
      if (isResumed) await copier.resumeAt(work.position);
      await copier.copy((position, rowCount) => report({ rowCount, work: { ...work, position } }));
      for (let round = 0; round < MAX_CATCH_UP_ROUNDS && (await copier.catchUp()) > CATCH_UP_THRESHOLD;) round++;
      return copier.rows;
    },
    publish: async (change) => {
      const { withoutWriters = (alone) => alone() } = context;
      await withoutWriters(async () => {
        while (((await copier?.catchUp()) ?? 0) > 0);
        await plan.beforeSwap?.(after);
        await change(async (schema) => {
          await replace(schema, noted, after);
          if (hasNewId) await carryOverIdCounters(catalog, schema, { before, after }, copier?.lastRowId ?? 0n);
          const kept = new Set(keyRangeTableIds(after));
          for (const id of [...keyRangeTableIds(before), notesId, work.handlesId])
            if (id !== undefined && !kept.has(id)) schema.discardRange(tableRange(id));
        });
      });
      if (hasNewId) catalog.statistics.add(after.id, copier?.rows ?? 0);
    },
  };
}

/** Continues the AUTO_INCREMENT and row id counters under the table's new id, past the ids that the copy has assigned. */
export async function carryOverIdCounters(
  { ids }: Catalog,
  schema: SchemaEdit,
  { before, after }: Pick<TableChange, 'before' | 'after'>,
  lastRowId: bigint,
  lastAutoIncrement = 0n,
): Promise<void> {
  const { autoIncrement, rowId } = await ids.finalValues(before);
  await ids.set(schema, after, {
    autoIncrement: largerId(autoIncrement, lastAutoIncrement),
    rowId: largerId(rowId, lastRowId),
  });
}
