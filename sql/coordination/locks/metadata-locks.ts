/**
 * Metadata locks (MySQL manual 8.11.4). A transaction that writes a table or locks its rows holds a shared lock until
 * it ends. DDL takes an exclusive lock, so that no write made under the old schema commits after the change. Plain
 * readers need no lock: they read MVCC snapshots, and a table's data outlives its readers.
 *
 * An uncontended shared lock is acquired synchronously. Waiting DDL has priority, but only briefly. It then lets others
 * pass until the transactions that blocked it have ended, and retries.
 *
 * LOCK TABLES blocks writers and DDL until the session unlocks. READ locks are compatible with each other, and a WRITE
 * lock is exclusive. These locks have names, so that the owning session can bypass its own lock.
 *
 * Each shared lock records the schema version of its first write. Online DDL (the F1 state transitions) takes no lock.
 * It waits until no open transaction has written under an older version.
 */

import { type Clock, type Env, GcFriendlyMap, type Timers } from '../../../base/index.ts';
import { SqlError, sqlErrors } from '../../../engine/index.ts';
import type { LockWaitOptions } from './server-locks.ts';

/** The maximum timer delay. lock_wait_timeout can be as long as a year. */
const MAX_TIMER_MS = 2 ** 31 - 1;
/** How often a waiter checks whether it was killed. */
const POLL_MS = 100;
/** The initial and maximum time for which waiting DDL blocks new lock requests in one attempt. */
const FIRST_LOCK_ATTEMPT_MS = 50;
const MAX_LOCK_ATTEMPT_MS = 400;

export type TableLockMode = 'read' | 'write';

/** A shared lock of one transaction. */
export interface HeldTableLock {
  readonly id: number;
  /** The schema version at which the lock was acquired. */
  readonly version: number;
  readonly mode: TableLockMode;
}

export interface LockTicket {
  readonly mode: TableLockMode;
  readonly queuedTs: bigint;
}

interface TableLock {
  /** The holders of shared locks, each with the schema version at which it acquired the lock. */
  readonly holders: GcFriendlyMap<object, number>;
  /** The holders that have only read FOR SHARE, which is compatible with LOCK TABLES … READ. */
  readonly readers: Set<object>;
  exclusive: boolean;
  /** The LOCK TABLES locks, by name. */
  readonly locks: Map<string, TableLockMode>;
  /** The statements in the queue of `lock-queue.ts`. They hold back new shared requests. */
  readonly tickets: Set<LockTicket>;
  /** Schema changes that wait, first come first served. */
  readonly waiting: (() => void)[];
  /** Shared requests held back by a schema change. */
  readonly heldBack: (() => void)[];
}

/** Options for waiting for an exclusive metadata lock. */
export interface TableWait {
  /** After this time the wait fails with 1205. */
  readonly timeoutMs: number;
  /** Aborts the wait by throwing. */
  readonly checkInterrupted?: (() => void) | undefined;
  /** The name of the session's own LOCK TABLES lock, which does not block it. */
  readonly own?: string | undefined;
  /** Called once the request is queued. From then on, writers that wait for a LOCK TABLES lock cannot overtake it. */
  readonly onQueued?: (() => void) | undefined;
}

/** A request for an exclusive lock. See `MetadataLocks.waitUntil`. */
export interface ExclusiveLockRequest {
  isGranted(): boolean;
  /** Releases the lock or leaves the queue. Must be called only once. */
  release(): void;
}

/** Returns whether DDL from the session that holds the lock `own` can proceed. */
function isFree(lock: TableLock, own: string | undefined): boolean {
  if (lock.exclusive || lock.holders.size > 0) return false;
  return lock.locks.size === 0 || (own !== undefined && lock.locks.size === 1 && lock.locks.has(own));
}

/** Returns whether the table has no LOCK TABLES … WRITE lock. */
function allowsReaders(lock: TableLock): boolean {
  return [...lock.locks.values()].every((mode) => mode === 'read');
}

function hasWriters({ holders, readers }: TableLock): boolean {
  return holders.size > readers.size;
}

