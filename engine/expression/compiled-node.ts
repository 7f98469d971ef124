/**
 * The building blocks of compiled expressions. Each node has one closure for single rows and one loop for whole
 * batches.
 *
 * A scalar function is written once, for non-null values. The `lift…` functions add NULL propagation and generate the
 * loops. All arguments are evaluated even if one is NULL. Functions that
 * short-circuit (IF, CASE, AND) are written for rows only, and `nodeFromRowFunction` applies them to a batch.
 */

import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import type { EvaluationContext } from './evaluation-context.ts';

export type RowFunction = (row: readonly Datum[], context: EvaluationContext) => Datum;
export type BatchFunction = (batch: Batch, context: EvaluationContext) => Datum[];

export interface CompiledNode {
  readonly type: FieldType;
  /** Whether the value is the same for all rows of one execution. If so, `row` accepts an empty row. */
  readonly constant: boolean;
  /** Whether rows must be evaluated one at a time and in order, because of user variables. */
  readonly sequential: boolean;
  /** Whether the node can neither warn nor throw, so that it may be evaluated for rows that do not need it. */
  readonly quiet: boolean;
  /** The input columns that the node reads. */
  readonly columns: readonly number[];
  /** The input column, if the node is a plain column reference. */
  readonly plainColumn?: number | undefined;
  readonly row: RowFunction;
  /**
   * Returns one value for each row of the batch. The array may be a column of the batch, so the caller must not modify
   * it.
   */
  readonly values: BatchFunction;
}

/** The row that constant nodes are evaluated on. */
export const NO_ROW: readonly Datum[] = [];

export function columnNode(type: FieldType, index: number): CompiledNode {
  return {
    type,
    constant: false,
    sequential: false,
    quiet: true,
    columns: [index],
    plainColumn: index,
    row: (row) => row[index] as Datum,
    values: (batch) => batch.columns[index]!.values,
  };
}

/** Creates a node without arguments whose value is the same for all rows of one execution. */
export function constantNode(type: FieldType, row: RowFunction, quiet = true): CompiledNode {
  return { type, constant: true, sequential: false, quiet, columns: [], row, values: repeatValueAcrossBatch(row) };
}

export function parameterNode(type: FieldType, index: number): CompiledNode {
  return constantNode(type, (_row, context) => context.parameters[index] as Datum);
}

/** Creates the node for a parameter that throws the error of its subquery, if that has failed. */
export function fallibleParameterNode(type: FieldType, index: number): CompiledNode {
  const row: RowFunction = (_row, context) => {
    const error = context.parameterErrors?.get(index);
    if (error !== undefined) throw error;
    return context.parameters[index] as Datum;
  };
  return constantNode(type, row, false);
}

function repeatValueAcrossBatch(row: RowFunction): BatchFunction {
  return (batch, context) => new Array<Datum>(batch.length).fill(row(NO_ROW, context));
}

function unionOfColumns(args: readonly CompiledNode[]): readonly number[] {
  const reading = args.filter((arg) => arg.columns.length > 0);
  if (reading.length <= 1) return reading[0]?.columns ?? [];
  const all = new Set<number>();
  for (const arg of reading) for (const column of arg.columns) all.add(column);
  return [...all].sort((left, right) => left - right);
}

export interface NodeTraits {
  readonly type: FieldType;
  /** False if the result does not depend on the arguments alone. Such a node is never constant. */
  readonly pure: boolean;
  readonly sequential?: boolean;
  /** The function itself can neither warn nor throw. */
  readonly quiet?: boolean;
}

/**
 * Creates the node of a call. For a batch, `row` is evaluated once for each row, or only once if the node is constant.
 * `loop` is used instead if it is given and the arguments may be evaluated for whole batches.
 */
export function nodeFromRowFunction(
  traits: NodeTraits,
  args: readonly CompiledNode[],
  row: RowFunction,
  loop?: BatchFunction,
): CompiledNode {
  const constant = traits.pure && args.every((arg) => arg.constant);
  const sequential = traits.sequential === true || args.some((arg) => arg.sequential);
  const quiet = traits.quiet === true && args.every((arg) => arg.quiet);
  const columns = unionOfColumns(args);
  let values = loop;
  if (constant) values = repeatValueAcrossBatch(row);
  else if (values === undefined || sequential || args.some(mayProduceLongValues)) values = rowByRow(columns, row);
  return { type: traits.type, constant, sequential, quiet, columns, row, values };
}

/** Turns a row function that reads `columns` into a batch function. */
function rowByRow(columns: readonly number[], row: RowFunction): BatchFunction {
  return (batch, context) => {
    const { length } = batch;
    const result = new Array<Datum>(length);
    const scratch = new Array<Datum>((columns.at(-1) ?? -1) + 1).fill(null);
    for (let i = 0; i < length; i++) {
      for (let c = 0; c < columns.length; c++) {
        const column = columns[c]!;
        scratch[column] = batch.columns[column]!.values[i]!;
      }
      result[i] = row(scratch, context);
    }
    return result;
  };
}

/** Lifts a function without arguments. */
export function nullaryNode(traits: NodeTraits, fn: (context: EvaluationContext) => Datum): CompiledNode {
  return nodeFromRowFunction(traits, [], (_row, context) => fn(context));
}

