/** The accumulators for MIN, MAX, ANY_VALUE, the bitwise aggregates, variance and standard deviation. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { canonicalInt, type Datum } from '../../types/datum.ts';
import { Decimal } from '../../types/decimal.ts';
import type { FieldType } from '../../types/field-type.ts';
import type { Batch } from '../../vector/batch.ts';
import { valueFormatterOf } from '../cast/text-of.ts';
import { type Comparator, comparatorOf } from '../compare.ts';
import type { CompiledExpression } from '../compile.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { combineBytes } from '../functions/bit.ts';
import { type Accumulator, growTo } from './accumulator.ts';

/** MIN and MAX compare ENUM and SET values as strings, unlike ORDER BY. */
function minMaxComparator(type: FieldType): Comparator {
  if (type.class !== 'enum' && type.class !== 'set') return comparatorOf(type);
  const text = valueFormatterOf(type);
  return (left, right) => type.collation.compare(text(left as number), text(right as number));
}

export class MinMax implements Accumulator {
  readonly #arg: CompiledExpression;
  readonly #comparisonSign: 1 | -1;
  readonly #compare: Comparator;
  readonly #extremeByGroup: Datum[] = [];

  /** `sign` 1 for MAX, −1 for MIN. */
  constructor(arg: CompiledExpression, sign: 1 | -1) {
    this.#arg = arg;
    this.#comparisonSign = sign;
    this.#compare = minMaxComparator(arg.type);
  }

  reserve(count: number): void {
    growTo(this.#extremeByGroup, count, null);
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    const { values } = this.#arg.evaluate(batch, context);
    const best = this.#extremeByGroup;
    for (let i = 0; i < groups.length; i++) {
      const value = values[i]!;
      const group = groups[i]!;
      if (value === null || group < 0) continue;
      const current = best[group]!;
      if (current === null || this.#compare(value, current) * this.#comparisonSign > 0) best[group] = value;
    }
  }

  result(group: number): Datum {
    const best = this.#extremeByGroup[group]!;
    const { scale } = this.#arg.type;
    return best instanceof Decimal && best.scale < scale ? best.round(scale) : best;
  }
}

/** Returns the value of the first row, even if it is NULL. */
export class AnyValue implements Accumulator {
  readonly #arg: CompiledExpression;
  readonly #values: (Datum | undefined)[] = [];

  constructor(arg: CompiledExpression) {
    this.#arg = arg;
  }

  reserve(count: number): void {
    growTo(this.#values, count, undefined);
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    const { values } = this.#arg.evaluate(batch, context);
    for (let i = 0; i < groups.length; i++) {
      const group = groups[i]!;
      if (group >= 0 && this.#values[group] === undefined) this.#values[group] = values[i]!;
    }
  }

  result(group: number): Datum {
    return this.#values[group] ?? null;
  }
}

const ALL_BITS = 0xffff_ffff_ffff_ffffn;

export class BitAggregate implements Accumulator {
  readonly #arg: CompiledExpression;
  readonly #operator: 'bit_and' | 'bit_or' | 'bit_xor';
  readonly #bits: bigint[] = [];

  constructor(arg: CompiledExpression, operator: 'bit_and' | 'bit_or' | 'bit_xor') {
    this.#arg = arg;
    this.#operator = operator;
  }

  reserve(count: number): void {
    growTo(this.#bits, count, this.#operator === 'bit_and' ? ALL_BITS : 0n);
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    const { values } = this.#arg.evaluate(batch, context);
    for (let i = 0; i < groups.length; i++) {
      const value = values[i] as number | bigint | null;
      const group = groups[i]!;
      if (value === null || group < 0) continue;
      const bits = BigInt.asUintN(64, BigInt(value));
      const current = this.#bits[group]!;
      if (this.#operator === 'bit_and') this.#bits[group] = current & bits;
      else this.#bits[group] = this.#operator === 'bit_or' ? current | bits : current ^ bits;
    }
  }

  result(group: number): Datum {
    return canonicalInt(this.#bits[group]!);
  }
}

const BYTE_OPERATORS = {
  bit_and: (x: number, y: number) => x & y,
  bit_or: (x: number, y: number) => x | y,
  bit_xor: (x: number, y: number) => x ^ y,
} as const;

/**
 * The bitwise aggregates for binary strings, which must all have the same length. An empty group returns a value as
 * long as the argument's type.
 */
export class BinaryStringBitAggregate implements Accumulator {
  readonly #arg: CompiledExpression;
  readonly #operator: keyof typeof BYTE_OPERATORS;
  readonly #bytes: (Uint8Array | undefined)[] = [];

  constructor(arg: CompiledExpression, operator: keyof typeof BYTE_OPERATORS) {
    this.#arg = arg;
    this.#operator = operator;
  }

  reserve(count: number): void {
    growTo(this.#bytes, count, undefined);
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    const { values } = this.#arg.evaluate(batch, context);
    const operate = BYTE_OPERATORS[this.#operator];
    for (let i = 0; i < groups.length; i++) {
      const value = values[i] as Uint8Array | null;
      const group = groups[i]!;
      if (value === null || group < 0) continue;
      const current = this.#bytes[group];
      this.#bytes[group] = current === undefined ? value : combineBytes(current, value, operate);
    }
  }

  result(group: number): Datum {
    return this.#bytes[group] ?? new Uint8Array(this.#arg.type.length).fill(this.#operator === 'bit_and' ? 255 : 0);
  }
}

/** Computes variance with Welford's online algorithm, from a running mean and a sum of squared deviations. */
export class Variance implements Accumulator {
  readonly #arg: CompiledExpression;
  readonly #isSampleVariance: boolean;
  readonly #isStandardDeviation: boolean;
  readonly #counts: number[] = [];
  readonly #means: number[] = [];
  readonly #squaredDeviationSums: number[] = [];

  constructor(arg: CompiledExpression, options: { readonly sample: boolean; readonly root: boolean }) {
    this.#arg = arg;
    this.#isSampleVariance = options.sample;
    this.#isStandardDeviation = options.root;
  }

  reserve(count: number): void {
    growTo(this.#counts, count, 0);
    growTo(this.#means, count, 0);
    growTo(this.#squaredDeviationSums, count, 0);
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    const { values } = this.#arg.evaluate(batch, context);
    for (let i = 0; i < groups.length; i++) {
      const value = values[i] as number | null;
      const group = groups[i]!;
      if (value === null || group < 0) continue;
      const count = ++this.#counts[group]!;
      const distance = value - this.#means[group]!;
      this.#means[group]! += distance / count;
      this.#squaredDeviationSums[group]! += distance * (value - this.#means[group]!);
    }
  }

  result(group: number): Datum {
    const count = this.#counts[group]!;
    const degrees = this.#isSampleVariance ? count - 1 : count;
    if (degrees <= 0) return null;
    const variance = this.#squaredDeviationSums[group]! / degrees;
    if (!Number.isFinite(variance))
      throw sqlErrors.dataOutOfRange('DOUBLE', this.#isStandardDeviation ? 'std()' : 'variance()');
    return this.#isStandardDeviation ? Math.sqrt(variance) : variance;
  }
}
