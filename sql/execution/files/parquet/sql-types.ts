/** Chooses the MySQL column type for a primitive Parquet column. */

import type { SchemaElement } from 'hyparquet';
import { MAX_DECIMAL_SCALE } from '../../../../engine/index.ts';
import type { DurationUnit } from './arrow-types.ts';

const MAX_DECIMAL_PRECISION = 65;

export interface StoredType {
  readonly type: string;
  /** Set for durations and intervals. It is what a column of numbers counts. */
  readonly unit?: DurationUnit;
  /** The writer saw no value, and so could not tell the type. */
  readonly isAlwaysNull?: boolean;
  /** The type in another file, if no column holds both. */
  readonly conflict?: string;
}

/** In each list, a type holds all values of those before it. */
const WIDER_TYPES = [
  ['INT', 'BIGINT'],
  ['INT UNSIGNED', 'BIGINT'],
  ['INT', 'DOUBLE'],
  ['FLOAT', 'DOUBLE'],
  ['DATE', 'DATETIME(6)'],
  ['LONGTEXT', 'LONGBLOB'],
];
const WIDER_DURATION_TYPES = [['TIME(6)', 'BIGINT', 'VARCHAR(64)']];

/** Returns the type for a field that two files have. */
export function commonType(earlier: StoredType | undefined, next: StoredType): StoredType {
  if (earlier === undefined || earlier.isAlwaysNull === true) return next;
  if (next.isAlwaysNull === true || earlier.conflict !== undefined) return earlier;
  const areDurations = earlier.unit !== undefined && next.unit !== undefined;
  if (!areDurations && earlier.unit !== next.unit)
    return { ...earlier, conflict: next.unit === undefined ? next.type : 'a duration' };
  if (earlier.type === next.type) return earlier;
  const order = (areDurations ? WIDER_DURATION_TYPES : WIDER_TYPES).find(
    (types) => types.includes(earlier.type) && types.includes(next.type),
  );
  if (order === undefined) return { ...earlier, conflict: next.type };
  return order.indexOf(earlier.type) < order.indexOf(next.type) ? next : earlier;
}

export function sqlTypeOf(element: SchemaElement): string {
  const { type, converted_type: converted = '', logical_type: logical, precision = 0, scale = 0 } = element;
  const meaning = logical?.type ?? converted;
  if (meaning === 'DECIMAL')
    return precision <= MAX_DECIMAL_PRECISION && scale <= MAX_DECIMAL_SCALE ? `DECIMAL(${precision},${scale})` : 'TEXT';
  if (meaning === 'DATE') return 'DATE';
  if (meaning.startsWith('TIMESTAMP') || type === 'INT96') return 'DATETIME(6)';
  if (meaning.startsWith('TIME')) return 'TIME(6)';
  if (meaning === 'UUID') return 'CHAR(36)';
  if (meaning === 'JSON') return 'JSON';
  if (meaning === 'FLOAT16') return 'FLOAT';
  if (meaning === 'STRING' || meaning === 'UTF8' || meaning === 'ENUM') return 'LONGTEXT';
  if (type === 'BOOLEAN' || type === 'FLOAT' || type === 'DOUBLE') return type;
  if (type !== 'INT32' && type !== 'INT64') return 'LONGBLOB';
  const isUnsigned = converted.startsWith('UINT_') || (logical?.type === 'INTEGER' && !logical.isSigned);
  return `${type === 'INT32' ? 'INT' : 'BIGINT'}${isUnsigned ? ' UNSIGNED' : ''}`;
}
