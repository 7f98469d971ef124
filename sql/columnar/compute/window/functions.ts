/** Window functions over columns of numbers. Each takes one pass over the rows, whatever the size of the frames. */

import {
  compileExpression,
  type EvaluationContext,
  type Expression,
  type MemoryTracker,
  type WindowDescriptor,
} from '../../../../engine/index.ts';
import type { WindowFrame } from '../../../planning/plan/logical-plan.ts';
import { type Form, NO_ID, Unsupported, valueDecoderFor } from '../form.ts';
import { averagesOf, exactColumn, splitColumnIntoLimbs } from '../groups/exact-results.ts';
import { type ComputedColumn, withActualBounds } from '../pipeline/buffers.ts';
import { ranksIn } from '../sort/id-order.ts';
import { INT, isSameForm, REAL } from '../terms/term-code.ts';
import { countsPerFrame, exactSums, minMaxRowPerFrame, realSums } from './aggregates.ts';
import type { PerRowRanges } from './frames.ts';

export interface WindowRows {
  readonly count: number;
  readonly partitions: PerRowRanges;
  readonly peers: PerRowRanges;
  readonly frames: PerRowRanges;
  readonly evaluation: EvaluationContext;
  readonly memory: MemoryTracker;
}

const RANKING_FUNCTIONS: ReadonlySet<string> = new Set([
  'row_number',
  'rank',
  'dense_rank',
  'percent_rank',
  'cume_dist',
  'ntile',
]);
const VALUE_FUNCTIONS: ReadonlySet<string> = new Set(['lag', 'lead', 'first_value', 'last_value', 'nth_value']);

export function isKnownWindowFunction({ name, args, aggregate }: WindowDescriptor): boolean {
  if (aggregate === undefined) return RANKING_FUNCTIONS.has(name) || VALUE_FUNCTIONS.has(name);
  if (aggregate.distinct || args.length > 1) return false;
  const type = args[0]?.type;
  if (name === 'count') return true;
  if (name === 'min' || name === 'max') return type?.class !== 'json';
  return (name === 'sum' || name === 'avg') && ['int', 'decimal', 'real'].includes(type?.class ?? '');
}

/** Returns whether the function's result depends on which rows are equal in the window's order. */
export function dependsOnPeers({ name }: WindowDescriptor, frame: WindowFrame | undefined): boolean {
  if (['row_number', 'ntile', 'lag', 'lead'].includes(name)) return false;
  return RANKING_FUNCTIONS.has(name) || frame?.unit !== 'rows';
}

export function usesFrame({ name }: WindowDescriptor): boolean {
  return !RANKING_FUNCTIONS.has(name) && name !== 'lag' && name !== 'lead';
}

/** Returns the arguments that are evaluated for each row. The others are constants. */
export function rowArgumentsOf({ name, args }: WindowDescriptor): readonly Expression[] {
  return RANKING_FUNCTIONS.has(name) ? [] : args.filter((_, a) => a !== 1);
}

/** `columns` holds the values of `rowArgumentsOf`. Throws Unsupported for an invalid argument, which rows then report. */
export function windowColumn(
  call: WindowDescriptor,
  columns: readonly ComputedColumn[],
  rows: WindowRows,
): ComputedColumn {
  const { name, args } = call;
  const { count, frames } = rows;
  if (RANKING_FUNCTIONS.has(name)) return rankingColumn(call, rows);
  const [column, otherwise] = columns;
  if (name === 'count') return numericColumn(INT, countsPerFrame(column, frames));
  if (column === undefined) throw new Unsupported(`${name} without an argument`);
  if (VALUE_FUNCTIONS.has(name)) return gatherValues(column, valueSourceRows(call, rows), otherwise);
  const { form } = column.shape;
  if (name === 'min' || name === 'max') {
    const ranks =
      form.kind === 'id'
        ? ranksIn(form.values, column.values.subarray(0, count), args[0]!.type, rows.memory)
        : column.values;
    return gatherValues(
      column,
      minMaxRowPerFrame({ shape: column.shape, values: ranks }, frames, name === 'min' ? -1 : 1),
    );
  }
  return sumOrAverageColumn(call, column, rows);
}

function sumOrAverageColumn(
  { name, args, type }: WindowDescriptor,
  column: ComputedColumn,
  { count, frames, memory }: WindowRows,
): ComputedColumn {
  const { form } = column.shape;
  const counts = countsPerFrame(column, frames);
  let sums: ComputedColumn;
  if (type.class === 'real' && form.kind === 'real')
    sums = numericColumn(REAL, realSums(column.values, frames, counts));
  else if (type.class === 'decimal') {
    const integers = splitColumnIntoLimbs(column, args[0]!.type, count, memory);
    sums = exactColumn({ ...integers, limbs: integers.limbs.map((limb) => exactSums(limb, frames, counts)) }, memory);
  } else throw new Unsupported(`the ${name.toUpperCase()} argument has an unsupported encoding`);
  return name === 'avg' ? averagesOf(sums, counts, count, { summed: args[0]!.type, type }, memory) : sums;
}

