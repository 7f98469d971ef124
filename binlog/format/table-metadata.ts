/**
 * Encodes the optional metadata of a TABLE_MAP event as type-length-value fields in MySQL's order: signedness,
 * character sets, column names, ENUM and SET members, and the primary key. Shoal adds no fields of its own, because
 * some consumers stop at an unknown type.
 */

import { isEnumOrSet, isNumeric, isText, MYSQL_TYPE } from './column-format.ts';
import { EventBuffer } from './event-buffer.ts';
import type { EventColumn, TableFormat } from './table-format.ts';

/** binlog_row_metadata. */
export type RowMetadata = 'minimal' | 'full';

/** Codes of the fields. */
export const METADATA_FIELD_TYPE = {
  signedness: 1,
  defaultCharset: 2,
  columnCharset: 3,
  columnName: 4,
  setValues: 5,
  enumValues: 6,
  geometryType: 7,
  simplePrimaryKey: 8,
  primaryKeyWithPrefix: 9,
  enumAndSetDefaultCharset: 10,
  enumAndSetColumnCharset: 11,
  visibility: 12,
} as const;

/** The geometry types in the order of their codes. */
export const GEOMETRY_TYPES = [
  'geometry',
  'point',
  'linestring',
  'polygon',
  'multipoint',
  'multilinestring',
  'multipolygon',
  'geometrycollection',
];

export function writeTableMetadata(out: EventBuffer, table: TableFormat, metadata: RowMetadata): void {
  const { columns, primaryKey } = table;
  const texts = columns.filter(({ format }) => isText(format));
  const numbers = columns.filter(({ format }) => isNumeric(format));
  const shapes = columns.filter(({ format }) => format.type === MYSQL_TYPE.geometry);
  const unsigned = numbers.map(({ type }) => type.unsigned || type.name === 'year');
  const geometryTypes = shapes.map(({ declaredType = 'geometry' }) =>
    Math.max(0, GEOMETRY_TYPES.indexOf(declaredType)),
  );
  writeBitmapField(out, METADATA_FIELD_TYPE.signedness, unsigned);
  writeCharsetField(out, texts, METADATA_FIELD_TYPE.defaultCharset, METADATA_FIELD_TYPE.columnCharset);
  writeIntegersField(out, METADATA_FIELD_TYPE.geometryType, geometryTypes);
  if (metadata === 'minimal') return;
  writeMetadataField(out, METADATA_FIELD_TYPE.columnName, (value) => {
    for (const { name } of columns) writeLengthPrefixed(value, Buffer.from(name));
  });
  const lists = columns.filter(({ format }) => isEnumOrSet(format));
  const { enumAndSetDefaultCharset, enumAndSetColumnCharset } = METADATA_FIELD_TYPE;
  writeCharsetField(out, lists, enumAndSetDefaultCharset, enumAndSetColumnCharset);
  writeEnumSetValues(out, 'set', columns);
  writeEnumSetValues(out, 'enum', columns);
  const hasPrefix = primaryKey.some(({ prefix }) => prefix > 0);
  const keyParts = primaryKey.flatMap(({ column, prefix }) => (hasPrefix ? [column, prefix] : [column]));
  writeIntegersField(out, METADATA_FIELD_TYPE[hasPrefix ? 'primaryKeyWithPrefix' : 'simplePrimaryKey'], keyParts);
  const visible = columns.map(({ isVisible }) => isVisible);
  writeBitmapField(out, METADATA_FIELD_TYPE.visibility, visible);
}

function writeMetadataField(out: EventBuffer, code: number, write: (value: EventBuffer) => void): void {
  const value = new EventBuffer(64);
  write(value);
  out.u8(code).packedInteger(value.length).bytes(value.view);
}

/** Writes a field of length-encoded integers, unless there are none. */
function writeIntegersField(out: EventBuffer, code: number, integers: readonly number[]): void {
  if (integers.length === 0) return;
  writeMetadataField(out, code, (value) => {
    for (const integer of integers) value.packedInteger(integer);
  });
}

/** Writes a field with one bit per column, starting with the highest bit of the first byte. */
function writeBitmapField(out: EventBuffer, code: number, flags: readonly boolean[]): void {
  if (flags.length === 0) return;
  const bytes = Buffer.alloc((flags.length + 7) >> 3);
  flags.forEach((flag, i) => {
    if (flag) bytes[i >> 3]! |= 0x80 >> (i & 7);
  });
  writeMetadataField(out, code, (value) => value.bytes(bytes));
}

/** Writes either the most common collation with its exceptions, or one collation per column, choosing as MySQL does. */
function writeCharsetField(
  out: EventBuffer,
  columns: readonly EventColumn[],
  defaultCode: number,
  columnCode: number,
): void {
  if (columns.length === 0) return;
  const ids = columns.map(({ collationId }) => collationId);
  const counts = new Map<number, number>();
  for (const id of ids.toSorted((left, right) => left - right)) counts.set(id, (counts.get(id) ?? 0) + 1);
  let [common, count] = [0, 0];
  for (const [id, uses] of counts) if (uses > count) [common, count] = [id, uses];
  const withDefault = [common, ...ids.flatMap((id, i) => (id === common ? [] : [i, id]))];
  if (ids.length < withDefault.length) writeIntegersField(out, columnCode, ids);
  else writeIntegersField(out, defaultCode, withDefault);
}

function writeEnumSetValues(out: EventBuffer, typeName: 'set' | 'enum', all: readonly EventColumn[]): void {
  const columns = all.filter(({ type }) => type.name === typeName);
  if (columns.length === 0) return;
  writeMetadataField(
    out,
    typeName === 'set' ? METADATA_FIELD_TYPE.setValues : METADATA_FIELD_TYPE.enumValues,
    (value) => {
      for (const { type } of columns) {
        value.packedInteger(type.elements.length);
        for (const element of type.elements) writeLengthPrefixed(value, type.charset.encode(element));
      }
    },
  );
}

function writeLengthPrefixed(out: EventBuffer, bytes: Uint8Array): void {
  out.packedInteger(bytes.length).bytes(bytes);
}
