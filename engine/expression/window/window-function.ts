/**
 * Binds window functions: ranking and value functions such as ROW_NUMBER and LAG, aggregates with OVER, and frame
 * bounds.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { type FieldType, withoutComputedScale } from '../../types/field-type.ts';
import {
  type AggregateDescriptor,
  type AggregateOptions,
  isAggregateName,
  resolveAggregate,
} from '../aggregate/descriptor.ts';
import type { CompiledExpression } from '../compile.ts';
import type { ResolveOptions } from '../definition.ts';
import type { Expression } from '../expression.ts';
import { resolveFunction } from '../resolve.ts';
import { bigintType, doubleType, withNullable } from '../result-types.ts';
import { aggregateTypes, castToAggregated } from '../type-aggregation.ts';

export interface WindowDescriptor {
  readonly name: string;
  readonly args: readonly Expression[];
  readonly type: FieldType;
  /** Present for aggregates over the frame. */
  readonly aggregate: AggregateDescriptor | undefined;
}

const ARGUMENT_COUNTS: Readonly<Record<string, readonly [number, number]>> = {
  row_number: [0, 0],
  rank: [0, 0],
  dense_rank: [0, 0],
  percent_rank: [0, 0],
  cume_dist: [0, 0],
  ntile: [1, 1],
  lag: [1, 3],
  lead: [1, 3],
  first_value: [1, 1],
  last_value: [1, 1],
  nth_value: [2, 2],
};

export function resolveWindowFunction(
  name: string,
  args: readonly Expression[],
  aggregateOptions: AggregateOptions,
  options: ResolveOptions,
): WindowDescriptor {
  if (isAggregateName(name)) {
    const resolved = resolveAggregate(name, args, aggregateOptions, options);
    // MySQL keeps the results of window functions in a temporary table, which rounds an average and makes BIT a
    // number.
    const type = withoutComputedScale(bitsAsInteger(resolved.type));
    const aggregate = { ...resolved, type };
    return { name: aggregate.name, args: aggregate.args, type: aggregate.type, aggregate };
  }
  const counts = ARGUMENT_COUNTS[name];
  if (counts === undefined) throw sqlErrors.spDoesNotExist('FUNCTION', name);
  if (args.length < counts[0] || args.length > counts[1]) throw sqlErrors.wrongParamcountToNativeFct(name);
  return { name, ...resolveSignature(name, args, options), aggregate: undefined };
}

function resolveSignature(
  name: string,
  args: readonly Expression[],
  options: ResolveOptions,
): { readonly args: readonly Expression[]; readonly type: FieldType } {
  switch (name) {
    case 'percent_rank':
    case 'cume_dist':
      return { args, type: withNullable(doubleType(), false) };
    case 'lag':
    case 'lead': {
      const [value, offset, otherwise] = args;
      if (otherwise === undefined) return { args, type: withNullable(bitsAsInteger(value!.type), true) };
      const { type } = aggregateTypes([value!, otherwise], name, options);
      return { args: [castToAggregated(value!, type), offset!, castToAggregated(otherwise, type)], type };
    }
    case 'first_value':
    case 'last_value':
    case 'nth_value':
      return { args, type: withNullable(bitsAsInteger(args[0]!.type), true) };
    default:
      return { args, type: withNullable(bigintType(true, 21), name === 'ntile') };
  }
}

function bitsAsInteger(type: FieldType): FieldType {
  return type.name === 'bit' ? bigintType(true) : type;
}

/** One end of a frame, ready for evaluation. */
export type FrameBound =
  | { readonly kind: 'unbounded-preceding' }
  | { readonly kind: 'unbounded-following' }
  | { readonly kind: 'current-row' }
  /** ROWS n PRECEDING (negative) or FOLLOWING (positive). */
  | { readonly kind: 'rows'; readonly sign: 1 | -1; readonly count: CompiledExpression }
  /** A RANGE bound. `target` computes the value of the order key at the bound from the current row. */
  | { readonly kind: 'range'; readonly target: CompiledExpression };

export interface Frame {
  readonly unit: 'rows' | 'range';
  readonly start: FrameBound;
  readonly end: FrameBound;
}

/**
 * Returns the expression for the order key at a RANGE bound: `key ± amount`, or date arithmetic if `unit` is given.
 * Compile it and use it as `target`.
 */
export function resolveRangeBound(
  key: Expression,
  bound: { readonly direction: 'preceding' | 'following'; readonly amount: Expression; readonly unit?: string },
  descending: boolean,
  options: ResolveOptions,
): Expression {
  const adds = (bound.direction === 'following') !== descending;
  if (bound.unit === undefined) return resolveFunction(adds ? '+' : '-', [key, bound.amount], options);
  const unit: Expression = { kind: 'constant', value: bound.unit, type: key.type };
  return resolveFunction(adds ? 'date_add' : 'date_sub', [key, bound.amount, unit], options);
}
