/**
 * The pipelines of ROLLUP, CUBE and GROUPING SETS. In general, Expand repeats each row for every grouping set. If the
 * aggregates can be merged, the rows are grouped only once, by all keys, and each set is computed from the smallest
 * finer set.
 */

import {
  type AggregateDescriptor,
  bigintType,
  decimalType,
  type Expression,
  type FieldType,
  type MemoryTracker,
  withNullable,
} from '../../../../engine/index.ts';
import { columnOf } from '../../plan-properties.ts';
import { NO_ID, Unsupported } from '../form.ts';
import { averagesOf } from '../groups/exact-results.ts';
import { type ColumnShape, idShape } from '../number-rows.ts';
import { SortedValuePool } from '../sort/id-order.ts';
import type { ComputedRows } from '../source.ts';
import { NO_ROWS, newSlotScope, type Stream, streamOf, withStep } from '../stream.ts';
import { type CompiledTerm, NULL_TERM, TermWriter } from '../term.ts';
import { sortRanksOf } from '../text/ranks.ts';
import { allColumnPositions, columnsIn } from '../wanted-columns.ts';
import { type ComputedColumn, columnsOfRows, rowsOfColumns, withActualBounds } from './buffers.ts';
import type { OperatorStream, PipelineBuilder, StreamRequirements } from './builder.ts';
import { isFused, type PlanOf } from './fusable.ts';
import { columnExpression, groupRows } from './grouping.ts';
import { mapFiltersToInput, pushableFilters } from './key-filter.ts';
import { unionOf } from './union-source.ts';

/** The output is the input's columns, the keys, and the number of the set. */
export const expandStream: OperatorStream<'expand'> = async (builder, plan, demand) => {
  const { evaluation } = builder;
  const { groups, sets, child } = plan;
  const width = child.columns.length;
  const below = mapFiltersToInput(demand.filters ?? [], (c) => (c < width ? c : columnOf(groups[c - width])));
  const wanted = new Set(
    [...(demand.wanted ?? allColumnPositions(plan.columns))].filter((c) => c < width).concat(...columnsIn(groups)),
  );
  const input = await builder.stream(child, { wanted, filters: pushableFilters(below, groups, evaluation) });
  const scope = newSlotScope();
  return withStep(input, (writer, columns) => {
    const terms = new TermWriter(writer, columns, evaluation, scope);
    const keys = groups.map((group) => terms.value(group));
    const level = writer.name();
    writer.block(`for (let ${level} = 0; ${level} < ${sets.length}; ${level}++)`);
    const masked = keys.map((key, k): CompiledTerm => {
      const isIn = writer.constant(scope, `sets ${k}`, () => Uint8Array.from(sets, (set) => (set.includes(k) ? 1 : 0)));
      const missing = key.form.kind === 'id' ? NO_ID : 'NaN';
      return { ...key, nullable: true, code: writer.bind(`(${isIn}[${level}] === 1 ? ${key.code} : ${missing})`) };
    });
    const all = [...masked, { ...groupingSetNumberShape(plan), code: level }];
    return [...columns, ...all.map((term) => () => term)];
  });
};

function groupingSetNumberShape({ sets }: PlanOf<'expand'>): ColumnShape {
  return { form: { kind: 'int' }, nullable: false, least: 0, greatest: sets.length - 1 };
}

const MERGEABLE_AGGREGATES: ReadonlySet<string> = new Set(['count', 'sum', 'avg', 'min', 'max', 'any_value']);

/** Returns the Expand below the aggregation, if coarser sets can be computed from finer ones. */
export function mergeableExpand({ child, groupBy, aggregates }: PlanOf<'aggregate'>): PlanOf<'expand'> | undefined {
  if (child.kind !== 'expand' || !isFused(child) || child.groups.length === 0) return undefined;
  const width = child.child.columns.length;
  const columns = groupBy.map(columnOf);
  const hasKeys =
    columns.includes(width + child.groups.length) &&
    columns.every((column) => column !== undefined && column >= width) &&
    child.groups.every(({ type }, k) => type.class !== 'json' && columns.includes(width + k));
  const areMergeable = aggregates.every(
    ({ descriptor: { name, distinct, args } }) =>
      MERGEABLE_AGGREGATES.has(name) && !distinct && [...columnsIn(args)].every((column) => column < width),
  );
  return hasKeys && areMergeable ? child : undefined;
}

const NON_NULL_BIGINT = withNullable(bigintType(), false);
const MAX_PRECISION = 65;

/** Returns the aggregates from which an aggregate can be computed for any union of groups. */
function partialAggregatesOf(whole: AggregateDescriptor): readonly AggregateDescriptor[] {
  if (whole.name !== 'avg') return [whole];
  const { type } = whole.args[0]!;
  const exact = decimalType(MAX_PRECISION, type.class === 'decimal' ? (type.computedScale ?? type.scale) : 0);
  return [
    { ...whole, name: 'sum', type: whole.type.class === 'real' ? whole.type : withNullable(exact, true) },
    { ...whole, name: 'count', type: NON_NULL_BIGINT },
  ];
}

/** The groups of one set. */
interface GroupingSetGroups {
  /** The set's keys, by their position among all keys. */
  readonly keys: ReadonlyMap<number, ComputedColumn>;
  readonly partials: readonly ComputedColumn[];
  readonly count: number;
}

