/** The keys that were read and written in each column of a time axis. */

import { SECOND_MS } from '../../base/index.ts';
import type { HeatMap, TableLoad } from '../reports/api.ts';
import { rounded } from '../reports/heat-history.ts';

export type TimeAxis = Pick<HeatMap, 'startMs' | 'columnMs' | 'columns' | 'knownMs'>;

export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

export class Load {
  readonly axis: TimeAxis;
  readonly #keys: Record<'reads' | 'writes', Float64Array>;

  constructor(axis: TimeAxis) {
    this.axis = axis;
    this.#keys = { reads: new Float64Array(axis.columns), writes: new Float64Array(axis.columns) };
  }

  /** The heartbeats of a store are not aligned with the columns, so a round is divided among those that it overlaps. */
  add({ fromMs, toMs }: Period, reads: number, writes: number): void {
    const { startMs, columnMs, columns } = this.axis;
    for (let column = Math.max(0, Math.floor((fromMs - startMs) / columnMs)); column < columns; column++) {
      const columnStartMs = startMs + column * columnMs;
      const share = (Math.min(toMs, columnStartMs + columnMs) - Math.max(fromMs, columnStartMs)) / (toMs - fromMs);
      if (!(share > 0)) break;
      this.#keys.reads[column]! += reads * share;
      this.#keys.writes[column]! += writes * share;
    }
  }

  /** Returns the keys per second in each column. */
  rates(kind: 'reads' | 'writes'): number[] {
    return Array.from(this.#keys[kind], (keys) => rounded((keys * SECOND_MS) / this.axis.columnMs));
  }

  summary(kind: 'reads' | 'writes'): TableLoad['reads'] {
    const { columnMs, knownMs } = this.axis;
    const keys = this.#keys[kind];
    const total = keys.reduce((sum, count) => sum + count);
    const rate = (count: number, ms: number): number => (count === 0 ? 0 : (count * SECOND_MS) / ms);
    const lastMs = Math.min(columnMs, knownMs);
    const peak = rate(
      keys.reduce((most, count) => Math.max(most, count)),
      lastMs,
    );
    return { total: Math.round(total), mean: rate(total, knownMs), peak, latest: rate(keys.at(-1)!, lastMs) };
  }
}
