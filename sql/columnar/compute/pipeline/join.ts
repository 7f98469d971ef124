/** The pipelines of hash joins, and the runtime filters that pass through them. */

import { bigintType, type Expression, type MemoryTracker, withNullable } from '../../../../engine/index.ts';
import { type PhysicalHashJoin, type PhysicalPlan, physicalChildren } from '../../../planning/plan/physical-plan.ts';
import { columnOf } from '../../plan-properties.ts';
import { bloomFilterOf } from '../bloom-filter.ts';
import { RightBuildHashJoin, withoutDuplicateKeys } from '../join-step.ts';
import { isSwappedSemiJoin, SwappedSemiJoin } from '../marked-join.ts';
import { copyValuesFromBlocks } from '../own-values.ts';
import type { ComputedRows } from '../source.ts';
import { SpilledJoinSource } from '../spill/spilled-join.ts';
import { NO_ROWS, type Stream, withStep } from '../stream.ts';
import { columnsIn, requiredJoinColumns, withColumnsIn } from '../wanted-columns.ts';
import { type BufferedStream, materializeStream } from './buffered-stream.ts';
import type { OperatorStream, PipelineBuilder, StreamRequirements } from './builder.ts';
import { applyKeyFilters, type JoinKeys, type KeyFilter, mapFiltersToInput, pushableFilters } from './key-filter.ts';

export async function hashJoinStream(
  builder: PipelineBuilder,
  plan: PhysicalHashJoin,
  demand: StreamRequirements,
  original: PhysicalPlan = plan,
): Promise<Stream> {
  const { evaluation, memory } = builder;
  const join = withoutDuplicateKeys(plan);
  const { leftKeys, rightKeys, type } = join;
  const kept = requiredJoinColumns(join, demand.wanted);
  const leftColumns = new Set([...kept.left, ...columnsIn(leftKeys)]);
  const above = pushableFilters(demand.filters ?? [], [...leftKeys, ...rightKeys, ...join.conditions], evaluation);
  const filterOf = (side: JoinKeys, keys: readonly Expression[]): readonly KeyFilter[] =>
    join.nullSafe.includes(true) ? [] : pushableFilters([{ side, columns: keys.map(columnOf) }], keys, evaluation);
  const left = (inner: PipelineBuilder, own: readonly KeyFilter[] = []): Promise<Stream> =>
    inner.stream(join.left, {
      wanted: leftColumns,
      filters: [...mapFiltersToInput(above, (column) => leftSourceColumn(join, column)), ...own],
    });
  const right = (inner: PipelineBuilder, filters: readonly KeyFilter[]): Promise<Stream> =>
    inner.stream(join.right, { wanted: withColumnsIn(kept.right, rightKeys), filters });

  if (isSwappedSemiJoin(join)) {
    const marked = new SwappedSemiJoin(join, 'left', kept.left, evaluation, memory);
    await builder.runIntoSink(left, marked.sink);
    const { probeSink: marking } = marked;
    if (marking !== undefined) await builder.runIntoSink((inner) => right(inner, filterOf(marked, rightKeys)), marking);
    return marked.stream;
  }
  const buffer = (isSpilled: boolean): Promise<BufferedStream | undefined> =>
    materializeStream(builder, left, { wanted: leftColumns, width: join.left.columns.length, isSpilled });
  const filters = mapFiltersToInput(above, (column) => rightSourceColumn(join, column));
  let own: readonly KeyFilter[] = [];
  let early: BufferedStream | undefined;
  if (readsLeftFirst(join)) {
    early = await buffer(false);
    if (early === undefined) return NO_ROWS;
    if (early.rows !== undefined) own = filterOf(joinKeysOfRows(early.rows, leftColumns, leftKeys, memory), rightKeys);
  }
  const spill = type === 'null-aware-anti' ? undefined : builder.run.attempt;
  const build = new RightBuildHashJoin(join, 'right', kept.right, evaluation, memory, spill);
  await builder.runIntoSink(
    async (inner) => applyKeyFilters(await right(inner, [...filters, ...own]), own),
    build.sink,
  );
  const { table } = build;
  if (table !== undefined && table.parts.length > 0) {
    table.spillRows();
    builder.noteSpills(original, table.parts.length);
    const probe = early ?? (await buffer(true));
    if (probe === undefined) return NO_ROWS;
    const sides = { build, parts: table.parts, probe: probe.stream, probeRows: probe.count };
    return { source: new SpilledJoinSource(type, sides, memory), steps: [] };
  }
  const needsMatch = type === 'inner' || type === 'semi';
  if (needsMatch && (table?.count ?? 0) === 0) return NO_ROWS;
  if (table !== undefined) await builder.runWithYields(copyValuesFromBlocks(table, rightKeys.length, memory));
  const probe = early?.stream ?? (await left(builder, needsMatch ? filterOf(build, leftKeys) : []));
  return {
    ...withStep(probe, build.step),
    maxBatchRows: table?.probesPerCall(probe.maxBatchRows) ?? probe.maxBatchRows,
  };
}

