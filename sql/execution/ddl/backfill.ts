/**
 * Blocking index backfill and table copy for ALTER TABLE. Rows are processed in batches, each in its own transaction,
 * so memory stays bounded.
 */

import { type Key, type KeyRange, type KvPair, nextKey, prefixRange, type Ts } from '../../../base/index.ts';
import {
  type Datum,
  decodeIntHandle,
  hasEntryPerRow,
  type IndexInfo,
  recordRanges,
  sqlErrors,
  type TableInfo,
  type TimeZone,
} from '../../../engine/index.ts';
import { type Storage, type Transaction, TransactionError } from '../../../tikv-lite/index.ts';
import { firstPage, pagesOf } from '../../schema/catalog/range-scans.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import { scanRecords } from '../../schema/table/table-scan.ts';
import { TableWriter } from '../../schema/table/table-writer.ts';

const BATCH_ROWS = 512;
const ATTEMPTS = 20;
const LOCK_WAIT_MS = 50_000;
const TRANSACTION_BYTES = 256 << 20;

/** Handles the records of one batch inside the batch's transaction. */
type BatchWork = (
  transaction: Transaction,
  records: readonly { readonly key: Key; readonly value: Uint8Array }[],
  forUpdateTs: Ts,
) => Promise<void>;

async function forEachBatch(storage: Storage, ranges: readonly KeyRange[], work: BatchWork): Promise<number> {
  let rows = 0;
  for (const range of ranges) rows += await forEachBatchOf(storage, range, work);
  return rows;
}

async function forEachBatchOf(storage: Storage, range: KeyRange, work: BatchWork): Promise<number> {
  let from: Key | undefined = range.start;
  let rows = 0;
  while (from !== undefined) {
    const start: Key = from;
    for (let attempt = 1; ; attempt++) {
      const ts = await storage.currentTs();
      const transaction = storage.begin(ts, { mode: 'pessimistic', maxMemoryBytes: TRANSACTION_BYTES });
      try {
        const scanner = transaction.scan({ start, end: range.end }, { limit: BATCH_ROWS });
        const page = await firstPage(scanner, BATCH_ROWS);
        if (page.length > 0) await work(transaction, page, ts);
        await transaction.commit();
        rows += page.length;
        const last = page.at(-1);
        // A short page can occur anywhere, such as at a region boundary. Only an empty page means the end.
        from = last === undefined ? undefined : nextKey(last.key);
        break;
      } catch (error) {
        await transaction.rollback();
        const isConflict = error instanceof TransactionError && error.kind === 'write-conflict';
        if (!isConflict || attempt >= ATTEMPTS) throw error;
      }
    }
  }
  return rows;
}

/** Backfills indexes in one transaction. The table must be small and have no writers. */
export async function addEntries(
  transaction: Transaction,
  table: TableInfo,
  indexes: readonly IndexInfo[],
  zone: TimeZone,
): Promise<void> {
  const writer = new TableWriter(table);
  const { codec } = writer;
  const decoder = codec.rowDecoder();
  const added = indexes.filter(hasEntryPerRow).map((index) => codec.indexCodec(index));
  const texts = indexes.filter(({ hasWords }) => hasWords === true);
  const scanner = scanRecords(transaction, table, {});
  for await (const page of pagesOf(scanner, BATCH_ROWS)) {
    for (const { key, value } of page) {
      const handle = codec.handleOf(key);
      const row = { handle, values: decoder.decode(handle, value, zone) };
      for (const index of added) await writer.addEntry(transaction, index, row, zone);
      for (const index of texts) writer.addWords(transaction, index, row, zone);
    }
  }
}

