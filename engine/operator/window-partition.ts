/**
 * Computes window functions over one buffered partition: peer groups, frames, and the value of each function for each
 * row.
 */

import { chain, partitionPoint, type ValueOrPromise } from '../../base/index.ts';
import { sqlErrors } from '../errors/sql-errors.ts';
import type { Accumulator } from '../expression/aggregate/accumulator.ts';
import { type CompiledAggregate, compileAggregate } from '../expression/aggregate/compile-aggregate.ts';
import { comparatorOf, nullsFirst } from '../expression/compare.ts';
import { type CompiledExpression, compileExpression, type SortItem } from '../expression/compile.ts';
import { type EvaluationContext, yieldOrInterrupt } from '../expression/evaluation-context.ts';
import type { Frame, FrameBound, WindowDescriptor } from '../expression/window/window-function.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { rowAt, sliceBatch } from '../vector/row-store.ts';
import { zeroGroupIds } from './hash-aggregation.ts';
import { SortKeyAppender } from './sorted-rows.ts';

export interface CompiledWindowFunction {
  readonly name: string;
  readonly type: FieldType;
  readonly args: readonly CompiledExpression[];
  /** The aggregate, compiled to read a batch of only the argument columns. */
  readonly aggregate: CompiledAggregate | undefined;
}

export function compileWindowFunction(descriptor: WindowDescriptor): CompiledWindowFunction {
  const { name, type, args, aggregate } = descriptor;
  const inner =
    aggregate === undefined
      ? undefined
      : compileAggregate({
          ...aggregate,
          args: aggregate.args.map((arg, index) => ({ kind: 'column', index, type: arg.type, name: '' })),
          orderBy: [],
        });
  return { name, type, args: args.map(compileExpression), aggregate: inner };
}

/** Evaluates the arguments of an aggregate into a batch. */
export function argumentsOf(each: CompiledWindowFunction, batch: Batch, context: EvaluationContext): Batch {
  return { length: batch.length, columns: each.args.map((arg) => arg.evaluate(batch, context)) };
}

export class Partition {
  readonly rows: Batch;
  /** For each row, the first row of its peer group and the first row after that group. */
  readonly peerStart: readonly number[];
  readonly peerEnd: readonly number[];
  readonly #orderBy: readonly SortItem[];
  readonly #frame: Frame | undefined;
  readonly #context: EvaluationContext;
  #orderValues: readonly Datum[] | undefined;

  constructor(rows: Batch, orderBy: readonly SortItem[], frame: Frame | undefined, context: EvaluationContext) {
    this.rows = rows;
    this.#orderBy = orderBy;
    this.#frame = frame;
    this.#context = context;
    const { length } = rows;
    const start = new Array<number>(length).fill(0);
    const end = new Array<number>(length).fill(length);
    if (orderBy.length > 0) {
      const types = rows.columns.map(({ type }) => type);
      const keyed = new SortKeyAppender(types, orderBy, context);
      const keys = keyed.with(rows);
      for (let i = 1; i < length; i++) start[i] = keyed.order.compare(keys, i - 1, keys, i) === 0 ? start[i - 1]! : i;
      for (let i = length - 2; i >= 0; i--) end[i] = start[i + 1] === start[i] ? end[i + 1]! : i + 1;
    }
    this.peerStart = start;
    this.peerEnd = end;
  }

  get length(): number {
    return this.rows.length;
  }

  get isOpenEnded(): boolean {
    return this.#frame?.end.kind === 'unbounded-following';
  }

