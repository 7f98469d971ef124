/** The pipelines of hash joins, and the runtime filters that pass through them. */

import { bigintType, type Expression, withNullable } from '../../../../engine/index.ts';
import type { PhysicalHashJoin, PhysicalLoopJoin } from '../../../plan/physical-plan.ts';
import { type HashedSide, JoinBuild, withoutDuplicateKeys } from '../join-step.ts';
import { isMarkedJoin, MarkedJoin } from '../marked-join.ts';
import { NO_ROWS, type Stream, withStep } from '../stream.ts';
import { wantedOfJoin, withColumnsIn } from '../wanted-columns.ts';
import type { Demand, PipelineBuilder } from './builder.ts';
import { columnOf, filtersBelow, filtersPast, type KeyFilter } from './key-filter.ts';

export async function hashJoinStream(
  builder: PipelineBuilder,
  plan: PhysicalHashJoin,
  demand: Demand,
): Promise<Stream> {
  const { evaluation, memory } = builder;
  const join = withoutDuplicateKeys(plan);
  const { leftKeys, rightKeys, type } = join;
  const kept = wantedOfJoin(join, demand.wanted);
  const above = filtersPast(demand.filters ?? [], [...leftKeys, ...rightKeys, ...join.conditions], evaluation);
  const filterOf = (side: HashedSide, keys: readonly Expression[]): readonly KeyFilter[] =>
    join.nullSafe.includes(true) ? [] : filtersPast([{ side, columns: keys.map(columnOf) }], keys, evaluation);
  const left = (inner: PipelineBuilder, own: readonly KeyFilter[] = []): Promise<Stream> =>
    inner.stream(join.left, {
      wanted: withColumnsIn(kept.left, leftKeys),
      filters: [...filtersBelow(above, (column) => leftSource(join, column)), ...own],
    });
  const right = (inner: PipelineBuilder, filters: readonly KeyFilter[]): Promise<Stream> =>
    inner.stream(join.right, { wanted: withColumnsIn(kept.right, rightKeys), filters });

  if (isMarkedJoin(join)) {
    const marked = new MarkedJoin(join, 'left', kept.left, evaluation, memory);
    await builder.consume(left, marked.sink);
    const { marking } = marked;
    if (marking !== undefined) await builder.consume((inner) => right(inner, filterOf(marked, rightKeys)), marking);
    return marked.stream;
  }
  const build = new JoinBuild(join, 'right', kept.right, evaluation, memory);
  const filters = filtersBelow(above, (column) => rightSource(join, column));
  await builder.consume((inner) => right(inner, filters), build.sink);
  const needsMatch = type === 'inner' || type === 'semi';
  if (needsMatch && (build.table?.count ?? 0) === 0) return NO_ROWS;
  const probe = await left(builder, needsMatch ? filterOf(build, leftKeys) : []);
  return { ...withStep(probe, build.step), maxBatchRows: batchRowsFor(probe, build) };
}

/** A call of a loop cannot be interrupted, so it examines about this many pairs of rows at most. */
const MAX_PAIRS = 1 << 20;

function batchRowsFor({ maxBatchRows = MAX_PAIRS }: Stream, { table }: HashedSide): number {
  return Math.max(1, Math.floor(maxBatchRows / (table?.rowsPerBucket ?? 1)));
}

const SAME_KEY: Expression = { kind: 'constant', value: 0, type: withNullable(bigintType(), false) };

/** A join without keys is a hash join in which all rows have the same key. */
export function loopJoinStream(builder: PipelineBuilder, plan: PhysicalLoopJoin, demand: Demand): Promise<Stream> {
  const keys = { leftKeys: [SAME_KEY], rightKeys: [{ ...SAME_KEY }], nullSafe: [false] };
  return hashJoinStream(builder, { ...plan, kind: 'hash-join', ...keys }, demand);
}

/** Returns the left column that equals an output column in every output row. */
function leftSource({ left, type, leftKeys, rightKeys }: PhysicalHashJoin, column: number): number | undefined {
  const width = left.columns.length;
  if (column < width) return column;
  return type === 'inner' ? partnerOf(column - width, rightKeys, leftKeys) : undefined;
}

/** Returns a right column such that right rows with an unwanted value in it affect only unwanted output rows. */
function rightSource({ left, type, leftKeys, rightKeys }: PhysicalHashJoin, column: number): number | undefined {
  const width = left.columns.length;
  if (column >= width) return type === 'inner' ? column - width : undefined;
  return type === 'inner' || type === 'semi' ? partnerOf(column, leftKeys, rightKeys) : undefined;
}

/** Returns the column that the join equates with `column`. Only integers are equal under every comparison. */
function partnerOf(column: number, keys: readonly Expression[], others: readonly Expression[]): number | undefined {
  const k = keys.findIndex((key) => columnOf(key) === column);
  return keys[k]?.type.class === 'int' && others[k]?.type.class === 'int' ? columnOf(others[k]) : undefined;
}
