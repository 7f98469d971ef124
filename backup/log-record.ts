/**
 * The cluster-wide state of the continuous binlog backup, stored in the key-value store: the destination of the backup,
 * and the lease that says which gateway (SQL server) uploads the binlog.
 */

import { type Key, keyOf, physicalMsOf } from '../base/index.ts';
import {
  BACKUP_SLOT_KEY,
  type BackupSchedule,
  backupCredentialsKey,
  inTransaction,
  type JobLease,
  type JobLeases,
  type LogBackupStatus,
} from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';
import { BackupError } from './target.ts';

/** The duration of the uploader's lease, after which another gateway takes over. */
const LEASE_MS = 15_000;
const TARGET_KEY: Key = keyOf('mshoal:backup:log');
const SHIPPER_LEASE_KEY: Key = keyOf('mshoal:backup:shipper');
const LAST_BACKUP_KEY: Key = keyOf('mshoal:backup:last');

export interface StoredSchedule extends BackupSchedule {
  /** The time of the first backup. The others follow at multiples of the interval. */
  readonly sinceMs: number;
}

export interface LogBackupTask {
  readonly target: string;
  /** The id in the target's marker file. On another machine the same path may be a different directory. */
  readonly targetId: string;
  /** The path of the key file of an encrypted target. The key itself is never stored. */
  readonly keyFile?: string | undefined;
  /** The time of the BACKUP LOGS statement. Older transactions need not be uploaded. */
  readonly sinceMs: number;
  readonly schedule?: StoredSchedule | undefined;
}

export interface ShipperRecord extends JobLease {
  readonly status?: LogBackupStatus | undefined;
}

export function decode<T>(value: Uint8Array | undefined): T | undefined {
  return value === undefined ? undefined : (JSON.parse(Buffer.from(value).toString()) as T);
}

export function encode(record: object): Buffer {
  return Buffer.from(JSON.stringify(record));
}

export async function readLogBackupTask(storage: Storage): Promise<LogBackupTask | undefined> {
  return decode(await storage.getLatest(TARGET_KEY));
}

export async function readCredentialUrl(storage: Storage): Promise<string | undefined> {
  const value = await storage.getLatest(backupCredentialsKey);
  return value && Buffer.from(value).toString();
}

export function secondTargetError({ target }: LogBackupTask): BackupError {
  return new BackupError(
    `the binlog is already backed up to another target, ${target}. To change the target, run STOP BACKUP LOGS first, which also ends the schedule`,
  );
}

interface TaskChange {
  /** The task that the caller has found. */
  readonly replaces: LogBackupTask | undefined;
  /** The URL with its parameters, if it has any. */
  readonly access: string | undefined;
  /** The binlog is retained from this file on. */
  readonly keptFrom: string | undefined;
}

/** Throws BackupError if a concurrent statement has chosen another target. */
export function writeLogBackupTask(
  storage: Storage,
  task: LogBackupTask,
  { replaces, access, keptFrom }: TaskChange,
): Promise<void> {
  return inTransaction(storage, async (transaction) => {
    const found = decode<LogBackupTask>(await transaction.get(TARGET_KEY));
    if (found !== undefined && found.targetId !== replaces?.targetId && found.targetId !== task.targetId)
      throw secondTargetError(found);
    transaction.put(TARGET_KEY, encode(task));
    if (keptFrom !== undefined) transaction.put(BACKUP_SLOT_KEY, Buffer.from(keptFrom));
    if (access === undefined) transaction.delete(backupCredentialsKey);
    else transaction.put(backupCredentialsKey, Buffer.from(access));
  });
}

export function deleteLogBackupTask(storage: Storage): Promise<void> {
  return inTransaction(storage, (transaction) => {
    for (const key of [TARGET_KEY, SHIPPER_LEASE_KEY, BACKUP_SLOT_KEY, backupCredentialsKey]) transaction.delete(key);
  });
}

/** Lets the binlog files before `file` be purged, unless the task has been replaced or stopped. */
export function advanceBackupSlot(storage: Storage, { sinceMs }: LogBackupTask, file: string): Promise<void> {
  return inTransaction(storage, async (transaction) => {
    if (decode<LogBackupTask>(await transaction.get(TARGET_KEY))?.sinceMs === sinceMs)
      transaction.put(BACKUP_SLOT_KEY, Buffer.from(file));
  });
}

/** Returns when the cluster last completed a whole backup, to any target, by its timestamps. */
export async function readLastBackupMs(storage: Storage): Promise<number | undefined> {
  return decode<{ readonly timeMs: number }>(await storage.getLatest(LAST_BACKUP_KEY))?.timeMs;
}

export function writeLastBackupMs(storage: Storage, timeMs: number): Promise<void> {
  return inTransaction(storage, (transaction) => void transaction.put(LAST_BACKUP_KEY, encode({ timeMs })));
}

export async function readShipperRecord(storage: Storage): Promise<ShipperRecord | undefined> {
  return decode(await storage.getLatest(SHIPPER_LEASE_KEY));
}

/**
 * Acquires or renews the uploader's lease, and returns the new record, or undefined if another gateway holds it. It expires
 * by time, because a running gateway may no longer reach the target.
 *
 * A new uploader does not know yet how far the last one came, so the stored progress never goes back.
 */
export function acquireShipperLease(
  storage: Storage,
  leases: JobLeases,
  own: LogBackupStatus | undefined,
): Promise<ShipperRecord | undefined> {
  return inTransaction(storage, async (transaction) => {
    const found = decode<ShipperRecord>(await transaction.get(SHIPPER_LEASE_KEY));
    const lease = await leases.acquire(transaction, found);
    if (lease === undefined) return undefined;
    const status = own === undefined ? found?.status : withProgressOf(found?.status, own);
    const record = { ...lease, untilMs: physicalMsOf(transaction.startTs) + LEASE_MS, status };
    transaction.put(SHIPPER_LEASE_KEY, encode(record));
    return record;
  });
}

/** Returns `status` with the time that `earlier` has reached in the same target, if that is later. */
export function withProgressOf(earlier: LogBackupStatus | undefined, status: LogBackupStatus): LogBackupStatus {
  return earlier?.target === status.target && earlier.reachedMs > status.reachedMs
    ? { ...status, reachedMs: earlier.reachedMs }
    : status;
}
