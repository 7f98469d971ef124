/**
 * Skip scans and loose index scans. The operator seeks the first key of each group, and has an ordinary scan read the
 * group's ranges. All conditions remain as filters and the plan above accepts additional matching rows, so the operator
 * scans the rest of the index if it has far more groups than the statistics say.
 */

import { type Key, type KeyRange, prefixNextKey } from '../../../base/index.ts';
import { type Batch, type FieldType, type Operator, skipKeyPart, sliceBatch } from '../../../engine/index.ts';
import { hasUnsignedSuffix, type KeyPart, rangeParts } from '../../planning/optimizer/access-path.ts';
import type { KeySkipping, PhysicalScan } from '../../planning/plan/physical-plan.ts';
import { firstPair } from '../../schema/catalog/range-scans.ts';
import { countPairs } from './examined-rows.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { MERGE_RANGES_SLOT } from './index-merge-operator.ts';
import { DESCENDING_NULL, MIN_NOT_NULL, within } from './key-limits.ts';
import { compileGroupRanges, compileRanges, keyPrefix, type RangeFunction } from './key-ranges.ts';

/** Skipping ends after this multiple of the estimated number of groups, but not before `MIN_GROUPS`. */
const MAX_GROUPS_FACTOR = 4;
const MIN_GROUPS = 64;

interface CompiledSkipping {
  readonly skipping: KeySkipping;
  readonly parts: readonly KeyPart[];
  /** The offset of the first part in a key. */
  readonly firstPart: number;
  readonly ranges: RangeFunction;
  readonly groupRanges: ReturnType<typeof compileGroupRanges>;
  readonly forward: OperatorFactory;
  readonly backward: OperatorFactory;
  readonly output: readonly FieldType[];
}

export function compileSkipping(
  plan: PhysicalScan,
  skipping: KeySkipping,
  compile: (scan: PhysicalScan) => OperatorFactory,
): OperatorFactory {
  const scan: PhysicalScan = {
    ...plan,
    ranges: { points: [], low: undefined, high: undefined },
    skipping: undefined,
    givenBy: MERGE_RANGES_SLOT,
    expectedRows: skipping.loose && 1,
    ordersUnsignedHandles:
      (skipping.loose?.min === true || skipping.loose?.max === true) &&
      skipping.parts === plan.index?.columns.length &&
      hasUnsignedSuffix(plan.table, plan.index),
  };
  const compiled: CompiledSkipping = {
    skipping,
    parts: rangeParts(plan.table, plan.index),
    firstPart: keyPrefix(plan.table, plan.index).length,
    ranges: compileRanges(plan),
    groupRanges: compileGroupRanges(plan, skipping),
    forward: compile(scan),
    backward: compile({ ...scan, reverse: true }),
    output: plan.columns.map(({ type }) => type),
  };
  return (context) => new SkippingOperator(compiled, context);
}

/** One scan, of which all matching rows are needed, or only the first or the last. */
interface Read {
  readonly ranges: readonly KeyRange[];
  readonly rows: 'all' | 'first' | 'last';
}

class SkippingOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #compiled: CompiledSkipping;
  readonly #context: ExecutionContext;
  #batches: AsyncGenerator<Batch, void> | undefined;

  constructor(compiled: CompiledSkipping, context: ExecutionContext) {
    this.output = compiled.output;
    this.#compiled = compiled;
    this.#context = context;
  }

  open(): void {
    const { evaluation } = this.#context;
    this.#batches = this.#skip(this.#compiled.ranges(evaluation), this.#compiled.groupRanges(evaluation));
  }

  async next(): Promise<Batch | null> {
    return (await this.#batches?.next())?.value ?? null;
  }

  async close(): Promise<void> {
    await this.#batches?.return();
  }

  async *#skip(
    ranges: readonly KeyRange[],
    rangesOf: (group: Key) => readonly KeyRange[],
  ): AsyncGenerator<Batch, void> {
    const { evaluation } = this.#context;
    let groupsLeft = Math.max(MIN_GROUPS, this.#compiled.skipping.estimatedGroups * MAX_GROUPS_FACTOR * ranges.length);
    for (const { start: first, end } of ranges) {
      for (let start: Key | undefined = first; start !== undefined && (end === undefined || start < end); ) {
        if (groupsLeft-- <= 0) {
          yield* this.#read({ ranges: [{ start, end }], rows: 'all' });
          break;
        }
        evaluation.checkInterrupted();
        await evaluation.yieldIfDue?.();
        const group: Key | undefined = await this.#seekGroup({ start, end });
        if (group === undefined) break;
        for (const read of this.#readsOf(group, within(rangesOf(group), { start, end }))) yield* this.#read(read);
        start = prefixNextKey(group);
      }
    }
  }

  /** Returns the prefix that the keys of the first group in the range share, or undefined if the range is empty. */
  async #seekGroup(range: KeyRange): Promise<Key | undefined> {
    const { parts, firstPart, skipping } = this.#compiled;
    const pair = await firstPair(this.#context.reader, range);
    if (pair === undefined) return undefined;
    countPairs(this.#context.statement, [pair]);
    const { key } = pair;
    const end = parts.slice(0, skipping.parts).reduce((at, part) => skipKeyPart(key, at, part.descending), firstPart);
    return key.slice(0, end) as Key;
  }

  #readsOf(group: Key, ranges: readonly KeyRange[]): readonly Read[] {
    const { loose, parts: grouped } = this.#compiled.skipping;
    const part = this.#compiled.parts[grouped];
    if (loose === undefined) return [{ ranges, rows: 'all' }];
    if (part === undefined || !(loose.min || loose.max)) return [{ ranges, rows: 'first' }];
    const [lowest, highest] = part.descending ? (['last', 'first'] as const) : (['first', 'last'] as const);
    const reads: Read[] = [];
    // The highest row also represents a group that has only NULLs.
    if (loose.max || part.type.nullable) reads.push({ ranges, rows: highest });
    if (loose.min) reads.push({ ranges: within(ranges, notNullRange(group, part.descending)), rows: lowest });
    return reads;
  }

  async *#read({ ranges, rows }: Read): AsyncGenerator<Batch, void> {
    if (ranges.length === 0) return;
    this.#context.givenRanges.set(MERGE_RANGES_SLOT, ranges);
    const scan = (rows === 'last' ? this.#compiled.backward : this.#compiled.forward)(this.#context);
    try {
      await scan.open();
      for (let batch = await scan.next(); batch !== null; batch = await scan.next()) {
        yield rows === 'all' ? batch : sliceBatch(batch, 0, 1);
        if (rows !== 'all') return;
      }
    } finally {
      await scan.close();
    }
  }
}

/** Returns the keys of a group whose next part is not NULL. */
function notNullRange(group: Key, descending: boolean): KeyRange {
  if (descending) return { start: group, end: (group + DESCENDING_NULL) as Key };
  return { start: (group + MIN_NOT_NULL) as Key, end: undefined };
}
