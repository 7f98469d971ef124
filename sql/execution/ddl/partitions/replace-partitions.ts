/**
 * Replaces some partitions of a table by others, and keeps its global indexes correct.
 *
 * If few rows are affected, writers are blocked, and the global index entries change in the transaction of the schema
 * change. If many rows only leave the table, their entries are hidden and then deleted (`leftover-entries.ts`). Otherwise
 * the change is an online copy that shares the unaffected partitions with the original. A table with global indexes then
 * gets a new id, under which those indexes are built again.
 */

import { type KvPair, reportIfBug, type TableId } from '../../../../base/index.ts';
import {
  type IndexInfo,
  isGlobalIndex,
  type PartitioningInfo,
  physicalIds,
  recordRange,
  sqlErrors,
  stableTableId,
  type TableInfo,
  type TimeZone,
  tableRange,
  yieldOrInterrupt,
} from '../../../../engine/index.ts';
import { RangesScanner, type Transaction } from '../../../../tikv-lite/index.ts';
import { pagesOf } from '../../../metadata/range-scans.ts';
import { NO_JOB, type SchemaEdit, TableIsChanging } from '../../../schema/catalog/catalog.ts';
import { rethrowMappingJobLost } from '../../../schema/catalog/job-recorder.ts';
import { beginTableCopies, claimTableCopies } from '../../../schema/catalog/unfinished-changes.ts';
import { partitionFunction } from '../../../schema/partition/partition-function.ts';
import { GlobalIndexEntries } from '../../../schema/table/global-entries.ts';
import type { WrittenTable } from '../../../schema/table/row-changer.ts';
import type { StoredRow } from '../../../schema/table/stored-row.ts';
import { tableCodec } from '../../../schema/table/table-codec.ts';
import { copyTable, type RowMapping } from '../backfill.ts';
import { withoutInstantChanges } from '../compatibility/instant-columns.ts';
import { changeSchema, type DdlContext, writableDatabase } from '../ddl-context.ts';
import { type CopyPlan, prepareOnlineCopy } from '../online-copy.ts';
import { MIN_ROWS_FOR_ONLINE_DDL, requireUnchanged } from '../online-index.ts';
import { OnlineJob } from '../online-job.ts';
import { hasFewerRowsThan } from '../scan-rows.ts';
import { deleteLeftoverEntries } from './leftover-entries.ts';

export interface PartitionChange extends WrittenTable {
  /** Returns the new partitioning. It takes the ids of all new key ranges from `nextId`, always in the same order. */
  partitioning(nextId: () => number): PartitioningInfo;
  /** The old partitions whose rows go to new partitions, and those whose rows leave the table. */
  readonly moved: readonly TableId[];
  readonly dropped: readonly TableId[];
  readonly exchange?: ExchangePartitionSteps;
}

/** The steps that EXCHANGE PARTITION adds. Both run while writers are blocked. */
export interface ExchangePartitionSteps {
  readonly other: TableInfo;
  copyRows(after: TableInfo): Promise<void>;
  publish(schema: SchemaEdit): Promise<void>;
}

export async function replacePartitions(context: DdlContext, change: PartitionChange): Promise<void> {
  const { job, catalog, withoutWriters = (alone) => alone() } = context;
  const { database, table, moved, dropped, exchange } = change;
  const rows = catalog.statistics.rows(table.id) ?? 0;
  const mayRunOnline = job !== undefined;
  const mayHideEntries = moved.length === 0 && exchange === undefined;
  if (mayRunOnline && (job.job?.work !== undefined || !(mayHideEntries || (await affectsFewRows(context, change))))) {
    const copy = await prepareOnlineCopy(context, copyPlan(context, change));
    await new OnlineJob({ ...context, job }, database, table, copy).run().catch(rethrowMappingJobLost);
  } else {
    await withoutWriters(async () => {
      requireUnchanged({ snapshot: catalog.snapshot() }, table);
      // The writers that this statement waited for may have added rows.
      if (!mayRunOnline || (await affectsFewRows(context, change))) await replaceWithWritersBlocked(context, change);
      else if (mayHideEntries) await removeAndHideEntries(context, change);
      else throw new TableIsChanging(NO_JOB);
    });
  }
  const after = catalog.snapshot().table(database, table.name) ?? table;
  const { id } = after;
  // The rows of single partitions are not counted, so the old estimate stays until the table is analyzed.
  if (dropped.length > 0 || id !== table.id)
    catalog.statistics.recordGuess(id, dropped.length === physicalIds(table).length ? 0 : rows);
  // The change has committed, so the statement must not fail any more. `DdlJobRunner` finishes what it leaves undone.
  await deleteLeftoverEntries(catalog, after, () => yieldOrInterrupt(context.statement.evaluation)).catch(reportIfBug);
}

