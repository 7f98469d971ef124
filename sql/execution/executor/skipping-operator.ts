/**
 * Skip scans and loose index scans. The operator seeks the first key of each group, and has an ordinary scan read the
 * group's ranges. All conditions remain as filters and the plan above accepts additional matching rows, so the operator
 * scans the rest of the index if it has far more groups than the statistics say. Without statistics, it samples the sizes
 * of the groups, and does so as soon as they turn out to be small.
 */

import { type Key, type KeyRange, prefixNextKey, prefixRange } from '../../../base/index.ts';
import { type Batch, isPadded, skipKeyPart, sliceBatch, yieldOrInterrupt } from '../../../engine/index.ts';
import { firstPage, firstPair } from '../../metadata/range-scans.ts';
import { hasUnsignedSuffix, type KeyPart, rangeKeyParts } from '../../planning/optimizer/access-path.ts';
import type { PhysicalScan, SkipScanSpec } from '../../planning/plan/physical-plan.ts';
import { countExaminedPairs } from './examined-rows.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { batchesOf, GeneratorOperator } from './generator-operator.ts';
import { MERGED_RANGES_SCAN_ID } from './index-merge-operator.ts';
import { clampRanges, DESCENDING_NULL, MIN_NOT_NULL } from './key-limits.ts';
import { compileRanges, compileSkipScanRanges, keyPrefix } from './key-ranges.ts';

/** Skipping ends after this multiple of the estimated number of groups, but not before `MIN_PREFIX_BUDGET`. */
const PREFIX_BUDGET_FACTOR = 4;
const MIN_PREFIX_BUDGET = 64;
/** If the groups are a guess, one in so many is measured. Scanning a smaller group is cheaper than skipping it. */
const GROUPS_PER_SAMPLE = 16;
const LARGE_GROUP_KEYS = 64;
/** Skipping ends when the small groups among the samples outnumber the large ones by this many. */
const MAX_SURPLUS_OF_SMALL_GROUPS = 2;

interface CompiledSkipScan {
  readonly skipping: SkipScanSpec;
  readonly parts: readonly KeyPart[];
  /** The offset of the first part in a key. */
  readonly firstPart: number;
  readonly forward: OperatorFactory;
  readonly backward: OperatorFactory;
}

export function compileSkipScan(
  plan: PhysicalScan,
  skipping: SkipScanSpec,
  compile: (scan: PhysicalScan) => OperatorFactory,
): OperatorFactory {
  const parts = rangeKeyParts(plan.table, plan.index);
  const extremes = skipping.loose?.min === true || skipping.loose?.max === true ? parts[skipping.parts] : undefined;
  const scan: PhysicalScan = {
    ...plan,
    ranges: { points: [], low: undefined, high: undefined },
    skipping: undefined,
    givenBy: MERGED_RANGES_SCAN_ID,
    expectedRows: skipping.loose && 1,
    paddedOrder: extremes && isPadded(extremes.type) ? { parts: [skipping.parts], sorts: 'keys' } : undefined,
    ordersUnsignedHandles:
      extremes !== undefined &&
      skipping.parts === plan.index?.columns.length &&
      hasUnsignedSuffix(plan.table, plan.index),
  };
  const compiled: CompiledSkipScan = {
    skipping,
    parts,
    firstPart: keyPrefix(plan.table, plan.index).length,
    forward: compile(scan),
    backward: compile({ ...scan, reverse: true }),
  };
  const ranges = compileRanges(plan);
  const groupRanges = compileSkipScanRanges(plan, skipping);
  const output = plan.columns.map(({ type }) => type);
  return (context) =>
    new GeneratorOperator(output, () =>
      new SkipScan(compiled, context).read(ranges(context.evaluation), groupRanges(context.evaluation)),
    );
}

/** One scan, of which all matching rows are needed, or only the first or the last. */
interface RangeRead {
  readonly ranges: readonly KeyRange[];
  readonly rows: 'all' | 'first' | 'last';
}

class SkipScan {
  readonly #compiled: CompiledSkipScan;
  readonly #context: ExecutionContext;
  #groups = 0;
  #surplusOfSmallGroups = 0;

  constructor(compiled: CompiledSkipScan, context: ExecutionContext) {
    this.#compiled = compiled;
    this.#context = context;
  }

