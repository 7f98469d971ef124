/** Runs the operators of one statement on several threads, where that pays, and gathers their rows. */

import { PeriodicTask, reportIfBug, type TableId } from '../../../base/index.ts';
import { type EvaluationContext, SqlError, type SqlWarning } from '../../../engine/index.ts';
import { compileLimit } from '../../execution/executor/compile-plan.ts';
import type { ExecutionContext, OperatorFactory } from '../../execution/executor/execution-context.ts';
import type { OperatorProfiler } from '../../execution/executor/instrumented-operator.ts';
import { pack } from '../../offload/packing.ts';
import type { WorkerStatementContext } from '../../offload/task-run.ts';
import type { PhysicalPlan } from '../../planning/plan/physical-plan.ts';
import { typesOf } from '../../planning/plan/plan-walk.ts';
import { columnAt } from '../compute/column-predicates.ts';
import { raisesNoWarnings } from '../compute/fixed.ts';
import { Unsupported } from '../compute/form.ts';
import type { ParallelExecutionContext, ParallelExecutor } from '../compute/pipeline/attempt.ts';
import { isOutOfMemory } from '../compute/pipeline/held-memory.ts';
import { type FragmentNode, nodesOf, type ParallelPlan } from '../exchange-planner.ts';
import { KILL_CHECK_INTERVAL_MS } from '../limits.ts';
import { sharedMemory } from '../storage/segments/part-cache.ts';
import type { ReplicaView } from '../storage/table-view.ts';
import type { ExecutionBatchSizes } from '../worker/plan-compiler.ts';
import { type ScanViewLookup, scanViewLookupAt } from '../worker/scanned-tables.ts';
import { type FragmentWork, runThreadTask, type SharedFragmentData, type ThreadTaskResult } from './fragment-run.ts';
import { ParallelPlanner, placeholder } from './parallel-plan.ts';
import { collectRows, receivedRows, type SentBatch } from './sent-rows.ts';
import { columnIdAt, maxDistinctValues, type RangePartitions, rangePartitionsOf } from './split-view.ts';
import { type TableRead, ThreadEnded, type ThreadPool } from './thread-pool.ts';

const QUERY_INTERRUPTED = 1317;
/** Stands for a warning that a thread has only counted, because max_error_count is 0. */
const PLACEHOLDER_WARNING: SqlWarning = { level: 'Warning', errno: 1105, message: 'Unknown error' };

export interface ParallelQueryOptions {
  readonly pool: ThreadPool;
  readonly statement: WorkerStatementContext;
  readonly sizes: ExecutionBatchSizes;
  /** Uses threads wherever that is possible, and waits for them to start. */
  readonly isEager: boolean;
  /** Returns the same view throughout the statement. */
  viewAt(id: TableId): ReplicaView | undefined;
  readonly viewOf: ScanViewLookup;
}

export class ParallelQuery implements ParallelExecutor {
  readonly #options: ParallelQueryOptions;
  readonly #gatheredBatches = new WeakMap<PhysicalPlan, readonly SentBatch[]>();
  #planner: ParallelPlanner | undefined;
  /** Set once threads have failed, for example because their shares of the memory were too small. */
  #hasFailed = false;

  constructor(options: ParallelQueryOptions) {
    this.#options = options;
  }

  /** Compiles the placeholder for gathered rows. Returns undefined for any other plan. */
  compileGathered(plan: PhysicalPlan): OperatorFactory | undefined {
    const batches = this.#gatheredBatches.get(plan);
    return batches && (() => receivedRows(typesOf(plan), batches));
  }

