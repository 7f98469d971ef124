/**
 * Encodes JSON in MySQL's binary format, which the binlog uses: a type byte and a value.
 *
 * A container is `count ‖ size ‖ [key entries] ‖ value entries ‖ [keys] ‖ values`, with two-byte numbers, or four-byte
 * numbers if it exceeds 64 KiB. Small scalars are inlined in their value entries.
 */

import { lengthPrefixedSize, writeUvarint } from '../../base/index.ts';
import { DateTime, packTime } from '../types/date-time.ts';
import { Decimal, digitCount } from '../types/decimal.ts';
import {
  isJsonArray,
  isJsonObject,
  type Json,
  type JsonArray,
  type JsonNode,
  type JsonObject,
  type JsonOpaque,
  type JsonTemporal,
} from '../types/json.ts';
import { encodeDecimalBinary } from './decimal-binary.ts';

const TYPE_SMALL_OBJECT = 0;
const TYPE_SMALL_ARRAY = 2;
/** Added to the type code of a small container to get that of a large one. */
const LARGE_FORMAT_BIT = 1;
const TYPE_LITERAL = 4;
const TYPE_INT16 = 5;
const TYPE_INT32 = 7;
const TYPE_INT64 = 9;
const TYPE_UINT64 = 10;
const TYPE_DOUBLE = 11;
const TYPE_STRING = 12;
const TYPE_OPAQUE = 15;

const LITERALS = { null: 0, true: 1, false: 2 } as const;
/** MySQL's field types of opaque values. */
const FIELD_TYPES = { timestamp: 7, date: 10, time: 11, datetime: 12 } as const;
const DECIMAL_FIELD_TYPE = 246;
const MAX_SMALL_SIZE = 0xffff;

type Container = JsonArray | JsonObject;
type Leaf = Exclude<JsonNode, Container>;

/** Encodes a whole document: the type byte and the value. */
export function encodeMysqlJson({ root }: Json): Buffer {
  return new DocumentWriter(root).bytes;
}

/** Returns the size of the encoded document in bytes. */
export function mysqlJsonSize({ root }: Json): number {
  return 1 + measureEncodedSize(root, []);
}

function isContainer(node: JsonNode): node is Container {
  return isJsonArray(node) || isJsonObject(node);
}

/**
 * Returns the size of a value without its type byte. Appends to `areLarge` whether each container needs the large
 * format, in preorder.
 */
function measureEncodedSize(node: JsonNode, areLarge: boolean[]): number {
  if (!isContainer(node)) return leafSize(node);
  const place = areLarge.push(false) - 1;
  let [keys, count, contents, int32s] = [0, 0, 0, 0];
  if (isJsonObject(node)) {
    keys = node.size;
    for (const key of node.keys()) contents += Buffer.byteLength(key);
  }
  for (const value of node.values()) {
    count++;
    const code = isContainer(value) ? undefined : leafTypeCode(value);
    if (code === TYPE_INT32) int32s++;
    else if (!isInlined(code, false)) contents += measureEncodedSize(value, areLarge);
  }
  const small = containerHeaderSize(keys, count, 2) + contents + 4 * int32s;
  if (small <= MAX_SMALL_SIZE) return small;
  areLarge[place] = true;
  return containerHeaderSize(keys, count, 4) + contents;
}

/** Returns whether a value is inlined in its entry. A container, whose `code` is undefined, never is. */
function isInlined(code: number | undefined, isLarge: boolean): code is number {
  return code === TYPE_LITERAL || code === TYPE_INT16 || (isLarge && code === TYPE_INT32);
}

function containerHeaderSize(keys: number, values: number, wordSize: number): number {
  return 2 * wordSize + keys * (wordSize + 2) + values * (wordSize + 1);
}

function leafTypeCode(node: Leaf): number {
  if (node === null || typeof node === 'boolean') return TYPE_LITERAL;
  if (typeof node === 'number') return TYPE_DOUBLE;
  if (typeof node === 'string') return TYPE_STRING;
  if (typeof node !== 'bigint') return TYPE_OPAQUE;
  if (node >= -0x8000n && node < 0x8000n) return TYPE_INT16;
  if (node >= -0x8000_0000n && node < 0x8000_0000n) return TYPE_INT32;
  // MySQL's parser treats positive integers beyond 32 bits as unsigned.
  return node > 0xffff_ffffn ? TYPE_UINT64 : TYPE_INT64;
}

function leafSize(node: Leaf): number {
  if (node === null || typeof node === 'boolean') return 1;
  if (typeof node === 'string') return lengthPrefixedSize(Buffer.byteLength(node));
  if (typeof node === 'object') return 1 + lengthPrefixedSize(opaqueOf(node).bytes.length);
  const code = leafTypeCode(node);
  return code === TYPE_INT16 ? 2 : code === TYPE_INT32 ? 4 : 8;
}

