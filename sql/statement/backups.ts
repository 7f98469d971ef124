/** Backups as statements see them. They are made above this layer; without it the statements are refused. */

export interface BackupOptions {
  /** Where it goes: local:///DIRECTORY or s3://BUCKET/FOLDER?…, perhaps with credentials. */
  readonly target: string;
  /** Bytes a second; undefined: as fast as the others on this server allow. */
  readonly maxBytesPerSecond?: number | undefined;
  /** Files written at a time. */
  readonly concurrency?: number | undefined;
  /** Only what the newest copy up to then does not have is written; undefined: everything. */
  readonly sinceMs?: number | undefined;
  /** Of whoever asked for it. */
  readonly connectionId: number;
  /** Called every now and then; what it throws ends the work. */
  checkInterrupted(): void;
}

export interface RestoreOptions
  extends Pick<BackupOptions, 'target' | 'concurrency' | 'connectionId' | 'checkInterrupted'> {
  /** How far the log is replayed behind the copy; undefined: not at all. Up to a GTID: with that transaction. */
  readonly until?:
    | { readonly timeMs: number; readonly isTso?: boolean }
    | { readonly gtid: string }
    | 'end'
    | undefined;
}

/** A backup or a restore that runs, or has ended since the server started. */
export interface BackupRecord {
  readonly kind: 'backup' | 'restore';
  /** Without credentials. */
  readonly target: string;
  readonly state: 'Running' | 'Completed' | 'Failed';
  /** Between 0 and 1. */
  readonly progress: number;
  readonly bytes: number;
  /** The timestamp that the copy is of; 0 as long as nobody knows. */
  readonly ts: bigint;
  readonly startedMs: number;
  readonly finishedMs: number | undefined;
  readonly connectionId: number;
  readonly message: string;
}

/** How the binary log gets to its target. */
export interface LogBackupStatus {
  readonly target: string;
  readonly state: 'shipping' | 'failing';
  /** Everything in front of it is there. */
  readonly file: string;
  readonly position: number;
  /** Everything committed until then is there. */
  readonly reachedMs: number;
  readonly lagSeconds: number;
  readonly behindBytes: number;
  readonly message: string;
}

/** Calls reject with ExpectedError, whose message says what to do, with SqlError, and with what `checkInterrupted` throws. */
export interface Backups {
  backUp(options: BackupOptions): Promise<BackupRecord>;
  /** Throws if the server would send its own credentials to an endpoint that the target names. `isStored`: for BACKUP LOGS. */
  refuseForeignEndpoint(target: string, isStored: boolean): void;
  restore(options: RestoreOptions): Promise<BackupRecord>;
  /** The newest first. */
  readonly records: readonly BackupRecord[];
  /** From now on the binary log goes there, on whichever server of the cluster reaches it, also after restarts. */
  shipLog(target: string): Promise<void>;
  stopLog(): Promise<void>;
  /** Undefined where the log is not shipped. */
  logStatus(): Promise<LogBackupStatus | undefined>;
  /** The same where it is this server that ships it. */
  readonly shipped: LogBackupStatus | undefined;
}