  async *read(ranges: readonly KeyRange[], rangesOf: (group: Key) => readonly KeyRange[]): AsyncGenerator<Batch, void> {
    const { evaluation } = this.#context;
    const { estimatedGroups, isGuess = false } = this.#compiled.skipping;
    const maxGroups = isGuess
      ? Number.POSITIVE_INFINITY
      : Math.max(MIN_PREFIX_BUDGET, estimatedGroups * PREFIX_BUDGET_FACTOR * ranges.length);
    for (const { start: first, end } of ranges) {
      for (let start: Key | undefined = first; start !== undefined && (end === undefined || start < end);) {
        if (this.#groups >= maxGroups || this.#surplusOfSmallGroups >= MAX_SURPLUS_OF_SMALL_GROUPS) {
          yield* this.#readRanges({ ranges: [{ start, end }], rows: 'all' });
          break;
        }
        await yieldOrInterrupt(evaluation);
        const group: Key | undefined = await this.#seekNextPrefix({ start, end });
        if (group === undefined) break;
        if (this.#groups++ % GROUPS_PER_SAMPLE === 0 && isGuess) await this.#sampleSize(group);
        for (const read of this.#readsForPrefix(group, clampRanges(rangesOf(group), { start, end })))
          yield* this.#readRanges(read);
        start = prefixNextKey(group);
      }
    }
  }

  async #sampleSize(group: Key): Promise<void> {
    const { reader, statement } = this.#context;
    const pairs = await firstPage(reader.scan(prefixRange(group), { limit: LARGE_GROUP_KEYS }), LARGE_GROUP_KEYS);
    countExaminedPairs(statement, pairs);
    // Earlier large groups make up for only a few small ones.
    const surplus = this.#surplusOfSmallGroups + (pairs.length < LARGE_GROUP_KEYS ? 1 : -1);
    this.#surplusOfSmallGroups = Math.max(-MAX_SURPLUS_OF_SMALL_GROUPS, surplus);
  }

  /** Returns the prefix that the keys of the first group in the range share, or undefined if the range is empty. */
  async #seekNextPrefix(range: KeyRange): Promise<Key | undefined> {
    const { parts, firstPart, skipping } = this.#compiled;
    const pair = await firstPair(this.#context.reader, range);
    if (pair === undefined) return undefined;
    countExaminedPairs(this.#context.statement, [pair]);
    const { key } = pair;
    const end = parts.slice(0, skipping.parts).reduce((at, part) => skipKeyPart(key, at, part.descending), firstPart);
    return key.slice(0, end) as Key;
  }

  #readsForPrefix(group: Key, ranges: readonly KeyRange[]): readonly RangeRead[] {
    const { loose, parts: grouped } = this.#compiled.skipping;
    const part = this.#compiled.parts[grouped];
    if (loose === undefined) return [{ ranges, rows: 'all' }];
    if (part === undefined || !(loose.min || loose.max)) return [{ ranges, rows: 'first' }];
    const [lowest, highest] = part.descending ? (['last', 'first'] as const) : (['first', 'last'] as const);
    const reads: RangeRead[] = [];
    // The highest row also represents a group that has only NULLs.
    if (loose.max || part.type.nullable) reads.push({ ranges, rows: highest });
    if (loose.min) reads.push({ ranges: clampRanges(ranges, notNullRange(group, part.descending)), rows: lowest });
    return reads;
  }

  async *#readRanges({ ranges, rows }: RangeRead): AsyncGenerator<Batch, void> {
    if (ranges.length === 0) return;
    this.#context.runtimeScanRanges.set(MERGED_RANGES_SCAN_ID, ranges);
    const scan = (rows === 'last' ? this.#compiled.backward : this.#compiled.forward)(this.#context);
    for await (const batch of batchesOf(scan)) {
      yield rows === 'all' ? batch : sliceBatch(batch, 0, 1);
      if (rows !== 'all') return;
    }
  }
}

/** Returns the keys of a group whose next part is not NULL. */
function notNullRange(group: Key, descending: boolean): KeyRange {
  if (descending) return { start: group, end: (group + DESCENDING_NULL) as Key };
  return { start: (group + MIN_NOT_NULL) as Key, end: undefined };
}
