/** Packs of rows that a scan leaves out: the bounds of a column say that none of them passes one of the conditions. */

import { type BlockView, PACK_ROWS } from '../../../tikv-lite/index.ts';
import type { Demand } from './demands.ts';

/** `to` is not part of it. */
export interface PlaceRange {
  readonly from: number;
  readonly to: number;
}

export class PackFilter {
  readonly #demands: readonly Demand[];
  /** Of all blocks that were asked about. */
  packs = 0;
  skipped = 0;

  constructor(demands: readonly Demand[]) {
    this.#demands = demands;
  }

  /** Places of the block where rows may pass, ascending. */
  rangesIn(block: BlockView): readonly PlaceRange[] {
    const count = Math.ceil(block.length / PACK_ROWS);
    this.packs += count;
    const found: { from: number; to: number }[] = [];
    for (let pack = 0; pack < count; pack++) {
      if (this.#demands.some((demand) => !mayPassIn(block, pack, demand))) {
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

function mayPassIn(block: BlockView, pack: number, demand: Demand): boolean {
  const part = block.part(demand.column.id);
  if (part?.kind !== 'numbers' || demand.kind === 'text') return true;
  const [least, greatest] = [part.packs[2 * pack]!, part.packs[2 * pack + 1]!];
  if (demand.kind === 'members') return demand.members.some((number) => number >= least && number <= greatest);
  const { low, high } = demand;
  const reachesLow = low.isIncluded ? greatest >= low.number : greatest > low.number;
  return reachesLow && (high.isIncluded ? least <= high.number : least < high.number);
}
