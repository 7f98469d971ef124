/**
 * Values of ON DUPLICATE KEY UPDATE with subqueries that depend on the row. Each is a query of its own, over parameters that are
 * set from the row before it runs; its answer is a parameter, too.
 */

import type { Expression } from '../../engine/index.ts';
import { rewrite } from '../plan/expressions.ts';
import { applyPending, oneRow, type PendingApply, project } from '../plan/plan-builders.ts';
import { freeUids, mapExpressions } from '../plan/plan-walk.ts';
import type { BindContext } from './bind-context.ts';

export interface RowSubquery {
  /** Where its answer goes. It is planned among the initial subqueries, under this slot. */
  readonly slot: number;
  /** The parameter of each position of the row that it reads. */
  readonly inputs: ReadonlyMap<number, number>;
}

/** `value` is over the outputs of `applies`, and over the row, whose uids are positions that no column of theirs has. */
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
