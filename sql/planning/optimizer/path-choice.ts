/**
 * Chooses among the access paths of a table. Costs come from statistics, which may be stale, so a path whose worst case
 * is bounded is preferred to a cheaper one in three cases: a list of whole unique keys, an index condition of a
 * statement that locks what it scans, and an index that both narrows the rows and orders them for a LIMIT.
 */

import { flatMap, memoized } from '../../../base/index.ts';
import { type Expression, isGlobalIndex } from '../../../engine/index.ts';
import { isRestricted } from '../plan/key-ranges.ts';
import type { DataSource, SortItem } from '../plan/logical-plan.ts';
import { hasDynamicRanges } from '../plan/physical-plan.ts';
import { PlanningCache } from '../plan/planning-cache.ts';
import {
  type AccessPath,
  conjunctsOf,
  fullScanPath,
  keyParts,
  offsetOf,
  ordersByUnsignedSuffix,
  paddedOrderOf,
  providesOrder,
  rangeAccessPath,
  usableIndexes,
  usesColumnar,
} from './access-path.ts';
import { estimateRows } from './cardinality.ts';
import { sargablePredicates } from './column-conditions.ts';
import { COLUMNAR_ROW_COST, cheapest, HASH_BUILD_COST, LOOKUP_COST } from './cost-units.ts';
import { indexMergePaths, indexPaths } from './index-merge-paths.ts';
import { partitionOrder } from './partition-access.ts';
import { skipScanPaths } from './skipping-paths.ts';
import { fulltextAccessPath } from './text-search-path.ts';

/** A longer list of keys competes with the other paths by cost. */
const MAX_PREFERRED_POINT_LOOKUPS = 4096;
/** Up to this size, a statement that locks rows prefers every index range to a full scan. */
const SMALL_TABLE_ROWS = 1000;
const TINY_TABLE_ROWS = 100;
/** An index merge of at most this many rows returns its first row about as soon as a scan does. */
const SMALL_INDEX_MERGE_ROWS = 100;

const accessPathCache = new PlanningCache<DataSource, readonly AccessPath[]>();

/** Returns the ways to read the table. Plans are immutable, so the result is cached. */
export function accessPaths(source: DataSource): readonly AccessPath[] {
  return memoized(accessPathCache, source, findPaths);
}

function findPaths(source: DataSource): readonly AccessPath[] {
  const candidates = source.candidates?.estimatedRows;
  if (candidates !== undefined) return [fullScanPath(source, candidates, candidates * LOOKUP_COST)];
  if (usesColumnar(source))
    return [fullScanPath(source, source.estimatedRows, source.estimatedRows * COLUMNAR_ROW_COST)];
  const facts = conjunctsOf(sargablePredicates(source));
  const withSkipping = (path: AccessPath): readonly AccessPath[] => [path, ...skipScanPaths(source, path, facts)];
  const byRecordKey = rangeAccessPath(source, undefined, facts);
  // No other path is better than reading one row by its key.
  if (byRecordKey.isPoint && source.indexHints.force === undefined) return [byRecordKey];
  const records = withSkipping(byRecordKey);
  const indexes = flatMap(usableIndexes(source), (index) => flatMap(indexPaths(source, index, facts), withSkipping));
  if (source.indexHints.force !== undefined && indexes.length > 0) return indexes;
  const search = fulltextAccessPath(source);
  return search === undefined
    ? [...records, ...indexes, ...indexMergePaths(source)]
    : [search, ...[...records, ...indexes].filter((path) => path.isPoint)];
}

/** Returns the best path for reading all rows that match, in any order. */
export function choosePath(source: DataSource): AccessPath {
  return cheapest(preferredPaths(source)) as AccessPath;
}

/**
 * Returns the best path that delivers `order`, or undefined if there is none. `isLimited` means that only the first
 * rows are consumed.
 */
export function chooseOrderedPath(
  source: DataSource,
  order: readonly SortItem[],
  isLimited: boolean,
): AccessPath | undefined {
  const candidates =
    isLimited && !prefersAnyRange(source) ? preferKeyLists(accessPaths(source)) : preferredPaths(source);
  // Merging partitions, and restoring the order of unsigned handles, pay only if the scan stops early.
  const ordered = candidates.filter(
    (path) =>
      providesOrder(source, path, order) !== undefined &&
      (isLimited || (partitionOrder(source, path, order) !== 'merge' && !ordersByUnsignedSuffix(source, path, order))),
  );
  if (!isLimited) return cheapest(ordered);
  const unordered = order.length === 0 ? choosePath(source) : undefined;
  if (unordered?.merged !== undefined && unordered.estimatedRows <= SMALL_INDEX_MERGE_ROWS) return unordered;
  // In an index on a filtered column the matches lie together, so a full scan of it may find the first one late.
  if (order.length === 0 && source.conditions.length > 0 && !ordered.some(isRestrictedPath))
    return cheapest(preferMatchingPaths(ordered, ({ index }) => index === undefined));
  // In the same order, a range reaches the last wanted row no later than a full scan does. A range on the sorted column
  // applies to every such path, so one with more equalities is narrower still.
  const equalities = Math.max(...ordered.map(({ ranges }) => ranges.points.length));
  return cheapest(
    preferMatchingPaths(ordered, isRestrictedPath).filter(({ ranges }) => ranges.points.length === equalities),
  );
}

