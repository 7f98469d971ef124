/** Turns the accumulators of exact aggregates into columns: numbers if all results are safe integers, and otherwise limbs. */

import {
  averageOf,
  computedScaleOf,
  type Decimal,
  type FieldType,
  type MemoryTracker,
} from '../../../../engine/index.ts';
import { writeLimbs } from '../../storage/limbs.ts';
import type { NumberEncoding } from '../../storage/number-form.ts';
import { flooredInteger, NO_ID, valueDecoderFor } from '../form.ts';
import { boundsIn, idShape, type NumberColumn } from '../number-rows.ts';
import type { ComputedColumn } from '../pipeline/buffers.ts';
import { describeDecimalDivision } from '../terms/numbers.ts';
import { MAX_EXACT_INTEGER, magnitudeOf, UNBOUNDED_RANGE } from '../terms/term-code.ts';
import { LIMB_BASE } from '../wide/limb-code.ts';
import { MAX_DIVIDEND } from '../wide/long-division.ts';
import { WideNumberList } from '../wide/wide-pool.ts';

/** An integer for each row: the sum of its limbs times powers of 2^32, and of its carry. NaN in a limb means NULL. */
export interface MultiLimbIntegers {
  readonly count: number;
  readonly form: NumberEncoding;
  readonly limbs: readonly Float64Array[];
  readonly carries?: ReadonlyMap<number, bigint>;
}

function bigintAt({ limbs, carries }: MultiLimbIntegers, row: number): bigint {
  return limbs.reduceRight((high, limb) => (high << 32n) + BigInt(limb[row]!), 0n) + (carries?.get(row) ?? 0n);
}

/** The result may share the array of a single limb. `magnitude` is about the greatest absolute value. */
export function exactColumn(
  integers: MultiLimbIntegers,
  memory: MemoryTracker,
): ComputedColumn & { readonly magnitude: number } {
  const { count, form, limbs, carries = new Map() } = integers;
  let values = limbs.at(-1)!;
  if (limbs.length > 1 || carries.size > 0) {
    memory.consume(8 * count);
    values = values.slice(0, count);
    for (const limb of limbs.slice(0, -1).reverse())
      for (let row = 0; row < count; row++) values[row] = values[row]! * LIMB_BASE + limb[row]!;
    for (const row of carries.keys()) values[row] = Number(bigintAt(integers, row));
  }
  const { least, greatest, hasNull: nullable } = boundsIn(values, count);
  const magnitude = Math.max(0, -least, greatest);
  if (magnitude <= MAX_EXACT_INTEGER) return { shape: { form, nullable, least, greatest }, values, magnitude };
  const list = new WideNumberList(
    { form, limbCount: Math.ceil((Math.log2(magnitude) + 1.1) / 32), isUnsigned: false },
    memory,
  );
  const ids = new Int32Array(count);
  for (let row = 0; row < count; row++) {
    ids[row] = Number.isNaN(values[row]) ? NO_ID : list.add();
    if (ids[row] === NO_ID) continue;
    const at = ids[row]! * list.limbCount;
    if (carries.has(row)) writeLimbs(bigintAt(integers, row), list.limbCount, list.limbs, at, 1);
    else {
      for (let k = 0, carry = 0; k < list.limbCount; k++) {
        const limb = (k < limbs.length ? limbs[k]![row]! : 0) + carry;
        carry = Math.floor(limb / LIMB_BASE);
        list.limbs[at + k] = limb - carry * LIMB_BASE;
      }
    }
  }
  return { shape: idShape(list, nullable, count), values: ids, magnitude };
}

/** Splits a column of integers or decimals into limbs that can be summed over all its rows. A NULL becomes 0 or NaN. */
export function splitColumnIntoLimbs(
  { shape, values }: ComputedColumn,
  type: FieldType,
  count: number,
  memory: MemoryTracker,
): Omit<MultiLimbIntegers, 'limbs'> & { readonly limbs: readonly NumberColumn[] } {
  const form = { kind: 'decimal', scale: type.class === 'decimal' ? computedScaleOf(type) : 0 } as const;
  const isSame = shape.form.kind === 'int' || (shape.form.kind === 'decimal' && shape.form.scale === form.scale);
  if (isSame && magnitudeOf(shape) * count <= MAX_DIVIDEND) return { count, form, limbs: [values] };
  const box = valueDecoderFor(shape.form);
  const limbs: Float64Array[] = [];
  for (let row = 0; row < count; row++) {
    const value = box(values[row]!);
    // The limbs have the sign of the value.
    let rest = value === null ? 0n : flooredInteger(form, value).floor;
    for (let k = 0; k === 0 || rest !== 0n; k++, rest /= 2n ** 32n) {
      if (k === limbs.length) {
        memory.consume(16 * count);
        limbs.push(new Float64Array(count));
      }
      limbs[k]![row] = Number(rest % 2n ** 32n);
    }
  }
  return { count, form, limbs };
}

/** Computes AVG from sums and counts, with the engine's digits. `summed` is the type of the argument. */
export function averagesOf(
  { shape: { form }, values: sums }: ComputedColumn,
  counts: NumberColumn,
  count: number,
  { summed, type }: { readonly summed: FieldType; readonly type: FieldType },
  memory: MemoryTracker,
): ComputedColumn {
  memory.consume(8 * count);
  const values = new Float64Array(count);
  if (type.class === 'real') {
    for (let row = 0; row < count; row++) values[row] = sums[row]! / counts[row]!;
    return { shape: { form: { kind: 'real' }, nullable: true, ...UNBOUNDED_RANGE }, values };
  }
  const division =
    form.kind === 'decimal'
      ? describeDecimalDivision([form.scale, 0], summed.class === 'decimal' ? summed.scale : 0, type)
      : undefined;
  const factor = division?.digits === computedScaleOf(type) ? 10 ** division.shift : Number.NaN;
  const [box, carries] = [valueDecoderFor(form), new Map<number, bigint>()];
  let scale = computedScaleOf(type);
  for (let row = 0; row < count; row++) {
    const sum = sums[row]!;
    const rows = counts[row]!;
    // The whole part and the rest are shifted separately, so that a large sum with a small average needs no bigint.
    const whole = Math.trunc(sum / rows);
    const average = whole * factor + Math.trunc(((sum - whole * rows) * factor) / rows);
    if (rows === 0) values[row] = Number.NaN;
    else if (Math.abs(average) <= MAX_DIVIDEND && rows * factor <= MAX_DIVIDEND && Math.abs(sum) <= MAX_DIVIDEND)
      values[row] = average + 0;
    else {
      const exact: Decimal = averageOf(box(sum) as Decimal, rows, summed, type);
      scale = exact.scale;
      if (typeof exact.coefficient === 'number') values[row] = exact.coefficient;
      else {
        memory.consume(BIGINT_MAP_ENTRY_BYTES);
        carries.set(row, exact.coefficient);
      }
    }
  }
  const averages = exactColumn({ count, form: { kind: 'decimal', scale }, limbs: [values], carries }, memory);
  memory.release(BIGINT_MAP_ENTRY_BYTES * carries.size);
  return averages;
}

/** The approximate size of a bigint in a Map. */
export const BIGINT_MAP_ENTRY_BYTES = 80;
