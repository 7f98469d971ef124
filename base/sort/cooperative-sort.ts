/** A stable in-memory merge sort that yields regularly. */

import type { YieldPoint } from '../scheduler/task.ts';

/** The items that are sorted, and that are merged, between two yield points. */
const RUN_ITEMS = 2048;
const MERGED_ITEMS = 8192;

type Compare<T> = (left: T, right: T) => number;

/** Without `compare` the items are strings, and go by their code units, as keys do. */
export async function cooperativeSort<T>(
  items: Iterable<T>,
  yieldPoint: YieldPoint,
  compare?: Compare<T>,
): Promise<readonly T[]> {
  const isBefore = (one: T, other: T): boolean => (compare === undefined ? one < other : compare(one, other) < 0);
  let runs: T[][] = [];
  let run: T[] = [];
  const close = (): void => {
    const last = runs.at(-1);
    run.sort(compare);
    // They often come in order.
    if (last === undefined || isBefore(run[0]!, last.at(-1)!)) runs.push(run);
    else for (const item of run) last.push(item);
    run = [];
  };
  for (const item of items) {
    if (run.push(item) < RUN_ITEMS) continue;
    close();
    await yieldPoint();
  }
  if (run.length > 0) close();
  while (runs.length > 1) {
    const merged: T[][] = [];
    for (let i = 0; i < runs.length; i += 2) {
      const other = runs[i + 1];
      merged.push(other === undefined ? runs[i]! : await merge(runs[i]!, other, isBefore, yieldPoint));
    }
    runs = merged;
  }
  return runs[0] ?? [];
}

async function merge<T>(
  left: readonly T[],
  right: readonly T[],
  isBefore: (one: T, other: T) => boolean,
  yieldPoint: YieldPoint,
): Promise<T[]> {
  const merged: T[] = [];
  for (let l = 0, r = 0; l < left.length || r < right.length; ) {
    const takesRight = l === left.length || (r < right.length && isBefore(right[r]!, left[l]!));
    if (merged.push(takesRight ? right[r++]! : left[l++]!) % MERGED_ITEMS === 0) await yieldPoint();
  }
  await yieldPoint();
  return merged;
}
