/** The columnar copies of this process: fed by the server that started it, read by the queries that it sends. */

import type { Env, TableId, Ts, ValueOrPromise } from '../../../base/index.ts';
import type { Batch, TableInfo } from '../../../engine/index.ts';
import { ColumnTable, decodeChanges, type TableView } from '../../../tikv-lite/index.ts';
import type { PreparedPlan } from '../../binder/prepare-query.ts';
import { compilePlan, compileWith, currentWatch, type PlanCompiler } from '../../executor/compile-plan.ts';
import { ColumnsUnavailable } from '../../offload/failure.ts';
import type { ColumnarCopies, NodeCalls } from '../../offload/helper.ts';
import { unpack } from '../../offload/packing.ts';
import { rowsOf } from '../../offload/pairs.ts';
import type { RowsSink, RowsWindow } from '../../offload/rows-window.ts';
import type { QueryPart } from '../../offload/task.ts';
import type { StatementRun } from '../../session/statement-run.ts';
import { compileFused, isWorthFusing } from '../compute/fused-query.ts';
import { type CopyOrder, type CopySize, encodeCopied, readOrder } from '../copy-frames.ts';
import { distribute } from '../nodes/distribute.ts';
import { compileExchange } from '../nodes/exchange.ts';
import { PartRows } from '../nodes/part-rows.ts';
import { changesIn, rowsIn, type Share } from '../share.ts';
import { compileColumnScan } from './column-scan.ts';
import { CopyFiles } from './copy-files.ts';

export interface CopyStart {
  readonly table: TableInfo;
  /** At which the rows that are loaded were read. */
  readonly baseTs: Ts;
}

/** Smaller ones answer the same, more slowly. */
export interface BatchSizes {
  /** Of a block. */
  readonly blockRows?: number;
  /** Of one answer. */
  readonly batchRows?: number;
  /** What the loops of a query hold at most, below its quota; then operators go on, which can spill. */
  readonly loopBytes?: number;
}

export interface CopiesOptions extends BatchSizes {
  readonly env: Pick<Env, 'clock' | 'disk'>;
  /** Of all copies together; one that would take more ends. */
  readonly limitBytes: number;
  /** Where they outlive this process. */
  readonly directory?: string | undefined;
  /** Of the rows of each table that are kept here; absent: all of them. */
  readonly share?: Share | undefined;
}

/** Rows of one answer. */
const BATCH_ROWS = 4096;

/** How often a copy that changes is written down; what came later is told again after a restart. */
const SAVE_MS = 30_000;

interface Kept {
  readonly table: ColumnTable;
  readonly hasIntegerKeys: boolean;
  readonly files: CopyFiles | undefined;
  /** Monotonic milliseconds. */
  savedMs: number;
  savedTs: Ts | undefined;
  saving: Promise<void> | undefined;
}

export class ColumnCopies implements ColumnarCopies {
  /** By the number that the server gave them. */
  readonly #copies = new Map<number, Kept>();
  /** The numbers of copies, by the id of the table that they are of. */
  readonly #numbers = new Map<TableId, number>();
  /** Copies whose files are being read. What is ordered meanwhile waits: the server takes the first answer for that to `resume`. */
  readonly #resuming = new Map<number, Promise<Buffer>>();
  readonly #options: CopiesOptions;

  constructor(options: CopiesOptions) {
    this.#options = options;
  }

