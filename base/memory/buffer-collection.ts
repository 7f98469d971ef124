/**
 * Collects dead buffers early when a process with a small budget is nearly full. V8 lets them grow by a hundred megabytes
 * or more between two full collections, which wide rows do within a second. A small heap takes only tens of milliseconds
 * to collect.
 */

import type { Host, Timers } from '../env/env.ts';
import { PeriodicTask } from '../env/periodic-task.ts';
import { MEGABYTE } from '../units.ts';

/** In a larger budget, dead buffers are no significant part, and the heap may be large. */
const SMALL_BUDGET_BYTES = 1024 * MEGABYTE;

const INTERVAL_MS = 100;
/** The share of the budget above which the process collects. Child processes and mapped code are not in it. */
const FULL_SHARE = 0.75;
const MAX_GROWTH_BYTES = 24 * MEGABYTE;
/** Buffers that were still in use at a collection get one more after this many rounds. */
const FOLLOW_UP_ROUNDS = 50;

type CollectingHost = Pick<Host, 'bufferBytes' | 'collectGarbage' | 'privateBytes'>;

export class BufferCollector {
  readonly #host: CollectingHost;
  readonly #fullBytes: number;
  /** The least size of the buffers since the last collection. */
  #liveBytes = Number.POSITIVE_INFINITY;
  #roundsUntilFollowUp = Number.POSITIVE_INFINITY;

  constructor(host: CollectingHost, budgetBytes: number) {
    this.#host = host;
    this.#fullBytes = budgetBytes * FULL_SHARE;
  }

  round(): void {
    const bytes = this.#host.bufferBytes?.() ?? 0;
    this.#liveBytes = Math.min(this.#liveBytes, bytes);
    const hasGrown = bytes - this.#liveBytes > MAX_GROWTH_BYTES;
    if (!hasGrown && --this.#roundsUntilFollowUp !== 0) return;
    if ((this.#host.privateBytes?.() ?? 0) < this.#fullBytes) return;
    this.#host.collectGarbage?.();
    this.#liveBytes = this.#host.bufferBytes?.() ?? 0;
    this.#roundsUntilFollowUp = hasGrown ? FOLLOW_UP_ROUNDS : Number.POSITIVE_INFINITY;
  }
}

/** Returns undefined unless the host's budget is small. The caller closes the task. */
export function startBufferCollection(host: Host, timers: Timers): PeriodicTask | undefined {
  if (host.budget === undefined || host.budget.totalBytes > SMALL_BUDGET_BYTES) return undefined;
  const collector = new BufferCollector(host, host.budget.totalBytes);
  const task = new PeriodicTask({ timers, intervalMs: INTERVAL_MS, round: () => collector.round() });
  task.start();
  return task;
}
