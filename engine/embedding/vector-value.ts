/** Values of the SQL type VECTOR. In memory and in rows, a value is its elements as packed little-endian float32. */

import { viewOf } from '../../base/index.ts';
import { sqlErrors } from '../errors/sql-errors.ts';
import type { FieldType } from '../types/field-type.ts';
import { fieldTypes } from '../types/field-types.ts';

export const MAX_DIMENSION = 16_383;
export const FLOAT_BYTES = 4;

/** Throws error 1105 for a dimension that is out of range. */
export function vectorType(dimension?: number): FieldType {
  if (dimension === 0) throw sqlErrors.zeroDimensions();
  if (dimension !== undefined && dimension > MAX_DIMENSION) throw sqlErrors.tooManyDimensions(MAX_DIMENSION);
  return { ...fieldTypes.longblob(), vector: { dimension } };
}

export function dimensionOf(packed: Uint8Array): number {
  return Math.floor(packed.length / FLOAT_BYTES);
}

/** Returns the elements in a new array. */
export function unpackVector(packed: Uint8Array): Float32Array {
  return new Float32Array(new Uint8Array(packed).buffer, 0, dimensionOf(packed));
}

/** Returns a value that shares the memory of `elements`. Throws error 1105 if they are not a valid vector. */
export function packVector({ buffer, byteOffset, byteLength }: Float32Array): Uint8Array {
  return validateVector(new Uint8Array(buffer, byteOffset, byteLength));
}

function validateVector(packed: Uint8Array): Uint8Array {
  if (packed.length % FLOAT_BYTES !== 0) throw sqlErrors.invalidPackedVector(packed.length);
  if (dimensionOf(packed) > MAX_DIMENSION) throw sqlErrors.tooManyDimensions(MAX_DIMENSION);
  const view = viewOf(packed);
  for (let at = 0; at < packed.length; at += FLOAT_BYTES) {
    const element = view.getFloat32(at, true);
    if (!Number.isFinite(element)) throw Number.isNaN(element) ? sqlErrors.nanInVector() : sqlErrors.infinityInVector();
  }
  return packed;
}

const NUMBER_ARRAY_PATTERN = /^\s*\[[\s\d,.eE+-]*\]\s*$/;

/** Parses a JSON array of numbers. Throws error 1105. */
export function parseVector(text: string): Uint8Array {
  if (!NUMBER_ARRAY_PATTERN.test(text)) {
    if (/\bnan\b/i.test(text)) throw sqlErrors.nanInVector();
    throw /\binf(inity)?\b/i.test(text) ? sqlErrors.infinityInVector() : sqlErrors.invalidVectorText(text);
  }
  // A list that is too long is refused before its numbers take memory.
  if (text.length > 2 * MAX_DIMENSION && text.split(',', MAX_DIMENSION + 1).length > MAX_DIMENSION)
    throw sqlErrors.tooManyDimensions(MAX_DIMENSION);
  try {
    return packVector(new Float32Array(JSON.parse(text) as number[]));
  } catch (error) {
    throw error instanceof SyntaxError ? sqlErrors.invalidVectorText(text) : error;
  }
}

const OPENING_BRACKET = 0x5b;
const SPACE = 0x20;

/**
 * Reads a binary string, which holds packed floats or text. Printable characters in brackets are text. As floats they
 * would end with an element above 10^17 or below 10^-18.
 */
export function vectorOfBytes(bytes: Uint8Array): Uint8Array {
  if (bytes[0] !== OPENING_BRACKET && bytes[0] !== SPACE) return validateVector(bytes);
  const text = Buffer.from(bytes).toString('latin1');
  return /^ *\[[ -~\t\r\n]*\][ \r\n]*$/.test(text) ? parseVector(text) : validateVector(bytes);
}

/** Formats a vector with the fewest digits that preserve each element. */
export function vectorText(packed: Uint8Array): string {
  const view = viewOf(packed);
  const elements: string[] = [];
  for (let i = 0; i < dimensionOf(packed); i++) elements.push(elementText(view.getFloat32(i * FLOAT_BYTES, true)));
  return `[${elements.join(',')}]`;
}

/** The powers of ten that are exact doubles. */
const POWERS_OF_TEN = Array.from({ length: 23 }, (_, exponent) => Number(`1e${exponent}`));
const MIN_SIGNIFICANT_DIGITS = 6;
const MAX_SIGNIFICANT_DIGITS = 9;

function elementText(element: number): string {
  if (element === 0) return Object.is(element, -0) ? '-0' : '0';
  const integerDigits = Math.floor(Math.log10(Math.abs(element))) + 1;
  for (let digits = MIN_SIGNIFICANT_DIGITS; digits <= MAX_SIGNIFICANT_DIGITS; digits++) {
    const power = POWERS_OF_TEN[digits - integerDigits];
    const rounded = power === undefined ? Number(element.toPrecision(digits)) : Math.round(element * power) / power;
    if (Math.fround(rounded) === element) return String(rounded);
  }
  return String(element);
}

/** Compares element by element, and then by length. -0 sorts before 0, so equal vectors have equal bytes. */
export function compareVectors(left: Uint8Array, right: Uint8Array): number {
  const [one, other] = [viewOf(left), viewOf(right)];
  for (let at = 0; at + FLOAT_BYTES <= Math.min(left.length, right.length); at += FLOAT_BYTES) {
    const order =
      one.getFloat32(at, true) - other.getFloat32(at, true) || one.getInt32(at, true) - other.getInt32(at, true);
    if (order !== 0) return Math.sign(order);
  }
  return Math.sign(left.length - right.length);
}
