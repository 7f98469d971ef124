/**
 * MySQL's hash for PARTITION BY KEY (`Field::hash`), computed over the columns' values in MySQL's storage format. Only
 * the low 32 bits are used.
 */

import { defined } from '../../../base/index.ts';
import {
  type Datum,
  type FieldType,
  findCollation,
  type PartitionRule,
  type TableInfo,
  trimEndSpaces,
} from '../../../engine/index.ts';
import { mysqlStorageEncoder } from './mysql-format.ts';

interface HashState {
  hash: number;
  /** Grows with each byte. */
  salt: number;
}

type ColumnHash = (state: HashState, value: Datum) => void;

/** `offsets` lists the columns in definition order. TIMESTAMP values must be in UTC. */
export function compileKeyHash(
  { columns }: Pick<TableInfo, 'columns'>,
  offsets: readonly number[],
  { algorithm }: PartitionRule,
): (row: readonly Datum[]) => number {
  const parts = offsets.map((offset) => {
    const { type } = columns[offset] as { type: FieldType };
    return {
      offset,
      add: type.class === 'string' ? textHash(type) : columnHash(type, algorithm === 1),
    };
  });
  return (row) => {
    const state: HashState = { hash: 1, salt: 4 };
    for (const { offset, add } of parts) {
      const value = row[offset] ?? null;
      if (value === null) state.hash = (state.hash ^ ((state.hash << 1) | 1)) >>> 0;
      else add(state, value);
    }
    return state.hash;
  };
}

function addByte(state: HashState, byte: number): void {
  const { hash, salt } = state;
  state.hash = (hash ^ (Math.imul((hash & 63) + salt, byte) + (hash << 8))) >>> 0;
  state.salt += 3;
}

/** `isOld` selects the hash of MySQL 5.1 (ALGORITHM = 1). */
function columnHash(type: FieldType, isOld: boolean): ColumnHash {
  const image = mysqlStorageEncoder(type);
  if (isOld ? !isEnumOrSet(type) : isEnumOrSet(type) || !isNumeric(type)) {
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

function isEnumOrSet({ class: kind }: FieldType): boolean {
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
  if (name === 'gbk_chinese_ci') {
    // MySQL hashes the encoded bytes, and gives each one in the ASCII range the weight of that character.
    return (state, value) => {
      for (const byte of stored.encode(trimEndSpaces(value as string)))
        addByte(
          state,
          byte <= SPACE || byte >= 0x80 ? byte : collation.sortKey(String.fromCharCode(byte)).charCodeAt(0),
        );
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