/** Returns the best loose index scan whose groups come in `order`, or undefined if there is none. */
export function chooseOrderedLooseScan(source: DataSource, order: readonly SortItem[]): AccessPath | undefined {
  const { groups, table } = source;
  const isGrouped = ({ expression }: SortItem): boolean =>
    expression.kind === 'column' && groups?.offsets.includes(offsetOf(source, expression.index) ?? Number.NaN) === true;
  if (groups === undefined || table.partitioning !== undefined || !order.every(isGrouped)) return undefined;
  const isOrdered = (path: AccessPath): boolean =>
    path.skipping?.loose !== undefined &&
    paddedOrderOf(source, path, order) === undefined &&
    providesOrder(source, { ...path, skipping: undefined }, order) === 'forward';
  return cheapest(accessPaths(source).filter(isOrdered));
}

/** Returns whether the path reads only a part of the table. */
export function isRestrictedPath(path: AccessPath): boolean {
  return isRestricted(path.ranges) || hasDynamicRanges(path) || path.search !== undefined;
}

/** Returns the paths that may be chosen for reading all rows that match. */
function preferredPaths(source: DataSource): readonly AccessPath[] {
  const paths = preferKeyLists(accessPaths(source));
  // The row count may lag far behind, and an index merge costs little if the table really is tiny.
  const isTiny = source.figures.rows <= TINY_TABLE_ROWS;
  if (source.lock === undefined)
    return isTiny && paths.some(hasDynamicRanges) ? preferMatchingPaths(paths, isRestrictedPath) : paths;
  const avoidsScan = source.figures.rows <= SMALL_TABLE_ROWS || paths.some(({ ranges }) => ranges.points.length > 0);
  return avoidsScan ? preferMatchingPaths(paths, isRestrictedPath) : paths;
}

/** SKIP LOCKED is exempt, because a sort would lock the rows that other sessions are meant to get. */
function prefersAnyRange({ lock, figures }: DataSource): boolean {
  return lock !== undefined && lock.wait !== 'skip-locked' && figures.rows <= SMALL_TABLE_ROWS;
}

function preferKeyLists(paths: readonly AccessPath[]): readonly AccessPath[] {
  return preferMatchingPaths(
    paths,
    ({ listedKeys }) => listedKeys !== undefined && listedKeys <= MAX_PREFERRED_POINT_LOOKUPS,
  );
}

/** Returns the paths that pass the test, or all of them if none does. */
function preferMatchingPaths(paths: readonly AccessPath[], test: (path: AccessPath) => boolean): readonly AccessPath[] {
  return paths.some(test) ? paths.filter(test) : paths;
}

/** Returns a path that delivers rows group by group, if that is cheaper than hash aggregation. */
export function pathProvidingGrouping(source: DataSource, groupBy: readonly Expression[]): AccessPath | undefined {
  const offsets = groupBy.map((key) => (key.kind === 'column' ? offsetOf(source, key.index) : undefined));
  if (groupBy.length === 0 || offsets.includes(undefined)) return undefined;
  const paths = preferredPaths(source).filter((path) => providesGrouping(source, path, new Set(offsets as number[])));
  const best = cheapest(paths);
  const unordered = choosePath(source);
  const hashing = Math.min(estimateRows(source), unordered.estimatedRows) * HASH_BUILD_COST;
  return best !== undefined && best.cost <= unordered.cost + hashing ? best : undefined;
}

function providesGrouping(source: DataSource, path: AccessPath, groups: Set<number>): boolean {
  const { index, ranges, isPoint } = path;
  if (isPoint || hasDynamicRanges(path) || usesColumnar(source)) return false;
  if (source.table.partitioning !== undefined && !isGlobalIndex(index)) return false;
  const parts = keyParts(source.table, index);
  const fixed = new Set(ranges.points.flatMap(({ values }, i) => (values.length === 1 ? [parts[i]?.offset] : [])));
  for (const offset of fixed) if (offset !== undefined) groups.delete(offset);
  for (const { offset, prefix } of parts) {
    if (groups.size === 0) return true;
    if (fixed.has(offset)) continue;
    if (prefix || !groups.delete(offset)) return false;
  }
  return groups.size === 0;
}
