/**
 * Blocking index backfill and table copy for ALTER TABLE. Rows are processed in batches, each in its own transaction,
 * so memory stays bounded.
 */

import {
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
  type Handle,
  hasEntryPerRow,
  type IndexInfo,
  recordRanges,
  sqlErrors,
  type TableInfo,
  type TimeZone,
  yieldOrInterrupt,
} from '../../../engine/index.ts';
import type { Storage, Transaction } from '../../../tikv-lite/index.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { firstPage, pagesOf } from '../../metadata/range-scans.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import type { StoredRow } from '../../schema/table/stored-row.ts';
import { type TableCodec, tableCodec } from '../../schema/table/table-codec.ts';
import { scanRecords } from '../../schema/table/table-scan.ts';
import { TableWriter, valueAt } from '../../schema/table/table-writer.ts';
import type { DdlContext } from './ddl-context.ts';

const BATCH_ROWS = 512;
const LOCK_WAIT_MS = 50_000;
export const TRANSACTION_BYTES = 256 << 20;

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
export function copyTable({ catalog: { storage, ids }, statement }: DdlContext, copy: ScanningCopy): Promise<number> {
  const { from, to, map, rows = recordRanges(from), nextRowId } = copy;
  const zone = statement.evaluation.timeZone;
  const source = tableCodec(from);
  const target = new TableWriter(to);
  const decoder = source.rowDecoder();
  let number = 0;
  const { hasRowId } = target.codec;
  const kept =
    hasRowId && source.hasRowId && nextRowId === undefined ? { ids, from, to: target.codec, zone } : undefined;
  const index = 'id' in rows && from.partitioning === undefined ? source.indexCodec(rows) : undefined;
  const ranges = index === undefined ? ('id' in rows ? recordRanges(from) : rows) : [prefixRange(index.prefix)];
  return forEachBatch(storage, ranges, async (transaction, page) => {
    const keys = index && page.map(({ key, value }) => source.recordKey(index.decodeHandle(key, value)));
    for (const { key, value } of keys === undefined ? page : await readRecordsByKey(transaction, keys)) {
      const oldHandle = source.handleOf(key);
      number++;
      const values = map(decoder.decode(oldHandle, value, zone), number);
      const rowId = hasRowId && nextRowId !== undefined ? await nextRowId() : number;
      const handle =
        kept === undefined
          ? target.codec.handle(values, rowId, zone)
          : await preservedRowHandle(kept, transaction, { handle: oldHandle, values });
      await target.putShadowRow(transaction, { handle, values }, zone, () => yieldOrInterrupt(statement.evaluation));
    }
  });
}

/** A copy between two tables with hidden row ids. */
interface RowIdCopyOptions {
  readonly ids: Catalog['ids'];
  readonly from: TableInfo;
  readonly to: TableCodec;
  readonly zone: TimeZone;
}

/**
 * Returns the handle of a row's copy. After EXCHANGE PARTITION, rows of different partitions can have the same row id.
 * If two of them meet in one key range, the second gets a new id.
 */
export async function preservedRowHandle(
  { ids, from, to, zone }: RowIdCopyOptions,
  transaction: Transaction,
  { handle, values }: StoredRow,
): Promise<Handle> {
  let copied = to.handle(values, decodeIntHandle(handle), zone);
  while (from.partitioning !== undefined && (await valueAt(transaction, to.recordKey(copied))) !== undefined)
    copied = to.handle(values, await ids.nextRowId(from), zone);
  return copied;
}

/** Like `copyTable`, in the order of `keys`. Hidden row ids are assigned in that order. */
export async function copyRowsInKeyOrder(
  { catalog: { storage }, statement }: DdlContext,
  { from, to, map }: TableCopy,
  keys: AsyncIterable<readonly Key[]>,
): Promise<number> {
  const zone = statement.evaluation.timeZone;
  const source = tableCodec(from);
  const target = new TableWriter(to);
  const decoder = source.rowDecoder();
  let number = 0;
  for await (const page of keys) {
    await inCopyTransaction(storage, 'pessimistic', async (transaction) => {
      for (const { key, value } of await readRecordsByKey(transaction, page)) {
        const values = map(decoder.decode(source.handleOf(key), value, zone), ++number);
        const handle = target.codec.handle(values, BigInt(number), zone);
        await target.putShadowRow(transaction, { handle, values }, zone, () => yieldOrInterrupt(statement.evaluation));
      }
    });
  }
  return number;
}

/** Commits `edit`. Unlike `inTransaction`, it is not repeated after a conflict. */
export async function inCopyTransaction(
  storage: Storage,
  mode: 'optimistic' | 'pessimistic',
  edit: (transaction: Transaction) => Promise<void>,
): Promise<void> {
  const transaction = storage.begin(await storage.currentTs(), { mode, maxMemoryBytes: TRANSACTION_BYTES });
  try {
    await edit(transaction);
    await transaction.commit();
  } catch (error) {
    await transaction.rollback();
    throw error;
  }
}

/** Returns the records in the order of `keys`. */
async function readRecordsByKey(transaction: Transaction, keys: readonly Key[]): Promise<readonly KvPair[]> {
  const found = await transaction.batchGet(keys);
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
