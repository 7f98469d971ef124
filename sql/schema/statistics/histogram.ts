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
  const shown = isSingleton ? singletonBuckets(type, values, share) : equiHeightBuckets(type, values, buckets, share);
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

function singletonBuckets(
  type: FieldType,
  values: readonly CountedValue[],
  share: (count: number) => string,
): string[] {
  let passed = 0;
  return values.map(({ value, rows }) => {
    passed += rows;
    return `[${valueText(type, value)}, ${share(passed)}]`;
  });
}

function equiHeightBuckets(
  type: FieldType,
  values: readonly CountedValue[],
  buckets: number,
  share: (count: number) => string,
): string[] {
  const total = values.reduce((sum, { rows }) => sum + rows, 0);
  const height = Math.ceil(total / buckets);
  const shown: string[] = [];
  let [passed, inside, distinct] = [0, 0, 0];
  let first: Datum = null;
  values.forEach(({ value, rows }, i) => {
    if (distinct === 0) first = value;
    passed += rows;
    inside += rows;
    distinct++;
    if (inside < height && i < values.length - 1) return;
    shown.push(`[${valueText(type, first)}, ${valueText(type, value)}, ${share(passed)}, ${distinct}]`);
    [inside, distinct] = [0, 0];
  });
  return shown;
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
