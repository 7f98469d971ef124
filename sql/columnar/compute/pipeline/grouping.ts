/** Hash aggregation as a part of other operators, such as DISTINCT and ROLLUP. */

import type { AggregateDescriptor, Expression, FieldType } from '../../../../engine/index.ts';
import type { PhysicalAggregate, PhysicalPlan } from '../../../planning/plan/physical-plan.ts';
import { CompiledHashAggregation } from '../group-step.ts';
import type { ComputedRows } from '../source.ts';
import type { Stream } from '../stream.ts';
import type { PipelineBuilder } from './builder.ts';

export interface GroupingSpec {
  readonly groupBy: readonly Expression[];
  readonly aggregates: readonly AggregateDescriptor[];
  /** The plan whose row estimate stands for the input. */
  readonly input: PhysicalPlan;
}

export function columnExpression(type: FieldType, index: number): Expression {
  return { kind: 'column', index, type, name: '' };
}

export function aggregationOf({ groupBy, aggregates, input }: GroupingSpec): PhysicalAggregate {
  return {
    kind: 'aggregate',
    child: input,
    columns: [...groupBy, ...aggregates].map(({ type }) => ({ uid: -1, type, name: '' })),
    estimatedRows: input.estimatedRows,
    groupBy,
    aggregates: aggregates.map((descriptor) => ({ uid: -1, descriptor })),
  };
}

/** Returns the groups of a stream, with the keys followed by the aggregates. */
export async function groupRows(
  builder: PipelineBuilder,
  grouping: GroupingSpec,
  stream: (inner: PipelineBuilder) => Promise<Stream>,
): Promise<ComputedRows> {
  const groups = new CompiledHashAggregation(aggregationOf(grouping), builder.evaluation, builder.memory);
  await builder.runIntoSink(stream, groups.sink);
  return builder.runWithYields(groups.finish());
}
