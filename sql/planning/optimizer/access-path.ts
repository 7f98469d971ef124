/**
 * Access path selection: finds the index ranges that a table's conditions allow. For each index, the leading columns
 * that have an equality or IN list form a set of key prefixes. Conditions on the following columns become a lower and
 * upper bound, or are expanded to ranges at execution. A range may be wider than its conditions (type conversions,
 * prefix indexes), so every condition that the ranges do not cover exactly remains as a filter.
 */

import { flatMap, memoized } from '../../../base/index.ts';
import {
  type Expression,
  type FieldType,
  fieldTypes,
  type IndexColumn,
  type IndexInfo,
  isGlobalIndex,
  isPadded,
  needsRestoredData,
  partitionLeaves,
  type TableInfo,
} from '../../../engine/index.ts';
import { partitionFunction } from '../../schema/partition/partition-function.ts';
import { positionOf } from '../plan/column-positions.ts';
import { MAX_RANGES, pointKeyPartMask } from '../plan/key-ranges.ts';
import { childrenOf, type DataSource, type LogicalPlan, type SortItem } from '../plan/logical-plan.ts';
import {
  hasDynamicRanges,
  type KeyAccess,
  type KeyCondition,
  type KeyPoint,
  type KeyRanges,
  type PaddedOrder,
  type PhysicalScan,
} from '../plan/physical-plan.ts';
import { firstSource, someNode } from '../plan/plan-walk.ts';
import { flattenConditions, type SargablePredicate } from './column-conditions.ts';
import { SEEK_COST, scannedRowCost } from './cost-units.ts';
import { rangeCount, rangesAfterPoints } from './index-conditions.ts';
import { rowsInRanges } from './key-cardinality.ts';

export interface AccessPath extends KeyAccess, Pick<PhysicalScan, 'merged' | 'skipping'> {
  /** Set if a full-text search supplies the rows. The ranges are then ignored. */
  readonly search?: TextSearchAccess | undefined;
  /** Every part of a unique key equals a single value, so there is at most one row. */
  readonly isPoint: boolean;
  /** The number of keys, if the ranges are a list of whole keys of a unique index. */
  readonly listedKeys?: number | undefined;
  readonly covering: boolean;
  /** The conditions that the ranges do not cover exactly. */
  readonly residual: readonly Expression[];
  readonly estimatedRows: number;
  readonly cost: number;
}

export interface TextSearchAccess {
  readonly number: number;
  readonly match: Expression;
  /** See `PhysicalScan`. */
  readonly readsAllIf: Expression | undefined;
}

/** Returns the scan direction in which the path delivers `order` within each partition, or undefined if it cannot. */
export function providesOrder(
  source: DataSource,
  path: AccessPath,
  order: readonly SortItem[],
): 'forward' | 'reverse' | undefined {
  if (usesColumnar(source)) return undefined;
  if (path.isPoint) return 'forward';
  if (path.search !== undefined || hasDynamicRanges(path)) return undefined;
  const { parts, isUnique } = indexEntryOrder(source.table, path.index);
  // Rows arrive in the order of the whole key. Parts that are fixed to one value can be skipped.
  const fixed = new Set(
    flatMap(path.ranges.points, ({ values }, i) => (values.length === 1 ? [parts[i]?.offset] : [])),
  );
  let at = 0;
  let direction: 'forward' | 'reverse' | undefined;
  for (const item of order) {
    if (item.expression.kind !== 'column') return undefined;
    const offset = offsetOf(source, item.expression.index);
    if (offset === undefined) return undefined;
    if (fixed.has(offset)) continue;
    while (fixed.has(parts[at]?.offset)) at++;
    // The order is already total, so the remaining items are irrelevant.
    if (at === parts.length && isUnique) break;
    const part = parts[at];
    if (part === undefined || part.offset !== offset || part.prefix) return undefined;
    const wanted = item.descending === part.descending ? 'forward' : 'reverse';
    if (direction !== undefined && direction !== wanted) return undefined;
    direction = wanted;
    at++;
  }
  return direction ?? 'forward';
}

export interface KeyPart {
  readonly offset: number;
  readonly type: FieldType;
  readonly prefix: boolean;
  readonly descending: boolean;
}

/** The key part of a table whose handle is the hidden row id. */
const ROW_ID: KeyPart = { offset: -1, type: fieldTypes.bigint(), prefix: false, descending: false };

