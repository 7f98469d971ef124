/** Runs one thread's share of a fragment. The thread that owns the query runs its own share in the same way. */

import { memoized, type TableId } from '../../../base/index.ts';
import { compileInstrumented, compileWith } from '../../execution/executor/compile-plan.ts';
import { CompiledQuery } from '../../execution/executor/compiled-query.ts';
import { OperatorProfiler, type OperatorStatistics } from '../../execution/executor/instrumented-operator.ts';
import type { TaskResult, WorkerQueryTask } from '../../offload/task.ts';
import { type TaskRunOptions, WorkerTaskExecution } from '../../offload/task-run.ts';
import type { PhysicalPlan, PhysicalScan } from '../../planning/plan/physical-plan.ts';
import { typesOf } from '../../planning/plan/plan-walk.ts';
import type { ScanPartitioning } from '../exchange-planner.ts';
import type { TableView } from '../storage/table-view.ts';
import { columnarCompiler, type ExecutionBatchSizes } from '../worker/plan-compiler.ts';
import { type ScanViewLookup, scanViewLookupAt } from '../worker/scanned-tables.ts';
import { collectRows, receivedRows, type SentBatch } from './sent-rows.ts';
import {
  columnIdAt,
  hashedView,
  morselView,
  type RangePartitions,
  stripedView,
  type ThreadShare,
} from './split-view.ts';

/** What all threads of a fragment run. It is packed for the other threads. */
export interface FragmentWork {
  /** The nodes of the plan, which is the last one. Everything else refers to a node by its position here. */
  readonly nodes: readonly PhysicalPlan[];
  readonly task: WorkerQueryTask;
  readonly isWatched: boolean;
  /** The memory limit of one share. */
  readonly memoryBytes: number;
}

/** What the threads of a fragment have in common beside the plan. */
export interface SharedFragmentData {
  readonly splits: ReadonlyMap<number, ScanPartitioning>;
  /** If present, the scans that are split by a column use these stripes instead of a hash. */
  readonly stripes: RangePartitions | undefined;
  /** For each scan that is split into morsels, the shared array of their owners. */
  readonly owners: ReadonlyMap<number, Int32Array>;
  readonly inputs: ReadonlyMap<number, readonly SentBatch[]>;
  /** Shared memory whose only element is set to 1 to stop all threads. */
  readonly stop: Int32Array;
}

export interface ThreadTaskResult {
  readonly rows: readonly SentBatch[];
  readonly effects: Pick<TaskResult, 'warnings' | 'warningCount'>;
  /** The statistics of each node, for EXPLAIN ANALYZE. */
  readonly statistics: readonly (OperatorStatistics | undefined)[];
}

export interface ThreadTaskOptions extends Pick<TaskRunOptions, 'env' | 'memory' | 'isInterrupted'> {
  readonly sizes: ExecutionBatchSizes;
  viewAt(id: TableId): TableView | undefined;
}

function tableViewsForThread(
  { nodes }: FragmentWork,
  { splits, stripes, owners }: SharedFragmentData,
  share: ThreadShare,
  whole: ScanViewLookup,
): ScanViewLookup {
  const views = new Map<PhysicalScan, TableView>();
  return (scan, evaluation) => {
    const at = nodes.indexOf(scan);
    if (at < 0) throw new Error(`the scan of ${scan.alias} is not a node of the fragment`);
    // Without an evaluation, the caller only checks that all partitions are available. The first thread has done that,
    // and has sent only those that pruning leaves.
    if (evaluation === undefined) return { blocks: [] };
    const split = splits.get(at);
    if (split === undefined) return whole(scan, evaluation);
    return memoized(views, scan, () => {
      const all = whole(scan, evaluation);
      if (split.kind === 'morsels') return morselView(all, owners.get(at)!, share);
      if (stripes !== undefined) return stripedView(all, columnIdAt(scan, split.column), stripes, share);
      return hashedView(all, columnIdAt(scan, split.column), scan.columns[split.column]!.type, share);
    });
  };
}

export async function runThreadTask(
  work: FragmentWork,
  data: SharedFragmentData,
  share: ThreadShare,
  { env, memory, sizes, viewAt, isInterrupted }: ThreadTaskOptions,
): Promise<ThreadTaskResult> {
  const { nodes, task, isWatched, memoryBytes } = work;
  const { run, state } = new WorkerTaskExecution(task, {
    ...{ env, memory, memoryBytes },
    call: () => Promise.reject(new Error('a fragment reads only columnar replicas')),
    isInterrupted: () => Atomics.load(data.stop, 0) === 1 || isInterrupted(),
  });
  const compiler = columnarCompiler({
    ...sizes,
    viewOf: tableViewsForThread(work, data, share, scanViewLookupAt(viewAt, task.columnsAt!)),
    exchange: (plan) => () => receivedRows(typesOf(plan), data.inputs.get(nodes.indexOf(plan))!),
  });
  const watch = isWatched ? new OperatorProfiler(() => env.clock.monotonicMs()) : undefined;
  const prepared = { plan: nodes.at(-1)!, initial: [], slotCount: task.parameters.length };
  try {
    const query = compileInstrumented(watch, () =>
      compileWith(compiler, () => new CompiledQuery(prepared, 'read', true)),
    );
    const rows = await collectRows(await query.open(run), run.memory);
    const statistics = watch === undefined ? [] : nodes.map((node) => cloneableStatistics(watch.statisticsOf(node)));
    return { rows, effects: { warnings: state.warnings, warningCount: state.warningCount }, statistics };
  } catch (error) {
    Atomics.store(data.stop, 0, 1);
    throw error;
  } finally {
    run.releaseMemory();
  }
}

function cloneableStatistics(statistics: OperatorStatistics | undefined): OperatorStatistics | undefined {
  const packs = statistics?.packs;
  return statistics && { ...statistics, ...(packs && { packs: { packs: packs.packs, skipped: packs.skipped } }) };
}
