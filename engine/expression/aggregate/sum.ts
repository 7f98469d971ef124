/**
 * The accumulators for SUM, AVG and COUNT, and for merging their partial results. Sums of integers and decimals are
 * exact.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { canonicalInt, type Datum } from '../../types/datum.ts';
import { Decimal } from '../../types/decimal.ts';
import { divideDecimals } from '../../types/decimal-division.ts';
import type { FieldType } from '../../types/field-type.ts';
import type { Batch } from '../../vector/batch.ts';
import type { CompiledExpression } from '../compile.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { type Accumulator, PerGroupTotals } from './accumulator.ts';

/** The state of the aggregates whose result is a count. */
abstract class Counter {
  protected readonly counts = new PerGroupTotals();

  reserve(count: number): void {
    this.counts.reserve(count);
  }

  result(group: number): Datum {
    return this.counts.values[group]!;
  }
}

/** COUNT(*). */
export class CountRows extends Counter implements Accumulator {
  add(_batch: Batch, groups: Int32Array): void {
    const counts = this.counts.values;
    for (let i = 0; i < groups.length; i++) if (groups[i]! >= 0) counts[groups[i]!]!++;
  }

  addRows(count: number): void {
    this.counts.values[0]! += count;
  }
}

export class Count extends Counter implements Accumulator {
  readonly #args: readonly CompiledExpression[];

  /** Counts the rows in which no argument is NULL. */
  constructor(args: readonly CompiledExpression[]) {
    super();
    this.#args = args;
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    const counts = this.counts.values;
    const columns = this.#args.map((arg) => arg.evaluate(batch, context).values);
    if (columns.length === 1) {
      const values = columns[0]!;
      for (let i = 0; i < groups.length; i++) if (groups[i]! >= 0 && values[i] !== null) counts[groups[i]!]!++;
    } else {
      for (let i = 0; i < groups.length; i++) {
        if (groups[i]! >= 0 && columns.every((values) => values[i] !== null)) counts[groups[i]!]!++;
      }
    }
  }
}

/** Adds up partial counts. */
export class PartialCountMerger extends Counter implements Accumulator {
  readonly #arg: CompiledExpression;

  constructor(arg: CompiledExpression) {
    super();
    this.#arg = arg;
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    const { values } = this.#arg.evaluate(batch, context);
    for (let i = 0; i < groups.length; i++) {
      if (groups[i]! >= 0) this.counts.values[groups[i]!]! += Number(values[i] ?? 0);
    }
  }
}

/**
 * Exact sums of integers or decimals. They are kept as coefficients with a common scale, in doubles for as long as they
 * are safe integers.
 */
class ExactTotals {
  /** The scale grows when a value has more fraction digits, as a quotient may. */
  #scale: number;
  /** An entry is NaN if the total is not a safe integer and is stored in `#bigintTotals`. */
  readonly #totals = new PerGroupTotals();
  readonly #bigintTotals = new Map<number, bigint>();

  constructor(scale: number) {
    this.#scale = scale;
  }

  reserve(count: number): void {
    this.#totals.reserve(count);
  }

  add(group: number, coefficient: number | bigint): void {
    if (typeof coefficient === 'number') {
      const totals = this.#totals.values;
      const sum = totals[group]! + coefficient;
      if (sum <= Number.MAX_SAFE_INTEGER && sum >= Number.MIN_SAFE_INTEGER) {
        totals[group] = sum;
        return;
      }
    }
    this.#addBigint(group, BigInt(coefficient));
  }

  #addBigint(group: number, coefficient: bigint): void {
    const sum = canonicalInt(BigInt(this.#total(group)) + coefficient);
    if (typeof sum === 'number') this.#bigintTotals.delete(group);
    else this.#bigintTotals.set(group, sum);
    this.#totals.values[group] = typeof sum === 'number' ? sum : Number.NaN;
  }

  #total(group: number): number | bigint {
    return this.#bigintTotals.get(group) ?? this.#totals.values[group]!;
  }

  #rescale(scale: number): void {
    const factor = 10n ** BigInt(scale - this.#scale);
    for (let group = 0; group < this.#totals.values.length; group++) {
      const total = this.#total(group);
      if (total !== 0) this.#addBigint(group, BigInt(total) * (factor - 1n));
    }
    this.#scale = scale;
  }