/** The left side is read first if the right side has this many times more rows. */
const LEFT_FIRST_SIZE_RATIO = 8;

/**
 * Returns whether to compute the left side first, so that its keys can filter the right side. That costs little if it
 * reads much smaller tables, whatever the estimates of its conditions. An outer join cannot swap its sides, so it also
 * does this if the estimates say that few left rows remain.
 */
function readsLeftFirst({ type, left, right, leftKeys, rightKeys, nullSafe }: PhysicalHashJoin): boolean {
  const hasFilter = leftKeys.some((key) => equatedColumnOf(columnOf(key) ?? -1, leftKeys, rightKeys) !== undefined);
  if (type === 'null-aware-anti' || nullSafe.includes(true) || !hasFilter) return false;
  if (left.kind !== 'scan' && scannedRows(left) * LEFT_FIRST_SIZE_RATIO < scannedRows(right)) return true;
  return type === 'left' && left.estimatedRows * LEFT_FIRST_SIZE_RATIO < right.estimatedRows;
}

function scannedRows(plan: PhysicalPlan): number {
  const children = physicalChildren(plan);
  return children.length === 0 ? plan.estimatedRows : children.reduce((sum, child) => sum + scannedRows(child), 0);
}

/** Returns the join keys among buffered columns. A key that is computed has no values. */
function joinKeysOfRows(
  rows: ComputedRows,
  wanted: ReadonlySet<number>,
  keys: readonly Expression[],
  memory: MemoryTracker,
): JoinKeys {
  const stored = [...wanted].sort((one, other) => one - other);
  const found = keys.map((key) => stored.indexOf(columnOf(key) ?? -1));
  const table = {
    count: rows.count,
    shapes: found.map((c) => rows.shapes[c]),
    columns: found.map((c) => rows.columns[c]),
  };
  // The scans filter by each column alone, which lets most combinations of several keys pass.
  if (keys.length === 1 || !table.shapes.every((shape) => shape?.form.kind === 'int')) return { table };
  return { table, filterStep: bloomFilterOf(table as ComputedRows, memory) };
}

const CONSTANT_JOIN_KEY: Expression = { kind: 'constant', value: 0, type: withNullable(bigintType(), false) };

/** A join without keys is a hash join in which all rows have the same key. */
export const loopJoinStream: OperatorStream<'loop-join'> = (builder, plan, demand) => {
  const keys = { leftKeys: [CONSTANT_JOIN_KEY], rightKeys: [{ ...CONSTANT_JOIN_KEY }], nullSafe: [false] };
  return hashJoinStream(builder, { ...plan, kind: 'hash-join', ...keys }, demand, plan);
};

/** Returns the left column that equals an output column in every output row. */
function leftSourceColumn({ left, type, leftKeys, rightKeys }: PhysicalHashJoin, column: number): number | undefined {
  const width = left.columns.length;
  if (column < width) return column;
  return type === 'inner' ? equatedColumnOf(column - width, rightKeys, leftKeys) : undefined;
}

/** Returns a right column such that right rows with an unwanted value in it affect only unwanted output rows. */
function rightSourceColumn({ left, type, leftKeys, rightKeys }: PhysicalHashJoin, column: number): number | undefined {
  const width = left.columns.length;
  if (column >= width) return type === 'inner' ? column - width : undefined;
  return type === 'inner' || type === 'semi' ? equatedColumnOf(column, leftKeys, rightKeys) : undefined;
}

/** Returns the column that the join equates with `column`. Only integers are equal under every comparison. */
function equatedColumnOf(
  column: number,
  keys: readonly Expression[],
  others: readonly Expression[],
): number | undefined {
  const k = keys.findIndex((key) => columnOf(key) === column);
  return keys[k]?.type.class === 'int' && others[k]?.type.class === 'int' ? columnOf(others[k]) : undefined;
}
