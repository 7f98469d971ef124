/** Access paths that collect the keys of their rows first: from a multi-valued or spatial index, or for an OR. */

import { without } from '../../../base/index.ts';
import {
  type Expression,
  fieldTypes,
  type IndexInfo,
  isOrderedIndex,
  operandsOf,
  resolveCast,
} from '../../../engine/index.ts';
import { arrayKeyPartPosition } from '../../schema/table/array-index.ts';
import { columnUids, conjuncts as conjunctsIn, isVolatile } from '../plan/expressions.ts';
import { isRestricted } from '../plan/key-ranges.ts';
import type { DataSource } from '../plan/logical-plan.ts';
import { hasDynamicRanges } from '../plan/physical-plan.ts';
import {
  type AccessPath,
  type Conjunct,
  conjunctsOf,
  fullScanPath,
  offsetOf,
  rangeAccessPath,
  usableIndexes,
} from './access-path.ts';
import { sargablePredicates } from './column-conditions.ts';
import { LOOKUP_COST, SEEK_COST } from './cost-units.ts';
import { SPATIAL_SELECTIVITY, spatialRelation } from './spatial-conditions.ts';

/** The limits for index merge: the number of OR conditions considered, and the number of branches in each. */
const MAX_MERGED_OR_CONDITIONS = 2;
const MAX_OR_BRANCHES = 16;

/** Returns an index merge path for each OR whose branches can all use a key, unless ranges of one key serve them all. */
export function indexMergePaths(source: DataSource): readonly AccessPath[] {
  const alternatives = source.conditions.filter((condition) => condition.kind === 'call' && condition.name === 'or');
  if (alternatives.length === 0) return [];
  const indexes = usableIndexes(source);
  return alternatives.slice(0, MAX_MERGED_OR_CONDITIONS).flatMap((condition) => {
    const sides = operandsOf('or', condition);
    if (indexes.length === 0 || sides.length > MAX_OR_BRANCHES) return [];
    const others = without(source.conditions, alternatives);
    const merged: AccessPath[] = [];
    for (const side of sides) {
      const narrowed = { ...source, conditions: [...others, ...conjunctsIn(side)] };
      const facts = conjunctsOf(sargablePredicates(narrowed));
      const paths = [undefined, ...indexes]
        .flatMap((index) => indexPaths(narrowed, index, facts))
        .filter((path) => hasDynamicRanges(path) || isRestricted(path.ranges));
      if (paths.length === 0) return [];
      merged.push(paths.reduce((left, right) => (right.estimatedRows < left.estimatedRows ? right : left)));
    }
    if (merged.every((path) => !hasDynamicRanges(path) && path.index === merged[0]?.index)) return [];
    const estimatedRows = merged.reduce((rows, path) => rows + path.estimatedRows, 0);
    const cost = SEEK_COST * (1 + merged.length) + estimatedRows * (2 + LOOKUP_COST);
    return { ...fullScanPath(source, estimatedRows, cost), merged };
  });
}

/** Returns the paths over an index of any kind, or over the table's own key. */
export function indexPaths(
  source: DataSource,
  index: IndexInfo | undefined,
  conjuncts: readonly Conjunct[],
): readonly AccessPath[] {
  if (index === undefined || isOrderedIndex(index)) return [rangeAccessPath(source, index, conjuncts)];
  return index.kind === 'spatial' ? spatialPaths(source, index) : arrayPaths(source, index, conjuncts);
}

/** The assumed number of ranges that a search reads in a spatial index. */
const SPATIAL_SEEKS = 8;

/** Returns a path for each relation between the indexed column and a geometry that is constant during the scan. */
function spatialPaths(source: DataSource, index: IndexInfo): readonly AccessPath[] {
  const isIndexed = (side: Expression): boolean =>
    side.kind === 'column' && offsetOf(source, side.index) === index.columns[0]?.columnOffset;
  const estimatedRows = Math.max(1, source.figures.rows * SPATIAL_SELECTIVITY);
  return source.conditions.flatMap((condition) => {
    const { geometries = [], holdsApart: readsAllIf } = spatialRelation(condition) ?? {};
    const geometry = geometries.some(isIndexed) ? geometries.find((side) => isRowIndependent(source, side)) : undefined;
    if (geometry === undefined || (readsAllIf !== undefined && !source.figures.isFalse(readsAllIf))) return [];
    const cost = SEEK_COST * SPATIAL_SEEKS + estimatedRows * (1 + LOOKUP_COST);
    return { ...fullScanPath(source, estimatedRows, cost), index, window: { geometry, readsAllIf } };
  });
}

/** Returns whether the value is the same for all rows of the table. */
function isRowIndependent(source: DataSource, value: Expression): boolean {
  return !isVolatile(value) && [...columnUids(value)].every((uid) => offsetOf(source, uid) === undefined);
}

/** The assumed fraction of rows whose array contains a given element. */
const ELEMENT_SELECTIVITY = 0.01;

/**
 * Returns a path for each condition on the array of a multi-valued index, provided that the preceding key parts have
 * equalities.
 */
function arrayPaths(source: DataSource, index: IndexInfo, conjuncts: readonly Conjunct[]): readonly AccessPath[] {
  const position = arrayKeyPartPosition(source.table, index);
  const offset = index.columns[position]?.columnOffset ?? -1;
  const leading = rangeAccessPath(
    source,
    { ...index, columns: index.columns.slice(0, position), unique: false },
    conjuncts,
  );
  const { points } = leading.ranges;
  if (points.length < position) return [];
  const estimatedRows = Math.max(1, leading.estimatedRows * ELEMENT_SELECTIVITY);
  return source.conditions.flatMap((condition) => {
    if (condition.kind !== 'call' || condition.indexed?.offsets.includes(offset) !== true) return [];
    const { argument, uids } = condition.indexed;
    const [array, wanted] = [condition.args[argument], condition.args[1 - argument]] as [Expression, Expression];
    const isOwn = (uid: number): boolean => offsetOf(source, uid) !== undefined;
    const isAsBound = [...columnUids(array)].join() === uids.join() && uids.every(isOwn);
    if (!isAsBound || !isRowIndependent(source, wanted)) return [];
    return {
      ...fullScanPath(source, estimatedRows, SEEK_COST + estimatedRows * (1 + LOOKUP_COST)),
      index,
      ranges: { points, low: undefined, high: undefined },
      array: { wanted: asJsonDocument(condition.name, wanted), needsAll: condition.name !== 'json_overlaps' },
    };
  });
}

function asJsonDocument(condition: string, wanted: Expression): Expression {
  const type = { ...fieldTypes.json(), nullable: true };
  if (condition === 'member of') return { kind: 'call', name: 'json_array', args: [wanted], type };
  return wanted.type.class === 'json' ? wanted : resolveCast(wanted, type);
}
