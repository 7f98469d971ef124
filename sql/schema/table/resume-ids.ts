/**
 * Recovers AUTO_INCREMENT counters after a crash. Ids that were reserved but not used are returned, so that the
 * sequence has no gap, as in MySQL 8. `sql/coordination/ids/recovery-marks.ts` explains why that is safe.
 */

import type { Clock, Key, KvPair, Ts } from '../../../base/index.ts';
import { type ColumnInfo, type Datum, indexRanges, recordRanges, type TableInfo, UTC } from '../../../engine/index.ts';
import { type Reader, type Transaction, TransactionError } from '../../../tikv-lite/index.ts';
import { idAsBigInt } from '../../coordination/ids/id-series.ts';
import { parseRecoveryMark, recoveryMarkKeyOf, writeRecoveredCounter } from '../../coordination/ids/recovery-marks.ts';
import { readStoredValues } from '../../coordination/ids/stored-counter.ts';
import { idRecoveryMarksRange } from '../../metadata/meta-keys.ts';
import { firstPair, pagesOf } from '../../metadata/range-scans.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { allTables } from '../catalog/catalog-snapshot.ts';
import { readXaRecords } from '../catalog/xa-records.ts';
import { tableCodec } from './table-codec.ts';

const TRANSACTION_BYTES = 16 << 20;
/** The total time that startup waits for rows still locked by transactions that the crash interrupted. */
const LOCK_WAIT_MS = 1_000;

/** Call it before the first statement, and only if no other node uses the storage. */
export async function recoverIdCounters(catalog: Catalog, clock: Clock): Promise<void> {
  const { storage } = catalog;
  const deadlineMs = clock.monotonicMs() + LOCK_WAIT_MS;
  const checkInterrupted = (): void => {
    if (clock.monotonicMs() > deadlineMs)
      throw new TransactionError(
        'unavailable',
        'timed out reading the highest AUTO_INCREMENT value: rows are still locked',
      );
  };
  try {
    const ts = await storage.currentTs();
    let tables: ReadonlyMap<Key, TableInfo> | undefined;
    for await (const marks of pagesOf(storage.snapshot(ts, { checkInterrupted }).scan(idRecoveryMarksRange, {}))) {
      tables ??= await recoverableTables(catalog, ts);
      const options = { mode: 'optimistic', maxMemoryBytes: TRANSACTION_BYTES, checkInterrupted } as const;
      await applyMarks(storage.begin(await storage.currentTs(), options), marks, tables);
    }
  } catch (error) {
    if (!(error instanceof TransactionError)) throw error;
    catalog.ids.expectLeftoverMarks();
  }
}

async function applyMarks(
  transaction: Transaction,
  marks: readonly KvPair[],
  tables: ReadonlyMap<Key, TableInfo>,
): Promise<void> {
  try {
    for (const { key, value } of marks) {
      const table = tables.get(key);
      if (table !== undefined) await recoverIdCounter(transaction, table, value);
      transaction.delete(key);
    }
    await transaction.commit();
  } catch (error) {
    await transaction.rollback();
    throw error;
  }
}

/** Returns the tables with an AUTO_INCREMENT column, by the key of their reservation record. */
async function recoverableTables(catalog: Catalog, ts: Ts): Promise<Map<Key, TableInfo>> {
  // The rows of prepared XA transactions are invisible, so the largest id in their tables is unknown.
  const prepared = await readXaRecords(catalog.storage, ts);
  const skipped = new Set(prepared.flatMap((record) => record.tables.map(({ id }) => id)));
  const tables = allTables(catalog.snapshot().databases).filter(
    ({ id, columns }) => !skipped.has(id) && columns.some((column) => column.autoIncrement),
  );
  return new Map(tables.map((table) => [recoveryMarkKeyOf(table), table]));
}

async function recoverIdCounter(transaction: Transaction, table: TableInfo, mark: Uint8Array): Promise<void> {
  const { autoIncrement: stored } = await readStoredValues(transaction, table);
  const used = await lastUsedId(transaction, table, stored, mark);
  if (used < stored) writeRecoveredCounter(transaction, table, used);
}

/** Returns the value of an AUTO_INCREMENT counter without the reserved ids that no row of the table has used. */
export async function lastUsedId(reader: Reader, table: TableInfo, stored: bigint, mark: Uint8Array): Promise<bigint> {
  const { openFrom, last } = parseRecoveryMark(mark);
  const column = table.columns.find(({ autoIncrement }) => autoIncrement);
  // A mark is obsolete if ALTER TABLE … AUTO_INCREMENT has set the counter since.
  if (stored !== last || column === undefined) return stored;
  const largest = idAsBigInt((await largestId(reader, table, column)) ?? 0);
  const used = largest >= openFrom ? largest : openFrom - 1n;
  return used < last ? used : last;
}

/** Returns the largest value of an AUTO_INCREMENT column, using an index that starts with it. */
async function largestId(reader: Reader, table: TableInfo, { offset }: ColumnInfo): Promise<Datum | undefined> {
  const codec = tableCodec(table);
  const index = table.indexes.find(
    ({ columns, state, kind }) => state === 'public' && kind !== 'array' && columns[0]?.columnOffset === offset,
  );
  if (index === undefined) return undefined;
  const isClustered = index.primary && (table.pkIsHandle || table.isCommonHandle);
  const ranges = isClustered ? recordRanges(table) : indexRanges(table, index);
  let largest: Datum | undefined;
  for (const range of ranges) {
    const pair = await firstPair(reader, range, index.columns[0]?.descending !== true);
    if (pair === undefined) continue;
    const [value] = isClustered
      ? codec.decoder([offset]).decode(codec.handleOf(pair.key), pair.value, UTC)
      : codec.indexCodec(index).decode(pair.key, pair.value, UTC);
    if (largest === undefined || idAsBigInt(value ?? 0) > idAsBigInt(largest)) largest = value;
  }
  return largest;
}