  receive(copy: number, body: Buffer): ValueOrPromise<Buffer> {
    const resuming = this.#resuming.get(copy);
    if (resuming !== undefined) return resuming.then(() => this.receive(copy, body));
    try {
      const { order, rest } = readOrder(body);
      if (order === 'resume') {
        const answer = this.#resume(copy, unpack<TableInfo>(rest), body.length);
        this.#resuming.set(copy, answer);
        return answer;
      }
      this.#follow(copy, order, rest);
      return encodeCopied({ bytes: body.length, size: this.#sizeOf(copy), failure: undefined });
    } catch (error) {
      this.#copies.delete(copy);
      return encodeCopied({ bytes: body.length, failure: String(error) });
    }
  }

  async #resume(copy: number, info: TableInfo, bytes: number): Promise<Buffer> {
    const files = this.#filesOf(info.id);
    const table = await files?.read();
    this.#resuming.delete(copy);
    try {
      table?.define(info);
    } catch {
      return encodeCopied({ bytes, failure: undefined });
    }
    if (table !== undefined) this.#keep(copy, info, table, files);
    return encodeCopied({ bytes, resumedTs: table?.resolvedTs, size: this.#sizeOf(copy), failure: undefined });
  }

  #sizeOf(copy: number): CopySize | undefined {
    const kept = this.#copies.get(copy);
    return kept && { memoryBytes: kept.table.bytes, diskBytes: kept.files?.bytes ?? 0 };
  }

  #filesOf(tableId: TableId): CopyFiles | undefined {
    const { env, directory } = this.#options;
    return directory === undefined ? undefined : new CopyFiles(env.disk, directory, tableId);
  }

  #keep(copy: number, info: TableInfo, table: ColumnTable, files: CopyFiles | undefined): void {
    const hasIntegerKeys = !info.isCommonHandle;
    this.#copies.set(copy, { table, hasIntegerKeys, files, savedMs: 0, savedTs: undefined, saving: undefined });
    // The files of a copy that has ended may take longer than those of the next.
    this.#numbers.set(info.id, Math.max(copy, this.#numbers.get(info.id) ?? copy));
  }

  #follow(copy: number, order: CopyOrder, rest: Buffer): void {
    if (order === 'begin') {
      const { table, baseTs } = unpack<CopyStart>(rest);
      this.#keep(copy, table, new ColumnTable(table, baseTs, this.#options.blockRows), this.#filesOf(table.id));
      return;
    }
    const kept = this.#copies.get(copy);
    // It has failed, and the server has heard of it.
    if (kept === undefined) return;
    const { table, hasIntegerKeys } = kept;
    const { share } = this.#options;
    switch (order) {
      case 'define':
        table.define(unpack<TableInfo>(rest));
        return;
      case 'load':
        table.load(share === undefined ? rowsOf(rest) : rowsIn(share, rowsOf(rest), hasIntegerKeys));
        this.#checkRoom();
        return;
      case 'change':
        table.change(share === undefined ? decodeChanges(rest) : changesIn(share, decodeChanges(rest), hasIntegerKeys));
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
        // The caller has handled it.
        return;
    }
  }

  /** A copy that cannot be written down, as on a full disk, goes on in memory. */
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
    if (bytes > limitBytes) throw new Error(`the copies take more than ${limitBytes / 2 ** 20} MB`);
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

  /** Undefined where there is no copy that shows this time. */
  view(table: TableId, ts: Ts): TableView | undefined {
    return this.#copies.get(this.#numbers.get(table) ?? -1)?.table.view(ts);
  }

  compilerAt(ts: Ts, nodes?: NodeCalls): PlanCompiler {
    const { batchRows = BATCH_ROWS, loopBytes = Number.POSITIVE_INFINITY } = this.#options;
    const views = new Map<TableId, TableView>();
    const viewOf = (table: TableInfo): TableView => {
      const known = views.get(table.id);
      if (known !== undefined) return known;
      const view = this.view(table.id, ts);
      if (view === undefined) throw new ColumnsUnavailable(`no copy of table ${table.name} as of ${ts}`);
      views.set(table.id, view);
      return view;
    };
    const compiler: PlanCompiler = (plan, compileOperators) => {
      if (plan.kind === 'exchange' && nodes !== undefined) {
        return compileExchange(plan, nodes, this.#options.share?.index);
      }
      const isScan = plan.kind === 'scan' && plan.isColumnar === true;
      const watch = isScan ? currentWatch() : undefined;
      if (watch !== undefined) watch.countFor(plan).isColumnar = true;
      const whole = isScan ? () => compileColumnScan(plan, viewOf(plan.table), batchRows) : compileOperators;
      if (!isWorthFusing(plan)) return isScan ? whole() : undefined;
      return compileFused(plan, {
        viewOf: (scan) => viewOf(scan.table),
        batchRows,
        loopBytes,
        factoryOf: (part) => compileWith(compiler, () => compilePlan(part)),
        whole: () => compileWith(compiler, whole),
      });
    };
    return compiler;
  }
}
