/** User-level locks (GET_LOCK). They are named, re-entrant, and owned by connections. */

import type { ValueOrPromise } from '../../../base/index.ts';

export interface UserLocks {
  /**
   * Returns 1 if the lock was acquired, and 0 on timeout or abort. Throws 3058 if waiting would be a deadlock. The
   * connections of one server are served in FIFO order.
   */
  take(name: string, connectionId: number, timeoutMs: number, signal: AbortSignal): ValueOrPromise<number>;
  /** Returns 1 if the lock was released, 0 if another connection holds it, and null if it is free. */
  release(name: string, connectionId: number): ValueOrPromise<number | null>;
  /** Releases all locks of a connection and returns their number, counting repeated acquisitions. */
  releaseAll(connectionId: number): ValueOrPromise<number>;
  /** Returns the connection that holds the lock on any server, or null. */
  holder(name: string): ValueOrPromise<number | null>;
  /** Like `holder`, but returns undefined if that needs a request. */
  knownHolder(name: string): number | null | undefined;
  /** Returns the locks that a connection of this server holds or waits for. */
  locksOf(connectionId: number): readonly { readonly name: string; readonly isGranted: boolean }[];
  /** Returns a number that identifies the current acquisition of a lock that a connection of this server holds. */
  grantOf(name: string): number | undefined;
  /** Sets the function that is called for each connection whose locks have ended with the server's lease. */
  onLocksLost(lost: (connectionId: number) => void): void;
}
