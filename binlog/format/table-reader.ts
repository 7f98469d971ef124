/**
 * Decodes TABLE_MAP events. With binlog_row_metadata=FULL, the columns have names, signedness, character sets and
 * members. Otherwise, they are derived from the type bytes and whatever metadata is present.
 */

import { ByteReader } from '../../base/index.ts';
import {
  allCollations,
  binaryCollation,
  type Collation,
  defaultCollation,
  type FieldType,
  fieldTypes,
} from '../../engine/index.ts';
import {
  columnFormat,
  type FieldCode,
  isEnum,
  isEnumOrSet,
  isNumeric,
  isSet,
  isText,
  MYSQL_TYPE,
  maxBytesOf,
  NUMBER_TYPE_NAMES,
} from './column-format.ts';
import { DamagedLog } from './event-reader.ts';
import type { EventColumn, PrimaryKeyPart, TableFormat } from './table-format.ts';
import { GEOMETRY_TYPES, METADATA_FIELD_TYPE } from './table-metadata.ts';

export interface MappedTable extends TableFormat {
  /** The table id that rows events refer to. */
  readonly number: number;
  readonly metadata: readonly (readonly number[])[];
  readonly hasNames: boolean;
}

/** The type of MySQL 9's VECTOR, whose metadata and values are those of a LONGBLOB. */
const MYSQL_TYPE_VECTOR = 242;

const METADATA_BYTES: Readonly<Record<number, number>> = {
  [MYSQL_TYPE.float]: 1,
  [MYSQL_TYPE.double]: 1,
  [MYSQL_TYPE.blob]: 1,
  [MYSQL_TYPE.json]: 1,
  [MYSQL_TYPE.geometry]: 1,
  [MYSQL_TYPE.timestamp]: 1,
  [MYSQL_TYPE.datetime]: 1,
  [MYSQL_TYPE.time]: 1,
  [MYSQL_TYPE.varchar]: 2,
  [MYSQL_TYPE.bit]: 2,
  [MYSQL_TYPE.decimal]: 2,
  [MYSQL_TYPE.string]: 2,
};
const collations = new Map(allCollations().map((collation) => [collation.id, collation]));

interface RawColumn extends FieldCode {
  readonly nullable: boolean;
  unsigned: boolean;
  collation: Collation | undefined;
  elements: readonly Uint8Array[];
  shape: number;
  name: string | undefined;
  isVisible: boolean;
}

export function readTableMap(body: Uint8Array): MappedTable {
  const reader = new ByteReader(body);
  const number = reader.u32le() + reader.u16le() * 2 ** 32;
  const isNearForeignKey = (reader.u16le() & 2) !== 0;
  const [database, name] = [readName(reader), readName(reader)];
  const count = readPackedInteger(reader);
  const types = [...reader.bytes(count)].map((type) => (type === MYSQL_TYPE_VECTOR ? MYSQL_TYPE.blob : type));
  const metadata = new ByteReader(reader.bytes(readPackedInteger(reader)));
  const nullable = reader.bytes((count + 7) >> 3);
  const columns = types.map(
    (type, i): RawColumn => ({
      type,
      metadata: [...metadata.bytes(METADATA_BYTES[type] ?? 0)],
      nullable: ((nullable[i >> 3] ?? 0) & (1 << (i & 7))) !== 0,
      unsigned: false,
      collation: undefined,
      elements: [],
      shape: 0,
      name: undefined,
      isVisible: true,
    }),
  );
  const primaryKey = readOptionalMetadata(reader, columns);
  return {
    number,
    database,
    name,
    metadata: columns.map((column) => column.metadata),
    hasNames: columns.every((column) => column.name !== undefined),
    columns: columns.map(eventColumn),
    primaryKey,
    isNearForeignKey,
  };
}

export function readPackedInteger(reader: ByteReader): number {
  const first = reader.u8();
  if (first < 251) return first;
  if (first === 0xfc) return reader.u16le();
  if (first === 0xfd) return reader.u16le() + reader.u8() * 0x1_0000;
  return Number(reader.u64le());
}

function readName(reader: ByteReader): string {
  const name = reader.utf8(reader.u8());
  reader.u8();
  return name;
}

