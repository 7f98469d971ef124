/** CREATE, DROP, RENAME and TRUNCATE TABLE, and DROP VIEW. */

import { defined, findDuplicate, type Steps, type TableId } from '../../../base/index.ts';
import { type ForeignKeyInfo, sqlErrors, stableTableId, type TableInfo } from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { counterDatabaseId } from '../../coordination/ids/stored-counter.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import { rejectArchiveTable } from '../../schema/catalog/archive-tables.ts';
import { putBinlogMetadata } from '../../schema/catalog/binlog-records.ts';
import type { SchemaEdit } from '../../schema/catalog/catalog.ts';
import { rejectMergeTable } from '../../schema/catalog/merged-tables.ts';
import { inCurrentFormat } from '../../schema/catalog/old-table-formats.ts';
import { withNewPhysicalIds } from '../../schema/partition/new-ranges.ts';
import { initializeRowCount } from '../../schema/table/table-scan.ts';
import { checksForeignKeys } from '../../schema/table/write-session.ts';
import { isReplaying } from '../../statement/compatibility.ts';
import type { WrittenRow } from '../dml/written-rows.ts';
import { withGeneratedKey } from './compatibility/generated-key.ts';
import { logCreatedTable, logTableLike } from './compatibility/logged-table.ts';
import { validateForMysqlReplicas } from './compatibility/table-checks.ts';
import { ConstraintNames, renamedTable } from './constraint-names.ts';
import {
  changeNamedTables,
  changeSchema,
  checkNotReadOnly,
  collationOf,
  type DdlContext,
  nowSeconds,
  type QualifiedName,
  qualify,
  reportAsWarning,
  runDdlSteps,
  throwOrAddNote,
  writableDatabase,
} from './ddl-context.ts';
import { withFunctionRevision } from './function-revision.ts';
import { warnOfDuplicateIndexes, withoutCheckOrder } from './index-definition.ts';
import { withIndexScopes } from './partitions/index-scope.ts';
import { buildPartitioning } from './partitions/partition-definition.ts';
import { checkMayHavePartitions } from './partitions/partition-rules.ts';
import { newOptionsWithPolicy } from './placement-options.ts';
import { dropTriggersOf } from './program-statements.ts';
import { recycleTable } from './recovery/recycle.ts';
import { checkConstraintNames, checkDanglingReferences, checkReferences } from './reference-check.ts';
import { withSharding } from './sharding.ts';
import { buildTable, checkRequiredPrimaryKey, checkTableName } from './table-definition.ts';
import { validateDefinition, validateNewDefinition } from './table-validation.ts';
import { withInheritedTtl, withTtlOptions } from './ttl-options.ts';
import { collectVectorFormats, withDecidedFormats } from './vector-formats.ts';

type TableFinalizer = (table: TableInfo) => TableInfo;

/** `complete` adds attributes that the syntax cannot express. */
export async function createTable(
  context: DdlContext,
  node: ddl.CreateTable,
  complete: TableFinalizer = (table) => table,
): Promise<TableInfo | undefined> {
  const { database } = qualify(context, node.table);
  const created = await changeSchema(context, async (schema) => {
    const table = await runDdlSteps(context, newTable(context, schema, node, complete));
    if (table !== undefined) await putNewTable(context, schema, database, table);
    return table;
  });
  if (created === undefined) return undefined;
  warnOfDuplicateIndexes(context, database, created);
  await initializeRowCount(context.catalog.storage, created);
  return created;
}

