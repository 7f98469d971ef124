/**
 * Reads the input rows of a write statement. They are streamed in batches, unless the changes could affect rows that
 * are still to be read (the Halloween problem). In that case all rows are buffered first, and spill to disk if
 * necessary.
 */

import { chain, isPromise, type ValueOrPromise, withCleanup } from '../../../base/index.ts';
import {
  type Batch,
  batchBytes,
  type Datum,
  type EvaluationContext,
  nullRow,
  type Operator,
  RetainedSizeEstimator,
  SpillableRowBuffer,
} from '../../../engine/index.ts';
import { type PhysicalPlan, physicalChildren } from '../../planning/plan/physical-plan.ts';
import { historicalSnapshotOf } from '../../schema/catalog/versions/past-schema.ts';
import { partitionFunction } from '../../schema/partition/partition-function.ts';

export type Row = Datum[];

/** Smaller batches skip the check for yielding, which reads the clock. */
const MIN_ROWS_TO_YIELD = 16;
const MIN_COALESCED_ROWS = 128;
const MAX_COALESCED_BYTES = 1 << 20;

/**
 * Passes each batch of `operator` to `take`, which may retain it, and waits for `take` before reading the next. It
 * stays synchronous if nothing waits, and always closes the operator.
 */
export function eachBatch(
  operator: Operator,
  evaluation: EvaluationContext,
  take: (batch: Batch) => ValueOrPromise<void>,
): ValueOrPromise<void> {
  try {
    const opened = operator.open();
    if (isPromise(opened)) return eachBatchAsync(operator, evaluation, take, opened);
    for (;;) {
      const batch = operator.next();
      if (isPromise(batch)) return eachBatchAsync(operator, evaluation, take, batch);
      if (batch === null) break;
      const pending = take(batch) ?? yieldAfterBatch(batch, evaluation);
      if (pending !== undefined) return eachBatchAsync(operator, evaluation, take, pending);
    }
  } catch (error) {
    return chain(operator.close(), () => {
      throw error;
    });
  }
  return operator.close();
}

async function eachBatchAsync(
  operator: Operator,
  evaluation: EvaluationContext,
  take: (batch: Batch) => ValueOrPromise<void>,
  pending: Promise<unknown>,
): Promise<void> {
  try {
    let batch = (await pending) as Batch | null | undefined;
    for (;;) {
      batch = batch === undefined ? await operator.next() : batch;
      if (batch === null) return;
      await take(batch);
      await yieldAfterBatch(batch, evaluation);
      batch = undefined;
    }
  } finally {
    await operator.close();
  }
}

function yieldAfterBatch(batch: Batch, evaluation: EvaluationContext): Promise<void> | undefined {
  return batch.length < MIN_ROWS_TO_YIELD ? undefined : evaluation.yieldIfDue?.();
}

/** Buffers all rows and then calls `use`, which may read them more than once. */
export function withBufferedRows<T>(
  operator: Operator,
  evaluation: EvaluationContext,
  use: (rows: SpillableRowBuffer) => ValueOrPromise<T>,
): ValueOrPromise<T> {
  const held = new SpillableRowBuffer(operator.output, evaluation);
  let done: ValueOrPromise<T>;
  try {
    done = chain(
      eachBatch(operator, evaluation, (batch) => held.append(batch)),
      () => use(held),
    );
  } catch (error) {
    return chain(held.close(), () => {
      throw error;
    });
  }
  return isPromise(done) ? withCleanup(done, () => held.close()) : chain(held.close(), () => done);
}

/** Returns all rows of an operator, and charges their memory to the statement. */
export function allRows(operator: Operator, evaluation: EvaluationContext): ValueOrPromise<Row[]> {
  const all: Row[] = [];
  const sizeEstimator = new RetainedSizeEstimator();
  const done = eachBatch(operator, evaluation, (batch) => {
    if (batch.length >= MIN_ROWS_TO_YIELD) evaluation.memory.consume(sizeEstimator.addedBytes(batch));
    for (const row of rowsOf(batch)) all.push(row);
  });
  return chain(done, () => all);
}

/**
 * Coalesces small batches for a consumer whose calls each cost a network round trip. Call `end` after the last batch.
 */
export class RowCoalescer {
  readonly #consumeRows: (rows: readonly Row[]) => ValueOrPromise<void>;
  #rows: Row[] = [];
  #bytes = 0;

  constructor(take: (rows: readonly Row[]) => ValueOrPromise<void>) {
    this.#consumeRows = take;
  }

  add(batch: Batch): ValueOrPromise<void> {
    this.#bytes += batchBytes(batch);
    for (const row of rowsOf(batch)) this.#rows.push(row);
    if (this.#rows.length >= MIN_COALESCED_ROWS || this.#bytes >= MAX_COALESCED_BYTES) return this.end();
  }

  end(): ValueOrPromise<void> {
    const rows = this.#rows;
    this.#rows = [];
    this.#bytes = 0;
    if (rows.length > 0) return this.#consumeRows(rows);
  }
}

export function rowsOf({ columns, length }: Batch): Row[] {
  const rows: Row[] = [];
  const nulls = nullRow(columns.length);
  for (let i = 0; i < length; i++) rows.push(nulls.slice());
  for (let c = 0; c < columns.length; c++) {
    const { values } = columns[c]!;
    for (let i = 0; i < length; i++) rows[i]![c] = values[i] as Datum;
  }
  return rows;
}

/**
 * Returns whether rows may be changed while later ones are still to be read. That holds for a single range of one
 * table, because a scan sees the data as of its start. `changed` lists the modified columns: a row whose key moves
 * could be found again in a later range.
 */
export function mayChangeWhileRead(plan: PhysicalPlan, changed: ReadonlySet<number>): boolean {
  switch (plan.kind) {
    case 'filter':
    case 'project':
    case 'limit':
      return mayChangeWhileRead(plan.child, changed);
    case 'apply':
      // A stored function in WHERE sees the rows that have been changed so far.
      return (
        (plan.right.kind === 'stored-call' || plan.right.kind === 'values') && mayChangeWhileRead(plan.left, changed)
      );
    case 'point-get':
      return true;
    case 'scan': {
      const keys = plan.table.indexes.filter((index) => index.primary || index === plan.index);
      const deciding = plan.table.partitioning === undefined ? [] : partitionFunction(plan.table).offsets;
      const moves =
        deciding.some((offset) => changed.has(offset)) ||
        keys.some((key) => key.columns.some(({ columnOffset }) => changed.has(columnOffset)));
      return !moves && plan.ranges.points.every(({ values }) => values.length === 1);
    }
    default:
      return false;
  }
}

/** Returns whether the plan reads the table's current rows, not counting its initial subqueries. */
export function readsTable(plan: PhysicalPlan, tableId: number): boolean {
  const access = plan.kind === 'reader' ? plan.scan : plan;
  if (access.kind === 'scan' || access.kind === 'point-get') {
    if (access.table.id === tableId && historicalSnapshotOf(access.table) === undefined) return true;
  }
  return physicalChildren(plan).some((child) => readsTable(child, tableId));
}
