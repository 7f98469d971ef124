/** Enforces on this gateway the explicit locks that sessions of other gateways hold. See `explicit-locks.ts`. */

import { type LocalLocks, requestLocalLocks } from './explicit-locks.ts';
import type { ExclusiveLockRequest } from './metadata-locks.ts';
import type { GatewayRecord } from './schema-records.ts';

export class RemoteLocks {
  readonly #lockRequests = new Map<string, ExclusiveLockRequest>();

  /** Requests newly listed locks, and releases those that are no longer listed. */
  reconcile(others: Iterable<GatewayRecord>, local: LocalLocks): void {
    const listed = new Set<string>();
    for (const { locks = [] } of others) {
      for (const lock of locks) {
        listed.add(lock.name);
        if (!this.#lockRequests.has(lock.name)) this.#lockRequests.set(lock.name, requestLocalLocks(local, lock));
      }
    }
    this.releaseAll(listed);
  }

  /** Returns the names of the locks that have been granted on this gateway. */
  grantedLockNames(): readonly string[] {
    return [...this.#lockRequests].filter(([, claim]) => claim.isGranted()).map(([name]) => name);
  }

  releaseAll(except: ReadonlySet<string> = new Set()): void {
    for (const [name, request] of this.#lockRequests) {
      if (except.has(name)) continue;
      this.#lockRequests.delete(name);
      request.release();
    }
  }

  get size(): number {
    return this.#lockRequests.size;
  }
}
