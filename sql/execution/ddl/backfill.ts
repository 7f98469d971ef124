/**
 * Blocking index backfill and table copy for ALTER TABLE. Rows are processed in batches, each in its own transaction,
 * so memory stays bounded.
 */

import {
  chain,
  type Key,
  type KeyRange,
  type KvPair,
  nextKey,
  prefixRange,
  runInSlices,
  type ValueOrPromise,
} from '../../../base/index.ts';
import {
  type Datum,
  decodeIntHandle,
  type EvaluationContext,
  hasEntryPerRow,
  type IndexInfo,
  recordRanges,
  sqlErrors,
  type TableInfo,
  type TimeZone,
  yieldOrInterrupt,
} from '../../../engine/index.ts';
import type { Reader, Storage, Transaction } from '../../../tikv-lite/index.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { firstPage, pagesOf } from '../../metadata/range-scans.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import { MaxKeyTracker } from '../../schema/table/ascending-keys.ts';
import { BatchPipeline } from '../../schema/table/batch-pipeline.ts';
import { ShadowRowWriter } from '../../schema/table/shadow-rows.ts';
import type { StoredRow } from '../../schema/table/stored-row.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import { scanRecords } from '../../schema/table/table-scan.ts';
import { TableWriter } from '../../schema/table/table-writer.ts';
import type { DdlContext } from './ddl-context.ts';
import { deferIndexes } from './deferred-indexes.ts';
import { loadIndexes } from './index-load.ts';

const BATCH_ROWS = 512;
const COPY_PAGE_ROWS = 1024;
const COPY_PAGE_BYTES = 8 << 20;
const LOCK_WAIT_MS = 50_000;
const TRANSACTION_BYTES = 256 << 20;

/** Handles the records of one batch inside the batch's transaction. */
type BatchWork = (transaction: Transaction, records: readonly KvPair[]) => Promise<void>;

async function forEachBatch(storage: Storage, ranges: readonly KeyRange[], work: BatchWork): Promise<number> {
  let rows = 0;
  for (const range of ranges) {
    for (let { start } = range; ;) {
      const runBatch = async (transaction: Transaction): Promise<readonly KvPair[]> => {
        const records = await firstPage(transaction.scan({ start, end: range.end }, { limit: BATCH_ROWS }), BATCH_ROWS);
        if (records.length > 0) await work(transaction, records);
        return records;
      };
      const page = await inTransaction(storage, runBatch, { mode: 'pessimistic', maxMemoryBytes: TRANSACTION_BYTES });
      const last = page.at(-1);
      // A short page can occur anywhere, such as at a region boundary. Only an empty page means the end.
      if (last === undefined) break;
      rows += page.length;
      start = nextKey(last.key);
    }
  }
  return rows;
}

/** Backfills indexes in one transaction. The table must be small and have no writers. */
export async function backfillInOneTransaction(
  transaction: Transaction,
  table: TableInfo,
  indexes: readonly IndexInfo[],
  evaluation: EvaluationContext,
): Promise<void> {
  const write = indexEntryWriter(
    table,
    indexes.filter((index) => hasEntryPerRow(index) || index.kind === 'fulltext'),
    evaluation,
  );
  for await (const page of pagesOf(scanRecords(transaction, table, {}), BATCH_ROWS)) await write(transaction, page);
}

/** Backfills `indexes` and returns the number of rows. Throws 1062 on a duplicate in a unique index. */
export function backfillIndexes(context: DdlContext, table: TableInfo, indexes: readonly IndexInfo[]): Promise<number> {
  const write = indexEntryWriter(table, indexes, context.statement.evaluation);
  return forEachBatch(context.catalog.storage, recordRanges(table), async (transaction, records) => {
    const keys = records.map((record) => record.key);
    await transaction.lockKeys(keys, { forUpdateTs: transaction.startTs, waitTimeoutMs: LOCK_WAIT_MS });
    await write(transaction, records);
  });
}

/** Converts a row of the old table to a row of the new one. Throws if it cannot be converted. */
export type RowMapping = (row: readonly Datum[], rowNumber: number) => Datum[];

export interface TableCopy {
  readonly from: TableInfo;
  readonly to: TableInfo;
  readonly map: RowMapping;
  /** `to` has no rows, and nothing but this copy has written to it. Its rows are then ingested. */
  readonly isNew?: boolean;
}

interface ScanningCopy extends TableCopy {
  readonly rows?: readonly KeyRange[] | IndexInfo | undefined;
  readonly nextRowId?: () => ValueOrPromise<bigint>;
}

/**
 * Copies all rows of `from`, or those in the key ranges `rows`, into the table `to`, and builds its indexes. If `rows`
 * is an index of `from`, all rows are copied in its order. Hidden row ids come from `nextRowId` if it is given,
 * and are otherwise preserved. Throws 1062 on a duplicate key.
 */
export function copyTable(context: DdlContext, copy: ScanningCopy): Promise<number> {
  const { from, rows = recordRanges(from) } = copy;
  const { storage } = context.catalog;
  const source = tableCodec(from);
  const index = 'id' in rows && from.partitioning === undefined ? source.indexCodec(rows) : undefined;
  const ranges = index === undefined ? ('id' in rows ? recordRanges(from) : rows) : [prefixRange(index.prefix)];
  async function* pages(): AsyncGenerator<readonly KvPair[]> {
    for (const { start, end } of ranges) {
      for (let next = start; ;) {
        const snapshot = storage.snapshot(await storage.currentTs());
        const page = await readCopyPage(snapshot, { start: next, end });
        const last = page.at(-1);
        if (last === undefined) break;
        next = nextKey(last.key);
        const keys = index && page.map(({ key, value }) => source.recordKey(index.decodeHandle(key, value)));
        yield keys === undefined ? page : await readRecordsByKey(snapshot, keys);
      }
    }
  }
  return copyPages(context, copy, pages(), { keepsRowIds: source.hasRowId && copy.nextRowId === undefined });
}

