/**
 * Index merge. The scan first collects distinct record keys, from a multi-valued index, a spatial index, or several
 * indexes for the branches of an OR, and then reads the records in key order. All conditions remain as filters, so
 * finding too many records or falling back to a full scan only costs time.
 */

import {
  assert,
  defined,
  type Key,
  type KeyRange,
  type KvPair,
  nextKey,
  prefixNextKey,
  pushAll,
  type ValueOrPromise,
} from '../../../base/index.ts';
import {
  compileExpression,
  type Datum,
  ForwardingOperator,
  type IndexInfo,
  type Json,
  type Operator,
  SpatialQueryWindow,
  SqlError,
  sizeClassKeyRange,
} from '../../../engine/index.ts';
import { firstPair } from '../../metadata/range-scans.ts';
import type { ArraySearch, KeyAccess, PhysicalScan, SpatialWindowSearch } from '../../planning/plan/physical-plan.ts';
import { elementsOf } from '../../schema/table/array-index.ts';
import { SpatialIndexCodec } from '../../schema/table/spatial-index.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import { countExaminedPairs } from './examined-rows.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { unionOfRanges } from './key-limits.ts';
import { compileRanges } from './key-ranges.ts';
import { indexSource } from './plan-usage.ts';
import { ScanLocker } from './scan-locker.ts';

/**
 * A number for `runtimeScanRanges` that no join or text search uses. It can be shared, because the ranges are consumed as
 * soon as they are set.
 */
export const MERGED_RANGES_SCAN_ID = -1;
/** If the indexes yield more records than this, the whole table is scanned. */
const MAX_MATCHED_ROWS = 50_000;
const PAGE_ENTRIES = 128;

/** Ranges of the entries of an index, or of records. */
interface IndexRanges {
  readonly index: IndexInfo | undefined;
  readonly ranges: readonly KeyRange[];
  /** Returns false for an entry whose row cannot match. */
  readonly keeps?: (entry: KvPair) => boolean;
}

/** Returns undefined if no index can narrow down the records. */
type IndexRangeFinder = (context: ExecutionContext) => ValueOrPromise<readonly IndexRanges[] | undefined>;

export function compileIndexMerge(
  plan: PhysicalScan,
  compile: (records: PhysicalScan) => OperatorFactory,
): OperatorFactory {
  const everything = { points: [], low: undefined, high: undefined };
  const records: PhysicalScan = {
    ...plan,
    index: undefined,
    array: undefined,
    window: undefined,
    merged: undefined,
    ranges: everything,
  };
  const scan = compile({ ...records, givenBy: MERGED_RANGES_SCAN_ID });
  const allRecords = compileRanges(records);
  const seek = plan.merged === undefined ? rangeFinderOf(plan) : mergeRangeFinder(plan, plan.merged);
  return (context) =>
    new IndexMergeOperator(scan(context), context, async () => {
      const sought = await seek(context);
      return (sought && (await matchingRecordRanges(plan, sought, context))) ?? allRecords(context.evaluation);
    });
}

function rangeFinderOf(plan: PhysicalScan): IndexRangeFinder {
  if (plan.array !== undefined) return multiValuedRangeFinder(plan, plan.array);
  if (plan.window !== undefined) return spatialRangeFinder(plan, plan.window);
  const rangesOf = compileRanges(plan);
  return ({ evaluation }) => [{ index: plan.index, ranges: rangesOf(evaluation) }];
}

function mergeRangeFinder(plan: PhysicalScan, merged: readonly KeyAccess[]): IndexRangeFinder {
  const seekers = merged.map((side) => rangeFinderOf({ ...plan, ...side }));
  return async (context) => {
    const all: IndexRanges[] = [];
    for (const seek of seekers) {
      const sought = await seek(context);
      if (sought === undefined) return undefined;
      pushAll(all, sought);
    }
    return all;
  };
}

