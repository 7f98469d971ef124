/**
 * Determines whether the values of an event's column fit a table's column unchanged, with a conversion, or not at all.
 * As in MySQL, a different length of the same type counts as a conversion.
 */

import type { ColumnInfo, FieldType } from '../../engine/index.ts';
import type { ColumnMatch } from '../../sql/index.ts';
import {
  BLOB_TYPE_NAMES,
  columnFormat,
  type FieldCode,
  isEnumOrSet,
  isText,
  MYSQL_TYPE,
  maxBytesOf,
  NUMBER_TYPE_NAMES,
} from '../format/column-format.ts';

export interface SourceColumnType extends FieldCode {
  readonly fieldType: FieldType;
}

const REALS: readonly number[] = [MYSQL_TYPE.float, MYSQL_TYPE.double];
/** The integer types from the smallest to the largest. */
const INTEGERS: readonly number[] = [...NUMBER_TYPE_NAMES.keys()].filter((type) => !REALS.includes(type));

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
  const isNumber = (code: FieldCode): boolean => code.type === MYSQL_TYPE.decimal || NUMBER_TYPE_NAMES.has(code.type);
  if (sent.type === MYSQL_TYPE.decimal && own.type === MYSQL_TYPE.decimal) {
    const [precision = 0, scale = 0] = sent.metadata;
    const [ownPrecision = 0, ownScale = 0] = own.metadata;
    return scale > ownScale || precision - scale > ownPrecision - ownScale ? 1 : -1;
  }
  if (isNumber(sent) && isNumber(own)) return 1;
  if (isText(sent) && isText(own)) return maxBytesOf(sent) > maxBytesOf(own) ? 1 : -1;
  if (sent.type === MYSQL_TYPE.bit && own.type === MYSQL_TYPE.bit)
    return bitColumnWidth(sent) > bitColumnWidth(own) ? 1 : -1;
  const isTemporal =
    sent.type === own.type && [MYSQL_TYPE.datetime, MYSQL_TYPE.timestamp, MYSQL_TYPE.time].some((t) => t === own.type);
  return isTemporal ? (sent.metadata[0] ?? 0) - (own.metadata[0] ?? 0) : undefined;
}

function bitColumnWidth({ metadata: [rest = 0, bytes = 0] }: FieldCode): number {
  return bytes * 8 + rest;
}

function sourceTypeName(sent: SourceColumnType): string {
  const { type, metadata } = sent;
  if (type === MYSQL_TYPE.decimal) return `decimal(${metadata[0]},${metadata[1]})`;
  if (type === MYSQL_TYPE.bit) return `bit(${bitColumnWidth(sent)})`;
  if (type === MYSQL_TYPE.blob) return BLOB_TYPE_NAMES[(metadata[0] ?? 4) - 1] ?? 'blob';
  if (isEnumOrSet(sent)) return metadata[0] === MYSQL_TYPE.enum ? 'enum' : 'set';
  if (type === MYSQL_TYPE.varchar) return `varchar(${maxBytesOf(sent)}(bytes))`;
  if (type === MYSQL_TYPE.string) return `char(${maxBytesOf(sent)}(bytes))`;
  return type === MYSQL_TYPE.geometry ? 'geometry' : sent.fieldType.name;
}

function replicaTypeName({ type, declaredType }: ColumnInfo): string {
  const name = declaredType ?? type.name;
  if (type.class !== 'string' || !name.endsWith('char')) return name;
  return `${name}(${type.length * type.charset.maxBytes}(bytes) ${type.charset.name})`;
}