  /** Returns the frame of a row as a half-open range, which may be empty. */
  frameOf(row: number): readonly [number, number] {
    const frame = this.#frame;
    if (frame === undefined) return [0, this.#orderBy.length === 0 ? this.length : this.peerEnd[row]!];
    const start = Math.max(0, this.#boundary(frame, frame.start, row, false));
    const end = Math.min(this.length, this.#boundary(frame, frame.end, row, true));
    return start < end ? [start, end] : [0, 0];
  }

  #boundary(frame: Frame, bound: FrameBound, row: number, isEnd: boolean): number {
    switch (bound.kind) {
      case 'unbounded-preceding':
        return 0;
      case 'unbounded-following':
        return this.length;
      case 'current-row':
        if (frame.unit === 'rows') return isEnd ? row + 1 : row;
        return isEnd ? this.peerEnd[row]! : this.peerStart[row]!;
      case 'rows': {
        const count = bound.count.evaluateRow([], this.#context);
        if (count === null || (count as number) < 0) throw sqlErrors.windowFrameIllegal('<unnamed window>');
        return row + bound.sign * Number(count) + (isEnd ? 1 : 0);
      }
      case 'range':
        return this.#rangeBoundary(bound.target, row, isEnd);
    }
  }

  /**
   * Rows whose order key equals the target are inside the frame. A row with a NULL key has only its peers as its frame.
   */
  #rangeBoundary(target: CompiledExpression, row: number, isEnd: boolean): number {
    const item = this.#orderBy[0]!;
    this.#orderValues ??= item.expression.evaluate(this.rows, this.#context).values;
    const values = this.#orderValues;
    if (values[row] === null) return isEnd ? this.peerEnd[row]! : this.peerStart[row]!;
    const wanted = target.evaluateRow(rowAt(this.rows, row), this.#context);
    const compare = nullsFirst(mixedComparator(item.expression.type, target.type));
    const sign = item.descending ? -1 : 1;
    return partitionPoint(0, this.length, (at) => {
      const order = compare(values[at]!, wanted) * sign;
      return order < 0 || (isEnd && order === 0);
    });
  }
}

/**
 * The order key and the target may differ in class, such as an integer key with a decimal offset. They are then
 * compared as doubles.
 */
function mixedComparator(left: FieldType, right: FieldType): (left: Datum, right: Datum) => number {
  if (left.class === right.class) return comparatorOf(left);
  const toNumber = (value: Datum) => Number(String(value));
  return (x, y) => toNumber(x) - toNumber(y);
}

/** Returns the function's value for every row of the partition. */
export function computeWindow(
  each: CompiledWindowFunction,
  partition: Partition,
  context: EvaluationContext,
): ValueOrPromise<Datum[]> {
  if (each.aggregate !== undefined) return aggregateOverFrames(each, each.aggregate, partition, context);
  const { length } = partition;
  switch (each.name) {
    case 'row_number':
      return fillColumn(length, (row) => row + 1);
    case 'rank':
      return fillColumn(length, (row) => partition.peerStart[row]! + 1);
    case 'dense_rank':
      return denseRanks(partition);
    case 'percent_rank':
      return fillColumn(length, (row) => (length === 1 ? 0 : partition.peerStart[row]! / (length - 1)));
    case 'cume_dist':
      return fillColumn(length, (row) => partition.peerEnd[row]! / length);
    case 'ntile':
      return ntile(each, partition, context);
    case 'lag':
    case 'lead':
      return leadOrLag(each, partition, context);
    default:
      return frameValues(each, partition, context);
  }
}

function fillColumn(length: number, valueAt: (row: number) => Datum): Datum[] {
  return Array.from({ length }, (_, row) => valueAt(row));
}

/** The number of rows between checks for yielding. It is small because each row's frame may have a million rows. */
const ROWS_PER_YIELD_CHECK = 8;

/** Like `fill` for slow rows: it yields periodically, and the statement can be interrupted. */
function fillColumnWithYields(
  length: number,
  context: EvaluationContext,
  valueAt: (row: number) => Datum,
): ValueOrPromise<Datum[]> {
  const values: Datum[] = [];
  const goOn = (): Promise<void> | undefined => {
    while (values.length < length) {
      if (values.push(valueAt(values.length)) % ROWS_PER_YIELD_CHECK !== 0) continue;
      const pause = yieldOrInterrupt(context);
      if (pause !== undefined) return pause;
    }
    return undefined;
  };
  const finish = async (): Promise<Datum[]> => {
    for (let pause = goOn(); pause !== undefined; pause = goOn()) await pause;
    return values;
  };
  return goOn()?.then(finish) ?? values;
}

function denseRanks(partition: Partition): Datum[] {
  let rank = 0;
  return fillColumn(partition.length, (row) => (partition.peerStart[row] === row ? ++rank : rank));
}

function ntile(each: CompiledWindowFunction, partition: Partition, context: EvaluationContext): Datum[] {
  const buckets = Number(each.args[0]!.evaluateRow([], context) ?? 0);
  if (buckets <= 0) throw sqlErrors.wrongArguments('ntile');
  const size = Math.floor(partition.length / buckets);
  const larger = partition.length % buckets;
  const inLarger = larger * (size + 1);
  return fillColumn(partition.length, (row) =>
    row < inLarger ? Math.floor(row / (size + 1)) + 1 : larger + Math.floor((row - inLarger) / size) + 1,
  );
}

function leadOrLag(each: CompiledWindowFunction, partition: Partition, context: EvaluationContext): Datum[] {
  const [value, offset, otherwise] = each.args;
  const { values } = value!.evaluate(partition.rows, context);
  const distance = offset === undefined ? 1 : Number(offset.evaluateRow([], context) ?? -1);
  if (distance < 0) throw sqlErrors.wrongArguments(each.name);
  const by = each.name === 'lag' ? -distance : distance;
  const defaults = otherwise?.evaluate(partition.rows, context).values;
  return fillColumn(partition.length, (row) => {
    const source = row + by;
    if (source >= 0 && source < partition.length) return values[source]!;
    return defaults === undefined ? null : defaults[row]!;
  });
}

function frameValues(each: CompiledWindowFunction, partition: Partition, context: EvaluationContext): Datum[] {
  const { values } = each.args[0]!.evaluate(partition.rows, context);
  const given = each.name === 'nth_value' ? each.args[1]!.evaluateRow([], context) : 1;
  if (given === null) return fillColumn(partition.length, () => null);
  const nth = Number(given);
  if (nth <= 0) throw sqlErrors.wrongArguments('nth_value');
  return fillColumn(partition.length, (row) => {
    const [start, end] = partition.frameOf(row);
    const index = each.name === 'last_value' ? end - 1 : start + nth - 1;
    return index >= start && index < end ? values[index]! : null;
  });
}

/** For exact types, these aggregates do not depend on the order of the rows. */
const ORDER_INSENSITIVE_AGGREGATES: ReadonlySet<string> = new Set([
  'count',
  'sum',
  'avg',
  'min',
  'max',
  'bit_and',
  'bit_or',
  'bit_xor',
]);
const EXACT_TYPE_CLASSES: ReadonlySet<string> = new Set(['int', 'decimal', 'datetime', 'time']);

function isOrderInsensitive({ name, args }: CompiledWindowFunction): boolean {
  return (
    name === 'count' ||
    (ORDER_INSENSITIVE_AGGREGATES.has(name) && args.every(({ type }) => EXACT_TYPE_CLASSES.has(type.class)))
  );
}

/**
 * Reuses the previous row's accumulator if the new frame contains the old one, or if an exact sum can slide. Other
 * frames are recomputed. Frames that extend to the end of the partition are computed backwards, so that they grow.
 */
function aggregateOverFrames(
  each: CompiledWindowFunction,
  aggregate: CompiledAggregate,
  partition: Partition,
  context: EvaluationContext,
): ValueOrPromise<Datum[]> {
  const inputs = argumentsOf(each, partition.rows, context);
  let accumulator: Accumulator | undefined;
  let from = 0;
  let to = 0;
  let last: Datum = null;
  const isBackward = partition.isOpenEnded && isOrderInsensitive(each);
  const add = (into: Accumulator, start: number, end: number): void => {
    if (end > start) into.add(sliceBatch(inputs, start, end), zeroGroupIds(end - start), context);
  };
  const values = fillColumnWithYields(partition.length, context, (step) => {
    const [start, end] = partition.frameOf(isBackward ? partition.length - 1 - step : step);
    if (accumulator !== undefined && start === from && end === to) return last;
    if (!isBackward && start > from && start <= to && end >= to && accumulator?.remove !== undefined) {
      accumulator.remove(sliceBatch(inputs, from, start), context);
      from = start;
    }
    if (accumulator === undefined || (isBackward ? start > from || end !== to : start !== from || end < to)) {
      accumulator = aggregate.accumulator();
      accumulator.reserve(1);
      from = start;
      to = start;
    }
    add(accumulator, start, from);
    add(accumulator, to, end);
    [from, to] = [start, end];
    last = accumulator.result(0, context);
    return last;
  });
  return chain(values, (all) => (isBackward ? all.reverse() : all));
}
