/** The privileges required by DDL statements. */

import {
  type AccountName,
  type AlterTable,
  type AlterTableAction,
  type ColumnDefinition,
  type DdlStatement,
  flashbackTarget,
  type TableConstraint,
  type TableName,
} from '../../../parser/index.ts';
import { givenOrCurrentDatabase } from '../../statement/default-database.ts';
import { NO_REQUIREMENTS, type PrivilegeRequirement } from '../../statement/required-privileges.ts';
import type { PrivilegeRules } from './privilege-rules.ts';
import {
  qualifiedTable,
  readPrivileges,
  storedTablePrivileges,
  tablePrivileges,
  tablesRead,
  waivedForTemporaryTable,
  wholeTablePrivileges,
} from './read-tables.ts';

function databaseLevelPrivileges(database: string, ...privileges: readonly string[]): readonly PrivilegeRequirement[] {
  return [{ kind: 'database', database, privileges }];
}

function definerPrivileges(definer: AccountName | undefined): readonly PrivilegeRequirement[] {
  return definer?.kind === 'account'
    ? [{ kind: 'definer', account: `${definer.user}@${definer.host}` }]
    : NO_REQUIREMENTS;
}

/** Foreign keys need REFERENCES on their parents. `database` is the child table's, where unqualified parents are looked up. */
function referencesPrivileges(
  columns: readonly ColumnDefinition[],
  constraints: readonly TableConstraint[],
  database: string,
): readonly PrivilegeRequirement[] {
  const inColumns = columns.flatMap(({ options }) => options.filter((option) => option.kind === 'references'));
  const keys = [...inColumns, ...constraints.filter((constraint) => constraint.kind === 'foreign-key')];
  const parents = keys.map((key) => key.references.table);
  return tablePrivileges(parents, database, 'REFERENCES').map((need) => ({ ...need, isNamedInFull: true }));
}

/** Returns the privileges for a rename. `source` holds those required on the old name. */
function renamePrivileges(
  source: readonly PrivilegeRequirement[],
  to: TableName,
  database: string | null,
): readonly PrivilegeRequirement[] {
  return [...source, ...tablePrivileges([to], database, 'INSERT', 'CREATE')];
}

const EXCHANGE_PRIVILEGES = ['INSERT', 'CREATE', 'DROP', 'ALTER'];

/** Actions that need more than ALTER on the table. */
function alterActionPrivileges(
  table: TableName,
  action: AlterTableAction,
  database: string | null,
): readonly PrivilegeRequirement[] {
  switch (action.kind) {
    case 'rename-table':
      return renamePrivileges(storedTablePrivileges([table], database, 'DROP', 'ALTER'), action.to, database);
    case 'drop-partition':
      return storedTablePrivileges([table], database, 'DROP', 'ALTER');
    case 'truncate-partition':
      return storedTablePrivileges([table], database, 'DROP');
    case 'exchange-partition':
      return [
        ...storedTablePrivileges([table], database, ...EXCHANGE_PRIVILEGES),
        ...tablePrivileges([action.table], database, ...EXCHANGE_PRIVILEGES),
      ];
    default:
      return NO_REQUIREMENTS;
  }
}

/** If the statement also renames the table, a parent may be resolved in either database, so both are checked. */
function addedReferences({ table, actions }: AlterTable, database: string | null): readonly PrivilegeRequirement[] {
  const names = [table, ...actions.flatMap((action) => (action.kind === 'rename-table' ? [action.to] : []))];
  const homes = new Set(names.map(({ schema }) => givenOrCurrentDatabase(schema, database)));
  const columns = actions.flatMap((action) =>
    action.kind === 'add-column' || action.kind === 'modify-column' || action.kind === 'change-column'
      ? [action.column]
      : [],
  );
  const constraints = actions.flatMap((action) => (action.kind === 'add-constraint' ? [action.constraint] : []));
  return [...homes].flatMap((home) => referencesPrivileges(columns, constraints, home));
}

function eventPrivileges({ schema }: TableName, database: string | null): readonly PrivilegeRequirement[] {
  return databaseLevelPrivileges(givenOrCurrentDatabase(schema, database), 'EVENT');
}

