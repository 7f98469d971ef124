/**
 * Restores a snapshot backup into an empty cluster. The rows are written first and the schema last, in one transaction,
 * so the data becomes visible atomically.
 */

import {
  assert,
  type Key,
  type KeyRange,
  type KvPair,
  reportIfBug,
  type TableId,
  type Timers,
  yieldNow,
} from '../base/index.ts';
import { tablePrefix } from '../engine/index.ts';
import {
  isSchemaKey,
  lastGlobalIdIn,
  reserveTableIds,
  restoreSchema,
  type SqlLayer,
  tableNameIn,
  whyClusterNotEmpty,
} from '../sql/index.ts';
import { type ClusterView, type Storage, TransactionError } from '../tikv-lite/index.ts';
import { pairsOf } from './block-file.ts';
import { blocksOf } from './copied-file.ts';
import type { Manifest } from './layout.ts';
import type { LogToReplay } from './log-cursor.ts';
import { rangeOf } from './plan.ts';
import { BackupError, type BackupTarget } from './target.ts';
import { type JobControl, WorkerPool } from './worker-pool.ts';

export interface RestoreDestination {
  readonly timers: Timers;
  readonly storage: Storage;
  readonly cluster: ClusterView;
  readonly sql: SqlLayer;
}

export interface RestoreJob extends RestoreDestination, JobControl {
  readonly target: BackupTarget;
  readonly manifest: Manifest;
  readonly log: LogToReplay | undefined;
  /** Reports the current step in SHOW RESTORES. */
  report(step: string): void;
  warn(message: string): void;
}

/** The size of one transaction, which must fit into the messages between stores. */
const TRANSACTION_BYTES = 1 << 20;
const KV_PAIRS_PER_TRANSACTION = 4096;

/** Throws BackupError if the cluster is not empty. */
export async function requireEmpty({ sql }: RestoreDestination): Promise<void> {
  await sql.context.accounts.refresh();
  const reason = await whyClusterNotEmpty(sql.catalog, sql.context.accounts.all());
  if (reason !== undefined) throw notEmpty(reason);
}

function notEmpty(reason: string): BackupError {
  return new BackupError(`the cluster is not empty, ${reason}: restore into a new cluster with empty data directories`);
}

export async function restoreSnapshot(job: RestoreJob): Promise<void> {
  const { storage, cluster, sql, target, manifest } = job;
  const last = await lastAllocatedIdOf(target, manifest);
  if (!(await reserveTableIds(sql.catalog, last))) throw notEmpty('a database was created during the restore');
  // These table ids are reserved, so any rows in their range were left by an interrupted restore.
  const rows: KeyRange = { start: tablePrefix(0 as TableId), end: tablePrefix((Number(last) + 1) as TableId) };
  await storage.destroyRange(rows);
  try {
    const boundaries = manifest.files.slice(1).map((file) => rangeOf(file).start);
    await splitAndScatterRegions(cluster, boundaries);
    const schema = await restoreRows(job);
    schema.sort((left, right) => (left.key < right.key ? -1 : 1));
    if (!(await restoreSchema(sql.catalog, schema))) throw notEmpty('a database was created during the restore');
  } catch (error) {
    // After a transaction error the schema may have been committed, so the rows must stay.
    if (!(error instanceof TransactionError)) await storage.destroyRange(rows).catch(reportIfBug);
    throw error;
  }
  await sql.reload();
}

/** Returns the last id that the backed-up cluster allocated. Schema keys sort before all rows, so this reads little. */
async function lastAllocatedIdOf(target: BackupTarget, manifest: Manifest): Promise<bigint> {
  for (const file of manifest.files) {
    for await (const block of blocksOf(target, manifest, file)) {
      const last = lastGlobalIdIn(pairsOf(block));
      if (last !== undefined) return last;
    }
  }
  return 0n;
}

/** Pre-splits and scatters regions, so that all stores share the writes from the start. */
export async function splitAndScatterRegions(cluster: ClusterView, boundaries: readonly Key[]): Promise<void> {
  if (boundaries.length === 0 || (await cluster.stores()).length < 2) return;
  const { regionIds } = await cluster.split(boundaries);
  await cluster.scatter(regionIds);
}

/** Reads the data files concurrently and writes their rows. Returns the pairs of the schema, which it does not write. */
async function restoreRows(job: RestoreJob): Promise<KvPair[]> {
  const { timers, storage, target, manifest } = job;
  const schema: KvPair[] = [];
  const workers = new WorkerPool();
  const done = { bytes: 0, pairs: 0 };
  await workers.run(manifest.files, job.concurrency, async (file) => {
    for await (const block of blocksOf(target, manifest, file)) {
      const pairs = pairsOf(block);
      for (const pair of pairs) if (isSchemaKey(pair.key)) schema.push(pair);
      const rows = pairs.filter(({ key }) => !isSchemaKey(key));
      await writeRows(storage, rows, (key) => tableNameIn(schema, key));
      done.bytes += block.length;
      done.pairs += pairs.length;
      job.progress(done.bytes, done.pairs / Math.max(1, manifest.pairs));
      job.checkInterrupted();
      workers.throwIfFailed();
      await yieldNow(timers);
    }
  });
  return schema;
}

/** Writes keys that were never written, in transactions of limited size. `tableOf` names a key's table for an error. */
export async function writeRows(
  storage: Storage,
  rows: readonly KvPair[],
  tableOf: (key: Key) => string | undefined,
): Promise<void> {
  let [first, bytes] = [0, 0];
  for (const [at, { key, value }] of rows.entries()) {
    bytes += key.length + value.length;
    if (bytes < TRANSACTION_BYTES && at + 1 - first < KV_PAIRS_PER_TRANSACTION && at + 1 < rows.length) continue;
    const bulk = storage.beginBulkWrite(await storage.currentTs(), { writesNewKeys: true });
    try {
      const rejected = await bulk.write(rows.slice(first, at + 1), false);
      assert(rejected.length === 0, 'a restore writes only keys that were never written');
      await bulk.commit();
    } catch (error) {
      const isLargeRow = error instanceof TransactionError && error.kind === 'too-large' && error.key !== undefined;
      if (!isLargeRow) throw error;
      const table = tableOf(error.key);
      throw new BackupError(`a row${table === undefined ? '' : ` of table '${table}'`} has ${error.message}`);
    } finally {
      await bulk.abort();
    }
    [first, bytes] = [at + 1, 0];
  }
}
