/**
 * Binds the ON DUPLICATE KEY UPDATE values that contain correlated subqueries. Each such value is planned as a separate
 * query. The query receives the current row's columns as parameters, and stores its result in another parameter, which
 * the assignment reads.
 */

import type { Expression } from '../../engine/index.ts';
import { rewrite } from '../plan/expressions.ts';
import { applyPending, oneRow, type PendingApply, project } from '../plan/plan-builders.ts';
import { freeUids, mapExpressions } from '../plan/plan-walk.ts';
import type { BindContext } from './bind-context.ts';

export interface RowSubquery {
  /** The parameter slot of the result. The query is planned as the initial subquery with this slot. */
  readonly slot: number;
  /** Maps each row position that the query reads to its parameter slot. */
  readonly inputs: ReadonlyMap<number, number>;
}

/**
 * `value` references the outputs of `applies` and the row. The row's uids are its positions, which no subquery column
 * uses.
 */
export function asRowSubquery(
  context: BindContext,
  value: Expression,
  applies: readonly PendingApply[],
): { readonly value: Expression; readonly subquery: RowSubquery } {
  const { type } = value;
  const whole = project(applyPending(oneRow, applies), [{ uid: context.nextUid(), type, name: '' }], [value]);
  const inputs = new Map([...freeUids(whole)].map((position) => [position, context.nextSlot()]));
  const plan = mapExpressions(whole, (expression) =>
    rewrite(expression, (node) => {
      const index = node.kind === 'column' ? inputs.get(node.index) : undefined;
      return index === undefined ? undefined : { kind: 'parameter', index, type: node.type };
    }),
  );
  const slot = context.nextSlot();
  context.initialSubqueries.push({ slot, mode: 'scalar', plan });
  return { value: { kind: 'parameter', index: slot, type, origin: 'subquery' }, subquery: { slot, inputs } };
}
