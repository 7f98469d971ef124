/**
 * A batched index nested-loop join. For each batch of left rows, it reads the matching key ranges of the right side
 * together and hash-joins the two. Rows keep the order of the left side, unless a batch's matches spill to disk. If
 * the plan relies on the order, such a batch is joined again in halves.
 */

import type { KeyRange, ValueOrPromise } from '../../../base/index.ts';
import {
  type Batch,
  type FieldType,
  HashJoin,
  type JoinOptions,
  type Operator,
  RowStore,
  sliceBatch,
  yieldOrInterrupt,
} from '../../../engine/index.ts';
import {
  type PhysicalIndexJoin,
  type PhysicalPlan,
  type PhysicalScan,
  physicalChildren,
} from '../../planning/plan/physical-plan.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { hasExpensiveCall } from './expensive-calls.ts';
import { compileJoinOptions } from './join-options.ts';
import { endsLater, unionOfRanges } from './key-limits.ts';
import { compileRanges, type KeyRangeBuilder } from './key-ranges.ts';
import { OneBatch } from './one-batch.ts';
import { rowLocks } from './scan-locker.ts';
import type { RowGoal } from './scan-operator.ts';

const MAX_OUTER_BATCH_ROWS = 1024;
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
  const compiled = { plan, options, left, right, ranges: compileRanges(scan), maxTogether, output };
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
  /** The left rows that must be joined again in smaller batches. The last one comes first. */
  readonly #outerBatchesToRetry: Batch[] = [];
  #isAtEnd = false;
  /** The target batch size. It starts small, in case the consumer needs only a few rows. */
  #outerBatchRows = 1;

  constructor(join: CompiledIndexJoin, context: ExecutionContext) {
    this.#join = join;
    this.#context = context;
    this.#left = join.left(context);
    this.output = join.output;
  }

  open(): ValueOrPromise<void> {
    return this.#left.open();
  }

  async next(): Promise<Batch | null> {
    for (;;) {
      const answer = (await this.#currentHashJoin?.next()) ?? null;
      if (answer !== null) return answer;
      await this.#endBatch();
      const batch = this.#outerBatchesToRetry.pop() ?? (await this.#nextOuterBatch());
      if (batch === null) return null;
      await yieldOrInterrupt(this.#context.evaluation);
      const { right, options, plan } = this.#join;
      this.#context.runtimeScanRanges.set(plan.number, this.#rangesFor(batch));
      this.#currentHashJoin = new HashJoin(
        new OneBatch(this.#left.output, batch),
        right(this.#context),
        options,
        this.#context.evaluation,
      );
      await this.#currentHashJoin.open();
      const first = await this.#currentHashJoin.next();
      if (plan.keepsOrder === true && this.#currentHashJoin.hasSpilled && batch.length > 1) {
        const middle = batch.length >> 1;
        this.#outerBatchesToRetry.push(sliceBatch(batch, middle, batch.length), sliceBatch(batch, 0, middle));
      } else if (first !== null) return first;
      await this.#endBatch();
    }
  }

  async #endBatch(): Promise<void> {
    await this.#currentHashJoin?.close();
    this.#currentHashJoin = undefined;
  }

  /** Returns the next left batch. Small batches, such as those after a selective filter, are combined. */
  async #nextOuterBatch(): Promise<Batch | null> {
    const first = this.#isAtEnd ? null : await this.#left.next();
    if (first === null) return null;
    const wanted = this.#outerBatchRows;
    this.#outerBatchRows = Math.min(this.#join.maxTogether, BATCH_GROWTH_FACTOR * Math.max(wanted, first.length));
    if (first.length >= wanted) return first;
    const rows = new RowStore(this.#left.output);
    for (let batch: Batch | null = first; batch !== null; batch = await this.#left.next()) {
      rows.append(batch);
      if (rows.length >= wanted) return rows.view();
    }
    this.#isAtEnd = true;
    return rows.view();
  }

  /** Returns the ranges for a batch in key order, without duplicates. */
  #rangesFor(batch: Batch): readonly KeyRange[] {
    const { plan, ranges } = this.#join;
    const { evaluation, parameters } = this.#context;
    const found = new Map<string, KeyRange>();
    for (let row = 0; row < batch.length; row++) {
      for (const { column, slot } of plan.bindings) parameters[slot] = batch.columns[column]?.values[row] ?? null;
      for (const range of ranges(evaluation)) {
        const known = found.get(range.start);
        if (known === undefined || endsLater(range, known)) found.set(range.start, range);
      }
    }
    // Overlapping ranges are merged, so that no pair is read twice.
    return unionOfRanges([...found.values()]);
  }

  async close(): Promise<void> {
    await this.#currentHashJoin?.close();
    await this.#left.close();
  }
}
