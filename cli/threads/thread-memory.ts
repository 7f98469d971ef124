/**
 * The memory of SQL threads. They borrow it from the store's caches when they start, because they then do most of the reading.
 * The limits of statements and transactions are those of the whole server on every thread.
 */

import { MEGABYTE, type MemoryBudget, type MemoryPlan, planMemory } from '../../base/index.ts';
import type { ProcessDescription } from '../assembly/description.ts';

const MIN_CACHE_MB = 24;
export const MIN_SQL_THREAD_MB = 296 + MIN_CACHE_MB;
const LENT_SHARE = 3 / 4;

interface Caches {
  readonly rangeCacheMb: number;
  readonly blockCacheMb: number;
}

export interface SqlThreadPlan {
  /** The most threads that may start. */
  readonly count: number;
  /** The plan of each. Its `blockCache` also has to hold its index of the unflushed writes. */
  readonly each: MemoryPlan;
  /** Returns the sizes of the store's caches, in bytes, beside so many threads. */
  cacheBytesBeside(threads: number): readonly [rangeCache: number, blockCache: number];
}

/** A cache whose size is configured keeps it. */
function lendableOf({ config: { store } }: ProcessDescription, { parts }: MemoryPlan): Caches {
  return {
    rangeCacheMb: store['range-cache-mb'] > 0 ? 0 : LENT_SHARE * parts.rangeCache,
    blockCacheMb: store['block-cache-mb'] > 0 ? 0 : LENT_SHARE * parts.blockCache,
  };
}

/** Returns the number of threads that `--cores` requires. */
export function requiredThreadsOf({ sqlThreads }: ProcessDescription): number {
  return sqlThreads?.isAutomatic === false ? sqlThreads.count : 0;
}

/** Returns what the budget must set aside for the threads of `--cores`, if the caches of `plan` are too small for them. */
export function reservedForThreadsMb(description: ProcessDescription, plan: MemoryPlan): number {
  const neededMb = requiredThreadsOf(description) * MIN_SQL_THREAD_MB;
  const { rangeCacheMb, blockCacheMb } = lendableOf(description, plan);
  return neededMb > rangeCacheMb + blockCacheMb ? neededMb : 0;
}

/** Returns undefined if the server has no further threads, or no memory for one. */
export function planSqlThreads(
  description: ProcessDescription,
  { plan, host }: MemoryBudget,
): SqlThreadPlan | undefined {
  const { helper } = description.config;
  const reservedMb = Object.values(plan.parts).reduce((left, partMb) => left - partMb, plan.plannedMb);
  const lent = reservedMb > 0 ? { rangeCacheMb: 0, blockCacheMb: 0 } : lendableOf(description, plan);
  const totalMb = reservedMb + lent.rangeCacheMb + lent.blockCacheMb;
  const count = Math.min(description.sqlThreads?.count ?? 0, Math.floor(totalMb / MIN_SQL_THREAD_MB));
  if (count === 0) return undefined;
  // The threads of a node read no files, so its store keeps what they do not need.
  const budgetMb = description.preset === 'node' ? MIN_SQL_THREAD_MB : Math.floor(totalMb / count);
  const blockCache = MIN_CACHE_MB + Math.floor((budgetMb - MIN_SQL_THREAD_MB) / 2);
  const rest = planMemory(
    { budgetMb: budgetMb - blockCache, heapLimitMb: Math.floor(host.heapLimitBytes / MEGABYTE) },
    { hasSql: true, store: 'none', hasHelpers: helper.mode !== 'off', hasColumnar: false },
    { childHeapMb: helper['memory-mb'] },
  );
  // The threads take turns with the server's large helper, and have small ones of their own.
  const { extraCount, extraHeapMb } = rest.helpers;
  const helpers = { ...plan.helpers, extraCount: extraCount + 1, extraHeapMb };
  const leftBytes = (partMb: number, lentMb: number, threads: number): number =>
    Math.floor(partMb - (lentMb * threads * budgetMb) / totalMb) * MEGABYTE;
  return {
    count,
    each: {
      ...rest,
      budgetMb,
      helpers,
      columnarHeapMb: rest.helpers.heapMb || plan.columnarHeapMb,
      parts: { ...rest.parts, blockCache },
    },
    cacheBytesBeside: (threads) => [
      leftBytes(plan.rangeCacheMb, lent.rangeCacheMb, threads),
      leftBytes(plan.parts.blockCache, lent.blockCacheMb, threads),
    ],
  };
}
