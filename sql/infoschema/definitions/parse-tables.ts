/**
 * Virtual tables as text: a line with the table's name, then one indented line per column,
 *
 *     name type[!][~c][^]
 *
 * `!` is NOT NULL; `c` names the collation of a character column: b utf8mb3_bin, n utf8mb4_0900_ai_ci, 4 utf8mb4_bin,
 * 0 utf8mb4_0900_bin, g utf8mb4_general_ci, a ascii_general_ci, A ascii_bin, l latin1_swedish_ci, none
 * utf8mb3_general_ci. `^` marks what MySQL does not have: it shows where it is asked for by name.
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

const COLLATIONS: Readonly<Record<string, string>> = {
  '': 'utf8mb3_general_ci',
  b: 'utf8mb3_bin',
  n: 'utf8mb4_0900_ai_ci',
  '4': 'utf8mb4_bin',
  '0': 'utf8mb4_0900_bin',
  g: 'utf8mb4_general_ci',
  a: 'ascii_general_ci',
  A: 'ascii_bin',
  l: 'latin1_swedish_ci',
};

/** Ids of virtual tables lie above all that the store hands out. */
const FIRST_VIRTUAL_ID = 2 ** 48;

/** `schemaNumber` keeps the ids of schemas apart. */
export function virtualDatabaseId(schemaNumber: number): DatabaseId {
  return (FIRST_VIRTUAL_ID + schemaNumber * 1000) as DatabaseId;
}

const COLUMN = /^ {2}(\S+) (.+?)(!?)(?:~(.))?(\^?)$/;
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
  const [, name = '', type = '', notNull = '', collation = '', hidden] = defined(
    COLUMN.exec(line),
    `column line ${line}`,
  );
  const chosen = defined(findCollation(COLLATIONS[collation] ?? ''), `collation ${collation}`);
  const parsed = parseType(type, chosen);
  const column = plainColumn(offset, name, notNull === '' ? parsed : { ...parsed, nullable: false });
  return hidden === '^' ? { ...column, invisible: true } : column;
}

export interface LineTable {
  readonly name: string;
  /** Its columns are read when somebody first asks for them: there are some two hundred tables, most never looked at. */
  readonly info: TableInfo;
}

/** The tables of one virtual schema, in the order of the lines. */
export function parseTableLines(lines: string, schemaNumber: number): readonly LineTable[] {
  const databaseId = virtualDatabaseId(schemaNumber);
  const tables: ReadTable[] = [];
  for (const line of lines.split('\n')) {
    if (line === '') continue;
    if (line.startsWith(' ')) defined(tables.at(-1), 'a table line comes first').columnLines.push(line);
    else tables.push(new ReadTable(line, (databaseId + 1 + tables.length) as TableId, databaseId));
  }
  return tables;
}

class ReadTable implements LineTable {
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
