/** Online ALTER TABLE by copying to a shadow table while writes continue. */

import type { TableId } from '../../../base/index.ts';
import {
  decodeIntHandle,
  deriveEvaluation,
  identityOf,
  recordRange,
  type TableInfo,
  tableRange,
} from '../../../engine/index.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import type { JobWork } from '../../schema/catalog/ddl-job.ts';
import { encodeCounter } from '../../schema/catalog/id-allocator.ts';
import { autoIncrementKey, rowIdKey } from '../../schema/catalog/meta-keys.ts';
import { firstPair } from '../../schema/catalog/range-scans.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import type { IndexChange } from './online-index.ts';
import { type OnlineChange, type OnlineContext, workOf } from './online-job.ts';
import { rowMapping, strictInsert } from './row-mapping.ts';
import { keepsHandles } from './stored-form.ts';
import { TableCopier } from './table-copier.ts';
import { forgetAllocators } from './table-statements.ts';

/** Catch-up ends, and writers are blocked for the swap, when a round finds at most this many change log entries. */
const CATCH_UP_THRESHOLD = 64;
const MAX_ROUNDS = 50;

/** Allocates the key ranges for a new copy. */
export async function copyWork(catalog: Catalog, { before, after }: IndexChange): Promise<JobWork> {
  const [copyId, notesId, handlesId] = await catalog.change((schema) => [
    schema.reserveId() as TableId,
    schema.reserveId() as TableId,
    schema.reserveId() as TableId,
  ]);
  return { ...workOf('copy', before), copyId, notesId, ...(keepsHandles(before, after) ? {} : { handlesId }) };
}

export function copyChange(
  context: OnlineContext,
  { before, after: draft, replace }: IndexChange,
  work: JobWork,
  isResumed: boolean,
): OnlineChange {
  const { catalog } = context;
  const { copyId, notesId, handlesId } = work;
  if (copyId === undefined || notesId === undefined) throw new Error('table copy job has no key ranges');
  const noted: TableInfo = { ...before, notesId };
  const after: TableInfo = {
    ...draft,
    id: copyId,
    identity: identityOf(before),
    columns: draft.columns.map((column) => ({ ...column, originDefault: undefined })),
  };
  let copier: TableCopier | undefined;
  return {
    kind: 'copy',
    during: () => noted,
    fill: async ({ position }, report) => {
      const filling = await openCopier(context, noted, after, {
        handlesId,
        position: isResumed ? (position ?? null) : undefined,
      });
      copier = filling;
      await filling.copy((reached, rowCount) => report({ rowCount, work: { ...work, position: reached } }));
      for (let round = 0; round < MAX_ROUNDS && (await filling.catchUp()) > CATCH_UP_THRESHOLD; ) round++;
      return filling.rows;
    },
    publish: async (change) => {
      const { withoutWriters = (alone) => alone() } = context;
      await withoutWriters(async () => {
        while (((await copier?.catchUp()) ?? 0) > 0);
        await change(async (schema) => {
          replace(schema, noted, after);
          const last = async (key: typeof autoIncrementKey): Promise<bigint> =>
            (await catalog.ids.peek(key(before.databaseId, before.id))) - 1n;
          const numbered = await last(autoIncrementKey);
          const rowId = await last(rowIdKey);
          const used = rowId > (copier?.lastRowId ?? 0n) ? rowId : (copier?.lastRowId ?? 0n);
          const { databaseId, id } = after;
          if (numbered > 0n) schema.transaction.put(autoIncrementKey(databaseId, id), encodeCounter(numbered));
          if (used > 0n) schema.transaction.put(rowIdKey(databaseId, id), encodeCounter(used));
          for (const gone of [before.id, notesId, handlesId]) if (gone !== undefined) schema.discard(tableRange(gone));
        });
        forgetAllocators(context, before);
      });
      catalog.statistics.add(after.id, copier?.rows ?? 0);
    },
  };
}

async function openCopier(
  context: OnlineContext,
  from: TableInfo,
  to: TableInfo,
  { handlesId, position }: { readonly handlesId: TableId | undefined; readonly position: string | null | undefined },
): Promise<TableCopier> {
  const evaluation = strictInsert(context.statement.evaluation);
  const { map } = rowMapping(context, from, to, evaluation);
  // A row that is copied again has already raised its warnings.
  const silent = rowMapping(context, from, to, deriveEvaluation(evaluation, { hear: () => undefined }));
  const { storage } = context.catalog;
  return new TableCopier(
    {
      storage,
      from,
      to,
      handlesId,
      // Row ids that are kept may have shard bits, and their counter is carried over.
      firstRowId: position === undefined || keepsHandles(from, to) ? 0n : await lastRowId(context.catalog, to),
      zone: evaluation.timeZone,
      map: (row, number) => (number === undefined ? silent.map(row, 1) : map(row, number)),
      yieldPoint: () => {
        evaluation.checkInterrupted();
        return evaluation.yieldIfDue?.();
      },
    },
    position,
  );
}

/** Returns the largest hidden row id in a partially filled copy. */
async function lastRowId({ storage }: Catalog, table: TableInfo): Promise<bigint> {
  if (table.pkIsHandle || table.isCommonHandle) return 0n;
  const last = await firstPair(storage.snapshot(await storage.currentTs()), recordRange(table.id), true);
  return last === undefined ? 0n : BigInt(decodeIntHandle(tableCodec(table).handleOf(last.key)));
}
