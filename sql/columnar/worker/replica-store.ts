/**
 * Holds the columnar replicas of a server, in a child process. The server sends it the tables' rows and changes, and
 * the queries that read them.
 */

import type { Env, TableId, Ts, ValueOrPromise } from '../../../base/index.ts';
import type { Batch, TableInfo } from '../../../engine/index.ts';
import { ColumnTable, decodeChanges, type TableView } from '../../../tikv-lite/index.ts';
import type { PreparedPlan } from '../../binder/prepare-query.ts';
import { compilePlan, compileWith, currentWatch, type PlanCompiler } from '../../executor/compile-plan.ts';
import type { HostedReplicas, NodeCalls } from '../../offload/helper.ts';
import { unpack } from '../../offload/packing.ts';
import { rowsOf } from '../../offload/pairs.ts';
import type { RowsSink, RowsWindow } from '../../offload/rows-window.ts';
import type { QueryPart } from '../../offload/task.ts';
import type { StatementRun } from '../../session/statement-run.ts';
import { compileFused, isWorthFusing } from '../compute/fused-query.ts';
import { distribute } from '../nodes/distribute.ts';
import { compileExchange } from '../nodes/exchange.ts';
import { PartRows } from '../nodes/part-rows.ts';
import { encodeReplicaAck, type ReplicaCommand, type ReplicaSize, readOrder, resolveAll } from '../replica-frames.ts';
import { changesIn, rowsIn, type Shard } from '../shard.ts';
import { compileColumnScan } from './column-scan.ts';
import { ReplicaFiles } from './replica-files.ts';
import { scannedTables } from './scanned-tables.ts';

export interface ReplicaStart {
  readonly table: TableInfo;
  /** The timestamp of the initial snapshot. */
  readonly baseTs: Ts;
}

/** Smaller sizes give the same results, more slowly. */
export interface BatchSizes {
  /** The number of rows in a block. */
  readonly blockRows?: number;
  /** The number of rows in an output batch. */
  readonly batchRows?: number;
  /**
   * A memory limit for a query's generated loops, below its quota. Above it, ordinary operators take over, which can
   * spill.
   */
  readonly loopBytes?: number;
}

export interface ReplicaStoreOptions extends BatchSizes {
  readonly env: Pick<Env, 'clock' | 'disk'>;
  /** The memory limit for all replicas together. A replica that exceeds it fails. */
  readonly limitBytes: number;
  /** The directory in which replicas are persisted. */
  readonly directory?: string | undefined;
  /** The shard of each table that is stored here. If absent, all rows are. */
  readonly shard?: Shard | undefined;
}

/** The default number of rows in an output batch. */
const BATCH_ROWS = 4096;

/** How often a changing replica is saved. After a restart, later changes are replayed from the feed. */
const SAVE_MS = 30_000;

interface Kept {
  readonly table: ColumnTable;
  readonly hasIntegerKeys: boolean;
  readonly files: ReplicaFiles | undefined;
  /** Monotonic milliseconds. */
  savedMs: number;
  savedTs: Ts | undefined;
  saving: Promise<void> | undefined;
}

export class ReplicaStore implements HostedReplicas {
  /** The replicas, by the number that the server assigned. */
  readonly #copies = new Map<number, Kept>();
  /** The replica number for each table id. */
  readonly #numbers = new Map<TableId, number>();
  /**
   * The replicas that are being restored from disk. Their other commands wait, because the server takes the first
   * response as the response to `resume`.
   */
  readonly #resuming = new Map<number, Promise<Buffer>>();
  readonly #options: ReplicaStoreOptions;

  constructor(options: ReplicaStoreOptions) {
    this.#options = options;
  }

  receive(copy: number, body: Buffer): ValueOrPromise<Buffer> {
    const resuming = this.#resuming.get(copy);
    if (resuming !== undefined) return resuming.then(() => this.receive(copy, body));
    try {
      const { order, rest } = readOrder(body);
      if (order === 'resolve-all') return resolveAll(body, (each, resolve) => this.receive(each, resolve));
      if (order === 'resume') {
        const answer = this.#resume(copy, unpack<TableInfo>(rest), body.length);
        this.#resuming.set(copy, answer);
        return answer;
      }
      this.#follow(copy, order, rest);
      return encodeReplicaAck({ bytes: body.length, size: this.#sizeOf(copy), failure: undefined });
    } catch (error) {
      this.#copies.delete(copy);
      return encodeReplicaAck({ bytes: body.length, failure: String(error) });
    }
  }

  async #resume(copy: number, info: TableInfo, bytes: number): Promise<Buffer> {
    const files = this.#filesOf(info.id);
    const table = await files?.read();
    this.#resuming.delete(copy);
    try {
      table?.define(info);
    } catch {
      return encodeReplicaAck({ bytes, failure: undefined });
    }
    if (table !== undefined) this.#keep(copy, info, table, files);
    return encodeReplicaAck({ bytes, resumedTs: table?.resolvedTs, size: this.#sizeOf(copy), failure: undefined });
  }

  #sizeOf(copy: number): ReplicaSize | undefined {
    const kept = this.#copies.get(copy);
    return kept && { memoryBytes: kept.table.bytes, diskBytes: kept.files?.bytes ?? 0 };
  }

  #filesOf(tableId: TableId): ReplicaFiles | undefined {
    const { env, directory } = this.#options;
    return directory === undefined ? undefined : new ReplicaFiles(env.disk, directory, tableId);
  }

  #keep(copy: number, info: TableInfo, table: ColumnTable, files: ReplicaFiles | undefined): void {
    const hasIntegerKeys = !info.isCommonHandle;
    this.#copies.set(copy, { table, hasIntegerKeys, files, savedMs: 0, savedTs: undefined, saving: undefined });
    // A replica that has already ended may finish loading its files after its successor, so the highest number wins.
    this.#numbers.set(info.id, Math.max(copy, this.#numbers.get(info.id) ?? copy));
  }

