/**
 * Metadata locks (MySQL manual 8.11.4): a transaction that wrote a table, or locked rows of it, holds a shared lock on it
 * until it ends; a schema change takes it exclusively, so that no write made under the old schema commits beside the new one.
 * Other readers need none: they see versions, and a table's data goes away only after its readers.
 *
 * Taking a free shared lock is synchronous. A schema change that waits goes first, but for a moment only: then it lets the
 * others pass until the transactions that were in its way have ended, and tries again.
 *
 * LOCK TABLES holds writers and schema changes back for as long as its session wants: locks for reading go together, one for
 * writing is its session's alone. They have names, by which what that session does itself passes.
 *
 * Each shared lock knows the schema version that its first write was made under. A change that is made for all writers in
 * steps (F1's states) takes no lock: it waits until nobody is left who wrote under an older version.
 */

import { type Clock, PassingMap, type Timers } from '../../base/index.ts';
import { SqlError, sqlErrors } from '../../engine/index.ts';
import type { Patience } from './server-locks.ts';

/** The longest delay a timer takes: lock_wait_timeout may ask for a year. */
const MAX_TIMER_MS = 2 ** 31 - 1;
/** How often whoever waits looks whether it was killed. */
const LOOK_MS = 100;
/** How long a waiting schema change holds others back at a time: at first, and at most. */
const FIRST_HOLD_MS = 50;
const MAX_HOLD_MS = 400;

export type TableLockMode = 'read' | 'write';

interface TableLock {
  /** With the schema versions under which they took the lock. */
  readonly holders: PassingMap<object, number>;
  /** Those of them that have only read FOR SHARE, which goes together with LOCK TABLES … READ. */
  readonly readers: Set<object>;
  exclusive: boolean;
  /** Of LOCK TABLES, by their names. */
  readonly locks: Map<string, TableLockMode>;
  /** Schema changes that wait, first come first served. */
  readonly waiting: (() => void)[];
  /** Shared requests held back by a schema change. */
  readonly heldBack: (() => void)[];
}

/** How a schema change waits for its tables. */
export interface TableWait {
  /** 1205 beyond. */
  readonly timeoutMs: number;
  /** Throws what ends the wait early. */
  readonly checkInterrupted?: (() => void) | undefined;
  /** The lock that its own session holds and that is not in its way. */
  readonly own?: string | undefined;
}

/** An exclusive lock that is waited for without a promise. */
export interface ExclusiveClaim {
  readonly isGranted: boolean;
  /** Gives the lock, or the place in the queue, up. Once. */
  release(): void;
}

/** Nobody is in the way of a change of the table's schema, made by the session with the lock `own`. */
function isFree(lock: TableLock, own: string | undefined): boolean {
  if (lock.exclusive || lock.holders.size > 0) return false;
  return lock.locks.size === 0 || (own !== undefined && lock.locks.size === 1 && lock.locks.has(own));
}

/** No LOCK TABLES … WRITE holds the table. */
function allowsReaders(lock: TableLock): boolean {
  return [...lock.locks.values()].every((mode) => mode === 'read');
}

function hasWriters({ holders, readers }: TableLock): boolean {
  return holders.size > readers.size;
}

function isTimeout(error: unknown): boolean {
  return error instanceof SqlError && error.errno === sqlErrors.lockWaitTimeout().errno;
}

/** Waits for some transactions to end. */
interface Departure {
  readonly awaited: Set<object>;
  readonly done: () => void;
}

export interface MetadataLocksOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Of the schema that new statements are planned with. */
  readonly version: () => number;
}

export class MetadataLocks {
  readonly #timers: Timers;
  readonly #clock: Clock;
  readonly #version: () => number;
  readonly #departures = new Set<Departure>();
  readonly #tables = new Map<number, TableLock>();
  readonly #held = new PassingMap<object, number[]>();
  #lockedForWriting = 0;

  constructor({ clock, timers, version }: MetadataLocksOptions) {
    this.#timers = timers;
    this.#clock = clock;
    this.#version = version;
  }

