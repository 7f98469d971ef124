/**
 * The constants of TiDB's row format v2: `128 ‖ flags ‖ u16 not-null count ‖ u16 null count ‖ column ids ‖ end offsets
 * ‖ values`. The ids of non-null columns come first, and each group is ascending. Ids take one byte and offsets two, or
 * four bytes each in a large row (bit 0 of the flags). Numbers are little-endian.
 *
 * Integers, ENUM, SET and BIT take 1, 2, 4 or 8 bytes. A datetime is packed into such an integer, and a time is in
 * nanoseconds. A float is in memcomparable form, a decimal includes its precision and scale, and strings are UTF-8.
 */

import type { FieldType } from '../types/field-type.ts';

export const ROW_VERSION = 128;
export const LARGE_FLAG = 1;
export const HEADER_BYTES = 6;
/** 64-bit values are read and written as two 32-bit halves, which avoids bigints. */
export const TWO_32 = 0x1_0000_0000;
export const SIGN_BIT = 0x80000000;
export const NANOS_PER_MICRO = 1000;

/** The encoding of a column's values. It is a small integer, so that hot loops can switch on it cheaply. */
export type ValueLayout = number;
export const LAYOUT_INT = 0;
export const LAYOUT_UINT = 1;
export const LAYOUT_TEXT = 2;
export const LAYOUT_BYTES = 3;
export const LAYOUT_DATETIME = 4;
export const LAYOUT_TIMESTAMP = 5;
export const LAYOUT_TIME = 6;
export const LAYOUT_REAL = 7;
export const LAYOUT_DECIMAL = 8;
export const LAYOUT_JSON = 9;

export function layoutOf(type: FieldType): ValueLayout {
  switch (type.class) {
    case 'int':
      return type.unsigned && type.name !== 'year' ? LAYOUT_UINT : LAYOUT_INT;
    case 'enum':
    case 'set':
      return LAYOUT_UINT;
    case 'string':
    case 'null':
      return LAYOUT_TEXT;
    case 'bytes':
      return LAYOUT_BYTES;
    case 'datetime':
      return type.name === 'timestamp' ? LAYOUT_TIMESTAMP : LAYOUT_DATETIME;
    case 'time':
      return LAYOUT_TIME;
    case 'real':
      return LAYOUT_REAL;
    case 'decimal':
      return LAYOUT_DECIMAL;
    case 'json':
      return LAYOUT_JSON;
  }
}
