/** Conversions between the batches of ordinary operators and the rows of numbers that generated loops use. */

import { assert } from '../../../../base/index.ts';
import {
  type Batch,
  type Datum,
  datumBytes,
  type FieldType,
  type MemoryTracker,
  type Operator,
  TARGET_BATCH_BYTES,
} from '../../../../engine/index.ts';
import { batchesOf } from '../../../execution/executor/generator-operator.ts';
import { encodingOfType, type Form, hasEncoding, ValueList, valueDecoderFor, valueEncoderFor } from '../form.ts';
import { type ColumnShape, idShape, type NumberColumn, NumericRowBuffer } from '../number-rows.ts';
import type { ComputedRows } from '../source.ts';
import type { LoopYieldContext } from '../stream.ts';

/** Runs the operator and encodes its rows. A column with a value that has no numeric encoding becomes a list. */
export async function encodeRows(
  source: Operator,
  memory: MemoryTracker,
  { pause }: LoopYieldContext,
): Promise<ComputedRows> {
  const forms = source.output.map((type) => encodingOfType(type, () => new ValueList(false, memory)));
  const shapes = forms.map((form): { -readonly [K in keyof ColumnShape]: ColumnShape[K] } => ({
    form,
    nullable: true,
    least: Number.POSITIVE_INFINITY,
    greatest: Number.NEGATIVE_INFINITY,
  }));
  const numbersOf = forms.map(valueEncoderFor);
  const rows = new NumericRowBuffer(shapes, memory);
  for await (const batch of batchesOf(source)) {
    while (rows.count + batch.length > rows.capacity) rows.grow();
    for (const [c, { values }] of batch.columns.entries()) {
      const column = rows.columns[c]!;
      const shape = shapes[c]!;
      for (let i = 0; i < batch.length; i++) {
        if (!hasEncoding(shape.form, values[i]!))
          numbersOf[c] = convertToValueList(shape, column, rows.count + i, memory);
        const number = numbersOf[c]!(values[i]!);
        column[rows.count + i] = number;
        if (number < shape.least) shape.least = number;
        if (number > shape.greatest) shape.greatest = number;
      }
    }
    rows.count += batch.length;
    await pause();
  }
  const columns = rows.columns.map((column, c) => (shapes[c]!.form === forms[c] ? column : new Int32Array(column)));
  return { count: rows.count, shapes, columns };
}

/** Converts the first `count` numbers of a column to ids in a new list, and returns the encoder for that list. */
function convertToValueList(
  shape: { form: Form; least: number; greatest: number },
  column: NumberColumn,
  count: number,
  memory: MemoryTracker,
): (value: Datum) => number {
  const box = valueDecoderFor(shape.form);
  Object.assign(shape, idShape(new ValueList(false, memory), true, count));
  const idOf = valueEncoderFor(shape.form);
  for (let row = 0; row < count; row++) column[row] = idOf(box(column[row]!));
  return idOf;
}

/** Decodes the rows as batches of at most `batchRows` rows, or fewer if their values are long. */
export function* decodeRows(rows: ComputedRows, types: readonly FieldType[], batchRows: number): Generator<Batch> {
  assert(rows.count === 0 || rows.columns.length === types.length, 'a pipeline returns the columns of its plan');
  const boxes = rows.shapes.map(({ form }) => valueDecoderFor(form));
  // Only values from a pool can be long, so those columns are decoded first and determine the length of a batch.
  const pooled = rows.shapes.flatMap(({ form }, c) => (form.kind === 'id' ? [c] : []));
  for (let from = 0; from < rows.count;) {
    const maxLength = Math.min(batchRows, rows.count - from);
    const columns = types.map((type) => ({ kind: 'plain', type, values: new Array<Datum>(maxLength) }) as const);
    let length = 0;
    for (let bytes = 0; length < maxLength && bytes < TARGET_BATCH_BYTES; length++) {
      for (const c of pooled) {
        const value = boxes[c]!(rows.columns[c]![from + length]!);
        columns[c]!.values[length] = value;
        bytes += datumBytes(value);
      }
    }
    for (const [c, { values }] of columns.entries()) {
      values.length = length;
      if (rows.shapes[c]!.form.kind === 'id') continue;
      const [toValue, numbers] = [boxes[c]!, rows.columns[c]!];
      for (let i = 0; i < length; i++) values[i] = toValue(numbers[from + i]!);
    }
    from += length;
    yield { length, columns };
  }
}
