/** Lists and cancels the DDL jobs of the cluster. */

import type { KeyRange } from '../../base/index.ts';
import { type Storage, TransactionError } from '../../tikv-lite/index.ts';
import { type DdlJob, decodeJob, encodeJob, hasEnded } from './ddl-job.ts';
import { endedJobKey, endedJobs, runningJobKey, runningJobs } from './meta-keys.ts';

const PAGE = 256;
const ATTEMPTS = 16;
const TRANSACTION_BYTES = 16 << 20;

/** Returns running jobs, then finished ones, each newest first. */
export async function listJobs(storage: Storage): Promise<readonly DdlJob[]> {
  const running = await runningJobsOf(storage);
  return [...running.toReversed(), ...(await read(storage, endedJobs, true))];
}

export function runningJobsOf(storage: Storage): Promise<readonly DdlJob[]> {
  return read(storage, runningJobs, false);
}

async function read(storage: Storage, range: KeyRange, reverse: boolean): Promise<readonly DdlJob[]> {
  const scanner = storage.snapshot(await storage.currentTs()).scan(range, { reverse });
  const jobs: DdlJob[] = [];
  try {
    for (;;) {
      const page = await scanner.next(PAGE);
      if (page.length === 0) return jobs;
      for (const { value } of page) jobs.push(decodeJob(value));
    }
  } finally {
    scanner.close();
  }
}

/** Asks the job's owner to roll it back. Returns TiDB's result string: 'successful' or an error message. */
export async function cancelJob(storage: Storage, id: number): Promise<string> {
  for (let attempt = 1; ; attempt++) {
    const transaction = storage.begin(await storage.currentTs(), {
      mode: 'optimistic',
      maxMemoryBytes: TRANSACTION_BYTES,
    });
    try {
      const stored = await transaction.get(runningJobKey(id));
      const job = stored && decodeJob(stored);
      if (job === undefined || hasEnded(job)) {
        const isKnown = (await transaction.get(endedJobKey(id))) !== undefined;
        await transaction.rollback();
        return isKnown
          ? `error: [ddl:8225]This job:${id} is finished, so can't be cancelled`
          : `error: [ddl:8224]DDL Job:${id} not found`;
      }
      transaction.put(runningJobKey(id), encodeJob({ ...job, state: 'cancelling' }));
      await transaction.commit();
      return 'successful';
    } catch (error) {
      await transaction.rollback();
      const isConflict = error instanceof TransactionError && error.kind === 'write-conflict';
      if (!isConflict || attempt >= ATTEMPTS) throw error;
    }
  }
}

/** Returns whether a DDL job that a replication channel began is still running. */
export async function hasReplicatedJob(storage: Storage, channel: string): Promise<boolean> {
  return (await runningJobsOf(storage)).some(({ replicated }) => replicated?.channel === channel);
}
