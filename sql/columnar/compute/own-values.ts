/**
 * Copies the values that buffered rows refer to out of their blocks. Sorted rows and the rows of a join table are read
 * in random order, which would decode the same blocks again and again if the table does not fit into the cache.
 */

import { bigintType, type MemoryTracker } from '../../../engine/index.ts';
import { NO_ID } from './form.ts';
import type { ColumnShape, NumberColumn, NumericRowBuffer } from './number-rows.ts';
import { sortedRowNumbers } from './sort/row-order.ts';
import { copierOf } from './value-copier.ts';
import { WideNumberList, WidePool } from './wide/wide-pool.ts';

/** Fewer rows than this read their values from the blocks. */
const MIN_ROWS_TO_COPY = 256;
const ROWS_PER_YIELD = 65_536;

export function readsManyBlocks({ form }: ColumnShape): boolean {
  return form.kind === 'id' && form.values.hasManyBlocks === true;
}

/**
 * Replaces the ids of the columns from `first` on, or only those of wide numbers. The generator yields whenever the
 * caller may pause.
 */
export function* copyValuesFromBlocks(
  rows: NumericRowBuffer,
  first: number,
  memory: MemoryTracker,
  isOnlyWide = false,
): Generator<void, void> {
  const { count, shapes } = rows;
  if (count < MIN_ROWS_TO_COPY) return;
  for (const [c, shape] of shapes.entries()) {
    if (c < first || shape.form.kind !== 'id' || !readsManyBlocks(shape)) continue;
    if (isOnlyWide && !(shape.form.values instanceof WidePool)) continue;
    const ids = rows.columns[c]!;
    if (shape.form.values instanceof WidePool && isInBlockOrder(ids, count)) {
      shapes[c] = {
        ...shape,
        form: { kind: 'id', values: copyLimbs(shape.form.values, ids, count, memory) },
        greatest: count,
      };
      yield;
      continue;
    }
    const key = { form: { kind: 'int' }, values: ids, type: bigintType(), descending: false } as const;
    const order = yield* sortedRowNumbers([key], count, count, memory);
    const last = ids[order[count - 1]!]!;
    if (last < 0) continue;
    const { list, add } = copierOf(shape.form.values, last, memory);
    for (let i = 0, [id, copy] = [NO_ID, NO_ID]; i < count; i++) {
      const row = order[i]!;
      if (ids[row] !== id) {
        id = ids[row]!;
        copy = add(id);
      }
      ids[row] = copy;
      if (i % ROWS_PER_YIELD === 0) yield;
    }
    shapes[c] = { ...shape, form: { kind: 'id', values: list }, greatest: count };
  }
}

function isInBlockOrder(ids: NumberColumn, count: number): boolean {
  for (let row = 0, last = 0; row < count; row++) {
    if (ids[row]! < 0) continue;
    if (ids[row]! < last) return false;
    last = ids[row]!;
  }
  return true;
}

/** Copies the wide numbers of all rows. Each row's number becomes its id. */
function copyLimbs(values: WidePool, ids: NumberColumn, count: number, memory: MemoryTracker): WideNumberList {
  const { limbCount, topLeast, topGreatest } = values;
  memory.consume(4 * limbCount * count);
  const limbs = new Int32Array(limbCount * count);
  for (let row = 0; row < count; row++) {
    const id = ids[row]!;
    if (id < 0) continue;
    for (let k = 0; k < limbCount; k++) limbs[row * limbCount + k] = values.limb(id, k);
    ids[row] = row;
  }
  return Object.assign(new WideNumberList(values, memory), { topLeast, topGreatest, limbs, count });
}
