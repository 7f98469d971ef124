/**
 * The second half of CREATE TABLE … SELECT, which runs an INSERT … SELECT apart from the session's transaction. The rows of a
 * table that is still hidden are ingested in batches (`ingested-insert.ts`). One transaction writes those of a visible table,
 * and those of a statement with IGNORE or REPLACE.
 */

import { runInSlices, type Steps } from '../../../base/index.ts';
import { type TableInfo, yieldOrInterrupt } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { type CreateTableSelect, plainColumn } from '../../../parser/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import type { PlanEnvironment } from '../../planning/binder/bind-context.ts';
import { bindInsert } from '../../planning/binder/bind-insert.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import { inTransaction } from '../../statement/in-transaction.ts';
import type { StatementContext, StatementOutcome } from '../../statement/statement-context.ts';
import { type InsertBatches, InsertPlan } from '../dml/insert.ts';
import { type WrittenRow, WrittenRows } from '../dml/written-rows.ts';
import { IngestedInsert } from './ingested-insert.ts';

const TRANSACTION_BYTES = 1 << 30;

/** The session's view of storage and schema, which includes its temporary tables. */
export interface SessionStorageAndSchema {
  readonly storage: Storage;
  /** The name of the new table in that schema, if it differs from its real name. */
  readonly targetName?: string;
  over(schema: CatalogSnapshot): CatalogSnapshot;
}

export interface CopyTarget {
  readonly database: string;
  readonly info: TableInfo;
  /** The table has not been published in the schema yet. */
  readonly isHidden?: boolean;
  /** Receives the written rows if the binlog needs them in insertion order. */
  readonly tell?: ((rows: readonly WrittenRow[]) => void) | undefined;
}

export async function copyIntoTable(
  catalog: Catalog,
  origin: {
    readonly environment: PlanEnvironment;
    readonly context: StatementContext;
    readonly view?: SessionStorageAndSchema | undefined;
  },
  table: CopyTarget,
  columns: readonly string[],
  select: CreateTableSelect,
): Promise<number> {
  const { database, info, isHidden = false, tell } = table;
  const written = tell && new WrittenRows(info);
  const ingested =
    isHidden && select.duplicates === undefined
      ? new IngestedInsert(catalog, origin.context, info, written)
      : undefined;
  const stored = isHidden ? catalog.snapshot().withTable(database, ingested?.table ?? info) : catalog.snapshot();
  const environment: PlanEnvironment = { ...origin.environment, catalog: origin.view?.over(stored) ?? stored };
  const insert = buildInsertAst(table, columns, select, origin.view?.targetName);
  const plan = await planInsert(insert, { ...origin, environment }, catalog, ingested);
  if (plan.usage !== undefined) origin.context.usage.countPlan(plan.usage);
  // The binlog logs a hidden table's rows when the table is published, so their intermediate versions must be recorded
  // until then.
  const notes = isHidden ? { changeNotes: tell && {} } : origin.context;
  const ts = await catalog.storage.currentTs();
  const { storage } = origin.view ?? catalog;
  const transaction = storage.begin(ts, { mode: 'pessimistic', maxMemoryBytes: TRANSACTION_BYTES });
  try {
    const execute = async (): Promise<StatementOutcome> =>
      plan.execute(inTransaction(origin.context, transaction, ts, notes));
    const outcome = await (ingested?.run(execute) ?? execute());
    if (ingested === undefined) written?.add(transaction);
    if (written?.rows !== undefined) tell?.(written.rows);
    await transaction.commit();
    return outcome.kind === 'ok' ? outcome.result.affectedRows : 0;
  } catch (error) {
    await transaction.rollback();
    throw error;
  }
}

/** Like `copyIntoTable`, but within the current statement and transaction. It is used for temporary tables. `name` is the
 * name of the table in the schema of `origin`. */
export async function copyWithStatement(
  catalog: Catalog,
  origin: { readonly environment: PlanEnvironment; readonly context: StatementContext },
  table: { readonly database: string; readonly info: TableInfo },
  columns: readonly string[],
  select: CreateTableSelect,
  name: string,
): Promise<number> {
  const plan = await planInsert(buildInsertAst(table, columns, select, name), origin, catalog);
  if (plan.usage !== undefined) origin.context.usage.countPlan(plan.usage);
  origin.context.transaction.adoptCurrentSchemaVersion();
  const outcome = await plan.execute(origin.context);
  return outcome.kind === 'ok' ? outcome.result.affectedRows : 0;
}

async function planInsert(
  insert: ast.Insert,
  { environment, context }: { readonly environment: PlanEnvironment; readonly context: StatementContext },
  catalog: Catalog,
  batches?: InsertBatches,
): Promise<InsertPlan> {
  function* steps(): Steps<InsertPlan> {
    return yield* InsertPlan.of(yield* bindInsert(insert, environment), catalog, batches);
  }
  return runInSlices(steps(), () => yieldOrInterrupt(context.evaluation));
}

function buildInsertAst(
  table: { readonly database: string; readonly info: TableInfo },
  columns: readonly string[],
  { query, duplicates }: CreateTableSelect,
  name = table.info.name,
): ast.Insert {
  const { start, end } = query;
  const identifier = (name: string): ast.Identifier => ({ name, quoted: true });
  return {
    kind: 'insert',
    hints: [],
    replace: duplicates === 'replace',
    ignore: duplicates === 'ignore',
    priority: undefined,
    table: { schema: identifier(table.database), name: identifier(name) },
    partitions: [],
    columns: columns.map((name) => plainColumn(identifier(name), query)),
    source: { kind: 'query', query },
    rowAlias: undefined,
    onDuplicateKeyUpdate: [],
    start,
    end,
  };
}
