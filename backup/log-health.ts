/** Judges the backups by their records in the store, so that every process reports the same. */

import { physicalMsOf } from '../base/index.ts';
import { type Problem, problem } from '../pd/index.ts';
import { BACKUP_GAP_TEXTS } from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';
import { hasLastBackupFailed } from './job-records.ts';
import { readLogBackupTask, readShipperRecord } from './log-record.ts';

/** The same limit as that of the alert `ShoalBackupLogBehind`. */
const MAX_LAG_MS = 300_000;
/** Another server takes over an expired lease well within this time, if it can reach the target. */
const TAKEOVER_MS = 10_000;
/** A scheduled backup is late if it has not ended after half an interval, or after this time if that is longer. */
const MIN_BACKUP_GRACE_MS = 3_600_000;

export interface BackupHealth {
  readonly problems: readonly Problem[];
  /** Until an upgrade is finished, no job is stored, and each gateway reports its own last backup instead. */
  readonly hasStoredJobs: boolean;
}

export const UNKNOWN_BACKUP_HEALTH: BackupHealth = { problems: [], hasStoredJobs: false };

/** Throws TransactionError. */
export async function backupHealth(storage: Storage): Promise<BackupHealth> {
  const [hasFailed, problems] = await Promise.all([hasLastBackupFailed(storage), logBackupProblems(storage)]);
  const failed = hasFailed === true ? [problem('backup-failing', 'The last backup has failed')] : [];
  return { problems: [...failed, ...problems], hasStoredJobs: hasFailed !== undefined };
}

/** Adds the problems of backups to those that the members report, whose metrics may lag behind the store. */
export function withBackupProblems(
  { problems, hasStoredJobs }: BackupHealth,
  reported: readonly Problem[],
): readonly Problem[] {
  return [...problems, ...reported.filter(({ condition }) => !hasStoredJobs || condition !== 'backup-failing')];
}

/** The messages do not name the target, which only backup administrators may see. Throws TransactionError. */
export async function logBackupProblems(storage: Storage): Promise<readonly Problem[]> {
  const task = await readLogBackupTask(storage);
  if (task === undefined) return [];
  const { status, untilMs = 0 } = (await readShipperRecord(storage)) ?? {};
  const nowMs = physicalMsOf(await storage.currentTs());
  const current = status?.target === task.target ? status : undefined;
  const { state, gap, reachedMs = 0, nextBackupMs = nowMs } = current ?? {};
  const lagMs = nowMs - Math.max(reachedMs, task.sinceMs);
  const failing = (text: string): readonly Problem[] => [problem('backup-failing', `The binlog backup ${text}`)];
  if (nowMs > Math.max(untilMs, task.sinceMs) + TAKEOVER_MS)
    return failing('has stopped: no server reaches its target');
  if (current?.isRefused === true) return failing('is refused, because another server or copy writes its target');
  if (state === 'failing') return failing('is failing');
  if (gap !== undefined)
    return failing(
      `is incomplete: ${BACKUP_GAP_TEXTS[gap]}, so later commits cannot be restored until you take a new backup`,
    );
  if (task.schedule !== undefined && nowMs - nextBackupMs > Math.max(MIN_BACKUP_GRACE_MS, task.schedule.intervalMs / 2))
    return [
      problem('backup-failing', `The scheduled backup is ${Math.round((nowMs - nextBackupMs) / 60_000)} minutes late`),
    ];
  if (lagMs > MAX_LAG_MS) return failing(`is ${Math.round(lagMs / 60_000)} minutes behind`);
  return current?.isRetentionFailing === true ? [problem('backup-failing', 'Old backups cannot be deleted')] : [];
}
