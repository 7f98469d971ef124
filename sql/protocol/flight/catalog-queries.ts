/** Translates Flight SQL's metadata commands for schemas, tables and keys into queries on information_schema. */

import { flightSql } from '../../../base/rpc/index.ts';
import { type FieldType, fieldTypes, notNull } from '../../../engine/index.ts';
import type { ColumnDescription } from './arrow-messages.ts';

/** MySQL has one catalog, `def`. Its databases are Flight SQL's schemas. */
export interface CatalogQuery {
  readonly columns: readonly ColumnDescription[];
  readonly sql: string;
  /** The values of the placeholders in `sql`. */
  readonly values?: readonly string[];
  /**
   * Whether each table's Arrow schema is appended as a last column. `sql` must return the database and the table name.
   */
  readonly describesTables?: boolean;
}

const TEXT = fieldTypes.varchar(64);
const INT = fieldTypes.int();
const REFERENTIAL_ACTION_TYPE = notNull(fieldTypes.tinyint({ unsigned: true }));

const column = (name: string, type: FieldType): ColumnDescription => ({ name, type });
const textColumn = (name: string): ColumnDescription => column(name, TEXT);
const textNotNull = (name: string): ColumnDescription => column(name, notNull(TEXT));

function tableNameColumns(side = ''): readonly ColumnDescription[] {
  return [textColumn(`${side}catalog_name`), textColumn(`${side}db_schema_name`), textNotNull(`${side}table_name`)];
}

/** A part of a query, with the values of its placeholders. */
interface Clause {
  readonly sql: string;
  readonly values: readonly string[];
}

/** Builds a WHERE clause from the filters that the client specified. */
function where(...conditions: readonly (Clause | undefined)[]): Clause {
  const given = conditions.filter((condition) => condition !== undefined);
  return {
    sql: given.length === 0 ? '' : ` WHERE ${given.map(({ sql }) => sql).join(' AND ')}`,
    values: given.flatMap(({ values }) => values),
  };
}

const nameEqualsClause = (of: string, name: string | undefined): Clause | undefined =>
  name === undefined ? undefined : { sql: `${of} = ?`, values: [name] };
const catalogClause = (name: string | undefined): Clause | undefined => nameEqualsClause("'def'", name);
/** The escape character is explicit, because LIKE has none under NO_BACKSLASH_ESCAPES. */
const likeClause = (of: string, pattern: string | undefined): Clause | undefined =>
  pattern === undefined ? undefined : { sql: `${of} LIKE ? ESCAPE ?`, values: [pattern, '\\'] };

const TABLE_TYPE = "IF(TABLE_TYPE = 'BASE TABLE', 'TABLE', IF(TABLE_TYPE = 'SYSTEM VIEW', 'SYSTEM TABLE', TABLE_TYPE))";

function tablesQuery(command: flightSql.CommandGetTables): CatalogQuery {
  const types = command.tableTypes.map(() => '?').join();
  const conditions = where(
    catalogClause(command.catalog),
    likeClause('TABLE_SCHEMA', command.dbSchemaFilterPattern),
    likeClause('TABLE_NAME', command.tableNameFilterPattern),
    types === '' ? undefined : { sql: `${TABLE_TYPE} IN (${types})`, values: command.tableTypes },
  );
  const columns = [...tableNameColumns(), textNotNull('table_type')];
  const schema = column('table_schema', notNull(fieldTypes.longblob()));
  return {
    columns: command.includeSchema ? [...columns, schema] : columns,
    sql: `SELECT 'def', TABLE_SCHEMA, TABLE_NAME, ${TABLE_TYPE} FROM information_schema.TABLES${conditions.sql} ORDER BY 2, 3, 4`,
    values: conditions.values,
    describesTables: command.includeSchema,
  };
}

function primaryKeys(command: flightSql.CommandGetPrimaryKeys): CatalogQuery {
  const conditions = where(nameEqualsClause('CONSTRAINT_NAME', 'PRIMARY'), ...tableClauses('TABLE', command));
  return {
    columns: [
      ...tableNameColumns(),
      textNotNull('column_name'),
      textColumn('key_name'),
      column('key_sequence', notNull(INT)),
    ],
    sql: `SELECT 'def', TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, CONSTRAINT_NAME, ORDINAL_POSITION
      FROM information_schema.KEY_COLUMN_USAGE${conditions.sql} ORDER BY 2, 3, 5, 6`,
    values: conditions.values,
  };
}