type KeyProperty<Value> = (table: TableInfo, index: IndexInfo | undefined) => Value;

/** Caches a property of a key for as long as the definitions of its table and its index are in use. */
function cachedByKey<Value>(compute: KeyProperty<Value>): KeyProperty<Value> {
  const byTable = new WeakMap<TableInfo, WeakMap<object, Value>>();
  return (table, index) => {
    const byIndex = memoized(byTable, table, () => new WeakMap<object, Value>());
    return byIndex.get(index ?? table) ?? memoized(byIndex, index ?? table, () => compute(table, index));
  };
}

/** Returns the parts of an index, or of the clustered primary key. A hidden row id has none. */
export const keyParts = cachedByKey((table, index): readonly KeyPart[] => {
  const chosen = index ?? clusteredKey(table);
  return (chosen?.columns ?? []).map((part) => {
    const { type } = table.columns[part.columnOffset] as { readonly type: FieldType };
    return {
      offset: part.columnOffset,
      type,
      prefix: part.prefixLength >= 0,
      // Rows are stored in ascending order even if the primary key is declared DESC.
      descending: index !== undefined && part.descending,
    };
  });
});

/** An outdated key counts as having no parts, so it gives no ranges and no order. */
function clusteredKey(table: TableInfo): IndexInfo | undefined {
  return hasClusteredPrimaryKey(table)
    ? table.indexes.find(({ primary, isOutdated }) => primary && !isOutdated)
    : undefined;
}

/** MySQL's limit on the parts of a key, which also applies to one that is extended by the primary key. */
const MAX_KEY_PARTS = 16;

/**
 * Returns the primary key columns that follow the columns of a non-unique index in its entries, and that ranges can
 * therefore restrict. They end before the first one that is a prefix or that the index has itself.
 */
export function suffixColumns(table: TableInfo, index: IndexInfo | undefined): readonly IndexColumn[] {
  if (index === undefined || index.unique || (index.kind !== 'btree' && index.kind !== 'hash')) return [];
  if (index.columns.some(({ prefixLength }) => prefixLength >= 0)) return [];
  const columns = clusteredKey(table)?.columns.slice(0, Math.max(0, MAX_KEY_PARTS - index.columns.length)) ?? [];
  const end = columns.findIndex(
    ({ columnOffset, prefixLength }) =>
      prefixLength >= 0 || index.columns.some((own) => own.columnOffset === columnOffset),
  );
  return end < 0 ? columns : columns.slice(0, end);
}

/** Returns the parts that ranges can restrict: the key parts, followed by those of `suffixColumns`, or the hidden row id. */
export const rangeKeyParts = cachedByKey((table, index): readonly KeyPart[] => {
  if (index === undefined && !hasClusteredPrimaryKey(table)) return [ROW_ID];
  const parts = keyParts(table, index);
  const { length } = suffixColumns(table, index);
  return length === 0 ? parts : [...parts, ...keyParts(table, undefined).slice(0, length)];
});

/**
 * Returns whether the entries of the index end with a BIGINT UNSIGNED handle. It is stored as a signed number, so the
 * values from 2^63 on come first.
 */
export function hasUnsignedSuffix(table: TableInfo, index: IndexInfo | undefined): boolean {
  return hasUnsignedIntPrimaryKey(table) && suffixColumns(table, index).length > 0;
}

function hasUnsignedIntPrimaryKey(table: TableInfo): boolean {
  const type = table.pkIsHandle ? keyParts(table, undefined)[0]?.type : undefined;
  return type?.name === 'bigint' && type.unsigned;
}

/** Returns whether the order depends on such a handle, which needs a scan that corrects for its encoding. */
export function ordersByUnsignedSuffix(source: DataSource, { index }: AccessPath, order: readonly SortItem[]): boolean {
  if (order.length === 0 || !hasUnsignedSuffix(source.table, index)) return false;
  const handle = keyParts(source.table, undefined)[0]?.offset;
  return order.some(({ expression }) => expression.kind === 'column' && offsetOf(source, expression.index) === handle);
}

/** Returns the parts that a stored key can have, except for an integer handle at the end of an index entry. */
export function storedKeyParts(table: TableInfo, index: IndexInfo | undefined): readonly KeyPart[] {
  const parts = keyParts(table, index);
  return index !== undefined && table.isCommonHandle ? [...parts, ...keyParts(table, undefined)] : parts;
}

