/**
 * Compiles aggregate descriptors into accumulator factories. Compilation happens once per plan, and accumulators are
 * created for each execution.
 */

import { AssertionError } from '../../../base/index.ts';
import type { FieldType } from '../../types/field-type.ts';
import { type CompiledExpression, compileExpression } from '../compile.ts';
import type { Accumulator } from './accumulator.ts';
import { DistinctAccumulator, GroupConcat, JsonAggregate } from './collecting.ts';
import { concatOrderOf } from './concatenation.ts';
import type { AggregateDescriptor } from './descriptor.ts';
import { GeometryAggregate } from './geometries.ts';
import { Percentile } from './percentile.ts';
import { AnyValue, BinaryStringBitAggregate, BitAggregate, MinMax, Variance } from './simple.ts';
import { Count, CountRows, ExactSum, PartialAverageMerger, PartialCountMerger, RealSum } from './sum.ts';

export interface CompiledAggregate {
  readonly type: FieldType;
  /** The arguments of a DISTINCT aggregate, and otherwise undefined. */
  readonly distinctArgs?: readonly CompiledExpression[];
  accumulator(): Accumulator;
}

export function compileAggregate(descriptor: AggregateDescriptor): CompiledAggregate {
  const make = accumulatorFactory(descriptor);
  if (!descriptor.distinct) return { type: descriptor.type, accumulator: make };
  const args = descriptor.args.map(compileExpression);
  return { type: descriptor.type, distinctArgs: args, accumulator: () => new DistinctAccumulator(args, make()) };
}

function accumulatorFactory(descriptor: AggregateDescriptor): () => Accumulator {
  const args = descriptor.args.map(compileExpression);
  const { name, type } = descriptor;
  const arg = args[0]!;
  switch (name) {
    case 'count':
      return () => (args.length === 0 ? new CountRows() : new Count(args));
    case 'count merge':
      return () => new PartialCountMerger(arg);
    case 'sum':
    case 'avg':
      return type.class === 'real'
        ? () => new RealSum(arg, name === 'avg')
        : () => new ExactSum(arg, type, name === 'avg');
    case 'avg merge':
      return () => new PartialAverageMerger(arg, args[1]!, type);
    case 'min':
      return () => new MinMax(arg, -1);
    case 'max':
      return () => new MinMax(arg, 1);
    case 'any_value':
      return () => new AnyValue(arg);
    case 'bit_and':
    case 'bit_or':
    case 'bit_xor':
      return type.class === 'bytes' ? () => new BinaryStringBitAggregate(arg, name) : () => new BitAggregate(arg, name);
    case 'stddev_pop':
    case 'stddev_samp':
    case 'var_pop':
    case 'var_samp':
      return () => new Variance(arg, { sample: name.endsWith('_samp'), root: name.startsWith('stddev') });
    case 'group_concat': {
      const order = concatOrderOf(descriptor).map((item) => ({
        expression: compileExpression(item.expression),
        descending: item.descending,
      }));
      return () => new GroupConcat(args, { separator: descriptor.separator, order, type });
    }
    case 'approx_percentile':
      return () => new Percentile(arg, args[1]!);
    case 'st_collect':
      return () => new GeometryAggregate(arg);
    case 'json_arrayagg':
    case 'json_objectagg':
      return () => new JsonAggregate(args, descriptor.args);
    default:
      throw new AssertionError(`aggregate ${name} has no accumulator`);
  }
}
