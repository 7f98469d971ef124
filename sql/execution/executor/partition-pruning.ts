/**
 * Partition pruning at execution time. Conditions become key ranges, as for an index on the partitioning columns. RANGE
 * and LIST partitions are looked up in those ranges. For other schemes, the partition function is evaluated for each
 * value, if there are few enough.
 */

import { appendTo, defined } from '../../../base/index.ts';
import {
  type ColumnInfo,
  canonicalInt,
  type DateTime,
  type Datum,
  type EvaluationContext,
  type Expression,
  encodeKeyDatum,
  type FieldType,
  partitionLeaves,
  SqlError,
  type TableInfo,
  timestampToUtc,
} from '../../../engine/index.ts';
import type { KeyCondition, KeyPoint, PartitionAccess } from '../../planning/plan/physical-plan.ts';
import {
  compileValueFunction,
  type PartitionSelector,
  partitionFunction,
  rangeOf,
} from '../../schema/partition/partition-function.ts';
import { withImpliedRanges } from './implied-ranges/partition-condition.ts';
import { compileKeyCondition, type KeyPartLayout } from './key-conditions.ts';
import { type Interval, type KeyTree, MAX_KEY_SENTINEL } from './key-intervals.ts';
import { MIN_NOT_NULL, prefixEnd } from './key-limits.ts';

/** Returns positions in the table's `partitionLeaves`, in ascending order. */
export type PartitionPruner = (context: EvaluationContext) => readonly number[];

/** Returns the positions of partitions, or of the subpartitions within each, or undefined for all. */
type SingleLevelPruner = (context: EvaluationContext) => ReadonlySet<number> | undefined;

export function compilePartitionPruner(table: TableInfo, access: PartitionAccess): PartitionPruner {
  const partitioning = defined(table.partitioning, 'partition pruning is applied to a partitioned table');
  const leaves = partitionLeaves(partitioning);
  const named = access.named ?? leaves.map((_, at) => at);
  const { partitions, subpartitions } = partitionFunction(table);
  const { filters = [] } = access;
  const choiceOf = (
    chooser: PartitionSelector,
    count: number,
    known: KeyCondition | undefined,
  ): SingleLevelPruner | undefined => {
    if (filters.length === 0) return compileLevelPruner(table, chooser, count, known);
    // The ranges for a partitioning function are moved to valid dates, so only their partitions can be intersected.
    const isByFunction = chooser.expression?.kind === 'call';
    const direct = isByFunction ? compileLevelPruner(table, chooser, count, known) : undefined;
    return (context) => {
      const condition = withImpliedRanges(isByFunction ? undefined : known, filters, table, chooser, context);
      const [implied, allowed] = [compileLevelPruner(table, chooser, count, condition)?.(context), direct?.(context)];
      return implied && allowed ? new Set([...implied].filter((at) => allowed.has(at))) : (implied ?? allowed);
    };
  };
  const outer = choiceOf(partitions, partitioning.partitions.length, access.condition);
  const perPartition = partitioning.partitions[0]?.subpartitions.length ?? 0;
  const inner = subpartitions && choiceOf(subpartitions, perPartition, access.subcondition);
  if (outer === undefined && inner === undefined) return () => named;
  return (context) => {
    const chosen = outer?.(context);
    const within = inner?.(context);
    return named.filter((at) => {
      const { partition, subpartition } = leaves[at] as (typeof leaves)[number];
      return (chosen?.has(partition) ?? true) && (within?.has(subpartition) ?? true);
    });
  };
}

/** Groups values of the only partitioning column by the position of their partition. Returns undefined if one has several. */
export function valuesByPartition(
  table: TableInfo,
  { values, nullSafe }: KeyPoint,
  context: EvaluationContext,
): ReadonlyMap<number, readonly Expression[]> | undefined {
  const { partitions: chooser, partitioning } = partitionFunction(table);
  const groups = new Map<number, Expression[]>();
  for (const value of values) {
    const condition: KeyCondition = { kind: 'points', part: 0, values: [value], nullSafe };
    const found = compileLevelPruner(table, chooser, partitioning.partitions.length, condition)?.(context);
    if (found === undefined || found.size > 1) return undefined;
    for (const partition of found) appendTo(groups, partition, value);
  }
  return groups;
}

