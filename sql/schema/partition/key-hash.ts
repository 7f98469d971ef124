/**
 * MySQL's hash for PARTITION BY KEY (`Field::hash`), computed over the columns' values in MySQL's storage format. Only
 * the low 32 bits are used.
 */

import { defined } from '../../../base/index.ts';
import {
  type DateTime,
  type Datum,
  type Decimal,
  encodeDecimalBinary,
  type FieldType,
  findCollation,
  type PartitionRule,
  type TableInfo,
  trimEndSpaces,
} from '../../../engine/index.ts';

interface State {
  hash: number;
  /** Grows with each byte. */
  salt: number;
}

type ColumnHash = (state: State, value: Datum) => void;

/** `offsets` lists the columns in definition order. TIMESTAMP values must be in UTC. */
export function compileKeyHash(
  { columns }: Pick<TableInfo, 'columns'>,
  offsets: readonly number[],
  algorithm: PartitionRule['algorithm'],
): (row: readonly Datum[]) => number {
  const parts = offsets.map((offset) => {
    const { type } = columns[offset] as { type: FieldType };
    return { offset, add: columnHash(type, algorithm === 1) };
  });
  return (row) => {
    const state: State = { hash: 1, salt: 4 };
    for (const { offset, add } of parts) {
      const value = row[offset] ?? null;
      if (value === null) state.hash = (state.hash ^ ((state.hash << 1) | 1)) >>> 0;
      else add(state, value);
    }
    return state.hash;
  };
}

function addByte(state: State, byte: number): void {
  const { hash, salt } = state;
  state.hash = (hash ^ (Math.imul((hash & 63) + salt, byte) + (hash << 8))) >>> 0;
  state.salt += 3;
}

/** `isOld` selects the hash of MySQL 5.1 (ALGORITHM = 1). */
function columnHash(type: FieldType, isOld: boolean): ColumnHash {
  if (type.class === 'string') return textHash(type);
  const image = imageOf(type);
  if (isOld ? !isListed(type) : isListed(type) || !isNumeric(type)) {
    return (state, value) => {
      for (const byte of image(value)) addByte(state, byte);
    };
  }
  return (state, value) => {
    const bytes = image(value);
    let end = bytes.length;
    while (end > 0 && bytes[end - 1] === SPACE) end--;
    for (let at = 0; at < end; at++) addByte(state, LATIN1_WEIGHTS[bytes[at] as number] as number);
  };
}

/** MySQL hashes the bytes of numbers and DATE values as if they were a latin1_swedish_ci string. */
function isNumeric({ class: kind, name }: FieldType): boolean {
  return (kind === 'int' && name !== 'bit') || kind === 'real' || kind === 'decimal' || name === 'date';
}

function isListed({ class: kind }: FieldType): boolean {
  return kind === 'enum' || kind === 'set';
}

const SPACE = 0x20;
const LATIN1 = defined(findCollation('latin1_swedish_ci'), 'collation latin1_swedish_ci is missing');
const LATIN1_WEIGHTS: readonly number[] = Array.from({ length: 256 }, (_, byte) => {
  if (byte >= 0x80 && byte < 0xa0) return byte;
  const letter = new TextDecoder('windows-1252').decode(Uint8Array.of(byte));
  return byte === SPACE ? SPACE : LATIN1.sortKey(letter).charCodeAt(0);
});

/* ---- strings ---- */

const FNV_BASIS = 0x84222325;
const FNV_PRIME = 0x1b3;

/** Hashes collation weights, so that equal strings have equal hashes. */
function textHash(type: FieldType): ColumnHash {
  const { collation, charset: stored, length } = type;
  const { name, charset } = collation;
  const isBytes = /^utf8mb\d_(0900_)?bin$/.test(name);
  if (name.includes('_0900_') && !isBytes) {
    // A CHAR is padded with spaces to its full byte length, and the padding is hashed.
    const room = type.name === 'char' ? length * stored.maxBytes : 0;
    return (state, value) => {
      const text = value as string;
      const whole = text + ' '.repeat(Math.max(0, room - Buffer.byteLength(text)));
      state.hash = hashWeights(state.hash, collation.sortKey(whole));
    };
  }
  const isWide = /^(utf8|ucs2|utf16|utf32)/.test(charset) && !name.includes('_unicode_');
  return (state, value) => {
    const text = collation.padSpace || isBytes ? trimEndSpaces(value as string) : (value as string);
    if (isBytes) {
      for (const byte of Buffer.from(text)) addByte(state, byte);
      return;
    }
    const key = collation.sortKey(text);
    if (!isWide) {
      for (let at = 0; at < key.length; at++) addByte(state, key.charCodeAt(at));
      return;
    }
    // The lower byte of a weight comes first.
    for (let at = 0; at + 1 < key.length; at += 2) {
      addByte(state, key.charCodeAt(at + 1));
      addByte(state, key.charCodeAt(at));
    }
  };
}

function hashWeights(start: number, weights: string): number {
  let hash = start ^ FNV_BASIS;
  for (let at = 0; at + 1 < weights.length; at += 2) {
    const weight = (weights.charCodeAt(at) << 8) | weights.charCodeAt(at + 1);
    hash = Math.imul(hash ^ weight, FNV_PRIME);
  }
  return hash >>> 0;
}

/* ---- other types, in MySQL's storage format ---- */

const INTEGER_BYTES: Readonly<Record<string, number>> = {
  tinyint: 1,
  year: 1,
  smallint: 2,
  mediumint: 3,
  int: 4,
  bigint: 8,
};

function imageOf(type: FieldType): (value: Datum) => Uint8Array {
  const { name, length, scale } = type;
  switch (type.class) {
    case 'int': {
      if (name === 'bit') return (value) => bigEndian(BigInt(value as number | bigint), 8);
      const size = INTEGER_BYTES[name] ?? 8;
      const base = name === 'year' ? 1900n : 0n;
      return (value) => {
        const number = BigInt(value as number | bigint);
        return bigEndian(number === 0n ? 0n : number - base, size).reverse();
      };
    }
    case 'enum':
      return (value) => bigEndian(BigInt(value as number), type.elements.length > 255 ? 2 : 1).reverse();
    case 'set': {
      const bytes = Math.ceil(type.elements.length / 8);
      return (value) => bigEndian(BigInt(value as number | bigint), bytes > 4 ? 8 : bytes).reverse();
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
  return Buffer.from(bytes.subarray(8 - size));
}

/** Encodes fractional seconds, with two digits per byte. */
function fraction(micros: number, scale: number): Uint8Array {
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
  const parts = fraction(microsecond, scale);
  if (name === 'timestamp') {
    const seconds = value.isZero ? 0 : Math.floor(value.toEpochMicros() / 1e6);
    return Buffer.concat([bigEndian(BigInt(seconds), 4), parts]);
  }
  const date = BigInt(((year * 13 + month) << 5) | day);
  const clock = BigInt((hour << 12) | (minute << 6) | second);
  return Buffer.concat([bigEndian(0x8000000000n + ((date << 17n) | clock), 5), parts]);
}