/** Computed strings that may be this long are not materialized for a whole batch. */
const LONG_STRING_LENGTH = 65_536;

/**
 * Returns whether a computed value may be long. Such values are evaluated row by row, so that only one is held at a
 * time.
 */
export function mayProduceLongValues({
  type,
  constant,
  plainColumn,
}: Pick<CompiledNode, 'type' | 'constant' | 'plainColumn'>): boolean {
  if (constant || plainColumn !== undefined) return false;
  return (type.class === 'string' || type.class === 'bytes') && (type.length < 0 || type.length >= LONG_STRING_LENGTH);
}

export type UnaryScalar = (context: EvaluationContext, a: never) => Datum;
export type BinaryScalar = (context: EvaluationContext, a: never, b: never) => Datum;
export type TernaryScalar = (context: EvaluationContext, a: never, b: never, c: never) => Datum;
type UntypedUnaryScalar = (context: EvaluationContext, a: Datum) => Datum;
type UntypedBinaryScalar = (context: EvaluationContext, a: Datum, b: Datum) => Datum;
type UntypedTernaryScalar = (context: EvaluationContext, a: Datum, b: Datum, c: Datum) => Datum;

/** Lifts a function of one argument. A NULL argument gives NULL without a call. */
export function vectorizeUnary(traits: NodeTraits, a: CompiledNode, scalar: UnaryScalar): CompiledNode {
  const fn = scalar as UntypedUnaryScalar;
  const arg = a.row;
  const row: RowFunction = (input, context) => {
    const x = arg(input, context);
    return x === null ? null : fn(context, x);
  };
  return nodeFromRowFunction(traits, [a], row, (batch, context) => {
    const xs = a.values(batch, context);
    const result = new Array<Datum>(batch.length);
    for (let i = 0; i < result.length; i++) {
      const x = xs[i]!;
      result[i] = x === null ? null : fn(context, x);
    }
    return result;
  });
}

export function vectorizeBinary(
  traits: NodeTraits,
  a: CompiledNode,
  b: CompiledNode,
  scalar: BinaryScalar,
): CompiledNode {
  const fn = scalar as UntypedBinaryScalar;
  const left = a.row;
  const right = b.row;
  const row: RowFunction = (input, context) => {
    const x = left(input, context);
    const y = right(input, context);
    return x === null || y === null ? null : fn(context, x, y);
  };
  return nodeFromRowFunction(traits, [a, b], row, (batch, context) => {
    // A constant operand raises its warnings first.
    const constants = b.constant ? b.values(batch, context) : undefined;
    const xs = a.values(batch, context);
    const ys = constants ?? b.values(batch, context);
    const result = new Array<Datum>(batch.length);
    for (let i = 0; i < result.length; i++) {
      const x = xs[i]!;
      const y = ys[i]!;
      result[i] = x === null || y === null ? null : fn(context, x, y);
    }
    return result;
  });
}

export function vectorizeTernary(
  traits: NodeTraits,
  a: CompiledNode,
  b: CompiledNode,
  c: CompiledNode,
  scalar: TernaryScalar,
): CompiledNode {
  const fn = scalar as UntypedTernaryScalar;
  const row: RowFunction = (input, context) => {
    const x = a.row(input, context);
    const y = b.row(input, context);
    const z = c.row(input, context);
    return x === null || y === null || z === null ? null : fn(context, x, y, z);
  };
  return nodeFromRowFunction(traits, [a, b, c], row, (batch, context) => {
    const xs = a.values(batch, context);
    const ys = b.values(batch, context);
    const zs = c.values(batch, context);
    const result = new Array<Datum>(batch.length);
    for (let i = 0; i < result.length; i++) {
      const x = xs[i]!;
      const y = ys[i]!;
      const z = zs[i]!;
      result[i] = x === null || y === null || z === null ? null : fn(context, x, y, z);
    }
    return result;
  });
}

/**
 * Lifts a function of any number of arguments, which it receives in an array that it must not retain. With the rule
 * 'propagate', any NULL argument gives NULL without a call.
 */
export function vectorizeVariadic(
  traits: NodeTraits,
  args: readonly CompiledNode[],
  nullRule: 'propagate' | 'pass',
  fn: (context: EvaluationContext, values: Datum[]) => Datum,
): CompiledNode {
  const propagate = nullRule === 'propagate';
  const row: RowFunction = (input, context) => {
    const values = new Array<Datum>(args.length);
    let sawNull = false;
    for (let i = 0; i < args.length; i++) {
      const value = args[i]!.row(input, context);
      if (value === null) sawNull = true;
      values[i] = value;
    }
    return sawNull && propagate ? null : fn(context, values);
  };
  return nodeFromRowFunction(traits, args, row, (batch, context) => {
    const inputs = args.map((arg) => arg.values(batch, context));
    const result = new Array<Datum>(batch.length);
    const values = new Array<Datum>(args.length);
    for (let i = 0; i < result.length; i++) {
      let sawNull = false;
      for (let j = 0; j < inputs.length; j++) {
        const value = inputs[j]![i]!;
        if (value === null) sawNull = true;
        values[j] = value;
      }
      result[i] = sawNull && propagate ? null : fn(context, values);
    }
    return result;
  });
}
