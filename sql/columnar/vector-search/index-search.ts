/**
 * Searches a vector index in the process that holds the replicas. It works in rounds, each of which visits the next
 * cluster of every segment, and ends when the nearest rows have not changed for long. So the work adapts to the data and
 * to the filter, and it never ends early with too few rows.
 */

import { defined, memoized, type Steps, type TableId } from '../../../base/index.ts';
import { type EvaluationContext, physicalIds, recordPrefix } from '../../../engine/index.ts';
import { compilePartitionPruner } from '../../execution/executor/partition-pruning.ts';
import { ColumnarUnavailableError } from '../../offload/failure.ts';
import type { VectorProbe } from '../../planning/plan/physical-plan.ts';
import type { ReplicaView, TableView } from '../storage/table-view.ts';
import { euclideanNorm, IndexVectorSpace } from '../storage/vector-index/index-space.ts';
import { type BlockFilterFactory, type ChargeMemory, compileBlockFilter, visibilityFilter } from './block-filter.ts';
import { BlockSearch, type Search } from './block-search.ts';
import { type Candidate, Candidates } from './candidates.ts';
import type { SearchArguments } from './search-messages.ts';

/** The default of shoal_vector_search_effort, for which the following numbers hold. */
const DEFAULT_EFFORT = 100;
/** After the last round with an improvement, a search goes on for this share of the rounds so far, and this many more. */
const EXTRA_ROUNDS_RATIO = 0.8;
const EXTRA_ROUNDS = 7;
/** The nearest rows that pass a filter are spread over more clusters, so such a search goes on for longer. */
const FILTERED_EFFORT_FACTOR = 1.5;
const ERROR_BOUND_SIGMAS = 2;
/** The number of clusters that are visited between two chances to yield. */
const CLUSTERS_PER_YIELD = 256;

/** Returns undefined if the physical table has no replica that can serve the search. */
export type ViewAt = (id: TableId) => (ReplicaView & TableView) | undefined;

export interface SearchContext {
  readonly viewAt: ViewAt;
  readonly memory: Pick<EvaluationContext['memory'], 'consume' | 'release'>;
  /** Only a search that `needsSession` has one. */
  readonly evaluation?: EvaluationContext;
  yieldIfDue(): Promise<void> | undefined;
  checkInterrupted(): void;
}

/** What all executions of one search share. */
interface CompiledProbe {
  readonly space: IndexVectorSpace;
  readonly openFilter: BlockFilterFactory | undefined;
}

const compiledProbes = new WeakMap<VectorProbe, CompiledProbe>();

function compile({ metric, filter, columnOffset }: VectorProbe): CompiledProbe {
  return {
    space: new IndexVectorSpace(metric, filter.table.columns[columnOffset]!.type.vector!.dimension!),
    openFilter: filter.conditions.length === 0 ? undefined : compileBlockFilter(filter),
  };
}

/** Rejects with ColumnarUnavailableError if the search has to be exact. */
export async function searchIndex(
  probe: VectorProbe,
  given: SearchArguments,
  context: SearchContext,
): Promise<Candidate[]> {
  let heldBytes = 0;
  const steps = searchSteps(probe, given, context, (bytes) => {
    context.memory.consume(bytes);
    heldBytes += bytes;
  });
  try {
    for (;;) {
      const { done, value } = steps.next();
      if (done === true) return value;
      const pause = context.yieldIfDue();
      if (pause === undefined) continue;
      await pause;
      context.checkInterrupted();
    }
  } finally {
    context.memory.release(heldBytes);
  }
}

function* searchSteps(
  probe: VectorProbe,
  given: SearchArguments,
  context: SearchContext,
  hold: ChargeMemory,
): Steps<Candidate[]> {
  const { space, openFilter } = memoized(compiledProbes, probe, compile);
  const { table, partitions } = probe.filter;
  const point = space.pointOf(given.vector);
  if (typeof point === 'string') throw new ColumnarUnavailableError('the vector index cannot represent the query');
  const effort = given.effort / DEFAULT_EFFORT;
  const candidates = new Candidates(given.count);
  const search: Search = {
    probe,
    column: table.columns[probe.columnOffset]!,
    space,
    vector: given.vector,
    point: point.slice(),
    pointLength: euclideanNorm(point),
    deviations: ERROR_BOUND_SIGMAS * effort ** (1 / 4),
    candidates,
  };
  const evaluation = (): EvaluationContext => defined(context.evaluation, 'a search with conditions has a session');
  const ids = physicalIds(table);
  const chosen =
    partitions === undefined ? ids : compilePartitionPruner(table, partitions)(evaluation()).map((at) => ids[at]!);
  const blocks: BlockSearch[] = [];
  for (const id of chosen) {
    const view = context.viewAt(id);
    if (view === undefined || table.columns.some((column) => view.hasDropped?.(column.id)))
      throw new ColumnarUnavailableError(`the columnar replica of table ${table.name} cannot serve the snapshot`);
    const keyPrefix = recordPrefix(id);
    for (const [at, block] of view.blocks.entries()) {
      const filter =
        openFilter === undefined ? visibilityFilter(block, hold) : yield* openFilter(view, block, hold, evaluation());
      blocks.push(new BlockSearch(search, view.states[at]!, keyPrefix, filter));
    }
  }
  yield* visitClusters(blocks, candidates, { effort, isFiltered: openFilter !== undefined });
  for (const block of blocks) if (block.hasUnclusteredRows) yield* block.scanUnclustered();
  return candidates.withinRadius();
}

/**
 * A filter that rejects the query's neighborhood widens the radius, and many clusters within it then have no row that
 * passes. That says nothing about the next ones, so a filtered search counts a segment's extra rounds only from its last
 * centroid within the radius.
 */
function* visitClusters(
  blocks: readonly BlockSearch[],
  candidates: Candidates,
  { effort, isFiltered }: { readonly effort: number; readonly isFiltered: boolean },
): Steps<void> {
  const patience = isFiltered ? FILTERED_EFFORT_FACTOR * effort : effort;
  const roundsAfter = (round: number): number =>
    round + Math.ceil(patience * (EXTRA_ROUNDS_RATIO * round + EXTRA_ROUNDS));
  let lastImprovement = 0;
  let visited = 0;
  for (let visitedBefore = -1; visited > visitedBefore;) {
    visitedBefore = visited;
    for (const block of blocks) {
      const lastPromising = isFiltered ? Math.max(lastImprovement, block.lastVisitWithinRadius) : lastImprovement;
      if (block.visits >= Math.min(block.clusterCount, roundsAfter(lastPromising))) continue;
      const { improvements } = candidates;
      block.visitNextCluster();
      if (candidates.improvements > improvements || candidates.radius === Number.POSITIVE_INFINITY)
        lastImprovement = Math.max(lastImprovement, block.visits);
      if (++visited % CLUSTERS_PER_YIELD === 0) yield;
    }
  }
}
