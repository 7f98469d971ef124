/**
 * Holds the columnar replicas of a server, in a child process. The server sends it the tables' rows and changes, and
 * the queries that read them.
 */

import type { TableId, Ts, ValueOrPromise } from '../../../base/index.ts';
import type { Batch } from '../../../engine/index.ts';
import type { ReplicaView } from '../../../tikv-lite/index.ts';
import type { PreparedPlan } from '../../binder/prepare-query.ts';
import { compilePlan, compileWith, currentWatch, type PlanCompiler } from '../../executor/compile-plan.ts';
import type { HostedReplicas, NodeCalls } from '../../offload/helper.ts';
import type { RowsSink, RowsWindow } from '../../offload/rows-window.ts';
import type { QueryPart } from '../../offload/task.ts';
import type { StatementRun } from '../../session/statement-run.ts';
import { compileFused, isWorthFusing } from '../compute/fused-query.ts';
import { distribute } from '../nodes/distribute.ts';
import { compileExchange } from '../nodes/exchange.ts';
import { PartRows } from '../nodes/part-rows.ts';
import { compileColumnScan } from './column-scan.ts';
import { ReplicaSet, type ReplicaSetOptions, type StorageSizes } from './replica-set.ts';
import { scannedTables } from './scanned-tables.ts';

/** Smaller sizes give the same results, more slowly. */
export interface BatchSizes extends StorageSizes {
  /** The number of rows in an output batch. */
  readonly batchRows?: number;
  /**
   * A memory limit for a query's generated loops, below its quota. Above it, ordinary operators take over, which can
   * spill.
   */
  readonly loopBytes?: number;
}

export interface ReplicaStoreOptions extends BatchSizes, ReplicaSetOptions {}

/** The default number of rows in an output batch. */
const BATCH_ROWS = 4096;

export class ReplicaStore implements HostedReplicas {
  readonly replicas: ReplicaSet;
  readonly #options: ReplicaStoreOptions;

  constructor(options: ReplicaStoreOptions) {
    this.#options = options;
    this.replicas = new ReplicaSet(options);
  }

  receive(copy: number, body: Buffer): ValueOrPromise<Buffer> {
    return this.replicas.receive(copy, body);
  }

  hold(): () => void {
    return this.replicas.holds.hold();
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
  view(table: TableId, ts: Ts): ReplicaView | undefined {
    return this.replicas.view(table, ts);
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
