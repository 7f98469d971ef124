/**
 * Bulk load of a large file into an empty table. A single transaction would buffer all rows in memory and write them
 * twice. Instead, the rows are written in many small transactions to a shadow table, whose id no other session can see.
 * One schema change then swaps the shadow table for the empty one, so the load is still atomic. Meanwhile, writers wait
 * and readers see an empty table. If the load fails, its data is deleted.
 */

import type { TableId } from '../../base/index.ts';
import {
  callsFunction,
  recordRange,
  sqlErrors,
  stableTableId,
  type TableInfo,
  tableRange,
} from '../../engine/index.ts';
import type { LoadData } from '../../parser/index.ts';
import type { Transaction } from '../../tikv-lite/index.ts';
import { deferIndexes } from '../execution/ddl/deferred-indexes.ts';
import { loadIndexes } from '../execution/ddl/index-load.ts';
import { writeAndStoreVectorFormats } from '../execution/ddl/vector-formats.ts';
import { type LoadBatch, LoadPlan } from '../execution/dml/load-rows.ts';
import { lockTimeoutMs } from '../execution/executor/table-guard.ts';
import { isTemporaryTable } from '../metadata/temporary-ids.ts';
import type { PlanEnvironment } from '../planning/binder/bind-context.ts';
import { bindLoad, type LoadOptions } from '../planning/binder/bind-insert.ts';
import { putBinlogMetadata } from '../schema/catalog/binlog-records.ts';
import type { Catalog } from '../schema/catalog/catalog.ts';
import type { CatalogSnapshot } from '../schema/catalog/catalog-snapshot.ts';
import { MaxKeyTracker } from '../schema/table/ascending-keys.ts';
import { BatchPipeline } from '../schema/table/batch-pipeline.ts';
import { preSplit } from '../schema/table/pre-split.ts';
import { tableCodec } from '../schema/table/table-codec.ts';
import { isEmptyRange } from '../schema/table/table-scan.ts';
import { checksForeignKeys } from '../schema/table/write-session.ts';
import { inTransaction } from '../statement/in-transaction.ts';
import type { StatementContext } from '../statement/statement-context.ts';

export interface ShadowTableLoad {
  readonly catalog: Catalog;
  readonly environment: PlanEnvironment;
  readonly context: StatementContext;
  readonly statement: LoadData;
  readonly options: LoadOptions;
}

/** Inserts a batch into the shadow table. Its commit may still be in progress when the promise resolves. */
export type InsertBatch = (batch: LoadBatch) => Promise<void>;

/** Returns false, without doing anything, if the rows must be loaded the ordinary way. Rethrows errors from `fill`. */
export async function loadThroughShadowTable(
  load: ShadowTableLoad,
  fill: (insert: InsertBatch) => Promise<void>,
): Promise<boolean> {
  const { catalog, context, statement, environment, options } = load;
  const { database, table, initial, sets } = bindLoad(statement, environment, options);
  if (!canUseShadowTable(environment.catalog, table) || initial.initial.length > 0) return false;
  if (hasForeignKeys(environment.catalog, database, table) && checksForeignKeys(context)) return false;
  // This path cannot resume a suspended batch.
  if (sets.some(({ value }) => value !== undefined && callsFunction(value, ({ waits }) => waits))) return false;
  context.access.check([...environment.needs]);
  context.transaction.refuseWhenReadOnly();
  const timeoutMs = lockTimeoutMs(context);
  const checkInterrupted = (): void => context.evaluation.checkInterrupted();
  return catalog.withExclusiveTableLocks([table.id], { timeoutMs, checkInterrupted }, async () => {
    const current = catalog.snapshot();
    const isCurrent = current.table(database, table.name) === table;
    if (!isCurrent || current.isReadOnly(database) || !(await isEmpty(catalog, table))) return false;
    const id = await catalog.changeSchema((schema) => schema.reserveId());
    const full: TableInfo = {
      ...table,
      id: id as TableId,
      identity: stableTableId(table),
      filledFrom: table.id,
    };
    await writeAndStoreVectorFormats(
      context,
      [{ database, table }],
      () => catalog,
      () =>
        catalog.hiddenTables.fill(full, async (publish) => {
          await catalog.ids.advancePast(full, (await catalog.ids.finalValues(table)).autoIncrement);
          await fillHiddenTable(load, database, full, fill);
          await swapInShadowTable(load, database, table, full, publish);
        }),
    );
    return true;
  });
}

