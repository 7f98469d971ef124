/**
 * Copies the values that buffered rows refer to out of their blocks. Sorted rows and the rows of a join table are read
 * in random order, which would decode the same blocks again and again if the table does not fit into the cache.
 */

import type { MemoryTracker } from '../../../engine/index.ts';
import { bigintType } from '../../../engine/index.ts';
import { NO_PLACE } from './form.ts';
import type { ColumnShape, NumberColumn, NumberRows } from './number-rows.ts';
import { orderOf } from './sort/row-order.ts';
import { copierOf } from './value-copier.ts';
import { WideList, WidePlaces } from './wide/wide-places.ts';

/** Fewer rows than this read their values from the blocks. */
const FEW_ROWS = 256;
const SLICE_ROWS = 65_536;

export function readsManyBlocks({ form }: ColumnShape): boolean {
  return form.kind === 'place' && form.values.hasManyBlocks === true;
}

/**
 * Replaces the places of the columns from `first` on, or only those of wide numbers. The generator yields whenever the
 * caller may pause.
 */
export function* copyValues(
  rows: NumberRows,
  first: number,
  memory: MemoryTracker,
  isOnlyWide = false,
): Generator<void, void> {
  const { count, shapes } = rows;
  if (count < FEW_ROWS) return;
  for (const [c, shape] of shapes.entries()) {
    if (c < first || shape.form.kind !== 'place' || !readsManyBlocks(shape)) continue;
    if (isOnlyWide && !(shape.form.values instanceof WidePlaces)) continue;
    const places = rows.columns[c]!;
    if (shape.form.values instanceof WidePlaces && isInBlockOrder(places, count)) {
      shapes[c] = {
        ...shape,
        form: { kind: 'place', values: copyLimbs(shape.form.values, places, count, memory) },
        greatest: count,
      };
      yield;
      continue;
    }
    const key = { form: { kind: 'int' }, values: places, type: bigintType(), descending: false } as const;
    const order = yield* orderOf([key], count, count, memory);
    const last = places[order[count - 1]!]!;
    if (last < 0) continue;
    const { list, add } = copierOf(shape.form.values, last, memory);
    for (let i = 0, [place, copy] = [NO_PLACE, NO_PLACE]; i < count; i++) {
      const row = order[i]!;
      if (places[row] !== place) {
        place = places[row]!;
        copy = add(place);
      }
      places[row] = copy;
      if (i % SLICE_ROWS === 0) yield;
    }
    shapes[c] = { ...shape, form: { kind: 'place', values: list }, greatest: count };
  }
}

function isInBlockOrder(places: NumberColumn, count: number): boolean {
  for (let row = 0, last = 0; row < count; row++) {
    if (places[row]! < 0) continue;
    if (places[row]! < last) return false;
    last = places[row]!;
  }
  return true;
}

/** Copies the wide numbers of all rows. Each row's number becomes its place. */
function copyLimbs(values: WidePlaces, places: NumberColumn, count: number, memory: MemoryTracker): WideList {
  const { limbCount, topLeast, topGreatest } = values;
  memory.consume(4 * limbCount * count);
  const limbs = new Int32Array(limbCount * count);
  for (let row = 0; row < count; row++) {
    const place = places[row]!;
    if (place < 0) continue;
    for (let k = 0; k < limbCount; k++) limbs[row * limbCount + k] = values.limb(place, k);
    places[row] = row;
  }
  return Object.assign(new WideList(values, memory), { topLeast, topGreatest, limbs, count });
}
