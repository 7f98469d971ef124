/**
 * The members of a cluster: the gateways and columnar nodes that have a record in the KV store. A member that needs
 * something of the others waits until their records acknowledge it. One that does not respond is waited for until its
 * lease (`gateway-lease.ts`) expires, and is then evicted.
 */

import { type Env, pause, randomHex, reportIfBug, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { type Storage, TransactionError } from '../../../tikv-lite/index.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { ClusterGatewayFeatures } from './gateway-features.ts';
import {
  ddlLockKey,
  decodeGateway,
  type GatewayRecord,
  gatewayKey,
  readSchemaRecords,
  type SchemaRecords,
} from './gateway-records.ts';
import { deleteGatewayRpcs } from './gateway-rpc.ts';
import { LostGateways } from './lost-gateways.ts';

/** How often a waiting gateway polls for acknowledgements. */
export const ACKNOWLEDGEMENT_POLL_MS = 10;
/** How long a schema change keeps waiting while the gateway records cannot be read. */
const MAX_OUTAGE_WAIT_MS = 60_000;

export class Membership {
  readonly gatewayId: string;
  /** False among the threads of one process. They are evicted when they have ended, and never because they are slow. */
  readonly hasLeases: boolean;
  readonly features = new ClusterGatewayFeatures(() => this.gateways());
  readonly lost = new LostGateways();
  readonly #env: Env;
  readonly #storage: Storage;
  #isClosed = false;

  constructor(env: Env, storage: Storage, threadId?: string) {
    this.#env = env;
    this.#storage = storage;
    this.gatewayId = threadId ?? randomHex(env.random, 8);
    this.hasLeases = threadId === undefined;
  }

  /** True from the moment at which this gateway begins to leave. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Returns the registered gateways, including this one. */
  async gateways(): Promise<readonly GatewayRecord[]> {
    const { records } = await this.readLatestRecords();
    return [...records.gateways.values()];
  }

  /** Reads all records, and updates the active features from them. */
  async readLatestRecords(): Promise<{ readonly ts: Ts; readonly records: SchemaRecords }> {
    const ts = await this.#storage.currentTs();
    const reader = this.#storage.snapshot(ts);
    const records = await readSchemaRecords(reader);
    if (this.hasLeases) this.lost.observe(ts, records.gateways);
    await this.features.refresh(reader, records.gateways.values());
    return { ts, records };
  }

  /**
   * Waits until all other gateways are ready. Polls can fail during region or PD leader changes. The schema change may
   * have committed already and must not be reported as failed, so only a long outage ends the wait.
   */
  async waitForOtherGateways(
    isReady: (gateway: GatewayRecord, records: SchemaRecords) => boolean,
    deadlineMs: number,
    keepWaiting?: () => ValueOrPromise<void>,
  ): Promise<void> {
    const { clock, timers } = this.#env;
    let seenMs = clock.monotonicMs();
    for (
      let pollMs = this.hasLeases ? ACKNOWLEDGEMENT_POLL_MS : 1;
      ;
      pollMs = Math.min(pollMs + 1, ACKNOWLEDGEMENT_POLL_MS)
    ) {
      await keepWaiting?.();
      try {
        if (await this.#areOthersReady(isReady)) return;
        seenMs = clock.monotonicMs();
      } catch (error) {
        const isTransient = error instanceof TransactionError && !this.#isClosed;
        if (!isTransient || clock.monotonicMs() - seenMs > MAX_OUTAGE_WAIT_MS) throw error;
      }
      if (clock.monotonicMs() >= deadlineMs) throw sqlErrors.lockWaitTimeout();
      await pause(timers, pollMs);
    }
  }

  /** Evicts gateways with expired leases before it reports that the rest are ready. */
  async #areOthersReady(isReady: (gateway: GatewayRecord, records: SchemaRecords) => boolean): Promise<boolean> {
    for (;;) {
      const { ts, records } = await this.readLatestRecords();
      await this.evictExpired(ts, records);
      const others = [...records.gateways.values()].filter(({ gatewayId }) => gatewayId !== this.gatewayId);
      if (!others.every((gateway) => this.#hasExpired(gateway, ts) || isReady(gateway, records))) return false;
      if (!others.some((gateway) => this.#hasExpired(gateway, ts))) return true;
    }
  }

  #hasExpired({ leaseUntil }: GatewayRecord, ts: Ts): boolean {
    return this.hasLeases && leaseUntil < ts;
  }

  /** Evicts the other gateways whose leases have expired at `ts`, and deletes the claims of those that are gone. */
  async evictExpired(ts: Ts, { gateways, claims }: SchemaRecords): Promise<void> {
    const gone = new Set<string>();
    for (const { gatewayId } of claims) if (!gateways.has(gatewayId)) gone.add(gatewayId);
    for (const gateway of gateways.values()) if (this.#hasExpired(gateway, ts)) gone.add(gateway.gatewayId);
    gone.delete(this.gatewayId);
    for (const gatewayId of gone) await this.#removeGateway(gatewayId, { onlyExpired: true });
  }

  /** Evicts a gateway that is known to have ended, or else all others. */
  async evictEnded(only: string | undefined): Promise<void> {
    for (const { gatewayId } of await this.gateways())
      if (only === undefined ? gatewayId !== this.gatewayId : gatewayId === only)
        await this.#removeGateway(gatewayId, { onlyExpired: false });
  }

  async #removeGateway(gatewayId: string, { onlyExpired }: { readonly onlyExpired: boolean }): Promise<void> {
    await inTransaction(this.#storage, async (transaction) => {
      const key = gatewayKey(gatewayId);
      const stored = await transaction.get(key);
      if (onlyExpired && stored !== undefined && !this.#hasExpired(decodeGateway(stored), transaction.startTs)) return;
      transaction.delete(key);
      const { claims, questions } = await readSchemaRecords(transaction);
      for (const claim of claims) if (claim.gatewayId === gatewayId) transaction.delete(ddlLockKey(claim.tableId));
      await deleteGatewayRpcs(transaction, gatewayId, questions);
    });
    this.#storage.notices?.publish('gateways');
  }

  /** Deletes this gateway's record, after `finishWork`, which must end all that could write the record again. */
  async leave(finishWork: () => Promise<void>): Promise<void> {
    this.#isClosed = true;
    await finishWork();
    // If this fails, other gateways wait until the lease expires.
    await this.#removeGateway(this.gatewayId, { onlyExpired: false }).catch(reportIfBug);
  }
}