/** Returns the number that encodes a value that can be inlined. */
function inlinedValueOf(node: Leaf): number {
  if (typeof node === 'bigint') return Number(node);
  return node === null ? LITERALS.null : node === true ? LITERALS.true : LITERALS.false;
}

class DocumentWriter {
  readonly bytes: Buffer;
  readonly #largeFormatByContainer: boolean[] = [];
  #containersWritten = 0;
  #writeOffset = 1;

  constructor(root: JsonNode) {
    this.bytes = Buffer.allocUnsafe(1 + measureEncodedSize(root, this.#largeFormatByContainer));
    this.bytes[0] = this.#writeValue(root);
  }

  /** Writes a value and returns its type code. */
  #writeValue(node: JsonNode): number {
    if (isContainer(node)) return this.#writeContainer(node);
    const code = leafTypeCode(node);
    if (typeof node === 'string') this.#writeString(node, this.#writeLength(Buffer.byteLength(node)));
    else if (typeof node === 'number') this.#writeOffset = this.bytes.writeDoubleLE(node, this.#writeOffset);
    else if (typeof node === 'object' && node !== null) this.#writeOpaque(opaqueOf(node));
    else if (code === TYPE_INT64 || code === TYPE_UINT64)
      this.#writeOffset = this.bytes.writeBigUInt64LE(BigInt.asUintN(64, node as bigint), this.#writeOffset);
    else this.#writeOffset = this.#writeIntegerAt(this.#writeOffset, inlinedValueOf(node), leafSize(node));
    return code;
  }

  #writeContainer(node: Container): number {
    const isLarge = this.#largeFormatByContainer[this.#containersWritten++] === true;
    const word = isLarge ? 4 : 2;
    const start = this.#writeOffset;
    const count = isJsonObject(node) ? node.size : node.length;
    this.#writeOffset += containerHeaderSize(isJsonObject(node) ? count : 0, count, word);
    let entry = start + 2 * word;
    for (const key of isJsonObject(node) ? node.keys() : []) {
      const length = Buffer.byteLength(key);
      entry = this.#writeIntegerAt(this.#writeIntegerAt(entry, this.#writeOffset - start, word), length, 2);
      this.#writeString(key, length);
    }
    for (const value of node.values()) {
      const code = isContainer(value) ? undefined : leafTypeCode(value);
      const isInEntry = isInlined(code, isLarge);
      this.#writeIntegerAt(entry + 1, isInEntry ? inlinedValueOf(value as Leaf) : this.#writeOffset - start, word);
      this.bytes[entry] = isInEntry ? code : this.#writeValue(value);
      entry += 1 + word;
    }
    this.#writeIntegerAt(this.#writeIntegerAt(start, count, word), this.#writeOffset - start, word);
    return (isJsonObject(node) ? TYPE_SMALL_OBJECT : TYPE_SMALL_ARRAY) + (isLarge ? LARGE_FORMAT_BIT : 0);
  }

  #writeOpaque({ fieldType, bytes }: Opaque): void {
    this.bytes[this.#writeOffset++] = fieldType;
    this.#writeLength(bytes.length);
    this.bytes.set(bytes, this.#writeOffset);
    this.#writeOffset += bytes.length;
  }

  #writeString(text: string, bytes: number): void {
    this.#writeOffset += this.bytes.write(text, this.#writeOffset, bytes);
  }

  #writeLength(length: number): number {
    this.#writeOffset = writeUvarint(this.bytes, this.#writeOffset, length);
    return length;
  }

  /** Writes a little-endian, sign-extended integer and returns the offset after it. */
  #writeIntegerAt(at: number, value: number, size: number): number {
    for (let i = 0; i < size; i++) this.bytes[at + i] = value >> (8 * i);
    return at + size;
  }
}

type Opaque = Pick<JsonOpaque, 'fieldType' | 'bytes'>;

function opaqueOf(node: Decimal | JsonOpaque | JsonTemporal): Opaque {
  if (node instanceof Decimal) return { fieldType: DECIMAL_FIELD_TYPE, bytes: decimalPayload(node) };
  return node.kind === 'opaque' ? node : { fieldType: FIELD_TYPES[node.kind], bytes: temporalPayload(node) };
}

/**
 * The precision includes at least one integer digit, as in MySQL's literals. The larger precision that MySQL keeps for
 * columns and sums is not reproduced.
 */
function decimalPayload(value: Decimal): Uint8Array {
  const precision = Math.max(digitCount(value.coefficient), value.scale + 1);
  const binary = encodeDecimalBinary(value, precision, value.scale);
  return Buffer.from(String.fromCharCode(precision, value.scale) + binary, 'latin1');
}

function temporalPayload(node: JsonTemporal): Uint8Array {
  const packed = node.value instanceof DateTime ? node.value.toPacked() : packTime(node.value);
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigUInt64LE(BigInt.asUintN(64, packed));
  return bytes;
}
