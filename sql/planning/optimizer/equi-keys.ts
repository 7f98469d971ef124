/** Extracts the equi-join keys from a join's conditions. */

import type { Expression } from '../../../engine/index.ts';
import { argumentsOf, readsAnyColumn, uidsReadBy } from '../plan/expressions.ts';
import type { Join } from '../plan/logical-plan.ts';

export interface EquiKeys {
  readonly left: Expression[];
  readonly right: Expression[];
  readonly nullSafe: boolean[];
  readonly others: Expression[];
}

/** Splits conditions into hash keys and the rest. NOT IN hashes its first condition only. */
export function equiKeys(plan: Join): EquiKeys {
  const leftUids = uidsReadBy(plan.left.columns, plan.conditions);
  const rightUids = uidsReadBy(plan.right.columns, plan.conditions);
  const keys: EquiKeys = { left: [], right: [], nullSafe: [], others: [] };
  for (const condition of plan.conditions) {
    // The operands of NOT IN count as keys even if one is a constant.
    const isOperand = plan.type === 'null-aware-anti' && keys.left.length === 0;
    const isOfSide = (value: Expression, own: ReadonlySet<number>, other: ReadonlySet<number>): boolean =>
      (isOperand || readsAnyColumn(value, own)) && !readsAnyColumn(value, other);
    const sides = plan.type === 'null-aware-anti' && !isOperand ? [] : argumentsOf(condition, '=', '<=>');
    const at = sides.findIndex(
      (side, i) => isOfSide(side, leftUids, rightUids) && isOfSide(sides[1 - i]!, rightUids, leftUids),
    );
    if (at < 0) {
      keys.others.push(condition);
      continue;
    }
    keys.left.push(sides[at]!);
    keys.right.push(sides[1 - at]!);
    keys.nullSafe.push(condition.kind === 'call' && condition.name === '<=>');
  }
  return keys;
}