  async run(plan: PhysicalPlan, run: ParallelExecutionContext): Promise<PhysicalPlan | undefined> {
    const { pool, isEager } = this.#options;
    const { context } = run;
    const threads = this.#threadCountFor(context);
    // An error in a subquery is raised only where its value is used, which a thread cannot do.
    if (threads < 2 || this.#hasFailed || (context.evaluation.parameterErrors?.size ?? 0) > 0) return undefined;
    this.#planner ??= this.#plannerFor(context, threads);
    const parallel = this.#planner.planFor(plan);
    if (parallel === undefined) return undefined;
    // If the system refuses another thread, the query uses those that exist.
    const starting = pool.start(threads).catch(reportIfBug);
    if (isEager) await starting;
    return pool.idleThreads(1).length === 0 ? undefined : this.#runFragment(parallel, threads, run);
  }

  #threadCountFor({ statement }: ExecutionContext): number {
    const wanted = Number(statement.variable('tidb_max_tiflash_threads').value);
    return wanted > 0 ? Math.min(wanted, this.#options.pool.limit) : this.#options.pool.limit;
  }

  #plannerFor(context: ExecutionContext, threads: number): ParallelPlanner {
    const { viewOf, isEager } = this.#options;
    // The choices hold for the whole statement, so they do not depend on the values of outer rows.
    return new ParallelPlanner({
      ...{ threads, isEager },
      tableRows: (scan) => viewOf(scan).blocks.reduce((sum, { length }) => sum + length, 0),
      valuesIn: (scan, column) => maxDistinctValues(scan, column, viewOf(scan)),
      isClustered: (scan, column) => rangePartitionsOf(viewOf(scan), columnIdAt(scan, column), threads) !== undefined,
      followsRowOrder: (scan, at) => {
        const column = columnAt(scan, at);
        return column !== undefined && rangePartitionsOf(viewOf(scan), column.id, 1) !== undefined;
      },
      isQuiet: (expression) => raisesNoWarnings(expression, context.evaluation),
      limitOf: (top) => compileLimit(top.count, top.offset)(context),
    });
  }

  async #runFragment(
    { fragment, combine }: ParallelPlan,
    threads: number,
    run: ParallelExecutionContext,
  ): Promise<PhysicalPlan | undefined> {
    const { context, watch, memory } = run;
    const nodes = nodesOf(fragment);
    const inputs = new Map<number, readonly SentBatch[]>();
    for (const [at, { role, original }] of nodes.entries()) {
      if (role === 'input') inputs.set(at, await collectRows(run.factoryOf(original)(context), memory));
    }
    let results: readonly ThreadTaskResult[];
    try {
      results = await this.#runThreadTasks(nodes, inputs, threads, run);
    } catch (error) {
      if (!(isOutOfMemory(error) || error instanceof ThreadEnded)) throw error;
      this.#hasFailed = true;
      if (inputs.size === 0) return undefined;
      // The inputs may have raised warnings, which only a fallback discards.
      throw new Unsupported('the query threads ran out of memory');
    }
    for (const { effects } of results) reportWarnings(effects, context.evaluation);
    if (watch !== undefined) addStatistics(watch, nodes, results);
    const batches = results.flatMap(({ rows }) => rows);
    memory.consume(batches.reduce((sum, batch) => sum + batch.bytes.length, 0));
    const count = batches.reduce((sum, { length }) => sum + length, 0);
    const rows = placeholder({ ...fragment.plan, estimatedRows: count });
    this.#gatheredBatches.set(rows, batches);
    return combine(rows);
  }

  async #runThreadTasks(
    nodes: readonly FragmentNode[],
    inputs: SharedFragmentData['inputs'],
    threads: number,
    { context, watch }: ParallelExecutionContext,
  ): Promise<readonly ThreadTaskResult[]> {
    const { pool, statement, sizes, viewAt } = this.#options;
    const { env, memory } = statement;
    const others = pool.idleThreads(threads - 1);
    const count = others.length + 1;
    const work: FragmentWork = {
      nodes: nodes.map(({ plan }) => plan),
      task: { ...statement.task, parameters: context.parameters, spread: undefined },
      isWatched: watch !== undefined,
      memoryBytes: Math.floor((memory.limitBytes - memory.usedBytes) / count),
    };
    const { tables, ...splitting } = this.#tableReadsOf(nodes, context.evaluation);
    const stripes = this.#stripesFor(nodes, count, context.evaluation);
    const data: SharedFragmentData = { ...splitting, stripes, inputs, stop: new Int32Array(sharedMemory(4)) };
    const stop = (): void => void Atomics.store(data.stop, 0, 1);
    const packed = pack(work);
    const shares = others.map((thread, at) =>
      thread.run({ work: packed, data, share: { index: at + 1, count } }, tables),
    );
    for (const share of shares) share.catch(stop);
    const watcher = new PeriodicTask({
      ...{ timers: env.timers, intervalMs: KILL_CHECK_INTERVAL_MS },
      round: () => (statement.isInterrupted() ? stop() : undefined),
    });
    watcher.start();
    // The files that the threads read are kept only as long as the statement runs, so it waits for all of them.
    const own = runThreadTask(work, data, { index: 0, count }, { ...statement, sizes, viewAt });
    const outcomes = await Promise.allSettled([own, ...shares]);
    watcher.close();
    const errors = outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? [outcome.reason as unknown] : []));
    if (errors.length === 0)
      return outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []));
    throw errors.find((error) => !(error instanceof SqlError && error.errno === QUERY_INTERRUPTED)) ?? errors[0];
  }

  /** Scans whose equal values must meet in one thread need the same stripes, so the largest one decides for all. */
  #stripesFor(
    nodes: readonly FragmentNode[],
    threads: number,
    evaluation: EvaluationContext,
  ): RangePartitions | undefined {
    const scans = nodes.flatMap(({ plan, split }) =>
      plan.kind === 'scan' && split?.kind === 'key'
        ? [{ view: this.#options.viewOf(plan, evaluation), column: columnIdAt(plan, split.column) }]
        : [],
    );
    const areNumbers = scans.every(({ view, column }) =>
      view.blocks.every((block) => block.summary(column)?.kind === 'numbers'),
    );
    const [largest] = scans.sort((one, other) => other.view.blocks.length - one.view.blocks.length);
    return areNumbers && largest !== undefined ? rangePartitionsOf(largest.view, largest.column, threads) : undefined;
  }

  /** Returns the tables and columns that the fragment's scans read, and how the scans are split. */
  #tableReadsOf(
    nodes: readonly FragmentNode[],
    evaluation: EvaluationContext,
  ): Pick<SharedFragmentData, 'splits' | 'owners'> & { readonly tables: ReadonlyMap<TableId, TableRead> } {
    const { viewAt, statement } = this.#options;
    const tables = new Map<TableId, TableRead>();
    const splits = new Map(nodes.flatMap(({ split }, at) => (split === undefined ? [] : [[at, split] as const])));
    const owners = new Map<number, Int32Array>();
    for (const [at, { plan: scan, split }] of nodes.entries()) {
      if (scan.kind !== 'scan') continue;
      const read = scan.offsets.map((offset) => scan.table.columns[offset]?.id);
      const noting = (id: TableId): ReplicaView | undefined => {
        const view = viewAt(id);
        if (view !== undefined)
          tables.set(id, { view, columns: [...new Set([...read, ...(tables.get(id)?.columns ?? [])])] });
        return view;
      };
      const { blocks } = scanViewLookupAt(noting, statement.task.columnsAt!)(scan, evaluation);
      if (split?.kind === 'morsels') owners.set(at, new Int32Array(sharedMemory(4 * blocks.length)));
    }
    return { tables, splits, owners };
  }
}

