/** One rows event, whose values are decoded to the types of a local table when that table is known. */

import { type ColumnInfo, type FieldType, fieldTypes } from '../../engine/index.ts';
import type { ColumnMatch, ReplayedRow, ReplayedRows } from '../../sql/index.ts';
import { columnFormat, MYSQL_TYPE, maxBytesOf } from '../format/column-format.ts';
import { EVENT, ROWS_FLAG } from '../format/event-types.ts';
import { readRows } from '../format/rows-reader.ts';
import { type MappedTable, readTableMap } from '../format/table-reader.ts';
import { type TextForm, textFormOf } from './mariadb-values.ts';
import { matchTypes, type SourceColumnType } from './type-match.ts';

export const ROWS_KINDS: ReadonlyMap<number, ReplayedRows['kind']> = new Map([
  [EVENT.writeRows, 'insert'],
  [EVENT.updateRows, 'update'],
  [EVENT.partialUpdateRows, 'update'],
  [EVENT.deleteRows, 'delete'],
  [EVENT.writeRowsV1, 'insert'],
  [EVENT.updateRowsV1, 'update'],
  [EVENT.deleteRowsV1, 'delete'],
]);

/** Dropping table maps between statements is safe, because every statement maps its tables again. */
export const MAX_TABLE_MAPS = 4096;

const ROWS_FLAGS_OFFSET = 6;
/** MariaDB's JSON is an alias of LONGTEXT. */
const JSON_AS_TEXT: ColumnMatch = { kind: 'aliased', type: fieldTypes.longtext() };

interface TargetTableBinding {
  readonly columns: readonly ColumnInfo[];
  readonly matches: readonly ColumnMatch[];
  /** The source's table with the types to which its values are decoded. */
  readonly table: MappedTable;
  /** The columns whose bytes are then converted to text, by their position. */
  readonly textForms: ReadonlyMap<number, TextForm>;
}

/** A TABLE_MAP event. It remembers how it fits the local table, because a source repeats it for every statement. */
export class SourceTable {
  readonly body: Buffer;
  readonly mapped: MappedTable;
  readonly isMariaDb: boolean;
  #targetBinding: TargetTableBinding | undefined;

  constructor(body: Buffer, isMariaDb = false) {
    this.body = Buffer.from(body);
    this.mapped = readTableMap(this.body);
    this.isMariaDb = isMariaDb;
  }

  bindToTargetColumns(columns: readonly ColumnInfo[]): TargetTableBinding {
    if (this.#targetBinding?.columns === columns) return this.#targetBinding;
    const { mapped } = this;
    const textForms = new Map<number, TextForm>();
    const matches = columns.slice(0, mapped.columns.length).map((column, i): ColumnMatch => {
      const sent = this.#sentType(i);
      if (!this.isMariaDb) return matchTypes(sent, column);
      if (sent.type === MYSQL_TYPE.blob && column.type.name === 'json') return JSON_AS_TEXT;
      if (sent.type === MYSQL_TYPE.varchar && column.type.vector !== undefined)
        return { kind: 'aliased', type: fieldTypes.varbinary(maxBytesOf(sent)) };
      const form = textFormOf(sent, column.type);
      if (form === undefined) return matchTypes(sent, column);
      textForms.set(i, form);
      return { kind: 'same' };
    });
    const typed = mapped.columns.map((column, i) => {
      const form = textForms.get(i);
      const type = form ? fieldTypes.binary(form.bytes) : (decodedType(matches[i], columns[i]) ?? column.type);
      return { ...column, type, format: columnFormat(type, column.declaredType) };
    });
    this.#targetBinding = { columns, matches, textForms, table: { ...mapped, columns: typed } };
    return this.#targetBinding;
  }

  #sentType(i: number): SourceColumnType {
    const { columns, metadata } = this.mapped;
    const { format, type } = columns[i] as (typeof columns)[number];
    return { type: format.type, metadata: metadata[i] ?? [], fieldType: type };
  }
}

/** As in MySQL, signedness, character set and members are taken from the local table. */
function decodedType(match: ColumnMatch | undefined, column: ColumnInfo | undefined): FieldType | undefined {
  if (match?.kind === 'aliased') return match.type;
  return match?.kind === 'same' ? column?.type : undefined;
}

type RowsContext = Partial<Pick<ReplayedRows, 'startsStatement' | 'database' | 'timeZone'>>;

export class EventRows implements ReplayedRows {
  readonly kind: ReplayedRows['kind'];
  readonly database: string;
  readonly startsStatement: boolean;
  readonly timeZone: string | undefined;
  readonly type: number;
  readonly body: Buffer;
  readonly source: SourceTable;

  constructor(
    { type, body }: { readonly type: number; readonly body: Buffer },
    source: SourceTable,
    { startsStatement = false, database = source.mapped.database, timeZone }: RowsContext = {},
  ) {
    this.kind = ROWS_KINDS.get(type) as ReplayedRows['kind'];
    this.type = type;
    this.body = body;
    this.source = source;
    this.startsStatement = startsStatement;
    this.database = database;
    this.timeZone = timeZone;
  }

  get table(): string {
    return this.source.mapped.name;
  }

  get omitsGeneratedColumns(): boolean {
    return this.source.isMariaDb;
  }

  get checksForeignKeys(): boolean {
    return (this.body.readUInt16LE(ROWS_FLAGS_OFFSET) & ROWS_FLAG.noForeignKeyChecks) === 0;
  }

  get endsStatement(): boolean {
    return (this.body.readUInt16LE(ROWS_FLAGS_OFFSET) & ROWS_FLAG.statementEnd) !== 0;
  }

  inDatabase(database: string): EventRows {
    const { source, startsStatement, timeZone } = this;
    return new EventRows(this, source, { startsStatement, timeZone, database });
  }

  matchColumns(columns: readonly ColumnInfo[]): readonly ColumnMatch[] {
    return this.source.bindToTargetColumns(columns).matches;
  }

  rows(columns: readonly ColumnInfo[]): readonly ReplayedRow[] {
    const { table, textForms } = this.source.bindToTargetColumns(columns);
    const { rows } = readRows(this.type, this.body, table);
    if (textForms.size === 0) return rows;
    const asText = (image: ReplayedRow['before']): ReplayedRow['before'] =>
      image?.map((value, i) => (value instanceof Uint8Array ? (textForms.get(i)?.format(value) ?? value) : value)) ??
      null;
    return rows.map(({ before, after }) => ({ before: asText(before), after: asText(after) }));
  }
}
