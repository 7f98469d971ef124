/**
 * Evaluates the assigned values of INSERT, UPDATE and LOAD DATA that are planned as queries of their own. Each runs when
 * its column is assigned, so it sees the earlier assignments and the rows that the statement has already written.
 */

import { defined } from '../../../base/index.ts';
import type { Datum } from '../../../engine/index.ts';
import { discardSpools } from './compile-plan.ts';
import type { ExecutionContext } from './execution-context.ts';
import { type CompiledInitialSubquery, evaluateSubquery } from './initial-subqueries.ts';

/** Stores the result of the subquery with this slot in that slot. */
export type RowSubqueryEvaluator = (slot: number, row: readonly Datum[]) => Promise<void>;

export class RowSubqueries {
  readonly #subqueriesBySlot = new Map<number, CompiledInitialSubquery>();

  constructor(subqueries: readonly CompiledInitialSubquery[]) {
    for (const subquery of subqueries)
      if (subquery.inputs !== undefined) this.#subqueriesBySlot.set(subquery.slot, subquery);
  }

  get isEmpty(): boolean {
    return this.#subqueriesBySlot.size === 0;
  }

  /** `positions` maps the columns that the subqueries read to their places in the row, unless the two are equal. */
  evaluator(context: ExecutionContext, positions?: ReadonlyMap<number, number>): RowSubqueryEvaluator {
    return async (slot, row) => {
      const subquery = defined(this.#subqueriesBySlot.get(slot), 'a subquery was planned');
      const { parameters, spools } = context;
      for (const [uid, input] of subquery.inputs ?? []) parameters[input] = row[positions?.get(uid) ?? uid] ?? null;
      const kept = new Set(spools.keys());
      parameters[slot] = await evaluateSubquery(subquery, context);
      // Common table expressions that were materialized for this row may depend on it.
      const added = [...spools.keys()].filter((definition) => !kept.has(definition));
      if (added.length > 0) await discardSpools(context, added);
    };
  }
}
