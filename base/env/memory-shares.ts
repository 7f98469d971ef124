/**
 * How a server divides the memory that its process has. Values are held several times on their way (as read, as computed, as
 * garbage), so statements and caches get about half of the heap. Plans have shares in the rest, beside code and the collector.
 */

import type { Host } from './env.ts';

const MEGABYTE = 1024 * 1024;

/** Heap of a server that does nothing. */
const IDLE_BYTES = 64 * MEGABYTE;
const MIN_SHARED_BYTES = 32 * MEGABYTE;

/** Memory outside of the heap: sockets, the storage engine's buffers and cache. */
const OUTSIDE_SHARE = 0.3;

export interface MemoryShares {
  /** What the operators of all running statements may hold together, and those of one of them. */
  readonly statementsBytes: number;
  readonly statementBytes: number;
  /** What caches of stored data may hold together. */
  readonly cacheBytes: number;
  /** Trees and plans of running statements; and what is kept of them for later, by the texts of queries and of prepared statements each. */
  readonly planBytes: number;
  readonly keptPlansBytes: number;
  /** The longest single value or packet that can be worked with: several copies of it are there at a time. */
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
