/** Zone maps. A scan skips a pack of rows if a column's min/max bounds show that no row can satisfy a predicate. */

import { lowerBound } from '../../../base/index.ts';
import type { ColumnInfo } from '../../../engine/index.ts';
import { ZONE_MAP_ROWS } from '../storage/limits.ts';
import type { BlockView } from '../storage/table-view.ts';
import type { ZoneMapPredicate } from './column-predicates.ts';
import { boundsIn, type NumberColumn } from './number-rows.ts';

/** A range of row positions. `to` is exclusive. */
export interface RowRange {
  readonly from: number;
  readonly to: number;
}

/** The keys of a join are sorted if there are at most this many. Otherwise only their bounds are used. */
const MAX_SORTED_KEYS = 16_384;

/** The keys on the other side of a join. `sorted` is computed when a pack lies within their bounds and is narrow. */
interface JoinKeys {
  readonly column: ColumnInfo;
  readonly numbers: NumberColumn;
  readonly count: number;
  readonly least: number;
  readonly greatest: number;
  sorted?: Float64Array;
}

/** A running MIN or MAX of a scan's column. */
export interface RunningMinMax {
  readonly index: number;
  readonly isMax: boolean;
  /** Returns the number that a value must be beyond to change the result so far, or NaN if any value may. */
  bound(): number;
}

type ColumnMinMax = RunningMinMax & { readonly column: ColumnInfo | undefined };

export class ZoneMapFilter {
  #runningMinMaxes: readonly ColumnMinMax[] | undefined;
  readonly #keys: JoinKeys[] = [];
  readonly #predicates: readonly ZoneMapPredicate[];
  /** The number of packs in all blocks examined so far. */
  packs = 0;
  skipped = 0;

  constructor(predicates: readonly ZoneMapPredicate[]) {
    this.#predicates = predicates;
  }

  /** Also skips the packs in which the column has none of the first `count` of `numbers`. */
  addKeyFilter(column: ColumnInfo, numbers: NumberColumn, count: number): void {
    const { least, greatest } = boundsIn(numbers, count);
    this.#keys.push({ column, numbers, count, least, greatest });
  }

  /** Also skips the packs that can change none of the extremes. */
  pruneByMinMax(extremes: readonly RunningMinMax[], columnOf: (index: number) => ColumnInfo | undefined): void {
    this.#runningMinMaxes = extremes.map((extreme) => ({ ...extreme, column: columnOf(extreme.index) }));
  }

  /** Returns the ranges of the block that may contain matching rows, in ascending order. */
  rangesIn(block: BlockView): readonly RowRange[] {
    const count = Math.ceil(block.length / ZONE_MAP_ROWS);
    this.packs += count;
    const found: { from: number; to: number }[] = [];
    for (let pack = 0; pack < count; pack++) {
      const mayPass =
        this.#runningMinMaxes?.some((extreme) => mayImproveMinMax(block, pack, extreme)) !== false &&
        this.#predicates.every((predicate) => zoneMayMatch(block, pack, predicate)) &&
        this.#keys.every((keys) => mayHaveKey(block, pack, keys));
      if (!mayPass) {
        this.skipped++;
        continue;
      }
      const from = pack * ZONE_MAP_ROWS;
      const to = Math.min(from + ZONE_MAP_ROWS, block.length);
      const last = found.at(-1);
      if (last?.to === from) last.to = to;
      else found.push({ from, to });
    }
    return found;
  }
}

function mayImproveMinMax(block: BlockView, pack: number, { column, isMax, bound }: ColumnMinMax): boolean {
  const summary = column && block.summary(column.id);
  if (summary?.kind !== 'numbers' && summary?.kind !== 'wide') return true;
  return isMax ? !(summary.packs[2 * pack + 1]! <= bound()) : !(summary.packs[2 * pack]! >= bound());
}

function mayHaveKey(block: BlockView, pack: number, keys: JoinKeys): boolean {
  const summary = block.summary(keys.column.id);
  if (summary?.kind !== 'numbers') return true;
  const [least, greatest] = [summary.packs[2 * pack]!, summary.packs[2 * pack + 1]!];
  if (greatest < keys.least || least > keys.greatest) return false;
  // Evenly spread keys would put several into a pack this wide, so a search is unlikely to rule it out.
  const isWide = (greatest - least) * keys.count > 4 * (keys.greatest - keys.least);
  if (isWide || keys.count > MAX_SORTED_KEYS) return true;
  // NaN, which stands for NULL, sorts last.
  keys.sorted ??= Float64Array.from({ length: keys.count }, (_, i) => keys.numbers[i]!).sort();
  return keys.sorted[lowerBound(keys.sorted, least)]! <= greatest;
}

function zoneMayMatch(block: BlockView, pack: number, predicate: ZoneMapPredicate): boolean {
  const summary = block.summary(predicate.column.id);
  if ((summary?.kind !== 'numbers' && summary?.kind !== 'wide') || predicate.kind === 'text') return true;
  const [least, greatest] = [summary.packs[2 * pack]!, summary.packs[2 * pack + 1]!];
  if (predicate.kind === 'members') return predicate.members.some((number) => number >= least && number <= greatest);
  if (predicate.kind === 'other than')
    return summary.kind === 'wide' || least !== greatest || least !== predicate.number;
  return (predicate.kind === 'ranges' ? predicate.ranges : [predicate]).some(({ low, high }) => {
    // The bounds of wide numbers are rounded, so a value may be beyond a constant although its bound equals it.
    if (summary.kind === 'wide') return greatest >= low.number && least <= high.number;
    const reachesLow = low.isIncluded ? greatest >= low.number : greatest > low.number;
    return reachesLow && (high.isIncluded ? least <= high.number : least < high.number);
  });
}
