/** Writes restored rows and index entries into key ranges that were never written. */

import { assert, type KvPair } from '../base/index.ts';
import { type Storage, TransactionError } from '../tikv-lite/index.ts';
import { BackupError } from './target.ts';

/** The size of one transaction, which must fit into the messages between stores. */
const TRANSACTION_BYTES = 1 << 20;
const KV_PAIRS_PER_TRANSACTION = 4096;

/** Writes the pairs in transactions of limited size. `table` is the name for an error. */
export async function writeRows(storage: Storage, rows: readonly KvPair[], table: string): Promise<void> {
  let [first, bytes] = [0, 0];
  for (const [at, { key, value }] of rows.entries()) {
    bytes += key.length + value.length;
    if (bytes < TRANSACTION_BYTES && at + 1 - first < KV_PAIRS_PER_TRANSACTION && at + 1 < rows.length) continue;
    try {
      await ingestRows(storage, rows.slice(first, at + 1));
    } catch (error) {
      const isLargeRow = error instanceof TransactionError && error.kind === 'too-large' && error.key !== undefined;
      throw isLargeRow ? new BackupError(`a row of table '${table}' has ${error.message}`) : error;
    }
    [first, bytes] = [at + 1, 0];
  }
}

async function ingestRows(storage: Storage, rows: readonly KvPair[]): Promise<void> {
  const bulk = storage.beginBulkWrite(await storage.currentTs(), { writesNewKeys: true });
  try {
    const rejected = await bulk.write(rows, false);
    assert(rejected.length === 0, 'a restore ingests only keys that were never written');
    await bulk.commit();
  } finally {
    await bulk.abort();
  }
}
