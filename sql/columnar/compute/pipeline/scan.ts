/** The pipelines of scans, filters and projections. */

import { columnAt, columnPredicatesOf } from '../column-predicates.ts';
import { RuntimeFilter } from '../runtime-filter.ts';
import { ColumnSource } from '../source.ts';
import { filterStep, isLazy, projectStep, type Stream, withStep } from '../stream.ts';
import { columnsIn, withColumnsIn } from '../wanted-columns.ts';
import { ZoneMapFilter } from '../zone-map-filter.ts';
import type { Demand, PipelineBuilder } from './builder.ts';
import type { PlanOf } from './fusable.ts';
import { columnOf, filtersBelow, filtersPast } from './key-filter.ts';

export function scanStream({ run, evaluation }: PipelineBuilder, plan: PlanOf<'scan'>, demand: Demand): Stream {
  const { conditions } = plan;
  const predicates = columnPredicatesOf(plan, [...conditions, ...(demand.conditions ?? [])], evaluation);
  const zoneMaps = new ZoneMapFilter(predicates);
  if (run.watch !== undefined) run.watch.countFor(plan).packs = zoneMaps;
  const view = run.viewOf(plan, run.context.evaluation);
  if (run.watch !== undefined) run.watch.countFor(plan).reads = view.reads;
  const runtimeFilter = new RuntimeFilter(view.blocks, predicates);
  for (const { side, columns } of filtersPast(demand.filters ?? [], conditions, evaluation)) {
    const { table } = side;
    for (const [k, index] of columns.entries()) {
      const column = index === undefined ? undefined : columnAt(plan, index);
      if (column?.type.class !== 'int' || table?.shapes[k]?.form.kind !== 'int') continue;
      for (const filter of [zoneMaps, runtimeFilter]) filter.keepOnly(column, table.columns[k]!, table.count);
    }
  }
  const source = new ColumnSource(plan, view, zoneMaps, runtimeFilter, evaluation.timeZone);
  return { source, steps: conditions.length === 0 ? [] : [filterStep(conditions, evaluation)] };
}

export async function filterStream(builder: PipelineBuilder, plan: PlanOf<'filter'>, demand: Demand): Promise<Stream> {
  const { conditions } = plan;
  const { evaluation } = builder;
  const wanted = withColumnsIn(demand.wanted, conditions);
  const filters = filtersPast(demand.filters ?? [], conditions, evaluation);
  const input = await builder.stream(plan.child, { wanted, conditions, filters, isSortedAgain: demand.isSortedAgain });
  return withStep(input, filterStep(conditions, evaluation));
}

export async function projectStream(
  builder: PipelineBuilder,
  plan: PlanOf<'project'>,
  demand: Demand,
): Promise<Stream> {
  const { expressions } = plan;
  const { evaluation } = builder;
  const below = filtersBelow(demand.filters ?? [], (column) => columnOf(expressions[column]));
  const filters = filtersPast(below, expressions, evaluation);
  const wanted = columnsIn(
    expressions.filter((expression, c) => demand.wanted?.has(c) !== false || !isLazy(expression)),
  );
  const input = await builder.stream(plan.child, { wanted, filters, isSortedAgain: demand.isSortedAgain });
  return withStep(input, projectStep(expressions, evaluation, demand.isAnswer));
}
