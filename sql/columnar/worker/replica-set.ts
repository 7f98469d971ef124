/** The replicas of the replica process, and the commands with which the server creates, feeds and drops them. */

import { join } from 'node:path';
import { type Env, reportIfDecoderBug, type TableId, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import type { TableInfo } from '../../../engine/index.ts';
import { unpack } from '../../offload/packing.ts';
import { rowsOf } from '../../offload/pairs.ts';
import {
  applyResolvedTsBroadcast,
  decodeCommand,
  directoryOfTable,
  encodeReplicaAck,
  type ReplicaCommand,
} from '../replica-frames.ts';
import { directoryOfShard, filterChangesByShard, filterRowsByShard, type Shard } from '../shard.ts';
import { decodeChanges } from '../storage/change-batch.ts';
import { BLOCK_ROWS } from '../storage/limits.ts';
import type { SavedTable } from '../storage/saved-table.ts';
import type { ReplicaView } from '../storage/table-view.ts';
import { IndexBuilder } from './index-builder.ts';
import { filesIn } from './manifest.ts';
import { DeferredFileDeletions } from './query-holds.ts';
import { Replica, type ReplicaContext } from './replica.ts';
import { ReplicaFiles } from './replica-files.ts';
import { ReplicaMemory } from './replica-memory.ts';

/** How often a changing replica is saved. After a restart, later changes are replayed from the feed. */
const SAVE_INTERVAL_MS = 30_000;

export interface ReplicaRequest {
  readonly table: TableInfo;
  /** The rows that the replica keeps. If absent, it keeps all. */
  readonly shard?: Shard | undefined;
}

export interface NewReplicaRequest extends ReplicaRequest {
  /** The timestamp of the initial snapshot. */
  readonly baseTs: Ts;
}

/** Smaller sizes give the same results, more slowly. */
export interface StorageSizes {
  /** The number of rows in a block. */
  readonly blockRows?: number;
  /** A limit for each thread's cache, below the quota. */
  readonly cacheBytes?: number;
  readonly saveMs?: number;
}

export interface ReplicaSetOptions extends StorageSizes {
  readonly env: Pick<Env, 'clock' | 'disk' | 'timers'>;
  /** The memory quota of all replicas together. */
  readonly limitBytes: number;
  /** The directory for the replicas' files. Without one, their segments are kept in memory. */
  readonly directory?: string | undefined;
  /** The directory does not outlive the process. */
  readonly isTemporary?: boolean | undefined;
}

/** The files of a physical table or of one of its shards, and the one replica that may use them. */
interface TableFileOwnership {
  /** The result of `pathOf`. */
  readonly path: string;
  readonly shard: Shard | undefined;
  readonly files: ReplicaFiles | undefined;
  /** The number of the last replica that was started. */
  number: number;
  /** It stays here after it is closed, until its files are discarded. */
  replica: Replica | undefined;
}

/** Returns the directory of a replica's files, relative to that of all replicas. */
function pathOf(tableId: TableId, shard: Shard | undefined): string {
  return join(directoryOfShard(shard), directoryOfTable(tableId));
}

export class ReplicaSet {
  readonly memory: ReplicaMemory;
  readonly holds = new DeferredFileDeletions();
  /** By the number that the server assigned. */
  readonly #replicas = new Map<number, { readonly home: TableFileOwnership; readonly replica: Replica }>();
  readonly #fileOwnershipByTable = new Map<string, TableFileOwnership>();
  /**
   * The replicas that are being restored from disk. Their other commands wait, because the server takes the first
   * response as the response to `resume`.
   */
  readonly #pendingRestores = new Map<number, Promise<Buffer>>();
  readonly #options: ReplicaSetOptions;
  readonly #context: ReplicaContext;
  #nextCompactionMs = Number.NEGATIVE_INFINITY;
  readonly #indexBuilder: IndexBuilder;

  constructor(options: ReplicaSetOptions) {
    const { env, limitBytes, cacheBytes, blockRows = BLOCK_ROWS, saveMs = SAVE_INTERVAL_MS } = options;
    this.#options = options;
    this.memory = new ReplicaMemory(limitBytes, cacheBytes);
    this.#indexBuilder = new IndexBuilder(env, this.memory);
    this.#context = { clock: env.clock, disk: env.disk, memory: this.memory, holds: this.holds, blockRows, saveMs };
  }

  /** Returns undefined if no replica of the table can serve this timestamp. */
  view(tableId: TableId, ts: Ts, shard?: Shard): ReplicaView | undefined {
    const replica = this.#fileOwnershipByTable.get(pathOf(tableId, shard))?.replica;
    return replica === undefined || replica.isClosed || replica.failure !== undefined
      ? undefined
      : replica.table.view(ts);
  }

  /** Marks a replica for rebuilding, because another thread could not read one of its files. */
  reportCorruption(number: number, reason: string): void {
    this.#replicas.get(number)?.replica.markDamaged(reason);
  }

  /** Resolves when the index builds, writes and deletions that have been started so far have ended. */
  async untilIdle(): Promise<void> {
    await this.#indexBuilder.running;
    await Promise.all([...this.#fileOwnershipByTable.values()].map(async ({ files }) => files?.untilIdle()));
  }

  /** Applies a command, and returns its acknowledgement. That is late if the disk has to catch up (backpressure). */
  receive(number: number, body: Buffer): ValueOrPromise<Buffer> {
    const resuming = this.#pendingRestores.get(number);
    if (resuming !== undefined) return resuming.then(() => this.receive(number, body));
    const bytes = body.length;
    try {
      const { order, rest } = decodeCommand(body);
      if (order === 'resolve-all')
        return applyResolvedTsBroadcast(body, (each, resolve) => this.receive(each, resolve));
      if (order === 'resume') {
        const answer = this.#resumeFromDisk(number, unpack<ReplicaRequest>(rest), bytes);
        this.#pendingRestores.set(number, answer);
        return answer;
      }
      if (order === 'begin') this.#createReplica(number, unpack<NewReplicaRequest>(rest));
      else if (order === 'end' || order === 'forget') this.#dropReplica(number, order === 'end');
      else this.#applyCommand(number, order, rest);
      const replica = this.#replicas.get(number)?.replica;
      if (replica?.failure !== undefined) throw replica.failure;
      if (replica === undefined || !this.memory.needsBackpressure(replica)) return this.#encodeAck(replica, bytes);
      return replica.files!.untilIdle().then(() => {
        this.memory.updateUsage(replica);
        return this.#encodeAck(replica, bytes);
      });
    } catch (error) {
      this.#dropReplica(number, false);
      return encodeReplicaAck({ bytes, failure: String(error) });
    }
  }

  #encodeAck(replica: Replica | undefined, bytes: number, resumedTs?: Ts): Buffer {
    const size = replica && {
      memoryBytes: this.memory.residentBytesOf(replica),
      diskBytes: replica.files === undefined ? 0 : replica.fileBytes,
    };
    return encodeReplicaAck({
      bytes,
      resumedTs,
      size,
      vectorIndexes: replica?.table.vectorIndexRows,
      failure: undefined,
    });
  }

  /** Returns the home of a table for a new replica. An earlier replica is closed, and its files are discarded. */
  #acquireTableFiles({ table, shard }: ReplicaRequest, number: number): TableFileOwnership {
    const path = pathOf(table.id, shard);
    const { env, directory, isTemporary } = this.#options;
    const newFiles = (root: string): ReplicaFiles =>
      new ReplicaFiles({ disk: env.disk, directory: join(root, path), isDurable: !isTemporary });
    let home = this.#fileOwnershipByTable.get(path);
    home ??= {
      path,
      shard,
      files: directory === undefined ? undefined : newFiles(directory),
      number,
      replica: undefined,
    };
    this.#fileOwnershipByTable.set(path, home);
    home.number = number;
    this.#releaseTableFiles(home);
    return home;
  }

  #releaseTableFiles(home: TableFileOwnership): void {
    const { replica } = home;
    if (replica === undefined) return;
    home.replica = undefined;
    this.#close(replica);
    replica.discardFiles();
  }

  #close(replica: Replica): void {
    replica.close();
    this.memory.updateUsage(replica);
  }

  #installReplica(home: TableFileOwnership, replica: Replica): void {
    home.replica = replica;
    this.#replicas.set(replica.id, { home, replica });
    this.memory.updateUsage(replica);
  }

  #createReplica(number: number, request: NewReplicaRequest): void {
    const { table, baseTs } = request;
    const home = this.#acquireTableFiles(request, number);
    this.#installReplica(home, new Replica(number, table, baseTs, home.files, this.#context));
  }

  /** Only the files of an earlier process are resumed. Those of this one may be in use, or about to be deleted. */
  async #resumeFromDisk(number: number, request: ReplicaRequest, bytes: number): Promise<Buffer> {
    const { table, shard } = request;
    const home = this.#fileOwnershipByTable.has(pathOf(table.id, shard))
      ? undefined
      : this.#acquireTableFiles(request, number);
    const saved = await home?.files?.read();
    this.#pendingRestores.delete(number);
    if (home === undefined || saved === undefined) return this.#encodeAck(undefined, bytes);
    const replica = home.number === number ? this.#restore(number, table, saved, home) : undefined;
    if (replica === undefined) {
      home.files?.invalidate();
      for (const file of filesIn(saved)) home.files?.discard(file);
    } else this.#installReplica(home, replica);
    return this.#encodeAck(replica, bytes, replica?.table.resolvedTs);
  }

  #restore(number: number, table: TableInfo, saved: SavedTable, { files }: TableFileOwnership): Replica | undefined {
    try {
      const replica = new Replica(number, table, saved, files, this.#context);
      return this.memory.hasRoomForRestored(replica) ? replica : undefined;
    } catch (error) {
      reportIfDecoderBug(error);
      // A dictionary is damaged, or a column has changed its type. The replica is rebuilt from the row store.
      return undefined;
    }
  }

  #applyCommand(number: number, order: ReplicaCommand, rest: Buffer): void {
    const { home, replica } = this.#replicas.get(number) ?? {};
    // The replica has failed, and the server has already been notified.
    if (replica === undefined || replica.failure !== undefined) return;
    if (replica.isClosed) throw new Error('another replica has taken over the rows of the table');
    const { table, hasIntegerKeys } = replica;
    const shard = home?.shard;
    if (order === 'define') table.updateSchema(unpack<TableInfo>(rest));
    else if (order === 'load') {
      table.load(shard === undefined ? rowsOf(rest) : filterRowsByShard(shard, rowsOf(rest), hasIntegerKeys));
    } else if (order === 'change') {
      table.bufferChanges(
        shard === undefined ? decodeChanges(rest) : filterChangesByShard(shard, decodeChanges(rest), hasIntegerKeys),
      );
    } else {
      table.advanceResolvedTs(rest.readBigUInt64LE(0) as Ts);
      this.#compact(replica);
      replica.saveIfDue();
    }
    this.memory.enforceQuotas(replica);
    this.#indexBuilder.enqueueIfNeeded(replica);
  }

  /** A step of compaction cannot yield, so queries get the thread for as long again before the next one. */
  #compact({ table }: Replica): void {
    const { clock } = this.#options.env;
    const startMs = clock.monotonicMs();
    if (startMs < this.#nextCompactionMs || !table.compact()) return;
    const endMs = clock.monotonicMs();
    this.#nextCompactionMs = endMs + (endMs - startMs);
  }

  #dropReplica(number: number, keepsFiles: boolean): void {
    const entry = this.#replicas.get(number);
    if (entry === undefined) return;
    const { home, replica } = entry;
    this.#replicas.delete(number);
    if (home.replica !== replica) return;
    if (keepsFiles) {
      this.#close(replica);
      return;
    }
    this.#releaseTableFiles(home);
    const isUnused = (): boolean => home.number === number;
    const remove = async (): Promise<void> => {
      await home.files?.remove(isUnused);
      if (isUnused()) this.#fileOwnershipByTable.delete(home.path);
    };
    this.holds.afterRunningQueries(() => void remove());
  }
}
