/** FLASHBACK TABLE, RECOVER TABLE and FLASHBACK DATABASE, which undo DROP and TRUNCATE. */

import { defined } from '../../../../base/index.ts';
import { type DatabaseInfo, sqlErrors, stableTableId, type TableInfo, tableRanges } from '../../../../engine/index.ts';
import type * as ast from '../../../../parser/index.ts';
import { flashbackTarget } from '../../../../parser/index.ts';
import type { SchemaEdit } from '../../../schema/catalog/catalog.ts';
import type { CatalogSnapshot } from '../../../schema/catalog/catalog-snapshot.ts';
import { readPolicies } from '../../../schema/catalog/policy-store.ts';
import { isEmptyRange } from '../../../schema/table/table-scan.ts';
import type { ProgramInfo } from '../../../statement/program-info.ts';
import { renamedTable } from '../constraint-names.ts';
import { checkDatabaseName } from '../database-statements.ts';
import { changeSchema, type DdlContext, qualify, requirePrivilege, writableDatabase } from '../ddl-context.ts';
import { showCreateTable } from '../show-create.ts';
import { checkTableName } from '../table-definition.ts';
import { withDatabaseRenamed } from './moved-definitions.ts';
import {
  PROGRAM_PRIVILEGES,
  type RecoveredTable,
  SchemaObjectRecovery,
  withEventDisabled,
  withTriggerTable,
} from './recovery.ts';

/** Runs the schema change, and then restores what is kept outside the schema. Returns the number of stored tables. */
async function runRecovery(
  context: DdlContext,
  edit: (schema: SchemaEdit, recovery: SchemaObjectRecovery) => Promise<void>,
): Promise<number> {
  const { tables, warnings } = await changeSchema(context, async (schema) => {
    const recovery = new SchemaObjectRecovery(context, schema, await readPolicies(schema.transaction));
    await edit(schema, recovery);
    return recovery;
  });
  for (const { errno, message } of warnings) context.statement.warn({ level: 'Warning', errno, message });
  for (const { table, before, entry } of tables) {
    await context.statistics?.recover(table, { ...entry, identity: stableTableId(before) });
  }
  return tables.length;
}

/* ------------------------------------------------------------------ tables */

/** Brings back the table that was last dropped or truncated under the name. */
export async function flashbackTable(context: DdlContext, node: ast.FlashbackTable): Promise<void> {
  const from = qualify(context, node.table);
  const to = qualify(context, flashbackTarget(node));
  checkTableName(to.name);
  await runRecovery(context, async (schema, recovery) => {
    const [entry] = await recovery.findInRecycleBin(
      (each) => each.database === from.database && each.table === from.name,
    );
    if (entry === undefined)
      throw sqlErrors.notInRecycleBin('dropped/truncated table', `${from.database}.${from.name}`);
    const { info } = writableDatabase(schema, context, to.database);
    const past = await context.catalog.snapshotAt(entry.ts);
    const before = defined(past.tableById(entry.id), 'a recycled table exists at the time of its entry');
    const occupant = schema.table(to.database, to.name);
    if (occupant !== undefined) {
      await undoTruncate(context, recovery, { database: info, occupant, before, entry });
      return;
    }
    const renamed = withCurrentParentNames(renamedTable(before, to.name), to.database, past, schema);
    const named = recovery.withUniqueConstraintNames(to.database, renamed);
    const table = await recovery.putTable(info, {
      table: { ...recovery.asRecreatedTable(named), identity: recovery.identityFor(before) },
      before,
      entry,
    });
    recovery.checkForeignKeys();
    // After TRUNCATE, the triggers still belong to the emptied table.
    const triggers = entry.statement === 'TRUNCATE TABLE' ? [] : past.triggersOf(before);
    for (const trigger of triggers) {
      const obstacle = whyTriggerUnrecoverable(schema, trigger, to.database);
      if (obstacle !== undefined) {
        recovery.warn(
          `A trigger of '${from.name}' was not recovered, because ${obstacle}. SHOW TRIGGERS under tidb_snapshot has its definition`,
        );
        continue;
      }
      requirePrivilege(context, 'TRIGGER', to.database, to.name);
      recovery.addProgram(info, withTriggerTable(trigger, table));
    }
    await recovery.writeBinlogRecords({ tables: [table] });
  });
}

function whyTriggerUnrecoverable(schema: SchemaEdit, trigger: ProgramInfo, database: string): string | undefined {
  if (trigger.database !== database) return 'triggers cannot move to another database';
  return schema.snapshot.program('trigger', database, trigger.name) && 'another trigger has its name';
}

interface TruncateUndo extends Omit<RecoveredTable, 'table'> {
  readonly database: DatabaseInfo;
  /** The table that has the name now. */
  readonly occupant: TableInfo;
}

