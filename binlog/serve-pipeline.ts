/**
 * Makes the binlog files that a `Pipeline` writes available to SQL statements, such as SHOW BINLOG EVENTS, and to
 * replication clients.
 */

import { withTimeout } from '../base/index.ts';
import { sqlErrors } from '../engine/index.ts';
import { BINLOG_STALLED_TEXT } from '../sql/index.ts';
import { ChangesCollectedError } from '../tikv-lite/index.ts';
import { MAIN_LOG } from './files/log-names.ts';
import type { Pipeline, PipelineOptions } from './pipeline.ts';
import { stalledLogError } from './serve/lag-errors.ts';
import { LagWatch } from './serve/lag-watch.ts';
import { ServedLog } from './serve/served-log.ts';

/** How long a statement waits for a binlog that is opening or lagging. */
export const CATCH_UP_TIMEOUT_MS = 60_000;

/** How often a statement that waits for the binlog checks whether a full disk is the reason. */
const FULL_DISK_CHECK_MS = 500;

export function servePipeline(pipeline: Pipeline, options: PipelineOptions, serverUuid: string): ServedLog {
  const { env, storage } = options;
  const subject = pipeline.files.name === MAIN_LOG ? 'the binlog' : pipeline.files.name;
  const { timers } = env;
  const { files } = pipeline;
  const catchUp = async (): Promise<void> => {
    const ts = await storage.currentTs();
    if (files.isStalled) throw stalledLogError(subject);
    let stopWatching = (): void => undefined;
    const stalled = new Promise<false>((resolve) => {
      stopWatching = files.onEventsAppended(() => files.isStalled && resolve(false));
    });
    const caughtUp = pipeline.catchUpTo(ts).catch((error: unknown) => {
      if (!pipeline.isClosed || error instanceof ChangesCollectedError) throw error;
      throw sqlErrors.binlogLoggingImpossible(`${subject} is being reopened; try again`);
    });
    const reached = Promise.race([caughtUp.then(() => true), stalled]);
    const outcome = await waitUnlessDiskIsFull(pipeline, options, reached).finally(stopWatching);
    if (outcome === false) throw stalledLogError(subject);
    if (outcome === undefined) throw sqlErrors.binlogLoggingImpossible(`${subject} ${reasonForLag(pipeline)}`);
  };
  const lag = new LagWatch({
    ...env,
    currentTs: async () => storage.currentTs(),
    reachedTs: () => files.resumeAfter,
    reach: (ts, isUrgent) => (isUrgent ? pipeline.catchUpTo(ts) : files.waitForCommitTs(ts)),
  });
  return new ServedLog({ files, timers, serverUuid, catchUp, lag });
}

/** Returns undefined after the time limit, and false if the log waits for a transaction that a full disk keeps from ending. */
async function waitUnlessDiskIsFull(
  pipeline: Pipeline,
  { env, directory, reserveBytes = 0 }: PipelineOptions,
  reached: Promise<boolean>,
): Promise<boolean | undefined> {
  const isFull = async (): Promise<boolean> => (await env.disk.freeBytes(directory)) < reserveBytes;
  for (let waitedMs = 0; waitedMs < CATCH_UP_TIMEOUT_MS; waitedMs += FULL_DISK_CHECK_MS) {
    const outcome = await withTimeout(env.timers, FULL_DISK_CHECK_MS, reached);
    if (outcome !== undefined) return outcome;
    if (pipeline.feedStall?.transaction !== undefined && (await isFull())) return false;
  }
  return undefined;
}

function reasonForLag({ feedStall: holdUp }: Pipeline): string {
  return holdUp === undefined ? 'is far behind, or its disk is full' : `${BINLOG_STALLED_TEXT} ${holdUp.cause}`;
}
