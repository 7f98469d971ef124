/** Histograms for ANALYZE TABLE … UPDATE HISTOGRAM and information_schema.column_statistics. */

import {
  DateTime,
  type Datum,
  Decimal,
  type FieldType,
  isJsonArray,
  isJsonObject,
  Json,
  type JsonNode,
  parseJsonText,
  timeOfDayText,
} from '../../../engine/index.ts';

/** A value of the column and how many of the rows have it. */
export interface CountedValue {
  readonly value: Datum;
  readonly rows: number;
}

export interface HistogramSample {
  /** The non-NULL values, in the column's order. */
  readonly values: readonly CountedValue[];
  readonly nulls: number;
  readonly rows: number;
  readonly fraction: number;
}

const DECIMAL_TAG_PREFIX = 'decimal:';

/** Parses a stored histogram. */
export function histogramJson(text: string): Json {
  return new Json(withDecimals(parseJsonText(text, 1, 'histogram')));
}

function withDecimals(node: JsonNode): JsonNode {
  if (typeof node === 'string' && node.startsWith(DECIMAL_TAG_PREFIX))
    return Decimal.parse(node.slice(DECIMAL_TAG_PREFIX.length)) ?? node;
  if (isJsonArray(node)) return node.map(withDecimals);
  return isJsonObject(node) ? new Map([...node].map(([key, value]) => [key, withDecimals(value)])) : node;
}

/**
 * Returns MySQL's JSON document as text: a singleton histogram if each value can have a bucket, otherwise an
 * equi-height one.
 */
export function histogramDocument(
  type: FieldType,
  { values, nulls, rows, fraction }: HistogramSample,
  buckets: number,
  atMicros: number,
): string {
  const isSingleton = values.length <= buckets;
  const share = (count: number): string => String(rows === 0 ? 0 : count / rows);
  const height = isSingleton ? 0 : Math.ceil(values.reduce((sum, value) => sum + value.rows, 0) / buckets);
  const shown: string[] = [];
  let [passed, inside, first] = [0, 0, 0];
  for (const [i, { value, rows: count }] of values.entries()) {
    passed += count;
    inside += count;
    if (inside < height && i < values.length - 1) continue;
    const end = `${valueText(type, value)}, ${share(passed)}`;
    shown.push(isSingleton ? `[${end}]` : `[${valueText(type, values[first]!.value)}, ${end}, ${i - first + 1}]`);
    [inside, first] = [0, i + 1];
  }
  const time = DateTime.fromEpochMicros(atMicros);
  return `{"buckets": [${shown.join(', ')}], ${[
    `"data-type": "${dataType(type)}"`,
    `"null-values": ${share(nulls)}`,
    `"collation-id": ${collationId(type)}`,
    `"last-updated": "${time?.toString(6) ?? ''}"`,
    `"sampling-rate": ${fraction}`,
    `"histogram-type": "${isSingleton ? 'singleton' : 'equi-height'}"`,
    `"number-of-buckets-specified": ${buckets}`,
  ].join(', ')}}`;
}

/** The id of latin1_swedish_ci, which MySQL reports for numeric and temporal columns. */
const NUMERIC_COLLATION_ID = 8;

function collationId({ class: typeClass, name, collation }: FieldType): number {
  const isText = typeClass === 'string' || typeClass === 'bytes' || typeClass === 'enum' || typeClass === 'set';
  return isText || name === 'bit' ? collation.id : NUMERIC_COLLATION_ID;
}

function dataType({ class: typeClass, name, unsigned }: FieldType): string {
  switch (typeClass) {
    case 'int':
      return unsigned && name !== 'bit' && name !== 'year' ? 'uint' : 'int';
    case 'real':
      return 'double';
    case 'bytes':
      return 'string';
    case 'datetime':
      return name === 'date' ? 'date' : 'datetime';
    default:
      return typeClass;
  }
}

function valueText(type: FieldType, value: Datum): string {
  if (typeof value === 'string' || value instanceof Uint8Array) {
    const bytes = typeof value === 'string' ? Buffer.from(value, 'utf8') : Buffer.from(value);
    return `"base64:type254:${bytes.toString('base64')}"`;
  }
  if (type.class === 'datetime') {
    const time = value as DateTime;
    return `"${type.name === 'date' ? time.toDateString() : time.toString(6)}"`;
  }
  if (type.class === 'time') {
    const micros = value as number;
    return `"${micros < 0 ? '-' : ''}${timeOfDayText(Math.abs(micros), 6)}"`;
  }
  // JSON text has no decimal type, so decimals get a prefix that `histogramJson` recognizes.
  return type.class === 'decimal' ? `"${DECIMAL_TAG_PREFIX}${value}"` : String(value);
}

/** Returns the number of buckets that was requested for a result of `histogramDocument`. */
export function requestedBuckets(document: string): number {
  return (JSON.parse(document) as { 'number-of-buckets-specified': number })['number-of-buckets-specified'];
}