/** Builds the new table. Returns undefined if it exists and IF NOT EXISTS was given. */
function* newTable(
  context: DdlContext,
  schema: SchemaEdit,
  node: ddl.CreateTable,
  complete: TableFinalizer,
): Steps<TableInfo | undefined> {
  const { database, name } = qualify(context, node.table);
  const { info } = writableDatabase(schema, context, database);
  if (isNameTaken(context, schema, node)) return undefined;
  const place = { id: schema.allocateId(), databaseId: info.id, database, name, collation: collationOf(info) };
  const declared = complete(yield* buildTable(context, withGeneratedKey(context, node), place));
  validateNewDefinition(context, declared, node);
  yield;
  const scoped = withIndexScopes(context, declared, node.partitioning);
  const sharded = withSharding(context, scoped, node.options);
  const defined = withTtlOptions(context, sharded, node.options);
  const options = newOptionsWithPolicy(context, defined.options, node.options, info, isTemporaryTable(defined));
  let built: TableInfo = { ...defined, options };
  if (node.partitioning !== undefined) {
    checkMayHavePartitions(built);
    built = {
      ...built,
      partitioning: yield* buildPartitioning(context, node.partitioning, built, () => schema.allocateId()),
    };
  }
  yield;
  const table = validateForMysqlReplicas(
    context,
    database,
    checkReferences(context, schema, database, withFunctionRevision(context, built)),
  );
  if (isTemporaryTable(table) && table.indexes.some(({ kind }) => kind === 'fulltext'))
    throw sqlErrors.fulltextTempTable();
  checkDanglingReferences(schema, database, table);
  yield;
  logCreatedTable(context, database, table);
  return table;
}

function isNameTaken(context: DdlContext, schema: SchemaEdit, node: ddl.CreateTable): boolean {
  const { database, name } = qualify(context, node.table);
  const found = schema.table(database, name);
  if (found === undefined) return false;
  throwOrAddNote(node.ifNotExists, context, sqlErrors.tableExists(name));
  logCreatedTable(context, database, found);
  return true;
}

/** Stores a new table and starts its allocators. */
function putNewTable(context: DdlContext, schema: SchemaEdit, database: string, table: TableInfo): Promise<void> {
  const found = schema.snapshot.database(database);
  if (found === undefined) throw sqlErrors.badDb(database);
  schema.putTable(found.info, table);
  return initAutoIncrement(context, schema, table);
}

async function initAutoIncrement({ catalog }: DdlContext, schema: SchemaEdit, table: TableInfo): Promise<void> {
  if (table.autoIncrementStart <= 1) return;
  await catalog.ids.set(schema, table, { autoIncrement: BigInt(table.autoIncrementStart - 1) });
}

export interface PopulateTableResult {
  readonly affectedRows: number;
  /** The rows for the binlog. If this is empty, the binlog reads them from the table. */
  readonly rows: readonly WrittenRow[];
}

/**
 * Creates a table atomically with its rows, which `fill` writes before the table is published. Returns their number,
 * or 0 if the table exists and IF NOT EXISTS was given.
 */
export async function createAndPopulateTable(
  context: DdlContext,
  node: ddl.CreateTable,
  complete: TableFinalizer,
  fill: (table: TableInfo) => Promise<PopulateTableResult>,
): Promise<number> {
  const { catalog, statement } = context;
  const { database } = qualify(context, node.table);
  const table = await catalog.changeSchema(async (schema) => {
    const made = await runDdlSteps(context, newTable(context, schema, node, complete));
    if (made === undefined) return undefined;
    schema.reserveId();
    await initAutoIncrement(context, schema, made);
    return { ...made, filledFrom: NO_TABLE_ID };
  });
  if (table === undefined) return 0;
  return catalog.hiddenTables.fill(table, async (publish) => {
    const { result: filled, formats } = await collectVectorFormats(statement, () => fill(table));
    const isPublic = await changeSchema(context, async (schema) => {
      const { info } = writableDatabase(schema, context, database);
      // The database was dropped and recreated, or the name taken, while the table was being filled.
      if (info.id !== table.databaseId) throw sqlErrors.badDb(database);
      if (isNameTaken(context, schema, node)) return false;
      checkDanglingReferences(schema, database, table);
      await publish(schema.transaction);
      const decided = withDecidedFormats(table, formats);
      if (formats.size > 0) logCreatedTable(context, database, decided);
      schema.putTable(info, decided);
      const notes = statement.changeNotes?.statement;
      const { transaction } = schema;
      if (notes !== undefined) putBinlogMetadata(transaction, transaction.beginStatement(), notes);
      for (const { order, key, value } of filled.rows)
        putBinlogMetadata(transaction, order, { kind: 'image', key, value });
      return true;
    });
    if (isPublic) warnOfDuplicateIndexes(context, database, table);
    return isPublic ? filled.affectedRows : 0;
  });
}

/** The value of `filledFrom` for a table that replaces none. */
const NO_TABLE_ID = 0 as TableId;