/** A thread lists at most max_error_count warnings, and only counts the others. */
function reportWarnings({ warnings, warningCount }: ThreadTaskResult['effects'], evaluation: EvaluationContext): void {
  for (let n = 0; n < warningCount; n++) evaluation.warn(warnings[n] ?? warnings.at(-1) ?? PLACEHOLDER_WARNING);
}

/** Adds the threads' statistics to those of the original plan. The caller counts the rows of the top operator. */
function addStatistics(
  watch: OperatorProfiler,
  nodes: readonly FragmentNode[],
  results: readonly ThreadTaskResult[],
): void {
  for (const [at, { original, role }] of nodes.entries()) {
    const shares = results.flatMap(({ statistics }) => statistics[at] ?? []);
    if (role === 'input' || shares.length === 0) continue;
    const total = watch.ensureStatistics(original);
    const { loops, rows, firstMs, totalMs } = total;
    const worst = shares.find(({ fallback, spills }) => fallback !== undefined || spills !== undefined) ?? shares[0]!;
    const interpreted = new Map(total.interpreted);
    for (const [what, calls] of shares.flatMap((share) => [...(share.interpreted ?? [])]))
      interpreted.set(what, (interpreted.get(what) ?? 0) + calls);
    Object.assign(total, worst, { loops, rows, firstMs, totalMs, interpreted, threads: results.length });
    if (at === nodes.length - 1) continue;
    total.loops += worst.loops;
    total.rows += role === 'replicated' ? worst.rows : shares.reduce((sum, share) => sum + share.rows, 0);
    total.firstMs += Math.min(...shares.map((share) => share.firstMs));
    total.totalMs += Math.max(...shares.map((share) => share.totalMs));
  }
}
