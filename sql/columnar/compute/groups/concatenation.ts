/** GROUP_CONCAT. The loop buffers the values with the numbers of their groups, and one sort then orders all groups. */

import { type AggregateDescriptor, bigintType, Concatenation, concatOrderOf } from '../../../../engine/index.ts';
import { type Form, NO_ID, ValueList, valueDecoderFor, valueEncoderFor } from '../form.ts';
import { NumericRowBuffer, shapeOf } from '../number-rows.ts';
import { copyValuesFromBlocks } from '../own-values.ts';
import type { ComputedColumn } from '../pipeline/buffers.ts';
import { SORT_BYTES_PER_ROW, sortedRowNumbers } from '../sort/row-order.ts';
import { type Accumulators, GROUP_NUMBER, type GroupedRow, type GroupResult, withNullGuard } from './accumulators.ts';

/** Joining offers to yield after this many values. */
const ROWS_PER_YIELD = 16_384;

export function compileGroupConcat(
  states: Accumulators,
  descriptor: AggregateDescriptor,
): GroupResult<Generator<void, ComputedColumn>> {
  const { writer, terms, memory, operands, group = '0' } = states.row;
  const expressions = [...descriptor.args, ...concatOrderOf(descriptor).map(({ expression }) => expression)];
  const values = expressions.map((each) => operands.get('concatenated', [each], () => terms.value(each)));
  const append = (own: NumericRowBuffer): string => {
    const [buffer, row] = [writer.constant(own, 'values', () => own), writer.name()];
    const stores = [group, ...values.map(({ code }) => code)].map(
      (code, c) => `${buffer}.columns[${c}][${row}] = ${code};`,
    );
    return withNullGuard(
      values.slice(0, descriptor.args.length),
      `const ${row} = ${buffer}.addRow(); ${stores.join(' ')}`,
    );
  };
  const rows = states.getOrCreateState(
    `concatenation of ${descriptor.args.length}`,
    expressions,
    () => new NumericRowBuffer([GROUP_NUMBER, ...values.map(shapeOf)], memory),
    append,
  );
  return () => concatenateGroups(rows, descriptor, states.row);
}

/** The columns of `rows` are the group, the arguments and the sort keys. */
function* concatenateGroups(
  rows: NumericRowBuffer,
  descriptor: AggregateDescriptor,
  { table, memory, evaluation }: GroupedRow,
): Generator<void, ComputedColumn> {
  const { args } = descriptor;
  const { count, columns, shapes } = rows;
  const groups = columns[0]!;
  memory.consume(count * SORT_BYTES_PER_ROW + table.count * Int32Array.BYTES_PER_ELEMENT);
  yield* copyValuesFromBlocks(rows, 1, memory);
  // Among equal keys the last row comes first, so the rows are sorted in the opposite order and read backwards.
  const keys = concatOrderOf(descriptor).map(({ expression: { type }, descending }, k) => {
    const c = 1 + args.length + k;
    return { type, descending: !descending, form: shapes[c]!.form, values: columns[c]! };
  });
  const byGroup = { type: bigintType(), descending: false, form: GROUP_NUMBER.form, values: groups };
  const order = yield* sortedRowNumbers([byGroup, ...keys], count, count, memory);

  const concatenation = new Concatenation(args, descriptor);
  const boxes = args.map((_, a) => valueDecoderFor(shapes[1 + a]!.form));
  let [start, end] = [0, 0];
  const itemAt = (index: number): string => {
    const row = order[keys.length === 0 ? start + index : end - 1 - index]!;
    let text = '';
    for (let a = 0; a < boxes.length; a++) text += concatenation.textOf(a, boxes[a]!(columns[1 + a]![row]!)!);
    return text;
  };
  const form: Form = { kind: 'id', values: new ValueList(false, memory) };
  const idOf = valueEncoderFor(form);
  const ids = new Int32Array(table.count).fill(NO_ID);
  for (let yieldedAt = 0; start < count; start = end) {
    const group = groups[order[start]!]!;
    while (end < count && groups[order[end]!] === group) end++;
    ids[group] = idOf(concatenation.join(end - start, itemAt, evaluation));
    if (end - yieldedAt < ROWS_PER_YIELD) continue;
    yieldedAt = end;
    yield;
  }
  memory.release(count * SORT_BYTES_PER_ROW);
  return { shape: { form, nullable: true, least: NO_ID, greatest: table.count }, values: ids };
}
