/**
 * Wraps a write plan with metadata locks. The transaction takes a shared lock on every table that the statement reads
 * or may change. If their definitions have changed by the time the locks are granted, the statement must be replanned.
 */

import { chain, isPromise, type ValueOrPromise } from '../../../base/index.ts';
import { sqlErrors, type TableInfo } from '../../../engine/index.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { WrittenTable } from '../../schema/table/row-changer.ts';
import {
  type ExecutablePlan,
  SchemaChangedError,
  type StatementContext,
  type StatementOutcome,
} from '../../statement/statement-context.ts';
import { lockTables, type TableLockModes } from '../executor/table-guard.ts';

/** Returns the catalog that holds a table: the cluster's, or the session's for a temporary table. */
export type CatalogLookup = (table: TableInfo) => Catalog;

export interface MetadataLockedWriteOptions extends Pick<ExecutablePlan, 'cacheable' | 'literalUses' | 'needs'> {
  readonly catalog: Catalog;
  /** Returns the latest schema of the session that made the plan. */
  readonly newest: () => CatalogSnapshot;
  /** The schema the plan was made for. */
  readonly snapshot: CatalogSnapshot;
  readonly targets: readonly WrittenTable[];
  /** The ids of all tables that the statement names, including its targets. */
  readonly namedTables: ReadonlySet<number>;
  /** Tables that its queries read FOR UPDATE or FOR SHARE. */
  readonly lockingReads?: TableLockModes;
  readonly locksReads?: ExecutablePlan['locksReads'];
  /** As in MySQL, row events may change a read-only database. */
  readonly isReplay?: boolean;
  /** The result columns of RETURNING. */
  readonly columns?: ExecutablePlan['columns'] | undefined;
  readonly plan: Pick<ExecutablePlan, 'execute' | 'readsWholeTable' | 'usage'>;
}

export interface AffectedTable extends WrittenTable {
  /** The table is only read, for a foreign key check. */
  readonly isParent?: boolean;
}

/** Returns the targets, the tables that foreign key cascades can change, and the parent tables that are checked. */
export function affectedTables(snapshot: CatalogSnapshot, targets: readonly WrittenTable[]): readonly AffectedTable[] {
  const reached = new Map<number, AffectedTable>();
  const visit = (written: WrittenTable): void => {
    if (reached.has(written.table.id)) return;
    reached.set(written.table.id, written);
    for (const { database, table } of snapshot.referencingForeignKeys(written.database, written.table.name))
      visit({ database, table });
  };
  for (const target of targets) visit(target);
  for (const { table } of [...reached.values()]) {
    for (const { referencedDatabase: database, referencedTable } of table.foreignKeys) {
      const parent = snapshot.table(database, referencedTable);
      if (parent !== undefined && !reached.has(parent.id)) {
        reached.set(parent.id, { database, table: parent, isParent: true });
      }
    }
  }
  return [...reached.values()];
}

export function metadataLockedWrite(options: MetadataLockedWriteOptions): ExecutablePlan {
  const { catalog, newest, snapshot, targets, namedTables, plan } = options;
  // Temporary tables are not locked, because they have no other writers.
  const written = affectedTables(snapshot, targets).filter(({ table }) => !isTemporaryTable(table));
  const tables: TableLockModes = new Map([
    ...Array.from(namedTables, (id) => [id, 'read'] as const),
    ...(options.lockingReads ?? []),
    ...written.map(({ table }) => [table.id, 'write'] as const),
  ]);
  const changed = options.isReplay === true ? [] : written.filter(({ isParent }) => isParent !== true);
  const execute = (statement: StatementContext): ValueOrPromise<StatementOutcome> => {
    for (const { table } of targets) statement.rejectIfUsedByOuterStatement(table);
    return chain(statement.transaction.transactionForWriting(), (transaction) => {
      const wait = lockTables(catalog, tables, transaction, statement);
      if (isPromise(wait)) return wait.then(() => execute(statement));
      const schema = newest();
      if (!snapshot.isValidFor(schema)) throw new SchemaChangedError();
      for (const { database } of changed) if (schema.isReadOnly(database)) throw sqlErrors.schemaReadOnly(database);
      return plan.execute(statement);
    });
  };
  return {
    columns: options.columns ?? [],
    isWrite: true,
    cacheable: options.cacheable,
    literalUses: options.literalUses,
    needs: options.needs,
    writesOwnOnly: written.length === 0,
    readsWholeTable: plan.readsWholeTable,
    usage: plan.usage,
    locksReads: options.locksReads ?? 'always',
    namedTables,
    execute,
  };
}
