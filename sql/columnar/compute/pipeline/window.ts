/** The pipelines of window functions. The input arrives sorted by partition, and then by the window's order. */

import type { Expression } from '../../../../engine/index.ts';
import { columnOf } from '../../plan-properties.ts';
import { newNumericRowBuffer, RowsSink } from '../row-writer.ts';
import { isLazilyEvaluated, NO_ROWS, newSlotScope, type Sink } from '../stream.ts';
import { TermWriter } from '../term.ts';
import { allColumnPositions, columnsIn, keptColumns } from '../wanted-columns.ts';
import { framesOf, markKeyBoundaries, type PerRowRanges, rangesBetween, type WindowKey } from '../window/frames.ts';
import { dependsOnPeers, rowArgumentsOf, usesFrame, windowColumn } from '../window/functions.ts';
import { rangeBoundaries } from '../window/range-bounds.ts';
import { type ComputedColumn, columnsOfRows, rowsOfColumns, storedStream } from './buffers.ts';
import type { OperatorStream } from './builder.ts';
import { mapFiltersToInput, pushableFilters } from './key-filter.ts';

/** The memory for each row's partition, peers and frame, and for the scratch arrays of one function. */
const WINDOW_BYTES_PER_ROW = 40;

export const windowStream: OperatorStream<'window'> = async (builder, plan, demand) => {
  const { evaluation, memory } = builder;
  const { child, partitionBy, calls } = plan;
  const width = child.columns.length;
  const orderBy = plan.orderBy.map(({ expression }) => expression);
  const hasPeers =
    calls.some(({ descriptor }) => dependsOnPeers(descriptor, plan.frame)) || !orderBy.every(isLazilyEvaluated);
  const frame = calls.some(({ descriptor }) => usesFrame(descriptor)) ? plan.frame : undefined;
  const expressions = [
    ...partitionBy,
    ...(hasPeers ? orderBy : []),
    ...[frame?.start, frame?.end].flatMap((bound) => (bound?.kind === 'range' ? [bound.target] : [])),
    ...calls.flatMap(({ descriptor }) => rowArgumentsOf(descriptor)),
  ];
  const kept = new Set([...(demand.wanted ?? allColumnPositions(plan.columns))].filter((c) => c < width));
  // A filter on a partition key removes whole partitions.
  const below = mapFiltersToInput(demand.filters ?? [], (c) =>
    partitionBy.some((key) => columnOf(key) === c) ? c : undefined,
  );
  const input = {
    wanted: new Set([...kept, ...columnsIn(expressions)]),
    filters: pushableFilters(below, expressions, evaluation),
  };
  // The buffer holds the kept columns, followed by the expressions that are not among them.
  const stored = [...kept].sort((one, other) => one - other);
  const computed = expressions.filter((expression) => !kept.has(columnOf(expression) ?? -1));
  const buffer = new RowsSink(newNumericRowBuffer, memory);
  const scope = newSlotScope();
  const sink: Sink = (writer, columns) => {
    const terms = new TermWriter(writer, columns, evaluation, scope);
    const values = computed.map((expression) => terms.value(expression));
    buffer.write(writer, [...keptColumns(columns, kept).map((column) => column()), ...values]);
  };
  await builder.runIntoSink((inner) => inner.stream(child, input), sink);
  const { rows } = buffer;
  if (rows === undefined || rows.count === 0) return NO_ROWS;

  const { count } = rows;
  const columns = columnsOfRows(rows);
  const columnFor = (expression: Expression): ComputedColumn => {
    const at = computed.indexOf(expression);
    return columns[at < 0 ? stored.indexOf(columnOf(expression)!) : kept.size + at]!;
  };
  memory.consume(count * (WINDOW_BYTES_PER_ROW + calls.length * Float64Array.BYTES_PER_ELEMENT));
  const changes = new Uint8Array(count);
  const keyFor = (key: Expression): WindowKey => ({ ...columnFor(key), type: key.type });
  const rangesAfter = (keys: readonly Expression[]): PerRowRanges => {
    markKeyBoundaries(keys.map(keyFor), changes);
    return rangesBetween(changes);
  };
  const partitions = rangesAfter(partitionBy);
  const peers = orderBy.length === 0 || !hasPeers ? partitions : rangesAfter(orderBy);
  const frames = framesOf(frame, partitions, peers, evaluation, (target, isEnd) => {
    const { expression, descending } = plan.orderBy[0]!;
    return rangeBoundaries({ key: keyFor(expression), target: keyFor(target), descending, isEnd }, partitions, peers);
  });
  const window = { count, partitions, peers, frames, evaluation, memory };
  const output = columns.slice(0, kept.size);
  for (const { descriptor } of calls) {
    await builder.pacing.pause();
    output.push(windowColumn(descriptor, rowArgumentsOf(descriptor).map(columnFor), window));
  }
  memory.release(count * WINDOW_BYTES_PER_ROW);
  const wanted = new Set([...kept, ...calls.map((_, n) => width + n)]);
  return storedStream(rowsOfColumns(output, count), { skipped: 0, wanted, width: plan.columns.length });
};