  #follow(copy: number, order: ReplicaCommand, rest: Buffer): void {
    if (order === 'begin') {
      const { table, baseTs } = unpack<ReplicaStart>(rest);
      this.#keep(copy, table, new ColumnTable(table, baseTs, this.#options.blockRows), this.#filesOf(table.id));
      return;
    }
    const kept = this.#copies.get(copy);
    // The replica has failed, and the server has already been notified.
    if (kept === undefined) return;
    const { table, hasIntegerKeys } = kept;
    const { shard } = this.#options;
    switch (order) {
      case 'define':
        table.define(unpack<TableInfo>(rest));
        return;
      case 'load':
        table.load(shard === undefined ? rowsOf(rest) : rowsIn(shard, rowsOf(rest), hasIntegerKeys));
        this.#checkRoom();
        return;
      case 'change':
        table.change(shard === undefined ? decodeChanges(rest) : changesIn(shard, decodeChanges(rest), hasIntegerKeys));
        this.#checkRoom();
        return;
      case 'resolve':
        table.resolve(rest.readBigUInt64LE(0) as Ts);
        table.tidy();
        this.#save(kept);
        return;
      case 'end':
        this.#copies.delete(copy);
        return;
      case 'forget':
        this.#copies.delete(copy);
        void (kept.saving ?? Promise.resolve()).then(() => kept.files?.remove()).catch(() => undefined);
        return;
      case 'resume':
      case 'resolve-all':
        // The caller has handled it.
        return;
    }
  }

  /** Saves the replica if that is due. If saving fails, for example on a full disk, the replica continues in memory. */
  #save(kept: Kept): void {
    const nowMs = this.#options.env.clock.monotonicMs();
    const { table, files } = kept;
    if (files === undefined || kept.saving !== undefined || table.resolvedTs === kept.savedTs) return;
    if (kept.savedTs !== undefined && nowMs - kept.savedMs < SAVE_MS) return;
    kept.savedMs = nowMs;
    kept.savedTs = table.resolvedTs;
    kept.saving = files
      .write(table.save())
      .catch(() => undefined)
      .then(() => {
        kept.saving = undefined;
      });
  }

  #checkRoom(): void {
    let bytes = 0;
    for (const { table } of this.#copies.values()) bytes += table.bytes;
    const { limitBytes } = this.#options;
    if (bytes > limitBytes) throw new Error(`the columnar replicas take more than ${limitBytes / 2 ** 20} MB`);
  }

  distribute(plan: PreparedPlan, nodes: number): PreparedPlan {
    return distribute(plan, nodes);
  }

  async partRows(
    part: QueryPart,
    nodes: number,
    window: RowsWindow,
    { evaluation }: StatementRun,
  ): Promise<RowsSink<Batch>> {
    return new PartRows(await import('apache-arrow'), window, part, { evaluation, nodes });
  }

  /** Returns undefined if no replica of the table can serve this timestamp. */
  view(table: TableId, ts: Ts): TableView | undefined {
    return this.#copies.get(this.#numbers.get(table) ?? -1)?.table.view(ts);
  }

  compilerAt(ts: Ts, nodes?: NodeCalls): PlanCompiler {
    const { batchRows = BATCH_ROWS, loopBytes = Number.POSITIVE_INFINITY } = this.#options;
    const viewOf = scannedTables((id) => this.view(id, ts), ts);
    const compiler: PlanCompiler = (plan, compileOperators) => {
      if (plan.kind === 'exchange' && nodes !== undefined) {
        return compileExchange(plan, nodes, this.#options.shard?.index);
      }
      const isScan = plan.kind === 'scan' && plan.isColumnar === true;
      const watch = isScan ? currentWatch() : undefined;
      if (watch !== undefined) watch.countFor(plan).isColumnar = true;
      const whole = isScan ? () => compileColumnScan(plan, viewOf, batchRows) : compileOperators;
      if (!isWorthFusing(plan)) return isScan ? whole() : undefined;
      return compileFused(plan, {
        viewOf,
        batchRows,
        loopBytes,
        factoryOf: (part) => compileWith(compiler, () => compilePlan(part)),
        whole: () => compileWith(compiler, whole),
      });
    };
    return compiler;
  }
}
