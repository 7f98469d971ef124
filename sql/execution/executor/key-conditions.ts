/** Compiles conditions on key columns. Each execution evaluates them to an interval tree. */

import { decodeBytes, encodeBytes, groupBy, invertBytes, type Key, prefixNextKey } from '../../../base/index.ts';
import {
  type DateTime,
  type Datum,
  type EvaluationContext,
  type FieldType,
  isInDstGap,
  isPadded,
  NO_ROW,
  spaceWeightOf,
  type TimeZone,
  valueOrderPrefix,
} from '../../../engine/index.ts';
import type { KeyCondition, KeyPartCondition } from '../../planning/plan/physical-plan.ts';
import { keyBound } from '../../schema/table/key-bounds.ts';
import { type Interval, intersectAll, type KeyTree, MAX_KEY_SENTINEL, unionTrees } from './key-intervals.ts';
import {
  type CompiledValue,
  compileBound,
  compileValue,
  encodeKeyBounds,
  type KeyPartSpec,
  prefixEnd,
  sortKeysAscending,
} from './key-limits.ts';

export interface KeyPartLayout {
  readonly parts: readonly KeyPartSpec[];
  encode(part: number, value: Datum, zone: TimeZone): string;
}

/** Undefined stands for all keys. */
export type KeyTreeBuilder = (context: EvaluationContext) => KeyTree | undefined;

export function compileKeyCondition(condition: KeyCondition, space: KeyPartLayout): KeyTreeBuilder {
  if (condition.kind === 'switch') {
    const none: KeyTree = { part: condition.part, intervals: [] };
    const values = condition.values.map(compileValue);
    return (context) => (values.some(({ value }) => Boolean(value(NO_ROW, context))) ? undefined : none);
  }
  if (condition.kind !== 'and' && condition.kind !== 'or') {
    const { part } = condition;
    const intervals = compilePart(condition, space);
    return (context) => ({ part, intervals: intervals(context) });
  }
  if (condition.kind === 'and' && condition.listedRows !== undefined)
    return compileListedRows(condition.conditions, condition.listedRows, space);
  const children = condition.conditions.map((child) => compileKeyCondition(child, space));
  if (condition.kind === 'or') return (context) => unionTrees(children.map((child) => child(context)));
  return (context) => intersectAll(children.map((child) => child(context)));
}

/** Builds the tree by grouping the rows, part by part. */
function compileListedRows(lists: readonly KeyCondition[], count: number, space: KeyPartLayout): KeyTreeBuilder {
  const columns = space.parts.flatMap(({ type }, part) => {
    const list = lists.find((each) => each.kind === 'points' && each.part === part);
    return list?.kind === 'points' ? { part, type, values: list.values.map(compileValue) } : [];
  });
  const treeOf = (rows: readonly number[], depth: number, context: EvaluationContext): KeyTree | undefined => {
    const column = columns[depth];
    if (column === undefined) return undefined;
    const { part, type, values } = column;
    const rowsByKey = groupBy(rows, (row) => {
      const { value, type: from } = values[row]!;
      const stored = storedValueEqualTo(value(NO_ROW, context), from, type, context.timeZone);
      return stored === undefined ? undefined : space.encode(part, stored, context.timeZone);
    });
    const intervals: Interval[] = [];
    for (const key of sortKeysAscending([...rowsByKey.keys()].filter((each) => each !== undefined))) {
      const next = treeOf(rowsByKey.get(key)!, depth + 1, context);
      if (next?.intervals.length !== 0) intervals.push({ start: key, end: endOfKeyPrefix(key), isPoint: true, next });
    }
    return { part, intervals };
  };
  return (context) =>
    treeOf(
      Array.from({ length: count }, (_, row) => row),
      0,
      context,
    );
}

type IntervalBuilder = (context: EvaluationContext) => readonly Interval[];

function compilePart(condition: Exclude<KeyPartCondition, { kind: 'switch' }>, space: KeyPartLayout): IntervalBuilder {
  const { part } = condition;
  const limited = space.parts[part] as KeyPartSpec;
  const encodeIn =
    (zone: TimeZone) =>
    (value: Datum): string =>
      space.encode(part, value, zone);
  switch (condition.kind) {
    case 'points': {
      const keys = compileKeys(condition.values, limited.type);
      return (context) => {
        const encode = encodeIn(context.timeZone);
        const { found, hasNull } = keys(context, encode);
        if (hasNull && condition.nullSafe && limited.minimum !== '') found.push(encode(null));
        return sortKeysAscending(found).map(pointInterval);
      };
    }
    case 'bounds': {
      const low = compileBound(condition.low);
      const high = compileBound(condition.high);
      return (context) => {
        const limits = encodeKeyBounds(low, high, limited, context, encodeIn(context.timeZone));
        return limits === undefined ? [] : range(limits.start, limits.end ?? MAX_KEY_SENTINEL);
      };
    }
    case 'others': {
      const keys = compileKeys(condition.values, limited.type);
      return (context) => {
        const { found, hasNull } = keys(context, encodeIn(context.timeZone));
        if (hasNull) return [];
        const all = encodeKeyBounds(undefined, undefined, limited, context, encodeIn(context.timeZone));
        // A prefix index stores only the start of a value, which other values may share, so no point can be excluded.
        return intervalsExcludingPoints(
          all?.start ?? '',
          all?.end ?? MAX_KEY_SENTINEL,
          limited.prefix ? [] : sortKeysAscending(found),
        );
      };
    }
    case 'like':
      return compileLike(compileValue(condition.pattern), condition.mark, limited, encodeIn);
  }
}

