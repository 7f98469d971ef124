/**
 * The memory budgets of a server, derived from the memory available to its process. While a value is processed, it
 * exists in several copies: the bytes read, the computed result, and garbage that is not collected yet. Statements and
 * caches together therefore get only about half of the heap. The other half is left for plans, code and the garbage
 * collector.
 */

import type { Host } from './env.ts';

const MEGABYTE = 1024 * 1024;

/** The heap size of an idle server. */
const IDLE_BYTES = 64 * MEGABYTE;
const MIN_SHARED_BYTES = 32 * MEGABYTE;

/** The share of memory that is used outside the heap, by sockets and by the storage engine's buffers and cache. */
const OUTSIDE_SHARE = 0.3;

export interface MemoryShares {
  /** The memory limit for the operators of all running statements together, and for those of a single statement. */
  readonly statementsBytes: number;
  readonly statementBytes: number;
  /** The memory limit for all caches of stored data together. */
  readonly cacheBytes: number;
  /**
   * The memory limit for the syntax trees and plans of running statements, and the limit for each of the two plan
   * caches (query texts and prepared statements).
   */
  readonly planBytes: number;
  readonly keptPlansBytes: number;
  /**
   * The size of the largest single value or packet that can be processed. Several copies of it exist at the same time.
   */
  readonly valueBytes: number;
}

export function memoryShares({
  heapLimitBytes,
  memoryBytes,
}: Pick<Host, 'heapLimitBytes' | 'memoryBytes'>): MemoryShares {
  const heap = Math.min(heapLimitBytes, memoryBytes * (1 - OUTSIDE_SHARE));
  const shared = Math.max(MIN_SHARED_BYTES, heap - IDLE_BYTES);
  const statementsBytes = Math.floor(shared * 0.35);
  return {
    statementsBytes,
    statementBytes: Math.floor(statementsBytes * 0.75),
    cacheBytes: Math.floor(shared * 0.2),
    planBytes: Math.floor(shared * 0.35),
    keptPlansBytes: Math.floor(shared * 0.08),
    valueBytes: Math.floor(shared / 12),
  };
}
