/**
 * Decides which tables get a columnar replica automatically, without ALTER TABLE. A table gets one if large queries
 * read it repeatedly and all automatic replicas together stay within a memory and disk budget. This class only makes
 * the decisions; `ColumnarReplicas` creates and drops the replicas.
 */

import {
  AUTO_REPLICA_IDLE_MS,
  AUTO_REPLICA_MIN_SCANS,
  AUTO_REPLICA_RETRY_MS,
  MAX_TRACKED_TABLES,
  MIN_BYTES_PER_VALUE,
  MIN_COLUMNAR_ROWS,
  READ_COUNT_HALF_LIFE_MS,
} from './limits.ts';
import type { ReplicaSize } from './replica-frames.ts';

interface TableUsage {
  /** The number of rows that queries have read, with exponential decay (`READ_COUNT_HALF_LIFE_MS`). */
  read: number;
  atMs: number;
  hasReplica: boolean;
  /** The table gets no replica before this time. */
  refusedUntilMs: number;
  reason: string;
}

export interface LargeRead {
  readonly tables: readonly number[];
  /** The number of rows read from all the tables together. */
  readonly rows: number;
}

export class AutomaticReplicaPolicy {
  readonly #budget: ReplicaSize;
  readonly #usageByTable = new Map<number, TableUsage>();

  constructor(budget: ReplicaSize) {
    this.#budget = budget;
  }

  /** The tables that have been read, with or without a replica. */
  get trackedTables(): Iterable<number> {
    return this.#usageByTable.keys();
  }

  has(table: number): boolean {
    return this.#usageByTable.get(table)?.hasReplica === true;
  }

  #tablesByReplicaState(haveReplica: boolean): (readonly [number, TableUsage])[] {
    return [...this.#usageByTable].filter(([, { hasReplica }]) => hasReplica === haveReplica);
  }

  /** Returns the tables that have an automatic replica. */
  replicatedTables(): ReadonlySet<number> {
    return new Set(this.#tablesByReplicaState(true).map(([table]) => table));
  }

  /** Returns the reason why the table has a replica or not, or undefined if the table is not tracked. */
  decisionReasonOf(table: number): string | undefined {
    return this.#usageByTable.get(table)?.reason;
  }

  /** Records a query that used columnar replicas or would have used them. */
  note({ tables, rows }: LargeRead, nowMs: number): void {
    for (const table of tables) {
      const watched = this.#trackTableUsage(table, nowMs);
      watched.read = decayedReads(watched, nowMs) + rows;
      watched.atMs = nowMs;
    }
  }

  #trackTableUsage(table: number, nowMs: number): TableUsage {
    const known = this.#usageByTable.get(table);
    if (known !== undefined) return known;
    const isFull = this.#usageByTable.size >= MAX_TRACKED_TABLES;
    const evicted = isFull ? leastReadTable(this.#tablesByReplicaState(false), nowMs) : undefined;
    if (evicted !== undefined) this.#usageByTable.delete(evicted);
    const watched = { read: 0, atMs: nowMs, hasReplica: false, refusedUntilMs: nowMs, reason: 'is read too seldom' };
    this.#usageByTable.set(table, watched);
    return watched;
  }

  /**
   * Decides whether the table gets a replica now. It does once queries have read several times as many rows as it has.
   */
  tryAdmitReplica(
    table: number,
    { rows, columns }: { readonly rows: number; readonly columns: number },
    nowMs: number,
  ): boolean {
    const watched = this.#usageByTable.get(table);
    if (watched === undefined || watched.hasReplica || nowMs < watched.refusedUntilMs) return false;
    const read = decayedReads(watched, nowMs);
    if (read < AUTO_REPLICA_MIN_SCANS * Math.max(rows, MIN_COLUMNAR_ROWS)) return false;
    if (rows * columns * MIN_BYTES_PER_VALUE > this.#budget.diskBytes) {
      this.evictReplica(table, `would take more than ${megabytes(this.#budget.diskBytes)} MB of disk`, nowMs);
      return false;
    }
    watched.hasReplica = true;
    watched.reason = `queries over many rows read ${Math.round(read)} rows lately, the table has about ${rows}`;
    return true;
  }

  /** Keeps a replica whose files remain from before a restart. */
  trackRestoredReplica(table: number, nowMs: number): void {
    const watched = this.#trackTableUsage(table, nowMs);
    watched.hasReplica = true;
    watched.reason = 'had a copy before the server started';
  }

  /** Drops the table's replica, and refuses a new one for a while. */
  evictReplica(table: number, reason: string, nowMs: number): void {
    const watched = this.#usageByTable.get(table);
    if (watched === undefined) return;
    watched.hasReplica = false;
    watched.refusedUntilMs = nowMs + AUTO_REPLICA_RETRY_MS;
    watched.reason = reason;
  }

  /** Forgets tables that were dropped. */
  forgetDroppedTables(exists: (table: number) => boolean): void {
    for (const table of this.#usageByTable.keys()) if (!exists(table)) this.#usageByTable.delete(table);
  }

  /** Drops idle replicas, and then the least read ones until the total size is within the budget. */
  evictIdleAndOverBudget(sizes: ReadonlyMap<number, ReplicaSize>, nowMs: number): void {
    for (const [table, { hasReplica, atMs }] of this.#usageByTable) {
      if (hasReplica && nowMs - atMs > AUTO_REPLICA_IDLE_MS)
        this.evictReplica(table, 'has not been read for long', nowMs);
    }
    for (;;) {
      const kept = this.#tablesByReplicaState(true);
      const full = this.#exceededBudget(kept.map(([table]) => sizes.get(table)));
      const least = full === undefined ? undefined : leastReadTable(kept, nowMs);
      if (least === undefined) return;
      this.evictReplica(least, `all copies together would take more than ${full}`, nowMs);
    }
  }

  /** Drops the least read automatic replica, to free memory for an explicitly requested one. */
  evictLeastRead(nowMs: number): void {
    const least = leastReadTable(this.#tablesByReplicaState(true), nowMs);
    if (least !== undefined) this.evictReplica(least, 'gave way to a copy that was asked for', nowMs);
  }

  #exceededBudget(sizes: readonly (ReplicaSize | undefined)[]): string | undefined {
    const { memoryBytes, diskBytes } = this.#budget;
    const memory = sizes.reduce((sum, size) => sum + (size?.memoryBytes ?? 0), 0);
    if (memory > memoryBytes) return `${megabytes(memoryBytes)} MB of memory`;
    const disk = sizes.reduce((sum, size) => sum + (size?.diskBytes ?? 0), 0);
    return disk > diskBytes ? `${megabytes(diskBytes)} MB of disk` : undefined;
  }
}

function decayedReads({ read, atMs }: TableUsage, nowMs: number): number {
  return read * 0.5 ** ((nowMs - atMs) / READ_COUNT_HALF_LIFE_MS);
}

function leastReadTable(tables: readonly (readonly [number, TableUsage])[], nowMs: number): number | undefined {
  const reads = tables.map(([, usage]) => decayedReads(usage, nowMs));
  return tables[reads.indexOf(Math.min(...reads))]?.[0];
}

function megabytes(bytes: number): number {
  return Math.round(bytes / 2 ** 20);
}
