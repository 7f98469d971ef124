/**
 * A batched index nested-loop join. For each batch of left rows, it reads the matching key ranges of the right side
 * together and hash-joins the two. Rows keep the order of the left side, unless a batch's matches spill to disk. If
 * the plan relies on the order, such a batch is joined again in halves.
 */

import { chain, isPromise, type KeyRange, type ValueOrPromise } from '../../../base/index.ts';
import {
  type Batch,
  batchBytes,
  type Datum,
  type FieldType,
  HashJoin,
  type JoinOptions,
  newInt32s,
  type Operator,
  RowStore,
  sliceBatch,
  yieldOrInterrupt,
} from '../../../engine/index.ts';
import { BATCH_BYTES } from '../../../tikv-lite/index.ts';
import {
  type PhysicalIndexJoin,
  type PhysicalPlan,
  type PhysicalScan,
  physicalChildren,
} from '../../planning/plan/physical-plan.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { hasExpensiveCall } from './expensive-calls.ts';
import { compileJoinOptions } from './join-options.ts';
import { unionOfRanges } from './key-limits.ts';
import { compileRanges, type KeyRangeBuilder } from './key-ranges.ts';
import { OneBatch } from './one-batch.ts';
import { rowLocks } from './scan-locker.ts';
import type { RowGoal } from './scan-operator.ts';

const MAX_OUTER_BATCH_ROWS = 1024;
const MIN_OUTER_BATCH_ROWS = 8;
const BATCH_GROWTH_FACTOR = 4;

/** The state that all executions of one join share. */
interface CompiledIndexJoin {
  readonly plan: PhysicalIndexJoin;
  readonly options: JoinOptions;
  readonly left: OperatorFactory;
  readonly right: OperatorFactory;
  readonly ranges: KeyRangeBuilder;
  /** The maximum number of left rows to combine into one batch. */
  readonly maxTogether: number;
  /** Set if the join may stop early, so that it takes no more left rows than it needs. */
  readonly goal: RowGoal | undefined;
  /** The types of the output columns. */
  readonly output: readonly FieldType[];
}

export function compileIndexJoin(
  plan: PhysicalIndexJoin,
  left: OperatorFactory,
  right: OperatorFactory,
  goal: RowGoal | undefined,
): OperatorFactory {
  const scan = findInnerScan(plan.right, plan.number) as PhysicalScan;
  const output = plan.columns.map((column) => column.type);
  const options = compileJoinOptions(plan);
  // Reading ahead under a LIMIT would lock rows that the statement does not return.
  const locksUnderLimit = goal !== undefined && rowLocks(plan.left).length > 0;
  const maxTogether = hasExpensiveCall(plan) || locksUnderLimit || plan.keepsOrder === true ? 1 : MAX_OUTER_BATCH_ROWS;
  const compiled = {
    plan,
    options,
    left,
    right,
    ranges: compileRanges(scan),
    maxTogether,
    goal: plan.keepsOrder === true ? goal : undefined,
    output,
  };
  return (context) => new IndexJoin(compiled, context);
}

function findInnerScan(plan: PhysicalPlan, number: number): PhysicalScan | undefined {
  const scan = plan.kind === 'reader' ? plan.scan : plan;
  if (scan.kind === 'scan') return scan.givenBy === number ? scan : undefined;
  return physicalChildren(plan)
    .map((child) => findInnerScan(child, number))
    .find((found) => found !== undefined);
}

class IndexJoin implements Operator {
  readonly output: readonly FieldType[];
  readonly #join: CompiledIndexJoin;
  readonly #context: ExecutionContext;
  readonly #left: Operator;
  /** The hash join for the current batch of left rows. */
  #currentHashJoin: HashJoin | undefined;
  /** The left rows that were read ahead, or must be joined again in smaller batches. The last one comes first. */
  readonly #outerBatchesToRetry: Batch[] = [];
  #isAtEnd = false;
  /** The target batch size. It starts small, in case the consumer needs only a few rows. */
  #outerBatchRows = 1;
  /** The left rows of the current hash join, until it has returned its first batch. */
  #unprobedBatch: Batch | undefined;
  #joinedLeftRows = 0;
  #returnedRows = 0;

  constructor(join: CompiledIndexJoin, context: ExecutionContext) {
    this.#join = join;
    this.#context = context;
    this.#left = join.left(context);
    this.output = join.output;
  }

  open(): ValueOrPromise<void> {
    return this.#left.open();
  }

  next(): ValueOrPromise<Batch | null> {
    for (;;) {
      const step =
        this.#currentHashJoin === undefined ? this.#startBatch() : this.#continueBatch(this.#currentHashJoin);
      if (isPromise(step)) return step.then((late) => (late === undefined ? this.next() : late));
      if (step !== undefined) return step;
    }
  }

