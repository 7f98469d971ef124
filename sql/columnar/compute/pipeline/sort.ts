/** The pipelines of ORDER BY and LIMIT. */

import { compileLimit } from '../../../execution/executor/compile-plan.ts';
import { columnOf } from '../../plan-properties.ts';
import { raisesNoWarnings } from '../fixed.ts';
import type { NumericRowBuffer } from '../number-rows.ts';
import { copyValuesFromBlocks } from '../own-values.ts';
import { newNumericRowBuffer, RowsSink } from '../row-writer.ts';
import { SORT_BYTES_PER_ROW, sortedRowNumbers } from '../sort/row-order.ts';
import type { SortKey } from '../sort/sort-words.ts';
import { sortColumnsOf, TopNThreshold, TopRows } from '../sort/top-rows.ts';
import { SortedRuns } from '../spill/sorted-runs.ts';
import { AutoFlushRowBuffer } from '../spill/spilled-rows.ts';
import { NO_ROWS, newSlotScope, runPipeline, type Sink, type Stream, withStep } from '../stream.ts';
import { type CompiledTerm, TermWriter } from '../term.ts';
import { allColumnPositions, keptColumns, withColumnsIn } from '../wanted-columns.ts';
import { outputColumnStream, storedStream } from './buffers.ts';
import type { OperatorStream, PipelineBuilder, StreamRequirements, TopNCutoff } from './builder.ts';
import type { PlanOf } from './fusable.ts';
import { pushableFilters } from './key-filter.ts';

/** Up to this many sorted rows read their values from the replica's blocks. */
const MAX_UNCOPIED_TOP_ROWS = 256;

/** Returns the input of a sort, unsorted, with the keys that put it in order. */
async function streamWithSortKeys(
  builder: PipelineBuilder,
  plan: PlanOf<'sort' | 'top-n'>,
  demand: StreamRequirements,
  cutoff?: TopNCutoff,
): Promise<Stream & Required<Pick<Stream, 'pendingOrder'>>> {
  const { evaluation } = builder;
  const expressions = plan.items.map(({ expression }) => expression);
  const input = await builder.stream(plan.child, {
    wanted: withColumnsIn(demand.wanted, expressions),
    filters: plan.kind === 'sort' ? pushableFilters(demand.filters ?? [], expressions, evaluation) : [],
    isSortedAgain: true,
    cutoff,
  });
  const scope = newSlotScope();
  let terms: readonly CompiledTerm[] = [];
  const keyed = withStep(input, (writer, columns) => {
    const writing = new TermWriter(writer, columns, evaluation, scope);
    terms = [...expressions.map((expression) => writing.term(expression)), ...(input.pendingOrder?.terms() ?? [])];
    return columns;
  });
  const own = plan.items.map(({ expression, descending }): SortKey => ({ type: expression.type, descending }));
  return { ...keyed, pendingOrder: { keys: [...own, ...(input.pendingOrder?.keys ?? [])], terms: () => terms } };
}

export const sortStream: OperatorStream<'sort'> = async (builder, plan, demand) => {
  // The sort above is stable, so these keys only break its ties.
  if (demand.isSortedAgain === true) return streamWithSortKeys(builder, plan, demand);
  const wanted = demand.wanted ?? allColumnPositions(plan.columns);
  const { memory } = builder;
  const { attempt } = builder.run;
  const { rows, keys, runs } = await builder.withScopedMemory(async (inner) => {
    const input = await streamWithSortKeys(inner, plan, demand);
    const { keys, terms } = input.pendingOrder;
    const runs = new SortedRuns(keys, attempt, memory);
    const mayGrow = ({ bytes, capacity }: NumericRowBuffer): boolean =>
      runs.count === 0 && !attempt.isSpillDue(bytes + capacity * SORT_BYTES_PER_ROW);
    const buffer = new RowsSink(
      (shapes) => new AutoFlushRowBuffer(shapes, memory, { mayGrow, flush: (full) => runs.add(full) }),
      memory,
    );
    await inner.drain(input, (writer, columns) => {
      buffer.write(writer, [...terms(), ...keptColumns(columns, wanted).map((column) => column())]);
    });
    return { rows: buffer.rows, keys, runs };
  });
  if (rows === undefined) return NO_ROWS;
  const storage = { skipped: keys.length, wanted, width: plan.columns.length };
  if (runs.count === 0)
    return storedStream(rows, { ...storage, order: await sortBufferedRows(builder, rows, keys, rows.count) });
  rows.flush();
  rows.release();
  builder.noteSpills(plan, runs.count);
  return outputColumnStream(runs.merged(), storage);
};

