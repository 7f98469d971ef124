/** What the binlog backup does after an unsafe recovery. The new history has its own folder, and needs its own snapshot. */

import { physicalMsOf, type Ts } from '../base/index.ts';
import type { BinlogStart } from '../sql/index.ts';
import { listBackupFolders, type Manifest, manifestName, readRecord } from './layout.ts';
import { readUploadProgress, writeUploadProgress } from './shipped-log.ts';
import type { BackupTarget } from './target.ts';

export const NEEDS_NEW_BACKUP =
  'an unsafe recovery has started a new history, which cannot be restored until you take a new backup with BACKUP DATABASE';

/** Records the forks in the folders of the binlogs that they have abandoned. */
export async function markAbandonedLogs(target: BackupTarget, { forks = [] }: BinlogStart): Promise<void> {
  for (const { after, ts } of forks) {
    const progress = await readUploadProgress(target, after);
    if (progress === undefined || progress.forkedAtMs !== undefined) continue;
    await writeUploadProgress(target, after, { ...progress, forkedAtMs: physicalMsOf(BigInt(ts) as Ts) });
  }
}

/** Returns whether the binlog began at a fork, and the target has no snapshot from which to replay it. */
export async function lacksBackupSinceFork(target: BackupTarget, start: BinlogStart): Promise<boolean> {
  if (start.forks === undefined) return false;
  for (const folder of (await listBackupFolders(target)).toReversed()) {
    const manifest = await readRecord<Manifest>(target, manifestName(folder));
    if (manifest !== undefined) return manifest.log?.start !== start.after;
  }
  return true;
}
