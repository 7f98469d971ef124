/** Enforces on this gateway the explicit locks that sessions of other gateways hold. See `explicit-locks.ts`. */

import { claimAll, type LocalLocks } from './explicit-locks.ts';
import type { ExclusiveClaim } from './metadata-locks.ts';
import type { GatewayRecord } from './schema-records.ts';

export class RemoteLocks {
  readonly #claims = new Map<string, ExclusiveClaim>();

  /** Requests newly listed locks, and releases those that are no longer listed. */
  follow(others: Iterable<GatewayRecord>, local: LocalLocks): void {
    const listed = new Set<string>();
    for (const { locks = [] } of others) {
      for (const lock of locks) {
        listed.add(lock.name);
        if (!this.#claims.has(lock.name)) this.#claims.set(lock.name, claimAll(local, lock));
      }
    }
    for (const name of [...this.#claims.keys()]) if (!listed.has(name)) this.#giveBack(name);
  }

  /** Returns the names of the locks that have been granted on this gateway. */
  granted(): readonly string[] {
    return [...this.#claims].filter(([, claim]) => claim.isGranted).map(([name]) => name);
  }

  releaseAll(): void {
    for (const name of [...this.#claims.keys()]) this.#giveBack(name);
  }

  get size(): number {
    return this.#claims.size;
  }

  #giveBack(name: string): void {
    const claim = this.#claims.get(name);
    this.#claims.delete(name);
    claim?.release();
  }
}
