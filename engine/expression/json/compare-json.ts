/**
 * The order of JSON values (manual, "Comparison and Ordering of JSON Values"): first by type, then by value; numbers of
 * all kinds compare with each other.
 */

import { compareCodePoints } from '../../charset/binary-order.ts';
import type { DateTime } from '../../types/date-time.ts';
import { Decimal } from '../../types/decimal.ts';
import { isJsonArray, isJsonObject, type JsonNode, type JsonObject, type JsonTemporal } from '../../types/json.ts';
import { compareBytes } from '../compare-bytes.ts';

const TYPE_PRECEDENCE = {
  null: 0,
  number: 1,
  string: 2,
  object: 3,
  array: 4,
  boolean: 5,
  date: 6,
  time: 7,
  datetime: 8,
  opaque: 9,
};

function typePrecedenceOf(node: JsonNode): number {
  if (node === null) return TYPE_PRECEDENCE.null;
  switch (typeof node) {
    case 'bigint':
    case 'number':
      return TYPE_PRECEDENCE.number;
    case 'string':
      return TYPE_PRECEDENCE.string;
    case 'boolean':
      return TYPE_PRECEDENCE.boolean;
    default:
      break;
  }
  if (node instanceof Decimal) return TYPE_PRECEDENCE.number;
  if (isJsonArray(node)) return TYPE_PRECEDENCE.array;
  if (isJsonObject(node)) return TYPE_PRECEDENCE.object;
  const { kind } = node as Exclude<typeof node, readonly JsonNode[]>;
  return kind === 'timestamp' ? TYPE_PRECEDENCE.datetime : TYPE_PRECEDENCE[kind];
}

/** ORDER BY compares arrays and objects by their number of elements only. */
export function compareJsonForSorting(left: JsonNode, right: JsonNode): number {
  const rank = typePrecedenceOf(left);
  if (rank !== typePrecedenceOf(right)) return compareJson(left, right);
  if (rank === TYPE_PRECEDENCE.array)
    return (left as readonly JsonNode[]).length - (right as readonly JsonNode[]).length;
  if (rank === TYPE_PRECEDENCE.object) return (left as JsonObject).size - (right as JsonObject).size;
  return compareJson(left, right);
}

export function compareJson(left: JsonNode, right: JsonNode): number {
  const rank = typePrecedenceOf(left);
  const other = typePrecedenceOf(right);
  if (rank !== other) return rank - other;
  switch (rank) {
    case TYPE_PRECEDENCE.null:
      return 0;
    case TYPE_PRECEDENCE.number:
      return compareJsonNumbers(left as bigint, right as bigint);
    case TYPE_PRECEDENCE.string:
      return compareCodePoints(left as string, right as string);
    case TYPE_PRECEDENCE.boolean:
      return Number(left) - Number(right);
    case TYPE_PRECEDENCE.array:
      return compareArrays(left as readonly JsonNode[], right as readonly JsonNode[]);
    case TYPE_PRECEDENCE.object:
      return compareObjects(left as JsonObject, right as JsonObject);
    case TYPE_PRECEDENCE.opaque:
      return compareBytes((left as { bytes: Uint8Array }).bytes, (right as { bytes: Uint8Array }).bytes);
    default:
      return compareTemporals(left as JsonTemporal, right as JsonTemporal);
  }
}

function compareJsonNumbers(left: number | bigint | Decimal, right: number | bigint | Decimal): number {
  if (left instanceof Decimal || right instanceof Decimal) return decimalOf(left).compare(decimalOf(right));
  return left < right ? -1 : left > right ? 1 : 0;
}

function decimalOf(value: number | bigint | Decimal): Decimal {
  if (value instanceof Decimal) return value;
  return typeof value === 'bigint' ? Decimal.fromInt(value) : Decimal.fromDouble(value);
}

function compareTemporals(left: JsonTemporal, right: JsonTemporal): number {
  if (typeof left.value === 'number') return left.value - (right.value as number);
  return left.value.compare(right.value as DateTime);
}

function compareArrays(left: readonly JsonNode[], right: readonly JsonNode[]): number {
  const shorter = Math.min(left.length, right.length);
  for (let i = 0; i < shorter; i++) {
    const order = compareJson(left[i]!, right[i]!);
    if (order !== 0) return order;
  }
  return left.length - right.length;
}

/** Equality follows MySQL. The order of unequal objects is arbitrary but consistent. */
function compareObjects(left: JsonObject, right: JsonObject): number {
  if (left.size !== right.size) return left.size - right.size;
  const others = [...right];
  let i = 0;
  for (const [key, value] of left) {
    const [otherKey, otherValue] = others[i++]!;
    if (key !== otherKey) return compareCodePoints(key, otherKey);
    const order = compareJson(value, otherValue);
    if (order !== 0) return order;
  }
  return 0;
}
