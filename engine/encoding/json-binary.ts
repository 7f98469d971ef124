/**
 * Encodes and decodes JSON values in stored rows. The format is TiDB's binary JSON: a type byte and a payload.
 *
 * An array or object is `u32 count ‖ u32 size ‖ [key entries: u32 offset, u16 length] ‖ value entries: type, u32 offset
 * or literal ‖ keys ‖ values`, with offsets counted from its start. Numbers and times take 8 bytes, little-endian. A
 * string is `uvarint length ‖ bytes`. A decimal is an opaque value of MySQL's field type 246 (NEWDECIMAL).
 */

import { AssertionError, ByteReader, ByteWriter, type Steps } from '../../base/index.ts';
import { sqlErrors } from '../errors/sql-errors.ts';
import { DateTime } from '../types/date-time.ts';
import { INT64_MAX } from '../types/datum.ts';
import { Decimal, digitCount } from '../types/decimal.ts';
import {
  isJsonArray,
  isJsonObject,
  Json,
  type JsonArray,
  type JsonNode,
  type JsonObject,
  type JsonOpaque,
  type JsonTemporal,
  MAP_BYTES,
  MEMBER_BYTES,
  OBJECT_BYTES,
  SCALAR_BYTES,
} from '../types/json.ts';
import { jsonText, quoteJson } from '../types/json-text.ts';
import { decimalBinarySize, decodeDecimalBinary, encodeDecimalBinary } from './decimal-binary.ts';
import { NANOS_PER_MICRO } from './row-format.ts';

const TYPE_OBJECT = 1;
const TYPE_ARRAY = 3;
const TYPE_LITERAL = 4;
const TYPE_INT64 = 9;
const TYPE_UINT64 = 10;
const TYPE_FLOAT64 = 11;
const TYPE_STRING = 12;
const TYPE_OPAQUE = 13;
const TYPE_DATE = 14;
const TYPE_DATETIME = 15;
const TYPE_TIMESTAMP = 16;
const TYPE_TIME = 17;
const TEMPORAL_TYPES = { date: TYPE_DATE, datetime: TYPE_DATETIME, timestamp: TYPE_TIMESTAMP, time: TYPE_TIME };

const LITERAL_NULL = 0;
const LITERAL_TRUE = 1;
const LITERAL_FALSE = 2;

/** MySQL's MYSQL_TYPE_NEWDECIMAL. */
const DECIMAL_FIELD_TYPE = 246;
const CONTAINER_HEADER = 8;
const KEY_ENTRY_BYTES = 6;
const VALUE_ENTRY = 5;

/**
 * The writer is reused while it is smaller than this, because allocating a buffer costs more than encoding a typical
 * document.
 */
const MAX_REUSED_BUFFER_BYTES = 1 << 20;
let reusedWriter = new ByteWriter();

export function encodeJson(json: Json): Buffer {
  if (json instanceof LargeJson) return json.bytes;
  const { root } = json;
  const writer = reusedWriter;
  writer.clear();
  writePayload(writer.u8(typeCode(root)), root);
  if (writer.length > MAX_REUSED_BUFFER_BYTES) reusedWriter = new ByteWriter();
  return writer.toBytes();
}

export function decodeJson(bytes: Uint8Array): Json {
  if (bytes.length >= LARGE_JSON_BYTES && isContainer(bytes[0]!)) return new LargeJson(Buffer.from(bytes));
  return new Json(decodePayload(new ByteReader(bytes, 1), bytes[0] ?? 0));
}

/** From this size on, converting a document takes longer than several time slices. */
export const LARGE_JSON_BYTES = 1 << 17;
const BYTES_PER_STEP = 1 << 14;
const TEXT_PARTS_PER_STEP = 4096;

function isContainer(code: number): boolean {
  return code === TYPE_ARRAY || code === TYPE_OBJECT;
}

