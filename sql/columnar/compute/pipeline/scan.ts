/** The pipelines of scans, filters and projections. */

import { type ColumnInfo, type EvaluationContext, type Expression, maxBatchRowsFor } from '../../../../engine/index.ts';
import { columnOf } from '../../plan-properties.ts';
import type { TableView } from '../../storage/table-view.ts';
import { type ColumnPredicate, columnAt, type RangeEndpoint, scanPredicatesOf } from '../column-predicates.ts';
import { raisesNoWarnings } from '../fixed.ts';
import { RuntimeFilter } from '../runtime-filter.ts';
import { ColumnSource } from '../source.ts';
import { filterStep, isLazilyEvaluated, projectStep, withStep } from '../stream.ts';
import { columnsIn, withColumnsIn } from '../wanted-columns.ts';
import { ZoneMapFilter } from '../zone-map-filter.ts';
import type { OperatorStream, TopNCutoff } from './builder.ts';
import { mapFiltersToInput, pushableFilters } from './key-filter.ts';

export const scanStream: OperatorStream<'scan'> = ({ run, evaluation }, plan, demand) => {
  const { conditions } = plan;
  const view = run.viewOf(plan, run.context.evaluation);
  const { forRows, forPacks } = scanPredicatesOf(plan, [...conditions, ...(demand.conditions ?? [])], view, evaluation);
  const cutoff = pushableTopNCutoff(demand.cutoff, conditions, evaluation);
  const sorted = cutoff && columnAt(plan, cutoff.column);
  const zoneMaps = new ZoneMapFilter(
    cutoff && sorted ? [...forPacks, ...topNCutoffPredicates(cutoff, sorted, view)] : forPacks,
  );
  const extremes = conditions.every((condition) => raisesNoWarnings(condition, evaluation))
    ? demand.extremes
    : undefined;
  if (extremes !== undefined) zoneMaps.pruneByMinMax(extremes, (index) => columnAt(plan, index));
  if (run.watch !== undefined) run.watch.ensureStatistics(plan).packs = zoneMaps;
  if (run.watch !== undefined) run.watch.ensureStatistics(plan).reads = view.reads;
  const runtimeFilter = new RuntimeFilter(view.blocks, forRows);
  for (const { side, columns } of pushableFilters(demand.filters ?? [], conditions, evaluation)) {
    const { table } = side;
    for (const [k, index] of columns.entries()) {
      const column = index === undefined ? undefined : columnAt(plan, index);
      if (column?.type.class !== 'int' || table?.shapes[k]?.form.kind !== 'int') continue;
      for (const filter of [zoneMaps, runtimeFilter]) filter.addKeyFilter(column, table.columns[k]!, table.count);
    }
  }
  const source = new ColumnSource(plan, view, zoneMaps, runtimeFilter, evaluation.timeZone);
  if (cutoff?.descending === true && sorted !== undefined && isAscending(sorted, view)) source.readBackwards();
  if (extremes !== undefined) {
    source.prioritizeBlocks(
      extremes.flatMap(({ index, isMax }) => blockWithMinOrMax(view, columnAt(plan, index), isMax) ?? []),
    );
  }
  return { source, steps: conditions.length === 0 ? [] : [filterStep(conditions, evaluation)] };
};

function pushableTopNCutoff(
  cutoff: TopNCutoff | undefined,
  expressions: readonly Expression[],
  evaluation: EvaluationContext,
): TopNCutoff | undefined {
  return cutoff && expressions.every((expression) => raisesNoWarnings(expression, evaluation)) ? cutoff : undefined;
}

/** Zone maps do not show which packs have NULL, which an ascending order needs first. */
function topNCutoffPredicates(
  { descending, bound }: TopNCutoff,
  column: ColumnInfo,
  { blocks }: TableView,
): readonly ColumnPredicate[] {
  const summaries = blocks.map((block) => block.summary(column.id));
  if (!summaries.every((summary) => summary?.kind === 'numbers' && (descending || !summary.hasNulls))) return [];
  const edge = (open: number, isBounded: boolean): RangeEndpoint => ({
    isIncluded: true,
    get number() {
      return (isBounded ? bound() : undefined) ?? open;
    },
  });
  return [
    {
      column,
      kind: 'range',
      low: edge(Number.NEGATIVE_INFINITY, descending),
      high: edge(Number.POSITIVE_INFINITY, !descending),
    },
  ];
}

/** Returns whether all values of the last block exceed those of the first, as with timestamps and generated ids. */
function isAscending(column: ColumnInfo, { blocks }: TableView): boolean {
  const [first, last] = [blocks[0]?.summary(column.id), blocks.at(-1)?.summary(column.id)];
  return first?.kind === 'numbers' && last?.kind === 'numbers' && first.greatest < last.least;
}

/** Returns the number of the first block whose zone map has the column's greatest or least value. */
function blockWithMinOrMax({ blocks }: TableView, column: ColumnInfo | undefined, isMax: boolean): number | undefined {
  let [best, bound]: [number | undefined, number] = [undefined, Number.NEGATIVE_INFINITY];
  for (const [number, block] of blocks.entries()) {
    const summary = column && block.summary(column.id);
    if (summary?.kind !== 'numbers' && summary?.kind !== 'wide') continue;
    const own = isMax ? summary.greatest : -summary.least;
    if (own > bound) [best, bound] = [number, own];
  }
  return best;
}

export const filterStream: OperatorStream<'filter'> = async (builder, plan, demand) => {
  const { conditions } = plan;
  const { evaluation } = builder;
  const wanted = withColumnsIn(demand.wanted, conditions);
  const filters = pushableFilters(demand.filters ?? [], conditions, evaluation);
  const input = await builder.stream(plan.child, {
    wanted,
    conditions,
    filters,
    cutoff: pushableTopNCutoff(demand.cutoff, conditions, evaluation),
    isSortedAgain: demand.isSortedAgain,
  });
  return withStep(input, filterStep(conditions, evaluation));
};

export const projectStream: OperatorStream<'project'> = async (builder, plan, demand) => {
  const { expressions } = plan;
  const { evaluation } = builder;
  const below = mapFiltersToInput(demand.filters ?? [], (column) => columnOf(expressions[column]));
  // The groups of an unnested subquery that have no match are never evaluated in MySQL either.
  const filters = plan.child.kind === 'aggregate' ? below : pushableFilters(below, expressions, evaluation);
  const wanted = columnsIn(
    expressions.filter((expression, c) => demand.wanted?.has(c) !== false || !isLazilyEvaluated(expression)),
  );
  const column = demand.cutoff && columnOf(expressions[demand.cutoff.column]);
  const cutoff =
    column === undefined ? undefined : pushableTopNCutoff({ ...demand.cutoff!, column }, expressions, evaluation);
  const input = await builder.stream(plan.child, { wanted, filters, cutoff, isSortedAgain: demand.isSortedAgain });
  const stream = withStep(input, projectStep(expressions, evaluation, demand.isOutput));
  // The output values of one call of a loop stay on the heap, and are not charged to the statement.
  const maxRows = demand.isOutput === true ? maxBatchRowsFor(expressions) : undefined;
  return maxRows === undefined ? stream : { ...stream, maxBatchRows: Math.min(maxRows, input.maxBatchRows ?? maxRows) };
};
