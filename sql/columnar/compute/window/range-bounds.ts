/** The bounds of RANGE frames with an offset, such as `INTERVAL 30 DAY PRECEDING`. */

import { comparableNumber, Unsupported, valueDecoderFor } from '../form.ts';
import type { NumberColumn } from '../number-rows.ts';
import { isSameForm } from '../terms/term-code.ts';
import type { PerRowRanges, WindowKey } from './frames.ts';

export interface RangeBound {
  readonly key: WindowKey;
  /** The key of each row, moved by the offset. */
  readonly target: WindowKey;
  readonly descending: boolean;
  readonly isEnd: boolean;
}

/** Returns the keys and the targets as numbers that compare as their values do. */
function comparableColumns({ key, target }: RangeBound, count: number): readonly [NumberColumn, NumberColumn] {
  const { form } = key.shape;
  if (form.kind === 'id') throw new Unsupported('the key of a RANGE frame has no numeric encoding');
  if (isSameForm(form, target.shape.form)) return [key.values, target.values];
  if (key.type.class !== target.type.class) return [doublesOf(key, count), doublesOf(target, count)];
  const box = valueDecoderFor(target.shape.form);
  const numberOf = (number: number): number => comparableNumber(form, box(number)) ?? Number.NaN;
  return [key.values, Float64Array.from(target.values.subarray(0, count), numberOf)];
}

function doublesOf({ shape, values }: WindowKey, count: number): Float64Array {
  const box = valueDecoderFor(shape.form);
  return Float64Array.from(values.subarray(0, count), (number) => Number(String(box(number))));
}

/** Returns the first row of each frame, or the first row after it. The frame of a NULL key is its peers. */
export function rangeBoundaries(bound: RangeBound, partitions: PerRowRanges, peers: PerRowRanges): Int32Array {
  const { descending, isEnd } = bound;
  const found = new Int32Array(partitions.starts.length);
  const [keys, targets] = comparableColumns(bound, found.length);
  const isBefore = (key: number, target: number): boolean =>
    key === target ? isEnd : descending ? key > target : !(key > target);
  for (let row = 0, at = 0; row < found.length; row++) {
    const start = partitions.starts[row]!;
    const target = targets[row]!;
    if (row === start) at = start;
    if (Number.isNaN(keys[row]!)) at = isEnd ? peers.ends[row]! : peers.starts[row]!;
    else if (Number.isNaN(target)) throw new Unsupported('a bound of a RANGE frame is out of range');
    else {
      while (at > start && !isBefore(keys[at - 1]!, target)) at--;
      while (at < partitions.ends[row]! && isBefore(keys[at]!, target)) at++;
    }
    found[row] = at;
  }
  return found;
}
