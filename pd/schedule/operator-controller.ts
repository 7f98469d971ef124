/**
 * The operator controller: holds the running operators, at most one per region. Region heartbeats advance them, and
 * each step is resent to the leader until it is done, becomes impossible or times out.
 */

import { LruCache, type RegionId, type StoreId } from '../../base/index.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import type { RegionTree } from '../cluster/region-tree.ts';
import type { RegionInstruction } from '../protocol/messages.ts';
import { compareEpochs } from '../protocol/meta.ts';
import { type ClusterView, hasStoreFault } from './cluster-view.ts';
import type { ScheduleConfig } from './config.ts';
import { PendingOperatorInfluences } from './influences.ts';
import { Operator, type OperatorKind, type OperatorPlan, type OperatorState, type StoreLoadDelta } from './operator.ts';
import { instructionFor, isDone, isImpossible, isSlow } from './step.ts';
import { StoreLimits } from './store-limit.ts';

/** A summary of a running or finished operator. */
export interface OperatorRecord {
  readonly regionId: RegionId;
  readonly kind: OperatorKind;
  readonly description: string;
  /** A readable description of the steps. */
  readonly steps: string;
  readonly state: OperatorState;
  /** The number of completed steps. */
  readonly done: number;
}

const MAX_OPERATOR_HISTORY = 1000;
const MAX_OPERATORS = 10_000;
/**
 * The maximum number of concurrent leader transfers before non-urgent ones wait, because each transfer briefly
 * interrupts reads.
 */
const MAX_NON_URGENT_TRANSFERS = 4;

