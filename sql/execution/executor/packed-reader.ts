/**
 * Decodes batches of rows that the storage returns in their encoded form (`UndecodedRows`), with late materialization. The
 * columns of the first condition are decoded for all rows. Every other column is decoded only for the rows that have
 * passed the conditions so far, and that no OFFSET discards. Rows that go straight to the client are not decoded at all.
 */

import {
  type Batch,
  type CompiledConjunction,
  type Datum,
  type EvaluationContext,
  emptyVectors,
  type FieldType,
  gatherValues,
  LARGE_JSON_BYTES,
  nullRow,
  type PackedRowsToColumns,
  packedAppender,
  plainVector,
  StoredBatch,
  type StoredLayout,
  type TopNCutoff,
  type UndecodedRows,
  type Vector,
} from '../../../engine/index.ts';
import type { PageSizer } from '../../../tikv-lite/index.ts';
import type { PhysicalScan } from '../../planning/plan/physical-plan.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';

/** The rows that pass, both decoded and in encoded form. */
export interface FilteredRows {
  readonly batch: Batch;
  readonly rows: UndecodedRows;
}

/** What the operators above a scan do with its next rows. */
export interface RowUse {
  /** Set if the consumer holds a batch of each of many scans. */
  readonly pageSizer?: PageSizer | undefined;
  /** The current top-N threshold. Rows beyond it are dropped. */
  readonly bound: TopNCutoff | undefined;
  /** So many of the next rows that pass need only the columns of `PhysicalScan.discarded`. The others are NULL. */
  discardedRows: number;
  /** The rows are sent to the client as they are. */
  readonly isResult: boolean;
}

/** It releases the rows, unless the batch takes them over or the caller `keepsRows`. It counts `discardedRows` down. */
export type PackedReader = (
  rows: UndecodedRows,
  evaluation: EvaluationContext,
  use: RowUse,
  keepsRows?: boolean,
) => FilteredRows;

/** Fewer rows are decoded sooner than they are copied. */
const MIN_STORED_BATCH_ROWS = 4;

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
  let steps: DecodingSteps | undefined;
  let stored: StoredLayout | null | undefined;
  return (all, evaluation, use, keepsRows) => {
    steps ??= decodingSteps(plan, conditions, boundedColumn);
    const { timeZone } = evaluation;
    const columns: Vector[] = types.map((type) => ({ kind: 'plain', type, values: NO_VALUES }));
    const rows = filterRows(steps.filters, all, columns, evaluation, use.bound);
    const discarded = Math.min(use.discardedRows, rows.count);
    use.discardedRows -= discarded;
    if (use.isResult && rows.count - discarded >= MIN_STORED_BATCH_ROWS) {
      if (stored === undefined) stored = storedLayoutOf(plan, types);
      if (stored !== null && !hasLargeRow(rows)) return { batch: new StoredBatch(rows, stored, timeZone), rows };
    }
    const { rest } = steps;
    const vectors = discarded === 0 ? emptyVectors(rest.columns.length) : rest.columns.map(() => nullRow(discarded));
    if (discarded < rows.count) rest.append(vectors, discarded === 0 ? rows : rowsFrom(rows, discarded), timeZone);
    setColumns(columns, rest, vectors);
    const batch = { length: rows.count, columns };
    if (keepsRows !== true && 'bytes' in all) all.release?.();
    return { batch, rows };
  };
}

/** Stands for a column that is not decoded yet. It is never changed. */
const NO_VALUES: Datum[] = emptyVectors(1)[0]!;

function setColumns(columns: Vector[], step: DecodeFilterStep, vectors: readonly Datum[][]): void {
  for (let i = 0; i < vectors.length; i++) {
    const column = step.columns[i]!;
    columns[column] = plainVector(columns[column]!.type, vectors[i]!);
  }
}

