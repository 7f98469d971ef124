/**
 * A value of a JSON document on its way into a typed result, as JSON_TABLE's columns and JSON_VALUE's RETURNING have it:
 * what is missing and what does not fit is NULL, a default or an error, as the statement says.
 */

import { SqlError } from '../../errors/sql-error.ts';
import type { Datum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import { fieldTypes } from '../../types/field-types.ts';
import { isJsonArray, isJsonObject, Json, type JsonNode } from '../../types/json.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { type ColumnAssigner, columnAssigner } from './assign.ts';

/** What ON EMPTY and ON ERROR answer; a default is converted as what is found is. */
export type JsonResponse =
  | { readonly kind: 'null' }
  | { readonly kind: 'error' }
  | { readonly kind: 'default'; readonly value: JsonNode };

/** The errors that ERROR ON EMPTY and ERROR ON ERROR raise. */
export interface JsonFaults {
  missing(): SqlError;
  /** An array or object for a scalar; undefined where its text will do. */
  composite?: (() => SqlError) | undefined;
  unfit(cause: SqlError): SqlError;
}

export interface JsonMember {
  readonly name: string;
  readonly type: FieldType;
  readonly onEmpty: JsonResponse;
  readonly onError: JsonResponse;
}

/** `strict` is a context in which data errors are thrown; `node` undefined where the path leads nowhere. */
export type JsonMemberReader = (strict: EvaluationContext, node: JsonNode | undefined) => Datum;

export function jsonMemberReader(member: JsonMember, faults: JsonFaults): JsonMemberReader {
  const convert = conversion(member.type, member.name);
  const { onEmpty, onError } = member;
  const respond = (strict: EvaluationContext, response: JsonResponse, error: () => SqlError): Datum => {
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

/** Strings lose their quotes where text is wanted; numbers are read by JSON's rules. */
function conversion(type: FieldType, name: string): (context: EvaluationContext, node: JsonNode) => Datum {
  if (type.class === 'json') return (_context, node) => new Json(node);
  const target = { name, type };
  const ofJson: ColumnAssigner = columnAssigner(fieldTypes.json(), target);
  const isNumber = type.class === 'int' || type.class === 'real' || type.class === 'decimal';
  if (isNumber && type.name !== 'year') return (context, node) => ofJson(context, new Json(node), 1);
  const ofText = columnAssigner(fieldTypes.longtext(), target);
  return (context, node) => (typeof node === 'string' ? ofText(context, node, 1) : ofJson(context, new Json(node), 1));
}