export class OperatorController {
  readonly #operators = new Map<RegionId, Operator>();
  readonly #records = new LruCache<RegionId, OperatorRecord>(MAX_OPERATOR_HISTORY);
  readonly limits = new StoreLimits();
  readonly #influences = new PendingOperatorInfluences();
  /** The regions with a leader transfer in progress. */
  readonly #leaderTransfers = new Set<RegionId>();
  #hasDeferredTransfers = false;
  readonly #counts: Record<OperatorKind, number> = {
    leader: 0,
    region: 0,
    hot: 0,
    replica: 0,
    merge: 0,
    admin: 0,
  };

  has(regionId: RegionId): boolean {
    return this.#operators.has(regionId);
  }

  /** True if non-urgent operators are waiting for other leader transfers to finish. */
  get hasDeferredTransfers(): boolean {
    return this.#hasDeferredTransfers;
  }

  count(kind: OperatorKind): number {
    return this.#counts[kind];
  }

  /** The running operators. */
  get runningOperators(): readonly OperatorRecord[] {
    return [...this.#operators.values()].map(recordOf);
  }

  /** Returns the region's running operator, or else its last finished one. */
  find(regionId: RegionId): OperatorRecord | undefined {
    const operator = this.#operators.get(regionId);
    return operator === undefined ? this.#records.entries.get(regionId) : recordOf(operator);
  }

  /**
   * Starts an operator. Returns false if the region is unknown, already has an operator of the same or a higher
   * priority, or a store limit is exhausted. Admin operators ignore store limits.
   */
  add(plan: OperatorPlan, view: ClusterView): boolean {
    const info = view.regions.get(plan.regionId);
    if (info === undefined || plan.steps.length === 0 || this.#operators.size >= MAX_OPERATORS) return false;
    const operator = new Operator(plan, info, view.nowMs);
    const current = this.#operators.get(plan.regionId);
    if (current !== undefined && current.priority >= operator.priority) return false;
    const peerSteps = plan.steps.filter((step) => step.kind === 'add-learner' || step.kind === 'remove-peer');
    if (plan.kind !== 'admin' && !peerSteps.every(({ kind, peer }) => this.limits.hasTokens(kind, peer.storeId, view)))
      return false;
    if (current !== undefined) this.#finishOperator(current, 'replaced');
    for (const { kind, peer } of peerSteps) this.limits.charge(kind, peer.storeId, operator.weightBytes, view);
    this.#operators.set(plan.regionId, operator);
    this.#counts[plan.kind]++;
    this.#influences.updateInfluence(operator, info.leader?.storeId);
    return true;
  }

  /** Starts both operators of a merge, or neither. */
  addPair(source: OperatorPlan, target: OperatorPlan, view: ClusterView): boolean {
    if (this.has(source.regionId) || this.has(target.regionId)) return false;
    if (!this.add(source, view)) return false;
    if (this.add(target, view)) return true;
    this.cancel(source.regionId);
    return false;
  }

  cancel(regionId: RegionId): boolean {
    const operator = this.#operators.get(regionId);
    if (operator === undefined) return false;
    this.#finishOperator(operator, 'cancelled');
    return true;
  }

  /** Advances the region's operator after a heartbeat. Returns the instruction to send, if any. */
  advance(info: RegionInfo, config: ScheduleConfig, nowMs: number): RegionInstruction | undefined {
    const operator = this.#operators.get(info.region.regionId);
    if (operator === undefined || operator.plan.isPassive === true) return undefined;
    for (let step = operator.step; step !== undefined && isDone(step, info); step = operator.step) {
      operator.at++;
      this.#leaderTransfers.delete(info.region.regionId);
      operator.stepSinceMs = nowMs;
      operator.sentAtMs = Number.NEGATIVE_INFINITY;
    }
    this.#influences.updateInfluence(operator, info.leader?.storeId);
    const { step } = operator;
    if (step === undefined) {
      this.#finishOperator(operator, 'success');
      return undefined;
    }
    if (isImpossible(step, info) || operator.isOutdatedBy(info)) {
      this.#finishOperator(operator, 'cancelled');
      return undefined;
    }
    if (nowMs < operator.stepSinceMs || nowMs - operator.sentAtMs < config.resendMs) return undefined;
    const instruction = instructionFor(step, info);
    if (instruction === undefined) return undefined;
    if (instruction.kind === 'transfer-leader') {
      const isFull =
        !this.#leaderTransfers.has(info.region.regionId) && this.#leaderTransfers.size >= MAX_NON_URGENT_TRANSFERS;
      if (operator.plan.isPatient === true && isFull) {
        this.#hasDeferredTransfers = true;
        return undefined;
      }
      this.#leaderTransfers.add(info.region.regionId);
    }
    operator.sentAtMs = nowMs;
    return instruction;
  }

  /** Ends the operators that timed out or became impossible, and returns the instructions that are due. */
  tick(view: ClusterView): RegionInstruction[] {
    const { regions, config, nowMs } = view;
    const instructions: RegionInstruction[] = [];
    this.#hasDeferredTransfers = false;
    for (const operator of [...this.#operators.values()]) {
      const { regionId } = operator.plan;
      const info = regions.get(regionId);
      if (info === undefined) this.#finishOperator(operator, operator.step?.kind === 'merge' ? 'success' : 'cancelled');
      else if (isTimedOut(operator, config, nowMs)) this.#finishOperator(operator, 'timeout');
      else if (hasLostTarget(operator, regions) || waitsForLostStore(operator, view))
        this.#finishOperator(operator, 'cancelled');
      else {
        const instruction = this.advance(info, config, nowMs);
        if (instruction !== undefined) instructions.push(instruction);
      }
    }
    return instructions;
  }

  /** Returns the steps that the region's operator has not completed yet. */
  remainingSteps(regionId: RegionId): Operator['remainingSteps'] {
    return this.#operators.get(regionId)?.remainingSteps ?? [];
  }

  /** Returns the changes that all running operators will still make on the store. */
  influenceOn(storeId: StoreId): StoreLoadDelta {
    return this.#influences.influenceOn(storeId);
  }

  /** Ends an operator. The two operators of a merge end together. */
  #finishOperator(operator: Operator, state: OperatorState): void {
    const { regionId, kind, partner } = operator.plan;
    operator.state = state;
    this.#operators.delete(regionId);
    this.#leaderTransfers.delete(regionId);
    this.#influences.removeOperator(operator);
    this.#counts[kind]--;
    this.#records.set(regionId, recordOf(operator));
    const other = partner === undefined ? undefined : this.#operators.get(partner);
    if (other?.plan.partner === regionId) this.#finishOperator(other, state);
  }
}

function recordOf(operator: Operator): OperatorRecord {
  const { regionId, kind, description } = operator.plan;
  return { regionId, kind, description, steps: operator.stepsText, state: operator.state, done: operator.at };
}

/** Returns whether the merge target has changed since the merge was planned, in which case no store would start it. */
function hasLostTarget({ step, plan }: Operator, regions: RegionTree): boolean {
  if (step?.kind !== 'merge' || plan.isPassive === true) return false;
  const target = regions.get(step.into.regionId);
  return target === undefined || compareEpochs(target.region.epoch, step.into.epoch) !== 0;
}

/**
 * Returns whether the current step waits for an unreachable or troubled store, which would block the operator that the
 * region needs instead.
 */
function waitsForLostStore({ step }: Operator, { stores, config }: ClusterView): boolean {
  if (step?.kind !== 'add-learner' && step?.kind !== 'transfer-leader') return false;
  const store = stores.get(step.kind === 'add-learner' ? step.peer.storeId : step.to);
  return store === undefined || store.silentMs >= config.storeDisconnectedMs || hasStoreFault(store);
}

function isTimedOut(operator: Operator, config: ScheduleConfig, nowMs: number): boolean {
  const { step, plan } = operator;
  const isLong = plan.isPassive === true || (step !== undefined && isSlow(step));
  return nowMs - operator.stepSinceMs > (isLong ? config.slowStepTimeoutMs : config.fastStepTimeoutMs);
}