  /** Returns null if there are no more left rows. */
  #startBatch(): ValueOrPromise<null | undefined> {
    return chain(this.#outerBatchesToRetry.pop() ?? this.#nextOuterBatch(), (whole) => {
      if (whole === null) return null;
      const { right, options, plan } = this.#join;
      const { evaluation, runtimeScanRanges } = this.#context;
      const batch = this.#neededRows(whole);
      return chain(this.#joinedLeftRows === 0 ? undefined : yieldOrInterrupt(evaluation), () => {
        runtimeScanRanges.set(plan.number, this.#rangesFor(batch));
        const left = new OneBatch(this.#left.output, batch);
        this.#currentHashJoin = new HashJoin(left, right(this.#context), options, evaluation);
        this.#unprobedBatch = batch;
        this.#joinedLeftRows += batch.length;
        return chain(this.#currentHashJoin.open(), () => undefined);
      });
    });
  }

  /** Returns the rows that are still wanted, and keeps the others for later. Batches grow with the rows that had no match. */
  #neededRows(batch: Batch): Batch {
    const missing = (this.#join.goal?.(this.#context) ?? Number.POSITIVE_INFINITY) - this.#returnedRows;
    const size = Math.max(MIN_OUTER_BATCH_ROWS, missing, this.#joinedLeftRows - (missing > 0 ? this.#returnedRows : 0));
    if (batch.length <= size) return batch;
    this.#outerBatchesToRetry.push(sliceBatch(batch, size, batch.length));
    return sliceBatch(batch, 0, size);
  }

  /** Returns undefined after the last rows of the current left batch. */
  #continueBatch(join: HashJoin): ValueOrPromise<Batch | undefined> {
    return chain(join.next(), (rows) => {
      const batch = this.#unprobedBatch;
      this.#unprobedBatch = undefined;
      if (batch !== undefined && batch.length > 1 && this.#join.plan.keepsOrder === true && join.hasSpilled) {
        const middle = batch.length >> 1;
        this.#outerBatchesToRetry.push(sliceBatch(batch, middle, batch.length), sliceBatch(batch, 0, middle));
      } else if (rows !== null) {
        this.#returnedRows += rows.length;
        return rows;
      }
      this.#currentHashJoin = undefined;
      return chain(join.close(), () => undefined);
    });
  }

  /** Returns the next left batch. Small batches, such as those after a selective filter, are combined. */
  #nextOuterBatch(): ValueOrPromise<Batch | null> {
    return chain(this.#isAtEnd ? null : this.#left.next(), (first) => {
      if (first === null) return null;
      const wanted = this.#outerBatchRows;
      this.#outerBatchRows = Math.min(this.#join.maxTogether, BATCH_GROWTH_FACTOR * Math.max(wanted, first.length));
      return first.length >= wanted ? first : this.#combineOuterBatches(first, wanted);
    });
  }

  async #combineOuterBatches(first: Batch, wanted: number): Promise<Batch> {
    const rows = new RowStore(this.#left.output);
    let bytes = 0;
    for (let batch: Batch | null = first; batch !== null; batch = await this.#left.next()) {
      rows.append(batch);
      bytes += batchBytes(batch);
      this.#context.evaluation.memory.holdInTransit?.(this.#join, bytes);
      if (rows.length >= wanted || bytes >= BATCH_BYTES) return rows.view();
    }
    this.#isAtEnd = true;
    return rows.view();
  }

  /** Returns the ranges for a batch in key order, without duplicates. */
  #rangesFor(batch: Batch): readonly KeyRange[] {
    const { plan, ranges } = this.#join;
    const { evaluation, parameters } = this.#context;
    const found: KeyRange[] = [];
    const [only, second] = plan.bindings;
    const numbers = only && second === undefined ? distinctNumbers(batch.columns[only.column]!.values) : undefined;
    for (let row = 0; row < (numbers ?? batch).length; row++) {
      if (numbers !== undefined) parameters[only!.slot] = numbers[row]!;
      else for (const { column, slot } of plan.bindings) parameters[slot] = batch.columns[column]?.values[row] ?? null;
      for (const range of ranges(evaluation)) found.push(range);
    }
    // Overlapping ranges are merged, so that no pair is read twice.
    return unionOfRanges(found);
  }

  close(): ValueOrPromise<void> {
    return chain(this.#currentHashJoin?.close(), () => this.#left.close());
  }
}

/**
 * Returns the distinct values in ascending order, with NULL first, or undefined unless all are small integers. Numbers
 * sort much faster than their keys, which then come out in order.
 */
function distinctNumbers(values: readonly Datum[]): readonly (number | null)[] | undefined {
  if (values.length < MIN_OUTER_BATCH_ROWS) return undefined;
  const numbers = newInt32s(values.length);
  let count = 0;
  for (const value of values) {
    if (typeof value === 'number' && (value | 0) === value) numbers[count++] = value;
    else if (value !== null) return undefined;
  }
  const distinct: (number | null)[] = count < values.length ? [null] : [];
  for (const value of numbers.subarray(0, count).sort()) if (value !== distinct.at(-1)) distinct.push(value);
  return distinct;
}
