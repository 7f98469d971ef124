/** The user-level locks of one server. On a gateway, they queue the local connections (`cluster-user-locks.ts`). */

import type { Timers, ValueOrPromise } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { UserLocks } from './user-locks.ts';

interface Lock {
  holder: number;
  count: number;
  /** Changes whenever the lock gets a holder. */
  grant: number;
  readonly waiting: Waiter[];
}

interface Waiter {
  readonly connectionId: number;
  readonly grant: () => void;
}

export class LocalUserLocks implements UserLocks {
  readonly #locks = new Map<string, Lock>();
  /** The lock that each waiting connection wants. */
  readonly #awaitedLocks = new Map<number, string>();
  readonly #timers: Timers;
  #grantCount = 0;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  take(name: string, connectionId: number, timeoutMs: number, signal: AbortSignal): ValueOrPromise<number> {
    if (this.tryAcquire(name, connectionId)) return 1;
    if (timeoutMs === 0) return 0;
    if (this.#wouldDeadlock(name, connectionId)) throw sqlErrors.userLockDeadlock();
    return this.wait(name, connectionId, timeoutMs, signal).then(Number);
  }

  /** A single server has no lease to lose. */
  onLocksLost(): void {}

  knownHolder(name: string): number | null {
    return this.holder(name);
  }

  holder(name: string): number | null {
    return this.#locks.get(name)?.holder ?? null;
  }

  /** Returns how many times the holder has acquired the lock. */
  count(name: string): number {
    return this.#locks.get(name)?.count ?? 0;
  }

  grantOf(name: string): number | undefined {
    return this.#locks.get(name)?.grant;
  }

  namesOf(connectionId: number): readonly string[] {
    return [...this.#locks].filter(([, { holder }]) => holder === connectionId).map(([name]) => name);
  }

  locksOf(connectionId: number): ReturnType<UserLocks['locksOf']> {
    const held = this.namesOf(connectionId).map((name) => ({ name, isGranted: true }));
    const awaited = this.#awaitedLocks.get(connectionId);
    return awaited === undefined ? held : [...held, { name: awaited, isGranted: false }];
  }

  /** True when the connection holds the lock now. */
  tryAcquire(name: string, connectionId: number): boolean {
    const lock = this.#locks.get(name);
    if (lock === undefined) {
      this.#locks.set(name, { holder: connectionId, count: 1, grant: ++this.#grantCount, waiting: [] });
      return true;
    }
    if (lock.holder !== connectionId) return false;
    lock.count++;
    return true;
  }

  /** Returns whether the lock's holder waits for the connection, directly or through others. */
  #wouldDeadlock(name: string, connectionId: number): boolean {
    let wanted: string | undefined = name;
    for (let steps = 0; wanted !== undefined && steps <= this.#awaitedLocks.size; steps++) {
      const holder = this.holder(wanted);
      if (holder === connectionId) return true;
      wanted = holder === null ? undefined : this.#awaitedLocks.get(holder);
    }
    return false;
  }

  /** Queues for a lock that another connection holds. Resolves to false on timeout or abort. */
  wait(name: string, connectionId: number, timeoutMs: number, signal: AbortSignal): Promise<boolean> {
    const waiting = this.#locks.get(name)?.waiting ?? [];
    return new Promise((resolve) => {
      const settle = (isGranted: boolean): void => {
        timer.cancel();
        signal.removeEventListener('abort', giveUp);
        resolve(isGranted);
      };
      const giveUp = (): void => {
        waiting.splice(waiting.indexOf(waiter), 1);
        this.#awaitedLocks.delete(connectionId);
        settle(false);
      };
      const waiter: Waiter = { connectionId, grant: () => settle(true) };
      const timer = this.#timers.after(timeoutMs, giveUp);
      signal.addEventListener('abort', giveUp);
      waiting.push(waiter);
      this.#awaitedLocks.set(connectionId, name);
    });
  }

  release(name: string, connectionId: number): number | null {
    const lock = this.#locks.get(name);
    if (lock === undefined) return null;
    if (lock.holder !== connectionId) return 0;
    lock.count--;
    if (lock.count === 0) this.#grantToNextWaiter(name, lock);
    return 1;
  }

  releaseAll(connectionId: number): number {
    let released = 0;
    for (const [name, lock] of [...this.#locks]) {
      if (lock.holder !== connectionId) continue;
      released += lock.count;
      this.#grantToNextWaiter(name, lock);
    }
    return released;
  }

  #grantToNextWaiter(name: string, lock: Lock): void {
    const next = lock.waiting.shift();
    if (next === undefined) {
      this.#locks.delete(name);
      return;
    }
    lock.holder = next.connectionId;
    lock.count = 1;
    lock.grant = ++this.#grantCount;
    this.#awaitedLocks.delete(next.connectionId);
    next.grant();
  }
}
