/**
 * Determines whether the values of an event's column fit a table's column unchanged, with a conversion, or not at all.
 * As in MySQL, a different length of the same type counts as a conversion.
 */

import type { ColumnInfo, FieldType } from '../../engine/index.ts';
import type { ColumnMatch } from '../../sql/index.ts';
import { columnFormat, FIELD, type FieldCode, hasMembers } from '../format/column-format.ts';

export interface SentColumn extends FieldCode {
  readonly fieldType: FieldType;
}

/** The integer types from the smallest to the largest. */
const INTEGERS: readonly number[] = [FIELD.tiny, FIELD.short, FIELD.int24, FIELD.long, FIELD.longLong];
const REALS: readonly number[] = [FIELD.float, FIELD.double];
const TEXTS: readonly number[] = [FIELD.string, FIELD.varchar, FIELD.blob];

export function matchTypes(sent: SentColumn, column: ColumnInfo): ColumnMatch {
  const own = columnFormat(column.type, column.declaredType);
  if (isSame(sent, own)) return { kind: 'same' };
  const [from, to] = [sentName(sent), ownName(column)];
  const order = compare(sent, own);
  if (order === undefined) return { kind: 'impossible', from, to };
  return { kind: 'converted', type: sent.fieldType, isLossy: order > 0, from, to };
}

function isSame(sent: FieldCode, own: FieldCode): boolean {
  if (sent.type !== own.type) return false;
  if (sent.type === FIELD.blob || sent.type === FIELD.geometry) return sent.metadata[0] === own.metadata[0];
  return sent.metadata.length === own.metadata.length && sent.metadata.every((byte, i) => byte === own.metadata[i]);
}

/** Returns a positive number if the conversion may lose data, and undefined if it is impossible. */
function compare(sent: FieldCode, own: FieldCode): number | undefined {
  const rank = ({ type }: FieldCode, among: readonly number[]): number => among.indexOf(type);
  if (hasMembers(sent) || hasMembers(own)) return undefined;
  for (const family of [INTEGERS, REALS]) {
    if (rank(sent, family) >= 0 && rank(own, family) >= 0) return rank(sent, family) - rank(own, family);
  }
  const isNumber = (code: FieldCode): boolean =>
    code.type === FIELD.decimal || rank(code, REALS) >= 0 || rank(code, INTEGERS) >= 0;
  if (sent.type === FIELD.decimal && own.type === FIELD.decimal) {
    const [precision = 0, scale = 0] = sent.metadata;
    const [ownPrecision = 0, ownScale = 0] = own.metadata;
    return scale > ownScale || precision - scale > ownPrecision - ownScale ? 1 : -1;
  }
  if (isNumber(sent) && isNumber(own)) return 1;
  if (TEXTS.includes(sent.type) && TEXTS.includes(own.type)) return maxBytes(sent) > maxBytes(own) ? 1 : -1;
  if (sent.type === FIELD.bit && own.type === FIELD.bit) return bits(sent) > bits(own) ? 1 : -1;
  const isTemporal =
    sent.type === own.type && [FIELD.datetime, FIELD.timestamp, FIELD.time].some((t) => t === own.type);
  return isTemporal ? (sent.metadata[0] ?? 0) - (own.metadata[0] ?? 0) : undefined;
}

function bits({ metadata: [rest = 0, bytes = 0] }: FieldCode): number {
  return bytes * 8 + rest;
}

function maxBytes({ type, metadata: [first = 0, second = 0] }: FieldCode): number {
  if (type === FIELD.blob) return 256 ** first - 1;
  return type === FIELD.varchar ? first + second * 256 : second + (((first ^ FIELD.string) & 0x30) << 4);
}

const NAMES: Readonly<Record<number, string>> = {
  [FIELD.tiny]: 'tinyint',
  [FIELD.short]: 'smallint',
  [FIELD.int24]: 'mediumint',
  [FIELD.long]: 'int',
  [FIELD.longLong]: 'bigint',
  [FIELD.float]: 'float',
  [FIELD.double]: 'double',
  [FIELD.date]: 'date',
  [FIELD.year]: 'year',
  [FIELD.timestamp]: 'timestamp',
  [FIELD.datetime]: 'datetime',
  [FIELD.time]: 'time',
  [FIELD.json]: 'json',
  [FIELD.geometry]: 'geometry',
};
const BLOBS = ['tinyblob', 'blob', 'mediumblob', 'longblob'];

function sentName(sent: FieldCode): string {
  const { type, metadata } = sent;
  if (type === FIELD.decimal) return `decimal(${metadata[0]},${metadata[1]})`;
  if (type === FIELD.bit) return `bit(${bits(sent)})`;
  if (type === FIELD.blob) return BLOBS[(metadata[0] ?? 4) - 1] ?? 'blob';
  if (hasMembers(sent)) return metadata[0] === FIELD.enum ? 'enum' : 'set';
  if (type === FIELD.varchar) return `varchar(${maxBytes(sent)}(bytes))`;
  return type === FIELD.string ? `char(${maxBytes(sent)}(bytes))` : (NAMES[type] ?? `type ${type}`);
}

function ownName({ type, declaredType }: ColumnInfo): string {
  const name = declaredType ?? type.name;
  if (type.class !== 'string' || !name.endsWith('char')) return name;
  return `${name}(${type.length * type.charset.maxBytes}(bytes) ${type.charset.name})`;
}
