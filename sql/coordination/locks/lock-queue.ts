/**
 * The FIFO queue of DDL and LOCK TABLES statements that wait for each other, on one server or across gateways. A
 * statement that finds a table locked takes a ticket with a timestamp, which is published like an explicit lock. The
 * ticket holds back later statements and new writers until its own statement has the table.
 *
 * A statement whose turn has come may still have to wait for open transactions. Its ticket then expires, because those
 * transactions may need the writers to pass (`metadata-locks.ts`).
 */

import type { TimerHandle } from '../../../base/index.ts';
import type { LockRecord } from '../membership/gateway-records.ts';
import { type LockOptions, type LockRequest, requestLocalLocks } from './explicit-locks.ts';
import type { TableWait } from './metadata-locks.ts';

/** How long a ticket lasts once its turn has come. */
const TURN_MS = 1000;

export interface QueueWait extends TableWait {
  /** The statement may run for long without locking the tables, so its ticket must expire soon. */
  readonly mayRunOnline?: boolean | undefined;
}

export class LockQueue {
  readonly #options: LockOptions;

  constructor(options: LockOptions) {
    this.#options = options;
  }

  /**
   * Calls `run`, which takes the locks, after all earlier requests for the tables. A session under LOCK TABLES does not
   * queue, because the others may be waiting for it. Rejects with 1205 on timeout.
   */
  async inTurn<T>({ read = [], write = [] }: LockRequest, wait: QueueWait, run: () => Promise<T>): Promise<T> {
    const { metadataLocks, clock, timers, storage, others } = this.#options;
    const isFirst = (queuedTs?: bigint): boolean =>
      !read.some((id) => metadataLocks.hasRequestsAhead(id, 'read', queuedTs)) &&
      !write.some((id) => metadataLocks.hasRequestsAhead(id, 'write', queuedTs));
    if (wait.own !== undefined || isFirst()) return run();
    const deadlineMs = clock.monotonicMs() + wait.timeoutMs;
    // Cut-overs rely on the order after LOCK TABLES, so even a stalled gateway is waited for.
    const followsUnlock = metadataLocks.tableLocksOn([...read, ...write], undefined).length > 0;
    const queuedTs = await storage.currentTs();
    const ticket: LockRecord = { name: `ticket:${queuedTs}`, read, write, queuedTs: `${queuedTs}` };
    const local = requestLocalLocks(this.#options, ticket);
    let left: Promise<void> | undefined;
    const leave = (): Promise<void> =>
      (left ??= Promise.resolve(others.withdrawLock(ticket.name)).then(() => local.release()));
    let expiry: TimerHandle | undefined;
    try {
      await others.publishLock(ticket);
      wait.onQueued?.();
      await metadataLocks.waitUntil(
        () => isFirst(queuedTs),
        deadlineMs,
        () => wait.checkInterrupted?.(),
      );
      expiry = timers.after(
        followsUnlock && wait.mayRunOnline !== true ? Math.max(TURN_MS, others.maxStallMs) : TURN_MS,
        () => void leave(),
      );
      return await run();
    } finally {
      expiry?.cancel();
      await leave();
    }
  }
}
