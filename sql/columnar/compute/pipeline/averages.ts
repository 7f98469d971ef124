/** Computes AVG from columns of sums and counts. */

import { averageOf, Decimal, type FieldType } from '../../../../engine/index.ts';
import { NO_PLACE, Unfit } from '../form.ts';
import type { NumberColumn } from '../number-rows.ts';
import { type ComputedColumn, withActualBounds } from './buffers.ts';

const UNKNOWN = { nullable: true, least: Number.NEGATIVE_INFINITY, greatest: Number.POSITIVE_INFINITY };

/** `summed` is the type of the argument, and `type` that of the result. */
export function averagesOf(
  { shape, values: sums }: ComputedColumn,
  counts: NumberColumn,
  rows: number,
  { summed, type }: { readonly summed: FieldType; readonly type: FieldType },
): ComputedColumn {
  const { form } = shape;
  const values = new Float64Array(rows);
  if (form.kind === 'real') {
    for (let row = 0; row < rows; row++) values[row] = sums[row]! / counts[row]!;
    return { shape: { form, ...UNKNOWN }, values };
  }
  if (form.kind !== 'decimal') throw new Unfit('the sum of an AVG has no numeric encoding');
  const at = (row: number): Decimal => averageOf(new Decimal(sums[row]!, form.scale), counts[row]!, summed, type);
  let scale: number | undefined;
  for (let row = 0; row < rows; row++) {
    if (counts[row] === 0) values[row] = Number.NaN;
    else if (row > 0 && sums[row] === sums[row - 1] && counts[row] === counts[row - 1]) values[row] = values[row - 1]!;
    else {
      const average = at(row);
      scale ??= average.scale;
      if (typeof average.coefficient !== 'number' || average.scale !== scale) {
        return {
          shape: {
            form: { kind: 'place', values: { size: rows, at } },
            nullable: true,
            least: NO_PLACE,
            greatest: rows,
          },
          values: new Int32Array(rows).map((_, place) => (counts[place] === 0 ? NO_PLACE : place)),
        };
      }
      values[row] = average.coefficient;
    }
  }
  scale ??= type.computedScale ?? type.scale;
  return withActualBounds({ shape: { form: { kind: 'decimal', scale }, ...UNKNOWN }, values }, rows);
}
