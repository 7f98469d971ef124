/** Decodes the column values of rows events. This is the inverse of `column-format.ts`. TIMESTAMP values are in UTC. */

import { assertNever, type ByteReader } from '../../base/index.ts';
import {
  canonicalInt,
  DateTime,
  type Datum,
  decimalBinarySize,
  decodeDecimalBinary,
  decodeMysqlJson,
  type FieldType,
  MICROS_PER_SECOND,
  sqlErrors,
} from '../../engine/index.ts';
import { DATETIME_OFFSET, TIME_OFFSET, TWO_24 } from './column-format.ts';

export type ValueReader = (reader: ByteReader) => Datum;

const INTEGER_BYTES = { tinyint: 1, smallint: 2, mediumint: 3, int: 4 } as const;

/**
 * Returns the decoder of a column. `metadata` comes from the TABLE_MAP event and has the sizes that `type` may lack.
 */
export function valueReader(type: FieldType, metadata: readonly number[]): ValueReader {
  switch (type.name) {
    case 'tinyint':
    case 'smallint':
    case 'mediumint':
    case 'int': {
      const size = INTEGER_BYTES[type.name];
      const range = 2 ** (size * 8);
      return (reader) => {
        const value = readLittleEndian(reader, size);
        return !type.unsigned && value >= range / 2 ? value - range : value;
      };
    }
    case 'bigint':
      return (reader) => {
        const value = reader.u64le();
        return canonicalInt(type.unsigned ? value : BigInt.asIntN(64, value));
      };
    case 'year':
      return (reader) => {
        const value = reader.u8();
        return value === 0 ? 0 : value + 1900;
      };
    case 'float':
      return (reader) => reader.bytes(4).readFloatLE();
    case 'double':
      return (reader) => reader.f64le();
    case 'decimal': {
      const size = decimalBinarySize(type.length, type.scale);
      return (reader) => {
        const bytes = reader.bytes(size);
        return decodeDecimalBinary((i) => bytes[i] ?? 0, 0, type.length, type.scale);
      };
    }
    case 'bit': {
      const size = (type.length + 7) >> 3;
      return (reader) => canonicalInt(reader.bytes(size).reduce((value, byte) => (value << 8n) | BigInt(byte), 0n));
    }
    case 'date':
      return (reader) => {
        const value = readLittleEndian(reader, 3);
        return DateTime.of(value >>> 9, (value >>> 5) & 15, value & 31);
      };
    case 'datetime':
      return (reader) => readDateTime(reader, type.scale);
    case 'timestamp':
      return (reader) => {
        const seconds = reader.u32be();
        const micros = seconds * MICROS_PER_SECOND + readFraction(reader, type.scale);
        return micros === 0 ? DateTime.zero : (DateTime.fromEpochMicros(micros) ?? DateTime.zero);
      };
    case 'time':
      return (reader) => readTime(reader, type.scale);
    case 'enum':
    case 'set': {
      const size = metadata[1] ?? 1;
      return size === 8 ? (reader) => canonicalInt(reader.u64le()) : (reader) => readLittleEndian(reader, size);
    }
    case 'json':
      return (reader) => decodeMysqlJson(reader.bytes(reader.u32le()));
    case 'null':
      throw new TypeError('a column cannot have type NULL');
    case 'char':
    case 'varchar':
    case 'tinytext':
    case 'text':
    case 'mediumtext':
    case 'longtext':
    case 'binary':
    case 'varbinary':
    case 'tinyblob':
    case 'blob':
    case 'mediumblob':
    case 'longblob':
      return textReader(type, lengthBytes(type, metadata));
    default:
      return assertNever(type.name);
  }
}

function lengthBytes({ name, length, charset }: FieldType, metadata: readonly number[]): number {
  if (name === 'char' || name === 'binary' || name === 'varchar' || name === 'varbinary') {
    return length * charset.maxBytes > 255 ? 2 : 1;
  }
  return metadata[0] ?? 4;
}

function textReader(type: FieldType, size: number): ValueReader {
  const read = (reader: ByteReader): Buffer => reader.bytes(readLittleEndian(reader, size));
  if (type.class === 'bytes') {
    const padding = type.name === 'binary' ? type.length : 0;
    return (reader) => {
      const bytes = read(reader);
      if (bytes.length >= padding) return Uint8Array.from(bytes);
      const padded = new Uint8Array(padding);
      padded.set(bytes);
      return padded;
    };
  }
  const { charset } = type;
  const isUtf8 = charset.name.startsWith('utf8');
  return (reader) => {
    const bytes = read(reader);
    const text = charset.decodeExactly(bytes);
    // Strings are stored as UTF-8, which cannot hold an unpaired surrogate.
    if (text !== undefined && (isUtf8 || (!/\p{Surrogate}/u.test(text) && bytes.equals(charset.encode(text)))))
      return text;
    throw sqlErrors.unsupportedSourceEvent(`a string with bytes that it cannot store unchanged in ${charset.name}`);
  };
}

function readLittleEndian(reader: ByteReader, size: number): number {
  let value = 0;
  for (let i = 0, unit = 1; i < size; i++, unit *= 256) value += reader.u8() * unit;
  return value;
}

function readBigEndian(reader: ByteReader, size: number): number {
  let value = 0;
  for (let i = 0; i < size; i++) value = value * 256 + reader.u8();
  return value;
}

function readDateTime(reader: ByteReader, scale: number): DateTime {
  const packed = readBigEndian(reader, 5) - DATETIME_OFFSET;
  const micros = packedTimeToMicros(packed % 0x2_0000) + readFraction(reader, scale);
  return new DateTime(Math.floor(packed / 0x2_0000), micros);
}

function readTime(reader: ByteReader, scale: number): number {
  let packed: number;
  if (scale > 4) packed = readBigEndian(reader, 6) - TIME_OFFSET * TWO_24;
  else {
    let whole = readBigEndian(reader, 3) - TIME_OFFSET;
    const size = (scale + 1) >> 1;
    let fraction = readBigEndian(reader, size);
    // In a negative TIME, both the seconds and the fraction are in two's complement.
    if (whole < 0 && fraction > 0) {
      whole++;
      fraction -= 256 ** size;
    }
    packed = whole * TWO_24 + fraction * (size === 2 ? 100 : 10_000);
  }
  const magnitude = Math.abs(packed);
  const micros = packedTimeToMicros(Math.floor(magnitude / TWO_24)) + (magnitude % TWO_24);
  return packed < 0 ? -micros : micros;
}

function packedTimeToMicros(clock: number): number {
  return ((clock >>> 12) * 3600 + ((clock >>> 6) & 63) * 60 + (clock & 63)) * MICROS_PER_SECOND;
}

function readFraction(reader: ByteReader, scale: number): number {
  if (scale === 0) return 0;
  if (scale <= 2) return reader.u8() * 10_000;
  if (scale <= 4) return readBigEndian(reader, 2) * 100;
  return readBigEndian(reader, 3);
}
