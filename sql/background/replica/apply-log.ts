/** Runs the applier over the events of a backed-up binlog, for a point-in-time restore. */

import { Task } from '../../../base/index.ts';
import { GtidSet } from '../../../engine/index.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { progressKey, putProgress } from '../../schema/catalog/replica-progress.ts';
import type { SqlSessionFactory } from '../../session/dispatch/session-factory.ts';
import type { ServerContext } from '../../session/state/server-context.ts';
import type { StreamDecoder } from '../../statement/source-stream.ts';
import { Applier, type ApplierOptions } from './applier.ts';
import { type ApplierFilter, NO_FILTER } from './applier-filter.ts';
import { discardPreparedXa } from './applier-session.ts';
import { ChunkQueue } from './chunk-queue.ts';

export interface BinlogToApply extends Pick<ApplierOptions, 'dividesTransactions'> {
  /** Whole events, starting with a format description. */
  readonly events: AsyncIterable<{ readonly bytes: Buffer }>;
  readonly decoder: StreamDecoder;
  readonly filter?: ApplierFilter | undefined;
  /** Throws if the restore has been cancelled. */
  checkInterrupted(): void;
  warn(message: string): void;
}

/** The names of replication channels are in lower case, so none has this one. Only one restore runs at a time. */
const RESTORE_CHANNEL_NAME = 'RESTORE';

/**
 * Throws ApplyFailure, or the error of `log`. The transactions before a failure remain applied. An XA transaction whose
 * commit is not among the events is discarded with a warning.
 */
export async function applyLog(server: ServerContext, sessions: SqlSessionFactory, log: BinlogToApply): Promise<void> {
  const { storage } = server;
  const { decoder, filter = NO_FILTER, checkInterrupted, warn } = log;
  const progress = { file: '', position: 0, gtids: '', epoch: String(await storage.currentTs()), version: '' };
  const queue = new ChunkQueue();
  const applier = new Applier({
    ...{ server, sessions, filter, progress, warn, checkInterrupted },
    channel: RESTORE_CHANNEL_NAME,
    isRestore: true,
    dividesTransactions: log.dividesTransactions,
    input: { queue, decoder },
    until: undefined,
    ignoredServerIds: [],
    // The server may have executed these GTIDs before it was emptied. The binlog then gives the transactions new ones.
    executed: GtidSet.empty,
  });
  await inTransaction(storage, async (transaction) => putProgress(transaction, RESTORE_CHANNEL_NAME, progress));
  const task = new Task(server.env, { priority: 'low' });
  const outcomes = await Promise.allSettled(
    [applier.run(), enqueueDecodedEvents(queue, log, task)].map((work) => work.finally(() => queue.end())),
  );
  const discarded = await inTransaction(storage, async (transaction) => {
    transaction.delete(progressKey(RESTORE_CHANNEL_NAME));
    return discardPreparedXa(transaction, RESTORE_CHANNEL_NAME);
  });
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  for (const xid of discarded)
    warn(
      `the XA transaction ${xid} is only prepared at the restore point, so it was rolled back; the next GTID has its outcome`,
    );
}

async function enqueueDecodedEvents(
  queue: ChunkQueue,
  { events, decoder, checkInterrupted }: BinlogToApply,
  task: Task,
): Promise<void> {
  for await (const { bytes } of events) {
    checkInterrupted();
    for (const chunk of decoder.decode(bytes)) await queue.push(chunk);
    if (queue.hasEnded) return;
    await task.yieldIfDue();
  }
}