function removeAndHideEntries(context: DdlContext, change: PartitionChange): Promise<void> {
  const { table, dropped } = change;
  const leftovers = { ids: dropped, owner: context.catalog.leases.owner };
  return changeSchema(context, (schema) => {
    requireUnchanged(schema, table);
    const partitioning = { ...change.partitioning(() => schema.allocateId()), leftovers };
    return publishPartitionChange(context, schema, change, { ...table, partitioning });
  });
}

async function affectsFewRows(
  context: DdlContext,
  { table, moved, dropped, exchange }: PartitionChange,
): Promise<boolean> {
  const leaving = [...dropped, ...(exchange === undefined ? [] : [exchange.other.id])];
  const ids = table.indexes.some(isGlobalIndex) ? [...moved, ...leaving] : moved;
  return ids.length === 0 || hasFewerRowsThan(context, table, MIN_ROWS_FOR_ONLINE_DDL, ids);
}

function copyPlan(context: DdlContext, change: PartitionChange): CopyPlan {
  const { table, dropped, exchange } = change;
  return {
    before: table,
    dropped,
    shadow: (nextId) => ({
      ...table,
      ...(table.indexes.some(isGlobalIndex) && { id: nextId() as TableId, identity: stableTableId(table) }),
      partitioning: change.partitioning(nextId),
    }),
    mapping: (after, { timeZone }) => repartitionRowMapping(table, after, timeZone),
    beforeSwap: async (after) => exchange?.copyRows(after),
    replace: (schema, _current, after) => publishPartitionChange(context, schema, change, after),
  };
}

/** EXCHANGE PARTITION … WITHOUT VALIDATION can leave a row that belongs in a partition which is in use. It raises 1737. */
function repartitionRowMapping(before: TableInfo, after: TableInfo, zone: TimeZone): RowMapping {
  const old = new Set(physicalIds(before));
  const isInUse = physicalIds(after).map((id) => old.has(id));
  const place = partitionFunction(after);
  return (row) => {
    if (isInUse[place.leafOf(row, zone)] === true) throw sqlErrors.rowDoesNotMatchPartition();
    return [...row];
  };
}

async function publishPartitionChange(
  context: DdlContext,
  schema: SchemaEdit,
  { database, exchange }: PartitionChange,
  after: TableInfo,
): Promise<void> {
  const { info } = writableDatabase(schema, context, database);
  schema.putTable(info, exchange === undefined ? after : withoutInstantChanges(after));
  await exchange?.publish(schema);
}

async function replaceWithWritersBlocked(context: DdlContext, change: PartitionChange): Promise<void> {
  const { catalog } = context;
  const { table, moved, dropped, exchange } = change;
  const swap = async (schema: SchemaEdit, partitioning: PartitioningInfo): Promise<void> => {
    requireUnchanged(schema, table);
    const after = { ...table, partitioning };
    if (table.indexes.some(isGlobalIndex)) await moveGlobalIndexEntries(schema.transaction, change, after);
    await publishPartitionChange(context, schema, change, after);
    for (const id of [...moved, ...dropped]) schema.discardRange(tableRange(id));
  };
  if (moved.length === 0 && exchange === undefined)
    return changeSchema(context, (schema) => {
      const partitioning = change.partitioning(() => schema.allocateId());
      return swap(schema, partitioning);
    });
  const { placed: partitioning, ids: copyIds } = await changeSchema(context, (schema) =>
    beginTableCopies(schema, table.id, (nextId) => change.partitioning(nextId)),
  );
  // The global indexes are in use, so they must not change before the swap.
  const indexes = table.indexes.map((index): IndexInfo => (isGlobalIndex(index) ? { ...index, state: 'none' } : index));
  const target = { ...table, partitioning, indexes };
  let mayBeSwapped = false;
  try {
    const map = repartitionRowMapping(table, target, context.statement.evaluation.timeZone);
    await copyTable(context, { from: table, to: target, map, rows: moved.map(recordRange) });
    await exchange?.copyRows(target);
    await changeSchema(context, async (schema) => {
      await swap(schema, partitioning);
      await claimTableCopies(schema, copyIds);
      mayBeSwapped = true;
    });
  } catch (error) {
    await catalog.unfinished.abandonCopies(copyIds, { mayBeSwapped });
    throw error;
  }
}

/** Deletes the entries of the old partitions' rows, and adds those of the new ones. Throws 1062. */
async function moveGlobalIndexEntries(
  transaction: Transaction,
  { table, moved, dropped }: PartitionChange,
  after: TableInfo,
): Promise<void> {
  const entries = new GlobalIndexEntries(table);
  const codec = tableCodec(table);
  const pagesIn = (ids: readonly TableId[]) => pagesOf(new RangesScanner(transaction, ids.map(recordRange), {}));
  const decode = ({ key, value }: KvPair): StoredRow => entries.decode(codec.handleOf(key), value);
  for await (const page of pagesIn([...moved, ...dropped]))
    for (const pair of page) entries.remove(transaction, decode(pair));
  const old = new Set(physicalIds(table));
  for await (const page of pagesIn(physicalIds(after).filter((id) => !old.has(id))))
    await entries.add(transaction, page.map(decode));
}
