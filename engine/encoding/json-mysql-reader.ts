/**
 * Decodes MySQL's binary JSON format; the inverse of `json-mysql-binary.ts`. The input is untrusted: offsets and depth
 * are checked, and a malformed document throws AssertionError.
 */

import { AssertionError, ByteReader } from '../../base/index.ts';
import { DateTime, MICROS_PER_SECOND } from '../types/date-time.ts';
import { Json, type JsonNode, jsonObject, MAX_JSON_DEPTH } from '../types/json.ts';
import { decimalBinarySize, decodeDecimalBinary } from './decimal-binary.ts';

const LITERALS: readonly JsonNode[] = [null, true, false];
const DECIMAL_FIELD_TYPE = 246;
const TEMPORAL_KINDS: Readonly<Record<number, 'timestamp' | 'date' | 'time' | 'datetime'>> = {
  7: 'timestamp',
  10: 'date',
  11: 'time',
  12: 'datetime',
};

/** An empty input is the JSON literal null. */
export function decodeMysqlJson(bytes: Uint8Array): Json {
  return bytes.length === 0 ? Json.null : new Json(readNode(bytes, bytes[0] ?? 0, 1, 0));
}

/** Reads the value of type `code` at offset `at`. */
function readNode(bytes: Uint8Array, code: number, at: number, depth: number): JsonNode {
  if (at > bytes.length) throw new AssertionError('a JSON value starts after the end of its document');
  const reader = new ByteReader(bytes, at);
  switch (code) {
    case 0:
    case 1:
    case 2:
    case 3:
      return readContainer(bytes, code, at, depth + 1);
    case 4:
      return literal(reader.u8());
    case 5:
      return BigInt((reader.u16le() << 16) >> 16);
    case 6:
      return BigInt(reader.u16le());
    case 7:
      return BigInt(reader.u32le() | 0);
    case 8:
      return BigInt(reader.u32le());
    case 9:
      return BigInt.asIntN(64, reader.u64le());
    case 10:
      return reader.u64le();
    case 11:
      return reader.f64le();
    case 12:
      return reader.utf8(Number(reader.uvarint()));
    case 15:
      return readOpaque(reader);
    default:
      throw new AssertionError(`unknown JSON value type ${code}`);
  }
}

function literal(code: number): JsonNode {
  const value = LITERALS[code];
  if (value === undefined) throw new AssertionError(`unknown JSON literal ${code}`);
  return value;
}

function readContainer(bytes: Uint8Array, code: number, start: number, depth: number): JsonNode {
  if (depth > MAX_JSON_DEPTH) throw new AssertionError('a JSON document is nested too deeply');
  const isLarge = (code & 1) === 1;
  const isObject = code < 2;
  const reader = new ByteReader(bytes, start);
  const word = (): number => (isLarge ? reader.u32le() : reader.u16le());
  const count = word();
  word();
  if (count > bytes.length) throw new AssertionError('a JSON container has more members than bytes');
  const keys: string[] = [];
  for (let i = 0; isObject && i < count; i++) {
    const at = start + word();
    keys.push(new ByteReader(bytes, Math.min(at, bytes.length)).utf8(reader.u16le()));
  }
  const values: JsonNode[] = [];
  for (let i = 0; i < count; i++) {
    const type = reader.u8();
    const inline = reader.position;
    const offset = word();
    const isInline = type === 4 || type === 5 || type === 6 || (isLarge && (type === 7 || type === 8));
    values.push(readNode(bytes, type, isInline ? inline : start + offset, depth));
  }
  return isObject ? jsonObject(keys.map((key, i) => [key, values[i] as JsonNode])) : values;
}

function readOpaque(reader: ByteReader): JsonNode {
  const fieldType = reader.u8();
  const payload = reader.bytes(Number(reader.uvarint()));
  if (fieldType === DECIMAL_FIELD_TYPE) {
    const [precision = 1, scale = 0] = payload;
    if (payload.length !== 2 + decimalBinarySize(precision, scale))
      throw new AssertionError('a JSON decimal has the wrong length');
    return decodeDecimalBinary((i) => payload[i] ?? 0, 2, precision, scale);
  }
  const kind = TEMPORAL_KINDS[fieldType];
  if (kind === undefined || payload.length !== 8) return { kind: 'opaque', fieldType, bytes: Uint8Array.from(payload) };
  const packed = payload.readBigInt64LE();
  return { kind, value: kind === 'time' ? microsOfTime(packed) : DateTime.unpack(packed) };
}

function microsOfTime(packed: bigint): number {
  const magnitude = packed < 0n ? -packed : packed;
  const clock = Number(magnitude >> 24n);
  const seconds = (clock >>> 12) * 3600 + ((clock >>> 6) & 63) * 60 + (clock & 63);
  const micros = seconds * MICROS_PER_SECOND + Number(magnitude & 0xff_ffffn);
  return packed < 0n ? -micros : micros;
}