  /** Whether a transaction is open that wrote the table under a schema version before `version`. */
  isWrittenBefore(tableId: number, version: number): boolean {
    for (const since of this.#tables.get(tableId)?.holders.values() ?? []) if (since < version) return true;
    return false;
  }

  /** The oldest versions under which tables were written by transactions that are still open, where that is not the newest. */
  olderWrites(): Readonly<Record<string, number>> {
    const newest = this.#version();
    const older: Record<string, number> = {};
    for (const [tableId, { holders }] of this.#tables) {
      for (const since of holders.values()) {
        if (since < newest) older[tableId] = Math.min(since, older[tableId] ?? since);
      }
    }
    return older;
  }

  /**
   * Takes a shared lock for `owner` (a transaction), which keeps it until `release`; `timeoutMs` is asked only to wait. Undefined when it is granted at
   * once; else a promise that settles when it was, or rejects with 1205 or what `checkInterrupted` throws. A lock that had to
   * wait may find the table changed: the caller checks its schema version again.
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
    if (isCompatible && (isHeld || (!lock.exclusive && lock.waiting.length === 0))) {
      if (!isHeld) this.#grant(tableId, lock, owner);
      if (mode === 'read') lock.readers.add(owner);
      else if (isHeld) lock.readers.delete(owner);
      return undefined;
    }
    return this.#wait(lock.heldBack, timeoutMs(), checkInterrupted).then(() =>
      this.lockShared(tableId, owner, timeoutMs, checkInterrupted, mode),
    );
  }

  /** Whether `owner` holds a shared lock on the table: it has written it, or was about to. */
  holds(owner: object, tableId: number): boolean {
    return this.#held.get(owner)?.includes(tableId) === true;
  }

  /** Hands the shared locks of `owner` on to one that has none. */
  passOn(owner: object, next: object): void {
    const tables = this.#held.get(owner);
    if (tables === undefined) return;
    this.#held.delete(owner);
    this.#held.set(next, tables);
    for (const tableId of tables) {
      const { holders, readers } = this.#tables.get(tableId) ?? {};
      const since = holders?.get(owner);
      if (since !== undefined && holders?.delete(owner) === true) holders.set(next, since);
      if (readers?.delete(owner) === true) readers.add(next);
    }
    for (const { awaited } of this.#departures) if (awaited.delete(owner)) awaited.add(next);
  }

  /** Gives up all shared locks of `owner`; called when its transaction ends, more than once is harmless. */
  release(owner: object): void {
    const tables = this.#held.get(owner);
    if (tables === undefined) return;
    this.#held.delete(owner);
    for (const tableId of tables) {
      const lock = this.#tables.get(tableId);
      if (lock === undefined) continue;
      lock.holders.delete(owner);
      lock.readers.delete(owner);
      this.#advance(tableId, lock);
    }
    for (const departure of this.#departures) {
      if (departure.awaited.delete(owner) && departure.awaited.size === 0) departure.done();
    }
  }

  /** Runs `change` while nobody else holds a lock on the tables. */
  async withExclusive<T>(tableIds: readonly number[], wait: TableWait, change: () => Promise<T>): Promise<T> {
    const sorted = [...new Set(tableIds)].sort((a, b) => a - b);
    const taken: number[] = [];
    try {
      for (const tableId of sorted) {
        await this.#lockExclusive(tableId, wait);
        taken.push(tableId);
      }
      return await change();
    } finally {
      for (const tableId of taken) this.#unlockExclusive(tableId);
    }
  }

  /** Queues for the exclusive lock of a table and keeps it until `release`: for a schema change on another server. */
  claimExclusive(tableId: number, own?: string): ExclusiveClaim {
    return this.#claim(tableId, (lock) => {
      if (!isFree(lock, own)) return undefined;
      lock.exclusive = true;
      return () => {
        lock.exclusive = false;
      };
    });
  }

