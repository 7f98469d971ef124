/**
 * Searches a vector index in the process that holds the replicas. It works in rounds, each of which visits the next
 * cluster of every segment, and ends when the nearest rows have not changed for long. So the work adapts to the data and
 * to the filter, and it never ends early with too few rows.
 */

import type { Steps, TableId } from '../../../base/index.ts';
import { type Batch, type FieldType, type Operator, recordPrefix, storedIds } from '../../../engine/index.ts';
import type { ExecutionContext, OperatorFactory } from '../../execution/executor/execution-context.ts';
import { compilePartitions } from '../../execution/executor/partition-pruning.ts';
import { batchOf } from '../../execution/executor/table-access.ts';
import { ColumnsUnavailable } from '../../offload/failure.ts';
import { memoized } from '../../planning/plan/memoize.ts';
import type { PhysicalScan, VectorProbe } from '../../planning/plan/physical-plan.ts';
import { typesOf } from '../plan-properties.ts';
import type { ReplicaView, TableView } from '../storage/table-view.ts';
import { IndexSpace, lengthOf } from '../storage/vector-index/index-space.ts';
import { compileBlockFilter, type OpenFilter } from './block-filter.ts';
import { BlockSearch, type Search } from './block-search.ts';
import { type Candidate, Candidates } from './candidates.ts';

/** The default of shoal_vector_search_effort, for which the following numbers hold. */
const DEFAULT_EFFORT = 100;
/** After the last round with an improvement, a search goes on for this share of the rounds so far, and this many more. */
const EXTRA_SHARE = 0.8;
const EXTRA_ROUNDS = 7;
/** The nearest rows that pass a filter are spread over more clusters, so such a search goes on for longer. */
const FILTERED_FACTOR = 1.5;
const DEVIATIONS = 2;
/** The number of clusters that are visited between two chances to yield. */
const STEP_CLUSTERS = 256;

/** Returns undefined if the physical table has no replica that can serve the search. */
type ViewAt = (id: TableId) => ReplicaView | undefined;

/** What all executions of one search share. */
interface CompiledProbe {
  readonly probe: VectorProbe;
  readonly space: IndexSpace;
  readonly openFilter: OpenFilter;
}

const compiledProbes = new WeakMap<VectorProbe, CompiledProbe>();

export function compileProbe(plan: PhysicalScan, probe: VectorProbe, viewAt: ViewAt): OperatorFactory {
  const compiled = memoized(compiledProbes, probe, () => ({
    probe,
    space: new IndexSpace(probe.metric, plan.table.columns[probe.columnOffset]!.type.vector!.dimension!),
    openFilter: compileBlockFilter(probe.filter),
  }));
  return (context) => new ProbeOperator(typesOf(plan), compiled, viewAt, context);
}

class ProbeOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #compiled: CompiledProbe;
  readonly #viewAt: ViewAt;
  readonly #context: ExecutionContext;
  #found: Candidate[] = [];
  #heldBytes = 0;

  constructor(output: readonly FieldType[], compiled: CompiledProbe, viewAt: ViewAt, context: ExecutionContext) {
    this.output = output;
    this.#compiled = compiled;
    this.#viewAt = viewAt;
    this.#context = context;
  }

  async open(): Promise<void> {
    const { evaluation } = this.#context;
    for (const _ of this.#search()) {
      const pause = evaluation.yieldIfDue?.();
      if (pause === undefined) continue;
      await pause;
      evaluation.checkInterrupted();
    }
  }

  *#search(): Steps<void> {
    const { probe, space } = this.#compiled;
    const { parameters, statement } = this.#context;
    const vector = parameters[probe.querySlot] as Uint8Array | null;
    const point = vector && space.pointOf(vector);
    if (vector === null || !(point instanceof Float32Array))
      throw new ColumnsUnavailable('the vector index cannot represent the query');
    const effort = Number(statement.variable('shoal_vector_search_effort').value) / DEFAULT_EFFORT;
    const candidates = new Candidates(parameters[probe.countSlot] as number);
    const blocks = yield* this.#openBlocks({
      probe,
      column: probe.filter.table.columns[probe.columnOffset]!,
      space,
      vector,
      point: point.slice(),
      pointLength: lengthOf(point),
      deviations: DEVIATIONS * effort ** (1 / 4),
      candidates,
    });
    yield* visitClusters(blocks, candidates, probe.filter.conditions.length > 0 ? FILTERED_FACTOR * effort : effort);
    for (const block of blocks) yield* block.scanUnclustered();
    this.#found = candidates.remaining();
  }

  *#openBlocks(search: Search): Steps<BlockSearch[]> {
    const { evaluation } = this.#context;
    const { table, partitions } = search.probe.filter;
    const ids = storedIds(table);
    const chosen =
      partitions === undefined ? ids : compilePartitions(table, partitions)(evaluation).map((at) => ids[at]!);
    const hold = (bytes: number): void => {
      evaluation.memory.consume(bytes);
      this.#heldBytes += bytes;
    };
    const blocks: BlockSearch[] = [];
    for (const id of chosen) {
      const view: (ReplicaView & TableView) | undefined = this.#viewAt(id);
      if (view === undefined || table.columns.some((column) => view.hasDropped?.(column.id)))
        throw new ColumnsUnavailable(`the columnar replica of table ${table.name} cannot serve the snapshot`);
      for (const [at, state] of view.states.entries()) {
        const filter = yield* this.#compiled.openFilter(view, view.blocks[at]!, { evaluation, hold });
        blocks.push(new BlockSearch(search, state, recordPrefix(id), filter));
      }
    }
    return blocks;
  }

  next(): Batch | null {
    const found = this.#found.splice(0);
    if (found.length === 0) return null;
    const keys = found.map(({ key }) => key);
    return batchOf(
      [keys, found.map(({ least }) => least), found.map(({ greatest }) => greatest)],
      this.output,
      found.length,
    );
  }

  close(): void {
    this.#context.evaluation.memory.release(this.#heldBytes);
    this.#heldBytes = 0;
  }
}

function* visitClusters(blocks: readonly BlockSearch[], candidates: Candidates, effort: number): Steps<void> {
  const mostClusters = blocks.reduce((most, { clusterCount }) => Math.max(most, clusterCount), 0);
  let visited = 0;
  for (let round = 1, lastRound = 1; round <= Math.min(lastRound, mostClusters); round++) {
    const { improvements } = candidates;
    for (const block of blocks) {
      if (round > block.clusterCount) continue;
      block.visitNextCluster();
      if (++visited % STEP_CLUSTERS === 0) yield;
    }
    if (candidates.improvements > improvements || candidates.radius === Number.POSITIVE_INFINITY)
      lastRound = round + Math.ceil(effort * (EXTRA_SHARE * round + EXTRA_ROUNDS));
  }
}
