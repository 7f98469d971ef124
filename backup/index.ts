/** The public API of `backup`. */
export { BackupService } from './backup-service.ts';
export { LocalGcHold, pdGcBarrierHold } from './gc-holds.ts';
export type { Manifest } from './layout.ts';
export { type BackupHealth, backupHealth, UNKNOWN_BACKUP_HEALTH, withBackupProblems } from './log-health.ts';
export { openTarget } from './open-target.ts';
export { isS3, withParametersFromEnv } from './s3/s3-location.ts';
export { scopeText } from './scope.ts';
export type { GcHold } from './take-backup.ts';
export { BackupError } from './target.ts';
export { timeText } from './time-text.ts';
export { verifyTarget } from './verify.ts';