/** Reads the optional metadata into `columns` and returns the primary key. Unknown fields are skipped. */
function readOptionalMetadata(reader: ByteReader, columns: readonly RawColumn[]): readonly PrimaryKeyPart[] {
  const primaryKey: PrimaryKeyPart[] = [];
  const numbers = columns.filter(isNumeric);
  const texts = columns.filter(isText);
  const lists = columns.filter(isEnumOrSet);
  while (!reader.atEnd) {
    const code = reader.u8();
    const value = new ByteReader(reader.bytes(readPackedInteger(reader)));
    if (code === METADATA_FIELD_TYPE.signedness) readBits(value, numbers, 'unsigned');
    if (code === METADATA_FIELD_TYPE.defaultCharset || code === METADATA_FIELD_TYPE.enumAndSetDefaultCharset)
      readDefaultCharset(value, code === METADATA_FIELD_TYPE.defaultCharset ? texts : lists);
    if (code === METADATA_FIELD_TYPE.columnCharset || code === METADATA_FIELD_TYPE.enumAndSetColumnCharset) {
      for (const column of code === METADATA_FIELD_TYPE.columnCharset ? texts : lists)
        column.collation = collations.get(readPackedInteger(value));
    }
    if (code === METADATA_FIELD_TYPE.columnName)
      for (const column of columns) column.name = value.utf8(readPackedInteger(value));
    if (code === METADATA_FIELD_TYPE.setValues)
      for (const column of columns.filter(isSet)) column.elements = readMembers(value);
    if (code === METADATA_FIELD_TYPE.enumValues)
      for (const column of columns.filter(isEnum)) column.elements = readMembers(value);
    if (code === METADATA_FIELD_TYPE.geometryType) {
      for (const column of columns.filter(({ type }) => type === MYSQL_TYPE.geometry))
        column.shape = readPackedInteger(value);
    }
    const hasPrefixes = code === METADATA_FIELD_TYPE.primaryKeyWithPrefix;
    while ((hasPrefixes || code === METADATA_FIELD_TYPE.simplePrimaryKey) && !value.atEnd) {
      primaryKey.push({ column: readPackedInteger(value), prefix: hasPrefixes ? readPackedInteger(value) : 0 });
    }
    if (code === METADATA_FIELD_TYPE.visibility) readBits(value, columns, 'isVisible');
  }
  return primaryKey;
}

function readBits(value: ByteReader, columns: readonly RawColumn[], field: 'unsigned' | 'isVisible'): void {
  let byte = 0;
  columns.forEach((column, i) => {
    if (i % 8 === 0) byte = value.u8();
    column[field] = (byte & (0x80 >> (i % 8))) !== 0;
  });
}

function readDefaultCharset(value: ByteReader, columns: readonly RawColumn[]): void {
  const common = collations.get(readPackedInteger(value));
  for (const column of columns) column.collation = common;
  while (!value.atEnd) {
    const column = columns[readPackedInteger(value)];
    const collation = collations.get(readPackedInteger(value));
    if (column !== undefined) column.collation = collation;
  }
}

function readMembers(value: ByteReader): readonly Uint8Array[] {
  return Array.from({ length: readPackedInteger(value) }, () => value.bytes(readPackedInteger(value)));
}

function eventColumn(column: RawColumn, i: number): EventColumn {
  const declaredType = column.type === MYSQL_TYPE.geometry ? GEOMETRY_TYPES[column.shape] : undefined;
  const type = { ...fieldType(column), nullable: column.nullable };
  return {
    name: column.name ?? `@${i + 1}`,
    type,
    declaredType,
    isVisible: column.isVisible,
    collationId: type.collation.id,
    format: columnFormat(type, declaredType),
  };
}

function fieldType(column: RawColumn): FieldType {
  const { type, unsigned, metadata } = column;
  const [first = 0, second = 0] = metadata;
  const numberType = NUMBER_TYPE_NAMES.get(type);
  if (numberType !== undefined) return fieldTypes[numberType]({ unsigned });
  switch (type) {
    case MYSQL_TYPE.decimal:
      return fieldTypes.decimal(first, second, { unsigned });
    case MYSQL_TYPE.bit:
      return fieldTypes.bit(second * 8 + first);
    case MYSQL_TYPE.year:
      return fieldTypes.year();
    case MYSQL_TYPE.date:
      return fieldTypes.date();
    case MYSQL_TYPE.datetime:
      return fieldTypes.datetime(first);
    case MYSQL_TYPE.timestamp:
      return fieldTypes.timestamp(first);
    case MYSQL_TYPE.time:
      return fieldTypes.time(first);
    case MYSQL_TYPE.json:
      return fieldTypes.json();
    case MYSQL_TYPE.geometry:
      return fieldTypes.longblob();
    default:
      return textType(column);
  }
}

function textType(column: RawColumn): FieldType {
  const { type, metadata } = column;
  const collation = column.collation ?? (isEnumOrSet(column) ? defaultCollation : binaryCollation);
  const [first = 0] = metadata;
  const { charset } = fieldTypes.char(1, collation);
  if (isEnumOrSet(column)) {
    const elements = column.elements.map((element) => charset.decode(element) ?? '');
    return isEnum(column) ? fieldTypes.enum(elements, collation) : fieldTypes.set(elements, collation);
  }
  if (type === MYSQL_TYPE.varchar) return fieldTypes.varchar(maxBytesOf(column) / charset.maxBytes, collation);
  if (type === MYSQL_TYPE.string) return fieldTypes.char(maxBytesOf(column) / charset.maxBytes, collation);
  if (type !== MYSQL_TYPE.blob) throw new DamagedLog(`unknown column type ${type}`);
  const make = [fieldTypes.tinytext, fieldTypes.text, fieldTypes.mediumtext, fieldTypes.longtext][first - 1];
  if (make === undefined) throw new DamagedLog(`invalid BLOB length size ${first}`);
  return make(collation);
}
