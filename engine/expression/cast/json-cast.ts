/** Casts between JSON and the other type classes. */

import { defined } from '../../../base/index.ts';
import { vectorText } from '../../embedding/vector-value.ts';
import { bytesOfBinaryString } from '../../encoding/text-bytes.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { geoJson } from '../../geometry/geojson.ts';
import { readGeometry } from '../../geometry/wkb.ts';
import type { DateTime } from '../../types/date-time.ts';
import { canonicalInt, type Datum, type NonNullDatum } from '../../types/datum.ts';
import { Decimal, parseDecimalPrefix } from '../../types/decimal.ts';
import { Json, type JsonNode } from '../../types/json.ts';
import { parseDoublePrefix } from '../../types/number-parse.ts';
import { COMPARISONS } from '../compare.ts';
import { reportDataError } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import type { Expression } from '../expression.ts';
import { parseJsonText } from '../json/parse-json.ts';
import { intOfDecimal, intOfReal } from './number-text.ts';
import { valueFormatterOf } from './text-of.ts';

type Converter = (context: EvaluationContext, value: NonNullDatum) => Datum;

/** Implements CAST(value AS JSON): strings are parsed, and other values become JSON scalars. */
export function jsonConverter(source: Expression): Converter {
  const from = source.type;
  if (from.class === 'json') return (_context, value) => value;
  if (from.class === 'string') {
    return (context, value) => new Json(parseJsonText(value as string, 1, 'cast_as_json', context.memory));
  }
  const toNode = jsonNodeOf(source);
  return (_context, value) => new Json(toNode(value));
}

/**
 * Returns the conversion of a SQL value to a JSON value without parsing, as JSON_ARRAY, JSON_OBJECT and comparisons
 * with JSON use it.
 */
export function jsonNodeOf(source: Expression): (value: NonNullDatum) => JsonNode {
  const from = source.type;
  switch (from.class) {
    case 'json':
      return (value) => (value as Json).root;
    case 'int':
      if (isBooleanCall(source)) return (value) => value !== 0;
      if (from.name === 'bit') {
        const text = valueFormatterOf(from);
        return (value) => ({ kind: 'opaque', fieldType: 16, bytes: bytesOfBinaryString(text(value)) });
      }
      return (value) => BigInt(value as number | bigint);
    case 'real':
      return (value) => value as number;
    case 'decimal':
      return (value) => value as Decimal;
    case 'datetime':
      return (value) => ({
        kind: from.name as 'date' | 'datetime' | 'timestamp',
        value: (value as DateTime).firstOccurrence(),
      });
    case 'time':
      return (value) => ({ kind: 'time', value: value as number });
    case 'bytes':
      if (from.geometry !== undefined) return geoJsonOf;
      if (from.vector !== undefined) return (value) => JSON.parse(vectorText(value as Uint8Array)) as number[];
      return (value) => ({ kind: 'opaque', fieldType: OPAQUE_TYPES[from.name] ?? 252, bytes: value as Uint8Array });
    case 'null':
      return () => null;
    default:
      return valueFormatterOf(from);
  }
}

/** Converts a geometry as ST_AsGeoJSON does. */
function geoJsonOf(value: NonNullDatum): JsonNode {
  const geometry = defined(readGeometry(value as Uint8Array), 'a geometry can be read');
  return geoJson(geometry.shape, Number.MAX_SAFE_INTEGER);
}

const BOOLEAN_CALLS = new Set([
  ...COMPARISONS,
  'and',
  'or',
  'xor',
  'not',
  'in',
  'like',
  'regexp',
  'is null',
  'is not null',
  'is true',
  'is not true',
  'is false',
  'is not false',
  'isnull',
  'json_valid',
  'json_contains',
  'json_contains_path',
  'json_overlaps',
  'json_schema_valid',
  'member of',
  'regexp_like',
  'strcmp',
]);

/** TRUE, FALSE and predicates become JSON booleans. */
export function isBooleanCall(source: Expression): boolean {
  if (source.kind === 'call') return BOOLEAN_CALLS.has(source.name);
  return source.kind === 'constant' ? source.isBooleanLiteral === true : source.isPredicate === true;
}

/** MySQL's field type numbers of the binary strings other than BLOB. */
const OPAQUE_TYPES: Readonly<Record<string, number>> = {
  binary: 254,
  varbinary: 15,
  tinyblob: 249,
  mediumblob: 250,
  longblob: 251,
};

/** Reports error 3156, usually as a warning. `to` names the target type. */
export function reportInvalidJsonCast(context: EvaluationContext, to: string): void {
  reportDataError(context, sqlErrors.invalidJsonValueForCast(to, '', 1));
}

/** Returns undefined unless the node is a number or a boolean. */
export function decimalOfJsonNumber(node: JsonNode): Decimal | undefined {
  if (typeof node === 'bigint') return Decimal.fromInt(canonicalInt(node));
  if (typeof node === 'number') return Decimal.fromDouble(node);
  if (typeof node === 'boolean') return node ? Decimal.one : Decimal.zero;
  return node instanceof Decimal ? node : undefined;
}

/** Converts a JSON scalar to a decimal. `to` names the target type in the warning. */
export function jsonToDecimal(context: EvaluationContext, { root }: Json, to: string): Decimal {
  if (typeof root === 'string') {
    const { value, length } = parseDecimalPrefix(root);
    if (value === undefined || length < root.length) reportInvalidJsonCast(context, to);
    return value ?? Decimal.zero;
  }
  const number = decimalOfJsonNumber(root);
  if (number === undefined) reportInvalidJsonCast(context, to);
  return number ?? Decimal.zero;
}

/** A double is rounded half to even, a decimal half away from zero, and a string is read up to its first non-digit. */
export function jsonToInt(context: EvaluationContext, json: Json, unsigned: boolean): number | bigint {
  const { root } = json;
  if (typeof root === 'number' && Math.abs(root) < 2 ** 63) return intOfReal(root, unsigned);
  if (typeof root === 'number' && !unsigned) {
    reportDataError(context, sqlErrors.jsonValueOutOfRange('INTEGER', '', 1));
    return intOfReal(root, unsigned);
  }
  if (typeof root === 'bigint') return canonicalInt(unsigned ? BigInt.asUintN(64, root) : BigInt.asIntN(64, root));
  if (typeof root !== 'string') return intOfDecimal(context, jsonToDecimal(context, json, 'INTEGER'), unsigned);
  const digits = /^\s*[+-]?\d+/.exec(root)?.[0];
  if (digits !== root) reportInvalidJsonCast(context, 'INTEGER');
  return intOfDecimal(context, parseDecimalPrefix(digits ?? '').value ?? Decimal.zero, unsigned);
}

export function jsonToReal(context: EvaluationContext, value: Json): number {
  const { root } = value;
  switch (typeof root) {
    case 'bigint':
    case 'boolean':
      return Number(root);
    case 'number':
      return root;
    case 'string': {
      const { value: number, truncated } = parseDoublePrefix(root);
      if (truncated) reportInvalidJsonCast(context, 'DOUBLE');
      return number;
    }
    default:
      if (root instanceof Decimal) return root.toNumber();
      reportInvalidJsonCast(context, 'DOUBLE');
      return 0;
  }
}
