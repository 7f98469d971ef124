/**
 * Decodes batches of rows that the storage returns in their encoded form (`PackedRows`), with late materialization. The
 * columns of the first condition are decoded for all rows. Every other column is decoded only for the rows that have
 * passed the conditions so far.
 */

import {
  type Batch,
  batchOf,
  type CompiledConjunction,
  type EvaluationContext,
  emptyVectors,
  gatherValues,
  type PackedRows,
  type PackedRowsToColumns,
  packedAppender,
  plainVector,
  type TopNCutoff,
  type Vector,
} from '../../../engine/index.ts';
import type { PhysicalScan } from '../../planning/plan/physical-plan.ts';

/** The rows that pass, both decoded and in packed form. */
export interface FilteredRows {
  readonly batch: Batch;
  readonly rows: PackedRows;
}

/** Rows beyond `bound`, the current top-N threshold, are dropped. */
export type PackedReader = (rows: PackedRows, evaluation: EvaluationContext, bound?: TopNCutoff) => FilteredRows;

interface DecodeFilterStep {
  /** The columns that no earlier step has decoded. */
  readonly columns: readonly number[];
  readonly append: PackedRowsToColumns;
  readonly select: CompiledConjunction['select'] | undefined;
  /** This step decodes the column that is compared with the bound. */
  readonly isBounded?: boolean;
}

export function packedReader(
  plan: PhysicalScan,
  conditions: CompiledConjunction | undefined,
  boundedColumn?: number,
): PackedReader {
  const types = plan.columns.map((column) => column.type);
  let steps: readonly DecodeFilterStep[] | undefined;
  return (packed, evaluation, bound) => {
    steps ??= decodeFilterSteps(plan, conditions, boundedColumn);
    let rows = packed;
    const columns: Vector[] = types.map((type) => ({ kind: 'plain', type, values: [] }));
    for (const step of steps) {
      const vectors = emptyVectors(step.columns.length);
      step.append(vectors, rows, evaluation.timeZone);
      for (const [i, column] of step.columns.entries()) columns[column] = plainVector(types[column]!, vectors[i]!);
      const batch = { length: rows.count, columns };
      const passing = step.isBounded === true ? bound?.candidateRows(batch) : step.select?.(batch, evaluation);
      if (passing === undefined || passing.length === rows.count) continue;
      rows = rowsAt(rows, passing);
      if (rows.count === 0) return { batch: batchOf(emptyVectors(types.length), types, 0), rows };
      for (const [at, { type, values }] of columns.entries()) {
        if (values.length > 0) columns[at] = plainVector(type, gatherValues(values, passing));
      }
    }
    return { batch: { length: rows.count, columns }, rows };
  };
}

/**
 * Returns the decoding steps. An index entry can only be decoded from its start, so all its columns are decoded at
 * once.
 */
function decodeFilterSteps(
  { table, index, offsets }: PhysicalScan,
  conditions: CompiledConjunction | undefined,
  boundedColumn: number | undefined,
): readonly DecodeFilterStep[] {
  const all = offsets.map((_, column) => column);
  const left = new Set(all);
  const reading = (needed: readonly number[], select?: DecodeFilterStep['select']): DecodeFilterStep => {
    const columns = needed.filter((column) => left.has(column));
    for (const column of columns) left.delete(column);
    const wanted = columns.map((column) => offsets[column]!);
    return { columns, append: packedAppender(table, index, wanted), select };
  };
  if (index !== undefined) return [reading(all, conditions?.select)];
  const steps = (conditions?.steps ?? []).map(({ columns, select }) => reading(columns, select));
  if (boundedColumn !== undefined) steps.push({ ...reading([boundedColumn]), isBounded: true });
  return left.size === 0 ? steps : [...steps, reading(all)];
}

/** Keeps only the wanted rows. It compacts in place, because the others are no longer needed. */
function rowsAt({ bytes, places }: PackedRows, wanted: readonly number[]): PackedRows {
  let kept = 0;
  for (const row of wanted) {
    const at = 4 * row;
    places[kept++] = places[at]!;
    places[kept++] = places[at + 1]!;
    places[kept++] = places[at + 2]!;
    places[kept++] = places[at + 3]!;
  }
  return { bytes, places, count: wanted.length };
}
