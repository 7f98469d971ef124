/**
 * Determines whether the values of an event's column fit a table's column unchanged, with a conversion, or not at all.
 * As in MySQL, a different length of the same type counts as a conversion.
 */

import type { ColumnInfo, FieldType } from '../../engine/index.ts';
import type { ColumnMatch } from '../../sql/index.ts';
import { columnFormat, type FieldCode, isEnumOrSet, MYSQL_TYPE } from '../format/column-format.ts';

export interface SourceColumnType extends FieldCode {
  readonly fieldType: FieldType;
}

/** The integer types from the smallest to the largest. */
const INTEGERS: readonly number[] = [
  MYSQL_TYPE.tiny,
  MYSQL_TYPE.short,
  MYSQL_TYPE.int24,
  MYSQL_TYPE.long,
  MYSQL_TYPE.longLong,
];
const REALS: readonly number[] = [MYSQL_TYPE.float, MYSQL_TYPE.double];
const STRING_TYPES: readonly number[] = [MYSQL_TYPE.string, MYSQL_TYPE.varchar, MYSQL_TYPE.blob];

export function matchTypes(sent: SourceColumnType, column: ColumnInfo): ColumnMatch {
  const own = columnFormat(column.type, column.declaredType);
  if (isSameType(sent, own)) return { kind: 'same' };
  const [from, to] = [sourceTypeName(sent), replicaTypeName(column)];
  const order = compareTypeWidths(sent, own);
  if (order === undefined) return { kind: 'impossible', from, to };
  return { kind: 'converted', type: sent.fieldType, isLossy: order > 0, from, to };
}

function isSameType(sent: FieldCode, own: FieldCode): boolean {
  if (sent.type !== own.type) return false;
  if (sent.type === MYSQL_TYPE.blob || sent.type === MYSQL_TYPE.geometry) return sent.metadata[0] === own.metadata[0];
  return sent.metadata.length === own.metadata.length && sent.metadata.every((byte, i) => byte === own.metadata[i]);
}

/** Returns a positive number if the conversion may lose data, and undefined if it is impossible. */
function compareTypeWidths(sent: FieldCode, own: FieldCode): number | undefined {
  const rank = ({ type }: FieldCode, among: readonly number[]): number => among.indexOf(type);
  if (isEnumOrSet(sent) || isEnumOrSet(own)) return undefined;
  for (const family of [INTEGERS, REALS]) {
    if (rank(sent, family) >= 0 && rank(own, family) >= 0) return rank(sent, family) - rank(own, family);
  }
  const isNumber = (code: FieldCode): boolean =>
    code.type === MYSQL_TYPE.decimal || rank(code, REALS) >= 0 || rank(code, INTEGERS) >= 0;
  if (sent.type === MYSQL_TYPE.decimal && own.type === MYSQL_TYPE.decimal) {
    const [precision = 0, scale = 0] = sent.metadata;
    const [ownPrecision = 0, ownScale = 0] = own.metadata;
    return scale > ownScale || precision - scale > ownPrecision - ownScale ? 1 : -1;
  }
  if (isNumber(sent) && isNumber(own)) return 1;
  if (STRING_TYPES.includes(sent.type) && STRING_TYPES.includes(own.type))
    return maxBytes(sent) > maxBytes(own) ? 1 : -1;
  if (sent.type === MYSQL_TYPE.bit && own.type === MYSQL_TYPE.bit)
    return bitColumnWidth(sent) > bitColumnWidth(own) ? 1 : -1;
  const isTemporal =
    sent.type === own.type && [MYSQL_TYPE.datetime, MYSQL_TYPE.timestamp, MYSQL_TYPE.time].some((t) => t === own.type);
  return isTemporal ? (sent.metadata[0] ?? 0) - (own.metadata[0] ?? 0) : undefined;
}

function bitColumnWidth({ metadata: [rest = 0, bytes = 0] }: FieldCode): number {
  return bytes * 8 + rest;
}

function maxBytes({ type, metadata: [first = 0, second = 0] }: FieldCode): number {
  if (type === MYSQL_TYPE.blob) return 256 ** first - 1;
  return type === MYSQL_TYPE.varchar ? first + second * 256 : second + (((first ^ MYSQL_TYPE.string) & 0x30) << 4);
}

const TYPE_NAMES: Readonly<Record<number, string>> = {
  [MYSQL_TYPE.tiny]: 'tinyint',
  [MYSQL_TYPE.short]: 'smallint',
  [MYSQL_TYPE.int24]: 'mediumint',
  [MYSQL_TYPE.long]: 'int',
  [MYSQL_TYPE.longLong]: 'bigint',
  [MYSQL_TYPE.float]: 'float',
  [MYSQL_TYPE.double]: 'double',
  [MYSQL_TYPE.date]: 'date',
  [MYSQL_TYPE.year]: 'year',
  [MYSQL_TYPE.timestamp]: 'timestamp',
  [MYSQL_TYPE.datetime]: 'datetime',
  [MYSQL_TYPE.time]: 'time',
  [MYSQL_TYPE.json]: 'json',
  [MYSQL_TYPE.geometry]: 'geometry',
};
const BLOBS = ['tinyblob', 'blob', 'mediumblob', 'longblob'];

function sourceTypeName(sent: FieldCode): string {
  const { type, metadata } = sent;
  if (type === MYSQL_TYPE.decimal) return `decimal(${metadata[0]},${metadata[1]})`;
  if (type === MYSQL_TYPE.bit) return `bit(${bitColumnWidth(sent)})`;
  if (type === MYSQL_TYPE.blob) return BLOBS[(metadata[0] ?? 4) - 1] ?? 'blob';
  if (isEnumOrSet(sent)) return metadata[0] === MYSQL_TYPE.enum ? 'enum' : 'set';
  if (type === MYSQL_TYPE.varchar) return `varchar(${maxBytes(sent)}(bytes))`;
  return type === MYSQL_TYPE.string ? `char(${maxBytes(sent)}(bytes))` : (TYPE_NAMES[type] ?? `type ${type}`);
}

function replicaTypeName({ type, declaredType }: ColumnInfo): string {
  const name = declaredType ?? type.name;
  if (type.class !== 'string' || !name.endsWith('char')) return name;
  return `${name}(${type.length * type.charset.maxBytes}(bytes) ${type.charset.name})`;
}
