/** Validates foreign keys when either the child or the parent table is created or altered. */

import {
  type ColumnInfo,
  type ForeignKeyInfo,
  type IndexInfo,
  isOrderedIndex,
  type ReferentialAction,
  sqlErrors,
  type TableInfo,
} from '../../../engine/index.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import type { SchemaEdit } from '../../schema/catalog/catalog.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import { ttlOf } from '../../schema/catalog/table-ttl.ts';
import { tablesOf } from '../../schema/catalog/versions/databases.ts';
import { qualifiedNameKey, SchemaIndex } from '../../schema/catalog/versions/schema-index.ts';
import { findById, findNamed } from '../../schema/find-named.ts';
import { inlineStorageBytes } from '../../schema/partition/mysql-format.ts';
import { namedOffsets } from '../../schema/table/foreign-keys.ts';
import { checksForeignKeys } from '../../schema/table/write-session.ts';
import { columnNamesIn } from './column-dependents.ts';
import { sortedByName } from './constraint-names.ts';
import { type DdlContext, type TableChange, writableDatabase } from './ddl-context.ts';
import { withReferencedColumns } from './foreign-key.ts';

/**
 * Validates a table's foreign keys against their parents, and returns the table with them resolved. `before` is the
 * table that it replaces. Throws 1824 for a missing parent (unless foreign_key_checks is off), and 3734, 3780 or 1822
 * for an incompatible one.
 */
export function checkReferences(
  context: DdlContext,
  schema: SchemaEdit,
  database: string,
  table: TableInfo,
  before?: TableInfo,
): TableInfo {
  if (isTemporaryTable(table) && table.foreignKeys.length > 0) throw sqlErrors.cannotAddForeign();
  checkConstraintNames(schema, database, table, before);
  const foreignKeys = sortedByName(table.foreignKeys).map((key) => {
    const isSelf = key.referencedTable === table.name && key.referencedDatabase === database;
    const parent = isSelf ? table : schema.table(key.referencedDatabase, key.referencedTable);
    const isNew = before?.foreignKeys.every((old) => old.name !== key.name) !== false;
    if (parent === undefined && isNew && checksForeignKeys(context.statement)) {
      throw sqlErrors.fkCannotOpenParent(key.referencedTable);
    }
    const whole = withReferencedColumns(key, parent);
    checkChildColumns(table, whole);
    if (parent !== undefined) checkKeyAgainstParent(table, whole, parent);
    return whole;
  });
  return { ...table, foreignKeys };
}

const TABLES_BY_CONSTRAINT = new SchemaIndex(tablesOf, ({ foreignKeys, checks }, database) =>
  [...foreignKeys, ...checks].map(({ name }) => qualifiedNameKey(database, name.toLowerCase())),
);

/** Returns whether a table of the database has a check or a foreign key of this name. */
export function hasConstraint(schema: CatalogSnapshot, database: string, name: string): boolean {
  return schema.index(TABLES_BY_CONSTRAINT).get(qualifiedNameKey(database, name.toLowerCase())) !== undefined;
}

/** Names of foreign keys (1826) and of checks (3822) must be unique within a database. */
export function checkConstraintNames(schema: SchemaEdit, database: string, table: TableInfo, before?: TableInfo): void {
  const findTaken = (list: 'foreignKeys' | 'checks'): string | undefined => {
    const isTaken = ({ name }: { readonly name: string }, at: number): boolean => {
      const has = (owner: TableInfo | undefined): boolean =>
        findNamed<{ name: string }>(owner?.[list] ?? [], name) !== undefined;
      if (findNamed<{ name: string }>(table[list], name) !== table[list][at]) return true;
      if (has(before)) return false;
      const owners =
        schema.edited().index(TABLES_BY_CONSTRAINT).get(qualifiedNameKey(database, name.toLowerCase())) ?? [];
      return owners.some(({ info }) => info.name !== table.name && info.name !== before?.name && has(info));
    };
    return table[list].find(isTaken)?.name;
  };
  const [key, check] = [findTaken('foreignKeys'), findTaken('checks')];
  if (key !== undefined) throw sqlErrors.fkDupName(key);
  if (check !== undefined) throw sqlErrors.checkConstraintDupName(check);
}