/** Like `copyTable`, in the order of `keys`. Hidden row ids are assigned in that order. */
export function copyRowsInKeyOrder(
  context: DdlContext,
  copy: TableCopy,
  keys: AsyncIterable<readonly Key[]>,
): Promise<number> {
  const { storage } = context.catalog;
  async function* pages(): AsyncGenerator<readonly KvPair[]> {
    for await (const page of keys) yield readRecordsByKey(storage.snapshot(await storage.currentTs()), page);
  }
  return copyPages(context, copy, pages(), { keepsRowIds: false });
}

async function copyPages(
  { catalog: { storage, ids }, statement: { evaluation } }: DdlContext,
  { from, to, map, isNew = false, nextRowId }: ScanningCopy,
  pages: AsyncIterable<readonly KvPair[]>,
  { keepsRowIds }: { readonly keepsRowIds: boolean },
): Promise<number> {
  const zone = evaluation.timeZone;
  const source = tableCodec(from);
  const decoder = source.rowDecoder();
  const { table, deferred } = isNew ? deferIndexes(to) : { table: to, deferred: [] };
  const target = new ShadowRowWriter(storage, evaluation, table, isNew ? new MaxKeyTracker() : undefined);
  const { codec } = target;
  let number = 0;
  const convert = (transaction: Transaction, { key, value }: KvPair): ValueOrPromise<StoredRow> => {
    const handle = source.handleOf(key);
    const values = map(decoder.decode(handle, value, zone), ++number);
    if (codec.hasRowId && keepsRowIds)
      return withPreservedRowId({ ids, from, target, zone }, transaction, { handle, values });
    const rowId = codec.hasRowId && nextRowId !== undefined ? nextRowId() : number;
    return chain<number | bigint, StoredRow>(rowId, (id) => ({ handle: codec.handle(values, id, zone), values }));
  };
  const batches = new BatchPipeline(storage, { writesNewKeys: isNew });
  await batches.run(async () => {
    for await (const page of pages)
      await batches.write((transaction) => target.write(transaction, page, (record) => convert(transaction, record)));
  });
  await loadIndexes({ storage, evaluation }, to, deferred);
  return number;
}

/** Reads the first records of a range, as many as are copied in one batch. Only an empty page means the end. */
export async function readCopyPage(reader: Reader, range: KeyRange): Promise<readonly KvPair[]> {
  const page = await firstPage(reader.scan(range, { limit: COPY_PAGE_ROWS }), COPY_PAGE_ROWS);
  let bytes = 0;
  const count = page.findIndex(({ value }, i) => {
    bytes += value.length;
    return i > 0 && bytes > COPY_PAGE_BYTES;
  });
  return count < 0 ? page : page.slice(0, count);
}

/** A copy between two tables with hidden row ids. */
interface RowIdCopyOptions {
  readonly ids: Catalog['ids'];
  readonly from: TableInfo;
  readonly target: ShadowRowWriter;
  readonly zone: TimeZone;
}

/**
 * Returns a row with the handle of its copy. After EXCHANGE PARTITION, rows of different partitions can have the same row id.
 * If two of them meet in one key range, the second gets a new id.
 */
export function withPreservedRowId(
  { ids, from, target, zone }: RowIdCopyOptions,
  transaction: Transaction,
  { handle: old, values }: StoredRow,
): ValueOrPromise<StoredRow> {
  const place = (rowId: number | bigint): ValueOrPromise<StoredRow> => {
    const handle = target.codec.handle(values, rowId, zone);
    const isTaken = from.partitioning !== undefined && target.hasRecord(transaction, target.codec.recordKey(handle));
    return chain(isTaken, (taken) => (taken ? chain(ids.nextRowId(from), place) : { handle, values }));
  };
  return place(decodeIntHandle(old));
}

/** Returns the records in the order of `keys`. */
async function readRecordsByKey(reader: Reader, keys: readonly Key[]): Promise<readonly KvPair[]> {
  const found = await reader.batchGet(keys);
  return keys.map((key) => {
    const value = found.get(key);
    if (value === undefined) throw sqlErrors.unknownError('an index has an entry without a row; run CHECK TABLE');
    return { key, value };
  });
}

/** Returns the function that writes the entries of `indexes` for a batch of records. */
function indexEntryWriter(table: TableInfo, indexes: readonly IndexInfo[], evaluation: EvaluationContext): BatchWork {
  const zone = evaluation.timeZone;
  const writer = new TableWriter(table);
  const { codec } = writer;
  const decoder = codec.rowDecoder();
  const added = indexes.filter(({ kind }) => kind !== 'fulltext').map((index) => codec.indexCodec(index));
  const texts = indexes.filter(({ kind }) => kind === 'fulltext');
  return async (transaction, records) => {
    for (const { key, value } of records) {
      const handle = codec.handleOf(key);
      const row = { handle, values: decoder.decode(handle, value, zone) };
      for (const index of added) await writer.addEntry(transaction, index, row, zone);
      for (const index of texts)
        await runInSlices(writer.addFulltextEntries(transaction, index, row, zone), () => yieldOrInterrupt(evaluation));
    }
  };
}
