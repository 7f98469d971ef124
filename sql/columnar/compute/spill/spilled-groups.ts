/**
 * Hash aggregation whose groups exceed the memory quota. The input is written to the spill file in partitions by a hash
 * of the group keys, and each partition is aggregated and returned on its own. If even one partition is too large, the
 * ordinary operator aggregates it, which partitions it further.
 */

import {
  type Batch,
  compileAggregate,
  compileExpression,
  type Expression,
  HashAggregation,
  type Operator,
} from '../../../../engine/index.ts';
import { batchesOf, GeneratorOperator } from '../../../execution/executor/generator-operator.ts';
import type { PhysicalAggregate } from '../../../planning/plan/physical-plan.ts';
import { typesOf } from '../../../planning/plan/plan-walk.ts';
import { expressionsOf } from '../../plan-properties.ts';
import { CompiledHashAggregation } from '../group-step.ts';
import { fallbackReasonOf } from '../pipeline/attempt.ts';
import type { PipelineBuilder } from '../pipeline/builder.ts';
import type { PlanOf } from '../pipeline/fusable.ts';
import { aggregationOf, columnExpression } from '../pipeline/grouping.ts';
import { ScopedMemoryTracker } from '../pipeline/held-memory.ts';
import { decodeRows } from '../pipeline/operator-rows.ts';
import { RowsSink } from '../row-writer.ts';
import { newSlotScope } from '../stream.ts';
import { TermWriter } from '../term.ts';
import { columnsIn } from '../wanted-columns.ts';
import { hasherOf, partitionsOf } from './partition-hash.ts';
import { AutoFlushRowBuffer, SpilledRows } from './spilled-rows.ts';

const PARTITION_BITS = 6;
/** The input is partitioned in pieces of at most this many rows. */
const MAX_BUFFERED_ROWS = 131_072;

export async function* spilledGroups(
  builder: PipelineBuilder,
  original: PlanOf<'aggregate' | 'distinct'>,
): AsyncGenerator<Batch, void> {
  const plan =
    original.kind === 'aggregate'
      ? original
      : aggregationOf({ groupBy: typesOf(original).map(columnExpression), aggregates: [], input: original.child });
  const { groupBy, aggregates, determined = [] } = plan;
  // The keys and arguments are evaluated before they are spilled. Keys that distinguish the groups come first.
  const hashed = groupBy.filter((_, k) => !determined.includes(k));
  const stored = [...new Set([...hashed, ...expressionsOf(plan)!])];
  const partitions = await spillIntoPartitions(builder, plan, stored, new Set(hashed).size);
  builder.noteSpills(original, partitions.length);
  const columnFor = (expression: Expression): Expression =>
    columnExpression(expression.type, stored.indexOf(expression));
  for (const rows of partitions) {
    if (rows.count === 0) continue;
    yield* aggregatePartition(builder, rows, stored, {
      ...plan,
      child: { ...plan.child, estimatedRows: rows.count },
      estimatedRows: Math.min(plan.estimatedRows / partitions.length, rows.count),
      groupBy: groupBy.map(columnFor),
      aggregates: aggregates.map(({ uid, descriptor }) => ({
        uid,
        descriptor: {
          ...descriptor,
          args: descriptor.args.map(columnFor),
          orderBy: descriptor.orderBy.map((item) => ({ ...item, expression: columnFor(item.expression) })),
        },
      })),
    });
  }
}

/** Spills the values of the expressions, partitioned by the first `keys` of them. */
function spillIntoPartitions(
  builder: PipelineBuilder,
  { child, aggregates }: PhysicalAggregate,
  expressions: readonly Expression[],
  keys: number,
): Promise<readonly SpilledRows[]> {
  const { attempt } = builder.run;
  const summed = aggregates.flatMap(({ descriptor: { name, args } }) => (name === 'sum' || name === 'avg' ? args : []));
  let partitions: readonly SpilledRows[] = [];
  return builder.withScopedMemory(async (inner) => {
    const buffer = new RowsSink((shapes, memory) => {
      partitions = Array.from({ length: 1 << PARTITION_BITS }, () => new SpilledRows(shapes, attempt.spillFile));
      const hashers = shapes.slice(0, keys).map(({ form }, k) => hasherOf(form, expressions[k]!.type));
      return new AutoFlushRowBuffer(shapes, memory, {
        mayGrow: ({ capacity, bytes }) => capacity < MAX_BUFFERED_ROWS && !attempt.isSpillDue(bytes),
        flush: (rows) => {
          const found = partitionsOf(rows.columns, rows.count, hashers, PARTITION_BITS);
          for (const [p, order] of found.entries()) partitions[p]!.append(rows, order);
        },
      });
    }, inner.memory);
    const scope = newSlotScope();
    await inner.drain(await inner.stream(child, { wanted: columnsIn(expressions) }), (writer, columns) => {
      const terms = new TermWriter(writer, columns, inner.evaluation, scope);
      buffer.write(
        writer,
        expressions.map((each) => (summed.includes(each) ? terms.term(each) : terms.value(each))),
      );
    });
    buffer.rows?.flush();
    return partitions;
  });
}

async function* aggregatePartition(
  builder: PipelineBuilder,
  rows: SpilledRows,
  stored: readonly Expression[],
  plan: PhysicalAggregate,
): AsyncGenerator<Batch, void> {
  const { evaluation } = builder;
  const { batchRows } = builder.run;
  const memory = new ScopedMemoryTracker(builder.memory);
  try {
    const groups = new CompiledHashAggregation(plan, evaluation, memory);
    await builder.drain({ source: rows.source, steps: [] }, groups.sink);
    yield* decodeRows(await builder.runWithYields(groups.finish()), typesOf(plan), batchRows);
    return;
  } catch (error) {
    if (fallbackReasonOf(error) === undefined) throw error;
  } finally {
    memory.release();
  }
  const types = stored.map(({ type }) => type);
  function* batches(): Generator<Batch> {
    for (const block of rows.blocks()) yield* decodeRows(block, types, batchRows);
  }
  const input: Operator = new GeneratorOperator(types, batches);
  const aggregates = plan.aggregates.map(({ descriptor }) => compileAggregate(descriptor));
  yield* batchesOf(new HashAggregation(input, plan.groupBy.map(compileExpression), aggregates, evaluation));
}