const CHILD_MODIFYING_ACTIONS: ReadonlySet<ReferentialAction> = new Set(['CASCADE', 'SET NULL', 'SET DEFAULT']);

/** Verifies that the child columns can accept what the referential actions write. */
function checkChildColumns(table: TableInfo, key: ForeignKeyInfo): void {
  const { name: constraint, onDelete, onUpdate } = key;
  for (const name of key.columns) {
    const column = findNamed(table.columns, name);
    if (column === undefined) throw sqlErrors.keyColumnDoesNotExist(name);
    if (column.generated !== undefined) {
      if (!column.generated.stored) throw sqlErrors.fkCannotUseVirtualColumn(constraint, column.name);
      if (CHILD_MODIFYING_ACTIONS.has(onUpdate))
        throw sqlErrors.wrongFkOptionForGeneratedColumn(`ON UPDATE ${onUpdate}`);
      if (onDelete === 'SET NULL' || onDelete === 'SET DEFAULT') {
        throw sqlErrors.wrongFkOptionForGeneratedColumn(`ON DELETE ${onDelete}`);
      }
    }
    if (!column.type.nullable && (onDelete === 'SET NULL' || onUpdate === 'SET NULL')) {
      throw sqlErrors.fkColumnNotNull(column.name, constraint);
    }
    if (CHILD_MODIFYING_ACTIONS.has(onUpdate) || onDelete === 'SET NULL' || onDelete === 'SET DEFAULT') {
      checkCascadeMayChangeColumn(table, column, constraint);
    }
  }
}

/** Referential actions do not re-evaluate checks or stored generated columns, so none may depend on the column. */
function checkCascadeMayChangeColumn(table: TableInfo, { name }: ColumnInfo, constraint: string): void {
  const uses = (text: string): boolean => columnNamesIn(text).has(name.toLowerCase());
  const check = table.checks.find(({ text }) => uses(text));
  if (check) throw sqlErrors.checkConstraintClauseUsingFkReferActionColumn(name, check.name, constraint);
  if (table.columns.some(({ generated }) => generated?.stored === true && uses(generated.text))) {
    throw sqlErrors.cannotAddForeign();
  }
}

function checkKeyAgainstParent(child: TableInfo, key: ForeignKeyInfo, parent: TableInfo): void {
  if (parent.partitioning !== undefined || child.partitioning !== undefined) throw sqlErrors.foreignKeyOnPartitioned();
  if (ttlOf(parent) !== undefined) throw sqlErrors.ttlOnReferencedTable();
  const offsets = key.referencedColumns.map((name, i) => {
    const column = findNamed(parent.columns, name);
    const own = findNamed(child.columns, key.columns[i] ?? '');
    if (column === undefined) throw sqlErrors.fkNoColumnParent(name, key.name, parent.name);
    if (column.generated?.stored === false) throw sqlErrors.fkCannotUseVirtualColumn(key.name, column.name);
    if (own === undefined || !isComparable(own, column)) {
      throw sqlErrors.fkIncompatibleColumns(key.columns[i] ?? '', column.name, key.name);
    }
    return column.offset;
  });
  if (findIndex(parent, offsets) === undefined) throw sqlErrors.fkNoIndexParent(key.name, parent.name);
}

/** Returns an index that starts with the full columns `offsets`, in that order. */
export function findIndex(table: TableInfo, offsets: readonly number[]): IndexInfo | undefined {
  return table.indexes.find(
    (index) =>
      index.state === 'public' &&
      isOrderedIndex(index) &&
      offsets.every(
        (offset, i) => index.columns[i]?.columnOffset === offset && (index.columns[i]?.prefixLength ?? -1) < 0,
      ),
  );
}

/**
 * Compares column types by storage format, as InnoDB does: ENUM matches TINYINT UNSIGNED, but INT does not match
 * BIGINT.
 */
function isComparable({ type: child }: ColumnInfo, { type: parent }: ColumnInfo): boolean {
  const [left, right] = [storageFormatOf(child), storageFormatOf(parent)];
  return left === right && (left !== 'text' || child.collation.name === parent.collation.name);
}

