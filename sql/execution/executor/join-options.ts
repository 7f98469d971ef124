/** Converts a physical join plan to the options of the hash join operator. */

import { flatMap } from '../../../base/index.ts';
import {
  compileConjunction,
  compileExpression,
  fieldTypes,
  type JoinOptions,
  mayTakeLong,
} from '../../../engine/index.ts';
import type {
  PhysicalApply,
  PhysicalHashJoin,
  PhysicalIndexJoin,
  PhysicalLoopJoin,
} from '../../planning/plan/physical-plan.ts';

export function compileJoinOptions(plan: PhysicalHashJoin | PhysicalLoopJoin | PhysicalIndexJoin): JoinOptions {
  const keys = plan.kind === 'loop-join' ? { leftKeys: [], rightKeys: [], nullSafe: [] } : plan;
  return {
    kind: plan.type === 'null-aware-anti' ? 'null-aware anti' : plan.type,
    leftKeys: keys.leftKeys.map(compileExpression),
    rightKeys: keys.rightKeys.map(compileExpression),
    nullSafeKeys: flatMap(keys.nullSafe, (nullSafe, i) => (nullSafe ? [i] : [])),
    residual: plan.conditions.length === 0 ? undefined : compileConjunction(plan.conditions),
    isPaced: plan.conditions.some(mayTakeLong),
  };
}

export function compileMarkJoinOptions({ left, right }: NonNullable<PhysicalApply['keys']>): JoinOptions {
  return {
    kind: 'mark',
    leftKeys: left.map(compileExpression),
    rightKeys: right.map(compileExpression),
    markType: { ...fieldTypes.boolean(), nullable: true },
  };
}
