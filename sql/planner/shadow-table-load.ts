/**
 * Large files into empty tables. A transaction holds all it writes in memory and writes it twice; rows that nobody can see
 * need neither. So the file goes under a table id that only this statement knows, in many small transactions, and one schema
 * change puts the full table in the place of the empty one: to everybody else the load is still one step. Writers of the
 * table wait meanwhile, readers see it empty. What a failed load has written is destroyed.
 */

import type { TableId } from '../../base/index.ts';
import {
  callsFunction,
  type IndexInfo,
  identityOf,
  isOrderedIndex,
  recordRange,
  sqlErrors,
  type TableInfo,
  tableRange,
} from '../../engine/index.ts';
import type { LoadData } from '../../parser/index.ts';
import type { Transaction } from '../../tikv-lite/index.ts';
import type { PlanEnvironment } from '../binder/bind-context.ts';
import { type BoundInsert, bindLoad, type LoadOptions } from '../binder/bind-insert.ts';
import { writeBinlogNote } from '../catalog/binlog-records.ts';
import type { Catalog } from '../catalog/catalog.ts';
import type { CatalogSnapshot } from '../catalog/catalog-snapshot.ts';
import { autoIncrementKey, rowIdKey } from '../catalog/meta-keys.ts';
import { isTemporaryTable } from '../catalog/temporary-ids.ts';
import { loadIndexes } from '../ddl/index-load.ts';
import { type LoadBatch, LoadPlan } from '../dml/load-rows.ts';
import { inTransaction } from '../statement/in-transaction.ts';
import type { StatementContext } from '../statement/statement-context.ts';
import { AscendingKeys } from '../table/ascending-keys.ts';
import { tableCodec } from '../table/table-codec.ts';
import { isEmptyRange } from '../table/table-scan.ts';

const TRANSACTION_BYTES = 1 << 28;
const MAX_COMMITTING = 8;

export interface AsideLoad {
  readonly catalog: Catalog;
  readonly environment: PlanEnvironment;
  readonly context: StatementContext;
  readonly statement: LoadData;
  readonly options: LoadOptions;
}

/** Puts a batch into the table; it is durable then. */
export type InsertBatch = (batch: LoadBatch) => Promise<void>;

/** Answers false, with nothing done, where the rows have to go the ordinary way. Throws what `fill` throws. */
export async function loadAside(load: AsideLoad, fill: (insert: InsertBatch) => Promise<void>): Promise<boolean> {
  const { catalog, context, statement, environment, options } = load;
  const { database, table, initial, sets } = bindLoad(statement, environment, options);
  if (!mayGoAside(environment.catalog, database, table) || initial.initial.length > 0) return false;
  // Nobody here would run a suspended batch again.
  if (sets.some(({ value }) => value !== undefined && callsFunction(value, ({ waits }) => waits))) return false;
  context.access.check([...environment.needs]);
  context.transaction.refuseWhenReadOnly();
  const timeoutMs = Number(context.variable('lock_wait_timeout').value ?? 31_536_000) * 1000;
  const checkInterrupted = (): void => context.evaluation.checkInterrupted();
  return catalog.withTables([table.id], { timeoutMs, checkInterrupted }, async () => {
    const isCurrent = catalog.snapshot().table(database, table.name) === table;
    if (!isCurrent || !(await isEmpty(catalog, table))) return false;
    const id = await catalog.change((schema) => schema.reserveId());
    const full: TableInfo = {
      ...table,
      id: id as TableId,
      identity: identityOf(table),
      filledFrom: table.id,
    };
    try {
      await takeOverCounter(catalog, table, full);
      // A look at the new range tells the store that nothing is there.
      await isEmpty(catalog, full);
      const later = full.indexes.filter(mayComeLater);
      const indexes = full.indexes.filter((index) => !later.includes(index));
      await fillAndSettle(new NewTable(load, database, { ...full, indexes }), fill);
      await loadIndexes({ storage: catalog.storage, evaluation: context.evaluation }, full, later);
      await replace(load, database, table, full);
    } catch (error) {
      await catalog.storage.destroyRange(tableRange(full.id));
      throw error;
    } finally {
      forgetIds(catalog, table);
    }
    return true;
  });
}

/**
 * Entries in the order of the file would fall all over an index, and the store would write what it has again and again to
 * keep it in order. Unique indexes are needed from the first row on: they decide which rows there are.
 */
function mayComeLater(index: IndexInfo): boolean {
  return !index.unique && isOrderedIndex(index);
}

async function fillAndSettle(table: NewTable, fill: (insert: InsertBatch) => Promise<void>): Promise<void> {
  try {
    await fill((batch) => table.insert(batch));
  } finally {
    await table.settle();
  }
}