/** Returns how a scan of the path corrects for the PAD SPACE strings in `order`, or undefined if it has none. */
export function paddedOrderOf(
  source: DataSource,
  path: AccessPath,
  order: readonly SortItem[],
): PaddedOrder | undefined {
  if (path.isPoint || order.length === 0) return undefined;
  const { points } = path.ranges;
  const ordered = new Set(
    order.map(({ expression }) => expression.kind === 'column' && offsetOf(source, expression.index)),
  );
  const parts: number[] = [];
  const stored = storedKeyParts(source.table, path.index);
  for (const [position, { offset, type }] of stored.entries()) {
    const isOrdered = ordered.delete(offset);
    if (points[position]?.values.length !== 1 && isOrdered && isPadded(type)) parts.push(position);
  }
  if (parts.length === 0) return undefined;
  const hasListedValues =
    parts.every((position) => position < points.length) && !ordersByUnsignedSuffix(source, path, order);
  return { parts, sorts: hasListedValues || path.listedKeys !== undefined ? 'ranges' : 'keys' };
}

/** Returns the storage order of an index or of the table: its key parts, followed by the handle. */
const indexEntryOrder = cachedByKey(
  (table, index): { readonly parts: readonly KeyPart[]; readonly isUnique: boolean } => {
    const parts = keyParts(table, index);
    const isWhole = parts.length > 0 && parts.every(({ prefix, type }) => !prefix && !type.nullable);
    if (index?.hasDuplicates === true) return { parts, isUnique: false };
    if (isWhole && (index === undefined || index.unique)) return { parts, isUnique: true };
    // In a global index, the partition id precedes a hidden row id.
    if (isGlobalIndex(index) && !hasClusteredPrimaryKey(table)) return { parts, isUnique: false };
    const known = new Set(parts.map(({ offset }) => offset));
    const handle = rangeKeyParts(table, undefined);
    if (hasUnsignedIntPrimaryKey(table) && !hasUnsignedSuffix(table, index)) return { parts, isUnique: false };
    return { parts: [...parts, ...handle.filter(({ offset }) => !known.has(offset))], isUnique: handle.length > 0 };
  },
);

/** Returns whether each range is one whole key of a unique index, and so holds at most one row. NULL is not unique. */
export function isUniqueKeyLookup({ table, index, ranges }: KeyAccess & { readonly table: TableInfo }): boolean {
  const { points, condition } = ranges;
  if ((index !== undefined && !hasOneRowPerValue(index)) || (points.length === 0 && condition === undefined))
    return false;
  const listed = condition === undefined ? 0 : pointKeyPartMask(condition, false);
  const isListed = (position: number): boolean =>
    points[position]?.nullSafe === false || (listed & (1 << position)) !== 0;
  return rangeKeyParts(table, index).every((part, position) => !part.prefix && isListed(position));
}

function hasOneRowPerValue({ unique, hasDuplicates }: IndexInfo): boolean {
  return unique && hasDuplicates !== true;
}

function hasClusteredPrimaryKey(table: TableInfo): boolean {
  return table.pkIsHandle || table.isCommonHandle;
}

export function offsetOf(source: DataSource, uid: number): number | undefined {
  const at = positionOf(source.columns, uid);
  return at < 0 ? undefined : source.offsets[at];
}

/* ------------------------------------------------------------------ paths */

/** Returns whether the table is read from its columnar replica. Locking reads always use the row store. */
export function usesColumnar({ isColumnar, lock }: DataSource): boolean {
  return isColumnar === true && lock === undefined;
}

export function usesAnyColumnar(plan: LogicalPlan): boolean {
  return plan.kind === 'data-source' ? usesColumnar(plan) : childrenOf(plan).some(usesAnyColumnar);
}

/** Returns whether the plan reads stored tables, and all of them from columnar replicas. */
export function usesOnlyColumnar(plan: LogicalPlan): boolean {
  return (
    firstSource(plan) !== undefined && !someNode(plan, (node) => node.kind === 'data-source' && !usesColumnar(node))
  );
}

/** Returns a path without key ranges, which leaves every condition to be tested on the rows. */
export function fullScanPath({ conditions }: DataSource, estimatedRows: number, cost: number): AccessPath {
  const ranges = { points: [], low: undefined, high: undefined };
  return { index: undefined, ranges, isPoint: false, covering: false, residual: conditions, estimatedRows, cost };
}

/** Returns the indexes whose entries the scan may read. */
export function usableIndexes(source: DataSource): readonly IndexInfo[] {
  return allowedIndexes(source).filter(({ kind }) => kind !== 'vector');
}

