/** APPROX_PERCENTILE. It keeps all values of a group, so its result is exact. */

import { cooperativeSort } from '../../../base/index.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import type { Datum } from '../../types/datum.ts';
import type { Batch } from '../../vector/batch.ts';
import { datumBytes } from '../../vector/row-store.ts';
import { type Comparator, comparatorOf, nullsFirst } from '../compare.ts';
import type { CompiledExpression } from '../compile.ts';
import { type EvaluationContext, yieldOrInterrupt } from '../evaluation-context.ts';
import type { Accumulator } from './accumulator.ts';
import { MIN_COOPERATIVE_SORT_ITEMS } from './collecting.ts';

/** Returns the least value that is greater than or equal to the given percentage of the values. */
export class Percentile implements Accumulator {
  readonly #arg: CompiledExpression;
  readonly #percentage: CompiledExpression;
  readonly #compare: Comparator;
  readonly #groups: Datum[][] = [];
  /** The large groups that `finish` has sorted. */
  readonly #sortedValuesByGroup = new Map<number, readonly Datum[]>();
  #percent = 0;
  heldBytes = 0;

  /** `percentage` has the same value for all rows. */
  constructor(arg: CompiledExpression, percentage: CompiledExpression) {
    this.#arg = arg;
    this.#percentage = percentage;
    this.#compare = nullsFirst(comparatorOf(arg.type));
  }

  reserve(count: number): void {
    while (this.#groups.length < count) this.#groups.push([]);
  }

  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void {
    if (groups.length === 0) return;
    this.#percent = Number(this.#percentage.evaluate(batch, context).values[0]);
    if (!(this.#percent >= 1 && this.#percent <= 100)) throw sqlErrors.wrongArguments('APPROX_PERCENTILE');
    const { values } = this.#arg.evaluate(batch, context);
    let bytes = 0;
    for (let i = 0; i < groups.length; i++) {
      const value = values[i] ?? null;
      if (value === null || groups[i]! < 0) continue;
      this.#groups[groups[i]!]!.push(value);
      bytes += datumBytes(value);
    }
    context.memory.consume(bytes);
    this.heldBytes += bytes;
  }

  finish(group: number, context: EvaluationContext): Promise<void> | undefined {
    const values = this.#groups[group]!;
    if (values.length < MIN_COOPERATIVE_SORT_ITEMS) return undefined;
    return cooperativeSort(values, () => yieldOrInterrupt(context), this.#compare).then((sorted) => {
      this.#sortedValuesByGroup.set(group, sorted);
    });
  }

  result(group: number): Datum {
    const values = this.#groups[group]!;
    const known = this.#sortedValuesByGroup.get(group);
    const sorted = known?.length === values.length ? known : values.sort(this.#compare);
    return sorted[Math.ceil((values.length * this.#percent) / 100) - 1] ?? null;
  }
}