/**
 * A large document that keeps its encoding. It is decoded only if something reads `root`, so a statement that stores,
 * copies, deletes or returns it has no long step.
 */
export class LargeJson extends Json {
  readonly bytes: Buffer;
  /** The result of `toString`, while a caller has computed it with `formatInSteps`. */
  text: string | undefined;
  #heapBytes = 0;

  constructor(bytes: Buffer, decoded?: JsonNode) {
    super(null);
    this.bytes = bytes;
    let root = decoded;
    Object.defineProperty(this, 'root', { get: () => (root ??= decodePayload(new ByteReader(bytes, 1), bytes[0]!)) });
  }

  static *encodeInSteps(root: JsonNode): Steps<Json> {
    if (!isJsonArray(root) && !isJsonObject(root)) return new Json(root);
    const writer = new ByteWriter().u8(typeCode(root));
    let pauseAt = BYTES_PER_STEP;
    function* write(container: JsonArray | JsonObject): Steps<void> {
      const start = writer.length;
      const values = isJsonArray(container) ? container : [...container.values()];
      const entries = writeEntries(writer, isJsonArray(container) ? [] : [...container.keys()], values);
      for (let i = 0; i < values.length; i++) {
        const value = values[i] as JsonNode;
        if (!fillEntry(writer, start, entries + i * VALUE_ENTRY, value)) continue;
        if (isJsonArray(value) || isJsonObject(value)) yield* write(value);
        else writePayload(writer, value);
        if (writer.length < pauseAt) continue;
        pauseAt = writer.length + BYTES_PER_STEP;
        yield;
      }
      writer.setU32le(start + 4, writer.length - start);
    }
    yield* write(root);
    return new LargeJson(writer.toBytes(), root);
  }

  /** Counts the tree, because any reader may decode it. */
  override get heapBytes(): number {
    this.#heapBytes ||= this.bytes.length + treeBytesOf(this.bytes, this.bytes[0]!, 1);
    return this.#heapBytes;
  }

  override hasSameText(other: Json): boolean {
    if (!(other instanceof LargeJson)) return super.hasSameText(other);
    return this.bytes.equals(other.bytes) || haveSameChunks(this.#textChunks(), other.#textChunks());
  }

  override toString(): string {
    return this.text ?? super.toString();
  }

  *formatInSteps(): Steps<string> {
    const chunks: string[] = [];
    for (const chunk of this.#textChunks()) {
      chunks.push(chunk);
      yield;
    }
    return chunks.join('');
  }

  /** Yields the text. The chunks end after values, so equal texts have equal chunks. */
  *#textChunks(): Generator<string, void> {
    const { bytes } = this;
    const reader = new ByteReader(bytes);
    const parts: string[] = [];
    function* format(code: number, start: number): Generator<string, void> {
      const count = bytes.readUInt32LE(start);
      const isObject = code === TYPE_OBJECT;
      parts.push(isObject ? '{' : '[');
      for (let i = 0, entry = valueEntriesOf(code, start, count); i < count; i++, entry += VALUE_ENTRY) {
        if (i > 0) parts.push(', ');
        if (isObject) parts.push(quoteJson(decodeKey(reader, start, i)), ': ');
        if (isContainer(bytes[entry]!)) yield* format(bytes[entry]!, start + bytes.readUInt32LE(entry + 1));
        else parts.push(jsonText(decodeEntry(reader, start, entry)));
        if (parts.length >= TEXT_PARTS_PER_STEP) yield parts.splice(0).join('');
      }
      parts.push(isObject ? '}' : ']');
    }
    yield* format(bytes[0]!, 1);
    yield parts.join('');
  }
}

function haveSameChunks(left: Iterable<string>, right: Iterator<string>): boolean {
  for (const chunk of left) if (chunk !== right.next().value) return false;
  return right.next().done === true;
}