function storageFormatOf(type: ColumnInfo['type']): string {
  switch (type.name) {
    case 'tinyint':
    case 'smallint':
    case 'mediumint':
    case 'int':
    case 'bigint':
      return `${type.unsigned ? 'unsigned' : 'signed'} ${inlineStorageBytes(type)}`;
    case 'date':
      return 'signed 3';
    case 'year':
    case 'enum':
    case 'set':
      return `unsigned ${inlineStorageBytes(type)}`;
    case 'float':
    case 'double':
    case 'json':
      return type.name;
    default:
      return type.class === 'string' ? 'text' : 'bytes';
  }
}

/** Throws 1553 if the change drops the index that one of the table's foreign keys needs. */
export function checkForeignKeyIndexesKept(before: TableInfo, after: TableInfo): void {
  for (const key of after.foreignKeys) {
    if (findIndex(after, namedOffsets(after, key.columns)) !== undefined) continue;
    const old = before.foreignKeys.find(({ name }) => name === key.name);
    const served = old && findIndex(before, namedOffsets(before, old.columns));
    if (served !== undefined) throw sqlErrors.dropIndexFk(served.name);
  }
}

/* ---- changes to the parent table ---- */

/**
 * Updates and revalidates the foreign keys of other tables that reference an altered table. Throws 1829 if a referenced
 * column is dropped, and 1553 if the last suitable index is.
 */
function updateChildForeignKeys(schema: SchemaEdit, { database, before, after }: TableChange): void {
  const children = schema.snapshot.referencingForeignKeys(database, before.name);
  for (const { database: childDatabase, table: child } of children) {
    const current = child.id === before.id ? undefined : schema.table(childDatabase, child.name);
    const info = schema.snapshot.database(childDatabase)?.info;
    if (current === undefined || info === undefined) continue;
    const foreignKeys = current.foreignKeys.map((key) => {
      if (key.referencedTable !== before.name || key.referencedDatabase !== database) return key;
      const followed = withRenamedParentColumns(key, { database, before, after }, current.name);
      const served = findIndex(before, namedOffsets(before, key.referencedColumns));
      if (served !== undefined && findIndex(after, namedOffsets(after, followed.referencedColumns)) === undefined) {
        throw sqlErrors.dropIndexFk(served.name);
      }
      checkKeyAgainstParent(current, followed, after);
      return followed;
    });
    const isSame = foreignKeys.every((key, i) => key === current.foreignKeys[i]);
    if (!isSame) schema.putTable(info, { ...current, foreignKeys });
  }
}

/** Returns the foreign key with the new names of its referenced columns, or the same object if none was renamed. */
function withRenamedParentColumns(key: ForeignKeyInfo, { before, after }: TableChange, child: string): ForeignKeyInfo {
  const referencedColumns = key.referencedColumns.map((name) => {
    const old = findNamed(before.columns, name);
    if (old === undefined) return name;
    const column = findById(after.columns, old.id);
    if (column === undefined) throw sqlErrors.fkColumnCannotDropChild(old.name, key.name, child);
    return column.name === old.name ? name : column.name;
  });
  return referencedColumns.every((name, i) => name === key.referencedColumns[i]) ? key : { ...key, referencedColumns };
}

/** Verifies that a new table is compatible with existing foreign keys that already reference its name. */
export function checkDanglingReferences(schema: SchemaEdit, database: string, table: TableInfo): void {
  for (const child of schema.edited().referencingForeignKeys(database, table.name))
    checkKeyAgainstParent(child.table, child.foreignKey, table);
}

/** Replaces the table definition, and updates the tables that reference it. Fails if it was dropped or replaced. */
export function replaceTable(context: DdlContext, schema: SchemaEdit, change: TableChange): void {
  const { database, before, after } = change;
  const { info } = writableDatabase(schema, context, database);
  if (schema.table(database, before.name)?.id !== before.id) throw sqlErrors.noSuchTable(database, before.name);
  updateChildForeignKeys(schema, change);
  schema.putTable(info, checkReferences(context, schema, database, after, before));
}
