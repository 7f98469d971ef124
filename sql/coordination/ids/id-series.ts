/** The arithmetic of AUTO_INCREMENT values: the range of a column, and a session's increment and offset. */

import { type Datum, type FieldType, INTEGER_BYTES } from '../../../engine/index.ts';
import { MAX_COUNTER_VALUE } from '../../../pd/index.ts';

/** A reservation takes at most one in so many of the ids that a column has left, because a crash wastes it. */
const IDS_LEFT_PER_RESERVED_ID = 256n;
/** The number of bits up to which floating-point types represent every integer. */
const FLOAT_MANTISSA_BITS: Readonly<Record<string, bigint>> = { float: 24n, double: 53n };

/** The session's auto_increment_increment and auto_increment_offset, and the largest value of the column. */
export interface IdSeries {
  readonly increment: bigint;
  readonly offset: bigint;
  readonly max: bigint;
}

/** Returns the series of all ids that a column of this type can hold. */
export function fullIdSeries(type: FieldType): IdSeries {
  const bytes: number | undefined = INTEGER_BYTES[type.name as keyof typeof INTEGER_BYTES];
  if (bytes === undefined) return { increment: 1n, offset: 1n, max: 2n ** (FLOAT_MANTISSA_BITS[type.name] ?? 53n) };
  return { increment: 1n, offset: 1n, max: 2n ** BigInt(8 * bytes - (type.unsigned ? 0 : 1)) - 1n };
}

/** Returns the first id of the series that is not below `from`, or the column's maximum. */
export function nextIdInSeries({ increment, offset, max }: IdSeries, from: bigint): bigint {
  if (increment === 1n) return from < max ? from : max;
  const id = from <= offset ? offset : ((from - offset + increment - 1n) / increment) * increment + offset;
  return id < max ? id : max;
}

/** Returns the position after `id`. MySQL ignores an offset larger than the increment here, but not in `nextIdInSeries`. */
export function counterValueAfterId({ increment, offset }: IdSeries, id: bigint): bigint {
  return offset <= increment ? id + increment : (id / increment + 1n) * increment;
}

/** Returns how many of `wanted` ids after `from` may be reserved ahead of their use, in a column that ends at `max`. */
export function spareIdCount(wanted: bigint, from: bigint, max: bigint): bigint {
  const share = from < max ? (max - from) / IDS_LEFT_PER_RESERVED_ID : 0n;
  return wanted < share ? wanted : share;
}

/** Converts an explicit id to an integer. AUTO_INCREMENT columns may have a floating-point type. */
export function idAsBigInt(id: Datum): bigint {
  return typeof id === 'bigint' ? id : BigInt(Math.trunc(Number(id)));
}

/** A floating-point column can hold larger ids than a counter. */
export function withinCounterLimit(value: bigint): bigint {
  return value < MAX_COUNTER_VALUE ? value : MAX_COUNTER_VALUE;
}

export function largerId(left: bigint, right: bigint): bigint {
  return left > right ? left : right;
}