function valueEntriesOf(code: number, start: number, count: number): number {
  return start + CONTAINER_HEADER + (code === TYPE_OBJECT ? count * KEY_ENTRY_BYTES : 0);
}

/** Estimates the heap size of an encoded container's tree, without the characters of its strings. */
function treeBytesOf(bytes: Buffer, code: number, start: number): number {
  const count = bytes.readUInt32LE(start);
  let size = code === TYPE_OBJECT ? MAP_BYTES + count * MEMBER_BYTES : OBJECT_BYTES;
  for (let i = 0, entry = valueEntriesOf(code, start, count); i < count; i++, entry += VALUE_ENTRY)
    size += isContainer(bytes[entry]!)
      ? treeBytesOf(bytes, bytes[entry]!, start + bytes.readUInt32LE(entry + 1))
      : SCALAR_BYTES;
  return size;
}

/** Moves through the objects of an encoded document without decoding them. */
export class BinaryJsonCursor {
  bytes: Uint8Array = Buffer.alloc(0);
  #dataView: DataView = new DataView(new ArrayBuffer(0));
  /** The type byte of the current value, which is never 0. */
  type = TYPE_LITERAL;
  /** Where the payload of the current value starts. */
  start = 0;

  /** Moves to the root of the document at `at`. `words` is a view of `bytes`. */
  open(bytes: Uint8Array, words: DataView, at: number): void {
    this.bytes = bytes;
    this.#dataView = words;
    this.type = bytes[at]!;
    this.start = at + 1;
  }

  /** Moves to the member with this UTF-8 key. Returns false if the current value has none. */
  enter(key: Uint8Array): boolean {
    if (this.type !== TYPE_OBJECT) return false;
    const { bytes, start } = this;
    const words = this.#dataView;
    const count = words.getInt32(start, true);
    for (let i = 0; i < count; i++) {
      const keyEntry = start + CONTAINER_HEADER + i * KEY_ENTRY_BYTES;
      if (words.getUint16(keyEntry + 4, true) !== key.length) continue;
      const name = start + words.getInt32(keyEntry, true);
      let same = 0;
      while (same < key.length && bytes[name + same] === key[same]) same++;
      if (same < key.length) continue;
      const entry = start + CONTAINER_HEADER + count * KEY_ENTRY_BYTES + i * VALUE_ENTRY;
      this.type = bytes[entry]!;
      this.start = this.type === TYPE_LITERAL ? entry + 1 : start + words.getInt32(entry + 1, true);
      return true;
    }
    return false;
  }

  /** Where the payload of the current value ends. */
  get end(): number {
    const { bytes, type, start } = this;
    if (type === TYPE_OBJECT || type === TYPE_ARRAY) return start + this.#dataView.getInt32(start + 4, true);
    if (type !== TYPE_STRING && type !== TYPE_OPAQUE)
      return start + (type === TYPE_LITERAL ? 1 : type === TYPE_TIME ? 12 : 8);
    let length = 0;
    for (let at = type === TYPE_OPAQUE ? start + 1 : start, shift = 0; ; shift += 7) {
      const byte = bytes[at++]!;
      length |= (byte & 0x7f) << shift;
      if (byte < 0x80) return at + length;
    }
  }

  /** Where the UTF-8 bytes of the current value start, if it is a string. */
  get stringStart(): number | undefined {
    if (this.type !== TYPE_STRING) return undefined;
    let at = this.start;
    while (this.bytes[at]! >= 0x80) at++;
    return at + 1;
  }

  /** The current value if it is a signed integer. It is rounded beyond 2^53. */
  get integer(): number | undefined {
    if (this.type !== TYPE_INT64) return undefined;
    return this.#dataView.getInt32(this.start + 4, true) * 2 ** 32 + this.#dataView.getUint32(this.start, true);
  }

  get double(): number | undefined {
    return this.type === TYPE_FLOAT64 ? this.#dataView.getFloat64(this.start, true) : undefined;
  }

