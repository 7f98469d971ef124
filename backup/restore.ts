/**
 * Restores a snapshot backup into a cluster without databases. The rows are written first, under new table ids, and the
 * schema last, in one transaction, so the data becomes visible atomically.
 */

import { type Timers, yieldNow } from '../base/index.ts';
import {
  BackedUpSchema,
  type CatalogDatabase,
  restoreCluster,
  restoredMetadataRanges,
  type SqlLayer,
  whyClusterNotEmpty,
} from '../sql/index.ts';
import type { ClusterView, Storage } from '../tikv-lite/index.ts';
import type { Manifest } from './layout.ts';
import type { LogToReplay } from './log-cursor.ts';
import { backupSource, copyTables, readAll, type SourceOptions } from './table-copy.ts';
import { BackupError, type BackupTarget } from './target.ts';
import type { JobControl } from './worker-pool.ts';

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

/** Throws BackupError if the cluster is not empty. */
export async function requireEmpty({ sql }: RestoreDestination): Promise<void> {
  await sql.context.accounts.refresh();
  const reason = await whyClusterNotEmpty(sql.catalog, sql.context.accounts.all());
  if (reason !== undefined) throw notEmpty(reason);
}

function notEmpty(reason: string): BackupError {
  return new BackupError(`the cluster is not empty, ${reason}: restore into a new cluster with empty data directories`);
}

/** Returns the backup's databases with their former ids, to which its binlog refers. */
export async function restoreSnapshot(job: RestoreJob): Promise<readonly CatalogDatabase[]> {
  const { timers, sql, target, manifest, checkInterrupted } = job;
  const pace = (): Promise<void> => {
    checkInterrupted();
    return yieldNow(timers);
  };
  const options: SourceOptions = { ...job, pace };
  const metadata = await readAll(
    backupSource(target, manifest, { ...options, progress: () => {} }),
    restoredMetadataRanges,
  );
  const rows = backupSource(target, manifest, { ...options, readsWholeFile: true });
  if (!(await restoreCluster(sql.catalog, metadata, (copies) => copyTables(rows, job, copies))))
    throw notEmpty('a database was created during the restore');
  await sql.reload();
  return [...new BackedUpSchema(metadata).databases.values()];
}