/** Undoes a TRUNCATE in place. That loses nothing only if the table is still empty and has the same definition. */
async function undoTruncate(context: DdlContext, recovery: SchemaObjectRecovery, undo: TruncateUndo): Promise<void> {
  const { database, occupant, before, entry } = undo;
  const { schema } = recovery;
  const { transaction } = schema;
  const shown = (table: TableInfo): string => showCreateTable(database.name, table, 1n);
  const isSame = stableTableId(occupant) === stableTableId(before) && shown(occupant) === shown(before);
  if (entry.statement !== 'TRUNCATE TABLE' || !isSame) throw sqlErrors.flashbackOntoTable(occupant.name);
  for (const range of tableRanges(occupant))
    if (!(await isEmptyRange(transaction, range))) throw sqlErrors.flashbackOntoTable(occupant.name);
  // Rows may have been inserted and deleted again since, and their ids are not reused.
  const issued = await context.catalog.ids.peek(occupant);
  const nextId = entry.nextId !== undefined && issued > BigInt(entry.nextId) ? String(issued) : entry.nextId;
  schema.dropTable(database, occupant);
  schema.discardTable(occupant);
  const definition = recovery.disableTtlWithWarning({ ...before, options: occupant.options });
  const table = await recovery.putTable(database, { table: definition, before, entry: { ...entry, nextId } });
  recovery.checkForeignKeys();
  await recovery.writeBinlogRecords({ refilled: [table] });
}

/** Updates the foreign keys that refer to the table itself, or to a parent that has been renamed since. */
function withCurrentParentNames(table: TableInfo, database: string, past: CatalogSnapshot, now: SchemaEdit): TableInfo {
  const foreignKeys = table.foreignKeys.map((key) => {
    const parent = past.table(key.referencedDatabase, key.referencedTable);
    if (parent?.id === table.id) return { ...key, referencedDatabase: database, referencedTable: table.name };
    if (parent === undefined || now.table(key.referencedDatabase, key.referencedTable) !== undefined) return key;
    for (const { info, tables } of now.databases().values()) {
      const renamed = [...tables.values()].find((other) => stableTableId(other) === stableTableId(parent));
      if (renamed !== undefined) return { ...key, referencedDatabase: info.name, referencedTable: renamed.name };
    }
    return key;
  });
  return { ...table, foreignKeys };
}

/* ------------------------------------------------------------------ databases */

/** Brings back the database that was last dropped under the name. Returns the number of its stored tables. */
export function flashbackDatabase(context: DdlContext, node: ast.FlashbackDatabase): Promise<number> {
  const [from, to] = [node.name.name, (node.to ?? node.name).name];
  checkDatabaseName(to);
  return runRecovery(context, async (schema, recovery) => {
    if (schema.snapshot.hasDatabase(to)) throw sqlErrors.flashbackOntoDatabase(to);
    const entries = await recovery.findInRecycleBin(({ database }) => database === from);
    const own = entries.find(({ table }) => table === undefined);
    if (own === undefined) throw sqlErrors.notInRecycleBin('dropped database', from);
    const past = await context.catalog.snapshotAt(own.ts);
    const before = defined(past.database(from), 'a recycled database exists at the time of its entry');
    const entryOf = new Map(entries.filter(({ ts }) => ts === own.ts).map((entry) => [entry.id, entry]));
    const info = recovery.putDatabase(before.info, to);
    const tables: TableInfo[] = [];
    for (const old of before.tables.values()) {
      const moved = withDatabaseRenamed(old, from, to);
      const entry = entryOf.get(old.id);
      if (old.view !== undefined) {
        requirePrivilege(context, 'SHOW VIEW', from);
        requirePrivilege(context, 'CREATE VIEW', to);
        context.statement.access.check([{ kind: 'definer', account: old.view.definer }]);
        tables.push(recovery.addTable(info, moved));
      } else if (entry === undefined) {
        recovery.warn(`The table '${old.name}' is left out, because FLASHBACK TABLE has already recovered it`);
      } else {
        const table = { ...recovery.asRecreatedTable(moved), identity: recovery.identityFor(old) };
        tables.push(await recovery.putTable(info, { table, before: old, entry }));
      }
    }
    recovery.checkForeignKeys();
    const byIdentity = new Map(recovery.tables.map(({ before: old, table }) => [stableTableId(old) as number, table]));
    for (const program of before.programs?.values() ?? []) {
      const table = program.trigger && byIdentity.get(program.trigger.table);
      if (program.trigger !== undefined && table === undefined) continue;
      for (const database of [from, to]) requirePrivilege(context, PROGRAM_PRIVILEGES[program.kind], database);
      const placed = table === undefined ? program : withTriggerTable(program, table);
      await recovery.putProgram(info, from === to ? placed : withEventDisabled(recovery, placed), own.ts);
    }
    await recovery.writeBinlogRecords({ databases: [info], tables });
  });
}
