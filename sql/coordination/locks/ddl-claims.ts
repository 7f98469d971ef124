/**
 * Exclusive metadata locks that span gateways. DDL that needs exclusive access writes a claim for each of its tables,
 * and waits until every gateway acknowledges that it has no writers on them and blocks new ones.
 */

import { type Clock, pause, reportIfBug, type Timers } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { Storage, Transaction } from '../../../tikv-lite/index.ts';
import { encodeRecord, readRecord } from '../../metadata/json-records.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import type { GatewayLease } from '../membership/gateway-lease.ts';
import {
  type DdlLockRecord,
  ddlLockKey,
  type GatewayRecord,
  lastDdlLockKey,
  readSchemaRecords,
  SCHEMA_LEASE_MS,
  type SchemaRecords,
} from '../membership/gateway-records.ts';
import type { ClaimFollower } from '../membership/lease-followers.ts';
import { ACKNOWLEDGEMENT_POLL_MS, type Membership } from '../membership/membership.ts';
import { locksLostError } from '../membership/registration.ts';
import type { WriterLocks } from './locks.ts';
import { type ExclusiveLockRequest, isLockTimeout, type MetadataLocks, type TableWait } from './metadata-locks.ts';

/** The initial and maximum time for which waiting DDL blocks new writers in one attempt. */
const FIRST_LOCK_ATTEMPT_MS = 250;
const MAX_LOCK_ATTEMPT_MS = 1000;

/** The local lock that is held for another gateway's claim. */
interface RemoteDdlLock {
  readonly claimId: string;
  readonly tableId: number;
  readonly lock: ExclusiveLockRequest;
}

interface DdlLockWaitOptions extends TableWait {
  readonly deadlineMs: number;
  /** How long writers are blocked in one attempt. */
  readonly holdMs: number;
}

export interface DdlClaimsOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly storage: Storage;
  readonly membership: Membership;
  readonly lease: GatewayLease;
  readonly metadataLocks: MetadataLocks;
  /** Called when another gateway's claim has ended, before local writers continue. */
  onClaimEnded(tableId: number): void;
}

function remoteLockKey({ claimId, tableId }: DdlLockRecord): string {
  return `${claimId}/${tableId}`;
}

export class DdlClaims implements WriterLocks, ClaimFollower {
  readonly #options: DdlClaimsOptions;
  /** By `remoteLockKey`. */
  readonly #remoteDdlLocks = new Map<string, RemoteDdlLock>();
  #ddlLockCounter = 0;
  /** This gateway's active and pending claims. Any other stored claim of this gateway is stale and is deleted. */
  readonly #ownDdlLockIds = new Set<string>();
  /** The claims that had `mustYield` at the last poll. */
  #yieldingClaimIds: readonly string[] = [];
  #runningChangeCount = 0;

  constructor(options: DdlClaimsOptions) {
    this.#options = options;
  }

  // The claims of this gateway.

  get hasOwn(): boolean {
    return this.#ownDdlLockIds.size > 0;
  }

  get isChanging(): boolean {
    return this.#runningChangeCount > 0;
  }

  async withExclusiveLocks<T>(tableIds: readonly number[], wait: TableWait, change: () => Promise<T>): Promise<T> {
    if (tableIds.length === 0) return change();
    const { clock, timers } = this.#options;
    const deadlineMs = clock.monotonicMs() + wait.timeoutMs;
    for (let holdMs = FIRST_LOCK_ATTEMPT_MS; ; holdMs = Math.min(2 * holdMs, MAX_LOCK_ATTEMPT_MS)) {
      let hasBegun = false;
      const begin = (): Promise<T> => {
        hasBegun = true;
        return change();
      };
      try {
        return await this.#withDdlLock(tableIds, { ...wait, deadlineMs, holdMs }, begin);
      } catch (error) {
        if (hasBegun || !isLockTimeout(error) || clock.monotonicMs() >= deadlineMs) throw error;
        await pause(timers, Math.min(holdMs, deadlineMs - clock.monotonicMs()));
      }
    }
  }

  async excludeClaims(transaction: Transaction, tableId: number): Promise<boolean> {
    const key = ddlLockKey(tableId);
    if ((await transaction.get(key)) !== undefined) return false;
    transaction.delete(key);
    return true;
  }

