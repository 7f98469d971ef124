/**
 * Keeps garbage from filling more of the heap than the memory budget gives it. The heap limit of a running process
 * cannot be changed, and below that limit V8 lets the heap grow to as much as four times its live objects. So the
 * growth that V8 allows between two full collections is lowered as the heap approaches its share.
 */

import type { Host, Timers } from '../env/env.ts';
import { PeriodicTask } from '../env/periodic-task.ts';

const INTERVAL_MS = 1000;
/** With less growth, the collector would take most of the CPU. */
const MIN_GROWTH = 1.2;
/** V8's own maximum. */
const MAX_GROWTH = 4;

/**
 * Returns the factor by which the heap may grow, or undefined if it needs no limit. It leaves room for growing twice,
 * because the heap may grow once before the factor is next adjusted.
 */
export function heapGrowthFor(usedBytes: number, shareBytes: number): number | undefined {
  const factor = Math.floor(10 * Math.sqrt(shareBytes / usedBytes)) / 10;
  return factor >= MAX_GROWTH ? undefined : Math.max(MIN_GROWTH, factor);
}

/** Paces the garbage collector of the whole process until the returned task is closed. */
export function startHeapGrowthTuning(host: Host, timers: Timers): PeriodicTask {
  const shareBytes = host.budget?.heapBytes ?? host.heapLimitBytes;
  let current: number | undefined;
  const round = (): void => {
    const factor = heapGrowthFor(host.heapUsedBytes(), shareBytes);
    if (factor !== current) host.setHeapGrowth?.(factor);
    current = factor;
  };
  const task = new PeriodicTask({ timers, intervalMs: INTERVAL_MS, round });
  task.startNow();
  return task;
}
