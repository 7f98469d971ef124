/**
 * Joins batch by batch: each batch of left rows says which keys of the right side it needs, these are read together, and a
 * hash join over both answers. Rows come in the order of the left side unless a batch finds more than memory has room for.
 */

import type { KeyRange, ValueOrPromise } from '../../base/index.ts';
import { type Batch, type FieldType, HashJoin, type JoinOptions, type Operator, RowStore } from '../../engine/index.ts';
import {
  type PhysicalIndexJoin,
  type PhysicalPlan,
  type PhysicalScan,
  physicalChildren,
} from '../plan/physical-plan.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { callsLong } from './expensive-calls.ts';
import { compileJoinOptions } from './join-options.ts';
import { compileRanges, type RangeFunction } from './key-ranges.ts';

const MAX_TOGETHER = 1024;
const GROWTH = 4;

/** What all executions of one join share. */
interface CompiledIndexJoin {
  readonly plan: PhysicalIndexJoin;
  readonly options: JoinOptions;
  readonly left: OperatorFactory;
  readonly right: OperatorFactory;
  readonly ranges: RangeFunction;
  /** Left rows to put together at most. */
  readonly maxTogether: number;
  /** Of the rows that it answers. */
  readonly output: readonly FieldType[];
}

export function compileIndexJoin(
  plan: PhysicalIndexJoin,
  left: OperatorFactory,
  right: OperatorFactory,
): OperatorFactory {
  const scan = scanOf(plan.right, plan.number) as PhysicalScan;
  const output = plan.columns.map((column) => column.type);
  const options = compileJoinOptions(plan);
  const maxTogether = callsLong(plan) ? 1 : MAX_TOGETHER;
  const compiled = { plan, options, left, right, ranges: compileRanges(scan), maxTogether, output };
  return (context) => new IndexJoin(compiled, context);
}

function scanOf(plan: PhysicalPlan, number: number): PhysicalScan | undefined {
  const scan = plan.kind === 'reader' ? plan.scan : plan;
  if (scan.kind === 'scan') return scan.givenBy === number ? scan : undefined;
  return physicalChildren(plan)
    .map((child) => scanOf(child, number))
    .find((found) => found !== undefined);
}

class IndexJoin implements Operator {
  readonly output: readonly FieldType[];
  readonly #join: CompiledIndexJoin;
  readonly #context: ExecutionContext;
  readonly #left: Operator;
  /** Of the present batch of left rows. */
  #current: Operator | undefined;
  #isAtEnd = false;
  /** Rows to read for together: few at first, for whoever wants no more. */
  #wanted = 1;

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
      const answer = (await this.#current?.next()) ?? null;
      if (answer !== null) return answer;
      await this.#current?.close();
      this.#current = undefined;
      const batch = await this.#nextLeft();
      if (batch === null) return null;
      this.#context.evaluation.checkInterrupted();
      await this.#context.evaluation.yieldIfDue?.();
      const { right, options, plan } = this.#join;
      this.#context.givenRanges.set(plan.number, this.#rangesFor(batch));
      this.#current = new HashJoin(
        new GivenRows(this.#left.output, batch),
        right(this.#context),
        options,
        this.#context.evaluation,
      );
      await this.#current.open();
    }
  }

  /** Where conditions leave a handful of rows of each batch, several are put together. */
  async #nextLeft(): Promise<Batch | null> {
    const first = this.#isAtEnd ? null : await this.#left.next();
    if (first === null) return null;
    const wanted = this.#wanted;
    this.#wanted = Math.min(this.#join.maxTogether, GROWTH * Math.max(wanted, first.length));
    if (first.length >= wanted) return first;
    const rows = new RowStore(this.#left.output);
    for (let batch: Batch | null = first; batch !== null; batch = await this.#left.next()) {
      rows.append(batch);
      if (rows.length >= wanted) return rows.view();
    }
    this.#isAtEnd = true;
    return rows.view();
  }

  /** In key order; rows with equal keys share theirs. */
  #rangesFor(batch: Batch): readonly KeyRange[] {
    const { plan, ranges } = this.#join;
    const { evaluation, parameters } = this.#context;
    const found = new Map<string, KeyRange>();
    for (let row = 0; row < batch.length; row++) {
      for (const { column, slot } of plan.bindings) parameters[slot] = batch.columns[column]?.values[row] ?? null;
      for (const range of ranges(evaluation)) {
        const known = found.get(range.start);
        if (known === undefined || isLonger(range, known)) found.set(range.start, range);
      }
    }
    return disjoint([...found.values()].sort((a, b) => (a.start < b.start ? -1 : a.start > b.start ? 1 : 0)));
  }

  async close(): Promise<void> {
    await this.#current?.close();
    await this.#left.close();
  }
}

function isLonger(one: KeyRange, other: KeyRange): boolean {
  return other.end !== undefined && (one.end === undefined || one.end > other.end);
}

/** No pair may be read twice. */
function disjoint(sorted: readonly KeyRange[]): readonly KeyRange[] {
  const ranges: KeyRange[] = [];
  for (const range of sorted) {
    const last = ranges.at(-1);
    if (last === undefined || (last.end !== undefined && last.end <= range.start)) ranges.push(range);
    else if (isLonger(range, last)) ranges[ranges.length - 1] = { start: last.start, end: range.end };
  }
  return ranges;
}

/** One batch, once. */
class GivenRows implements Operator {
  readonly output: readonly FieldType[];
  #batch: Batch | null;

  constructor(output: readonly FieldType[], batch: Batch) {
    this.output = output;
    this.#batch = batch;
  }

  open(): void {}

  next(): Batch | null {
    const batch = this.#batch;
    this.#batch = null;
    return batch;
  }

  close(): void {}
}
