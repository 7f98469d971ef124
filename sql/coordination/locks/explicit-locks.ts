/**
 * Explicit session locks: LOCK TABLES, FLUSH TABLES … WITH READ LOCK and LOCK INSTANCE FOR BACKUP. They apply on all
 * SQL gateways. Each gateway has a record in the KV store, in which it lists the locks that it requests. The other
 * gateways acquire those locks locally and then acknowledge them in their own records. A lock is granted once all have
 * acknowledged it, and it expires with the requesting gateway's lease.
 *
 * Like DDL, a waiting table lock blocks new writers only for short periods, so that transactions that wrote one table
 * and need another can finish.
 *
 * Two simultaneous requests may each be granted on some gateways. The younger one then withdraws (wait-die). For that,
 * a lock's name begins with the timestamp of its statement.
 */

import { type Clock, chain, pause, type Timers, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import type { LockRecord } from '../membership/gateway-records.ts';
import {
  type ExclusiveLockRequest,
  type HeldTableLock,
  isLockTimeout,
  type MetadataLocks,
  type TableLockMode,
} from './metadata-locks.ts';
import type { LockWaitOptions, ServerLocks } from './server-locks.ts';

const FIRST_LOCK_ATTEMPT_MS = 500;
const MAX_LOCK_ATTEMPT_MS = 2000;
/** An attempt is extended by this multiple of the time that publishing took, so that slow gateways can acknowledge. */
const PUBLISH_TIME_FACTOR = 3;
const FIRST_POLL_MS = 1;
const MAX_POLL_MS = 25;

export type LockRequest = Omit<LockRecord, 'name' | 'queuedTs'>;

export interface SessionLock {
  readonly name: string;
  readonly tables: ReadonlySet<number>;
  /** Must be called only once. */
  release(): Promise<void>;
}

export interface LocalLocks {
  readonly metadataLocks: MetadataLocks;
  readonly serverLocks: ServerLocks;
}

/** The other gateways. */
export interface ClusterWideLocks {
  /** How long one of them may stall before it is evicted. */
  readonly maxStallMs: number;
  /** Returns the beginning of a new lock's name, which orders it among the locks of other gateways. */
  newLockAge(): ValueOrPromise<Ts | ''>;
  /** Publishes a lock to the other gateways. */
  publishLock(lock: LockRecord): ValueOrPromise<void>;
  withdrawLock(name: string): ValueOrPromise<void>;
  /** Resolves when all other gateways have acknowledged the lock. Rejects with 1205 on timeout. */
  waitForLockAcknowledgements(name: string, untilMs: number, keepWaiting: () => void): ValueOrPromise<void>;
  /** Returns whether another gateway holds or requests an older lock that conflicts with this one. */
  hasOlderRival(lock: LockRecord): boolean;
  /** Registers a callback for when the other gateways stop enforcing this gateway's locks. */
  onLeaseLost(lost: () => boolean): void;
}

export const NO_OTHER_GATEWAYS: ClusterWideLocks = {
  maxStallMs: 0,
  newLockAge: () => '',
  publishLock: () => undefined,
  withdrawLock: () => undefined,
  waitForLockAcknowledgements: () => undefined,
  hasOlderRival: () => false,
  onLeaseLost: () => undefined,
};

/** Acquires, or queues for, every part of a lock on this server. */
export function requestLocalLocks({ metadataLocks, serverLocks }: LocalLocks, lock: LockRecord): ExclusiveLockRequest {
  const { name, server, read = [], write = [], queuedTs } = lock;
  const request = (tableId: number, mode: TableLockMode): ExclusiveLockRequest =>
    queuedTs === undefined
      ? metadataLocks.requestTableLock(tableId, mode, name, lock.replaces)
      : metadataLocks.addTicket(tableId, { mode, queuedTs: BigInt(queuedTs) });
  const claims = [
    ...read.map((tableId) => request(tableId, 'read')),
    ...write.map((tableId) => request(tableId, 'write')),
    ...(server === undefined ? [] : [serverLocks.requestLock(server, name)]),
  ];
  return {
    isGranted: () => claims.every((claim) => claim.isGranted()),
    release: () => {
      for (const claim of claims) claim.release();
    },
  };
}

export interface LockOptions extends LocalLocks {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly storage: Storage;
  readonly others: ClusterWideLocks;
}

export interface ExplicitLockManagerOptions extends LockOptions {
  /** Resolves when no prepared XA transaction holds a conflicting table. */
  untilXaEnds(conflicts: (table: HeldTableLock) => boolean, keepWaiting: () => void): Promise<void>;
}

export class ExplicitLockManager {
  readonly #options: ExplicitLockManagerOptions;
  /** The held locks, each with the callback for its loss. */
  readonly #heldLocks = new Map<SessionLock, () => void>();
  #lockNameCounter = 0;

  constructor(options: ExplicitLockManagerOptions) {
    this.#options = options;
    options.others.onLeaseLost(() => {
      const hadLocks = this.#heldLocks.size > 0;
      for (const lost of this.#heldLocks.values()) lost();
      return hadLocks;
    });
  }

  /** Acquires a lock. Rejects with 1205 on timeout. `lost` is called if the lock expires before it is released. */
  async take(request: LockRequest, wait: LockWaitOptions, lost: () => void): Promise<SessionLock> {
    const { clock, timers, others, metadataLocks } = this.#options;
    const age = await others.newLockAge();
    const deadlineMs = clock.monotonicMs() + wait.timeoutMs;
    for (let holdMs = FIRST_LOCK_ATTEMPT_MS; ; holdMs = Math.min(2 * holdMs, MAX_LOCK_ATTEMPT_MS)) {
      const untilMs = request.server === undefined ? Math.min(deadlineMs, clock.monotonicMs() + holdMs) : deadlineMs;
      const lock: LockRecord = { name: `${age}:${++this.#lockNameCounter}`, ...request };
      try {
        return await this.#acquireBeforeDeadline({ untilMs, deadlineMs }, lock, wait, lost);
      } catch (error) {
        if (!isLockTimeout(error) || clock.monotonicMs() >= deadlineMs) throw error;
        if (clock.monotonicMs() >= untilMs) await pause(timers, Math.min(holdMs, deadlineMs - clock.monotonicMs()));
        await metadataLocks.waitUntil(
          () => !others.hasOlderRival(lock),
          deadlineMs,
          () => wait.checkInterrupted(),
        );
      }
    }
  }

  async #acquireBeforeDeadline(
    attempt: { readonly untilMs: number; readonly deadlineMs: number },
    lock: LockRecord,
    wait: LockWaitOptions,
    lost: () => void,
  ): Promise<SessionLock> {
    const { others, clock, timers, untilXaEnds } = this.#options;
    const { name, read = [], write = [] } = lock;
    let { untilMs } = attempt;
    const beganMs = clock.monotonicMs();
    const claim = requestLocalLocks(this.#options, lock);
    const release = async (): Promise<void> => {
      this.#heldLocks.delete(kept);
      // Withdrawing also queues the DDL that waits on other gateways, which must run before the writers that wait here.
      await chain(others.withdrawLock(name), () => claim.release());
    };
    const tables = new Set([...read, ...write]);
    const conflicts = ({ id, mode }: HeldTableLock): boolean =>
      write.includes(id) || (mode === 'write' && read.includes(id));
    const checkRivals = (): void => {
      wait.checkInterrupted();
      if (others.hasOlderRival(lock)) throw sqlErrors.lockWaitTimeout();
    };
    const keepWaiting = (): void => {
      checkRivals();
      if (clock.monotonicMs() >= untilMs) throw sqlErrors.lockWaitTimeout();
    };
    const kept: SessionLock = { name, tables, release };
    this.#heldLocks.set(kept, lost);
    try {
      await others.publishLock(lock);
      untilMs = Math.min(attempt.deadlineMs, untilMs + PUBLISH_TIME_FACTOR * (clock.monotonicMs() - beganMs));
      for (let pollMs = FIRST_POLL_MS; !claim.isGranted(); pollMs = Math.min(2 * pollMs, MAX_POLL_MS)) {
        keepWaiting();
        await pause(timers, pollMs);
      }
      await others.waitForLockAcknowledgements(name, untilMs, checkRivals);
      if (tables.size > 0) await untilXaEnds(conflicts, keepWaiting);
      return kept;
    } catch (error) {
      await release();
      throw error;
    }
  }
}