export const topNStream: OperatorStream<'top-n'> = async (builder, plan, demand) => {
  const { context } = builder.run;
  const { count, offset } = compileLimit(plan.count, plan.offset)(context);
  const wanted = demand.wanted ?? allColumnPositions(plan.columns);
  const keep = count + offset;
  if (count === 0) {
    if (plan.found !== undefined) context.statement.noteFoundRows(0);
    return NO_ROWS;
  }
  const column = columnOf(plan.items[0]?.expression);
  const { rows, keys } = await builder.withScopedMemory(async (inner) => {
    const hasCutoff =
      column !== undefined && plan.items.every(({ expression }) => raisesNoWarnings(expression, inner.evaluation));
    const cutoff: TopNCutoff | undefined = hasCutoff
      ? { column, descending: plan.items[0]!.descending, bound: () => threshold.first }
      : undefined;
    const input = await streamWithSortKeys(inner, plan, demand, cutoff);
    const threshold: TopNThreshold = new TopNThreshold(input.pendingOrder.keys);
    const buffer = new RowsSink((shapes, memory) => new TopRows(shapes, memory, threshold, keep), builder.memory);
    const sink: Sink = (writer, columns) => {
      const terms = input.pendingOrder.terms();
      threshold.write(writer, terms);
      buffer.write(writer, [...terms, ...keptColumns(columns, wanted).map((column) => column())]);
    };
    for await (const _ of runPipeline(input, sink, inner.pacing)) buffer.rows?.tightenThreshold();
    return { rows: buffer.rows, keys: threshold.keys };
  });
  if (plan.found !== undefined) context.statement.noteFoundRows(Math.min(rows?.count ?? 0, keep));
  if (rows === undefined) return NO_ROWS;
  const order = (await sortBufferedRows(builder, rows, keys, keep)).subarray(offset);
  return storedStream(rows, { skipped: keys.length, wanted, width: plan.columns.length, order });
};

async function sortBufferedRows(
  builder: PipelineBuilder,
  rows: NumericRowBuffer,
  keys: readonly SortKey[],
  keep: number,
): Promise<Int32Array> {
  // The sort reads the limbs of its keys in random order.
  if (keep > MAX_UNCOPIED_TOP_ROWS) await builder.runWithYields(copyValuesFromBlocks(rows, 0, builder.memory, true));
  builder.memory.consume(rows.count * SORT_BYTES_PER_ROW);
  const order = await builder.runWithYields(
    sortedRowNumbers(sortColumnsOf(rows, keys), rows.count, Math.min(keep, rows.count), builder.memory),
  );
  builder.memory.release(rows.count * (SORT_BYTES_PER_ROW - Int32Array.BYTES_PER_ELEMENT));
  if (keep > MAX_UNCOPIED_TOP_ROWS)
    await builder.runWithYields(copyValuesFromBlocks(rows, keys.length, builder.memory));
  return order;
}

/** The input of a LIMIT stops after the call of a loop that delivers the last row. */
export const limitStream: OperatorStream<'limit'> = async (builder, plan, demand) => {
  const { context } = builder.run;
  const { count, offset } = compileLimit(plan.count, plan.offset)(context);
  const wanted = demand.wanted ?? allColumnPositions(plan.columns);
  const buffer = new RowsSink(newNumericRowBuffer, builder.memory);
  const sink: Sink = (writer, columns) => buffer.sink(writer, keptColumns(columns, wanted));
  const isDone = (): boolean => (buffer.rows?.count ?? 0) >= count + offset;
  if (count > 0)
    await builder.withScopedMemory(async (inner) =>
      inner.drain(await inner.stream(plan.child, { wanted, isOutput: demand.isOutput }), sink, isDone),
    );
  const { rows } = buffer;
  if (plan.found !== undefined) context.statement.noteFoundRows(Math.min(rows?.count ?? 0, count + offset));
  if (rows === undefined) return NO_ROWS;
  const length = Math.max(0, Math.min(count, rows.count - offset));
  const order = new Int32Array(length).map((_, i) => offset + i);
  return storedStream(rows, { skipped: 0, wanted, width: plan.columns.length, order });
};