/** Backfills `indexes` and returns the number of rows. Throws 1062 on a duplicate in a unique index. */
export function backfillIndexes(
  storage: Storage,
  table: TableInfo,
  indexes: readonly IndexInfo[],
  zone: TimeZone,
): Promise<number> {
  const writer = new TableWriter(table);
  const { codec } = writer;
  const decoder = codec.rowDecoder();
  const added = indexes.filter(({ kind }) => kind !== 'fulltext').map((index) => codec.indexCodec(index));
  const texts = indexes.filter(({ hasWords }) => hasWords === true);
  return forEachBatch(storage, recordRanges(table), async (transaction, records, forUpdateTs) => {
    await transaction.lockKeys(
      records.map((record) => record.key),
      { forUpdateTs, waitTimeoutMs: LOCK_WAIT_MS },
    );
    for (const { key, value } of records) {
      const handle = codec.handleOf(key);
      const row = { handle, values: decoder.decode(handle, value, zone) };
      for (const index of added) await writer.addEntry(transaction, index, row, zone);
      for (const index of texts) writer.addWords(transaction, index, row, zone);
    }
  });
}

/** Converts a row of the old table to a row of the new one. Throws if it cannot be converted. */
export type RowMapping = (row: readonly Datum[], rowNumber: number) => Datum[];

/**
 * Copies all rows of `from`, or those in the key ranges `rows`, into the table `to`, and builds its indexes. If `rows`
 * is an index of `from`, all rows are copied in its order. Hidden row ids are preserved. Throws 1062 on a duplicate
 * key.
 */
export function copyTable(
  storage: Storage,
  from: TableInfo,
  to: TableInfo,
  map: RowMapping,
  zone: TimeZone,
  rows: readonly KeyRange[] | IndexInfo = recordRanges(from),
): Promise<number> {
  const source = tableCodec(from);
  const target = new TableWriter(to);
  const decoder = source.rowDecoder();
  let number = 0;
  let lastRowId = 0n;
  const index = 'id' in rows && from.partitioning === undefined ? source.indexCodec(rows) : undefined;
  const ranges = index === undefined ? ('id' in rows ? recordRanges(from) : rows) : [prefixRange(index.prefix)];
  return forEachBatch(storage, ranges, async (transaction, page) => {
    const keys = index && page.map(({ key, value }) => source.recordKey(index.decodeHandle(key, value)));
    for (const { key, value } of keys === undefined ? page : await recordsAt(transaction, keys)) {
      const oldHandle = source.handleOf(key);
      number++;
      const values = map(decoder.decode(oldHandle, value, zone), number);
      const keepsRowId = isHidden(from) && isHidden(to);
      if (!keepsRowId) lastRowId++;
      const rowId = keepsRowId ? decodeIntHandle(oldHandle) : lastRowId;
      const handle = target.codec.handle(values, rowId, zone);
      await target.copy(transaction, { handle, values }, zone);
    }
  });
}

/** Like `copyTable`, in the order of `keys`. Hidden row ids are assigned in that order. */
export async function copyInOrder(
  storage: Storage,
  from: TableInfo,
  to: TableInfo,
  map: RowMapping,
  zone: TimeZone,
  keys: AsyncIterable<readonly Key[]>,
): Promise<number> {
  const source = tableCodec(from);
  const target = new TableWriter(to);
  const decoder = source.rowDecoder();
  let number = 0;
  for await (const page of keys) {
    const ts = await storage.currentTs();
    const transaction = storage.begin(ts, { mode: 'pessimistic', maxMemoryBytes: TRANSACTION_BYTES });
    try {
      for (const { key, value } of await recordsAt(transaction, page)) {
        const values = map(decoder.decode(source.handleOf(key), value, zone), ++number);
        await target.copy(transaction, { handle: target.codec.handle(values, BigInt(number), zone), values }, zone);
      }
      await transaction.commit();
    } catch (error) {
      await transaction.rollback();
      throw error;
    }
  }
  return number;
}

/** Returns the records in the order of `keys`. */
async function recordsAt(transaction: Transaction, keys: readonly Key[]): Promise<readonly KvPair[]> {
  const found = await transaction.batchGet(keys);
  return keys.map((key) => {
    const value = found.get(key);
    if (value === undefined) throw sqlErrors.unknownError('an index has an entry without a row; run CHECK TABLE');
    return { key, value };
  });
}

function isHidden(table: TableInfo): boolean {
  return !table.pkIsHandle && !table.isCommonHandle;
}
