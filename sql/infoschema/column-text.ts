/** Formats column attributes for information_schema: lengths, precision, default, key and extra. */

import {
  type ColumnInfo,
  codeUnitBytes,
  type Datum,
  type FieldType,
  type INTEGER_BYTES,
  type TableInfo,
  timeText,
  valueFormatterOf,
} from '../../engine/index.ts';
import { escapeQuotes } from '../../parser/index.ts';
import { BLOB_BYTES } from '../protocol/mysql/messages/column-definition.ts';
import { dateTimeText, decimalText, realText } from '../protocol/mysql/messages/value-text.ts';
import { implicitPrimaryKey } from '../schema/table/promoted-key.ts';

function fractionalSecondsSuffix(type: FieldType): string {
  return type.scale > 0 ? `(${type.scale})` : '';
}

/** CHARACTER_MAXIMUM_LENGTH and CHARACTER_OCTET_LENGTH. */
export function characterLengths(type: FieldType): readonly [number | null, number | null] {
  if (type.geometry !== undefined || type.vector !== undefined || type.class === 'json') return [null, null];
  const bytes = BLOB_BYTES[type.name];
  if (bytes !== undefined)
    return [type.class === 'string' ? Math.floor(bytes / codeUnitBytes(type.charset)) : bytes, bytes];
  const lengths = type.elements.map((element) => [...element].length);
  if (type.class === 'enum') {
    const longest = Math.max(0, ...lengths);
    return [longest, longest * type.charset.maxBytes];
  }
  if (type.class === 'set') {
    const all = lengths.reduce((sum, length) => sum + length, Math.max(0, lengths.length - 1));
    return [all, all * type.charset.maxBytes];
  }
  if (type.class === 'string') return [type.length, type.length * type.charset.maxBytes];
  return type.class === 'bytes' ? [type.length, type.length] : [null, null];
}

const INTEGER_PRECISION: Readonly<Record<keyof typeof INTEGER_BYTES, readonly [number, number]>> = {
  tinyint: [3, 3],
  smallint: [5, 5],
  mediumint: [7, 7],
  int: [10, 10],
  bigint: [19, 20],
};

/** NUMERIC_PRECISION and NUMERIC_SCALE. */
export function numericPrecision(type: FieldType): readonly [number | null, number | null] {
  switch (type.name) {
    case 'tinyint':
    case 'smallint':
    case 'mediumint':
    case 'int':
    case 'bigint':
      return [INTEGER_PRECISION[type.name][type.unsigned ? 1 : 0], 0];
    case 'decimal':
      return [type.length, type.scale];
    case 'float':
    case 'double': {
      const isFixed = type.scale >= 0 && type.scale < 31;
      return isFixed ? [type.length, type.scale] : [type.name === 'float' ? 12 : 22, null];
    }
    case 'bit':
      return [type.length, null];
    default:
      return [null, null];
  }
}

/** The text of a value in DEFAULT clauses and in COLUMN_DEFAULT. */
function valueText(value: Datum, type: FieldType): string | null {
  if (value === null) return null;
  switch (type.class) {
    case 'datetime':
      return dateTimeText(value, type);
    case 'time':
      return timeText(value as number, Math.max(type.scale, 0));
    case 'decimal':
      return decimalText(value, type);
    case 'real':
      return realText(value as number, type);
    case 'enum':
    case 'set':
      return valueFormatterOf(type)(value);
    default:
      if (type.name === 'bit') return `b'${BigInt.asUintN(64, BigInt(value as number | bigint)).toString(2)}'`;
      return type.zerofill && type.name !== 'year' ? String(value).padStart(type.length, '0') : String(value);
  }
}

/** COLUMN_DEFAULT. */
export function defaultText(column: ColumnInfo): string | null {
  const { default: given, type } = column;
  if (given.kind === 'value') return type.class === 'bytes' ? hexText(given.value) : valueText(given.value, type);
  if (given.kind === 'none') return null;
  return escapeQuotes(given.text.startsWith('(') ? given.text.slice(1, -1) : given.text);
}

/** Formats bytes as hexadecimal up to the first zero byte, because BINARY columns are padded with zeros. */
function hexText(value: Datum): string | null {
  if (value === null) return null;
  const bytes = Buffer.from(value as Uint8Array);
  const end = bytes.indexOf(0);
  return bytes.length === 0 ? '' : `0x${bytes.toString('hex', 0, end < 0 ? bytes.length : end).toUpperCase()}`;
}

/** EXTRA. */
export function extraText(column: ColumnInfo): string {
  const parts: string[] = [];
  if (column.autoIncrement) parts.push('auto_increment');
  if (column.default.kind === 'expression') parts.push('DEFAULT_GENERATED');
  if (column.onUpdateNow) parts.push(`on update CURRENT_TIMESTAMP${fractionalSecondsSuffix(column.type)}`);
  if (column.generated !== undefined) parts.push(column.generated.stored ? 'STORED GENERATED' : 'VIRTUAL GENERATED');
  if (column.invisible) parts.push('INVISIBLE');
  return parts.join(' ');
}

/** COLUMN_KEY: PRI, UNI, MUL or nothing, by MySQL's rules. */
export function columnKey(table: TableInfo, column: ColumnInfo): string {
  const indexes = table.indexes.filter(({ state }) => state === 'public');
  const at = (columns: readonly { readonly columnOffset: number }[]): number =>
    columns.findIndex(({ columnOffset }) => columnOffset === column.offset);
  if (indexes.some(({ primary, columns }) => primary && at(columns) >= 0)) return 'PRI';
  const leading = indexes.filter(({ columns }) => at(columns) === 0);
  if (!column.type.nullable && at(implicitPrimaryKey(table)?.columns ?? []) >= 0) return 'PRI';
  if (leading.some(({ unique, columns }) => unique && columns.length === 1)) return 'UNI';
  return leading.length > 0 ? 'MUL' : '';
}

export function supportsFractionalSeconds({ name }: FieldType): boolean {
  return name === 'datetime' || name === 'timestamp' || name === 'time';
}

export function isText(type: FieldType): boolean {
  return type.class === 'string' || type.class === 'enum' || type.class === 'set';
}
