/** Records the work of a session in its status counters, its running statement and the server's table counters. */

import type { Clock } from '../../../base/index.ts';
import { stableTableId, type TableInfo } from '../../../engine/index.ts';
import { FIRST_TEMPORARY_ID } from '../../metadata/temporary-ids.ts';
import {
  type CounterName,
  STATEMENT_COUNTERS,
  type StatementCounter,
  StatusCounters,
} from '../../statement/status-counters.ts';
import type {
  PlanUsage,
  ReadSource,
  RowOperation,
  SetLockStatus,
  TableLockUse,
  UsageRecorder,
} from '../../statement/usage.ts';
import type { ServerStatus } from './server-status.ts';

const HANDLER_COUNTERS: Readonly<Record<RowOperation, CounterName>> = {
  insert: 'Handler_write',
  update: 'Handler_update',
  delete: 'Handler_delete',
};

/** The counts that a simple statement does not have, for one statement or as a sum. */
export class StatementWork {
  /** The time spent waiting for row locks and for metadata locks on tables. */
  lockMs = 0;
  /** In the order of `STATEMENT_COUNTERS`. */
  readonly counts: number[] = STATEMENT_COUNTERS.map(() => 0);

  merge({ lockMs, counts }: StatementWork): void {
    this.lockMs += lockMs;
    for (let at = 0; at < counts.length; at++) this.counts[at]! += counts[at]!;
  }
}

/** What a helper process has counted for one query. */
export interface UsageReport {
  readonly counters: readonly (readonly [CounterName, number])[];
  readonly reads: readonly (readonly [ReadSource, number])[];
}

interface TrackedLocks {
  readonly locks: readonly TableLockUse[];
  status: Parameters<SetLockStatus>[0];
  /** When the status was set, on the monotonic clock. */
  sinceMs: number;
}

export class SessionUsage implements UsageRecorder {
  readonly counters: StatusCounters;
  /** Belongs to the client's running statement, including the programs that it calls. It is created on demand. */
  work: StatementWork | undefined;
  /** The metadata locks that the running statement waits for, or holds for a schema change. */
  readonly trackedLocks = new Set<TrackedLocks>();
  readonly #server: ServerStatus;
  readonly #clock: Clock;

  constructor(server: ServerStatus, clock: Clock) {
    this.counters = new StatusCounters(server.counters);
    this.#server = server;
    this.#clock = clock;
  }

  /** A schema change tracks exclusive locks on its tables, if it has any, for as long as it runs. */
  get isChangingSchema(): boolean {
    return [...this.trackedLocks].some(({ locks }) => locks.every(({ type }) => type === 'EXCLUSIVE'));
  }

  countInStatement(name: StatementCounter, amount = 1): void {
    this.counters.add(name, amount);
    this.work ??= new StatementWork();
    this.work.counts[STATEMENT_COUNTERS.indexOf(name)]! += amount;
  }

  countPlan({ sources, seeks, counters }: PlanUsage): void {
    for (const source of sources) this.#countIndexUse(source, 0, 1);
    for (const name of counters) this.countInStatement(name);
    this.counters.keyReads.add(seeks);
  }

  countPointRead(source: ReadSource, isFound: boolean): void {
    this.counters.keyReads.add(1);
    if (isFound) this.counters.rowsRead.add(1);
    this.#countIndexUse(source, 1, 1);
  }

  countScannedRows(source: ReadSource, rows: number): void {
    this.counters.add(source.index === null ? 'Handler_read_rnd_next' : 'Handler_read_next', rows);
    this.counters.rowsRead.add(rows);
    this.#countIndexUse(source, rows, 0);
  }

  #countIndexUse({ tableId, index }: ReadSource, rows: number, scans: number): void {
    if (tableId >= FIRST_TEMPORARY_ID) return;
    const usage = this.#server.tables.of(tableId).index(index);
    usage.rows += rows;
    usage.scans += scans;
  }

  countChangedRow(table: TableInfo, operation: RowOperation): void {
    this.counters.add(HANDLER_COUNTERS[operation]);
    if (table.id < FIRST_TEMPORARY_ID) this.#server.tables.of(stableTableId(table))[operation]++;
  }

  countRowLockWait(waitedMs: number): void {
    this.#server.countRowLockWait(waitedMs);
    this.#addLockTime(waitedMs);
  }

  #addLockTime(waitedMs: number): void {
    this.work ??= new StatementWork();
    this.work.lockMs += waitedMs;
  }

  async trackLocks<T>(locks: readonly TableLockUse[], run: (setStatus: SetLockStatus) => Promise<T>): Promise<T> {
    const tracked: TrackedLocks = { locks, status: undefined, sinceMs: 0 };
    const setStatus: SetLockStatus = (status) => {
      if (status === tracked.status) return;
      const nowMs = this.#clock.monotonicMs();
      if (tracked.status === 'PENDING') this.#addLockTime(nowMs - tracked.sinceMs);
      tracked.status = status;
      tracked.sinceMs = nowMs;
    };
    this.trackedLocks.add(tracked);
    try {
      return await run(setStatus);
    } finally {
      setStatus(undefined);
      this.trackedLocks.delete(tracked);
    }
  }

  trackLockWait(locks: readonly TableLockUse[], wait: Promise<void>): Promise<void> {
    return this.trackLocks(locks, (setStatus) => {
      setStatus('PENDING');
      return wait;
    });
  }

  /** Returns all counts. It is for a helper process, where each query has a `ServerStatus` of its own. */
  report(): UsageReport {
    return {
      counters: this.counters.names().map((name) => [name, this.counters.get(name)]),
      reads: [...this.#server.tables.entries].flatMap(([tableId, { indexes }]) =>
        Array.from(indexes, ([index, { rows }]) => [{ tableId, index }, rows] as const),
      ),
    };
  }

  addReport({ counters, reads }: UsageReport): void {
    for (const [name, amount] of counters) {
      const ofStatement = STATEMENT_COUNTERS.find((each) => each === name);
      if (ofStatement === undefined) this.counters.add(name, amount);
      else this.countInStatement(ofStatement, amount);
    }
    for (const [source, rows] of reads) this.#countIndexUse(source, rows, 0);
  }
}
