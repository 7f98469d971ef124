/** Zone maps. A scan skips a pack of rows if a column's min/max bounds show that no row can satisfy a predicate. */

import { type BlockView, PACK_ROWS } from '../../../tikv-lite/index.ts';
import type { ColumnPredicate } from './column-predicates.ts';

/** A range of row positions. `to` is exclusive. */
export interface PlaceRange {
  readonly from: number;
  readonly to: number;
}

export class ZoneMapFilter {
  readonly #predicates: readonly ColumnPredicate[];
  /** The number of packs in all blocks examined so far. */
  packs = 0;
  skipped = 0;

  constructor(predicates: readonly ColumnPredicate[]) {
    this.#predicates = predicates;
  }

  /** Returns the ranges of the block that may contain matching rows, in ascending order. */
  rangesIn(block: BlockView): readonly PlaceRange[] {
    const count = Math.ceil(block.length / PACK_ROWS);
    this.packs += count;
    const found: { from: number; to: number }[] = [];
    for (let pack = 0; pack < count; pack++) {
      if (this.#predicates.some((predicate) => !mayPassIn(block, pack, predicate))) {
        this.skipped++;
        continue;
      }
      const from = pack * PACK_ROWS;
      const to = Math.min(from + PACK_ROWS, block.length);
      const last = found.at(-1);
      if (last?.to === from) last.to = to;
      else found.push({ from, to });
    }
    return found;
  }
}

function mayPassIn(block: BlockView, pack: number, predicate: ColumnPredicate): boolean {
  const summary = block.summary(predicate.column.id);
  if ((summary?.kind !== 'numbers' && summary?.kind !== 'wide') || predicate.kind === 'text') return true;
  const [least, greatest] = [summary.packs[2 * pack]!, summary.packs[2 * pack + 1]!];
  if (predicate.kind === 'members') return predicate.members.some((number) => number >= least && number <= greatest);
  const { low, high } = predicate;
  // The bounds of wide numbers are rounded, so a value may be beyond a constant although its bound equals it.
  if (summary.kind === 'wide') return greatest >= low.number && least <= high.number;
  const reachesLow = low.isIncluded ? greatest >= low.number : greatest > low.number;
  return reachesLow && (high.isIncluded ? least <= high.number : least < high.number);
}
