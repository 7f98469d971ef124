/**
 * The user-level locks (GET_LOCK) of one server. They are named, re-entrant, owned by connections, and granted in FIFO
 * order.
 */

interface Lock {
  holder: number;
  count: number;
  readonly waiting: Waiter[];
}

interface Waiter {
  readonly connectionId: number;
  readonly grant: () => void;
}

export class UserLocks {
  readonly #locks = new Map<string, Lock>();
  /** The lock that each waiting connection wants. */
  readonly #awaitedLocks = new Map<number, string>();

  holder(name: string): number | null {
    return this.#locks.get(name)?.holder ?? null;
  }

  /** Returns how many times the holder has acquired the lock. */
  count(name: string): number {
    return this.#locks.get(name)?.count ?? 0;
  }

  namesOf(connectionId: number): readonly string[] {
    return [...this.#locks].filter(([, { holder }]) => holder === connectionId).map(([name]) => name);
  }

  awaitedBy(connectionId: number): string | undefined {
    return this.#awaitedLocks.get(connectionId);
  }

  /** True when the connection holds the lock now. */
  tryAcquire(name: string, connectionId: number): boolean {
    const lock = this.#locks.get(name);
    if (lock === undefined) {
      this.#locks.set(name, { holder: connectionId, count: 1, waiting: [] });
      return true;
    }
    if (lock.holder !== connectionId) return false;
    lock.count++;
    return true;
  }

  /** Returns whether the lock's holder waits for the connection, directly or through others. */
  wouldDeadlock(name: string, connectionId: number): boolean {
    let wanted: string | undefined = name;
    for (let steps = 0; wanted !== undefined && steps <= this.#awaitedLocks.size; steps++) {
      const holder = this.holder(wanted);
      if (holder === connectionId) return true;
      wanted = holder === null ? undefined : this.#awaitedLocks.get(holder);
    }
    return false;
  }

  /**
   * Queues for a lock that another connection holds. `grant` is called when it is acquired. Returns a function that
   * cancels the wait.
   */
  wait(name: string, connectionId: number, grant: () => void): () => void {
    const waiting = this.#locks.get(name)?.waiting ?? [];
    const waiter: Waiter = { connectionId, grant };
    waiting.push(waiter);
    this.#awaitedLocks.set(connectionId, name);
    return () => {
      const at = waiting.indexOf(waiter);
      if (at < 0) return;
      waiting.splice(at, 1);
      this.#awaitedLocks.delete(connectionId);
    };
  }

  /** Returns 1 if the lock was released, 0 if another connection holds it, and null if it is free. */
  release(name: string, connectionId: number): number | null {
    const lock = this.#locks.get(name);
    if (lock === undefined) return null;
    if (lock.holder !== connectionId) return 0;
    lock.count--;
    if (lock.count === 0) this.#grantToNextWaiter(name, lock);
    return 1;
  }

  /** Releases all locks of a connection and returns their number, counting repeated acquisitions. */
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
    this.#awaitedLocks.delete(next.connectionId);
    next.grant();
  }
}