function compileLevelPruner(
  table: TableInfo,
  chooser: PartitionSelector,
  count: number,
  condition: KeyCondition | undefined,
): SingleLevelPruner | undefined {
  if (condition === undefined || table.partitioning?.isOutdated || partitionFunction(table).hasRepeatedValues)
    return undefined;
  const columns = chooser.offsets.map((offset) => table.columns[offset] as ColumnInfo);
  const isInValueOrder = chooser.rule.method === 'range';
  const parts = columns.map(
    ({ type }) => ({ type, descending: false, prefix: false, minimum: MIN_NOT_NULL, isInValueOrder }) as const,
  );
  const isDirect = chooser.expression === undefined || chooser.expression.kind === 'column';
  const { method } = chooser.rule;
  const byKeys = isDirect && (method === 'range' || method === 'list');
  const types = byKeys ? chooser.types : parts.map(({ type }) => type);
  const space = (seen: ValuesByEncodedKey | undefined): KeyPartLayout => ({
    parts,
    encode: (part, value, zone) => {
      const type = types[part] as FieldType;
      const isStamp = value !== null && parts[part]?.type.name === 'timestamp';
      const stored = isStamp ? timestampToUtc(value as DateTime, zone) : value;
      const key = chooser.encode(stored, type);
      seen?.add(part, key, stored);
      return key;
    },
  });
  if (byKeys) {
    const tree = compileKeyCondition(condition, space(undefined));
    return (context) => {
      const found = tree(context);
      return found === undefined ? undefined : partitionsInRanges(chooser, encodedRangesOf('', found, 0));
    };
  }
  const seen = new ValuesByEncodedKey();
  const tree = compileKeyCondition(condition, space(seen));
  const walk = new ValueEnumerator(chooser, columns, count);
  return (context) => {
    seen.clear();
    const found = tree(context);
    return found === undefined ? undefined : walk.partitionsOf(found, seen);
  };
}

/* ------------------------------------------------------------------ ranges of keys */

interface EncodedKeyRange {
  readonly start: string;
  readonly end: string;
}

/** Returns the key ranges of a tree from `part` on. `prefix` encodes the earlier parts. */
function encodedRangesOf(prefix: string, tree: KeyTree | undefined, part: number): readonly EncodedKeyRange[] {
  if (tree?.part !== part) return [{ start: prefix, end: prefix + MAX_KEY_SENTINEL }];
  return tree.intervals.flatMap((interval) => {
    const { start, end, isPoint, next } = interval;
    if (isPoint && next !== undefined) return encodedRangesOf(prefix + start, next, part + 1);
    return [{ start: prefix + start, end: prefix + end }];
  });
}

function partitionsInRanges(
  { rule, bounds, listed }: PartitionSelector,
  ranges: readonly EncodedKeyRange[],
): ReadonlySet<number> {
  const found = new Set<number>();
  if (rule.method === 'list') {
    for (const [key, at] of listed) {
      if (!found.has(at) && ranges.some(({ start, end }) => key >= start && key < end)) found.add(at);
    }
    return found;
  }
  for (const { start, end } of ranges) {
    const first = rangeOf(bounds, start);
    if (first < 0) continue;
    // The range ends in the first partition whose bound is not below the range's end.
    for (let at = first; at < bounds.length; at++) {
      found.add(at);
      if ((bounds[at] as string) >= end) break;
    }
  }
  return found;
}

/* ------------------------------------------------------------------ values */

/** The longest range whose values are enumerated, as in MySQL. */
const MAX_ENUMERATED_VALUES = 32;
const MAX_VALUE_COMBINATIONS = 4096;

/** Monotonic functions. Some return NULL for invalid dates. */
const MONOTONIC_FUNCTIONS: ReadonlyMap<string, { readonly mayBeNull: boolean }> = new Map([
  ['year', { mayBeNull: false }],
  ['to_days', { mayBeNull: true }],
  ['to_seconds', { mayBeNull: true }],
  ['unix_timestamp', { mayBeNull: false }],
]);

interface Bound {
  readonly value: Datum;
  readonly isIncluded: boolean;
}

/**
 * The values that the conditions of one execution have encoded. The ends of an interval cannot be decoded, because the
 * successor of a key need not be the key of a value.
 */
class ValuesByEncodedKey {
  readonly #valuesByKey = new Map<string, Datum>();
  readonly #valuesBySuccessorKey = new Map<string, Datum>();

  clear(): void {
    this.#valuesByKey.clear();
    this.#valuesBySuccessorKey.clear();
  }

  add(part: number, key: string, value: Datum): void {
    this.#valuesByKey.set(`${part}:${key}`, value);
    this.#valuesBySuccessorKey.set(`${part}:${prefixEnd(key)}`, value);
  }

  valueForKey(part: number, key: string): Datum | undefined {
    return this.#valuesByKey.get(`${part}:${key}`);
  }