/** Like `usableIndexes`, but includes vector indexes. */
export function allowedIndexes(source: DataSource): readonly IndexInfo[] {
  const { use, force, ignore } = source.indexHints;
  const wanted = force ?? use;
  return source.table.indexes.filter((index) => {
    const name = index.name.toLowerCase();
    if (index.state !== 'public' || index.kind === 'fulltext' || index.isOutdated) return false;
    if (index.primary && hasClusteredPrimaryKey(source.table)) return false;
    if (isGlobalIndex(index) && source.partitions !== undefined) return false;
    if (index.invisible && wanted === undefined) return false;
    if (ignore.includes(name)) return false;
    return wanted === undefined || wanted.includes(name);
  });
}

/** One conjunct of the key condition derived from a filter. */
export interface Conjunct {
  readonly condition: KeyCondition;
  readonly fact: SargablePredicate;
}

export function conjunctsOf(facts: readonly SargablePredicate[]): readonly Conjunct[] {
  return flatMap(facts, (fact) => flattenConditions('and', [fact.condition]).map((condition) => ({ condition, fact })));
}

interface MatchedRanges {
  readonly ranges: KeyRanges;
  /** The conjuncts that the ranges cover. */
  readonly answered: ReadonlySet<Conjunct>;
  /** An upper bound on the number of ranges. */
  readonly seeks: number;
}

const WHOLE_KEY: MatchedRanges = {
  ranges: { points: [], low: undefined, high: undefined, condition: undefined },
  answered: new Set(),
  seeks: 1,
};

/** Returns the ranges that the conjuncts allow for a key with these parts. */
export function matchKeyRanges(parts: readonly KeyPart[], conjuncts: readonly Conjunct[]): MatchedRanges {
  const [first] = parts;
  const isOnOtherPart = ({ condition }: Conjunct): boolean => 'part' in condition && condition.part !== first?.offset;
  if (conjuncts.every(isOnOtherPart)) return WHOLE_KEY;
  const points: KeyPoint[] = [];
  const answered = new Set<Conjunct>();
  let alternatives = 1;
  for (const part of parts) {
    const equal = pickEquality(conjuncts, part, alternatives);
    if (equal === undefined) break;
    const { values, nullSafe } = equal.condition;
    points.push({ values, nullSafe });
    alternatives *= values.length;
    if (!part.prefix) answered.add(equal.conjunct);
  }
  const rest = rangesAfterPoints(parts, points.length, conjuncts, alternatives);
  for (const conjunct of rest.answered) answered.add(conjunct);
  const ranges: KeyRanges = { points, low: rest.low, high: rest.high, condition: rest.condition };
  return { ranges, answered, seeks: alternatives * (rest.condition === undefined ? 1 : rangeCount(rest.condition)) };
}

export function rangeAccessPath(
  source: DataSource,
  index: IndexInfo | undefined,
  conjuncts: readonly Conjunct[],
): AccessPath {
  const parts = rangeKeyParts(source.table, index);
  const matched = matchKeyRanges(parts, conjuncts);
  const { ranges, answered, seeks } = hasTooManySeeks(source, index, conjuncts, matched.seeks) ? WHOLE_KEY : matched;
  const { points } = ranges;
  const isUnique = index === undefined ? hasClusteredPrimaryKey(source.table) : hasOneRowPerValue(index);
  const full = isUnique && parts.length > 0 && points.length === parts.length;
  const isPoint =
    full && points.every(({ values, nullSafe }, i) => values.length === 1 && !nullSafe && !parts[i]?.prefix);
  const residual = residualConditions(source, conjuncts, answered);
  const covering = index !== undefined && isCoveringIndex(source, index);
  const offsets = parts.map(({ offset }) => offset);
  const found = rowsInRanges(source, offsets, ranges);
  const perRow = scannedRowCost(index, covering);
  const listedKeys = isUniqueKeyLookup({ table: source.table, index, ranges }) ? seeks : undefined;
  const rows = full || listedKeys !== undefined ? Math.min(seeks, found) : found;
  // A locking read fetches the rows anyway, so a covering index saves nothing.
  const saved = covering && source.lock === undefined ? 0.1 : 0;
  const partitions = estimatePartitionSeeks(source.table, index, conjuncts);
  const cost = (isPoint ? 0 : SEEK_COST * Math.min(seeks, 100) * partitions) + rows * perRow - saved;
  return { index, ranges, isPoint, listedKeys, covering, residual, estimatedRows: rows, cost };
}

