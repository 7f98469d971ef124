/**
 * Writes an XA transaction to the binlog when it is rolled back after XA PREPARE. MySQL's binlog contains the rows of
 * such a transaction. Shoal's binlog is generated from committed writes, so it would miss them. A separate transaction
 * therefore commits binlog metadata records that hold the before and after image of each row. Only the process that
 * prepared the transaction has these rows. If another one rolls it back, the binlog does not mention it at all.
 */

import { type Key, type KeyRange, memoryShares } from '../../../base/index.ts';
import { isRecordKey, tableIdOfKey } from '../../../engine/index.ts';
import type { PriorBufferedWrite, Transaction, TransactionOptions } from '../../../tikv-lite/index.ts';
import {
  binlogMetadataRangeOf,
  metadataKeyInTransaction,
  metadataPositionOfKey,
  putBinlogMetadata,
  type XaMetadataRecord,
} from '../../schema/catalog/binlog-records.ts';
import type { CommonServices } from './server-context.ts';

const TABLE_DATA_RANGE: KeyRange = { start: 't' as Key, end: 'u' as Key };
const ROWS_PER_READ = 256;

/** Returns the limits for the transaction that `logRolledBackXa` writes to. */
export function loggingTransactionLimits({
  env,
  memory,
  transactionBytes,
}: CommonServices): Pick<TransactionOptions, 'maxMemoryBytes' | 'spill'> {
  return {
    maxMemoryBytes: transactionBytes,
    spill: memory.files && { files: memory.files, memoryBytes: memoryShares(env.host).transactionKeysBytes },
  };
}

/**
 * Writes the binlog records to `told`, which must commit before the XA transaction releases its locks. Returns false if
 * no rows were changed.
 */
export async function logRolledBackXa(
  told: Transaction,
  branch: Transaction,
  note: XaMetadataRecord,
): Promise<boolean> {
  const writes = branch.writes?.(TABLE_DATA_RANGE) ?? [];
  let rows: (readonly [Key, PriorBufferedWrite])[] = [];
  let count = 0;
  const tell = async (): Promise<void> => {
    const before = await told.batchGet(rows.map(([key]) => key));
    for (const [key, { value, order = 0 }] of rows) {
      putBinlogMetadata(told, 0, { kind: 'image', key, value: before.get(key) });
      putBinlogMetadata(told, order, { kind: 'image', key, value: value ?? undefined });
    }
    count += rows.length;
    rows = [];
  };
  for (const write of writes) {
    const [key, { order }] = write;
    if (order === undefined || !isRecordKey(key) || tableIdOfKey(key) === undefined) continue;
    rows.push(write);
    if (rows.length === ROWS_PER_READ) await tell();
  }
  await tell();
  if (count === 0) return false;
  for (const [key, { value }] of branch.writes?.(binlogMetadataRangeOf(branch.startTs)) ?? [])
    if (value !== null && metadataPositionOfKey(key) !== undefined)
      told.put(metadataKeyInTransaction(key, told.startTs), value);
  putBinlogMetadata(told, 0, note);
  return true;
}