/** Writes the rows and indexes of a table that no other session can see. */
export async function fillHiddenTable(
  load: ShadowTableLoad,
  database: string,
  table: TableInfo,
  fill: (insert: InsertBatch) => Promise<void>,
): Promise<void> {
  const { catalog, context, environment, statement, options } = load;
  await preSplit(catalog, context, table);
  // Scanning the new range lets the store learn that it is empty.
  await isEmpty(catalog, table);
  const { table: target, deferred } = deferIndexes(table);
  const schema = environment.catalog.withTable(database, target);
  const bound = bindLoad(statement, { ...environment, catalog: schema }, options);
  const plan = new LoadPlan(bound, catalog, tableCodec(target).hasUniqueIndex ? undefined : new MaxKeyTracker());
  const batches = new BatchPipeline(catalog.storage, { writesNewKeys: !bound.replace });
  await batches.run(() =>
    fill(async (batch) => {
      context.evaluation.checkInterrupted();
      // REPLACE changes the rows of earlier batches.
      if (bound.replace) await batches.flush();
      await batches.write((transaction) =>
        plan.execute(inTransaction(context, transaction, transaction.startTs, { changeNotes: undefined }), batch),
      );
    }),
  );
  await loadIndexes({ storage: catalog.storage, evaluation: context.evaluation }, table, deferred);
}

/** Returns whether a shadow table can be used. Triggers rule it out, because they can access anything. */
function canUseShadowTable(schema: CatalogSnapshot, table: TableInfo): boolean {
  if (isTemporaryTable(table) || table.partitioning !== undefined || table.job !== undefined) return false;
  if (table.oldFormat !== undefined || table.indexes.some(({ suspended }) => suspended !== undefined)) return false;
  return schema.triggersOf(table).length === 0;
}

/** Foreign keys refer to tables by name, so their checks and actions would not see the shadow table. */
function hasForeignKeys(schema: CatalogSnapshot, database: string, table: TableInfo): boolean {
  return table.foreignKeys.length > 0 || schema.referencingForeignKeys(database, table.name).length > 0;
}

async function isEmpty({ storage }: Catalog, table: TableInfo): Promise<boolean> {
  return isEmptyRange(storage.snapshot(await storage.currentTs()), recordRange(table.id));
}

async function swapInShadowTable(
  { catalog, context }: ShadowTableLoad,
  database: string,
  empty: TableInfo,
  full: TableInfo,
  publish: (transaction: Transaction) => Promise<void>,
): Promise<void> {
  await catalog.changeSchema(async (schema) => {
    const info = schema.databases().get(database)?.info;
    if (info === undefined || schema.table(database, empty.name)?.id !== empty.id) {
      throw sqlErrors.noSuchTable(database, empty.name);
    }
    await publish(schema.transaction);
    schema.dropTable(info, empty);
    schema.putTable(info, full);
    schema.discardRange(tableRange(empty.id));
    // This transaction makes the rows visible to others, including the binlog.
    const notes = context.changeNotes;
    const { transaction } = schema;
    if (notes?.transaction !== undefined) putBinlogMetadata(transaction, 0, notes.transaction);
    const order = transaction.beginStatement();
    if (notes?.statement !== undefined) putBinlogMetadata(transaction, order, notes.statement);
    const settings = notes?.session?.sessionMetadata(false)?.settings;
    if (settings !== undefined) putBinlogMetadata(transaction, order, { kind: 'begin', settings });
  });
}
