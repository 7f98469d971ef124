/** MySQL's storage format for values. PARTITION BY KEY hashes these bytes, so a change would misplace stored rows. */

import {
  type DateTime,
  type Datum,
  type Decimal,
  encodeDecimalBinary,
  type FieldType,
  INTEGER_BYTES,
} from '../../../engine/index.ts';

/** Returns the size in MySQL of a value that is not stored as a BLOB. */
export function inlineStorageBytes(type: FieldType): number {
  const fractionBytes = Math.ceil(type.scale / 2);
  switch (type.name) {
    case 'tinyint':
    case 'smallint':
    case 'mediumint':
    case 'int':
    case 'bigint':
      return INTEGER_BYTES[type.name];
    case 'year':
      return 1;
    case 'float':
      return 4;
    case 'double':
      return 8;
    case 'decimal':
      return decimalDigitBytes(type.length - type.scale) + decimalDigitBytes(type.scale);
    case 'bit':
      return Math.ceil(type.length / 8);
    case 'date':
      return 3;
    case 'time':
      return 3 + fractionBytes;
    case 'timestamp':
      return 4 + fractionBytes;
    case 'datetime':
      return 5 + fractionBytes;
    case 'enum':
      return type.elements.length < 256 ? 1 : 2;
    case 'set':
      return type.elements.length > 32 ? 8 : Math.ceil(type.elements.length / 8);
    default:
      return type.length * type.charset.maxBytes;
  }
}

/** Nine decimal digits take four bytes. */
function decimalDigitBytes(digits: number): number {
  return Math.floor(digits / 9) * 4 + Math.ceil((digits % 9) / 2);
}

/** Returns the encoder for any type except text and JSON. A BIT value always takes eight bytes. */
export function mysqlStorageEncoder(type: FieldType): (value: Datum) => Uint8Array {
  const { name, length, scale } = type;
  switch (type.class) {
    case 'enum':
    case 'set':
    case 'int': {
      if (name === 'bit') return (value) => bigEndian(BigInt(value as number | bigint), 8);
      const size = inlineStorageBytes(type);
      const base = name === 'year' ? 1900n : 0n;
      return (value) => {
        const number = BigInt(value as number | bigint);
        return bigEndian(number === 0n ? 0n : number - base, size).reverse();
      };
    }
    case 'real':
      return (value) => {
        const image = Buffer.alloc(name === 'float' ? 4 : 8);
        if (name === 'float') image.writeFloatLE(value as number);
        else image.writeDoubleLE(value as number);
        return image;
      };
    case 'decimal':
      return (value) => Buffer.from(encodeDecimalBinary(value as Decimal, length, scale), 'latin1');
    case 'time':
      return (value) => packedTime(value as number, scale);
    case 'datetime':
      return (value) => packedDateTime(value as DateTime, type);
    default:
      return (value) => value as Uint8Array;
  }
}

function bigEndian(value: bigint, size: number): Uint8Array {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt.asUintN(64, value));
  return bytes.subarray(8 - size);
}

/** Encodes fractional seconds, with two digits per byte. */
function fractionalSecondsBytes(micros: number, scale: number): Uint8Array {
  const size = Math.ceil(scale / 2);
  return bigEndian(BigInt(Math.floor(micros / 10 ** (6 - 2 * size))), size);
}

function packedTime(micros: number, scale: number): Uint8Array {
  const size = Math.ceil(scale / 2);
  const all = Math.abs(micros);
  const seconds = Math.floor(all / 1e6);
  const clock = (Math.floor(seconds / 3600) << 12) | ((Math.floor(seconds / 60) % 60) << 6) | (seconds % 60);
  const parts = BigInt(Math.floor((all % 1e6) / 10 ** (6 - 2 * size)));
  const whole = (BigInt(clock) << BigInt(8 * size)) + parts;
  const middle = 0x800000n << BigInt(8 * size);
  return bigEndian(micros < 0 ? middle - whole : middle + whole, 3 + size);
}

function packedDateTime(value: DateTime, { name, scale }: FieldType): Uint8Array {
  const { year, month, day, hour, minute, second, microsecond } = value;
  if (name === 'date') return bigEndian(BigInt(day + month * 32 + year * 512), 3).reverse();
  const parts = fractionalSecondsBytes(microsecond, scale);
  if (name === 'timestamp') {
    const seconds = value.isZero ? 0 : Math.floor(value.toEpochMicros() / 1e6);
    return Buffer.concat([bigEndian(BigInt(seconds), 4), parts]);
  }
  const date = BigInt(((year * 13 + month) << 5) | day);
  const clock = BigInt((hour << 12) | (minute << 6) | second);
  return Buffer.concat([bigEndian(0x8000000000n + ((date << 17n) | clock), 5), parts]);
}