export async function groupingSetsStream(
  builder: PipelineBuilder,
  plan: PlanOf<'aggregate'>,
  expand: PlanOf<'expand'>,
  demand: StreamRequirements,
): Promise<Stream> {
  const { groups, sets, child } = expand;
  const width = child.columns.length;
  const partials = plan.aggregates.flatMap(({ descriptor }) => partialAggregatesOf(descriptor));
  const wanted = columnsIn([...groups, ...partials.flatMap(({ args }) => args)]);
  const keyOf = (key: Expression): number => columnOf(key)! - width;
  const filters = mapFiltersToInput(
    demand.filters ?? [],
    (c) => plan.groupBy[c] && columnOf(groups[keyOf(plan.groupBy[c])]),
  );
  const finest = await groupRows(builder, { groupBy: groups, aggregates: partials, input: child }, async (inner) =>
    inner.withProfiling(expand, () => inner.stream(child, { wanted, filters })),
  );
  const { count } = finest;
  if (count === 0) return NO_ROWS;
  const columns = columnsOfRows(finest);
  builder.memory.consume(count * groups.length * Int32Array.BYTES_PER_ELEMENT);
  const keys = new Map(groups.map(({ type }, k) => [k, canonicalizeColumn(columns[k]!, count, type, builder.memory)]));
  const known: GroupingSetGroups[] = [{ keys, partials: columns.slice(groups.length), count }];
  const levels = new Map<readonly number[], GroupingSetGroups>();
  for (const set of sets.toSorted((one, other) => other.length - one.length)) {
    const finer = known
      .filter((level) => set.every((k) => level.keys.has(k)))
      .reduce((a, b) => (b.count <= a.count ? b : a));
    const distinct = [...new Set(set)];
    const level =
      finer.keys.size === distinct.length
        ? finer
        : await mergeIntoCoarserSet(builder, finer, distinct, partials, expand);
    known.push(level);
    levels.set(set, level);
  }
  const branches = sets.map((set, number) => {
    const level = levels.get(set)!;
    const stored = [...level.keys.values(), ...groupingSetResults(level, plan, builder)];
    const order = [...level.keys.keys()];
    return withStep(streamOf(rowsOfColumns(stored, level.count)), (writer, own) => {
      const keyColumns = plan.groupBy.map(keyOf).map((k) => {
        if (k < groups.length) return own[order.indexOf(k)] ?? (() => NULL_TERM);
        return () => ({
          ...groupingSetNumberShape(expand),
          code: writer.constant(set, `level ${number}`, () => number),
        });
      });
      return [...keyColumns, ...own.slice(order.length)];
    });
  });
  return unionOf(branches, demand.wanted ?? allColumnPositions(plan.columns));
}

/** Returns a column in which equal values have the same number. */
function canonicalizeColumn(
  column: ComputedColumn,
  count: number,
  type: FieldType,
  memory: MemoryTracker,
): ComputedColumn {
  const { shape, values } = column;
  if (shape.form.kind !== 'id') return withActualBounds(column, count);
  const ranks = sortRanksOf(values, count, shape.form.values, type, memory);
  const ranked = new SortedValuePool(shape.form.values, values, ranks, type);
  // A group must show a string of its own, not an equal one from another group.
  if (type.class === 'string' && ranks.some((rank, row) => rank >= 0 && !ranked.isRepresentative(values[row]!, rank))) {
    throw new Unsupported('a grouping key has several spellings');
  }
  return { shape: idShape(ranked, true, ranked.size), values: ranks };
}

/** Merges the groups of a finer set. Canonical ids are grouped as plain integers. */
async function mergeIntoCoarserSet(
  builder: PipelineBuilder,
  finer: GroupingSetGroups,
  set: readonly number[],
  partials: readonly AggregateDescriptor[],
  expand: PlanOf<'expand'>,
): Promise<GroupingSetGroups> {
  const keys = set.map((k) => finer.keys.get(k)!);
  const numbers = keys.map(
    ({ shape, values }): ComputedColumn =>
      shape.form.kind === 'id'
        ? { shape: { ...shape, form: { kind: 'int' }, nullable: false }, values }
        : { shape, values },
  );
  const groupBy = keys.map(({ shape }, k) =>
    columnExpression(shape.form.kind === 'id' ? NON_NULL_BIGINT : expand.groups[set[k]!]!.type, k),
  );
  const aggregates = partials.map((partial, p) => ({
    ...partial,
    ...(partial.name === 'count' && { name: 'sum', type: decimalType(MAX_PRECISION, 0) }),
    args: [columnExpression(withNullable(partial.type, finer.partials[p]!.shape.nullable), keys.length + p)],
  }));
  const rows: ComputedRows = rowsOfColumns([...numbers, ...finer.partials], finer.count);
  const input = { ...expand, estimatedRows: finer.count };
  const groups = await groupRows(builder, { groupBy, aggregates, input }, async () => streamOf(rows));
  const columns = columnsOfRows(groups);
  return {
    count: groups.count,
    keys: new Map(set.map((k, at) => [k, { shape: keys[at]!.shape, values: columns[at]!.values }])),
    partials: columns.slice(keys.length).map(({ shape, values }, p) => ({
      shape: partials[p]!.name === 'count' ? { ...shape, form: { kind: 'int' } } : shape,
      values,
    })),
  };
}

function groupingSetResults(
  { partials, count }: GroupingSetGroups,
  { aggregates }: PlanOf<'aggregate'>,
  { memory }: PipelineBuilder,
): readonly ComputedColumn[] {
  let next = 0;
  return aggregates.map(({ descriptor: { name, args, type } }) => {
    const first = partials[next++]!;
    return name === 'avg'
      ? averagesOf(first, partials[next++]!.values, count, { summed: args[0]!.type, type }, memory)
      : first;
  });
}
