/** The pipelines of hash joins, and the runtime filters that pass through them. */

import { bigintType, type Expression, withNullable } from '../../../../engine/index.ts';
import type { PhysicalHashJoin, PhysicalLoopJoin, PhysicalPlan } from '../../../plan/physical-plan.ts';
import { type HashedSide, JoinBuild, withoutDuplicateKeys } from '../join-step.ts';
import { isMarkedJoin, MarkedJoin } from '../marked-join.ts';
import type { NumberRows } from '../number-rows.ts';
import { copyValues } from '../own-values.ts';
import { RowsSink } from '../row-writer.ts';
import { SpilledJoinSource } from '../spill/spilled-join.ts';
import { FlushingRows, SpilledRows } from '../spill/spilled-rows.ts';
import { NO_ROWS, type Stream, withStep } from '../stream.ts';
import { columnsIn, keptColumns, wantedOfJoin, withColumnsIn } from '../wanted-columns.ts';
import { outputOf } from './buffers.ts';
import type { Demand, PipelineBuilder } from './builder.ts';
import { columnOf, filtersBelow, filtersPast, type KeyFilter } from './key-filter.ts';

export async function hashJoinStream(
  builder: PipelineBuilder,
  plan: PhysicalHashJoin,
  demand: Demand,
  original: PhysicalPlan = plan,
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
  const spill = type === 'null-aware-anti' ? undefined : builder.run.attempt;
  const build = new JoinBuild(join, 'right', kept.right, evaluation, memory, spill);
  const filters = filtersBelow(above, (column) => rightSource(join, column));
  await builder.consume((inner) => right(inner, filters), build.sink);
  const { table } = build;
  if (table !== undefined && table.parts.length > 0) {
    table.spillRows();
    builder.noteSpills(original, table.parts.length);
    const wanted = new Set([...kept.left, ...columnsIn(leftKeys)]);
    const probe = await spillStream(builder, left, wanted);
    if (probe === undefined) return NO_ROWS;
    const stream = outputOf(probe.source, { skipped: 0, wanted, width: join.left.columns.length });
    const sides = { build, parts: table.parts, probe: stream, probeRows: probe.count };
    return { source: new SpilledJoinSource(type, sides, memory), steps: [] };
  }
  if (table !== undefined) await builder.paced(copyValues(table, rightKeys.length, memory));
  const needsMatch = type === 'inner' || type === 'semi';
  if (needsMatch && (table?.count ?? 0) === 0) return NO_ROWS;
  const probe = await left(builder, needsMatch ? filterOf(build, leftKeys) : []);
  return { ...withStep(probe, build.step), maxBatchRows: batchRowsFor(probe, build) };
}

/** Writes the wanted columns of a stream to the spill file. Returns undefined if it has no rows. */
function spillStream(
  builder: PipelineBuilder,
  input: (inner: PipelineBuilder) => Promise<Stream>,
  wanted: ReadonlySet<number>,
): Promise<SpilledRows | undefined> {
  return builder.within(async (inner) => {
    let spilled: SpilledRows | undefined;
    const flush = (rows: NumberRows): void => {
      spilled ??= new SpilledRows(rows.shapes, builder.run.attempt.spillFile);
      spilled.append(rows);
    };
    const buffer = new RowsSink(
      (shapes, memory) => new FlushingRows(shapes, memory, { mayGrow: () => false, flush }),
      inner.memory,
    );
    await inner.drain(await input(inner), (writer, columns) => buffer.sink(writer, keptColumns(columns, wanted)));
    buffer.rows?.flush();
    return spilled;
  });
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
  return hashJoinStream(builder, { ...plan, kind: 'hash-join', ...keys }, demand, plan);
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
