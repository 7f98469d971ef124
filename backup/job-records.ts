/**
 * The stored history of backups and restores, which all servers of a cluster share. One record lists the running jobs, and
 * a ring buffer of fixed size holds those that have ended.
 *
 * A server renews its running jobs. One that is not renewed in time has failed, which every reader concludes by itself.
 */

import { type Key, type KeyRange, keyOf, physicalMsOf, prefixRange } from '../base/index.ts';
import { BACKUP_JOB_PREFIX, type BackupRecord, inTransaction, scanAll } from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';
import { decode, encode } from './log-record.ts';

export const JOBS_FORMAT = 1;
export const MAX_ENDED_JOBS = 100;
/** It outlasts an election in the cluster. */
export const JOB_LEASE_MS = 12_000;
const STATE_KEY: Key = keyOf(`${BACKUP_JOB_PREFIX}state`);
const ENDED_PREFIX = `${BACKUP_JOB_PREFIX}ended:`;
/** Backups exclude this range. */
export const jobRecordsRange: KeyRange = prefixRange(keyOf(BACKUP_JOB_PREFIX));

export interface StoredJob extends Omit<BackupRecord, 'ts'> {
  readonly ts: string;
  /** Identifies one run of a server process. */
  readonly owner: string;
  /** Counts the jobs of the owner. */
  readonly sequence: number;
  /** The start, and the end or the last renewal, in TSO time. The servers' clocks may differ. */
  readonly startTsoMs: number;
  readonly updateTsoMs: number;
}

interface JobsState {
  readonly format: number;
  readonly running: readonly StoredJob[];
  readonly endedCount: number;
  /** The backup that has ended last. It may have left the ring buffer. */
  readonly lastBackup?: Pick<StoredJob, 'state' | 'updateTsoMs'> | undefined;
}

type JobId = Pick<StoredJob, 'owner' | 'sequence'>;

export function jobIdOf({ owner, sequence }: JobId): string {
  return `${owner} ${sequence}`;
}

function decodeState(value: Uint8Array | undefined): JobsState {
  return decode<JobsState>(value) ?? { format: JOBS_FORMAT, running: [], endedCount: 0 };
}

function asLost(job: StoredJob): StoredJob {
  const remedy = job.kind === 'backup' ? 'run the backup again' : 'check what was restored, and restore again';
  const message = `the server ${job.server} stopped or lost contact with the cluster: ${remedy}`;
  return { ...job, state: 'Failed', finishedMs: job.startedMs + job.updateTsoMs - job.startTsoMs, message };
}

function asOf(job: StoredJob, tsoMs: number): StoredJob {
  return tsoMs > job.updateTsoMs + JOB_LEASE_MS ? asLost(job) : job;
}

function lastBackupAmong({ lastBackup }: JobsState, jobs: readonly StoredJob[]): JobsState['lastBackup'] {
  let last = lastBackup;
  for (const { kind, state, updateTsoMs } of jobs)
    if (kind === 'backup' && state !== 'Running' && updateTsoMs >= (last?.updateTsoMs ?? 0))
      last = { state, updateTsoMs };
  return last;
}

/**
 * Stores the jobs that `jobsAt` returns for the present TSO time, and ends those whose lease has expired. With `onlyOwner`,
 * it also ends those of all other owners. Repeating it is harmless. Throws TransactionError.
 */
export function writeJobs(
  storage: Storage,
  jobsAt: (tsoMs: number) => readonly StoredJob[],
  onlyOwner: string | undefined,
): Promise<void> {
  return inTransaction(storage, async (transaction) => {
    const tsoMs = physicalMsOf(transaction.startTs);
    const before = decodeState(await transaction.get(STATE_KEY));
    const own = jobsAt(tsoMs);
    const others = before.running
      .filter((job) => !own.some((each) => jobIdOf(each) === jobIdOf(job)))
      .map((job) => (onlyOwner !== undefined && job.owner !== onlyOwner ? asLost(job) : asOf(job, tsoMs)));
    const all = [...others, ...own];
    const ended = all.filter(({ state }) => state !== 'Running');
    if (own.length + ended.length === 0) return;
    for (const [at, job] of ended.entries())
      transaction.put(keyOf(`${ENDED_PREFIX}${(before.endedCount + at) % MAX_ENDED_JOBS}`), encode(job));
    const state: JobsState = {
      format: JOBS_FORMAT,
      running: all.filter((job) => job.state === 'Running'),
      endedCount: before.endedCount + ended.length,
      lastBackup: lastBackupAmong(before, ended),
    };
    transaction.put(STATE_KEY, encode(state));
  });
}

/** Returns the jobs, newest first. Throws TransactionError. */
export async function readJobs(storage: Storage): Promise<readonly StoredJob[]> {
  const snapshot = storage.snapshot(await storage.currentTs());
  const { running } = decodeState(await snapshot.get(STATE_KEY));
  const ended = (await scanAll(snapshot, prefixRange(keyOf(ENDED_PREFIX)))).flatMap(
    ({ value }) => decode<StoredJob>(value) ?? [],
  );
  const all = [...ended, ...running.map((job) => asOf(job, physicalMsOf(snapshot.ts)))];
  // A job that was taken for lost has a later record if its server has come back.
  const latest = new Map(all.sort((a, b) => a.updateTsoMs - b.updateTsoMs).map((job) => [jobIdOf(job), job]));
  return [...latest.values()].sort((a, b) => b.startTsoMs - a.startTsoMs || b.sequence - a.sequence);
}

/** Returns whether the backup that ended last has failed, or undefined if no job was ever stored. Throws TransactionError. */
export async function hasLastBackupFailed(storage: Storage): Promise<boolean | undefined> {
  const value = await storage.getLatest(STATE_KEY);
  if (value === undefined) return undefined;
  const state = decodeState(value);
  const tsoMs = state.running.length === 0 ? 0 : physicalMsOf(await storage.currentTs());
  const running = state.running.map((job) => asOf(job, tsoMs));
  return lastBackupAmong(state, running)?.state === 'Failed';
}
