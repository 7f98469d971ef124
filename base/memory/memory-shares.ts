/**
 * Divides the JavaScript heap of a process. While a value is processed, it exists in several copies: the bytes read,
 * the computed result, and garbage that is not collected yet. Statements therefore get only about a third of the heap.
 * The rest is left for plans, code and the garbage collector.
 */

import type { Host } from '../env/env.ts';
import { MEGABYTE } from '../units.ts';

/** The heap size of an idle server. */
const IDLE_SERVER_HEAP_BYTES = 64 * MEGABYTE;
const MIN_ALLOCATABLE_BYTES = 32 * MEGABYTE;

/** The least share of the machine's memory that is left for use outside the heap. */
const OFF_HEAP_SHARE = 0.3;
const STATEMENTS_SHARE = 0.35;
/** The share of the statements' memory that a single one may use. */
const ONE_STATEMENT_SHARE = 0.75;
/** The share of the budget for the keys of one transaction. The minimum includes the values that it does not spill. */
const TRANSACTION_SHARE = 1 / 4;
const MIN_TRANSACTION_BYTES = 64 * MEGABYTE;
const BUFFER_SHARE = 1 / 64;
const MIN_WRITE_BUFFER_BYTES = 8 * MEGABYTE;
const MAX_WRITE_BUFFER_BYTES = 32 * MEGABYTE;
const TRANSFER_SHARE = 1 / 16;
const MIN_TRANSFER_BYTES = 48 * MEGABYTE;
const MAX_TRANSFER_BYTES = 1024 * MEGABYTE;

export interface MemoryShares {
  /** The memory limit for the operators of all running statements together, and for those of a single statement. */
  readonly statementsBytes: number;
  readonly statementBytes: number;
  /** The limit for all statements of a helper process, which has little else in its heap. */
  readonly helperStatementsBytes: number;
  /**
   * The memory limit for the syntax trees and plans of running statements, and the limit for each of the two plan
   * caches (query texts and prepared statements).
   */
  readonly planBytes: number;
  readonly keptPlansBytes: number;
  /** The limit for the cache of optimizer statistics. */
  readonly statisticsBytes: number;
  /**
   * The size of the largest single value or packet that can be processed. Several copies of it exist at the same time,
   * but only briefly, so it depends on the heap limit and not on the heap's share of the budget.
   */
  readonly valueBytes: number;
  /** The memory that one transaction may use outside the heap. Exceeding it gives error 8004. */
  readonly transactionKeysBytes: number;
  /** The size of each of the buffers that a large write fills on its way to the data files and the binlog. */
  readonly bufferBytes: number;
  /** The limit for data in transit between clients and stores, which is mostly outside the heap. */
  readonly transferBytes: number;
}

function allocatableHeapBytes(heapBytes: number): number {
  return Math.max(MIN_ALLOCATABLE_BYTES, heapBytes - IDLE_SERVER_HEAP_BYTES);
}

export function memoryShares({
  heapLimitBytes,
  memoryBytes,
  budget,
}: Pick<Host, 'heapLimitBytes' | 'memoryBytes' | 'budget'>): MemoryShares {
  const usableBytes = Math.min(heapLimitBytes, memoryBytes * (1 - OFF_HEAP_SHARE));
  const shared = allocatableHeapBytes(Math.min(usableBytes, budget?.heapBytes ?? usableBytes));
  const statementsBytes = Math.floor(shared * STATEMENTS_SHARE);
  const totalBytes = budget?.totalBytes ?? memoryBytes;
  const transactionBytes = totalBytes * TRANSACTION_SHARE;
  const { heapBytes: ownHeapBytes, totalBytes: ownBytes = totalBytes } = budget?.ofThread ?? {};
  const cached = ownHeapBytes === undefined ? shared : allocatableHeapBytes(ownHeapBytes);
  return {
    statementsBytes,
    statementBytes: Math.floor(statementsBytes * ONE_STATEMENT_SHARE),
    helperStatementsBytes: Math.floor(shared * 0.55),
    planBytes: Math.floor(shared * 0.35),
    keptPlansBytes: Math.floor(cached * 0.08),
    statisticsBytes: Math.floor(cached * 0.08),
    valueBytes: Math.floor(allocatableHeapBytes(usableBytes) / 12),
    transactionKeysBytes: Math.floor(Math.max(MIN_TRANSACTION_BYTES, transactionBytes)),
    bufferBytes: Math.floor(
      Math.min(MAX_WRITE_BUFFER_BYTES, Math.max(MIN_WRITE_BUFFER_BYTES, ownBytes * BUFFER_SHARE)),
    ),
    transferBytes: Math.floor(Math.min(MAX_TRANSFER_BYTES, MIN_TRANSFER_BYTES + ownBytes * TRANSFER_SHARE)),
  };
}

/** Returns the size of the heap that gives statements the wanted limits. Zero stands for any limit. */
export function heapBytesFor(wanted: Pick<MemoryShares, 'statementsBytes' | 'statementBytes'>): number {
  const statementsBytes = Math.max(wanted.statementsBytes, wanted.statementBytes / ONE_STATEMENT_SHARE);
  return IDLE_SERVER_HEAP_BYTES + Math.ceil(statementsBytes / STATEMENTS_SHARE);
}
