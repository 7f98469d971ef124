/** Translates Flight SQL's metadata commands for schemas, tables and keys into queries on information_schema. */

import { flightSql } from '../../../base/rpc/index.ts';
import { type FieldType, fieldTypes, notNull } from '../../../engine/index.ts';
import type { ColumnLabel } from './arrow-messages.ts';

/** MySQL has one catalog, `def`. Its databases are Flight SQL's schemas. */
export interface CatalogQuery {
  readonly columns: readonly ColumnLabel[];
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
const RULE = notNull(fieldTypes.tinyint({ unsigned: true }));

const column = (name: string, type: FieldType): ColumnLabel => ({ name, type });
const text = (name: string): ColumnLabel => column(name, TEXT);
const textNotNull = (name: string): ColumnLabel => column(name, notNull(TEXT));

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

const isNamed = (of: string, name: string | undefined): Clause | undefined =>
  name === undefined ? undefined : { sql: `${of} = ?`, values: [name] };
const isCatalog = (name: string | undefined): Clause | undefined => isNamed("'def'", name);
/** The escape character is explicit, because LIKE has none under NO_BACKSLASH_ESCAPES. */
const isLike = (of: string, pattern: string | undefined): Clause | undefined =>
  pattern === undefined ? undefined : { sql: `${of} LIKE ? ESCAPE ?`, values: [pattern, '\\'] };

const TABLE_TYPE = "IF(TABLE_TYPE = 'BASE TABLE', 'TABLE', IF(TABLE_TYPE = 'SYSTEM VIEW', 'SYSTEM TABLE', TABLE_TYPE))";

function tables(command: flightSql.CommandGetTables): CatalogQuery {
  const types = command.tableTypes.map(() => '?').join();
  const conditions = where(
    isCatalog(command.catalog),
    isLike('TABLE_SCHEMA', command.dbSchemaFilterPattern),
    isLike('TABLE_NAME', command.tableNameFilterPattern),
    types === '' ? undefined : { sql: `${TABLE_TYPE} IN (${types})`, values: command.tableTypes },
  );
  const columns = [text('catalog_name'), text('db_schema_name'), textNotNull('table_name'), textNotNull('table_type')];
  const schema = column('table_schema', notNull(fieldTypes.longblob()));
  return {
    columns: command.includeSchema ? [...columns, schema] : columns,
    sql: `SELECT 'def', TABLE_SCHEMA, TABLE_NAME, ${TABLE_TYPE} FROM information_schema.TABLES${conditions.sql} ORDER BY 2, 3, 4`,
    values: conditions.values,
    describesTables: command.includeSchema,
  };
}

function primaryKeys({ catalog, dbSchema, table }: flightSql.CommandGetPrimaryKeys): CatalogQuery {
  const conditions = where(
    isNamed('CONSTRAINT_NAME', 'PRIMARY'),
    isCatalog(catalog),
    isNamed('TABLE_SCHEMA', dbSchema),
    isNamed('TABLE_NAME', table),
  );
  return {
    columns: [
      text('catalog_name'),
      text('db_schema_name'),
      textNotNull('table_name'),
      textNotNull('column_name'),
      text('key_name'),
      column('key_sequence', notNull(INT)),
    ],
    sql: `SELECT 'def', TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, CONSTRAINT_NAME, ORDINAL_POSITION
      FROM information_schema.KEY_COLUMN_USAGE${conditions.sql} ORDER BY 2, 3, 5, 6`,
    values: conditions.values,
  };
}

const KEY_COLUMNS = [
  text('pk_catalog_name'),
  text('pk_db_schema_name'),
  textNotNull('pk_table_name'),
  textNotNull('pk_column_name'),
  text('fk_catalog_name'),
  text('fk_db_schema_name'),
  textNotNull('fk_table_name'),
  textNotNull('fk_column_name'),
  column('key_sequence', notNull(INT)),
  text('fk_key_name'),
  text('pk_key_name'),
  column('update_rule', RULE),
  column('delete_rule', RULE),
];

const ruleOf = (name: string): string =>
  `FIELD(r.${name}, 'CASCADE', 'RESTRICT', 'SET NULL', 'NO ACTION', 'SET DEFAULT') - 1`;

/** `order` sorts by the side of the key that the client did not specify. */
function foreignKeys(conditions: Clause, order: string): CatalogQuery {
  return {
    columns: KEY_COLUMNS,
    sql: `SELECT 'def', k.REFERENCED_TABLE_SCHEMA, k.REFERENCED_TABLE_NAME, k.REFERENCED_COLUMN_NAME,
        'def', k.TABLE_SCHEMA, k.TABLE_NAME, k.COLUMN_NAME, k.ORDINAL_POSITION, k.CONSTRAINT_NAME,
        r.UNIQUE_CONSTRAINT_NAME, ${ruleOf('UPDATE_RULE')}, ${ruleOf('DELETE_RULE')}
      FROM information_schema.KEY_COLUMN_USAGE k
      JOIN information_schema.REFERENTIAL_CONSTRAINTS r
        ON r.CONSTRAINT_SCHEMA = k.CONSTRAINT_SCHEMA AND r.CONSTRAINT_NAME = k.CONSTRAINT_NAME
      ${conditions.sql} ORDER BY ${order}, 9`,
    values: conditions.values,
  };
}

const parentIs = (catalog: string | undefined, schema: string | undefined, table: string): (Clause | undefined)[] => [
  isCatalog(catalog),
  isNamed('k.REFERENCED_TABLE_SCHEMA', schema),
  isNamed('k.REFERENCED_TABLE_NAME', table),
];
const childIs = (catalog: string | undefined, schema: string | undefined, table: string): (Clause | undefined)[] => [
  isCatalog(catalog),
  isNamed('k.TABLE_SCHEMA', schema),
  isNamed('k.TABLE_NAME', table),
];
const BY_CHILD = '6, 7, 10';
const BY_PARENT = '2, 3, 11';

/** The queries by command name. Other commands do not use information_schema. */
export const catalogQueries: Readonly<Record<string, (command: Uint8Array) => CatalogQuery>> = {
  CommandGetCatalogs: () => ({ columns: [textNotNull('catalog_name')], sql: "SELECT 'def'" }),
  CommandGetDbSchemas: (bytes) => {
    const { catalog, dbSchemaFilterPattern } = flightSql.CommandGetDbSchemas.decode(bytes);
    const conditions = where(isCatalog(catalog), isLike('SCHEMA_NAME', dbSchemaFilterPattern));
    return {
      columns: [text('catalog_name'), textNotNull('db_schema_name')],
      sql: `SELECT 'def', SCHEMA_NAME FROM information_schema.SCHEMATA${conditions.sql} ORDER BY 2`,
      values: conditions.values,
    };
  },
  CommandGetTables: (bytes) => tables(flightSql.CommandGetTables.decode(bytes)),
  CommandGetTableTypes: () => ({
    columns: [textNotNull('table_type')],
    sql: "SELECT 'SYSTEM TABLE' UNION ALL SELECT 'TABLE' UNION ALL SELECT 'VIEW'",
  }),
  CommandGetPrimaryKeys: (bytes) => primaryKeys(flightSql.CommandGetPrimaryKeys.decode(bytes)),
  CommandGetExportedKeys: (bytes) => {
    const { catalog, dbSchema, table } = flightSql.CommandGetExportedKeys.decode(bytes);
    return foreignKeys(where(...parentIs(catalog, dbSchema, table)), BY_CHILD);
  },
  CommandGetImportedKeys: (bytes) => {
    const { catalog, dbSchema, table } = flightSql.CommandGetImportedKeys.decode(bytes);
    return foreignKeys(where(...childIs(catalog, dbSchema, table)), BY_PARENT);
  },
  CommandGetCrossReference: (bytes) => {
    const command = flightSql.CommandGetCrossReference.decode(bytes);
    const parent = parentIs(command.pkCatalog, command.pkDbSchema, command.pkTable);
    const child = childIs(command.fkCatalog, command.fkDbSchema, command.fkTable);
    return foreignKeys(where(...parent, ...child), BY_PARENT);
  },
};