/** Returns a function that encodes the values that the column can hold, and reports whether NULL was among them. */
function compileKeys(
  values: Extract<KeyPartCondition, { kind: 'points' }>['values'],
  type: FieldType,
): (context: EvaluationContext, encode: (value: Datum) => string) => { found: string[]; hasNull: boolean } {
  const compiled = values.map(compileValue);
  return (context, encode) => {
    const found: string[] = [];
    let hasNull = false;
    for (const { value, type: from } of compiled) {
      const datum = value(NO_ROW, context);
      hasNull ||= datum === null;
      const stored = storedValueEqualTo(datum, from, type, context.timeZone);
      if (stored !== undefined) found.push(encode(stored));
    }
    return { found, hasNull };
  };
}

/** Returns undefined if no value of a column of this type equals `datum`. */
function storedValueEqualTo(datum: Datum, from: FieldType, type: FieldType, zone: TimeZone): Datum | undefined {
  // A skipped local time equals no row, although it has the key of the instant at which the clocks changed.
  if (datum === null || (type.name === 'timestamp' && isInDstGap(datum as DateTime, zone))) return undefined;
  const bound = keyBound(datum, from, type);
  return bound.kind === 'value' && bound.exact ? bound.floor : undefined;
}

function pointInterval(key: string): Interval {
  return { start: key, end: endOfKeyPrefix(key), isPoint: true, next: undefined };
}

/** In a descending key, NULL has the largest encoding. */
function endOfKeyPrefix(key: string): string {
  return key === '\xff' ? MAX_KEY_SENTINEL : prefixEnd(key);
}

function range(start: string, end: string): readonly Interval[] {
  return start < end ? [{ start, end, isPoint: false, next: undefined }] : [];
}

/** Returns the intervals around the given points, excluding the points themselves. */
function intervalsExcludingPoints(start: string, end: string, points: readonly string[]): readonly Interval[] {
  const intervals: Interval[] = [];
  let from = start;
  for (const point of points) {
    intervals.push(...range(from, point));
    from = endOfKeyPrefix(point);
  }
  return [...intervals, ...range(from, end)];
}

/* ------------------------------------------------------------------ LIKE */

/** Returns the interval of all strings whose key starts with the key of the pattern's literal prefix. */
function compileLike(
  pattern: CompiledValue,
  mark: string,
  part: KeyPartSpec,
  encodeIn: (zone: TimeZone) => (value: Datum) => string,
): IntervalBuilder {
  const { descending, type } = part;
  const hasLevels = type.class === 'string' && MULTI_LEVEL_COLLATION.test(type.collation.name);
  return (context) => {
    const value = pattern.value(NO_ROW, context);
    if (value === null) return [];
    const literal =
      typeof value === 'string' ? likeLiteralPrefix(value, mark) : likeBytesPrefix(value as Uint8Array, mark, type);
    const encoded = encodeIn(context.timeZone)(literal);
    const flag = descending ? invertBytes(encoded[0] as string) : (encoded[0] as string);
    const whole = decodeBytes(descending ? invertBytes(encoded) : encoded, 1).value;
    const key = part.isInValueOrder === true && isPadded(type) ? valueOrderPrefix(whole, spaceWeightOf(type)) : whole;
    const start = hasLevels ? primaryWeights(key) : key;
    const next = prefixNextKey(start as Key);
    if (next === undefined) return range(descending ? '' : part.minimum, MAX_KEY_SENTINEL);
    const from = flag + encodeBytes(start);
    const to = flag + encodeBytes(next);
    return descending ? range(prefixEnd(invertBytes(to)), prefixEnd(invertBytes(from))) : range(from, to);
  };
}

/** In these collations, a sort key has all base letters first, then the accents, and then the cases. */
const MULTI_LEVEL_COLLATION = /_0900_as_/;

function primaryWeights(key: string): string {
  for (let at = 0; at < key.length; at += 2) if (key.startsWith('\0\0', at)) return key.slice(0, at);
  return key;
}

/**
 * Returns the literal prefix of a binary pattern. For a string column, a prefix that ends inside a character is
 * unusable.
 */
function likeBytesPrefix(pattern: Uint8Array, mark: string, column: FieldType): Datum {
  const start = Buffer.from(likeLiteralPrefix(Buffer.from(pattern).toString('latin1'), mark), 'latin1');
  return column.class === 'bytes' ? start : (column.charset.decode(start) ?? '');
}

/** Returns the characters before the first wildcard. */
function likeLiteralPrefix(pattern: string, mark: string): string {
  let text = '';
  for (let i = 0; i < pattern.length; i++) {
    if (pattern[i] === '%' || pattern[i] === '_') break;
    if (pattern[i] === mark && i + 1 < pattern.length) i++;
    text += pattern[i];
  }
  return text;
}
