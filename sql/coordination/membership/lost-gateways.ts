/**
 * Remembers the gateways that have died, because their records are soon deleted. A gateway that stops in good order
 * deletes its record while its lease is valid. The record of a dead one stays until its lease has expired.
 */

import { LruCache, physicalMsOf, type Ts } from '../../../base/index.ts';
import { type GatewayRecord, SCHEMA_LEASE_MS } from './gateway-records.ts';

const MAX_LOST_GATEWAYS = 256;
const RETENTION_MS = 3_600_000;

export class LostGateways {
  /** The end of the last lease, by client address. */
  readonly #expiredMs = new LruCache<string, number>(MAX_LOST_GATEWAYS);
  #previous: ReadonlyMap<string, GatewayRecord> = new Map();
  #previousMs = 0;
  /** The gateways that were seen to register or renew. The others may be left from before a restart of the cluster. */
  readonly #aliveIds = new Set<string>();

  /** The addresses at which a gateway has died within the last hour, and none has registered since. */
  get addresses(): readonly string[] {
    return [...this.#expiredMs.entries].flatMap(([address, ms]) =>
      ms > this.#previousMs - RETENTION_MS ? address : [],
    );
  }

  /** Takes the registered gateways as of `ts`. */
  observe(ts: Ts, gateways: ReadonlyMap<string, GatewayRecord>): void {
    const nowMs = physicalMsOf(ts);
    if (nowMs < this.#previousMs) return;
    // After a longer gap, any lease that was seen has expired.
    const isContinuous = nowMs - this.#previousMs < SCHEMA_LEASE_MS;
    for (const [id, { address, leaseUntil, hasClients }] of this.#previous) {
      const renewedUntil = gateways.get(id)?.leaseUntil;
      if (renewedUntil !== undefined && renewedUntil > leaseUntil) this.#aliveIds.add(id);
      if (renewedUntil !== undefined || !this.#aliveIds.delete(id)) continue;
      if (isContinuous && leaseUntil < ts && hasClients !== false)
        this.#expiredMs.set(address, physicalMsOf(leaseUntil));
    }
    for (const [id, { address }] of gateways) {
      if (this.#previousMs > 0 && !this.#previous.has(id)) this.#aliveIds.add(id);
      this.#expiredMs.delete(address);
    }
    this.#previous = gateways;
    this.#previousMs = nowMs;
  }
}