  async #withDdlLock<T>(tableIds: readonly number[], wait: DdlLockWaitOptions, change: () => Promise<T>): Promise<T> {
    const { clock, membership, lease, metadataLocks } = this.#options;
    const claimId = `${membership.gatewayId}:${++this.#ddlLockCounter}`;
    const { registeredTs } = lease;
    this.#ownDdlLockIds.add(claimId);
    try {
      await this.#acquireDdlLock(tableIds, claimId, wait);
    } catch (error) {
      this.#ownDdlLockIds.delete(claimId);
      throw error;
    }
    this.#runningChangeCount++;
    const requests = [...new Set(tableIds)].map((tableId) => metadataLocks.requestExclusive(tableId, wait.own));
    try {
      if (registeredTs !== lease.registeredTs) throw locksLostError();
      wait.onQueued?.();
      // Stepping back right after an unlock would let the queued writers pass, so even a stalled gateway is waited for.
      const extraMs = (await this.#waitForTableLocks(tableIds, claimId, wait)) ? SCHEMA_LEASE_MS : 0;
      const untilMs = Math.min(wait.deadlineMs, clock.monotonicMs() + wait.holdMs + extraMs);
      const areGranted = (): boolean => requests.every((request) => request.isGranted());
      await metadataLocks.waitUntil(areGranted, untilMs, () => this.#checkClaim(claimId, wait));
      const wants = ({ acknowledged }: GatewayRecord): boolean => acknowledged.includes(claimId);
      await membership.waitForOtherGateways(wants, untilMs, wait.checkInterrupted);
      return await change();
    } finally {
      // The poll finds the tickets of other gateways, which go before the writers that wait here.
      this.#runningChangeCount--;
      if (metadataLocks.hasWaitingWriters(tableIds)) await lease.poll().catch(reportIfBug);
      for (const request of requests) request.release();
      this.#ownDdlLockIds.delete(claimId);
      // If this fails, a later poll deletes the claim.
      await this.#releaseDdlLock(tableIds, claimId).catch(reportIfBug);
    }
  }

  /** Waits for the LOCK TABLES locks that the tables have now, and returns whether there were any. */
  async #waitForTableLocks(tableIds: readonly number[], claimId: string, wait: DdlLockWaitOptions): Promise<boolean> {
    const { metadataLocks } = this.#options;
    const ahead = metadataLocks.tableLocksOn(tableIds, wait.own);
    const areReleased = (): boolean =>
      !metadataLocks.tableLocksOn(tableIds, wait.own).some((name) => ahead.includes(name));
    await metadataLocks.waitUntil(areReleased, wait.deadlineMs, () => this.#checkClaim(claimId, wait));
    return ahead.length > 0;
  }

  /** Throws 1205 if this attempt must end and withdraw its claim. */
  #checkClaim(claimId: string, { checkInterrupted }: TableWait): void {
    checkInterrupted?.();
    if (!this.#options.lease.isRegistered || this.#yieldingClaimIds.includes(claimId))
      throw sqlErrors.lockWaitTimeout();
  }

  /** Writes the claims for all tables atomically, once no other change has claimed any of them. */
  async #acquireDdlLock(
    tableIds: readonly number[],
    claimId: string,
    { deadlineMs, own, checkInterrupted, onQueued }: DdlLockWaitOptions,
  ): Promise<void> {
    const { clock, timers, storage, membership } = this.#options;
    for (;;) {
      checkInterrupted?.();
      const isTaken = await inTransaction(storage, async (transaction) => {
        for (const tableId of tableIds) {
          const other = await readRecord<DdlLockRecord>(transaction, ddlLockKey(tableId));
          if (other === undefined) continue;
          if (own !== undefined && other.mustYield !== true)
            transaction.put(ddlLockKey(tableId), encodeRecord<DdlLockRecord>({ ...other, mustYield: true }));
          return true;
        }
        for (const tableId of tableIds)
          transaction.put(
            ddlLockKey(tableId),
            encodeRecord<DdlLockRecord>({ tableId, claimId, gatewayId: membership.gatewayId, own }),
          );
        transaction.put(lastDdlLockKey, Buffer.from(claimId));
        return false;
      });
      if (!isTaken) return storage.notices?.publish('schema');
      onQueued?.();
      if (clock.monotonicMs() >= deadlineMs) throw sqlErrors.lockWaitTimeout();
      await pause(timers, ACKNOWLEDGEMENT_POLL_MS);
    }
  }

  async #releaseDdlLock(tableIds: readonly number[], claimId: string): Promise<void> {
    const { storage } = this.#options;
    await inTransaction(storage, async (transaction) => {
      const { claims } = await readSchemaRecords(transaction);
      for (const claim of claims)
        if (claim.claimId === claimId && tableIds.includes(claim.tableId))
          transaction.delete(ddlLockKey(claim.tableId));
      transaction.put(lastDdlLockKey, Buffer.from(`${claimId} ended`));
    });
    storage.notices?.publish('schema');
  }

  async deleteStale({ claims }: SchemaRecords): Promise<void> {
    for (const { gatewayId, claimId, tableId } of claims)
      if (gatewayId === this.#options.membership.gatewayId && !this.#ownDdlLockIds.has(claimId))
        await this.#releaseDdlLock([tableId], claimId);
  }

  // The claims of other gateways.

  lockClaimed({ claims }: SchemaRecords): void {
    const { membership, metadataLocks } = this.#options;
    this.#yieldingClaimIds = claims.filter(({ mustYield }) => mustYield).map(({ claimId }) => claimId);
    for (const claim of claims) {
      const { claimId, tableId, gatewayId, own } = claim;
      const key = remoteLockKey(claim);
      if (gatewayId !== membership.gatewayId && !this.#remoteDdlLocks.has(key))
        this.#remoteDdlLocks.set(key, { claimId, tableId, lock: metadataLocks.requestExclusive(tableId, own) });
    }
  }

  unlockUnclaimed({ claims }: Pick<SchemaRecords, 'claims'>): void {
    const claimed = new Set(claims.map(remoteLockKey));
    for (const [key, { tableId, lock }] of this.#remoteDdlLocks) {
      if (claimed.has(key)) continue;
      this.#remoteDdlLocks.delete(key);
      this.#options.onClaimEnded(tableId);
      lock.release();
    }
  }

  releaseAll(): void {
    this.unlockUnclaimed({ claims: [] });
  }

  acknowledged(): readonly string[] {
    const claims = [...this.#remoteDdlLocks.values()];
    const granted = new Set(claims.map(({ claimId }) => claimId));
    for (const { claimId, lock } of claims) if (!lock.isGranted()) granted.delete(claimId);
    return [...granted];
  }
}