/** Skips from one group of the index to the next, and returns the ranges of all groups that the window meets. */
function spatialRangeFinder(plan: PhysicalScan, { geometry, readsAllIf }: SpatialWindowSearch): IndexRangeFinder {
  const codec = tableCodec(plan.table).indexCodec(defined(plan.index, 'a spatial search has an index'));
  assert(codec instanceof SpatialIndexCodec, 'a spatial index that is read has entries');
  const { evaluateRow } = compileExpression(geometry);
  const readsAll = readsAllIf && compileExpression(readsAllIf);
  // Every search reads the first entry of each group, so an exclusive lock on it would make all searches conflict.
  const skipping: PhysicalScan = { ...plan, lock: plan.lock && { ...plan.lock, kind: 'share' } };
  return async (context) => {
    const { evaluation } = context;
    const { timeZone } = evaluation;
    let wanted: Datum;
    try {
      if (readsAll?.evaluateRow([], evaluation)) return undefined;
      wanted = evaluateRow([], evaluation);
    } catch (error) {
      // The filter raises the error again if a row reaches the relation.
      if (error instanceof SqlError) return undefined;
      throw error;
    }
    if (wanted === null) return [];
    const window = SpatialQueryWindow.of(wanted);
    if (window === undefined) return undefined;
    const reader = ScanLocker.of(skipping, context, 1) ?? context.reader;
    const keyIn = ({ key, value }: KvPair): Buffer => codec.spatialKeyIn(key, value, timeZone);
    const ranges: KeyRange[] = [];
    const end = prefixNextKey(codec.prefix);
    for (let start: Key | undefined = codec.prefix; start !== undefined;) {
      const first = await firstPair(reader, { start, end });
      if (first === undefined) break;
      countExaminedPairs(context.statement, [first]);
      const inGroup = window.rangesIn(keyIn(first));
      if (inGroup === undefined) return undefined;
      pushAll(ranges, inGroup);
      start = codec.entriesIn(sizeClassKeyRange(keyIn(first)), timeZone).end;
    }
    const entries = unionOfRanges(ranges).map((range) => codec.entriesIn(range, timeZone));
    return [{ index: codec.index, ranges: entries, keeps: (entry) => window.mayIntersect(keyIn(entry)) }];
  };
}

function multiValuedRangeFinder(plan: PhysicalScan, { wanted, needsAll }: ArraySearch): IndexRangeFinder {
  const array = defined(
    tableCodec(plan.table).arrays.find(({ index }) => index.id === plan.index?.id),
    'a multi-valued index has a codec',
  );
  const leading = compileRanges(plan);
  const { evaluateRow } = compileExpression(wanted);
  return ({ evaluation }) => {
    const document = evaluateRow([], evaluation) as Json | null;
    if (document === null) return [];
    const all = elementsOf(document.root).map((node) => array.keyOf(node, evaluation.timeZone));
    const keys = new Set(needsAll ? all.filter((key) => key !== undefined).slice(0, 1) : all);
    const before = leading(evaluation);
    if (keys.size === 0 || keys.has(undefined) || keys.size * before.length > MAX_MATCHED_ROWS) return undefined;
    keys.delete(null);
    const starts = before.flatMap(({ start }) => [...keys].map((key) => (start + key) as Key));
    return [{ index: array.index, ranges: starts.map((start) => ({ start, end: prefixNextKey(start) })) }];
  };
}

/** Returns the records as disjoint ranges in key order, or undefined if there are too many. */
async function matchingRecordRanges(
  plan: PhysicalScan,
  sought: readonly IndexRanges[],
  context: ExecutionContext,
): Promise<readonly KeyRange[] | undefined> {
  const { evaluation, statement } = context;
  const reader = ScanLocker.of(plan, context, Number.POSITIVE_INFINITY) ?? context.reader;
  const codec = tableCodec(plan.table);
  const keys: Key[] = [];
  for (const { index, ranges, keeps } of sought) {
    if (index === undefined) continue;
    const entries = codec.indexCodec(index);
    for (const range of ranges) {
      const scanner = reader.scan(range, { limit: PAGE_ENTRIES });
      try {
        for (let page = await scanner.next(PAGE_ENTRIES); page.length > 0; page = await scanner.next(PAGE_ENTRIES)) {
          countExaminedPairs(statement, page, indexSource(plan.table, index));
          for (const { key, value } of entries.liveEntries(keeps === undefined ? page : page.filter(keeps)))
            keys.push(codec.recordKey(entries.decodeHandle(key, value)));
          if (keys.length > MAX_MATCHED_ROWS) return undefined;
          await evaluation.yieldIfDue?.();
        }
      } finally {
        scanner.close();
      }
      evaluation.checkInterrupted();
    }
  }
  const whole = sought.flatMap(({ index, ranges }) => (index === undefined ? ranges : []));
  return unionOfRanges([...whole, ...keys.map((start) => ({ start, end: nextKey(start) }))]);
}

class IndexMergeOperator extends ForwardingOperator {
  readonly #context: ExecutionContext;
  readonly #findRecordRanges: () => Promise<readonly KeyRange[]>;

  constructor(records: Operator, context: ExecutionContext, find: () => Promise<readonly KeyRange[]>) {
    super(records);
    this.#context = context;
    this.#findRecordRanges = find;
  }

  override async open(): Promise<void> {
    const ranges = await this.#findRecordRanges();
    this.#context.runtimeScanRanges.set(MERGED_RANGES_SCAN_ID, ranges);
    await this.input.open();
  }
}