  decode(): JsonNode {
    return decodePayload(new ByteReader(this.bytes, this.start), this.type);
  }
}

function typeCode(node: JsonNode): number {
  if (node === null || typeof node === 'boolean') return TYPE_LITERAL;
  if (typeof node === 'bigint') return node > INT64_MAX ? TYPE_UINT64 : TYPE_INT64;
  if (typeof node === 'number') return TYPE_FLOAT64;
  if (typeof node === 'string') return TYPE_STRING;
  if (isJsonArray(node)) return TYPE_ARRAY;
  if (isJsonObject(node)) return TYPE_OBJECT;
  if (node instanceof Decimal) return TYPE_OPAQUE;
  return node.kind === 'opaque' ? TYPE_OPAQUE : TEMPORAL_TYPES[node.kind];
}

function literalOf(node: null | boolean): number {
  return node === null ? LITERAL_NULL : node ? LITERAL_TRUE : LITERAL_FALSE;
}

function writePayload(writer: ByteWriter, node: JsonNode): void {
  if (node === null || typeof node === 'boolean') writer.u8(literalOf(node));
  else if (typeof node === 'bigint') writer.u64le(BigInt.asUintN(64, node));
  else if (typeof node === 'number') writer.f64le(node);
  else if (typeof node === 'string') writer.uvarint(Buffer.byteLength(node)).utf8(node);
  else if (isJsonArray(node)) writeContainer(writer, [], node);
  else if (isJsonObject(node)) writeContainer(writer, [...node.keys()], [...node.values()]);
  else if (node instanceof Decimal) writeDecimal(writer, node);
  else writeLeaf(writer, node);
}

function writeDecimal(writer: ByteWriter, value: Decimal): void {
  const precision = Math.max(digitCount(value.coefficient), value.scale, 1);
  const binary = encodeDecimalBinary(value, precision, value.scale);
  writer.u8(DECIMAL_FIELD_TYPE).uvarint(binary.length + 2);
  writer.u8(precision).u8(value.scale).binaryString(binary);
}

function writeLeaf(writer: ByteWriter, node: JsonTemporal | JsonOpaque): void {
  if (node.kind === 'opaque') writer.u8(node.fieldType).uvarint(node.bytes.length).bytes(node.bytes);
  else if (typeof node.value === 'number') {
    writer.u64le(BigInt.asUintN(64, BigInt(node.value * NANOS_PER_MICRO))).u32le(6);
  } else writer.u64le(node.value.toPacked());
}

/** Writes the entries first, and fills in each offset when its key or value is written. */
function writeContainer(writer: ByteWriter, keys: readonly string[], values: readonly JsonNode[]): void {
  const start = writer.length;
  const entries = writeEntries(writer, keys, values);
  for (let i = 0; i < values.length; i++) {
    const value = values[i] as JsonNode;
    if (fillEntry(writer, start, entries + i * VALUE_ENTRY, value)) writePayload(writer, value);
  }
  writer.setU32le(start + 4, writer.length - start);
}

/** Writes a container up to its values, and returns the position of the value entries. */
function writeEntries(writer: ByteWriter, keys: readonly string[], values: readonly JsonNode[]): number {
  const start = writer.length;
  const keyEntries = start + CONTAINER_HEADER;
  const valueEntries = keyEntries + keys.length * KEY_ENTRY_BYTES;
  writer.u32le(values.length).u32le(0);
  for (const key of keys) {
    const length = Buffer.byteLength(key);
    if (length > 0xffff) throw sqlErrors.jsonKeyTooBig();
    writer.u32le(0).u16le(length);
  }
  for (const value of values) writer.u8(typeCode(value)).u32le(0);
  for (let i = 0; i < keys.length; i++) {
    writer.setU32le(keyEntries + i * KEY_ENTRY_BYTES, writer.length - start);
    writer.utf8(keys[i]!);
  }
  return valueEntries;
}

