/**
 * Access paths that seek from group to group in a key whose leading parts have few values. A skip scan reads the ranges
 * of the following parts within each group. A loose index scan reads only the first or last matching row of each.
 */

import type { IndexInfo, TableInfo } from '../../../engine/index.ts';
import { isRestricted, pointKeyPartMask } from '../plan/key-ranges.ts';
import type { DataSource, LooseScanGroups } from '../plan/logical-plan.ts';
import { hasDynamicRanges, type MinMaxSpec } from '../plan/physical-plan.ts';
import {
  type AccessPath,
  type Conjunct,
  hasUnsignedSuffix,
  type KeyPart,
  keyParts,
  matchKeyRanges,
  rangeKeyParts,
} from './access-path.ts';
import { estimateRows } from './cardinality.ts';
import { SEEK_COST, SKIP_SCAN_READ_COST, scannedRowCost } from './cost-units.ts';
import { rowsInRanges } from './key-cardinality.ts';

/** Without current statistics, a loose index scan assumes groups of this size in a table of at least so many rows. */
const GUESSED_GROUP_ROWS = 600;
const MIN_ROWS_FOR_GUESS = 2000;

/** Returns the variants of a range path that skip. A statement that locks rows has none, because it locks ranges. */
export function skipScanPaths(
  source: DataSource,
  path: AccessPath,
  conjuncts: readonly Conjunct[],
): readonly AccessPath[] {
  const { lock, figures, table, groups } = source;
  const guessesGroups = figures.isOutgrown && figures.rows >= MIN_ROWS_FOR_GUESS;
  if (lock !== undefined || !(figures.isCollected || guessesGroups) || path.cost <= 2 * SKIP_SCAN_READ_COST) return [];
  if (hasDynamicRanges(path) || path.listedKeys !== undefined || (path.index === undefined && !table.isCommonHandle))
    return [];
  if (rangeKeyParts(table, path.index).length === 0) return [];
  const parts = keyParts(table, path.index);
  const found: AccessPath[] = [];
  const grouped = groups && groupedKeyPartCount(rangeKeyParts(table, path.index), groups);
  if (grouped !== undefined && grouped <= skipScanKeyParts(table, path.index).length) {
    const { min = false, max = false } = groups?.extremes ?? {};
    // The parts of a whole key have a group for each row.
    const isWholeKey = grouped > parts.length || (grouped === parts.length && path.index?.unique !== false);
    found.push(skipScanPath(source, path, conjuncts, grouped, { min, max }, guessesGroups && !isWholeKey));
  }
  if (!figures.isCollected) return found;
  for (let skipped = path.ranges.points.length + 1; skipped < parts.length && conjuncts.length > 0; skipped++) {
    if (!isRestricted(matchKeyRanges(parts.slice(skipped), conjuncts).ranges)) continue;
    found.push(skipScanPath(source, path, conjuncts, skipped, undefined));
    break;
  }
  return found;
}

/** Returns the parts of a key that are stored in the order of their values. */
export function skipScanKeyParts(table: TableInfo, index: IndexInfo | undefined): readonly KeyPart[] {
  return hasUnsignedSuffix(table, index) ? keyParts(table, index) : rangeKeyParts(table, index);
}

/** Returns the number of leading parts that contain all group columns and are followed by that of the extremes. */
function groupedKeyPartCount(parts: readonly KeyPart[], { offsets, extremes }: LooseScanGroups): number | undefined {
  const positionOf = (offset: number): number => parts.findIndex((part) => part.offset === offset && !part.prefix);
  const positions = offsets.map(positionOf);
  const count = extremes === undefined ? Math.max(-1, ...positions) + 1 : positionOf(extremes.offset);
  if (count < 1 || positions.some((position) => position < 0 || position >= count)) return undefined;
  // MIN and MAX compare ENUM and SET values as strings, not in index order.
  const kind = extremes && parts[count]?.type.class;
  return kind === 'enum' || kind === 'set' ? undefined : count;
}

function skipScanPath(
  source: DataSource,
  path: AccessPath,
  conjuncts: readonly Conjunct[],
  skipped: number,
  loose: MinMaxSpec | undefined,
  isGuess = false,
): AccessPath {
  const { figures } = source;
  const parts = skipScanKeyParts(source.table, path.index);
  const offsets = parts.map(({ offset }) => offset);
  const { ranges, seeks } = matchKeyRanges(parts.slice(skipped), conjuncts);
  const { ranges: outer, seeks: outerRanges } = matchKeyRanges(parts.slice(0, skipped), conjuncts);
  const share = rowsInRanges(source, offsets, outer) / figures.rows;
  const listed =
    ((1 << outer.points.length) - 1) | (outer.condition === undefined ? 0 : pointKeyPartMask(outer.condition, true));
  const mostGroups = listed === (1 << skipped) - 1 ? outerRanges : Number.POSITIVE_INFINITY;
  const distinct = figures.distinct(offsets.slice(0, skipped));
  const groups = isGuess ? Math.min(distinct, figures.rows / GUESSED_GROUP_ROWS) : distinct;
  const estimatedGroups = Math.max(1, Math.min(mostGroups, groups * share));
  const inRanges = share * rowsInRanges(source, offsets.slice(skipped), ranges);
  const reads = loose?.min === true ? 2 : 1;
  const perMatch = Math.max(1, inRanges / estimateRows(source));
  const estimatedRows = Math.max(
    1,
    loose === undefined ? inRanges : Math.min(inRanges, estimatedGroups * reads * perMatch),
  );
  const seeking = estimatedGroups * ((1 + reads) * SKIP_SCAN_READ_COST + seeks * SEEK_COST);
  return {
    ...path,
    ranges: outer,
    skipping: { parts: skipped, ranges, loose, estimatedGroups, isGuess: groups < distinct },
    residual: source.conditions,
    estimatedRows,
    cost: seeking + estimatedRows * scannedRowCost(path.index, path.covering),
  };
}