const FOREIGN_KEY_RESULT_COLUMNS = [
  ...tableNameColumns('pk_'),
  textNotNull('pk_column_name'),
  ...tableNameColumns('fk_'),
  textNotNull('fk_column_name'),
  column('key_sequence', notNull(INT)),
  textColumn('fk_key_name'),
  textColumn('pk_key_name'),
  column('update_rule', REFERENTIAL_ACTION_TYPE),
  column('delete_rule', REFERENTIAL_ACTION_TYPE),
];

const referentialActionSql = (name: string): string =>
  `FIELD(r.${name}, 'CASCADE', 'RESTRICT', 'SET NULL', 'NO ACTION', 'SET DEFAULT') - 1`;

/** `order` sorts by the side of the key that the client did not specify. */
function foreignKeys(conditions: Clause, order: string): CatalogQuery {
  return {
    columns: FOREIGN_KEY_RESULT_COLUMNS,
    sql: `SELECT 'def', k.REFERENCED_TABLE_SCHEMA, k.REFERENCED_TABLE_NAME, k.REFERENCED_COLUMN_NAME,
        'def', k.TABLE_SCHEMA, k.TABLE_NAME, k.COLUMN_NAME, k.ORDINAL_POSITION, k.CONSTRAINT_NAME,
        r.UNIQUE_CONSTRAINT_NAME, ${referentialActionSql('UPDATE_RULE')}, ${referentialActionSql('DELETE_RULE')}
      FROM information_schema.KEY_COLUMN_USAGE k
      JOIN information_schema.REFERENTIAL_CONSTRAINTS r
        ON r.CONSTRAINT_SCHEMA = k.CONSTRAINT_SCHEMA AND r.CONSTRAINT_NAME = k.CONSTRAINT_NAME
      ${conditions.sql} ORDER BY ${order}, 9`,
    values: conditions.values,
  };
}

/** Selects one table. `prefix` starts the names of the columns that hold its schema and its name. */
function tableClauses(prefix: string, name: flightSql.CommandGetPrimaryKeys): (Clause | undefined)[] {
  return [
    catalogClause(name.catalog),
    nameEqualsClause(`${prefix}_SCHEMA`, name.dbSchema),
    nameEqualsClause(`${prefix}_NAME`, name.table),
  ];
}

const PARENT = 'k.REFERENCED_TABLE';
const CHILD = 'k.TABLE';
const ORDER_BY_CHILD_TABLE = '6, 7, 10';
const ORDER_BY_PARENT_TABLE = '2, 3, 11';

/** The queries by command name. Other commands do not use information_schema. */
export const catalogQueries: Readonly<Record<string, (command: Uint8Array) => CatalogQuery>> = {
  CommandGetCatalogs: () => ({ columns: [textNotNull('catalog_name')], sql: "SELECT 'def'" }),
  CommandGetDbSchemas: (bytes) => {
    const { catalog, dbSchemaFilterPattern } = flightSql.CommandGetDbSchemas.decode(bytes);
    const conditions = where(catalogClause(catalog), likeClause('SCHEMA_NAME', dbSchemaFilterPattern));
    return {
      columns: [textColumn('catalog_name'), textNotNull('db_schema_name')],
      sql: `SELECT 'def', SCHEMA_NAME FROM information_schema.SCHEMATA${conditions.sql} ORDER BY 2`,
      values: conditions.values,
    };
  },
  CommandGetTables: (bytes) => tablesQuery(flightSql.CommandGetTables.decode(bytes)),
  CommandGetTableTypes: () => ({
    columns: [textNotNull('table_type')],
    sql: "SELECT 'SYSTEM TABLE' UNION ALL SELECT 'TABLE' UNION ALL SELECT 'VIEW'",
  }),
  CommandGetPrimaryKeys: (bytes) => primaryKeys(flightSql.CommandGetPrimaryKeys.decode(bytes)),
  CommandGetExportedKeys: (bytes) =>
    foreignKeys(where(...tableClauses(PARENT, flightSql.CommandGetExportedKeys.decode(bytes))), ORDER_BY_CHILD_TABLE),
  CommandGetImportedKeys: (bytes) =>
    foreignKeys(where(...tableClauses(CHILD, flightSql.CommandGetImportedKeys.decode(bytes))), ORDER_BY_PARENT_TABLE),
  CommandGetCrossReference: (bytes) => {
    const keys = flightSql.CommandGetCrossReference.decode(bytes);
    const parent = tableClauses(PARENT, { catalog: keys.pkCatalog, dbSchema: keys.pkDbSchema, table: keys.pkTable });
    const child = tableClauses(CHILD, { catalog: keys.fkCatalog, dbSchema: keys.fkDbSchema, table: keys.fkTable });
    return foreignKeys(where(...parent, ...child), ORDER_BY_PARENT_TABLE);
  },
};
