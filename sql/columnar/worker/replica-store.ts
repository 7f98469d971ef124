/**
 * Holds the columnar replicas of a server, in a child process. The server sends it the tables' rows and changes, and
 * the queries that read them.
 */

import { assert, type TableId, Task, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import { type Batch, sqlErrors } from '../../../engine/index.ts';
import type { PlanCompiler } from '../../execution/executor/compile-plan.ts';
import type { NodeCalls, WorkerColumnarReplicas, WorkerStatementContext } from '../../offload/helper.ts';
import type { FlowControlWindow, RowsSink } from '../../offload/rows-window.ts';
import type { QueryFragmentSpec } from '../../offload/task.ts';
import type { PreparedPlan } from '../../planning/binder/prepare-query.ts';
import type { StatementRun } from '../../session/state/statement-run.ts';
import { distribute } from '../nodes/distribute.ts';
import { compileExchange } from '../nodes/exchange.ts';
import { FragmentRowSender } from '../nodes/part-rows.ts';
import { typesOf } from '../plan-properties.ts';
import type { ReplicaView } from '../storage/table-view.ts';
import { ParallelQuery } from '../threads/parallel-query.ts';
import { ThreadPool, type ThreadPoolOptions } from '../threads/thread-pool.ts';
import { searchIndex } from '../vector-search/index-search.ts';
import { compileProbe } from '../vector-search/probe-operator.ts';
import { decodeSearch, encodeCandidates } from '../vector-search/search-messages.ts';
import { columnarCompiler, type ExecutionBatchSizes } from './plan-compiler.ts';
import { ReplicaSet, type ReplicaSetOptions, type StorageSizes } from './replica-set.ts';
import { scanViewLookupAt } from './scanned-tables.ts';

export interface BatchSizes extends StorageSizes, ExecutionBatchSizes {}

export interface ThreadingOptions
  extends Pick<ThreadPoolOptions, 'env' | 'startThread' | 'limit' | 'temporaryDirectory'> {
  /** For tests: uses threads wherever that is possible, and waits for them to start. */
  readonly isEager?: boolean | undefined;
}

export interface ReplicaStoreOptions extends BatchSizes, ReplicaSetOptions {
  /** If absent, every query uses one thread. */
  readonly threading?: ThreadingOptions | undefined;
}

export class ReplicaStore implements WorkerColumnarReplicas {
  readonly replicas: ReplicaSet;
  readonly #options: ReplicaStoreOptions;
  readonly #sizes: ExecutionBatchSizes;
  readonly #pool: ThreadPool | undefined;

  constructor(options: ReplicaStoreOptions) {
    this.#options = options;
    this.replicas = new ReplicaSet(options);
    const { batchRows, loopBytes, threading } = options;
    this.#sizes = { batchRows, loopBytes };
    this.#pool =
      threading &&
      new ThreadPool({
        ...{ ...threading, sizes: this.#sizes, budget: this.replicas.memory.cache.budget },
        damaged: (replica, reason) => this.replicas.reportDamage(replica, reason),
      });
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

  partRows(
    { plan }: PreparedPlan,
    part: QueryFragmentSpec,
    nodes: number,
    window: FlowControlWindow,
    run: StatementRun,
  ): RowsSink<Batch> {
    return new FragmentRowSender(typesOf(plan), window, part, { evaluation: run.evaluation, nodes });
  }

  /** Returns undefined if no replica of the table can serve this timestamp. */
  view(table: TableId, ts: Ts): ReplicaView | undefined {
    return this.replicas.view(table, ts);
  }

  async search(
    { plan }: PreparedPlan,
    request: Buffer,
    { env, memory, isInterrupted }: Omit<WorkerStatementContext, 'task'>,
  ): Promise<Buffer> {
    assert(plan.kind === 'scan' && plan.probe !== undefined, 'the plan of a search probes a vector index');
    const given = decodeSearch(request);
    const task = new Task(env);
    const found = await searchIndex(plan.probe, given, {
      viewAt: (id) => this.view(id, given.ts),
      memory,
      yieldIfDue: () => task.yieldIfDue(),
      checkInterrupted: () => {
        if (isInterrupted()) throw sqlErrors.queryInterrupted();
      },
    });
    return encodeCandidates(found);
  }

  compilerAt(ts: Ts, statement: WorkerStatementContext, nodes?: NodeCalls): PlanCompiler {
    const { shard, threading } = this.#options;
    const [sizes, pool] = [this.#sizes, this.#pool];
    const views = new Map<TableId, ReplicaView | undefined>();
    const viewAt = (id: TableId): ReplicaView | undefined => {
      if (!views.has(id)) views.set(id, this.view(id, ts));
      return views.get(id);
    };
    const viewOf = scanViewLookupAt(viewAt, ts);
    const isEager = threading?.isEager === true;
    const parallelism = pool && new ParallelQuery({ pool, statement, sizes, isEager, viewAt, viewOf });
    const compiler = columnarCompiler({
      ...{ ...sizes, viewOf, parallelism },
      exchange: (plan) => parallelism?.compileGathered(plan) ?? (nodes && compileExchange(plan, nodes, shard?.index)),
    });
    return (plan, compileOperators) =>
      plan.kind === 'scan' && plan.probe !== undefined
        ? compileProbe(plan, plan.probe, viewAt)
        : compiler(plan, compileOperators);
  }
}
