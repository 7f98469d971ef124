/**
 * Reads the query of INSERT … SELECT and CREATE TABLE … SELECT from columnar replicas. They take no locks, so a statement
 * that must lock its source first locks the key ranges that its row store plan would read, and then reads the replicas at
 * a timestamp since which those ranges are unchanged.
 */

import { flatMap, type KeyRange } from '../../../base/index.ts';
import { type Operator, recordRanges } from '../../../engine/index.ts';
import type { PreparedPlan, PreparedQuery } from '../../planning/binder/prepare-query.ts';
import {
  hasDynamicRanges,
  type PhysicalPlan,
  type PhysicalScan,
  physicalChildren,
} from '../../planning/plan/physical-plan.ts';
import { inKeyOrder, type StatementLocks } from '../../schema/table/statement-locks.ts';
import { type ExecutionContext, locksOf } from '../executor/execution-context.ts';
import { compileRanges } from '../executor/key-ranges.ts';
import { SelectPlan } from '../executor/select-plan.ts';

/** These operators choose the rows that they read, and thereby lock, from other rows. */
const DATA_DEPENDENT_KINDS: ReadonlySet<PhysicalPlan['kind']> = new Set([
  'limit',
  'apply',
  'index-join',
  'point-get',
  'text-search',
  'recursive-cte',
]);

export class ColumnarSource {
  readonly #plan: SelectPlan;
  /** The records of the tables that are read from replicas. */
  readonly #records: readonly KeyRange[];
  readonly #lockedRanges: readonly ReturnType<typeof compileRanges>[] | undefined;

  constructor(onReplicas: PreparedQuery, onRowStore: PreparedPlan) {
    this.#plan = new SelectPlan(onReplicas);
    const scans = [onReplicas, ...onReplicas.initial].flatMap(({ plan }) => scansOf(plan));
    this.#records = scans.flatMap(({ table, isColumnar }) => (isColumnar === true ? recordRanges(table) : []));
    this.#lockedRanges = locksKnownRanges(onRowStore) ? scansOf(onRowStore.plan).map(compileRanges) : undefined;
  }

  /** Returns the operator that reads the replicas or, where that is not possible, the one that `onRowStore` creates. */
  async open(context: ExecutionContext, onRowStore: () => Promise<Operator>): Promise<Operator> {
    const locks = locksOf(context);
    if (this.#hasOwnWrites(locks) || (locks.locksReads && !(await this.#lockSource(context)))) return onRowStore();
    const { ts, reader } = locks.latest;
    return context.statement.readReplicas?.({ plan: this.#plan, ts, reader, onRowStore }) ?? onRowStore();
  }

  #hasOwnWrites({ transaction, latest }: StatementLocks): boolean {
    if (transaction.activity?.writeCount === 0) return false;
    return this.#records.some((range) => latest.reader.hasWritesIn?.(range) !== false);
  }

  /** Returns false if only a read of the row store can take the locks. */
  async #lockSource(context: ExecutionContext): Promise<boolean> {
    const locks = locksOf(context);
    if (this.#lockedRanges === undefined || !locks.hasSharedLocks) return false;
    for (const rangesOf of this.#lockedRanges) {
      const shared = inKeyOrder(rangesOf(context.evaluation).map((range) => ({ range, mode: 'shared' })));
      await locks.lockRanges(shared, locks.latest.ts, locks.waitTimeoutMs);
    }
    return true;
  }
}

/** Returns whether the plan reads whole key ranges that are known before it starts, and nothing else. */
export function locksKnownRanges({ plan, initial }: Pick<PreparedPlan, 'plan' | 'initial'>): boolean {
  const isKnown = (step: PhysicalPlan): boolean => {
    if (step.kind === 'reader') return step.dag.executors.every(({ kind }) => kind !== 'limit') && isKnown(step.scan);
    if (step.kind !== 'scan') return !DATA_DEPENDENT_KINDS.has(step.kind) && physicalChildren(step).every(isKnown);
    const isPlain = step.givenBy === undefined && !hasDynamicRanges(step);
    return isPlain && (step.index === undefined || step.covering);
  };
  return initial.length === 0 && isKnown(plan);
}

function scansOf(plan: PhysicalPlan): readonly PhysicalScan[] {
  if (plan.kind === 'reader') return [plan.scan];
  return plan.kind === 'scan' ? [plan] : flatMap(physicalChildren(plan), scansOf);
}
