/** The user-level locks of a server with several threads. The first thread has them as a single server does, and the others call it. */

import {
  blockForQuickReply,
  chain,
  memoized,
  nextQuickCall,
  postQuickReply,
  type QuickReplies,
  type Remote,
  reportIfBug,
  type ThreadLink,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { LocalUserLocks } from '../coordination/locks/local-user-locks.ts';
import type { UserLocks } from '../coordination/locks/user-locks.ts';
import type { LinkedPeers } from './linked-peers.ts';

const LOCK_SERVICE = 'user locks';

/** The requests that never wait. 'try' returns the number of the grant, or null without the lock. */
type QuickRequest = readonly [verb: 'try' | 'release' | 'holder', name: string, connectionId: number];

interface LockService extends Pick<LocalUserLocks, 'releaseAll'> {
  /** Also posts its result as a quick reply. */
  ask(thread: number, call: number, request: QuickRequest): number | null;
  /** Returns the number of the grant, or undefined without the lock. */
  take(name: string, connectionId: number, timeoutMs: number): Promise<number | undefined>;
  stopWaiting(connectionId: number): void;
}

/** Returns the function to call when the thread has ended, which releases the locks of its connections. */
export function serveUserLocks(link: ThreadLink, locks: LocalUserLocks, replies: QuickReplies): () => void {
  const waits = new Map<number, AbortController>();
  const holders = new Set<number>();
  const releaseAll = (connectionId: number): number => {
    waits.get(connectionId)?.abort();
    holders.delete(connectionId);
    return locks.releaseAll(connectionId);
  };
  const answer = ([verb, name, connectionId]: QuickRequest): number | null => {
    if (verb !== 'try') return verb === 'holder' ? locks.holder(name) : locks.release(name, connectionId);
    holders.add(connectionId);
    return locks.tryAcquire(name, connectionId) ? locks.grantOf(name)! : null;
  };
  link.serve<LockService>(LOCK_SERVICE, {
    ask: (thread, call, request) => {
      const result = answer(request);
      postQuickReply(replies, thread, call, result);
      return result;
    },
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
    releaseAll,
  });
  return () => {
    for (const connectionId of holders) releaseAll(connectionId);
  };
}

/** A connection has one from its first request until it releases all its locks. */
class ConnectionLocks {
  readonly held = new Map<string, { readonly grant: number; count: number }>();
  awaited: string | undefined;

  add(name: string, grant: number): 1 {
    memoized(this.held, name, () => ({ grant, count: 0 })).count++;
    return 1;
  }
}

export class ThreadUserLocks implements UserLocks {
  readonly #first: Remote<LockService>;
  readonly #connections = new Map<number, ConnectionLocks>();
  readonly #peers: LinkedPeers;
  #lastCall: number | undefined;

  constructor(peers: LinkedPeers) {
    this.#peers = peers;
    this.#first = peers.linkToFirst.remote<LockService>(LOCK_SERVICE);
  }

  /** A statement starts again after each promise, so a call for each of its rows would take quadratic time. */
  #ask(...request: QuickRequest): ValueOrPromise<number | null> {
    const { own, linkToFirst, counters } = this.#peers;
    const call = nextQuickCall(counters.lockReplies, own, this.#lastCall);
    this.#lastCall = call;
    const reply = this.#first.ask(own, call, request);
    linkToFirst.flush();
    const result = blockForQuickReply(counters.lockReplies, own, call);
    if (result === undefined) return reply;
    reply.catch(reportIfBug);
    return result;
  }

  take(name: string, connectionId: number, timeoutMs: number, signal: AbortSignal): ValueOrPromise<number> {
    const own = memoized(this.#connections, connectionId, () => new ConnectionLocks());
    return chain(this.#ask('try', name, connectionId), (grant) => {
      if (grant !== null) return own.add(name, grant);
      return timeoutMs === 0 ? 0 : this.#wait(own, name, connectionId, timeoutMs, signal);
    });
  }

  async #wait(
    own: ConnectionLocks,
    name: string,
    connectionId: number,
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<number> {
    // The connection has ended during its first attempt.
    if (this.#connections.get(connectionId) !== own) return 0;
    const stopWaiting = (): void => void this.#first.stopWaiting(connectionId).catch(reportIfBug);
    signal.addEventListener('abort', stopWaiting);
    own.awaited = name;
    try {
      const grant = await this.#first.take(name, connectionId, signal.aborted ? 0 : timeoutMs);
      return grant === undefined ? 0 : own.add(name, grant);
    } finally {
      own.awaited = undefined;
      signal.removeEventListener('abort', stopWaiting);
    }
  }

  release(name: string, connectionId: number): ValueOrPromise<number | null> {
    const held = this.#connections.get(connectionId)?.held;
    const lock = held?.get(name);
    if (lock !== undefined && --lock.count === 0) held?.delete(name);
    return this.#ask('release', name, connectionId);
  }

  releaseAll(connectionId: number): ValueOrPromise<number> {
    return this.#connections.delete(connectionId) ? this.#first.releaseAll(connectionId) : 0;
  }

  holder(name: string): ValueOrPromise<number | null> {
    return this.#ask('holder', name, 0);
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
