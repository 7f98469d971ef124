/**
 * Manages the columnar replicas of this server, or one shard of them on a columnar node. They live in a child process.
 * If the process dies, it is restarted and its replicas are rebuilt.
 */

import { join } from 'node:path';
import {
  type Env,
  PeriodicTask,
  recoverWith,
  reportIfBug,
  type TemporaryFiles,
  type TimerHandle,
  type Ts,
  withTimeout,
} from '../../base/index.ts';
import type { TableInfo } from '../../engine/index.ts';
import type { ChangeFeed, Storage } from '../../tikv-lite/index.ts';
import { isTemporaryTable } from '../metadata/temporary-ids.ts';
import { ColumnarUnavailableError } from '../offload/failure.ts';
import type { HelperHandle } from '../offload/helper-host.ts';
import type { Catalog, SchemaListener } from '../schema/catalog/catalog.ts';
import { allTables } from '../schema/catalog/catalog-snapshot.ts';
import { needsColumnarReplica } from '../schema/catalog/columnar-replicas.ts';
import type { ColumnarReplicaStatus, ColumnarStatus } from '../session/state/columnar-status.ts';
import { AutomaticReplicaPolicy } from './automatic-tables.ts';
import {
  BACKOFF_RESET_MS,
  EVICTION_CHECK_INTERVAL_MS,
  FIRST_RETRY_MS,
  KILL_CHECK_INTERVAL_MS,
  MAX_RETRY_MS,
} from './limits.ts';
import type { NodeTableStatus } from './nodes/node-status.ts';
import { type KeepFilesPredicate, ReplicaFeeder } from './replica-feeder.ts';
import { type ReplicaSize, tableIdOfDirectory } from './replica-frames.ts';
import { type ReplicaOwner, ReplicaProcess, type ReplicaProcessSettings } from './replica-process.ts';
import { directoryOfShard, type Shard } from './shard.ts';

export interface ColumnarSettings extends ReplicaProcessSettings {
  readonly feed: ChangeFeed;
  /**
   * Spill files for large transactions that are not yet committed or rolled back. Without them, replicas lag while such
   * a transaction commits.
   */
  readonly temporaryFiles?: TemporaryFiles | undefined;
  /** Enables automatic replicas for frequently scanned tables, and limits their total size. */
  readonly automatic?: ReplicaSize | undefined;
  /** Called when an automatic replica is created or dropped. */
  readonly onAutomatic?: ((table: string, hasReplica: boolean, reason: string) => void) | undefined;
  /** Called when a replica fails. The replica is then rebuilt. */
  readonly onFailure?: ((table: string, reason: string) => void) | undefined;
}

/** One of the shards that a columnar node holds. */
export interface ShardAssignment {
  readonly shard: Shard;
  readonly process: ReplicaProcess;
  /** Returns whether the node keeps this shard of a table that needs a replica. */
  holds(table: TableInfo): boolean;
}

/** Limits how long a query waits for its replicas to catch up. */
export interface CatchUpWaitLimit {
  readonly limitMs: number;
  /** Called periodically during the wait. */
  checkInterrupted(): void;
}

export class ColumnarReplicas implements ColumnarStatus {
  readonly #env: Env;
  readonly #storage: Storage;
  readonly #catalog: Catalog;
  readonly #settings: ColumnarSettings;
  /** By table id. */
  readonly #replicas = new Map<number, ReplicaFeeder>();
  /** The tables whose replica has failed and is waiting to be rebuilt. */
  readonly #failures = new Map<number, TimerHandle>();
  /** The policy for automatic replicas, or undefined if they are disabled. */
  readonly #automaticPolicy: AutomaticReplicaPolicy | undefined;
  readonly #evictionTask: PeriodicTask;
  readonly #releaseHistory: (() => void) | undefined;
  readonly #assignment: ShardAssignment | undefined;
  readonly #process: ReplicaProcess;
  readonly #owner: ReplicaOwner = {
    needsProcess: () => this.#replicas.size + this.#failures.size > 0,
    exited: (error) => {
      void this.#removeOldFiles();
      if (error !== undefined) for (const replica of [...this.#replicas.values()]) replica.fail(error);
    },
  };
  #isClosed = false;
  #isSuspended = false;
  /** Changes whenever a table gains or loses its replica. */
  epoch = 0;
  /** Called after `epoch` has changed. */
  onChange: (() => void) | undefined;

  constructor(env: Env, storage: Storage, catalog: Catalog, settings: ColumnarSettings, assignment?: ShardAssignment) {
    this.#env = env;
    this.#storage = storage;
    this.#catalog = catalog;
    this.#settings = settings;
    this.#assignment = assignment;
    this.#process = assignment?.process ?? new ReplicaProcess(env, settings);
    this.#process.owners.add(this.#owner);
    this.#automaticPolicy = settings.automatic && new AutomaticReplicaPolicy(settings.automatic);
    this.#evictionTask = new PeriodicTask({
      timers: env.timers,
      intervalMs: EVICTION_CHECK_INTERVAL_MS,
      round: () => this.#evictAutomaticReplicas(),
    });
    if (this.#automaticPolicy !== undefined) this.#evictionTask.start();
    this.#releaseHistory = storage.garbage?.pinMovingTs(() => this.reachedTs);
    catalog.listeners.add(this.#onSchemaChange);
    this.#reconcileReplicas();
    void this.#removeOldFiles();
  }

  /** Returns the table that stores rows under a physical table id. */
  #tableOfPhysicalId(id: number): TableInfo | undefined {
    const table = this.#catalog.snapshot().tableById(id);
    return table?.id === id && table.partitioning !== undefined ? undefined : table;
  }

