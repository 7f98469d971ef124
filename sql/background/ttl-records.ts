/**
 * The KV records of row expiry jobs: for each table its current and its last job, and a ring buffer of the jobs that
 * ended most recently in the cluster.
 */

import { type Key, keyOf, prefixRange } from '../../base/index.ts';
import type { Reader, Transaction } from '../../tikv-lite/index.ts';
import { encodeRecord, readRecord, readRecords } from '../metadata/json-records.ts';

const STATUS_PREFIX = 'mshoal:ttl:table:';
const HISTORY_PREFIX = 'mshoal:ttl:job:';
/** The number of jobs that have ever ended. */
const ENDED_JOB_COUNT_KEY: Key = keyOf('mshoal:ttl:ended');
const MAX_HISTORY_JOBS = 1000;

export interface TtlJob {
  readonly id: string;
  /** The id of the table's key range. TRUNCATE and table copies change it, which cancels the job. */
  readonly tableId: number;
  readonly database: string;
  readonly table: string;
  /** The setting that `cutoff` was computed from. A change cancels the job. */
  readonly columnId: number;
  readonly interval: string;
  /** Rows with an earlier value have expired. It is a DATETIME literal in the fixed offset `zone`. */
  readonly cutoff: string;
  readonly zone: string;
  /** The gateway that runs the job, and its address. */
  readonly owner: string;
  readonly ownerAddress: string;
  /** Together with `owner`, it is the job's `JobLease`. */
  readonly epoch?: string | undefined;
  readonly startMs: number;
  /** When the progress was last saved, or when the job ended. */
  readonly updateMs: number;
  readonly status: 'running' | 'finished' | 'cancelled';
  /** The rows below this key, in hexadecimal, have been processed. */
  readonly position: string;
  readonly scannedRows: number;
  readonly expiredRows: number;
  readonly deletedRows: number;
  readonly errorRows: number;
  /** The number of the last error of a DELETE. Its message could quote data. */
  readonly errno?: number | undefined;
}

export interface TtlStatus {
  /** The table's identity. */
  readonly identity: number;
  readonly current?: TtlJob | undefined;
  readonly last?: TtlJob | undefined;
}

function statusKey(identity: number): Key {
  return keyOf(`${STATUS_PREFIX}${identity}`);
}

export async function readTtlStatus(reader: Reader, identity: number): Promise<TtlStatus> {
  return (await readRecord<TtlStatus>(reader, statusKey(identity))) ?? { identity };
}

export async function readTtlStatuses(reader: Reader): Promise<readonly TtlStatus[]> {
  return await readRecords(reader, prefixRange(keyOf(STATUS_PREFIX)));
}

/** Returns the ended jobs, oldest first. */
export async function readTtlHistory(reader: Reader): Promise<readonly TtlJob[]> {
  const jobs = await readRecords<TtlJob>(reader, prefixRange(keyOf(HISTORY_PREFIX)));
  return jobs.sort((left, right) => left.updateMs - right.updateMs);
}

/** Stores `job` as the table's current job. If it has ended, it becomes the last job and enters the history. */
export async function putTtlJob(transaction: Transaction, status: TtlStatus, job: TtlJob): Promise<void> {
  const { identity } = status;
  if (job.status === 'running') {
    transaction.put(statusKey(identity), encodeRecord({ ...status, current: job }));
    return;
  }
  transaction.put(statusKey(identity), encodeRecord({ identity, last: job }));
  const count = (await readRecord<number>(transaction, ENDED_JOB_COUNT_KEY)) ?? 0;
  transaction.put(keyOf(`${HISTORY_PREFIX}${count % MAX_HISTORY_JOBS}`), encodeRecord(job));
  transaction.put(ENDED_JOB_COUNT_KEY, encodeRecord(count + 1));
}

export function deleteTtlStatus(transaction: Transaction, identity: number): void {
  transaction.delete(statusKey(identity));
}