export const ddlPrivileges: Pick<PrivilegeRules, DdlStatement['kind']> = {
  'create-database': ({ name }) => databaseLevelPrivileges(name.name, 'CREATE'),
  'alter-database': ({ name }, database) => databaseLevelPrivileges(givenOrCurrentDatabase(name, database), 'ALTER'),
  'drop-database': ({ name }) => databaseLevelPrivileges(name.name, 'DROP'),
  'create-table': ({ temporary, table, columns, constraints, as }, database) => {
    const own = temporary
      ? databaseLevelPrivileges(qualifiedTable(table, database).database, 'CREATE TEMPORARY TABLES')
      : tablePrivileges([table], database, ...(as === undefined ? ['CREATE'] : ['INSERT', 'CREATE']));
    const parents = referencesPrivileges(columns, constraints, qualifiedTable(table, database).database);
    return [...own, ...parents, ...readPrivileges(as, database)];
  },
  'create-table-like': ({ temporary, table, like }, database) => {
    const own = temporary
      ? databaseLevelPrivileges(qualifiedTable(table, database).database, 'CREATE TEMPORARY TABLES')
      : tablePrivileges([table], database, 'CREATE');
    return [...own, ...storedTablePrivileges([like], database, 'SELECT')];
  },
  'alter-table': (statement, database) => {
    const { table, actions } = statement;
    const more = [
      ...actions.flatMap((action) => alterActionPrivileges(table, action, database)),
      ...addedReferences(statement, database),
    ];
    const isOnlyTruncation = actions.length > 0 && actions.every(({ kind }) => kind === 'truncate-partition');
    const includesAlter = more.some((need) => need.kind === 'table' && need.privileges.includes('ALTER'));
    return isOnlyTruncation || includesAlter ? more : [...storedTablePrivileges([table], database, 'ALTER'), ...more];
  },
  'drop-table': ({ temporary, tables }, database) =>
    temporary ? NO_REQUIREMENTS : storedTablePrivileges(tables, database, 'DROP'),
  'rename-table': ({ renames }, database) =>
    renames.flatMap(({ from, to }) =>
      renamePrivileges(tablePrivileges([from], database, 'DROP', 'ALTER'), to, database),
    ),
  'truncate-table': ({ table }, database) => storedTablePrivileges([table], database, 'DROP'),
  /** FLASHBACK reveals all rows under the new name. It checks the privileges for views and programs when it finds them. */
  'flashback-table': (statement, database) => [
    ...wholeTablePrivileges([statement.table], database, 'SELECT', 'DROP'),
    ...wholeTablePrivileges([flashbackTarget(statement)], database, 'INSERT', 'CREATE'),
  ],
  'flashback-database': ({ name, to = name }) => [
    ...databaseLevelPrivileges(name.name, 'SELECT', 'DROP'),
    ...databaseLevelPrivileges(to.name, 'INSERT', 'CREATE'),
  ],
  'create-index': ({ table }, database) => storedTablePrivileges([table], database, 'INDEX'),
  'drop-index': ({ table }, database) => storedTablePrivileges([table], database, 'INDEX'),
  'create-view': ({ mode, view, definer, query }, database) => {
    const looks = { kind: 'table', privileges: ['SELECT', 'INSERT', 'UPDATE', 'DELETE'], anyOfFor: 'ANY' } as const;
    return [
      ...tablePrivileges([view], database, 'CREATE VIEW'),
      ...(mode === 'create' ? NO_REQUIREMENTS : tablePrivileges([view], database, 'DROP')),
      ...tablesRead(query, database).map((table) => waivedForTemporaryTable({ ...looks, ...table })),
      ...definerPrivileges(definer),
    ];
  },
  'drop-view': ({ views }, database) => tablePrivileges(views, database, 'DROP'),
  /** The table of a trigger is looked up in the trigger's database, not in the current one. */
  'create-program': ({ name, definition, definer }, database) => {
    const home = givenOrCurrentDatabase(name.schema, database);
    const own =
      definition.kind === 'trigger'
        ? tablePrivileges([definition.table], home, 'TRIGGER')
        : databaseLevelPrivileges(home, definition.kind === 'event' ? 'EVENT' : 'CREATE ROUTINE');
    return [...own, ...definerPrivileges(definer)];
  },
  /** The privileges for an existing routine depend on the catalog. See `catalogPrivileges`. */
  'alter-program': ({ name, changes, definer }, database) => {
    if (!('kind' in changes)) return NO_REQUIREMENTS;
    const names = changes.renameTo === undefined ? [name] : [name, changes.renameTo];
    return [...definerPrivileges(definer), ...names.flatMap((each) => eventPrivileges(each, database))];
  },
  /** For routines and triggers see `catalogPrivileges`. */
  'drop-program': ({ type, name }, database) => (type === 'event' ? eventPrivileges(name, database) : NO_REQUIREMENTS),
  sequence: ({ action, names }, database) =>
    tablePrivileges(names, database, action === 'create' ? 'CREATE' : action === 'alter' ? 'ALTER' : 'DROP'),
};
