/** An operator, as in TiKV's PD: a sequence of steps that changes one region. */

import type { RegionId, StoreId } from '../../base/index.ts';
import { type RegionInfo, regionWeightBytes } from '../cluster/region-info.ts';
import { confChangesOf, confChangesSoFar, describeStep, type OperatorStep } from './step.ts';

/** The kind determines the operator's priority and the limit that it counts against. */
export type OperatorKind = 'leader' | 'region' | 'hot' | 'replica' | 'merge' | 'admin';

export type OperatorState = 'running' | 'success' | 'timeout' | 'cancelled' | 'replaced';

export interface OperatorPlan {
  readonly regionId: RegionId;
  readonly kind: OperatorKind;
  /** The reason for the operator, shown to administrators and by GetOperator. */
  readonly description: string;
  readonly steps: readonly OperatorStep[];
  /** True if the operator's leader transfer is not urgent and may wait for others. */
  readonly isPatient?: boolean;
  /** No instruction is sent before this time, and the step timeout starts then. */
  readonly notBeforeMs?: number;
  /** True for the operator on a merge target, which only keeps other operators away from it. */
  readonly isPassive?: boolean;
  /** The other region of a merge. Both operators end together. */
  readonly partner?: RegionId;
}

/** An operator replaces one with a lower priority on the same region. */
const PRIORITIES: Readonly<Record<OperatorKind, number>> = {
  leader: 1,
  region: 1,
  hot: 1,
  merge: 1,
  replica: 2,
  admin: 3,
};

export class Operator {
  readonly plan: OperatorPlan;
  readonly weightBytes: number;
  /** The region's conf_ver when the operator started. */
  readonly confVer: number;
  state: OperatorState = 'running';
  /** The index of the current step. */
  at = 0;
  stepSinceMs: number;
  sentAtMs = Number.NEGATIVE_INFINITY;

  constructor(plan: OperatorPlan, info: RegionInfo, nowMs: number) {
    this.plan = plan;
    this.weightBytes = regionWeightBytes(info);
    this.confVer = info.region.epoch.confVer;
    this.stepSinceMs = Math.max(nowMs, plan.notBeforeMs ?? nowMs);
  }

  get step(): OperatorStep | undefined {
    return this.plan.steps[this.at];
  }

  /** Returns whether something else has changed the region's membership, which invalidates the plan. */
  isOutdatedBy(info: RegionInfo): boolean {
    const { steps } = this.plan;
    let expected = this.confVer;
    for (let at = 0; at < this.at; at++) expected += confChangesOf(steps[at] as OperatorStep);
    if (this.step !== undefined) expected += confChangesSoFar(this.step, info);
    return info.region.epoch.confVer > expected;
  }

  get priority(): number {
    return PRIORITIES[this.plan.kind];
  }

  get remainingSteps(): readonly OperatorStep[] {
    return this.plan.steps.slice(this.at);
  }

  /** The steps as text, such as `transfer the leader to store 2, …`. */
  get stepsText(): string {
    return this.plan.steps.map(describeStep).join(', ');
  }
}

/** The changes that running operators will make on a store. */
export interface StoreLoadDelta {
  readonly leaders: number;
  readonly bytes: number;
  readonly peers: number;
}

export const ZERO_LOAD_DELTA: StoreLoadDelta = { leaders: 0, bytes: 0, peers: 0 };

export interface StoreChange extends StoreLoadDelta {
  readonly storeId: StoreId;
}

/**
 * Returns the changes that an operator's remaining steps make on each store. `leader` is the store of the region's
 * current leader.
 */
export function remainingStoreChanges(operator: Operator, leader: StoreId | undefined): readonly StoreChange[] {
  const changes: StoreChange[] = [];
  const change = (storeId: StoreId, leaders: number, peers: number): void => {
    changes.push({ storeId, leaders, peers, bytes: peers * operator.weightBytes });
  };
  let leadingStore = leader;
  for (const step of operator.remainingSteps) {
    if (step.kind === 'add-learner') change(step.peer.storeId, 0, 1);
    else if (step.kind === 'remove-peer') change(step.peer.storeId, 0, -1);
    else if (step.kind === 'transfer-leader' && step.to !== leadingStore) {
      if (leadingStore !== undefined) change(leadingStore, -1, 0);
      change(step.to, 1, 0);
      leadingStore = step.to;
    }
  }
  return changes;
}
