/** Tests which rows of a block are visible to a search and match its conditions. */

import type { Steps } from '../../../base/index.ts';
import { allRows, compileConjunction, type EvaluationContext, type Vector } from '../../../engine/index.ts';
import type { PhysicalScan } from '../../planning/plan/physical-plan.ts';
import type { BlockView, ReplicaView } from '../storage/table-view.ts';
import { readerOf } from '../worker/column-scan.ts';

/** The number of rows that are tested between two chances to yield. */
export const ROWS_PER_YIELD = 1024;

/** Returns the positions in `rows` of those that pass. */
export type RowFilter = (rows: readonly number[]) => readonly number[];

/** Charges memory that is held until the search ends. */
export type ChargeMemory = (bytes: number) => void;

export type BlockFilterFactory = (
  view: ReplicaView,
  block: BlockView,
  hold: ChargeMemory,
  evaluation: EvaluationContext,
) => Steps<RowFilter>;

/** Returns undefined if all rows of the block are visible. */
export function visibilityFilter({ rows: visible }: BlockView, hold: ChargeMemory): RowFilter | undefined {
  if (visible === undefined) return undefined;
  hold(visible.byteLength);
  return (rows) => allRows(rows.length).filter((at) => contains(visible, rows[at]!));
}

/**
 * A search alternates between the blocks, and usually tests only the few rows that are near enough. If the columns of a
 * block are not cached, all its rows are tested at once, so that they are decoded only once.
 */
export function compileBlockFilter({ table, offsets, columns, conditions }: PhysicalScan): BlockFilterFactory {
  const tested = offsets.map((offset) => table.columns[offset]);
  const readers = tested.map(readerOf);
  const predicate = compileConjunction(conditions);
  return function* (view, block, hold, evaluation) {
    const visible = visibilityFilter(block, hold);
    const filter: RowFilter = (rows) => {
      const positions = visible?.(rows) ?? allRows(rows.length);
      if (positions.length === 0) return positions;
      const selection = new Int32Array(visible === undefined ? rows : positions.map((at) => rows[at]!));
      const vectors = readers.map(
        (read, i): Vector => ({
          kind: 'plain',
          type: columns[i]!.type,
          values: read(block, selection, evaluation.timeZone),
        }),
      );
      return predicate.select({ length: selection.length, columns: vectors }, evaluation).map((at) => positions[at]!);
    };
    const { misses } = view.reads;
    for (const column of tested) if (column !== undefined) block.part(column.id);
    if (view.reads.misses === misses && !tested.includes(undefined)) return filter;
    hold(block.length);
    const passes = new Uint8Array(block.length);
    for (let from = 0; from < block.length; from += ROWS_PER_YIELD) {
      const rows = allRows(Math.min(ROWS_PER_YIELD, block.length - from)).map((at) => from + at);
      for (const at of filter(rows)) passes[from + at] = 1;
      yield;
    }
    return (rows) => allRows(rows.length).filter((at) => passes[rows[at]!] === 1);
  };
}

function contains(sorted: Int32Array, row: number): boolean {
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]! < row) low = middle + 1;
    else high = middle;
  }
  return sorted[low] === row;
}