function numericColumn(form: Form, values: Int32Array | Float64Array): ComputedColumn {
  return withActualBounds({ shape: { form, nullable: true, least: 0, greatest: 0 }, values }, values.length);
}

function constantIntegerArgument(arg: Expression | undefined, least: number, { evaluation }: WindowRows): number {
  const number = arg === undefined ? 1 : Number(compileExpression(arg).evaluateRow([], evaluation) ?? -1);
  if (!Number.isInteger(number) || number < least) throw new Unsupported('the window function has an invalid argument');
  return number;
}

function rankingColumn({ name, args }: WindowDescriptor, rows: WindowRows): ComputedColumn {
  const { count, partitions, peers } = rows;
  const { starts, ends } = partitions;
  if (name === 'percent_rank' || name === 'cume_dist') {
    const shares = new Float64Array(count);
    for (let row = 0; row < count; row++) {
      const [start, size] = [starts[row]!, ends[row]! - starts[row]!];
      shares[row] =
        name === 'cume_dist' ? (peers.ends[row]! - start) / size : (peers.starts[row]! - start) / Math.max(1, size - 1);
    }
    return numericColumn(REAL, shares);
  }
  const ranks = new Int32Array(count);
  if (name === 'row_number') for (let row = 0; row < count; row++) ranks[row] = row - starts[row]! + 1;
  else if (name === 'rank') for (let row = 0; row < count; row++) ranks[row] = peers.starts[row]! - starts[row]! + 1;
  else if (name === 'dense_rank') {
    for (let row = 0; row < count; row++) {
      ranks[row] = starts[row] === row ? 1 : ranks[row - 1]! + (peers.starts[row] === row ? 1 : 0);
    }
  } else {
    const buckets = constantIntegerArgument(args[0], 1, rows);
    for (let row = 0; row < count; row++)
      ranks[row] = ntileBucketOf(row - starts[row]!, ends[row]! - starts[row]!, buckets);
  }
  return numericColumn(INT, ranks);
}

/** The first buckets have one row more than the others. */
function ntileBucketOf(row: number, rows: number, buckets: number): number {
  const size = Math.floor(rows / buckets);
  const larger = rows % buckets;
  const inLarger = larger * (size + 1);
  return row < inLarger ? Math.floor(row / (size + 1)) + 1 : larger + Math.floor((row - inLarger) / size) + 1;
}

/** Returns the row whose value each row takes, or −1. */
function valueSourceRows({ name, args }: WindowDescriptor, rows: WindowRows): Int32Array {
  const sources = new Int32Array(rows.count);
  const isShift = name === 'lag' || name === 'lead';
  const isLast = name === 'last_value';
  const { starts, ends } = isShift ? rows.partitions : rows.frames;
  const distance = constantIntegerArgument(args[1], isShift ? 0 : 1, rows) * (name === 'lag' ? -1 : 1);
  for (let row = 0; row < sources.length; row++) {
    const source = isShift ? row + distance : isLast ? ends[row]! - 1 : starts[row]! + distance - 1;
    sources[row] = source >= starts[row]! && source < ends[row]! ? source : -1;
  }
  return sources;
}

/** A row without a source takes its value in `otherwise`, or NULL. */
function gatherValues(
  { shape, values }: ComputedColumn,
  sources: Int32Array,
  otherwise?: ComputedColumn,
): ComputedColumn {
  const { form } = shape;
  const count = sources.length;
  if (otherwise !== undefined && !isSameForm(form, otherwise.shape.form)) {
    const [own, other] = [valueDecoderFor(form), valueDecoderFor(otherwise.shape.form)];
    const at = (row: number) => (sources[row]! < 0 ? other(otherwise.values[row]!) : own(values[sources[row]!]!));
    return {
      shape: { form: { kind: 'id', values: { size: count, at } }, nullable: true, least: NO_ID, greatest: count },
      values: sources.map((_, row) => (at(row) === null ? NO_ID : row)),
    };
  }
  const [result, missing] = form.kind === 'id' ? [new Int32Array(count), NO_ID] : [new Float64Array(count), Number.NaN];
  for (let row = 0; row < count; row++) {
    const source = sources[row]!;
    result[row] = source >= 0 ? values[source]! : otherwise === undefined ? missing : otherwise.values[row]!;
  }
  return withActualBounds({ shape: { ...shape, nullable: true }, values: result }, count);
}