export async function createTableLike(context: DdlContext, node: ddl.CreateTableLike): Promise<void> {
  const { database, name } = qualify(context, node.table);
  const source = qualify(context, node.like);
  await changeSchema(context, (schema) => {
    const { info, tables } = writableDatabase(schema, context, database);
    if (tables.has(name)) return throwOrAddNote(node.ifNotExists, context, sqlErrors.tableExists(name));
    checkTableName(name);
    const like = context.environment.catalog.table(source.database, source.name);
    if (like === undefined) throw sqlErrors.noSuchTable(source.database, source.name);
    if (like.view !== undefined) throw sqlErrors.wrongObject(source.database, source.name, 'BASE TABLE');
    rejectMergeTable(like);
    checkRequiredPrimaryKey(context, like);
    const names = ConstraintNames.forChecks(name, []);
    const table: TableInfo = {
      ...withNewPhysicalIds(like, schema.allocateId(), () => schema.allocateId()),
      identity: undefined,
      filledFrom: undefined,
      databaseId: info.id,
      name,
      job: undefined,
      notesId: undefined,
      hasLostPartitions: undefined,
      indexes: like.indexes
        .filter(({ state }) => state === 'public')
        .map(({ implied: _, ...index }) => withoutCheckOrder(index)),
      foreignKeys: [],
      autoIncrementStart: 0,
      createTime: nowSeconds(context),
      checks: like.checks.map((check) => ({ ...check, name: names.next() })),
    };
    validateDefinition(context, table, like);
    checkDanglingReferences(schema, database, table);
    logTableLike(context, table);
    const empty = withFunctionRevision(context, inCurrentFormat(withInheritedTtl(context, table)));
    return putNewTable(context, schema, database, empty);
  });
}

/* ------------------------------------------------------------------ DROP */

/** Without `isRecoverable`, the tables bypass the recycle bin. */
export async function dropTables(
  context: DdlContext,
  node: ddl.DropTable | ddl.DropView,
  { isRecoverable = true } = {},
): Promise<void> {
  const isView = node.kind === 'drop-view';
  const names = (isView ? node.views : node.tables).map((table) => qualify(context, table));
  const twice = findDuplicate(names, ({ database, name }) => `${database}\0${name}`);
  if (twice !== undefined && !node.ifExists) throw sqlErrors.nonUniqTable(twice.name);
  await changeNamedTables(context, async (schema) => {
    const found: TableInfo[] = [];
    const missing: string[] = [];
    for (const { database, name } of names) {
      checkNotReadOnly(schema.snapshot, context, database);
      const table = schema.table(database, name);
      if (table === undefined || (table.view !== undefined) !== isView) {
        if (table !== undefined && isView) throw sqlErrors.wrongObject(database, name, 'VIEW');
        if (!schema.snapshot.hasDatabase(database) && !node.ifExists) throw sqlErrors.badDb(database);
        // A built-in view cannot be dropped, so this throws an access error.
        if (table === undefined && schema.snapshot.table(database, name) !== undefined) {
          writableDatabase(schema, context, database);
        }
        missing.push(`${database}.${name}`);
      } else {
        found.push(table);
      }
    }
    if (missing.length > 0 && !node.ifExists) throw sqlErrors.badTable(missing.join(','));
    for (const name of missing) {
      reportAsWarning(context.statement, sqlErrors.badTable(name), 'Note');
    }
    for (const table of found) dropOneTable(context, schema, table, found);
    for (const table of new Set(isView ? [] : found)) {
      const database = schema.snapshot.databaseOf(table)?.info.name ?? '';
      if (isRecoverable) await recycleTable(context.catalog, schema, table, { database, statement: 'DROP TABLE' });
      else schema.discardTable(table);
    }
  });
}

function dropOneTable(context: DdlContext, schema: SchemaEdit, table: TableInfo, together: readonly TableInfo[]): void {
  const database = schema.snapshot.databaseOf(table);
  if (database === undefined) return;
  if (checksForeignKeys(context.statement)) {
    const users = schema.snapshot.referencingForeignKeys(database.info.name, table.name);
    const user = users.find((candidate) => !together.some((other) => other.id === candidate.table.id));
    if (user !== undefined) throw sqlErrors.fkCannotDropParent(table.name, user.foreignKey.name, user.table.name);
  }
  schema.dropTable(database.info, table);
  dropTriggersOf(schema, table);
}

