/**
 * The interface through which BACKUP and RESTORE statements reach the backup code in a higher layer. Without an
 * implementation, the statements fail.
 */

import type { KvPair } from '../../base/index.ts';
import type { TableInfo } from '../../engine/index.ts';

/**
 * The user-level lock that a running restore holds. User locks belong to connection ids, and internal sessions normally
 * share one, so the holder has an id that no client has.
 */
export const RESTORE_LOCK = { name: 'shoal restore', connectionId: 0xffff_ffff } as const;

/** A table or view, or a whole database. */
export interface ObjectName {
  readonly database: string;
  readonly table?: string | undefined;
}

export interface BackupOptions {
  /** Makes the backup partial. If undefined, it contains everything. */
  readonly objects?: readonly ObjectName[] | undefined;
  /** The destination: local:///DIRECTORY or s3://BUCKET/FOLDER?…, possibly with credentials. */
  readonly target: string;
  /** The path, on the server, of the file with the key of an encrypted target. */
  readonly keyFile?: string | undefined;
  /** The rate limit. If undefined, the backup runs as fast as the server's other work allows. */
  readonly maxBytesPerSecond?: number | undefined;
  /** From 0 (none) to 9. */
  readonly compressionLevel?: number | undefined;
  /** The number of files written concurrently. */
  readonly concurrency?: number | undefined;
  /** Makes the backup incremental, based on the latest backup up to this time. If undefined, it is a full backup. */
  readonly sinceMs?: number | undefined;
  /** Makes this server the writer of a target that belongs to another. */
  readonly takesOver?: boolean | undefined;
  /** The connection that requested the operation. */
  readonly connectionId: number;
  /** Called periodically. Throwing aborts the operation. */
  checkInterrupted(): void;
}

export type TargetOptions = Pick<BackupOptions, 'target' | 'keyFile' | 'checkInterrupted'>;

export interface RestoreOptions
  extends Pick<BackupOptions, 'target' | 'keyFile' | 'concurrency' | 'connectionId' | 'checkInterrupted'> {
  /**
   * How far the binlog is replayed after the snapshot. A GTID is inclusive. If neither this nor `backupMs` is given,
   * everything that the target has is restored, and a named object that was dropped is restored as it was before.
   */
  readonly until?:
    | { readonly timeMs: number; readonly isTso?: boolean }
    | { readonly gtid: string }
    | 'end'
    | undefined;
  /** Selects the newest backup up to this time, instead of the newest of all. Without `until`, no binlog is replayed. */
  readonly backupMs?: number | undefined;
  /** Selects among the servers that have written the target. */
  readonly serverUuid?: string | undefined;
  /** Replays the binlog although data was changed without it. */
  readonly ignoresUnlogged?: boolean | undefined;
  /** Reports a change in the binlog that is not restored exactly. */
  warn?(message: string): void;
}

/** A table in a backup, and the same definition with the ids under which it is restored. */
export interface RestoredTableMapping {
  readonly from: TableInfo;
  readonly to: TableInfo;
}

/** What a backup contains at the recovery point. */
export interface BackupContents {
  /** Names the backup in error messages. */
  readonly description: string;
  /** The keys from which `BackedUpSchema` reads the definitions. */
  readonly definitions: readonly KvPair[];
  /** Writes the rows and index entries of the tables to the cluster. Returns the row counts by new table id. */
  copy(tables: readonly RestoredTableMapping[]): Promise<ReadonlyMap<number, number>>;
}

export interface ObjectRestoreOptions extends RestoreOptions {
  /** The objects to restore, under their names in the backup. */
  readonly objects: readonly ObjectName[];
  /** Creates the objects in the cluster. `contents` has an entry for each of them, which is valid only during the call. */
  create(contents: readonly BackupContents[]): Promise<void>;
}

/** A running or recent backup or restore of the cluster. */
export interface BackupRecord {
  readonly kind: 'backup' | 'restore';
  /** The target, without credentials. */
  readonly target: string;
  /** The address of the server that runs it. */
  readonly server: string;
  readonly state: 'Running' | 'Completed' | 'Failed';
  /** Between 0 and 1. */
  readonly progress: number;
  /** The bytes that a backup has stored, or that a restore has read. */
  readonly bytes: number;
  /** The timestamp of the backup's snapshot, or 0 while it is unknown. */
  readonly ts: bigint;
  readonly startedMs: number;
  readonly finishedMs: number | undefined;
  readonly connectionId: number;
  readonly message: string;
}

export interface BackupSchedule {
  readonly intervalMs: number;
  /** Every moment of this long a past stays restorable. If undefined, nothing is deleted. */
  readonly retentionMs?: number | undefined;
}

