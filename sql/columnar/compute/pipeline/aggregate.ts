/** The pipelines of hash aggregation. */

import { columnOf, expressionsOf } from '../../plan-properties.ts';
import { CompiledHashAggregation } from '../group-step.ts';
import { type Stream, streamOf } from '../stream.ts';
import { columnsIn } from '../wanted-columns.ts';
import type { PipelineBuilder, StreamRequirements } from './builder.ts';
import type { PlanOf } from './fusable.ts';
import { mapFiltersToInput, withProbes } from './key-filter.ts';

/**
 * A filter on group keys also applies to the aggregation's input (semi-join reduction). That saves most of the work of
 * `x > (SELECT AVG(x) … WHERE key = outer.key)` if few keys are needed.
 */
export async function aggregateStream(
  builder: PipelineBuilder,
  plan: PlanOf<'aggregate'>,
  demand: StreamRequirements,
): Promise<Stream> {
  const { groupBy, child } = plan;
  const groups = new CompiledHashAggregation(plan, builder.evaluation, builder.memory);
  const wanted = columnsIn(expressionsOf(plan)!);
  const filters = mapFiltersToInput(demand.filters ?? [], (column) => columnOf(groupBy[column]));
  const extremes = child.kind === 'scan' ? groups.extremes : undefined;
  await builder.consume(
    async (inner) => withProbes(await inner.stream(child, { wanted, filters, extremes }), filters),
    groups.sink,
  );
  return streamOf(await builder.paced(groups.finish()));
}
