/** The pipelines of hash aggregation. */

import { columnOf, expressionsOf } from '../../plan-properties.ts';
import { CompiledHashAggregation } from '../group-step.ts';
import { streamOf } from '../stream.ts';
import { columnsIn } from '../wanted-columns.ts';
import type { OperatorStream } from './builder.ts';
import { applyKeyFilters, mapFiltersToInput } from './key-filter.ts';

/**
 * A filter on group keys also applies to the aggregation's input (semi-join reduction). That saves most of the work of
 * `x > (SELECT AVG(x) … WHERE key = outer.key)` if few keys are needed.
 */
export const aggregateStream: OperatorStream<'aggregate'> = async (builder, plan, demand) => {
  const { groupBy, child } = plan;
  const groups = new CompiledHashAggregation(plan, builder.evaluation, builder.memory);
  const wanted = columnsIn(expressionsOf(plan)!);
  const filters = mapFiltersToInput(demand.filters ?? [], (column) => columnOf(groupBy[column]));
  const extremes = child.kind === 'scan' ? groups.extremes : undefined;
  await builder.runIntoSink(
    async (inner) => applyKeyFilters(await inner.stream(child, { wanted, filters, extremes }), filters),
    groups.sink,
  );
  return streamOf(await builder.runWithYields(groups.finish()));
};
