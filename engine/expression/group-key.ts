/**
 * Hash keys for GROUP BY, DISTINCT, hash joins and IN. Two values get the same key exactly if they are equal under `=`
 * for their type. A key is a number, bigint or string, and one map never mixes keys of different SQL types.
 */

import type { Collation } from '../charset/collation.ts';
import { binaryStringOf } from '../encoding/text-bytes.ts';
import type { DateTime } from '../types/date-time.ts';
import type { Datum } from '../types/datum.ts';
import type { Decimal } from '../types/decimal.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Json } from '../types/json.ts';
import { jsonGroupKey } from './json/group-key-json.ts';

export type GroupKey = number | bigint | string;

/** Returns the key function for non-null values of a type. */
export function groupKeyOf(type: FieldType): (value: Datum) => GroupKey {
  switch (type.class) {
    case 'real':
      return (value) => (value as number) + 0;
    case 'decimal':
      return (value) => decimalKey(value as Decimal);
    case 'string': {
      const { collation } = type;
      if (collation.isBinary && !collation.padSpace) return (value) => value as string;
      return textKey(collation);
    }
    case 'bytes':
      return (value) => binaryStringOf(value as Uint8Array);
    case 'datetime':
      if (type.name === 'timestamp') return (value) => timestampKey(value as DateTime);
      return (value) => datetimeKey(value as DateTime);
    case 'json':
      return (value) => jsonGroupKey((value as Json).root);
    default:
      return (value) => value as number | bigint;
  }
}

/** Only whole seconds become a number, because a date with microseconds would exceed the safe integer range. */
function datetimeKey(value: DateTime): GroupKey {
  const { date, micros } = value;
  return micros % 1_000_000 === 0 ? date * 86_400 + micros / 1_000_000 : `${date}.${micros}`;
}

function timestampKey(value: DateTime): GroupKey {
  return value.repeatSeconds === 0 ? datetimeKey(value) : `${value.date}+${value.micros}`;
}

/** The capacity of the key cache in `textKey`. After this many misses, a cache with a low hit rate is bypassed. */
const MAX_CACHED_STRINGS = 16_384;
/** Longer strings are not cached, because the cache is not charged to any statement. */
const MAX_CACHED_STRING_LENGTH = 128;

/** Keys of ASCII strings are cheap to compute. Keys of other strings are cached for as long as values repeat. */
function textKey(collation: Collation): (value: Datum) => GroupKey {
  const known = new Map<string, string>();
  let misses = 0;
  let hits = 0;
  return (value) => {
    const text = value as string;
    const ascii = collation.asciiGroupKey(text);
    if (ascii !== undefined) return ascii;
    const isInVain = misses >= MAX_CACHED_STRINGS && hits < misses;
    if (isInVain || text.length > MAX_CACHED_STRING_LENGTH) return collation.groupKey(text);
    const remembered = known.get(text);
    if (remembered !== undefined) {
      hits++;
      return remembered;
    }
    misses++;
    if (known.size >= MAX_CACHED_STRINGS) known.clear();
    const key = collation.groupKey(text);
    known.set(text, key);
    return key;
  };
}

function decimalKey(value: Decimal): GroupKey {
  if (value.scale === 0) return value.coefficient;
  const { coefficient, scale } = value.normalized();
  return scale === 0 ? coefficient : `${coefficient}e${scale}`;
}

/** Combines key parts, including NULLs, into one string. Two rows get the same string exactly if they are equal. */
export function compositeKey(parts: readonly (GroupKey | null)[]): string {
  let key = '';
  for (const part of parts) {
    if (part === null) key += 'n;';
    else if (typeof part === 'string') key += `s${part.length}:${part}`;
    else key += `${part};`;
  }
  return key;
}
