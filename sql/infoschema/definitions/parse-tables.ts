/**
 * Parses the definitions of system tables. A table is a line with its name, followed by one indented line per column:
 *
 *     name type [COLLATE collation] [NOT NULL] [INVISIBLE]
 *
 * The default collation is utf8mb3_general_ci. Columns that MySQL does not have are INVISIBLE, so that `SELECT *`
 * returns the same columns as in MySQL.
 */

import { type DatabaseId, defined, type TableId } from '../../../base/index.ts';
import {
  type Collation,
  type ColumnInfo,
  type FieldType,
  fieldTypes,
  findCollation,
  plainColumn,
  plainTable,
  type TableInfo,
} from '../../../engine/index.ts';

/** The ids of virtual tables are above all ids that the store allocates. */
const FIRST_VIRTUAL_ID = 2 ** 48;

/** `schemaNumber` gives each schema its own range of ids. */
export function virtualDatabaseId(schemaNumber: number): DatabaseId {
  return (FIRST_VIRTUAL_ID + schemaNumber * 1000) as DatabaseId;
}

const COLUMN = /^ {2}(\S+) (.+?)(?: COLLATE (\w+))?( NOT NULL)?( INVISIBLE)?$/;
const TYPE = /^(\w+)(?:\((.*)\))?( unsigned)?$/;

function parseElements(list: string): readonly string[] {
  return [...list.matchAll(/'((?:[^']|'')*)'/g)].map((match) => (match[1] ?? '').replaceAll("''", "'"));
}

/** Parses a type in the notation of `information_schema.COLUMNS.COLUMN_TYPE`. */
function parseType(text: string, collation: Collation): FieldType {
  const [, name = '', list = '', unsigned] = defined(
    TYPE.exec(text),
    `invalid column type ${text} in a system table definition`,
  );
  const options = unsigned === undefined ? {} : { unsigned: true };
  const [length = '0', scale = '0'] = list.split(',');
  switch (name) {
    case 'tinyint':
    case 'smallint':
    case 'mediumint':
    case 'int':
    case 'bigint':
      return fieldTypes[name]({ ...options, ...(list === '' ? {} : { length: Number(length) }) });
    case 'decimal':
      return fieldTypes.decimal(Number(length), Number(scale), options);
    case 'float':
    case 'double':
    case 'date':
    case 'blob':
    case 'mediumblob':
    case 'longblob':
    case 'json':
      return fieldTypes[name]();
    case 'datetime':
    case 'timestamp':
    case 'time':
      return fieldTypes[name](Number(length));
    case 'char':
    case 'varchar':
      return fieldTypes[name](Number(length), collation);
    case 'text':
    case 'mediumtext':
    case 'longtext':
      return fieldTypes[name](collation);
    case 'binary':
    case 'varbinary':
      return fieldTypes[name](Number(length));
    case 'enum':
    case 'set':
      return fieldTypes[name](parseElements(list), collation);
    default:
      throw new Error(`invalid column type ${text} in a system table definition`);
  }
}

export function parseColumn(line: string, offset: number): ColumnInfo {
  const [, name = '', type = '', collation = 'utf8mb3_general_ci', notNull, invisible] = defined(
    COLUMN.exec(line),
    `column line ${line}`,
  );
  const chosen = defined(findCollation(collation), `collation ${collation}`);
  const parsed = parseType(type, chosen);
  const column = plainColumn(offset, name, notNull === undefined ? parsed : { ...parsed, nullable: false });
  return invisible === undefined ? column : { ...column, invisible: true };
}

export interface DefinedTable {
  readonly name: string;
  /** The columns are parsed on first use, because most of the roughly two hundred tables are never queried. */
  readonly info: TableInfo;
}

/** Returns the tables of one virtual schema, in definition order. */
export function parseTables(lines: string, schemaNumber: number): readonly DefinedTable[] {
  const databaseId = virtualDatabaseId(schemaNumber);
  const tables: ReadTable[] = [];
  for (const line of lines.split('\n')) {
    if (line === '') continue;
    if (line.startsWith(' ')) defined(tables.at(-1), 'a table line comes first').columnLines.push(line);
    else tables.push(new ReadTable(line, (databaseId + 1 + tables.length) as TableId, databaseId));
  }
  return tables;
}

class ReadTable implements DefinedTable {
  readonly name: string;
  readonly columnLines: string[] = [];
  readonly #id: TableId;
  readonly #databaseId: DatabaseId;
  #info: TableInfo | undefined;

  constructor(name: string, id: TableId, databaseId: DatabaseId) {
    this.name = name;
    this.#id = id;
    this.#databaseId = databaseId;
  }

  get info(): TableInfo {
    this.#info ??= plainTable({
      id: this.#id,
      databaseId: this.#databaseId,
      name: this.name,
      charset: 'utf8mb3',
      collation: 'utf8mb3_general_ci',
      columns: this.columnLines.map(parseColumn),
    });
    return this.#info;
  }
}