/** Foreign keys look at other tables, and others at this one, by its name; triggers do what they like. */
function mayGoAside(schema: CatalogSnapshot, database: string, table: TableInfo): boolean {
  if (
    isTemporaryTable(table) ||
    table.partitioning !== undefined ||
    table.job !== undefined ||
    table.foreignKeys.length > 0
  )
    return false;
  return schema.referencing(database, table.name).length === 0 && schema.triggersOf(table).length === 0;
}

async function isEmpty({ storage }: Catalog, table: TableInfo): Promise<boolean> {
  return isEmptyRange(storage.snapshot(await storage.currentTs()), recordRange(table.id));
}

async function takeOverCounter({ ids }: Catalog, from: TableInfo, to: TableInfo): Promise<void> {
  const next = await ids.peek(autoIncrementKey(from.databaseId, from.id));
  if (next > 1n) await ids.rebase(autoIncrementKey(to.databaseId, to.id), next - 1n);
}

function forgetIds({ ids }: Catalog, table: TableInfo): void {
  ids.forget(autoIncrementKey(table.databaseId, table.id));
  ids.forget(rowIdKey(table.databaseId, table.id));
}

async function replace(
  { catalog, context }: AsideLoad,
  database: string,
  empty: TableInfo,
  full: TableInfo,
): Promise<void> {
  await catalog.change((schema) => {
    const info = schema.databases().get(database)?.info;
    if (info === undefined || schema.table(database, empty.name)?.id !== empty.id) {
      throw sqlErrors.noSuchTable(database, empty.name);
    }
    schema.dropTable(info, empty);
    schema.putTable(info, full);
    schema.transaction.delete(autoIncrementKey(empty.databaseId, empty.id));
    schema.transaction.delete(rowIdKey(empty.databaseId, empty.id));
    schema.discard(tableRange(empty.id));
    // Here the rows become rows to others, the binlog among them.
    const notes = context.changeNotes;
    const { transaction } = schema;
    if (notes?.transaction !== undefined) writeBinlogNote(transaction, 0, notes.transaction);
    const order = transaction.beginStatement();
    if (notes?.statement !== undefined) writeBinlogNote(transaction, order, notes.statement);
    const settings = notes?.session?.noted(false)?.settings;
    if (settings !== undefined) writeBinlogNote(transaction, order, { kind: 'begin', settings });
  });
}

/**
 * Puts batches into the new table, each in a transaction of its own. The next is made while others commit; a batch sees
 * their rows as if it had written them. Where rows take the place of others they go one after the other.
 */
class NewTable {
  readonly #load: AsideLoad;
  readonly #bound: BoundInsert;
  readonly #plan: LoadPlan;
  readonly #committing = new Map<Transaction, Promise<void>>();
  #failure: { readonly error: unknown } | undefined;

  constructor(load: AsideLoad, database: string, table: TableInfo) {
    const { catalog, environment, statement, options } = load;
    const schema = environment.catalog.withTable(database, table);
    this.#load = load;
    this.#bound = bindLoad(statement, { ...environment, catalog: schema }, options);
    const rising = tableCodec(table).hasUniqueIndex ? undefined : new AscendingKeys();
    this.#plan = new LoadPlan(this.#bound, catalog, rising);
  }

  async insert(batch: LoadBatch): Promise<void> {
    const { catalog, context } = this.#load;
    context.evaluation.checkInterrupted();
    const { replace } = this.#bound;
    await this.#leaveAtMost(replace ? 0 : MAX_COMMITTING);
    // Before the timestamp: what commits in between is not there as of it.
    const behind = [...this.#committing.keys()];
    const ts = await catalog.storage.currentTs();
    const transaction = catalog.storage.begin(ts, {
      mode: 'optimistic',
      maxMemoryBytes: TRANSACTION_BYTES,
      writesNewKeys: !replace,
      behind,
    });
    try {
      await this.#plan.execute(inTransaction(context, transaction, ts, { changeNotes: undefined }), batch);
    } catch (error) {
      await transaction.rollback();
      throw error;
    }
    this.#commit(transaction);
  }

  #commit(transaction: Transaction): void {
    const committed = Promise.resolve(transaction.commit()).then(
      () => undefined,
      (error: unknown) => {
        this.#failure ??= { error };
      },
    );
    this.#committing.set(
      transaction,
      committed.then(() => void this.#committing.delete(transaction)),
    );
  }

  /** Waits for commits, the oldest first. Throws what one of them failed with. */
  async #leaveAtMost(count: number): Promise<void> {
    while (this.#committing.size > count) await this.#committing.values().next().value;
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** All that was inserted is durable, or on no way any more. */
  async settle(): Promise<void> {
    await this.#leaveAtMost(0);
  }
}
