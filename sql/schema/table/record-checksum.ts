/**
 * CHECKSUM TABLE as MySQL computes it: the sum of the CRC-32 of every row in MySQL's in-memory record format. Tables
 * with equal rows therefore have equal checksums in Shoal and MySQL, regardless of row order.
 */

import { crc32 } from 'node:zlib';
import {
  type ColumnInfo,
  DateTime,
  type Datum,
  Decimal,
  type FieldType,
  type Json,
  type TableInfo,
} from '../../../engine/index.ts';
import { inlineStorageBytes, mysqlStorageEncoder } from '../partition/mysql-format.ts';

type ValueEncoder = (value: NonNullable<Datum>) => Uint8Array;

const NO_BYTES = new Uint8Array(0);
/** The variable-length types. In a row without them, MySQL reserves the first NULL bit as a "row exists" flag. */
const VARIABLE_LENGTH_TYPES = new Set(['varchar', 'varbinary', 'json']);

export class RecordChecksum {
  readonly #columns: readonly {
    readonly column: ColumnInfo;
    readonly image: ValueEncoder;
    readonly absent: Uint8Array;
  }[];
  readonly #isFixedLength: boolean;
  readonly #nullBytes: number;
  #sum = 0;

  constructor(table: TableInfo) {
    const columns = table.columns.filter(
      ({ state, isIndexExpression }) => state === 'public' && isIndexExpression !== true,
    );
    this.#columns = columns.map((column) => {
      const image = recordValueEncoder(column.type, column.declaredType);
      return { column, image, absent: nullValueBytes(column, image) };
    });
    this.#isFixedLength = columns.every(({ type, declaredType }) => declaredType === undefined && isFixedLength(type));
    const nullable = columns.filter(({ type }) => type.nullable).length;
    this.#nullBytes = (nullable + (this.#isFixedLength ? 1 : 0) + 7) >> 3;
  }

  /** `row[i]` is the value of table column i, a TIMESTAMP in UTC. */
  add(row: readonly Datum[]): void {
    let crc = this.#nullBytes === 0 ? 0 : crc32(this.#nullBits(row));
    for (const { column, image, absent } of this.#columns) {
      const value = row[column.offset] ?? null;
      crc = crc32(value === null ? absent : image(value), crc);
    }
    this.#sum = (this.#sum + crc) % 2 ** 32;
  }

  get value(): number {
    return this.#sum;
  }

  /** Returns the NULL bitmap. Unused bits are set. */
  #nullBits(row: readonly Datum[]): Uint8Array {
    const bits = new Uint8Array(this.#nullBytes);
    let at = 0;
    const put = (isSet: boolean): void => {
      if (isSet) bits[at >> 3] = (bits[at >> 3] as number) | (1 << (at & 7));
      at++;
    };
    if (this.#isFixedLength) put(true);
    for (const { column } of this.#columns) if (column.type.nullable) put((row[column.offset] ?? null) === null);
    while (at < 8 * this.#nullBytes) put(true);
    return bits;
  }
}

function isFixedLength({ name }: FieldType): boolean {
  return !VARIABLE_LENGTH_TYPES.has(name) && !/text$|blob$/.test(name);
}

/** Returns the bytes that represent NULL: the column's default, or else the type's zero value. */
function nullValueBytes({ type, default: usual }: ColumnInfo, image: ValueEncoder): Uint8Array {
  if (type.name === 'json') return Buffer.from('null');
  if (!isFixedLength(type)) return NO_BYTES;
  if (usual.kind === 'value' && usual.value !== null) return image(usual.value);
  switch (type.name) {
    case 'char':
      return image('');
    case 'binary':
      return new Uint8Array(type.length);
    case 'decimal':
      return image(Decimal.zero);
    case 'datetime':
      return image(DateTime.zero);
    case 'time':
    case 'bit':
      return image(0);
    default:
      return new Uint8Array(inlineStorageBytes(type));
  }
}

/** `declared` is set for types that are stored as plain bytes. */
function recordValueEncoder(type: FieldType, declared: string | undefined): ValueEncoder {
  if (declared !== undefined) return (value) => value as Uint8Array;
  const image = mysqlStorageEncoder(type);
  const text: ValueEncoder = type.class === 'bytes' ? image : (value) => type.charset.encode(value as string);
  switch (type.name) {
    case 'bit':
      return (value) => image(value).subarray(-inlineStorageBytes(type));
    case 'json':
      return (value) => Buffer.from((value as Json).toString());
    case 'char':
      return (value) => padded(text(value), inlineStorageBytes(type), 0x20);
    case 'binary':
      return (value) => padded(value as Uint8Array, type.length, 0);
    default:
      return type.class === 'string' ? text : image;
  }
}

function padded(bytes: Uint8Array, length: number, filler: number): Uint8Array {
  if (bytes.length >= length) return bytes;
  const whole = new Uint8Array(length).fill(filler, bytes.length);
  whole.set(bytes);
  return whole;
}
