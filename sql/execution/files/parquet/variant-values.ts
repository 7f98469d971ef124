/**
 * Converts the binary encoding of VARIANT to JSON text, as a binary string. The library's decoder would round decimals.
 *
 * https://github.com/apache/parquet-format/blob/master/VariantEncoding.md
 */

import type { SchemaElement } from 'hyparquet';

export type JsonConverter = (value: unknown) => string;
type Element = Omit<SchemaElement, 'name'>;
type Primitive = readonly [element: Element, read: (bytes: Buffer) => unknown];

/** The nesting limit of MySQL's JSON type. */
export const MAX_DEPTH = 100;
const BASIC_TYPE = { primitive: 0, shortString: 1, object: 2 } as const;
const CONSTANTS = ['null', 'true', 'false'];
/** The sizes of the three decimals, by their type ids. */
const DECIMAL_BYTES: Readonly<Record<number, number>> = { 8: 4, 9: 8, 10: 16 };
const STRING: Element = { type: 'BYTE_ARRAY', converted_type: 'UTF8' };

function part(bytes: Buffer, start: number, length: number): Buffer {
  if (length < 0 || start + length > bytes.length) throw new Error('a VARIANT value is damaged');
  return bytes.subarray(start, start + length);
}

const int64 = (bytes: Buffer): bigint => bytes.readBigInt64LE();
const sized = (bytes: Buffer): Buffer => part(bytes, 4, bytes.readUInt32LE());

function timestamp(isAdjustedToUTC: boolean, unit: 'MICROS' | 'NANOS'): Primitive {
  return [{ type: 'INT64', logical_type: { type: 'TIMESTAMP', isAdjustedToUTC, unit } }, int64];
}

/** The Parquet type that equals each other primitive type, by its id. */
const PRIMITIVES: Readonly<Record<number, Primitive>> = {
  3: [{ type: 'INT32' }, (bytes) => bytes.readInt8()],
  4: [{ type: 'INT32' }, (bytes) => bytes.readInt16LE()],
  5: [{ type: 'INT32' }, (bytes) => bytes.readInt32LE()],
  6: [{ type: 'INT64' }, int64],
  7: [{ type: 'DOUBLE' }, (bytes) => bytes.readDoubleLE()],
  11: [{ type: 'INT32', converted_type: 'DATE' }, (bytes) => bytes.readInt32LE()],
  12: timestamp(true, 'MICROS'),
  13: timestamp(false, 'MICROS'),
  14: [{ type: 'FLOAT' }, (bytes) => bytes.readFloatLE()],
  15: [{ type: 'BYTE_ARRAY' }, sized],
  16: [STRING, sized],
  17: [{ type: 'INT64', converted_type: 'TIME_MICROS' }, int64],
  18: timestamp(true, 'NANOS'),
  19: timestamp(false, 'NANOS'),
  20: [{ type: 'FIXED_LEN_BYTE_ARRAY', logical_type: { type: 'UUID' } }, (bytes) => part(bytes, 0, 16)],
};

export class VariantDecoder {
  readonly #converterOf: (element: Element) => JsonConverter;
  readonly #string: JsonConverter;
  /** By type id, and for decimals also by scale. */
  readonly #converters = new Map<number, JsonConverter>();

  /** `converterOf` returns the converter for the values of a primitive Parquet type. */
  constructor(converterOf: (element: Element) => JsonConverter) {
    this.#converterOf = converterOf;
    this.#string = converterOf(STRING);
  }

  /** `metadata` is the dictionary of the keys of objects. */
  json(bytes: Buffer, metadata: Buffer, depth = 0): string {
    if (depth > MAX_DEPTH) throw new Error(`a VARIANT value is nested more than ${MAX_DEPTH} levels deep`);
    const [basicType, header, rest] = [bytes.readUInt8() & 3, bytes.readUInt8() >> 2, bytes.subarray(1)];
    if (basicType === BASIC_TYPE.primitive) return CONSTANTS[header] ?? this.#primitive(header, rest);
    if (basicType === BASIC_TYPE.shortString) return this.#string(part(rest, 0, header));
    const isObject = basicType === BASIC_TYPE.object;
    const countBytes = (header & (isObject ? 16 : 4)) === 0 ? 1 : 4;
    const [count, offsetBytes, idBytes] = [
      rest.readUIntLE(0, countBytes),
      (header & 3) + 1,
      isObject ? ((header >> 2) & 3) + 1 : 0,
    ];
    const offsetsStart = countBytes + count * idBytes;
    const offsetTable = part(rest, offsetsStart, (count + 1) * offsetBytes);
    const values = rest.subarray(offsetsStart + offsetTable.length);
    const offsets = Array.from({ length: count + 1 }, (_, at) => offsetTable.readUIntLE(at * offsetBytes, offsetBytes));
    // Members may be stored in any order. Each gets only its own bytes, so that the text is bounded by the size of the value.
    const order = [...offsets.keys()].sort((a, b) => offsets[a]! - offsets[b]!);
    const items = order.slice(0, -1).map((at, rank) => {
      const item = part(values, offsets[at]!, offsets[order[rank + 1]!]! - offsets[at]!);
      const json = this.json(item, metadata, depth + 1);
      return isObject ? `${this.#key(metadata, rest.readUIntLE(countBytes + at * idBytes, idBytes))}:${json}` : json;
    });
    return isObject ? `{${items.join()}}` : `[${items.join()}]`;
  }

  #key(metadata: Buffer, id: number): string {
    const size = (metadata.readUInt8() >> 6) + 1;
    const number = (at: number): number => metadata.readUIntLE(1 + at * size, size);
    const [count, start, end] = [number(0), number(id + 1), number(id + 2)];
    if (id >= count) throw new Error('a VARIANT value is damaged');
    return this.#string(part(metadata, 1 + (count + 2) * size + start, end - start));
  }

  #primitive(id: number, bytes: Buffer): string {
    const size = DECIMAL_BYTES[id];
    if (size !== undefined) {
      const scale = bytes.readUInt8();
      const bigEndian = Buffer.from(part(bytes, 1, size)).reverse();
      return this.#converter(-1 - scale, { type: 'BYTE_ARRAY', converted_type: 'DECIMAL', scale })(bigEndian);
    }
    const primitive = PRIMITIVES[id];
    if (primitive === undefined) throw new Error(`a VARIANT value has the unknown type ${id}`);
    const [element, read] = primitive;
    return this.#converter(id, element)(read(bytes));
  }

  #converter(key: number, element: Element): JsonConverter {
    const converter = this.#converters.get(key) ?? this.#converterOf(element);
    this.#converters.set(key, converter);
    return converter;
  }
}
