/**
 * Converts a value inside a JSON document to a SQL type, for the columns of JSON_TABLE and for JSON_VALUE … RETURNING.
 * The ON EMPTY and ON ERROR clauses decide whether a missing or unsuitable value gives NULL, a default or an error.
 */

import { SqlError } from '../../errors/sql-error.ts';
import { LENIENT_DATES, parseDateTime } from '../../types/date-time-parse.ts';
import type { Datum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import { fieldTypes } from '../../types/field-types.ts';
import { isJsonArray, isJsonObject, Json, type JsonNode } from '../../types/json.ts';
import { parseTime, timeText } from '../../types/time-value.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { type ColumnAssigner, columnAssigner } from './assign.ts';

/** The action of an ON EMPTY or ON ERROR clause. A default is converted in the same way as a value that was found. */
export type OnEmptyOrErrorAction =
  { readonly kind: 'null' } | { readonly kind: 'error' } | { readonly kind: 'default'; readonly value: JsonNode };

/** The errors that ERROR ON EMPTY and ERROR ON ERROR raise. */
export interface JsonMemberErrors {
  missing(): SqlError;
  /** The error for an array or object in a scalar column. If it is undefined, the JSON text is used instead. */
  composite?: (() => SqlError) | undefined;
  unfit(cause: SqlError): SqlError;
}

export interface JsonMember {
  readonly name: string;
  readonly type: FieldType;
  readonly onEmpty: OnEmptyOrErrorAction;
  readonly onError: OnEmptyOrErrorAction;
  /** Whether characters after a date or time, such as the Z of ISO 8601, are ignored instead of being an error. */
  readonly ignoresTemporalSuffix?: boolean;
}

/** `strict` is a context that throws data errors. `node` is undefined if the path matches nothing. */
export type JsonMemberReader = (strict: EvaluationContext, node: JsonNode | undefined) => Datum;

export function jsonMemberReader(member: JsonMember, faults: JsonMemberErrors): JsonMemberReader {
  const convert = jsonToTypeConverter(member);
  const { onEmpty, onError } = member;
  const respond = (strict: EvaluationContext, response: OnEmptyOrErrorAction, error: () => SqlError): Datum => {
    if (response.kind === 'error') throw error();
    if (response.kind === 'null' || response.value === null) return null;
    return convert(strict, response.value);
  };
  return (strict, node) => {
    if (node === undefined) return respond(strict, onEmpty, () => faults.missing());
    if (node === null) return null;
    const { composite } = faults;
    const isComposite = isJsonArray(node) || isJsonObject(node);
    if (isComposite && composite !== undefined && member.type.class !== 'json') {
      return respond(strict, onError, composite);
    }
    try {
      return convert(strict, node);
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      return respond(strict, onError, () => faults.unfit(error));
    }
  };
}

/** JSON strings are unquoted for non-numeric targets. Numeric targets use the JSON conversion rules. */
function jsonToTypeConverter(member: JsonMember): (context: EvaluationContext, node: JsonNode) => Datum {
  const { type, name } = member;
  if (type.class === 'json') return (_context, node) => new Json(node);
  const target = { name, type };
  const ofJson: ColumnAssigner = columnAssigner(fieldTypes.json(), target);
  const isNumber = type.class === 'int' || type.class === 'real' || type.class === 'decimal';
  if (isNumber && type.name !== 'year') return (context, node) => ofJson(context, new Json(node), 1);
  const ofText = columnAssigner(fieldTypes.longtext(), target);
  return (context, node) => {
    if (typeof node !== 'string') return ofJson(context, new Json(node), 1);
    return ofText(context, member.ignoresTemporalSuffix === true ? withoutTemporalSuffix(node, type) : node, 1);
  };
}

/** Returns the date or time with which the text begins, or the text itself if it has nothing else or is invalid. */
function withoutTemporalSuffix(text: string, type: FieldType): string {
  if (type.class === 'time') {
    const parsed = parseTime(text);
    // The year of a date with a T would be read as minutes and seconds.
    const isTime = parsed?.truncated === true && !parsed.outOfRange && !/^\s*\d+-\d+-\d+(?!\d|\s+\d)/.test(text);
    return isTime ? timeText(parsed.value, 6) : text;
  }
  const parsed = type.class === 'datetime' ? parseDateTime(text, LENIENT_DATES) : undefined;
  return parsed?.truncated === true ? parsed.value.toString(6) : text;
}
