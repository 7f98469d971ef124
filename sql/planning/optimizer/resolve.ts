/**
 * The last step of planning, which replaces each column's statement-wide id (uid) by its position in the operator's
 * input. A column of an outer query becomes a parameter, which the enclosing Apply operator sets for each outer row.
 */

import { assert } from '../../../base/index.ts';
import type { Expression } from '../../../engine/index.ts';
import { positionsOf } from '../plan/column-positions.ts';
import { mapSortItems, outerParameter, rewrite } from '../plan/expressions.ts';
import type { PlanColumn, SortItem } from '../plan/logical-plan.ts';

/** The parameter slots of the columns that enclosing Apply operators supply, by uid. */
export type OuterColumnSlots = ReadonlyMap<number, number>;

export class ColumnResolver {
  readonly #columns: readonly PlanColumn[];
  #positionsByUid: ReadonlyMap<number, number> | undefined;
  readonly #outerColumnSlots: OuterColumnSlots;

  constructor(columns: readonly PlanColumn[], outer: OuterColumnSlots) {
    this.#columns = columns;
    this.#outerColumnSlots = outer;
  }

  expression = (expression: Expression): Expression =>
    rewrite(expression, (node) => {
      if (node.kind !== 'column') return undefined;
      const position = (this.#positionsByUid ??= positionsOf(this.#columns)).get(node.index);
      if (position !== undefined) return position === node.index ? node : { ...node, index: position };
      const slot = this.#outerColumnSlots.get(node.index);
      assert(slot !== undefined, `column ${node.name} (${node.index}) is neither an input column nor an outer column`);
      return outerParameter(node, slot);
    });

  all = (expressions: readonly Expression[]): Expression[] => expressions.map(this.expression);

  order = (items: readonly SortItem[]): SortItem[] => mapSortItems(items, this.expression);
}
