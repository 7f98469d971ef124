/**
 * A top-N by distance that uses a vector index. The index proposes the keys of all rows within some radius of the query
 * vector, and the keys that the transaction has written are added. The ordinary plan then runs on the rows of those keys
 * that are within the radius. If it produces too few, the search is repeated with more candidates, and finally without the
 * index. So the index decides only which rows are read, and never what they contain or how many are returned.
 */

import { type Key, type KeyRange, nextKey } from '../../../base/index.ts';
import {
  type Batch,
  compileExpression,
  compilePredicate,
  MappedBatches,
  type Operator,
} from '../../../engine/index.ts';
import type { NearestSearch, PhysicalTopN } from '../../planning/plan/physical-plan.ts';
import { MAX_VECTOR_CANDIDATES } from '../../statement/limits.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { batchesOf, GeneratorOperator } from './generator-operator.ts';
import { compileRanges } from './key-ranges.ts';

/** A search ends when its best rows stop changing, which says little about fewer rows than this. */
const MIN_CANDIDATES = 10;
const CANDIDATE_GROWTH_FACTOR = 8;
/** The radius of a search that has found all rows. */
const UNBOUNDED_RADIUS = Number.MAX_VALUE;

export interface NearestSearchOperators {
  readonly input: OperatorFactory;
  /** Returns the limit plus the offset. */
  neededRows(context: ExecutionContext): number;
  topN(input: Operator, context: ExecutionContext): Operator;
}

/** Gives the scan about `count` candidates, or none for an exact search. Returns whether further rows could match. */
type CandidateSearch = (context: ExecutionContext, count: number) => Promise<boolean>;

export function compileNearest(
  plan: PhysicalTopN,
  nearest: NearestSearch,
  parts: NearestSearchOperators,
): OperatorFactory {
  const output = plan.columns.map(({ type }) => type);
  const propose = compileCandidateSearch(nearest);
  return (context) => new GeneratorOperator(output, () => nearestRows(parts, propose, context));
}

function compileCandidateSearch({ query, search, preconditions, radiusSlot, bounds }: NearestSearch): CandidateSearch {
  const queryOf = compileExpression(query).evaluateRow;
  const required = preconditions.map(compilePredicate);
  const tests = bounds.map(compilePredicate);
  const tableRanges = compileRanges(search.probe.filter);
  return async ({ statement, evaluation, parameters, runtimeScanRanges: givenRanges, locks }, count) => {
    givenRanges.delete(radiusSlot);
    parameters[radiusSlot] = UNBOUNDED_RADIUS;
    if (count > MAX_VECTOR_CANDIDATES || locks !== undefined) return false;
    if (!required.every((condition) => condition.test([], evaluation))) return false;
    const view = statement.transaction.snapshotWithWrittenKeys?.(tableRanges(evaluation), MAX_VECTOR_CANDIDATES);
    if (view === undefined) return false;
    parameters[search.probe.querySlot] = queryOf([], evaluation);
    parameters[search.probe.countSlot] = count;
    const batches = await statement.searchVectors?.({ search, parameters, ts: view.ts });
    if (batches === undefined) return false;
    const { keys, radius } = nearestCandidates(batches, count);
    const sorted = [...new Set([...keys, ...view.writtenKeys])].sort();
    givenRanges.set(
      radiusSlot,
      sorted.map((start): KeyRange => ({ start, end: nextKey(start) })),
    );
    parameters[radiusSlot] = radius;
    return radius < UNBOUNDED_RADIUS && tests.every((bound) => bound.test([], evaluation));
  };
}

/** Merges the candidates of all shards. At least `count` of them are within the radius, unless there are fewer. */
function nearestCandidates(batches: readonly Batch[], count: number): { keys: readonly Key[]; radius: number } {
  const column = <T>(at: number): T[] =>
    ([] as T[]).concat(...batches.map(({ columns }) => columns[at]!.values as T[]));
  const least = column<number>(1);
  const radius = new Float64Array(column<number>(2)).sort()[count - 1] ?? UNBOUNDED_RADIUS;
  return {
    keys: column<Key>(0).filter((_, i) => least[i]! <= radius),
    radius,
  };
}

async function* nearestRows(
  parts: NearestSearchOperators,
  propose: CandidateSearch,
  context: ExecutionContext,
): AsyncGenerator<Batch, void> {
  const needed = parts.neededRows(context);
  for (let count = Math.max(needed, MIN_CANDIDATES); ; count *= CANDIDATE_GROWTH_FACTOR) {
    const hasMore = await propose(context, count);
    let rows = 0;
    const input = new MappedBatches(parts.input(context), (batch) => {
      rows += batch?.length ?? 0;
      return batch;
    });
    // A top-N has read all of its input when it returns its first batch.
    for await (const batch of batchesOf(parts.topN(input, context))) {
      if (hasMore && rows < needed) break;
      yield batch;
    }
    if (!hasMore || rows >= needed) return;
  }
}
