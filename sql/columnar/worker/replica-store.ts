/**
 * Holds the columnar replicas of a server, in a child process. The server sends it the tables' rows and changes, and
 * the queries that read them.
 */

import { assert, type TableId, Task, type Ts } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { PlanCompiler } from '../../execution/executor/compile-plan.ts';
import type { WorkerStatementContext } from '../../offload/task-run.ts';
import type { PreparedPlan } from '../../planning/binder/prepare-query.ts';
import { compileExchange, type NodeCalls } from '../nodes/exchange.ts';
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

export class ReplicaStore {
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
        damaged: (replica, reason) => this.replicas.reportCorruption(replica, reason),
      });
  }

  /** Returns the response to a `search` frame. Rejects with ColumnarUnavailableError. */
  async search(
    { plan }: PreparedPlan,
    request: Buffer,
    { env, memory, isInterrupted }: Omit<WorkerStatementContext, 'task'>,
  ): Promise<Buffer> {
    assert(plan.kind === 'scan' && plan.probe !== undefined, 'the plan of a search probes a vector index');
    const given = decodeSearch(request);
    const task = new Task(env);
    const found = await searchIndex(plan.probe, given, {
      viewAt: (id) => this.replicas.view(id, given.ts),
      memory,
      yieldIfDue: () => task.yieldIfDue(),
      checkInterrupted: () => {
        if (isInterrupted()) throw sqlErrors.queryInterrupted();
      },
    });
    return encodeCandidates(found);
  }

  /**
   * Returns a compiler for reads at `ts`. It and its operators may throw ColumnarUnavailableError. `nodes` is given if the
   * replicas are sharded.
   */
  compilerAt(ts: Ts, statement: WorkerStatementContext, nodes?: NodeCalls): PlanCompiler {
    const { threading } = this.#options;
    const shard = statement.task.spread?.part?.shard;
    const [sizes, pool] = [this.#sizes, this.#pool];
    const views = new Map<TableId, ReplicaView | undefined>();
    const viewAt = (id: TableId): ReplicaView | undefined => {
      if (!views.has(id)) views.set(id, this.replicas.view(id, ts, shard));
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
