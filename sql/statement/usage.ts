/** The interface through which statements report their work and their metadata locks to SHOW STATUS and performance_schema. */

import type { TableInfo } from '../../engine/index.ts';
import type { StatementCounter, StatusCounters } from './status-counters.ts';

/** The index that rows are read from. */
export interface ReadSource {
  /** See `stableTableId`. */
  readonly tableId: number;
  /** The name of the index, or null for a full table scan. */
  readonly index: string | null;
}

/** What every execution of a plan counts, whichever process runs it and however many rows it finds. */
export interface PlanUsage {
  readonly sources: readonly ReadSource[];
  /** The number of scans that begin with a search for a key. */
  readonly seeks: number;
  readonly counters: readonly StatementCounter[];
}

export type RowOperation = 'insert' | 'update' | 'delete';

/** A metadata lock on a table, with MySQL's name for its type. */
export interface TableLockUse {
  readonly tableId: number;
  readonly type:
    | 'SHARED_READ'
    | 'SHARED_WRITE'
    | 'SHARED_UPGRADABLE'
    | 'SHARED_READ_ONLY'
    | 'SHARED_NO_READ_WRITE'
    | 'EXCLUSIVE';
  /** Online DDL waits only for the transactions that took their locks before this schema version. */
  readonly awaitsBefore?: number | undefined;
}

/** Sets the status with which locks are listed. With undefined, they are not listed. */
export type SetLockStatus = (status: 'PENDING' | 'GRANTED' | undefined) => void;

export interface UsageRecorder {
  readonly counters: StatusCounters;
  /** Adds to a counter of the running statement, and to that of its session. */
  countInStatement(name: StatementCounter, amount?: number): void;
  /** Counts one execution of a plan. */
  countPlan(plan: PlanUsage): void;
  /** Counts a read of at most one row by a unique key. */
  countPointRead(source: ReadSource, isFound: boolean): void;
  countScannedRows(source: ReadSource, rows: number): void;
  countChangedRow(table: TableInfo, operation: RowOperation): void;
  /** Lists the locks with the status that `run` sets, until it ends. The time in PENDING counts as lock time. */
  trackLocks<T>(locks: readonly TableLockUse[], run: (setStatus: SetLockStatus) => Promise<T>): Promise<T>;
  /** Lists the locks as PENDING until `wait` ends. */
  trackLockWait(locks: readonly TableLockUse[], wait: Promise<void>): Promise<void>;
}

export function tableLockUses(tableIds: readonly number[], type: TableLockUse['type']): TableLockUse[] {
  return Array.from(new Set(tableIds), (tableId) => ({ tableId, type }));
}
