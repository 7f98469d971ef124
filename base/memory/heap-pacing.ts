/**
 * Sets how much the heap may grow between two full collections. The heap limit of a running process cannot be changed,
 * so the growth is lowered as the heap approaches its share of the memory budget. V8's own choice also fails far below
 * that share: under a moderate load it allows a few megabytes, and the frequent collections decide the p99 latency.
 */

import type { Host, Timers } from '../env/env.ts';
import { PeriodicTask } from '../env/periodic-task.ts';
import type { MemoryBudget } from './memory-budget.ts';

const INTERVAL_MS = 1000;
/** With less growth, the collector would take most of the CPU. */
const MIN_GROWTH = 1.2;
/** V8's own maximum. */
const MAX_GROWTH = 4;

/**
 * Returns the factor by which the heap may grow. It leaves room for growing twice, because the heap may grow once before
 * the factor is next adjusted.
 */
export function heapGrowthFor(usedBytes: number, shareBytes: number): number {
  const factor = Math.floor(10 * Math.sqrt(shareBytes / usedBytes)) / 10;
  return Math.min(MAX_GROWTH, Math.max(MIN_GROWTH, factor));
}

/** Paces the garbage collector of the whole process until the returned task is closed. */
export function startHeapGrowthTuning(
  host: Host,
  timers: Timers,
  budget?: Pick<MemoryBudget, 'threadHeaps'>,
): PeriodicTask {
  const shareBytes = host.budget?.heapBytes ?? host.heapLimitBytes;
  let current: number | undefined;
  const round = (): void => {
    const threads = budget?.threadHeaps ?? { usedBytes: 0, shareBytes: 0 };
    const factor = heapGrowthFor(host.heapUsedBytes() + threads.usedBytes, shareBytes + threads.shareBytes);
    if (factor !== current) host.setHeapGrowth?.(factor);
    current = factor;
  };
  const task = new PeriodicTask({ timers, intervalMs: INTERVAL_MS, round });
  task.startNow();
  return task;
}