/** Completes a value's entry in the container at `start`. Returns whether its payload must follow. */
function fillEntry(writer: ByteWriter, start: number, entry: number, value: JsonNode): boolean {
  const isLiteral = value === null || typeof value === 'boolean';
  writer.setU32le(entry + 1, isLiteral ? literalOf(value) : writer.length - start);
  return !isLiteral;
}

/** The reader must be at the start of the payload. Its position afterwards is unspecified. */
function decodePayload(reader: ByteReader, code: number): JsonNode {
  switch (code) {
    case TYPE_LITERAL:
      return decodeLiteral(reader.u8());
    case TYPE_INT64:
      return BigInt.asIntN(64, reader.u64le());
    case TYPE_UINT64:
      return reader.u64le();
    case TYPE_FLOAT64:
      return reader.f64le();
    case TYPE_STRING:
      return reader.utf8(Number(reader.uvarint()));
    case TYPE_OPAQUE:
      return decodeOpaque(reader);
    case TYPE_DATE:
    case TYPE_DATETIME:
    case TYPE_TIMESTAMP: {
      const low = reader.u32le();
      const kind = code === TYPE_DATE ? 'date' : code === TYPE_DATETIME ? 'datetime' : 'timestamp';
      return { kind, value: DateTime.fromPacked(reader.u32le(), low) };
    }
    case TYPE_TIME:
      return { kind: 'time', value: Number(BigInt.asIntN(64, reader.u64le())) / NANOS_PER_MICRO };
    case TYPE_ARRAY:
      return decodeArray(reader);
    case TYPE_OBJECT:
      return decodeObject(reader);
    default:
      throw new AssertionError(`unknown JSON type code ${code}`);
  }
}

function decodeLiteral(literal: number): null | boolean {
  return literal === LITERAL_NULL ? null : literal === LITERAL_TRUE;
}

function decodeOpaque(reader: ByteReader): JsonNode {
  const fieldType = reader.u8();
  const bytes = reader.bytes(Number(reader.uvarint()));
  if (fieldType !== DECIMAL_FIELD_TYPE) return { kind: 'opaque', fieldType, bytes: Uint8Array.from(bytes) };
  const precision = bytes[0] ?? 0;
  const scale = bytes[1] ?? 0;
  if (bytes.length < 2 + decimalBinarySize(precision, scale)) throw new AssertionError('truncated decimal in JSON');
  return decodeDecimalBinary((index) => bytes[index] as number, 2, precision, scale);
}

function decodeArray(reader: ByteReader): JsonNode {
  const start = reader.position;
  const count = reader.u32le();
  const cells: JsonNode[] = [];
  for (let i = 0; i < count; i++) cells.push(decodeEntry(reader, start, start + CONTAINER_HEADER + i * VALUE_ENTRY));
  return cells;
}

function decodeObject(reader: ByteReader): JsonNode {
  const start = reader.position;
  const count = reader.u32le();
  const valueEntries = start + CONTAINER_HEADER + count * KEY_ENTRY_BYTES;
  const members = new Map<string, JsonNode>();
  for (let i = 0; i < count; i++)
    members.set(decodeKey(reader, start, i), decodeEntry(reader, start, valueEntries + i * VALUE_ENTRY));
  return members;
}

function decodeKey(reader: ByteReader, start: number, index: number): string {
  const offset = reader.moveTo(start + CONTAINER_HEADER + index * KEY_ENTRY_BYTES).u32le();
  const length = reader.u16le();
  return reader.moveTo(start + offset).utf8(length);
}

/** Decodes the value of one entry of the container at `start`. */
function decodeEntry(reader: ByteReader, start: number, entry: number): JsonNode {
  const code = reader.moveTo(entry).u8();
  const offset = reader.u32le();
  return code === TYPE_LITERAL ? decodeLiteral(offset & 255) : decodePayload(reader.moveTo(start + offset), code);
}