  /** EXCHANGE PARTITION passes a physical table to another table, which may have a replica too. */
  readonly #keepsFiles = (id: number): boolean => {
    const table = this.#tableOfPhysicalId(id);
    return table !== undefined && !this.#isSuspended && this.#needsReplica(table);
  };

  #needsReplica(table: TableInfo): boolean {
    return (needsColumnarReplica(table) || this.isAutomatic(table.id)) && this.#assignment?.holds(table) !== false;
  }

  /**
   * Removes the files of replicas that were dropped while no process was running. Automatic replicas are resumed
   * instead.
   */
  async #removeOldFiles(): Promise<void> {
    const { disk } = this.#env;
    if (this.#settings.directory === undefined || this.#isClosed) return;
    const directory = join(this.#settings.directory, directoryOfShard(this.#assignment?.shard));
    try {
      for (const name of await disk.list(directory)) {
        const id = tableIdOfDirectory(name);
        if (id === undefined || this.#keepsFiles(id) || this.#resumeAutomaticReplica(id)) continue;
        await disk.remove(join(directory, name));
      }
    } catch (error) {
      // The directory does not exist yet, or the files could not be removed. Both are harmless.
      reportIfBug(error);
    }
  }

  readonly #onSchemaChange: SchemaListener = ({ removed, added }) =>
    this.#reconcileReplicas(
      added.map(({ info }) => info),
      removed.map(({ info }) => info.id),
    );

  /** Creates and drops replicas to match the schema, in which `tables` have replaced the tables with `oldIds`. */
  #reconcileReplicas(
    tables: readonly TableInfo[] = allTables(this.#catalog.snapshot().databases),
    oldIds: readonly number[] = [...this.#replicas.keys(), ...this.#failures.keys()],
  ): void {
    if (this.#isClosed) return;
    const wanted = new Map<number, TableInfo>();
    for (const table of tables) if (!this.#isSuspended && this.#needsReplica(table)) wanted.set(table.id, table);
    for (const id of oldIds) {
      const table = wanted.get(id);
      if (table !== undefined) {
        this.#replicas.get(id)?.updateSchema(table, this.#keepsFiles);
        continue;
      }
      if (this.#replicas.has(id)) this.#dropReplica(id, this.#keepsFiles);
      this.#failures.get(id)?.cancel();
      this.#failures.delete(id);
    }
    this.#automaticPolicy?.forgetDroppedTables((id) => this.#catalog.snapshot().tableById(id)?.id === id);
    for (const table of wanted.values()) {
      if (!this.#replicas.has(table.id) && !this.#failures.has(table.id)) this.#createReplica(table, 0);
    }
    this.#process.stopIfUnneeded();
  }

  /** Creates and drops replicas after the results of `ShardAssignment.holds` have changed. */
  reassign(): void {
    this.#reconcileReplicas();
  }

  /** Suspends the local replicas while columnar nodes hold the replicas, or resumes them. */
  suspend(isSuspended: boolean): void {
    this.#isSuspended = isSuspended;
    this.#reconcileReplicas();
  }

  #createReplica(table: TableInfo, failures: number): void {
    const connect = this.#process.connector();
    const replica = new ReplicaFeeder(table, {
      env: this.#env,
      storage: this.#storage,
      feed: this.#settings.feed,
      temporaryFiles: this.#settings.temporaryFiles,
      mayResume: failures === 0 && this.#settings.directory !== undefined,
      shard: this.#assignment?.shard,
      connect: (onAck) =>
        connect((ack) => {
          onAck(ack);
          if (this.isAutomatic(table.id)) this.#evictAutomaticReplicas();
        }),
      changed: () => this.#noteChange(),
      failed: (reason, readyMs) =>
        this.#onReplicaFailed(replica.table, reason, readyMs > BACKOFF_RESET_MS ? 0 : failures),
    });
    this.#replicas.set(table.id, replica);
    void replica.start();
  }

  #onReplicaFailed(table: TableInfo, reason: string, failures: number): void {
    this.#dropReplica(table.id);
    if (this.#isClosed) return;
    this.#settings.onFailure?.(table.name, reason);
    const delayMs = Math.min(FIRST_RETRY_MS * 2 ** failures, MAX_RETRY_MS);
    const timer = this.#env.timers.after(delayMs, () => {
      this.#failures.delete(table.id);
      const now = this.#catalog.snapshot().tableById(table.id);
      if (now !== undefined && this.#needsReplica(now)) this.#createReplica(now, failures + 1);
    });
    // The failure is recorded first, because a change recreates every wanted replica that is not waiting for a retry.
    this.#failures.set(table.id, timer);
    const nowMs = this.#env.clock.monotonicMs();
    if (needsColumnarReplica(table)) this.#updateAutomaticPolicy((automatic) => automatic.evictLeastRead(nowMs));
    else this.#updateAutomaticPolicy((automatic) => automatic.evictReplica(table.id, reason, nowMs));
  }

  #dropReplica(tableId: number, keepsFiles?: KeepFilesPredicate): void {
    const replica = this.#replicas.get(tableId);
    if (replica === undefined) return;
    this.#replicas.delete(tableId);
    replica.end(keepsFiles);
    this.#noteChange();
  }

  #noteChange(): void {
    this.epoch++;
    this.onChange?.();
  }

  // ---- automatic replicas ----

  isAutomatic(tableId: number): boolean {
    return this.#automaticPolicy?.has(tableId) === true;
  }

  /** Whether automatic replicas are enabled, so that callers should report reads with `note`. */
  get tracksReads(): boolean {
    return this.#automaticPolicy !== undefined;
  }

  /** Records that a large query reads these tables, from either the row store or replicas. */
  note(tables: readonly number[], rows: number): void {
    const nowMs = this.#env.clock.monotonicMs();
    const catalog = this.#catalog.snapshot();
    const known = tables.flatMap((id) => catalog.tableById(id) ?? []);
    const unasked = known.filter((table) => !needsColumnarReplica(table) && !isTemporaryTable(table));
    if (unasked.length === 0) return;
    this.#updateAutomaticPolicy((automatic) => {
      automatic.note({ tables: unasked.map(({ id }) => id), rows }, nowMs);
      for (const { id, columns } of unasked) {
        const size = { rows: this.#catalog.statistics.rows(id) ?? 0, columns: columns.length };
        automatic.tryAdmitReplica(id, size, nowMs);
      }
    });
  }

  #resumeAutomaticReplica(physicalId: number): boolean {
    const table = this.#tableOfPhysicalId(physicalId);
    if (table === undefined || this.#automaticPolicy === undefined) return false;
    this.#updateAutomaticPolicy((automatic) => automatic.trackRestoredReplica(table.id, this.#env.clock.monotonicMs()));
    return true;
  }

  #evictAutomaticReplicas(): void {
    const sizes = new Map([...this.#replicas].map(([id, { size }]) => [id, size]));
    this.#updateAutomaticPolicy((automatic) => automatic.evictIdleAndOverBudget(sizes, this.#env.clock.monotonicMs()));
  }

  /** Applies `decide` to the policy, and then creates and drops replicas accordingly. */
  #updateAutomaticPolicy(decide: (automatic: AutomaticReplicaPolicy) => void): void {
    const automatic = this.#automaticPolicy;
    if (automatic === undefined || this.#isClosed) return;
    const before = automatic.replicatedTables();
    decide(automatic);
    const after = automatic.replicatedTables();
    const changed = [...new Set([...before, ...after])].filter((id) => before.has(id) !== after.has(id));
    if (changed.length === 0) return;
    for (const id of changed) {
      const name = this.#catalog.snapshot().tableById(id)?.name;
      if (name !== undefined) this.#settings.onAutomatic?.(name, after.has(id), automatic.decisionReasonOf(id) ?? '');
    }
    this.#reconcileReplicas();
  }

  get processId(): number | undefined {
    return this.#process.host?.processId;
  }

  // ---- readers --------------------------------------------------------------------------------------------------------

  /** The number of replicas that were restored from their files. */
  get resumedCount(): number {
    return [...this.#replicas.values()].filter((replica) => replica.hasResumed).length;
  }

  get readyCount(): number {
    return [...this.#replicas.values()].filter((replica) => replica.isReady).length;
  }

  /** The timestamp up to which all ready replicas have every commit, or undefined if none is ready. */
  get reachedTs(): Ts | undefined {
    const reached = [...this.#replicas.values()].flatMap(({ isReady, reachedTs }) =>
      isReady ? (reachedTs ?? []) : [],
    );
    return reached.length === 0 ? undefined : reached.reduce((one, other) => (other < one ? other : one));
  }

  /** Returns the status of each local replica, for a columnar node to report to gateways. */
  tables(): readonly NodeTableStatus[] {
    return [...this.#replicas].map(([id, replica]) => ({
      id,
      isAvailable: replica.isReady,
      loadedRows: replica.loadedRows,
      ...replica.size,
      vectorIndexes: replica.vectorIndexes,
    }));
  }

  /** Returns the tables of which `statusOf` has something to say. */
  knownTableIds(): readonly number[] {
    return [...new Set([...this.#replicas.keys(), ...(this.#automaticPolicy?.trackedTables ?? [])])];
  }

  isReady(tableId: number): boolean {
    return this.#replicas.get(tableId)?.isReady === true;
  }

  statusOf(table: TableInfo): ColumnarReplicaStatus {
    const replica = this.#replicas.get(table.id);
    const rows = this.#catalog.statistics.rows(table.id) ?? 0;
    const { memoryBytes = 0, diskBytes = 0 } = replica?.size ?? {};
    const reason = needsColumnarReplica(table) ? undefined : this.#automaticPolicy?.decisionReasonOf(table.id);
    return {
      isAvailable: replica?.isReady === true,
      availableReplicas: replica?.isReady === true ? 1 : 0,
      progress: replica?.isReady === true ? 1 : Math.min(0.99, (replica?.loadedRows ?? 0) / Math.max(1, rows)),
      isAutomatic: this.isAutomatic(table.id),
      reason,
      memoryBytes,
      diskBytes,
      vectorIndexes: replica?.vectorIndexes,
    };
  }

  /**
   * Returns the replica process once the replicas have every commit up to `ts`. Rejects with ColumnarUnavailableError if a
   * replica was dropped or does not catch up in time. Also rejects with any error that `checkInterrupted` throws.
   */
  async untilCaughtUp(
    tables: readonly number[],
    ts: Ts,
    { limitMs, checkInterrupted }: CatchUpWaitLimit,
  ): Promise<HelperHandle> {
    const replicas = tables.map((id) => this.#replicas.get(id));
    const { host } = this.#process;
    if (host === undefined || replicas.some((replica) => replica?.isReady !== true)) {
      throw new ColumnarUnavailableError('a table has no available columnar replica');
    }
    const reached = Promise.all(replicas.map(async (replica) => replica?.untilCaughtUp(ts))).then(
      () => true,
      recoverWith(() => false),
    );
    const { clock, timers } = this.#env;
    const endMs = clock.monotonicMs() + limitMs;
    for (;;) {
      const hasReached = await withTimeout(timers, KILL_CHECK_INTERVAL_MS, reached);
      if (hasReached === true) return host;
      checkInterrupted();
      const isLate = hasReached === undefined && clock.monotonicMs() > endMs;
      if (isLate || hasReached === false) throw new ColumnarUnavailableError('a columnar replica is lagging');
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#evictionTask.close();
    this.#releaseHistory?.();
    this.#catalog.listeners.delete(this.#onSchemaChange);
    for (const timer of this.#failures.values()) timer.cancel();
    for (const id of [...this.#replicas.keys()]) this.#dropReplica(id);
    this.#process.owners.delete(this.#owner);
    this.#process.stopIfUnneeded();
  }
}
