/**
 * Enforces LOCK TABLES within its own session, which may use only the locked tables, under the aliases that it gave
 * them.
 */

import { sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type { LockTables, Statement, TableReference } from '../../../parser/index.ts';
import type { LockRequest } from '../../coordination/locks/explicit-locks.ts';
import { tablesReadByView } from '../../execution/ddl/view-references.ts';
import { affectedTables } from '../../execution/dml/guarded-write.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import { rejectMergeTable } from '../../schema/catalog/merged-tables.ts';
import { qualifiedTable, tablesNamed } from '../../schema/privilege/read-tables.ts';
import { givenOrCurrentDatabase } from '../../statement/default-database.ts';
import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';
import { traitsOf } from '../../statement/traits.ts';

/** The maximum nesting depth of views. */
const MAX_NESTING_DEPTH = 64;
const LOCK_EXEMPT_SCHEMAS: ReadonlySet<string> = new Set(['information_schema', 'performance_schema']);
const READ_PRIVILEGES: ReadonlySet<string> = new Set(['SELECT', 'SHOW VIEW']);

/** The empty table in `mysql` with whose definition mysqldump gets the accounts. See `dumped-grant-tables.ts`. */
export const ACCOUNT_DUMP_TABLE = 'shoal_account_dump';

export interface LockedTable {
  readonly database: string;
  readonly table: TableInfo;
  /** The name under which statements may use it. */
  readonly alias: string;
  readonly mode: 'read' | 'write';
}

/** Resolves the tables to lock, including those that views read. Throws errors 1146, 1049 and 1046. */
export function tablesToLock(
  named: LockTables['tables'],
  schema: CatalogSnapshot,
  currentDatabase: string | null,
): readonly LockedTable[] {
  const found: LockedTable[] = [];
  const add = (database: string, name: string, as: Pick<LockedTable, 'alias' | 'mode'>, depth: number): void => {
    const table = schema.table(database, name);
    if (table === undefined) {
      if (depth > 0 || schema.virtualTable(database, name) !== undefined) return;
      if (!schema.hasDatabase(database)) throw sqlErrors.badDb(database);
      throw sqlErrors.noSuchTable(database, name);
    }
    rejectMergeTable(table);
    if (as.mode === 'write' && schema.isReadOnly(database) && !isTemporaryTable(table))
      throw sqlErrors.schemaReadOnly(database);
    found.push({ database, table, ...as });
    if (table.view === undefined || depth >= MAX_NESTING_DEPTH) return;
    for (const part of tablesReadByView(table, database)) {
      add(part.database, part.name, { alias: part.name, mode: as.mode }, depth + 1);
    }
  };
  rejectMixedSystemTableLocks(named, currentDatabase);
  for (const { table, alias, mode } of named) {
    const database = givenOrCurrentDatabase(table.schema, currentDatabase);
    const as = { alias: alias?.name ?? table.name.name, mode: mode === 'write' ? 'write' : 'read' } as const;
    add(database, table.name.name, as, 0);
  }
  return found;
}

/** Throws error 1428 if write locks on system tables are combined with any other locks. */
function rejectMixedSystemTableLocks(named: LockTables['tables'], currentDatabase: string | null): void {
  const writesSystem = named.map(
    ({ table, mode }) => mode === 'write' && (table.schema?.name ?? currentDatabase)?.toLowerCase() === 'mysql',
  );
  if (writesSystem.includes(true) && writesSystem.includes(false)) throw sqlErrors.wrongLockOfSystemTable();
}

/** Returns the lock request, which includes the tables related to write-locked ones by foreign keys. */
export function lockRequestFor(tables: readonly LockedTable[], schema: CatalogSnapshot): LockRequest {
  const stored = tables.filter(({ table }) => table.view === undefined && !isTemporaryTable(table));
  const written = stored.filter(({ mode }) => mode === 'write');
  const write = new Set(written.map(({ table }) => table.id));
  const read = new Set(stored.map(({ table }) => table.id));
  for (const { table, isParent } of affectedTables(schema, written)) (isParent ? read : write).add(table.id);
  for (const id of write) read.delete(id);
  return { read: [...read], write: [...write] };
}

/** Returns the locked tables with their current names and ids, without those that were dropped. */
export function refreshLockedTables(tables: readonly LockedTable[], schema: CatalogSnapshot): readonly LockedTable[] {
  return tables.flatMap((locked): readonly LockedTable[] => {
    const same = schema.tableById(locked.table.id);
    const place = same && schema.databaseOf(same);
    const table = same ?? schema.table(locked.database, locked.table.name);
    if (table === undefined) return [];
    const alias = locked.alias === locked.table.name ? table.name : locked.alias;
    return [{ ...locked, database: place?.info.name ?? locked.database, table, alias }];
  });
}

/**
 * Throws 1100 for a table that is not locked, 1099 for a change of one that is locked for reading, and 1192 for statements
 * that need more than tables. `needs` are the statement's, without those on temporary tables.
 */
export function checkLocked(
  locked: readonly LockedTable[],
  statement: Statement,
  needs: readonly PrivilegeRequirement[],
  { database, isTemporary }: { readonly database: string | null; isTemporary(database: string, name: string): boolean },
): void {
  if (statement.kind === 'lock-tables' || statement.kind === 'flush') return;
  if (statement.kind === 'show') {
    const { what } = statement;
    const place = what.kind === 'create table' ? qualifiedTable(what.table, database) : undefined;
    if (
      place !== undefined &&
      !isTemporary(place.database, place.table) &&
      !isAccountDump(place.database, place.table)
    ) {
      requireLock(locked, { ...place, alias: place.table }, false);
    }
    return;
  }
  const traits = traitsOf(statement);
  if (!traits.runsUnderLockTables) throw sqlErrors.lockOrActiveTransaction();
  const changes = traits.commitsImplicitly && traits.refusedInReadOnlyTransaction;
  const written = modifiedAliasPredicate(statement);
  for (const { database: home, table, alias = table } of tablesNamed(statement, database)) {
    if (LOCK_EXEMPT_SCHEMAS.has(home.toLowerCase()) || isTemporary(home, table) || isAccountDump(home, table)) continue;
    requireLock(locked, { database: home, table, alias }, written(alias));
  }
  if (statement.kind === 'query' || statement.kind === 'update' || statement.kind === 'delete') return;
  // The target names of a rename do not exist yet, so they need no lock.
  const given = newTableNames(statement);
  for (const need of needs) {
    if (need.kind !== 'table' || given.includes(need.table) || LOCK_EXEMPT_SCHEMAS.has(need.database.toLowerCase()))
      continue;
    const writes = changes || need.privileges.some((privilege) => !READ_PRIVILEGES.has(privilege));
    if (writes) requireLock(locked, { ...need, alias: need.table }, statement.kind !== 'analyze-table');
  }
}

/** mysqldump locks this table before it reads it, but LOCK TABLES does not record system tables. */
function isAccountDump(database: string, table: string): boolean {
  return database === 'mysql' && table === ACCOUNT_DUMP_TABLE;
}

function newTableNames(statement: Statement): readonly string[] {
  if (statement.kind === 'rename-table') return statement.renames.map(({ to }) => to.name.name);
  if (statement.kind !== 'alter-table') return [];
  const names = statement.actions.flatMap((action) => (action.kind === 'rename-table' ? [action.to.name.name] : []));
  return names.filter((name) => name !== statement.table.name.name);
}

function requireLock(
  locked: readonly LockedTable[],
  { database, table, alias }: { readonly database: string; readonly table: string; readonly alias: string },
  writes: boolean,
): void {
  const fitting = locked.filter(
    (entry) => entry.alias === alias && entry.database === database && entry.table.name === table,
  );
  if (fitting.length === 0) throw sqlErrors.tableNotLocked(alias);
  if (writes && fitting.every(({ mode }) => mode === 'read')) throw sqlErrors.tableNotLockedForWrite(alias);
}

/** Returns a test for the aliases that the statement modifies. */
function modifiedAliasPredicate(statement: Statement): (alias: string) => boolean {
  if (statement.kind === 'delete') {
    const { targets, from } = statement;
    const names = new Set(targets?.map(({ name }) => name.name) ?? from.flatMap(aliasesIn));
    return (alias) => names.has(alias);
  }
  if (statement.kind !== 'update') return () => false;
  const own = new Set(statement.tables.flatMap(aliasesIn));
  const qualifiers = statement.assignments.map(({ column }) => column.table?.name);
  if (own.size === 1 || qualifiers.includes(undefined)) return (alias) => own.has(alias);
  return (alias) => qualifiers.includes(alias);
}

function aliasesIn(reference: TableReference): readonly string[] {
  if (reference.kind === 'table') return [reference.alias?.name ?? reference.table.name.name];
  return reference.kind === 'join' ? [...aliasesIn(reference.left), ...aliasesIn(reference.right)] : [];
}
