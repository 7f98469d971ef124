/** The partitions, peer groups and frames of rows that are sorted for a window. */

import {
  compileExpression,
  type EvaluationContext,
  type Expression,
  type FieldType,
} from '../../../../engine/index.ts';
import type { FrameBound, WindowFrame } from '../../../planning/plan/logical-plan.ts';
import { Unsupported } from '../form.ts';
import type { ComputedColumn } from '../pipeline/buffers.ts';
import { nullsFirstOrder } from '../sort/id-order.ts';

export interface WindowKey extends ComputedColumn {
  readonly type: FieldType;
}

/**
 * For each row, the first row of a range and the first row after it. They seldom decrease from one row to the next, but
 * an offset in months maps the last days of a long month to the same day.
 */
export interface PerRowRanges {
  readonly starts: Int32Array;
  readonly ends: Int32Array;
}

/** Sets `changes[row]` to 1 where a key differs from that of the row before. */
export function markKeyBoundaries(keys: readonly WindowKey[], changes: Uint8Array): void {
  for (const { shape, values, type } of keys) {
    const compare = shape.form.kind === 'id' ? nullsFirstOrder(shape.form.values, type) : undefined;
    for (let row = 1; row < changes.length; row++) {
      const before = values[row - 1]!;
      const own = values[row]!;
      if (before === own || changes[row] === 1) continue;
      const isSame = compare === undefined ? Number.isNaN(before) && Number.isNaN(own) : compare(own, before) === 0;
      if (!isSame) changes[row] = 1;
    }
  }
}

export function rangesBetween(changes: Uint8Array): PerRowRanges {
  const count = changes.length;
  const [starts, ends] = [new Int32Array(count), new Int32Array(count)];
  for (let row = 1; row < count; row++) starts[row] = changes[row] === 1 ? row : starts[row - 1]!;
  for (let row = count - 1, end = count; row >= 0; row--) {
    ends[row] = end;
    if (changes[row] === 1) end = row;
  }
  return { starts, ends };
}

/** Returns each row's frame, which is empty if it does not start before its end. */
export function framesOf(
  frame: WindowFrame | undefined,
  partitions: PerRowRanges,
  peers: PerRowRanges,
  evaluation: EvaluationContext,
  rangeBoundary: (target: Expression, isEnd: boolean) => Int32Array,
): PerRowRanges {
  if (frame === undefined) return { starts: partitions.starts, ends: peers.ends };
  const boundary = (bound: FrameBound, isEnd: boolean): Int32Array => {
    switch (bound.kind) {
      case 'unbounded-preceding':
        return partitions.starts;
      case 'unbounded-following':
        return partitions.ends;
      case 'current-row':
        if (frame.unit === 'rows') return offsetFrameBounds(partitions, isEnd ? 1 : 0);
        return isEnd ? peers.ends : peers.starts;
      case 'rows': {
        const count = Number(compileExpression(bound.count).evaluateRow([], evaluation) ?? -1);
        if (!Number.isInteger(count) || count < 0) throw new Unsupported('the frame is invalid');
        return offsetFrameBounds(partitions, bound.sign * count + (isEnd ? 1 : 0));
      }
      case 'range':
        return rangeBoundary(bound.target, isEnd);
    }
  };
  return { starts: boundary(frame.start, false), ends: boundary(frame.end, true) };
}

function offsetFrameBounds({ starts, ends }: PerRowRanges, distance: number): Int32Array {
  const rows = new Int32Array(starts.length);
  for (let row = 0; row < rows.length; row++) rows[row] = Math.max(starts[row]!, Math.min(ends[row]!, row + distance));
  return rows;
}
