/** A stable in-memory merge sort that yields regularly. */

import type { YieldPoint } from '../scheduler/task.ts';
import { arrayOrder, KWayMerge, singleBatch } from './k-way-merge.ts';

/** The items that are sorted, and that are merged, between two yield points. */
const ITEMS_PER_SORTED_RUN = 2048;
const ITEMS_PER_MERGE_STEP = 4096;

/** Orders strings by their code units, as keys are ordered. */
export function compareStrings<T>(left: T, right: T): number {
  return left < right ? -1 : left === right ? 0 : 1;
}

/** Without `compare`, the items must be strings, and are ordered by their code units like keys. */
export async function cooperativeSort<T>(
  items: Iterable<T>,
  yieldPoint: YieldPoint,
  compare?: (left: T, right: T) => number,
): Promise<readonly T[]> {
  const order = compare ?? compareStrings;
  const runs: T[][] = [];
  let run: T[] = [];
  const endRun = (): void => {
    const last = runs.at(-1);
    run.sort(compare);
    // The input is often sorted already, and then forms a single run.
    if (last === undefined || order(run[0]!, last.at(-1)!) < 0) runs.push(run);
    else for (const item of run) last.push(item);
    run = [];
  };
  for (const item of items) {
    if (run.push(item) < ITEMS_PER_SORTED_RUN) continue;
    endRun();
    await yieldPoint();
  }
  if (run.length > 0) endRun();
  if (runs.length <= 1) return runs[0] ?? [];

  // The sources are in memory, so the merge never returns a promise.
  const merge = new KWayMerge(arrayOrder(order), runs.map(singleBatch));
  const sorted: T[] = [];
  for (void merge.load(); merge.first !== undefined; void merge.advance()) {
    const { batch, row } = merge.first;
    if (sorted.push(batch[row]!) % ITEMS_PER_MERGE_STEP === 0) await yieldPoint();
  }
  return sorted;
}