/* ------------------------------------------------------------------ RENAME and TRUNCATE */

/** Throws if the rename would fail. ALTER TABLE calls it before it changes anything else. */
export function checkNewName(context: DdlContext, table: TableInfo, to: QualifiedName): void {
  const snapshot = context.catalog.snapshot();
  if (snapshot.table(to.database, to.name) !== undefined) throw sqlErrors.tableExists(to.name);
  const { info } = writableDatabase({ snapshot }, context, to.database);
  checkTableName(to.name);
  if (info.id !== table.databaseId && snapshot.triggersOf(table).length > 0) throw sqlErrors.trgInWrongSchema();
}

export async function renameTables(
  context: DdlContext,
  pairs: readonly { readonly from: QualifiedName; readonly to: QualifiedName }[],
): Promise<void> {
  await changeNamedTables(context, async (schema) => {
    for (const { from, to } of pairs) {
      if (schema.table(to.database, to.name) !== undefined) throw sqlErrors.tableExists(to.name);
      const table = schema.table(from.database, from.name);
      if (table === undefined) throw sqlErrors.noSuchTable(from.database, from.name);
      const target = writableDatabase(schema, context, to.database);
      checkTableName(to.name);
      const source = writableDatabase(schema, context, from.database);
      if (table.view !== undefined && source.info.id !== target.info.id) {
        throw sqlErrors.forbidSchemaChange(from.database, to.database);
      }
      if (source.info.id !== target.info.id && schema.snapshot.triggersOf(table).length > 0) {
        throw sqlErrors.trgInWrongSchema();
      }
      schema.dropTable(source.info, table);
      const counterHome = { tableId: table.id, databaseId: counterDatabaseId(table) };
      const renamed = { ...renamedTable(table, to.name), databaseId: target.info.id, counterHome };
      validateDefinition(context, renamed, table);
      checkConstraintNames(schema, to.database, renamed, table);
      checkDanglingReferences(schema, to.database, renamed);
      schema.putTable(target.info, renamed);
      renameReferences(schema, from, to);
    }
  });
}

/** Updates the foreign keys that reference a renamed table. */
function renameReferences(schema: SchemaEdit, from: QualifiedName, to: QualifiedName): void {
  const isMoved = (key: ForeignKeyInfo): boolean =>
    key.referencedTable === from.name && key.referencedDatabase === from.database;
  // One statement can rotate names, so this uses the definitions as edited so far.
  const edited = schema.edited();
  for (const { database, table } of edited.referencingForeignKeys(from.database, from.name)) {
    const { info } = defined(edited.database(database), 'a table is in a database');
    const foreignKeys = table.foreignKeys.map((key) =>
      isMoved(key) ? { ...key, referencedTable: to.name, referencedDatabase: to.database } : key,
    );
    schema.putTable(info, { ...table, foreignKeys });
  }
}

/** Truncates a table by giving it a new key range. The old range is deleted later. */
export async function truncateTable(context: DdlContext, node: ddl.TruncateTable): Promise<void> {
  const { database, name } = qualify(context, node.table);
  const emptied = await changeNamedTables(context, async (schema) => {
    const { info } = writableDatabase(schema, context, database);
    const table = schema.table(database, name);
    if (table === undefined || table.view !== undefined) throw sqlErrors.noSuchTable(database, name);
    rejectMergeTable(table);
    if (!isReplaying(context.statement)) rejectArchiveTable(table);
    const user = schema.snapshot.referencingForeignKeys(database, name).find((child) => child.table.id !== table.id);
    if (user !== undefined && checksForeignKeys(context.statement)) {
      throw sqlErrors.truncateIllegalFk(
        `\`${user.database}\`.\`${user.table.name}\`, CONSTRAINT \`${user.foreignKey.name}\``,
      );
    }
    const id = schema.allocateId() as TableId;
    const empty = withNewPhysicalIds(table, id, () => schema.allocateId());
    schema.putTable(info, { ...empty, identity: stableTableId(table), autoIncrementStart: 0 });
    await recycleTable(context.catalog, schema, table, { database, statement: 'TRUNCATE TABLE' });
    return empty;
  });
  await initializeRowCount(context.catalog.storage, emptied);
}
