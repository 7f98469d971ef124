/** Lists and cancels the DDL jobs of the cluster. */

import type { KeyRange } from '../../../base/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { decodeRecord, encodeRecord, readRecord } from '../../metadata/json-records.ts';
import { endedJobKey, endedJobs, runningJobKey, runningJobs } from '../../metadata/meta-keys.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { scanLatest } from '../../metadata/range-scans.ts';
import { type DdlJob, hasEnded } from './ddl-job.ts';

/** Returns running jobs, then finished ones, each newest first. */
export async function listJobs(storage: Storage): Promise<readonly DdlJob[]> {
  const running = await runningJobsOf(storage);
  return [...running.toReversed(), ...(await readJobs(storage, endedJobs, true))];
}

export function runningJobsOf(storage: Storage): Promise<readonly DdlJob[]> {
  return readJobs(storage, runningJobs, false);
}

async function readJobs(storage: Storage, range: KeyRange, reverse: boolean): Promise<readonly DdlJob[]> {
  return (await scanLatest(storage, range, { reverse })).map(({ value }) => decodeRecord<DdlJob>(value));
}

/** Asks the job's owner to roll it back. Returns TiDB's result string: 'successful' or an error message. */
export function cancelJob(storage: Storage, id: number): Promise<string> {
  return inTransaction(storage, async (transaction) => {
    const job = await readRecord<DdlJob>(transaction, runningJobKey(id));
    if (job === undefined || hasEnded(job)) {
      return (await transaction.get(endedJobKey(id))) === undefined
        ? `error: [ddl:8224]DDL Job:${id} not found`
        : `error: [ddl:8225]This job:${id} is finished, so can't be cancelled`;
    }
    transaction.put(runningJobKey(id), encodeRecord<DdlJob>({ ...job, state: 'cancelling' }));
    return 'successful';
  });
}

/** Returns whether a DDL job that a replication channel began is still running. */
export async function hasReplicatedJob(storage: Storage, channel: string): Promise<boolean> {
  return (await runningJobsOf(storage)).some(({ replicated }) => replicated?.channel === channel);
}