export type LogBackupOptions = Partial<Pick<BackupOptions, 'takesOver' | 'checkInterrupted'>>;

/** Why the moments after a restorable period cannot be restored, in words that do not name the target. */
export const BACKUP_GAP_TEXTS = {
  'no-backup': 'there is no usable backup to start from',
  'no-binlog': 'it does not continue the newest backup',
  missing: 'a part of it is missing or damaged',
  unlogged: 'data was changed without the binlog',
  reset: 'the binlog was reset',
  fork: 'an unsafe recovery has started a new history',
} as const;

export type BackupGapKind = keyof typeof BACKUP_GAP_TEXTS;

/** The whole server can be restored to every moment of this period, including both ends. */
export interface RestorablePeriod {
  readonly serverUuid: string;
  readonly fromMs: number;
  readonly untilMs: number;
  readonly backupCount: number;
  /** Why the period ends, unless the target has nothing later. */
  readonly gap: string | undefined;
}

export interface PurgeOptions extends TargetOptions {
  readonly retentionMs: number;
  readonly isDryRun: boolean;
  /** Called before each deletion. It throws if the retention no longer applies. */
  confirm?(): Promise<void>;
}

/** The status of binlog backup. */
export interface LogBackupStatus {
  readonly target: string;
  readonly state: 'shipping' | 'failing';
  /** All events before this file and position have been uploaded. */
  readonly file: string;
  readonly position: number;
  /** All commits up to this time have been uploaded. */
  readonly reachedMs: number;
  readonly lagSeconds: number;
  readonly behindBytes: number;
  readonly schedule?: BackupSchedule | undefined;
  readonly lastBackupMs?: number | undefined;
  /** It is known only with a schedule. */
  readonly nextBackupMs?: number | undefined;
  /** The newest moment that can be restored, if there is one. */
  readonly restorableMs?: number | undefined;
  /** Why later commits cannot be restored, although they are uploaded. */
  readonly gap?: BackupGapKind | undefined;
  /** The upload fails because the target has another writer. */
  readonly isRefused?: boolean | undefined;
  readonly isRetentionFailing?: boolean | undefined;
  readonly message: string;
}

/**
 * Calls reject with an ExpectedError whose message says what to do, with a SqlError, or with the error from
 * `checkInterrupted`.
 */
export interface Backups {
  backUp(options: BackupOptions): Promise<BackupRecord>;
  /**
   * Throws if the server would send its own credentials to an endpoint that the target names. `isStored` is set for
   * BACKUP LOGS.
   */
  refuseForeignEndpoint(target: string, isStored: boolean): void;
  /** Restores a whole backup into an empty cluster. */
  restore(options: RestoreOptions): Promise<BackupRecord>;

  /** Restores single databases or tables into a cluster that is in use. */
  restoreObjects(options: ObjectRestoreOptions): Promise<BackupRecord>;
  /** Returns the jobs of the cluster, newest first. */
  jobs(): Promise<readonly BackupRecord[]>;
  /** The jobs of this server that others do not list, which there are only until an upgrade is finished. */
  readonly unsharedJobs: readonly BackupRecord[];
  /** Adds a failed job for a backup that could not start. `backUp` records its own failures. It never rejects. */
  recordFailure(request: Pick<BackupOptions, 'target' | 'connectionId'>, message: string): Promise<void>;
  /** Whether the cluster's last backup has failed. It may be some seconds old. */
  readonly hasLastBackupFailed: boolean;
  /**
   * Starts continuous binlog backup to `target`, on whichever server of the cluster can reach it. The setting survives
   * restarts. Without `schedule`, the present one continues. Rejects if the binlog is backed up to another target.
   */
  shipLog(target: string, keyFile?: string, schedule?: BackupSchedule, options?: LogBackupOptions): Promise<void>;
  /** Returns the periods that the target can restore, by server and then by time. */
  periods(options: TargetOptions): Promise<readonly RestorablePeriod[]>;
  /** Returns whether the target has a whole backup of this server that is older than `ageMs`. */
  hasBackupOlderThan(options: TargetOptions, ageMs: number): Promise<boolean>;
  /** The time of the cluster's newest whole backup. It may be some seconds old. */
  readonly lastBackupMs: number | undefined;
  /** Waits for the upload of all earlier commits. Returns false if it has stopped without them. */
  stopLog(checkInterrupted?: () => void): Promise<boolean>;
  /** Deletes what is older than the retention needs, and returns the names of those files and folders. */
  purge(options: PurgeOptions): Promise<readonly string[]>;
  /** Returns undefined if binlog backup is not enabled. */
  logStatus(): Promise<LogBackupStatus | undefined>;
  /** The status of binlog backup, if this server is the one that performs it. */
  readonly shipped: LogBackupStatus | undefined;
}
