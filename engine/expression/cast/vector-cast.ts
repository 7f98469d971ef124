/** Conversions to VECTOR. An invalid value is an error in every SQL mode, because no vector is near to it. */

import { dimensionOf, parseVector, vectorOfBytes, vectorType } from '../../embedding/vector-value.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import type { NonNullDatum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import type { Expression } from '../expression.ts';
import { castNode } from './implicit-cast.ts';

type ToVector = (value: NonNullDatum) => Uint8Array;

/** Matches a control character other than white space. */
const CONTROL_CHARACTER_PATTERN = /[^\t\n\r -\uffff]/;

/** A search converts the same parameter in several expressions, and for each batch of rows. */
let lastParsed: { readonly text: string; readonly vector: Uint8Array } | undefined;
const MAX_CACHED_INPUT_LENGTH = 1 << 19;

function vectorReaderFor(from: FieldType): ToVector {
  if (from.vector !== undefined) return (value) => value as Uint8Array;
  return (value) => {
    if (value instanceof Uint8Array && from.geometry === undefined) return vectorOfBytes(value);
    if (from.class === 'json') return parseVector(String(value));
    if (typeof value !== 'string') throw sqlErrors.notAVector(from.geometry?.kind ?? from.name);
    if (value === lastParsed?.text) return lastParsed.vector;
    // Some drivers send bytes as a character string.
    if (CONTROL_CHARACTER_PATTERN.test(value)) return vectorOfBytes(from.charset.encode(value));
    const vector = parseVector(value);
    if (value.length <= MAX_CACHED_INPUT_LENGTH) lastParsed = { text: value, vector };
    return vector;
  };
}

/** Returns the conversion to the vector type `to`, which throws error 1105. */
export function vectorConverter(from: FieldType, to: FieldType): ToVector {
  const read = vectorReaderFor(from);
  const dimension = to.vector?.dimension;
  return (value) => {
    const vector = read(value);
    if (dimension !== undefined && dimensionOf(vector) !== dimension)
      throw sqlErrors.wrongDimension(dimensionOf(vector), dimension);
    return vector;
  };
}

/** Returns whether `value`, which was converted to `vector`, was a string of packed floats. */
export function wasPackedFloatInput(value: NonNullDatum, vector: Uint8Array): boolean {
  return typeof value === 'string' ? CONTROL_CHARACTER_PATTERN.test(value) : value === vector;
}

export function isVector({ type }: { readonly type: FieldType }): boolean {
  return type.vector !== undefined;
}

/** Returns whether the expression or one of its parts is a vector. */
export function involvesVectors(expression: Expression): boolean {
  return isVector(expression) || (expression.kind === 'call' && expression.args.some(involvesVectors));
}

export function castToVector(expression: Expression): Expression {
  return isVector(expression) ? expression : castNode(expression, vectorType());
}