  /** The same for a lock of LOCK TABLES with the name `name`. */
  claimLock(tableId: number, mode: TableLockMode, name: string): ExclusiveClaim {
    return this.#claim(tableId, (lock) => {
      const isGranted =
        mode === 'read' ? !lock.exclusive && allowsReaders(lock) && !hasWriters(lock) : isFree(lock, undefined);
      if (!isGranted) return undefined;
      lock.locks.set(name, mode);
      this.#lockedForWriting += mode === 'write' ? 1 : 0;
      return () => {
        lock.locks.delete(name);
        this.#lockedForWriting -= mode === 'write' ? 1 : 0;
      };
    });
  }

  /** Some table is locked for writing. */
  get keepsReadersAway(): boolean {
    return this.#lockedForWriting > 0;
  }

  /** Whether LOCK TABLES of others than the session with the lock `own` keeps it from reading one of the tables. */
  isReadable(tableIds: readonly number[], own: string | undefined): boolean {
    return tableIds.every((tableId) => this.#lockInTheWay(tableId, own) === undefined);
  }

  #lockInTheWay(tableId: number, own: string | undefined): TableLock | undefined {
    const lock = this.#tables.get(tableId);
    for (const [name, mode] of lock?.locks ?? []) if (mode === 'write' && name !== own) return lock;
    return undefined;
  }

  /** Resolves when they are readable; rejects with 1205. */
  async untilReadable(tableIds: readonly number[], own: string | undefined, patience: Patience): Promise<void> {
    const deadlineMs = this.#clock.monotonicMs() + patience.timeoutMs;
    for (const tableId of tableIds) {
      for (;;) {
        const lock = this.#lockInTheWay(tableId, own);
        if (lock === undefined) break;
        patience.waitsFor('Waiting for table metadata lock');
        const leftMs = Math.max(0, deadlineMs - this.#clock.monotonicMs());
        await this.#wait(lock.heldBack, leftMs, () => patience.checkInterrupted()).finally(() =>
          patience.waitsFor(undefined),
        );
      }
    }
  }

  /** Whether LOCK TABLES keeps others than the session with the lock `own` from changing the table. */
  isLocked(tableId: number, own: string | undefined): boolean {
    for (const name of this.#tables.get(tableId)?.locks.keys() ?? []) if (name !== own) return true;
    return false;
  }

  /** `take` answers how to give the lock back, or undefined while somebody is in the way. */
  #claim(tableId: number, take: (lock: TableLock) => (() => void) | undefined): ExclusiveClaim {
    const lock = this.#lockOf(tableId);
    let giveBack: (() => void) | undefined;
    const attempt = (): void => {
      giveBack = take(lock);
      if (giveBack === undefined) lock.waiting.push(attempt);
      else this.#tables.set(tableId, lock);
    };
    attempt();
    return {
      get isGranted() {
        return giveBack !== undefined;
      },
      release: () => {
        if (giveBack === undefined) lock.waiting.splice(lock.waiting.indexOf(attempt), 1);
        else giveBack();
        this.#advance(tableId, lock);
      },
    };
  }

  async #lockExclusive(tableId: number, { timeoutMs, checkInterrupted, own }: TableWait): Promise<void> {
    const deadlineMs = this.#clock.monotonicMs() + timeoutMs;
    for (let holdMs = FIRST_HOLD_MS; ; holdMs = Math.min(2 * holdMs, MAX_HOLD_MS)) {
      const lock = this.#lockOf(tableId);
      if (isFree(lock, own)) {
        lock.exclusive = true;
        return;
      }
      const inTheWay = new Set(lock.holders.keys());
      const leftMs = deadlineMs - this.#clock.monotonicMs();
      try {
        // Behind another schema change there is nobody to hold back who would not wait anyway.
        await this.#wait(lock.waiting, lock.exclusive ? leftMs : Math.min(holdMs, leftMs), checkInterrupted);
      } catch (error) {
        this.#advance(tableId, lock);
        if (!isTimeout(error) || this.#clock.monotonicMs() >= deadlineMs) throw error;
        await this.#untilGone(inTheWay, deadlineMs, checkInterrupted);
      }
    }
  }

  /** Resolves when these transactions have ended. */
  async #untilGone(awaited: Set<object>, deadlineMs: number, checkInterrupted?: () => void): Promise<void> {
    for (const owner of awaited) if (!this.#held.has(owner)) awaited.delete(owner);
    if (awaited.size === 0) return;
    const ended: (() => void)[] = [];
    const departure: Departure = { awaited, done: () => ended[0]?.() };
    this.#departures.add(departure);
    try {
      await this.#wait(ended, Math.max(0, deadlineMs - this.#clock.monotonicMs()), checkInterrupted);
    } finally {
      this.#departures.delete(departure);
    }
  }

  #unlockExclusive(tableId: number): void {
    const lock = this.#lockOf(tableId);
    lock.exclusive = false;
    this.#advance(tableId, lock);
  }

  #lockOf(tableId: number): TableLock {
    let lock = this.#tables.get(tableId);
    if (lock === undefined) {
      lock = {
        holders: new PassingMap(),
        readers: new Set(),
        exclusive: false,
        locks: new Map(),
        waiting: [],
        heldBack: [],
      };
      this.#tables.set(tableId, lock);
    }
    return lock;
  }

  #grant(tableId: number, lock: TableLock, owner: object): void {
    lock.holders.set(owner, this.#version());
    const tables = this.#held.get(owner);
    if (tables === undefined) this.#held.set(owner, [tableId]);
    else tables.push(tableId);
  }

  /** Lets the next one go on after something was given up. */
  #advance(tableId: number, lock: TableLock): void {
    if (lock.exclusive) return;
    if (hasWriters(lock) && lock.waiting.length > 0) return;
    if (lock.waiting.length > 0) {
      // Who cannot have it yet queues up again, in the same order. A reader may wait to become a writer, and they for it.
      for (const next of lock.waiting.splice(0)) next();
      if (lock.readers.size > 0) for (const resume of lock.heldBack.splice(0)) resume();
      return;
    }
    if (lock.locks.size > 0) return;
    if (lock.heldBack.length > 0) for (const resume of lock.heldBack.splice(0)) resume();
    if (lock.holders.size === 0 && lock.waiting.length === 0 && lock.heldBack.length === 0)
      this.#tables.delete(tableId);
  }

  #wait(queue: (() => void)[], timeoutMs: number, checkInterrupted?: () => void): Promise<void> {
    const deadlineMs = this.#clock.monotonicMs() + timeoutMs;
    const stepMs = checkInterrupted === undefined ? MAX_TIMER_MS : LOOK_MS;
    return new Promise((resolve, reject) => {
      const resume = (): void => {
        timer.cancel();
        resolve();
      };
      const look = (): void => {
        const leftMs = deadlineMs - this.#clock.monotonicMs();
        try {
          checkInterrupted?.();
          if (leftMs <= 0) throw sqlErrors.lockWaitTimeout();
          timer = this.#timers.after(Math.min(leftMs, stepMs), look);
        } catch (error) {
          const at = queue.indexOf(resume);
          if (at >= 0) queue.splice(at, 1);
          reject(error);
        }
      };
      let timer = this.#timers.after(Math.max(0, Math.min(timeoutMs, stepMs)), look);
      queue.push(resume);
    });
  }
}