const MAX_PARTITION_SEEKS = 250_000;
const SCANNED_ROWS_PER_SEEK = 10;

/** Each range is sought in each partition, which for long lists costs more than reading all rows. */
function hasTooManySeeks(
  { table, partitions, figures }: DataSource,
  index: IndexInfo | undefined,
  conjuncts: readonly Conjunct[],
  seeks: number,
): boolean {
  if (table.partitioning === undefined || seeks === 1 || isGlobalIndex(index) || isPruned(table, conjuncts))
    return false;
  const total = seeks * (partitions ?? partitionLeaves(table.partitioning)).length;
  return total > MAX_PARTITION_SEEKS && figures.rows < total * SCANNED_ROWS_PER_SEEK;
}

function isPruned(table: TableInfo, conjuncts: readonly Conjunct[]): boolean {
  const { offsets } = partitionFunction(table);
  return conjuncts.some(({ condition }) => 'part' in condition && offsets.includes(condition.part));
}

/** Estimates in how many partitions each range is sought. That only matters where a global index competes. */
function estimatePartitionSeeks(
  table: TableInfo,
  index: IndexInfo | undefined,
  conjuncts: readonly Conjunct[],
): number {
  if (isGlobalIndex(index) || !table.indexes.some(isGlobalIndex)) return 1;
  return isPruned(table, conjuncts) ? 1 : partitionLeaves(partitionFunction(table).partitioning).length;
}

/** Returns the conditions that must still be evaluated on the rows of the ranges. */
function residualConditions(
  { conditions }: DataSource,
  conjuncts: readonly Conjunct[],
  answered: ReadonlySet<Conjunct>,
): readonly Expression[] {
  if (answered.size === 0) return conditions;
  const exact = new Set([...answered].filter(({ fact }) => fact.exact).map(({ fact }) => fact.source));
  for (const conjunct of conjuncts) if (!answered.has(conjunct)) exact.delete(conjunct.fact.source);
  return conditions.filter((condition) => !exact.has(condition));
}

interface Equality {
  readonly conjunct: Conjunct;
  readonly condition: Extract<KeyCondition, { kind: 'points' }>;
}

function pickEquality(conjuncts: readonly Conjunct[], part: KeyPart, alternatives: number): Equality | undefined {
  let best: Equality | undefined;
  let onPart: number | undefined;
  let isBounded: boolean | undefined;
  for (const conjunct of conjuncts) {
    const { condition } = conjunct;
    if (condition.kind !== 'points' || condition.part !== part.offset) continue;
    if (condition.values.length * alternatives > MAX_RANGES) continue;
    // NULL may be most of a column, so IS NULL is intersected with the other conditions on it.
    if (condition.nullSafe) {
      onPart ??= conjuncts.filter((other) => isOnKeyPart(other.condition, part)).length;
      if (onPart > 1) continue;
    }
    // So is a list with a range, which may exclude most of its values.
    if (condition.values.length > 1) {
      isBounded ??= conjuncts.some((other) => boundsKeyPart(other.condition, part));
      if (isBounded) continue;
    }
    if (best === undefined || condition.values.length < best.condition.values.length) best = { conjunct, condition };
  }
  return best;
}

function isOnKeyPart(condition: KeyCondition, { offset }: KeyPart): boolean {
  return 'part' in condition && condition.part === offset;
}

function boundsKeyPart(condition: KeyCondition, part: KeyPart): boolean {
  return condition.kind === 'bounds' && isOnKeyPart(condition, part) && (condition.low ?? condition.high) !== undefined;
}

/** Returns whether the index covers all columns that are read. */
function isCoveringIndex(source: DataSource, index: IndexInfo): boolean {
  const held = coveredColumns(source.table, index);
  return source.offsets.every((offset) => held.has(offset));
}

/**
 * Returns the offsets of the columns that can be read from an index entry: its full columns and the handle, except
 * handle strings that the key does not preserve. −1 is the hidden row id.
 */
export const coveredColumns = cachedByKey((table, index): ReadonlySet<number> => {
  const handle = rangeKeyParts(table, undefined).filter(({ type }) => !needsRestoredData(type));
  return new Set([...keyParts(table, index), ...handle].filter(({ prefix }) => !prefix).map(({ offset }) => offset));
});
