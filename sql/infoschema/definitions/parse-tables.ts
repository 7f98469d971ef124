/**
 * Parses the definitions of system tables. A table is a line with its name, followed by one indented line per column:
 *
 *     name type [COLLATE collation] [NOT NULL] [INVISIBLE]
 *
 * The default collation is utf8mb3_general_ci. Columns that MySQL does not have are INVISIBLE, so that `SELECT *` has
 * MySQL's shape.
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

/** Ids of virtual tables lie above all that the store hands out. */
const FIRST_VIRTUAL_ID = 2 ** 48;

/** `schemaNumber` keeps the ids of schemas apart. */
export function virtualDatabaseId(schemaNumber: number): DatabaseId {
  return (FIRST_VIRTUAL_ID + schemaNumber * 1000) as DatabaseId;
}

const COLUMN = /^ {2}(\S+) (.+?)(?: COLLATE (\w+))?( NOT NULL)?( INVISIBLE)?$/;
const TYPE = /^(\w+)(?:\((.*)\))?( unsigned)?$/;

function parseElements(list: string): readonly string[] {
  return [...list.matchAll(/'((?:[^']|'')*)'/g)].map((match) => (match[1] ?? '').replaceAll("''", "'"));
}

/** A type as `information_schema.COLUMNS.COLUMN_TYPE` writes it. */
function parseType(text: string, collation: Collation): FieldType {
  const [, name = '', list = '', unsigned] = defined(TYPE.exec(text), `type ${text}`);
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
      throw new Error(`type ${text}`);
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
  /** Its columns are read when somebody first asks for them: there are some two hundred tables, most never looked at. */
  readonly info: TableInfo;
}

/** The tables of one virtual schema, in the order of the lines. */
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
