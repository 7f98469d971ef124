/**
 * Counts the keys in the constant ranges of a plan's scans, for the `rows` column of EXPLAIN. Tools such as
 * pt-online-schema-change size their work by that column, often on tables that have no statistics yet. MySQL also looks
 * into the index for it.
 */

import type { KeyRange } from '../../../base/index.ts';
import { type EvaluationContext, type Expression, yieldOrInterrupt } from '../../../engine/index.ts';
import type { Reader } from '../../../tikv-lite/index.ts';
import { pagesOf } from '../../metadata/range-scans.ts';
import { isRestricted, rangeExpressions } from '../../planning/plan/key-ranges.ts';
import {
  hasDynamicRanges,
  type PhysicalPlan,
  type PhysicalScan,
  physicalChildren,
} from '../../planning/plan/physical-plan.ts';
import type { StatementContext } from '../../statement/statement-context.ts';
import { compileRanges } from '../executor/key-ranges.ts';

/** The most keys that are counted for one scan. For a larger range, the optimizer's estimate is used if it is higher. */
const MAX_COUNTED_KEYS = 10_000;
const PAGE_KEYS = 1024;

export async function countRanges(
  plans: readonly PhysicalPlan[],
  { transaction, evaluation }: StatementContext,
): Promise<ReadonlyMap<PhysicalScan, number>> {
  const counts = new Map<PhysicalScan, number>();
  for (const scan of plans.flatMap(scansOf)) {
    if (!isCountable(scan, evaluation)) continue;
    const count = await countKeys(await transaction.consistentReader(), compileRanges(scan)(evaluation), evaluation);
    counts.set(scan, count < MAX_COUNTED_KEYS ? count : Math.max(count, scan.estimatedRows));
  }
  return counts;
}

function scansOf(plan: PhysicalPlan): readonly PhysicalScan[] {
  if (plan.kind === 'reader') return [plan.scan];
  return plan.kind === 'scan' ? [plan] : physicalChildren(plan).flatMap(scansOf);
}

function isCountable(scan: PhysicalScan, { parameters }: EvaluationContext): boolean {
  // The later parameters come from subqueries and outer rows, and EXPLAIN computes neither.
  const isKnown = (value: Expression): boolean =>
    value.kind === 'call' ? value.args.every(isKnown) : value.kind !== 'parameter' || value.index < parameters.length;
  const isPlain = scan.givenBy === undefined && scan.isColumnar !== true && !hasDynamicRanges(scan);
  return isPlain && isRestricted(scan.ranges) && rangeExpressions(scan.ranges).every(isKnown);
}

async function countKeys(reader: Reader, ranges: readonly KeyRange[], evaluation: EvaluationContext): Promise<number> {
  let count = 0;
  for (const range of ranges) {
    for await (const page of pagesOf(reader.scan(range, { reverse: false, limit: PAGE_KEYS }), PAGE_KEYS)) {
      evaluation.checkInterrupted();
      count += page.length;
      if (count >= MAX_COUNTED_KEYS) return count;
      await evaluation.yieldIfDue?.();
    }
    await yieldOrInterrupt(evaluation);
  }
  return count;
}
