/** Chooses batch sizes for work whose cost per item is unknown and that can yield only between batches. */

import { TIME_SLICE_MS } from './scheduler.ts';

export interface BatchLimits {
  readonly firstSize: number;
  readonly maxSize: number;
  /** How many time slices a batch should take. */
  readonly slices: number;
}

export class BatchSizer {
  /** The number of items for the next batch. */
  size: number;
  readonly #limits: BatchLimits;

  constructor(limits: BatchLimits) {
    this.#limits = limits;
    this.size = limits.firstSize;
  }

  /** Adjusts the size to the time that the last batch took. It shrinks in one step, but at most doubles. */
  record(elapsedMs: number): void {
    const { maxSize, slices } = this.#limits;
    const ratio = Math.max(0.5, elapsedMs / (slices * TIME_SLICE_MS));
    this.size = Math.max(1, Math.min(maxSize, Math.floor(this.size / ratio)));
  }
}