/** Returns the rows that pass, and puts the values that it has decoded for them into `columns`. */
function filterRows(
  steps: readonly DecodeFilterStep[],
  all: UndecodedRows,
  columns: Vector[],
  evaluation: EvaluationContext,
  bound: TopNCutoff | undefined,
): UndecodedRows {
  let rows = all;
  for (const step of steps) {
    const vectors = emptyVectors(step.columns.length);
    step.append(vectors, rows, evaluation.timeZone);
    setColumns(columns, step, vectors);
    if (rows.count === 0) continue;
    const batch = { length: rows.count, columns };
    const passing = step.isBounded === true ? bound?.candidateRows(batch) : step.select?.(batch, evaluation);
    if (passing === undefined || passing.length === rows.count) continue;
    rows = rowsAt(rows, passing);
    for (let at = 0; at < columns.length; at++) {
      const { type, values } = columns[at]!;
      if (values.length > 0) columns[at] = plainVector(type, gatherValues(values, passing));
    }
  }
  return rows;
}

/** Returns null if the rows are no records, or have no string that could be copied. */
function storedLayoutOf(
  { table, index, covering, offsets }: PhysicalScan,
  types: readonly FieldType[],
): StoredLayout | null {
  if ((index !== undefined && covering) || offsets.includes(-1)) return null;
  if (!types.some((type) => type.class === 'string' || type.class === 'bytes')) return null;
  return { decoder: tableCodec(table).decoder(offsets), types };
}

/** A large row may have a JSON document that must be formatted in time slices. */
function hasLargeRow({ places, count }: UndecodedRows): boolean {
  for (let at = 2; at < 4 * count; at += 4) if (places[at + 1]! - places[at]! >= LARGE_JSON_BYTES) return true;
  return false;
}

interface DecodingSteps {
  readonly filters: readonly DecodeFilterStep[];
  /** Decodes the columns that the filters leave. */
  readonly rest: DecodeFilterStep;
}

/**
 * Returns the decoding steps. An index entry can only be decoded from its start, so all its columns are decoded at
 * once.
 */
function decodingSteps(
  plan: PhysicalScan,
  conditions: CompiledConjunction | undefined,
  boundedColumn: number | undefined,
): DecodingSteps {
  const { table, offsets, discarded } = plan;
  const index = plan.covering ? plan.index : undefined;
  const all = offsets.map((_, column) => column);
  const left = new Set(all);
  const reading = (needed: readonly number[], select?: DecodeFilterStep['select']): DecodeFilterStep => {
    const columns = needed.filter((column) => left.has(column));
    for (const column of columns) left.delete(column);
    const wanted = columns.map((column) => offsets[column]!);
    return { columns, append: packedAppender(table, index, wanted), select };
  };
  if (index !== undefined) return { filters: [reading(all, conditions?.select)], rest: reading([]) };
  const filters = (conditions?.steps ?? []).map(({ columns, select }) => reading(columns, select));
  if (boundedColumn !== undefined) filters.push({ ...reading([boundedColumn]), isBounded: true });
  if (discarded !== undefined) filters.push(reading(discarded.neededColumns));
  return { filters, rest: reading(all) };
}

/** Keeps only the wanted rows. It compacts in place, because the others are no longer needed. */
function rowsAt(rows: UndecodedRows, wanted: readonly number[]): UndecodedRows {
  const { places } = rows;
  let kept = 0;
  for (const row of wanted) {
    const at = 4 * row;
    places[kept++] = places[at]!;
    places[kept++] = places[at + 1]!;
    places[kept++] = places[at + 2]!;
    places[kept++] = places[at + 3]!;
  }
  const count = wanted.length;
  if ('bytes' in rows) return { bytes: rows.bytes, places: rows.places, count, release: () => rows.release?.() };
  const { buffers } = rows;
  for (let i = 0; i < count; i++) {
    buffers[2 * i] = buffers[2 * wanted[i]!]!;
    buffers[2 * i + 1] = buffers[2 * wanted[i]! + 1]!;
  }
  return { buffers, places: rows.places, count };
}

function rowsFrom(rows: UndecodedRows, first: number): UndecodedRows {
  const count = rows.count - first;
  if ('bytes' in rows) return { bytes: rows.bytes, places: rows.places.subarray(4 * first), count };
  return { buffers: rows.buffers.slice(2 * first), places: rows.places.slice(4 * first), count };
}
