/** Casts between JSON and the other type classes. */

import { defined } from '../../../base/index.ts';
import { vectorText } from '../../embedding/vector-value.ts';
import { bytesOfBinaryString } from '../../encoding/text-bytes.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { geoJson } from '../../geometry/geojson.ts';
import { readGeometry } from '../../geometry/wkb.ts';
import type { DateTime } from '../../types/date-time.ts';
import type { Datum } from '../../types/datum.ts';
import { Decimal, parseDecimalPrefix } from '../../types/decimal.ts';
import type { FieldType } from '../../types/field-type.ts';
import { Json, type JsonNode } from '../../types/json.ts';
import { parseDoublePrefix } from '../../types/number-parse.ts';
import { reportDataError } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import type { Expression } from '../expression.ts';
import { parseJsonText } from '../json/parse-json.ts';
import { textFunction } from './text-of.ts';

type Value = Exclude<Datum, null>;
type Converter = (context: EvaluationContext, value: Value) => Datum;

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
export function jsonNodeOf(source: Expression): (value: Value) => JsonNode {
  const from = source.type;
  switch (from.class) {
    case 'json':
      return (value) => (value as Json).root;
    case 'int':
      if (isBooleanCall(source)) return (value) => value !== 0;
      if (from.name === 'bit') {
        const text = textFunction(from);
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
      return (value) => ({ kind: 'opaque', fieldType: opaqueType(from), bytes: value as Uint8Array });
    case 'null':
      return () => null;
    default: {
      const text = textFunction(from);
      return (value) => text(value);
    }
  }
}

/** Converts a geometry as ST_AsGeoJSON does. */
function geoJsonOf(value: Value): JsonNode {
  const geometry = defined(readGeometry(value as Uint8Array), 'a geometry can be read');
  return geoJson(geometry.shape, Number.MAX_SAFE_INTEGER);
}

const BOOLEAN_CALLS = new Set([
  '=',
  '<=>',
  '<>',
  '<',
  '<=',
  '>',
  '>=',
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
function isBooleanCall(source: Expression): boolean {
  if (source.kind === 'call') return BOOLEAN_CALLS.has(source.name);
  return source.kind === 'constant' ? source.isBooleanLiteral === true : source.isPredicate === true;
}

function opaqueType(type: FieldType): number {
  switch (type.name) {
    case 'binary':
      return 254;
    case 'varbinary':
      return 15;
    case 'tinyblob':
      return 249;
    case 'mediumblob':
      return 250;
    case 'longblob':
      return 251;
    default:
      return 252;
  }
}

/** Reports error 3156, usually as a warning. `to` names the target type. */
export function reportInvalidJsonCast(context: EvaluationContext, to: string): void {
  reportDataError(context, sqlErrors.invalidJsonValueForCast(to, '', 1));
}

/** Converts a JSON scalar to a decimal. `to` names the target type in the warning. */
export function jsonToDecimal(context: EvaluationContext, value: Json, to: string): Decimal {
  const { root } = value;
  if (root instanceof Decimal) return root;
  switch (typeof root) {
    case 'bigint':
      return Decimal.fromInt(Number.isSafeInteger(Number(root)) ? Number(root) : root);
    case 'number':
      return Decimal.fromDouble(root);
    case 'boolean':
      return Decimal.fromInt(root ? 1 : 0);
    case 'string': {
      const { value: number, length } = parseDecimalPrefix(root);
      if (number === undefined || length < root.length) reportInvalidJsonCast(context, to);
      return number ?? Decimal.zero;
    }
    default:
      reportInvalidJsonCast(context, to);
      return Decimal.zero;
  }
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
