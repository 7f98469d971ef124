/** Scans all records of a table, partition by partition. */

import {
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  type TableId,
  type ValueOrPromise,
} from '../../../base/index.ts';
import { type EvaluationContext, recordRange, recordRanges, storedIds, type TableInfo } from '../../../engine/index.ts';
import { type Reader, type Scanner, type Storage, TransactionError } from '../../../tikv-lite/index.ts';
import { firstPair, pagesOf } from '../catalog/range-scans.ts';

type ScanOptions = Parameters<Reader['scan']>[1];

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
  const ranges = recordRangesFrom(storedIds(table));
  const first = ranges[0] as KeyRange;
  if (ranges.length === 1) return { reader, range: first };
  const scan: Reader['scan'] = ({ start, end }, options) => {
    const within = ranges.filter((range) => range.end === undefined || range.end > start);
    const [next, ...others] = within;
    const cut = next !== undefined && next.start < start ? [{ start, end: next.end }, ...others] : within;
    return new RangesScanner(
      reader,
      cut.filter((range) => end === undefined || range.start < end),
      options,
    );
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

export class RangesScanner implements Scanner {
  readonly #reader: Pick<Reader, 'scan'>;
  readonly #ranges: readonly KeyRange[];
  readonly #options: ScanOptions;
  #rangeIndex = 0;
  #scanner: Scanner | undefined;

  constructor(reader: Pick<Reader, 'scan'>, ranges: readonly KeyRange[], options: ScanOptions) {
    this.#reader = reader;
    this.#ranges = options.reverse === true ? ranges.toReversed() : ranges;
    this.#options = options;
  }

  next(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    for (;;) {
      const range = this.#ranges[this.#rangeIndex];
      if (range === undefined) return [];
      this.#scanner ??= this.#reader.scan(range, this.#options);
      const pairs = this.#scanner.next(maxPairs);
      if (isPromise(pairs)) return pairs.then((late) => (late.length > 0 ? late : this.#advanceRange(maxPairs)));
      if (pairs.length > 0) return pairs;
      this.#endRange();
    }
  }

  #advanceRange(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    this.#endRange();
    return this.next(maxPairs);
  }

  #endRange(): void {
    this.close();
    this.#rangeIndex++;
  }

  close(): void {
    this.#scanner?.close();
    this.#scanner = undefined;
  }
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
