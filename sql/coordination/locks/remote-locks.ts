/** Enforces on this gateway the explicit locks that sessions of other gateways hold. See `explicit-locks.ts`. */

import type { GatewayRecord, LockRecord } from '../membership/gateway-records.ts';
import { type LocalLocks, requestLocalLocks } from './explicit-locks.ts';
import type { ExclusiveLockRequest } from './metadata-locks.ts';

export class RemoteLocks {
  readonly #lockRequests = new Map<string, ExclusiveLockRequest>();
  #listed: readonly LockRecord[] = [];

  /** Requests newly listed locks, and releases those that are no longer listed. */
  reconcile(others: Iterable<GatewayRecord>, local: LocalLocks): void {
    this.#listed = [...others].flatMap(({ locks = [] }) => locks);
    for (const lock of this.#listed)
      if (!this.#lockRequests.has(lock.name)) this.#lockRequests.set(lock.name, requestLocalLocks(local, lock));
    this.releaseAll(new Set(this.#listed.map(({ name }) => name)));
  }

  /** Returns whether a lock with a lower name conflicts with this one. */
  hasOlderRival(lock: LockRecord): boolean {
    const excludes = ({ write = [] }: LockRecord, other: LockRecord): boolean =>
      write.some((id) => other.write?.includes(id) === true || other.read?.includes(id) === true);
    return this.#listed.some(
      (other) =>
        other.queuedTs === undefined && other.name < lock.name && (excludes(lock, other) || excludes(other, lock)),
    );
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
