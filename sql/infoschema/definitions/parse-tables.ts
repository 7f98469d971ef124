/**
 * Parses the definitions of system tables. A table is a line with its name, followed by one indented line per column, and
 * one per key that MySQL shows for it:
 *
 *     name type [COLLATE collation] [NOT NULL] [DEFAULT 'value'] [INVISIBLE]
 *     {PRIMARY KEY | UNIQUE KEY name | KEY name} (column,…)
 *
 * The default collation is utf8mb3_general_ci. Columns that MySQL does not have are INVISIBLE, so that `SELECT *`
 * returns the same columns as in MySQL.
 */

import { type DatabaseId, defined, type IndexId, type TableId } from '../../../base/index.ts';
import {
  type Collation,
  type ColumnInfo,
  type Datum,
  type FieldType,
  fieldTypes,
  findCollation,
  type IndexInfo,
  plainColumn,
  type TableInfo,
  tableWithDefaults,
} from '../../../engine/index.ts';

/** The ids of virtual tables are above all ids that the store allocates. */
const FIRST_SYSTEM_OBJECT_ID = 2 ** 48;

/** `schemaNumber` gives each schema its own range of ids. */
export function virtualDatabaseId(schemaNumber: number): DatabaseId {
  return (FIRST_SYSTEM_OBJECT_ID + schemaNumber * 1000) as DatabaseId;
}

const COLUMN_LINE_PATTERN = /^ {2}(\S+) (.+?)(?: COLLATE (\w+))?( NOT NULL)?(?: DEFAULT '(.*)')?( INVISIBLE)?$/;
const KEY_LINE_PATTERN = /^ {2}(PRIMARY |UNIQUE )?KEY (?:(\w+) )?\((.+)\)$/;
const COLUMN_TYPE_PATTERN = /^(\w+)(?:\((.*)\))?( unsigned)?$/;

function parseEnumElements(list: string): readonly string[] {
  return [...list.matchAll(/'((?:[^']|'')*)'/g)].map((match) => (match[1] ?? '').replaceAll("''", "'"));
}

/** Parses a type in the notation of `information_schema.COLUMNS.COLUMN_TYPE`. */
function parseType(text: string, collation: Collation): FieldType {
  const [, name = '', list = '', unsigned] = defined(
    COLUMN_TYPE_PATTERN.exec(text),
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
      return fieldTypes[name](parseEnumElements(list), collation);
    default:
      throw new Error(`invalid column type ${text} in a system table definition`);
  }
}

export function parseColumn(line: string, offset: number): ColumnInfo {
  const [, name = '', type = '', collation = 'utf8mb3_general_ci', notNull, given, invisible] = defined(
    COLUMN_LINE_PATTERN.exec(line),
    `column line ${line}`,
  );
  const chosen = defined(findCollation(collation), `collation ${collation}`);
  const parsed = parseType(type, chosen);
  const plain = plainColumn(offset, name, notNull === undefined ? parsed : { ...parsed, nullable: false });
  const column: ColumnInfo =
    given === undefined ? plain : { ...plain, default: { kind: 'value', value: parseDefault(given, parsed) } };
  return invisible === undefined ? column : { ...column, invisible: true };
}

function parseDefault(text: string, type: FieldType): Datum {
  if (type.class === 'enum') return type.elements.indexOf(text) + 1;
  return type.class === 'string' ? text : Number(text);
}

/** The key is only a description, because the rows of a system table are computed. */
function parseKey(line: string, position: number, columns: readonly ColumnInfo[]): IndexInfo {
  const [, kind, name = 'PRIMARY', list = ''] = defined(KEY_LINE_PATTERN.exec(line), `key line ${line}`);
  const parts = list.split(',').map((part) => ({
    columnOffset: defined(
      columns.find((column) => column.name === part),
      `column ${part} of a key`,
    ).offset,
    prefixLength: -1,
    descending: false,
  }));
  const traits = { unique: kind !== undefined, primary: kind === 'PRIMARY ', invisible: false };
  return {
    id: (position + 1) as IndexId,
    name,
    columns: parts,
    ...traits,
    kind: 'btree',
    comment: '',
    state: 'public',
  };
}

export interface SystemTableDefinition {
  readonly name: string;
  /** The columns are parsed on first use, because most of the roughly two hundred tables are never queried. */
  readonly info: TableInfo;
}

/** Returns the tables of one virtual schema, in definition order. */
export function parseTables(lines: string, schemaNumber: number): readonly SystemTableDefinition[] {
  const databaseId = virtualDatabaseId(schemaNumber);
  const tables: LazyParsedTable[] = [];
  for (const line of lines.split('\n')) {
    if (line === '') continue;
    if (line.startsWith(' ')) defined(tables.at(-1), 'a table line comes first').lines.push(line);
    else tables.push(new LazyParsedTable(line, (databaseId + 1 + tables.length) as TableId, databaseId));
  }
  return tables;
}

class LazyParsedTable implements SystemTableDefinition {
  readonly name: string;
  readonly lines: string[] = [];
  readonly #id: TableId;
  readonly #databaseId: DatabaseId;
  #info: TableInfo | undefined;

  constructor(name: string, id: TableId, databaseId: DatabaseId) {
    this.name = name;
    this.#id = id;
    this.#databaseId = databaseId;
  }

  get info(): TableInfo {
    if (this.#info !== undefined) return this.#info;
    const columns = this.lines.filter((line) => !KEY_LINE_PATTERN.test(line)).map(parseColumn);
    const indexes = this.lines
      .filter((line) => KEY_LINE_PATTERN.test(line))
      .map((line, i) => parseKey(line, i, columns));
    const named = { id: this.#id, databaseId: this.#databaseId, name: this.name };
    this.#info = {
      ...tableWithDefaults({ ...named, charset: 'utf8mb3', collation: 'utf8mb3_general_ci', columns }),
      indexes,
    };
    return this.#info;
  }
}
