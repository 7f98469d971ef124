/** Scans all records of a table, partition by partition. */

import {
  type Key,
  type KeyRange,
  type KvPair,
  partitionPoint,
  type TableId,
  type ValueOrPromise,
} from '../../../base/index.ts';
import {
  type EvaluationContext,
  physicalIds,
  recordRange,
  recordRanges,
  type TableInfo,
} from '../../../engine/index.ts';
import {
  RangesScanner,
  type Reader,
  type Scanner,
  type ScanOptions,
  type Storage,
  TransactionError,
} from '../../../tikv-lite/index.ts';
import { firstPair, pagesOf } from '../../metadata/range-scans.ts';

export function scanRecords(reader: Pick<Reader, 'scan'>, table: TableInfo, options: ScanOptions): Scanner {
  const [first, ...others] = recordRanges(table);
  return others.length === 0
    ? reader.scan(first as KeyRange, options)
    : new RangesScanner(reader, recordRanges(table), options);
}

/** This page size bypasses the store's cache of hot ranges, which a full scan would only evict. */
const KV_PAIRS_PER_PAGE = 1024;

/** Visits all pages, yields between them, and closes the scanner. */
export async function eachPage(
  scanner: Scanner,
  evaluation: Pick<EvaluationContext, 'checkInterrupted' | 'yieldIfDue'>,
  visit: (page: readonly KvPair[]) => ValueOrPromise<void>,
): Promise<void> {
  for await (const page of pagesOf(scanner, KV_PAIRS_PER_PAGE)) {
    await visit(page);
    evaluation.checkInterrupted();
    await evaluation.yieldIfDue?.();
  }
}

/**
 * Presents a table's partitions as one range in key order, skipping the keys between them. This lets a caller resume a
 * scan after a given key.
 */
export function recordsInKeyOrder(
  reader: Reader,
  table: TableInfo,
): { readonly reader: Reader; readonly range: KeyRange } {
  const ranges = recordRangesFrom(physicalIds(table));
  const first = ranges[0] as KeyRange;
  if (ranges.length === 1) return { reader, range: first };
  const scan: Reader['scan'] = ({ start, end }, options) => {
    const from = partitionPoint(0, ranges.length, (at) => ranges[at]!.end !== undefined && ranges[at]!.end <= start);
    const to = partitionPoint(from, ranges.length, (at) => end === undefined || ranges[at]!.start < end);
    const rest = ranges.slice(from, to);
    if (rest[0] !== undefined && rest[0].start < start) rest[0] = { start, end: rest[0].end };
    return new RangesScanner(reader, rest, options);
  };
  const joined: Reader = { get: (key) => reader.get(key), batchGet: (keys) => reader.batchGet(keys), scan };
  return { reader: joined, range: { start: first.start, end: ranges.at(-1)?.end } };
}

/** Returns the record ranges of tables or partitions in key order, without the keys below `from`. */
export function recordRangesFrom(ids: readonly TableId[], from = '' as Key): readonly KeyRange[] {
  return ids
    .toSorted((left, right) => left - right)
    .map(recordRange)
    .filter(({ end }) => end === undefined || end > from)
    .map(({ start, end }) => ({ start: start < from ? from : start, end }));
}

export async function isEmptyRange(reader: Reader, range: KeyRange): Promise<boolean> {
  return (await firstPair(reader, range)) === undefined;
}

/** Initializes the store's row count for an empty table, so that even the first COUNT(*) needs no scan. */
export async function initializeRowCount(storage: Storage, table: TableInfo): Promise<void> {
  try {
    const snapshot = storage.snapshot(await storage.currentTs());
    const count = snapshot.countRecords?.(table.id);
    if (count?.kind === 'wanted' && (await isEmptyRange(snapshot, recordRange(table.id)))) count.tell(0);
  } catch (error) {
    if (!(error instanceof TransactionError)) throw error;
  }
}
