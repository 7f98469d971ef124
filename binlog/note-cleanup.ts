/**
 * Periodically deletes binlog notes, which are metadata records that transactions write to the store for the binlog. A
 * note is deleted once the binlog has consumed it and will not need it after a restart. The deletion is an ordinary
 * transaction, so a lagging binlog node can still read the note as an old MVCC version. The same applies to
 * the order records of format 1 on TiKV. Garbage collection removes those of format 2.
 */

import { type KeyRange, type Logger, PeriodicTask, type Timers, type Ts, type ValueOrPromise } from '../base/index.ts';
import { binlogMetadataRange, pagesOf } from '../sql/index.ts';
import { orderRecordRange, type Storage, TransactionError } from '../tikv-lite/index.ts';

const INTERVAL_MS = 5000;
const DELETE_BATCH_SIZE = 1000;
const MAX_DELETION_BYTES = 16 << 20;

/**
 * Starts the periodic deletion. `readUpTo` returns the timestamp up to which notes are consumed, or undefined if
 * another process deletes them.
 */
export function startMetadataCleanup(
  storage: Storage,
  timers: Timers,
  logger: Logger,
  readUpTo: () => ValueOrPromise<Ts | undefined>,
): PeriodicTask {
  const rounds = new PeriodicTask({
    timers,
    intervalMs: INTERVAL_MS,
    round: async () => {
      const ts = await readUpTo();
      if (ts === undefined) return;
      await deleteUpTo(storage, binlogMetadataRange, ts, () => rounds.isClosed);
      if (storage.isTikv === true) await deleteUpTo(storage, orderRecordRange, ts, () => rounds.isClosed);
    },
    // A transaction error is harmless, and the next round retries. It means that another node was faster, the store is
    // busy, or the snapshot is too old after a long pause.
    failed: (error) => {
      if (!(error instanceof TransactionError))
        logger.warn({ err: error }, 'failed to delete consumed binlog metadata records; will retry');
    },
  });
  rounds.start();
  return rounds;
}

/** Deletes the records of a range that are visible at `readUpTo`, all of which are already in the binlog. */
async function deleteUpTo(storage: Storage, range: KeyRange, readUpTo: Ts, isOver: () => boolean): Promise<void> {
  if (isOver()) return;
  for await (const read of pagesOf(storage.snapshot(readUpTo).scan(range, {}), DELETE_BATCH_SIZE)) {
    const now = await storage.currentTs();
    const left = await storage.snapshot(now).batchGet(read.map(({ key }) => key));
    if (left.size > 0) {
      const transaction = storage.begin(now, { mode: 'optimistic', maxMemoryBytes: MAX_DELETION_BYTES });
      for (const key of left.keys()) transaction.delete(key);
      await transaction.commit();
    }
    if (isOver()) return;
  }
}