  /** Returns undefined if that end of the interval is open or NULL. */
  bound(part: number, interval: Interval, side: 'start' | 'end'): Bound | undefined {
    const own = this.valueForKey(part, interval[side]);
    const value = own ?? this.#valuesBySuccessorKey.get(`${part}:${interval[side]}`) ?? null;
    return value === null ? undefined : { value, isIncluded: (own !== undefined) === (side === 'start') };
  }
}

class ValueEnumerator {
  readonly #partitionSelector: PartitionSelector;
  readonly #columns: readonly ColumnInfo[];
  readonly #partitionCount: number;

  constructor(chooser: PartitionSelector, columns: readonly ColumnInfo[], count: number) {
    this.#partitionSelector = chooser;
    this.#columns = columns;
    this.#partitionCount = count;
  }

  /** Returns the partitions, or undefined if the values are too many or unknown. */
  partitionsOf(tree: KeyTree, seen: ValuesByEncodedKey): ReadonlySet<number> | undefined {
    const found = new Set<number>();
    const row: Datum[] = [];
    let rows = 0;
    const visit = (at: KeyTree | undefined, part: number): boolean => {
      if (part === this.#columns.length) {
        const chosen = this.#partitionOfRow(row);
        if (chosen >= 0) found.add(chosen);
        return ++rows <= MAX_VALUE_COMBINATIONS && found.size < this.#partitionCount;
      }
      if (at?.part !== part) return false;
      const offset = this.#partitionSelector.offsets[part] as number;
      return at.intervals.every((interval) => {
        const values = this.#valuesOf(interval, part, seen);
        if (values === undefined) return this.#columns.length === 1 && this.#pruneMonotonic(interval, seen, found);
        return values.every((value) => {
          row[offset] = value;
          return visit(interval.next, part + 1);
        });
      });
    };
    return visit(tree, 0) ? found : undefined;
  }

  /** No stored row has a value for which the partition function fails, for example by overflowing. */
  #partitionOfRow(row: readonly Datum[]): number {
    try {
      return this.#partitionSelector.choose(row);
    } catch (error) {
      if (error instanceof SqlError) return -1;
      throw error;
    }
  }

  /** Enumerates an interval's values. Returns undefined if there are too many. */
  #valuesOf(interval: Interval, part: number, seen: ValuesByEncodedKey): readonly Datum[] | undefined {
    const point = interval.isPoint ? seen.valueForKey(part, interval.start) : undefined;
    if (point !== undefined) return [point];
    const [low, high] = [seen.bound(part, interval, 'start'), seen.bound(part, interval, 'end')];
    if (this.#columns[part]?.type.class !== 'int' || low === undefined || high === undefined) return undefined;
    const first = BigInt(low.value as number | bigint) + (low.isIncluded ? 0n : 1n);
    const length = BigInt(high.value as number | bigint) + (high.isIncluded ? 1n : 0n) - first;
    if (length > MAX_ENUMERATED_VALUES) return undefined;
    return Array.from({ length: Number(length) }, (_, i) => canonicalInt(first + BigInt(i)));
  }

  /**
   * Adds the partitions for a date range under a monotonic partition function. Returns false if the function is not
   * one.
   */
  #pruneMonotonic(interval: Interval, seen: ValuesByEncodedKey, found: Set<number>): boolean {
    const { expression, rule, offsets, types } = this.#partitionSelector;
    if (expression?.kind !== 'call' || (rule.method !== 'range' && rule.method !== 'list')) return false;
    const growth = MONOTONIC_FUNCTIONS.get(expression.name);
    const [argument] = expression.args;
    const offset = offsets[0] as number;
    if (growth === undefined || argument?.kind !== 'column' || argument.type.class !== 'datetime') return false;
    const value = compileValueFunction(expression);
    // The function is monotonic only within its domain. It gives NULL or 0 outside, where a bound counts as open.
    const keyOf = (side: 'start' | 'end'): string | undefined => {
      const bound = seen.bound(0, interval, side);
      const date = bound?.value as DateTime | undefined;
      if (date?.epochDay === undefined) return undefined;
      const row: Datum[] = [];
      row[offset] = side === 'end' && bound?.isIncluded === false ? (date.plus(0, -1) ?? date) : date;
      const result = value(row);
      return result === null || result === 0 ? undefined : encodeKeyDatum(result, types[0] as FieldType);
    };
    const ranges = [{ start: keyOf('start') ?? MIN_NOT_NULL, end: (keyOf('end') ?? '') + MAX_KEY_SENTINEL }];
    const nothing = encodeKeyDatum(null, types[0] as FieldType);
    if (growth.mayBeNull || interval.start < MIN_NOT_NULL) ranges.push({ start: nothing, end: MIN_NOT_NULL });
    for (const at of partitionsInRanges(this.#partitionSelector, ranges)) found.add(at);
    return true;
  }
}