  addDecimal(group: number, value: Decimal): void {
    if (value.scale > this.#scale) this.#rescale(value.scale);
    this.add(group, value.scale === this.#scale ? value.coefficient : value.round(this.#scale).coefficient);
  }

  total(group: number): Decimal {
    return new Decimal(this.#total(group), this.#scale);
  }
}

/** SUM, and with `average` AVG, over ints and decimals. */
export class ExactSum implements Accumulator {
  readonly #arg: CompiledExpression;
  readonly #type: FieldType;
  readonly #isAverage: boolean;
  readonly #totals: ExactTotals;
  readonly #counts = new PerGroupTotals();

  constructor(arg: CompiledExpression, type: FieldType, average: boolean) {
    this.#arg = arg;
    this.#type = type;
    this.#isAverage = average;
    this.#totals = new ExactTotals(arg.type.class === 'decimal' ? arg.type.scale : 0);
  }

  reserve(count: number): void {
    this.#totals.reserve(count);
    this.#counts.reserve(count);
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    const { values } = this.#arg.evaluate(batch, context);
    const counts = this.#counts.values;
    const totals = this.#totals;
    if (this.#arg.type.class === 'decimal') {
      for (let i = 0; i < groups.length; i++) {
        const value = values[i] as Decimal | null;
        const group = groups[i]!;
        if (value === null || group < 0) continue;
        counts[group]!++;
        totals.addDecimal(group, value);
      }
      return;
    }
    for (let i = 0; i < groups.length; i++) {
      const value = values[i] as number | bigint | null;
      const group = groups[i]!;
      if (value === null || group < 0) continue;
      counts[group]!++;
      totals.add(group, value);
    }
  }

  remove(batch: Batch, context: EvaluationContext): void {
    const { values } = this.#arg.evaluate(batch, context);
    for (let i = 0; i < batch.length; i++) {
      const value = values[i] as Decimal | number | bigint | null;
      if (value === null) continue;
      this.#counts.values[0]!--;
      if (value instanceof Decimal) this.#totals.addDecimal(0, value.negate());
      else this.#totals.add(0, -value);
    }
  }

  result(group: number): Datum {
    const count = this.#counts.values[group]!;
    if (count === 0) return null;
    const total = this.#totals.total(group);
    if (total.isOutOfRange) throw sqlErrors.dataOutOfRange('DECIMAL', this.#isAverage ? 'avg()' : 'sum()');
    return this.#isAverage ? averageOf(total, count, this.#arg.type, this.#type) : total;
  }
}

/** Returns the result of AVG. `summed` is the type of its argument. */
export function averageOf(total: Decimal, count: number, summed: FieldType, type: FieldType): Decimal {
  const declared = summed.class === 'decimal' ? summed.scale : 0;
  return divideDecimals(total, Decimal.fromInt(count), type, Math.max(type.scale - declared, 0));
}

/** SUM and AVG over doubles. */
export class RealSum implements Accumulator {
  readonly #arg: CompiledExpression;
  readonly #isAverage: boolean;
  readonly #totals = new PerGroupTotals();
  readonly #counts = new PerGroupTotals();

  constructor(arg: CompiledExpression, average: boolean) {
    this.#arg = arg;
    this.#isAverage = average;
  }

  reserve(count: number): void {
    this.#totals.reserve(count);
    this.#counts.reserve(count);
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    const { values } = this.#arg.evaluate(batch, context);
    const counts = this.#counts.values;
    const totals = this.#totals.values;
    for (let i = 0; i < groups.length; i++) {
      const value = values[i] as number | null;
      const group = groups[i]!;
      if (value === null || group < 0) continue;
      counts[group]!++;
      totals[group]! += value;
    }
  }

  result(group: number): Datum {
    const count = this.#counts.values[group]!;
    if (count === 0) return null;
    const total = this.#totals.values[group]!;
    if (!Number.isFinite(total)) throw sqlErrors.dataOutOfRange('DOUBLE', this.#isAverage ? 'avg()' : 'sum()');
    return this.#isAverage ? total / count : total;
  }
}

/** The final aggregation of AVG, which combines partial sums and counts. */
export class PartialAverageMerger implements Accumulator {
  readonly #sum: Accumulator;
  readonly #count: PartialCountMerger;
  readonly #sumType: FieldType;
  readonly #type: FieldType;

  constructor(sum: CompiledExpression, count: CompiledExpression, type: FieldType) {
    this.#sum = sum.type.class === 'real' ? new RealSum(sum, false) : new ExactSum(sum, sum.type, false);
    this.#count = new PartialCountMerger(count);
    this.#sumType = sum.type;
    this.#type = type;
  }

  reserve(count: number): void {
    this.#sum.reserve(count);
    this.#count.reserve(count);
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    this.#sum.add(batch, groups, context);
    this.#count.add(batch, groups, context);
  }

  result(group: number, context: EvaluationContext): Datum {
    const count = this.#count.result(group) as number;
    if (count === 0) return null;
    const total = this.#sum.result(group, context);
    return total instanceof Decimal ? averageOf(total, count, this.#sumType, this.#type) : (total as number) / count;
  }
}
