/** The server's totals for SHOW STATUS and performance_schema. */

import { type Clock, memoized } from '../../../base/index.ts';
import type { SqlError } from '../../../engine/index.ts';
import { StatusCounters } from '../../statement/status-counters.ts';
import { TableUsages } from './table-usage.ts';

interface ErrorTotals {
  readonly sqlState: string;
  count: number;
  /** In Unix milliseconds. */
  readonly firstMs: number;
  lastMs: number;
}

export class ServerStatus {
  readonly counters = new StatusCounters();
  readonly tables = new TableUsages();
  /** The errors that statements have returned. The keys are error numbers, which have 16 bits. */
  readonly errors = new Map<number, ErrorTotals>();
  /** On the monotonic clock. */
  startedMs: number;
  deadlocks = 0;
  rowLockTimeouts = 0;
  longestRowLockWaitMs = 0;
  maxUsedConnections = 0;
  /** In Unix milliseconds. */
  maxUsedConnectionsAtMs: number;
  readonly #clock: Clock;
  #flushedMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.startedMs = clock.monotonicMs();
    this.#flushedMs = this.startedMs;
    this.maxUsedConnectionsAtMs = clock.nowMs();
  }

  /** The times since the start and since FLUSH STATUS. A SQL thread takes them over from the first one. */
  get agesMs(): readonly [number, number] {
    const nowMs = this.#clock.monotonicMs();
    return [nowMs - this.startedMs, nowMs - this.#flushedMs];
  }

  set agesMs([upMs, flushedMs]: readonly [number, number]) {
    const nowMs = this.#clock.monotonicMs();
    [this.startedMs, this.#flushedMs] = [nowMs - upMs, nowMs - flushedMs];
  }

  uptimeSeconds(): number {
    return Math.floor((this.#clock.monotonicMs() - this.startedMs) / 1000);
  }

  secondsSinceFlush(): number {
    return Math.floor((this.#clock.monotonicMs() - this.#flushedMs) / 1000);
  }

  noteOpenConnections(count: number): void {
    if (count <= this.maxUsedConnections) return;
    this.maxUsedConnections = count;
    this.maxUsedConnectionsAtMs = this.#clock.nowMs();
  }

  countRowLockWait(waitedMs: number): void {
    this.counters.add('Innodb_row_lock_waits');
    this.counters.add('Innodb_row_lock_time', waitedMs);
    this.longestRowLockWaitMs = Math.max(this.longestRowLockWaitMs, waitedMs);
  }

  countError({ errno, sqlState }: SqlError): void {
    const nowMs = this.#clock.nowMs();
    const totals = memoized(this.errors, errno, () => ({ sqlState, count: 0, firstMs: nowMs, lastMs: nowMs }));
    totals.count++;
    totals.lastMs = nowMs;
  }

  /** Implements the server's part of FLUSH STATUS. */
  flush(openConnections: number): void {
    this.#flushedMs = this.#clock.monotonicMs();
    this.maxUsedConnections = 0;
    this.noteOpenConnections(openConnections);
  }
}
