/**
 * A scan of a columnar replica that returns batches of values, for ordinary operators. It uses late materialization:
 * each column is decoded only for the rows that passed the earlier conditions.
 */

import type { ColumnId, ValueOrPromise } from '../../../base/index.ts';
import {
  type Batch,
  type ColumnInfo,
  type CompiledPredicate,
  compileConjunction,
  type DateTime,
  type Datum,
  type FieldType,
  gatherValues,
  type Operator,
  TARGET_BATCH_BYTES,
  type TimeZone,
  timestampFromUtc,
  type Vector,
} from '../../../engine/index.ts';
import type { ExecutionContext, OperatorFactory } from '../../execution/executor/execution-context.ts';
import type { PhysicalScan } from '../../planning/plan/physical-plan.ts';
import { decodedBytesAt, valuesIn } from '../storage/column.ts';
import type { BlockView, TableView } from '../storage/table-view.ts';
import type { ScanViewLookup } from './scanned-tables.ts';

type ReadValues = (block: BlockView, rows: Int32Array, zone: TimeZone) => Datum[];

interface CompiledScan {
  readonly output: readonly FieldType[];
  readonly batchRows: number;
  readonly columns: readonly ReadValues[];
  /** The ids of the columns whose values can be so long that they limit the rows of a batch. */
  readonly longColumnIds: readonly ColumnId[];
  readonly steps: readonly CompiledPredicate[];
}

export function compileColumnScan(plan: PhysicalScan, viewOf: ScanViewLookup, batchRows: number): OperatorFactory {
  // The views are taken before the query starts.
  viewOf(plan);
  const scan: CompiledScan = {
    output: plan.columns.map(({ type }) => type),
    batchRows,
    columns: plan.offsets.map((offset) => readerOf(plan.table.columns[offset])),
    longColumnIds: plan.offsets.flatMap((offset) => {
      const column = plan.table.columns[offset];
      return column !== undefined && mayBeLong(column.type) ? [column.id] : [];
    }),
    steps: plan.conditions.length === 0 ? [] : compileConjunction(plan.conditions).steps,
  };
  return (context) => new ColumnScan(scan, () => viewOf(plan, context.evaluation), context);
}

const SHORT_STRING_LENGTH = 64;

function mayBeLong({ class: kind, length }: FieldType): boolean {
  return kind === 'json' || kind === 'bytes' || (kind === 'string' && (length < 0 || length > SHORT_STRING_LENGTH));
}

/** An undefined `column` stands for the hidden row id. */
export function readerOf(column: ColumnInfo | undefined): ReadValues {
  if (column === undefined) return (block, rows) => Array.from(rows, (row) => block.handles(row));
  const missing = column.originDefault ?? null;
  const read: ReadValues = (block, rows) => {
    const part = block.part(column.id);
    return part === undefined ? new Array<Datum>(rows.length).fill(missing) : valuesIn(part, rows, 0, 0);
  };
  if (column.type.name !== 'timestamp') return read;
  return (block, rows, zone) =>
    read(block, rows, zone).map((value) => (value === null ? null : timestampFromUtc(value as DateTime, zone)));
}

class ColumnScan implements Operator {
  readonly output: readonly FieldType[];
  readonly #scan: CompiledScan;
  readonly #prunedView: () => TableView;
  #view: TableView = { blocks: [] };
  readonly #context: ExecutionContext;
  #blockIndex = 0;
  /** The visible rows of the current block. */
  #visibleRows: Int32Array | undefined;
  /** The position within the current block's rows. */
  #positionInBlock = 0;

  constructor(scan: CompiledScan, prunedView: () => TableView, context: ExecutionContext) {
    this.output = scan.output;
    this.#scan = scan;
    this.#prunedView = prunedView;
    this.#context = context;
  }

  open(): void {
    this.#view = this.#prunedView();
    this.#blockIndex = 0;
    this.#positionInBlock = 0;
  }

  next(): ValueOrPromise<Batch | null> {
    const { evaluation } = this.#context;
    for (;;) {
      const block = this.#view.blocks[this.#blockIndex];
      if (block === undefined) return null;
      evaluation.checkInterrupted();
      const batch = this.#read(block, this.#nextRows(block));
      if (batch.length > 0) return batch;
      const pause = evaluation.yieldIfDue?.();
      if (pause !== undefined) return pause.then(() => this.next());
    }
  }

  #nextRows(block: BlockView): Int32Array {
    const from = this.#positionInBlock;
    if (from === 0) this.#visibleRows = block.rows;
    const rows = this.#visibleRows;
    const count = rows?.length ?? block.length;
    const to = this.#endOfBatch(block, from, Math.min(from + this.#scan.batchRows, count));
    this.#positionInBlock = to;
    if (to === count) {
      this.#blockIndex++;
      this.#positionInBlock = 0;
    }
    if (rows !== undefined) return rows.subarray(from, to);
    const selection = new Int32Array(to - from);
    for (let i = 0; i < selection.length; i++) selection[i] = from + i;
    return selection;
  }

  /** Returns `limit`, or the earlier position at which the values fill a batch. */
  #endOfBatch(block: BlockView, from: number, limit: number): number {
    const parts = this.#scan.longColumnIds.flatMap((id) => block.part(id) ?? []);
    if (parts.length === 0) return limit;
    let to = from;
    for (let bytes = 0; to < limit && bytes < TARGET_BATCH_BYTES; to++) {
      for (const part of parts) bytes += decodedBytesAt(part, this.#visibleRows?.[to] ?? to);
    }
    return to;
  }

  #read(block: BlockView, all: Int32Array): Batch {
    const { columns, steps, output } = this.#scan;
    const { evaluation } = this.#context;
    let rows = all;
    const read: (Datum[] | undefined)[] = new Array(columns.length);
    const vector = (at: number): Vector => ({ kind: 'plain', type: output[at]!, values: read[at] ?? [] });
    const readColumn = (at: number): void => {
      read[at] ??= columns[at]!(block, rows, evaluation.timeZone);
    };
    for (const step of steps) {
      step.columns.forEach(readColumn);
      const passing = step.select({ length: rows.length, columns: columns.map((_, at) => vector(at)) }, evaluation);
      if (passing.length === rows.length) continue;
      rows = Int32Array.from(passing, (row) => rows[row]!);
      for (const [at, values] of read.entries()) if (values !== undefined) read[at] = gatherValues(values, passing);
      if (rows.length === 0) break;
    }
    if (rows.length > 0) columns.forEach((_, at) => void readColumn(at));
    return { length: rows.length, columns: columns.map((_, at) => vector(at)) };
  }

  close(): void {
    this.#blockIndex = this.#view.blocks.length;
  }
}
