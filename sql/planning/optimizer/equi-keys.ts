/** Extracts the equi-join keys from a join's conditions. */

import type { Expression } from '../../../engine/index.ts';
import { readsAnyColumn, uidsOf } from '../plan/expressions.ts';
import type { Join } from '../plan/logical-plan.ts';

export interface EquiKeys {
  readonly left: Expression[];
  readonly right: Expression[];
  readonly nullSafe: boolean[];
  readonly others: Expression[];
}

/** Splits conditions into hash keys and the rest. NOT IN hashes its first condition only. */
export function equiKeys(plan: Join): EquiKeys {
  const leftUids = uidsOf(plan.left.columns);
  const rightUids = uidsOf(plan.right.columns);
  const keys: EquiKeys = { left: [], right: [], nullSafe: [], others: [] };
  for (const condition of plan.conditions) {
    const isOperand = plan.type === 'null-aware-anti' && keys.left.length === 0;
    const pair = equiPairOf(condition, leftUids, rightUids, isOperand);
    if (pair === undefined || (plan.type === 'null-aware-anti' && !isOperand)) {
      keys.others.push(condition);
      continue;
    }
    keys.left.push(pair.left);
    keys.right.push(pair.right);
    keys.nullSafe.push(pair.nullSafe);
  }
  return keys;
}

interface EquiPair {
  readonly left: Expression;
  readonly right: Expression;
  readonly nullSafe: boolean;
}

/** With `isOperand`, the operands of NOT IN count as keys even if one is a constant. */
function equiPairOf(
  condition: Expression,
  leftUids: ReadonlySet<number>,
  rightUids: ReadonlySet<number>,
  isOperand: boolean,
): EquiPair | undefined {
  if (condition.kind !== 'call' || (condition.name !== '=' && condition.name !== '<=>')) return undefined;
  const [first, second] = condition.args;
  if (first === undefined || second === undefined) return undefined;
  const nullSafe = condition.name === '<=>';
  const isLeft = (side: Expression): boolean =>
    (isOperand || readsAnyColumn(side, leftUids)) && !readsAnyColumn(side, rightUids);
  const isRight = (side: Expression): boolean =>
    (isOperand || readsAnyColumn(side, rightUids)) && !readsAnyColumn(side, leftUids);
  if (isLeft(first) && isRight(second)) return { left: first, right: second, nullSafe };
  if (isLeft(second) && isRight(first)) return { left: second, right: first, nullSafe };
  return undefined;
}