export function isLockTimeout(error: unknown): boolean {
  return error instanceof SqlError && error.errno === sqlErrors.lockWaitTimeout().errno;
}

/** A wait for a set of transactions to end. */
interface TransactionWait {
  readonly awaited: Set<object>;
  readonly done: () => void;
}

export interface MetadataLocksOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Returns the schema version that new statements are planned with. */
  readonly version: () => number;
}

export class MetadataLocks {
  readonly #options: MetadataLocksOptions;
  readonly #clock: Clock;
  readonly #transactionWaits = new Set<TransactionWait>();
  readonly #tables = new Map<number, TableLock>();
  readonly #tablesByOwner = new GcFriendlyMap<object, number[]>();
  /** The callers of `waitUntil`. */
  readonly #observers: (() => void)[] = [];
  #writeLockedTableCount = 0;

  constructor(options: MetadataLocksOptions) {
    this.#options = options;
    this.#clock = options.clock;
  }

  /** Returns the owners of the table's shared locks, that is, the open transactions that have written it. */
  writersOf(tableId: number): readonly object[] {
    return [...(this.#tables.get(tableId)?.holders.keys() ?? [])];
  }

  /** Whether a transaction is open that wrote the table under a schema version before `version`. `only` names one. */
  isWrittenBefore(tableId: number, version: number, only?: object): boolean {
    for (const [owner, since] of this.#tables.get(tableId)?.holders ?? [])
      if (since < version && (only ?? owner) === owner) return true;
    return false;
  }

  /**
   * For each table that an open transaction wrote under an outdated schema version, returns the oldest such version.
   */
  staleSchemaVersionsByTable(): Readonly<Record<string, number>> {
    const newest = this.#options.version();
    const older: Record<string, number> = {};
    for (const [tableId, { holders }] of this.#tables) {
      for (const since of holders.values()) {
        if (since < newest) older[tableId] = Math.min(since, older[tableId] ?? since);
      }
    }
    return older;
  }

  /**
   * Acquires a shared lock for `owner`, a transaction, until `release`. Returns undefined if it is granted immediately.
   * Otherwise calls `timeoutMs` and returns a promise that resolves when the lock is granted, or rejects with 1205 or
   * the error from `checkInterrupted`. After a wait the table may have changed, so the caller must check the schema
   * version again.
   */
  lockShared(
    tableId: number,
    owner: object,
    timeoutMs: () => number,
    checkInterrupted?: () => void,
    mode: TableLockMode = 'write',
  ): Promise<void> | undefined {
    const lock = this.#lockOf(tableId);
    const isHeld = lock.holders.has(owner);
    if (isHeld && (mode === 'read' || !lock.readers.has(owner))) return undefined;
    const isCompatible = mode === 'read' ? allowsReaders(lock) : lock.locks.size === 0;
    // A holder does not queue behind a schema change that waits for it.
    if (isCompatible && (isHeld || (!lock.exclusive && lock.waiting.length + lock.tickets.size === 0))) {
      if (!isHeld) this.#grant(tableId, lock, owner);
      if (mode === 'read') lock.readers.add(owner);
      else if (isHeld) lock.readers.delete(owner);
      return undefined;
    }
    return waitInQueue(this.#options, lock.heldBack, timeoutMs(), checkInterrupted).then(() =>
      this.lockShared(tableId, owner, timeoutMs, checkInterrupted, mode),
    );
  }

  /** Returns whether `owner` holds a shared lock on the table, that is, has written it or was about to. */
  holdsSharedLock(owner: object, tableId: number): boolean {
    return this.#tablesByOwner.get(owner)?.includes(tableId) === true;
  }

  locksHeldBy(owner: object): readonly HeldTableLock[] {
    return (this.#tablesByOwner.get(owner) ?? []).map((id) => {
      const { holders, readers } = this.#lockOf(id);
      return { id, version: holders.get(owner) ?? 0, mode: readers.has(owner) ? 'read' : 'write' };
    });
  }

  /** Transfers the shared locks of `owner` to `next`, which must have none. */
  transferLocks(owner: object, next: object): void {
    const tables = this.#tablesByOwner.get(owner);
    if (tables === undefined) return;
    this.#tablesByOwner.delete(owner);
    this.#tablesByOwner.set(next, tables);
    for (const tableId of tables) {
      const { holders, readers } = this.#tables.get(tableId) ?? {};
      const since = holders?.get(owner);
      if (since !== undefined && holders?.delete(owner) === true) holders.set(next, since);
      if (readers?.delete(owner) === true) readers.add(next);
    }
    for (const { awaited } of this.#transactionWaits) if (awaited.delete(owner)) awaited.add(next);
  }

  /** Releases all shared locks of `owner` when its transaction ends. It is idempotent. */
  release(owner: object): void {
    const tables = this.#tablesByOwner.get(owner);
    if (tables === undefined) return;
    this.#tablesByOwner.delete(owner);
    for (const tableId of tables) {
      const lock = this.#tables.get(tableId);
      if (lock === undefined) continue;
      lock.holders.delete(owner);
      lock.readers.delete(owner);
      this.#wakeNextWaiters(tableId, lock);
    }
    for (const wait of this.#transactionWaits) {
      if (wait.awaited.delete(owner) && wait.awaited.size === 0) wait.done();
    }
  }

  /** Runs `change` while holding exclusive locks on the tables. */
  async withExclusiveLocks<T>(tableIds: readonly number[], wait: TableWait, change: () => Promise<T>): Promise<T> {
    const sorted = [...new Set(tableIds)].sort((a, b) => a - b);
    const taken: number[] = [];
    wait.onQueued?.();
    try {
      for (const tableId of sorted) {
        await this.#lockExclusive(tableId, wait);
        taken.push(tableId);
      }
      return await change();
    } finally {
      for (const tableId of taken) {
        const lock = this.#lockOf(tableId);
        lock.exclusive = false;
        this.#wakeNextWaiters(tableId, lock);
      }
    }
  }

  /** Queues for a table's exclusive lock on behalf of DDL in a cluster, and holds it until `release`. */
  requestExclusive(tableId: number, own?: string): ExclusiveLockRequest {
    return this.#requestLock(tableId, (lock) => {
      if (!isFree(lock, own)) return undefined;
      lock.exclusive = true;
      return () => {
        lock.exclusive = false;
      };
    });
  }

  /** Queues for a LOCK TABLES lock with the given name, and holds it until `release`. */
  requestTableLock(tableId: number, mode: TableLockMode, name: string, replaces?: string): ExclusiveLockRequest {
    return this.#requestLock(tableId, (lock) => {
      const isGranted =
        mode === 'read'
          ? !lock.exclusive && this.#blockingLock(tableId, replaces) === undefined && !hasWriters(lock)
          : isFree(lock, replaces);
      if (!isGranted) return undefined;
      lock.locks.set(name, mode);
      this.#writeLockedTableCount += mode === 'write' ? 1 : 0;
      return () => {
        lock.locks.delete(name);
        this.#writeLockedTableCount -= mode === 'write' ? 1 : 0;
      };
    });
  }

  hasWaitingWriters(tableIds: readonly number[]): boolean {
    return tableIds.some((id) => (this.#tables.get(id)?.heldBack.length ?? 0) > 0);
  }

  /** Adds a ticket to a table until `release`. */
  addTicket(tableId: number, ticket: LockTicket): ExclusiveLockRequest {
    const lock = this.#lockOf(tableId);
    lock.tickets.add(ticket);
    return {
      isGranted: () => true,
      release: () => {
        lock.tickets.delete(ticket);
        // The ticket may have become a READ lock, which admits readers.
        if (lock.locks.size > 0 && allowsReaders(lock)) for (const resume of lock.heldBack.splice(0)) resume();
        this.#wakeNextWaiters(tableId, lock);
      },
    };
  }

  /** Returns whether a request must wait for DDL, for LOCK TABLES, or for a ticket from before `queuedTs`. */
  hasRequestsAhead(tableId: number, mode: TableLockMode, queuedTs?: bigint): boolean {
    const lock = this.#tables.get(tableId);
    if (lock === undefined) return false;
    const earlier = [...lock.tickets].filter((ticket) => queuedTs === undefined || ticket.queuedTs < queuedTs);
    const modes = [...lock.locks.values(), ...earlier.map((ticket) => ticket.mode)];
    return lock.exclusive || modes.some((other) => other === 'write' || mode === 'write');
  }

  /** Resolves when a condition on these locks holds. `keepWaiting` aborts the wait by throwing. Rejects with 1205. */
  async waitUntil(isDone: () => boolean, untilMs: number, keepWaiting: () => void): Promise<void> {
    while (!isDone()) {
      keepWaiting();
      const leftMs = untilMs - this.#clock.monotonicMs();
      if (leftMs <= 0) throw sqlErrors.lockWaitTimeout();
      await waitInQueue(this.#options, this.#observers, leftMs, keepWaiting);
    }
  }

  /** Whether any table has a LOCK TABLES … WRITE lock. */
  get hasWriteLocks(): boolean {
    return this.#writeLockedTableCount > 0;
  }

  /** Returns whether none of the tables has a LOCK TABLES … WRITE lock other than `own`. */
  isReadable(tableIds: readonly number[], own: string | undefined): boolean {
    return tableIds.every((tableId) => this.#blockingLock(tableId, own) === undefined);
  }

  #blockingLock(tableId: number, own: string | undefined): TableLock | undefined {
    const lock = this.#tables.get(tableId);
    for (const [name, mode] of lock?.locks ?? []) if (mode === 'write' && name !== own) return lock;
    return undefined;
  }

  /** Resolves when the tables are readable. Rejects with 1205 on timeout. */
  async waitUntilReadable(tableIds: readonly number[], own: string | undefined, wait: LockWaitOptions): Promise<void> {
    const deadlineMs = this.#clock.monotonicMs() + wait.timeoutMs;
    for (const tableId of tableIds) {
      for (;;) {
        const lock = this.#blockingLock(tableId, own);
        if (lock === undefined) break;
        wait.waitsFor('Waiting for table metadata lock');
        const leftMs = Math.max(0, deadlineMs - this.#clock.monotonicMs());
        await waitInQueue(this.#options, lock.heldBack, leftMs, () => wait.checkInterrupted()).finally(() =>
          wait.waitsFor(undefined),
        );
      }
    }
  }

  /** Returns the names of the LOCK TABLES locks on the tables, except `own`. */
  tableLocksOn(tableIds: readonly number[], own: string | undefined): readonly string[] {
    return tableIds.flatMap((id) => [...(this.#tables.get(id)?.locks.keys() ?? [])]).filter((name) => name !== own);
  }

  /** `take` tries to acquire the lock. It returns a release function, or undefined if the lock is not available. */
  #requestLock(tableId: number, take: (lock: TableLock) => (() => void) | undefined): ExclusiveLockRequest {
    const lock = this.#lockOf(tableId);
    let giveBack: (() => void) | undefined;
    const attempt = (): void => {
      giveBack = take(lock);
      if (giveBack === undefined) lock.waiting.push(attempt);
      else this.#tables.set(tableId, lock);
    };
    attempt();
    return {
      isGranted: () => giveBack !== undefined,
      release: () => {
        if (giveBack === undefined) lock.waiting.splice(lock.waiting.indexOf(attempt), 1);
        else giveBack();
        this.#wakeNextWaiters(tableId, lock);
      },
    };
  }

  async #lockExclusive(tableId: number, { timeoutMs, checkInterrupted, own }: TableWait): Promise<void> {
    const deadlineMs = this.#clock.monotonicMs() + timeoutMs;
    for (let holdMs = FIRST_LOCK_ATTEMPT_MS; ; holdMs = Math.min(2 * holdMs, MAX_LOCK_ATTEMPT_MS)) {
      const lock = this.#lockOf(tableId);
      if (isFree(lock, own)) {
        lock.exclusive = true;
        return;
      }
      const blockers = new Set(lock.holders.keys());
      const leftMs = deadlineMs - this.#clock.monotonicMs();
      try {
        // While other DDL holds the lock, everything else is blocked anyway, so the wait needs no time slice.
        await waitInQueue(
          this.#options,
          lock.waiting,
          lock.exclusive ? leftMs : Math.min(holdMs, leftMs),
          checkInterrupted,
        );
      } catch (error) {
        this.#wakeNextWaiters(tableId, lock);
        if (!isLockTimeout(error) || this.#clock.monotonicMs() >= deadlineMs) throw error;
        await this.#waitForOwners(blockers, deadlineMs, checkInterrupted);
      }
    }
  }

  /** Resolves when these transactions have ended. */
  async #waitForOwners(awaited: Set<object>, deadlineMs: number, checkInterrupted?: () => void): Promise<void> {
    for (const owner of awaited) if (!this.#tablesByOwner.has(owner)) awaited.delete(owner);
    if (awaited.size === 0) return;
    const ended: (() => void)[] = [];
    const wait: TransactionWait = { awaited, done: () => ended[0]?.() };
    this.#transactionWaits.add(wait);
    try {
      await waitInQueue(this.#options, ended, Math.max(0, deadlineMs - this.#clock.monotonicMs()), checkInterrupted);
    } finally {
      this.#transactionWaits.delete(wait);
    }
  }

  #lockOf(tableId: number): TableLock {
    let lock = this.#tables.get(tableId);
    if (lock === undefined) {
      lock = {
        holders: new GcFriendlyMap(),
        readers: new Set(),
        exclusive: false,
        locks: new Map(),
        tickets: new Set(),
        waiting: [],
        heldBack: [],
      };
      this.#tables.set(tableId, lock);
    }
    return lock;
  }

  #grant(tableId: number, lock: TableLock, owner: object): void {
    lock.holders.set(owner, this.#options.version());
    const tables = this.#tablesByOwner.get(owner);
    if (tables === undefined) this.#tablesByOwner.set(owner, [tableId]);
    else tables.push(tableId);
  }

  /** Wakes the next waiters after a release. */
  #wakeNextWaiters(tableId: number, lock: TableLock): void {
    if (this.#observers.length > 0) for (const resume of this.#observers.splice(0)) resume();
    if (lock.exclusive) return;
    if (hasWriters(lock) && lock.waiting.length > 0) return;
    if (lock.waiting.length > 0) {
      // Waiters that still cannot get the lock queue again in the same order. Readers are woken too, because one may be
      // waiting to upgrade to a writer while the waiters wait for it.
      for (const next of lock.waiting.splice(0)) next();
      if (lock.readers.size > 0) for (const resume of lock.heldBack.splice(0)) resume();
      return;
    }
    if (lock.locks.size + lock.tickets.size > 0) return;
    if (lock.heldBack.length > 0) for (const resume of lock.heldBack.splice(0)) resume();
    if (lock.holders.size === 0 && lock.waiting.length === 0 && lock.heldBack.length === 0)
      this.#tables.delete(tableId);
  }
}

/** Adds a callback to `queue`, and resolves when it is called. Rejects with 1205 on timeout. */
export function waitInQueue(
  { clock, timers }: Pick<Env, 'clock' | 'timers'>,
  queue: (() => void)[],
  timeoutMs: number,
  checkInterrupted?: () => void,
): Promise<void> {
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  const stepMs = checkInterrupted === undefined ? MAX_TIMER_MS : POLL_MS;
  return new Promise((resolve, reject) => {
    const resume = (): void => {
      timer.cancel();
      resolve();
    };
    const poll = (): void => {
      const leftMs = deadlineMs - clock.monotonicMs();
      try {
        checkInterrupted?.();
        if (leftMs <= 0) throw sqlErrors.lockWaitTimeout();
        timer = timers.after(Math.min(leftMs, stepMs), poll);
      } catch (error) {
        const at = queue.indexOf(resume);
        if (at >= 0) queue.splice(at, 1);
        reject(error);
      }
    };
    let timer = timers.after(Math.max(0, Math.min(timeoutMs, stepMs)), poll);
    queue.push(resume);
  });
}
