/** The user-level locks of a server with several threads. The first thread has them as a single server does, and the others call it. */

import { memoized, type Remote, reportIfBug, type ThreadLink, type ValueOrPromise } from '../../base/index.ts';
import type { LocalUserLocks } from '../coordination/locks/local-user-locks.ts';
import type { UserLocks } from '../coordination/locks/user-locks.ts';

const LOCK_SERVICE = 'user locks';

interface LockService extends Pick<LocalUserLocks, 'release' | 'releaseAll' | 'holder'> {
  /** Returns the number of the grant, or undefined without the lock. */
  take(name: string, connectionId: number, timeoutMs: number): Promise<number | undefined>;
  stopWaiting(connectionId: number): void;
}

/** Returns the function to call when the thread has ended, which releases the locks of its connections. */
export function serveUserLocks(link: ThreadLink, locks: LocalUserLocks): () => void {
  const waits = new Map<number, AbortController>();
  const holders = new Set<number>();
  const releaseAll = (connectionId: number): number => {
    waits.get(connectionId)?.abort();
    holders.delete(connectionId);
    return locks.releaseAll(connectionId);
  };
  link.serve<LockService>(LOCK_SERVICE, {
    take: async (name, connectionId, timeoutMs) => {
      const wait = new AbortController();
      waits.set(connectionId, wait);
      holders.add(connectionId);
      try {
        return (await locks.take(name, connectionId, timeoutMs, wait.signal)) === 1 ? locks.grantOf(name) : undefined;
      } finally {
        waits.delete(connectionId);
      }
    },
    stopWaiting: (connectionId) => waits.get(connectionId)?.abort(),
    release: (name, connectionId) => locks.release(name, connectionId),
    releaseAll,
    holder: (name) => locks.holder(name),
  });
  return () => {
    for (const connectionId of holders) releaseAll(connectionId);
  };
}

/** A connection has one from its first request until it releases all its locks. */
class ConnectionLocks {
  readonly held = new Map<string, { readonly grant: number; count: number }>();
  awaited: string | undefined;
}

export class ThreadUserLocks implements UserLocks {
  readonly #first: Remote<LockService>;
  readonly #connections = new Map<number, ConnectionLocks>();

  constructor(link: ThreadLink) {
    this.#first = link.remote<LockService>(LOCK_SERVICE);
  }

  async take(name: string, connectionId: number, timeoutMs: number, signal: AbortSignal): Promise<number> {
    const own = memoized(this.#connections, connectionId, () => new ConnectionLocks());
    const stopWaiting = (): void => void this.#first.stopWaiting(connectionId).catch(reportIfBug);
    signal.addEventListener('abort', stopWaiting);
    own.awaited = name;
    try {
      const grant = await this.#first.take(name, connectionId, signal.aborted ? 0 : timeoutMs);
      if (grant === undefined) return 0;
      memoized(own.held, name, () => ({ grant, count: 0 })).count++;
      return 1;
    } finally {
      own.awaited = undefined;
      signal.removeEventListener('abort', stopWaiting);
    }
  }

  release(name: string, connectionId: number): Promise<number | null> {
    const held = this.#connections.get(connectionId)?.held;
    const lock = held?.get(name);
    if (lock !== undefined && --lock.count === 0) held?.delete(name);
    return this.#first.release(name, connectionId);
  }

  releaseAll(connectionId: number): ValueOrPromise<number> {
    return this.#connections.delete(connectionId) ? this.#first.releaseAll(connectionId) : 0;
  }

  holder(name: string): Promise<number | null> {
    return this.#first.holder(name);
  }

  knownHolder(): undefined {
    return undefined;
  }

  locksOf(connectionId: number): ReturnType<UserLocks['locksOf']> {
    const { held, awaited } = this.#connections.get(connectionId) ?? {};
    const locks = [...(held?.keys() ?? [])].map((name) => ({ name, isGranted: true }));
    return awaited === undefined ? locks : [...locks, { name: awaited, isGranted: false }];
  }

  grantOf(name: string): number | undefined {
    for (const { held } of this.#connections.values()) if (held.has(name)) return held.get(name)!.grant;
    return undefined;
  }

  /** A thread has no lease to lose. */
  onLocksLost(): void {}
}
