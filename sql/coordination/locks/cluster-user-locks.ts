/**
 * Cluster-wide user-level locks (GET_LOCK). A lock is a KV record that names a gateway's registration and a connection.
 * It is valid while that registration lasts, so the locks of a dead gateway are freed when its schema lease expires.
 * Acquiring a lock commits within the lease, and taking over a lock requires seeing that its gateway was evicted, so
 * two connections are never granted the same lock at once.
 *
 * TiDB uses a pessimistic transaction per lock instead. That would block GC for as long as the lock is held, which may
 * be days.
 *
 * Connections on one gateway queue locally, and only the first competes for the record. A gateway that is evicted loses
 * its locks and closes the connections that held them, as happens when a MySQL server goes down.
 */

import { type Env, type Key, keyOf, pause, recoverWith, type Ts } from '../../../base/index.ts';
import { type Reader, type Storage, TransactionError } from '../../../tikv-lite/index.ts';
import { decodeRecord, encodeRecord } from '../../metadata/json-records.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import type { GatewayLease } from '../membership/gateway-lease.ts';
import { decodeGateway, gatewayKey } from '../membership/gateway-records.ts';
import { LocalUserLocks } from './local-user-locks.ts';
import { UserLockWaits } from './user-lock-waits.ts';
import type { UserLocks } from './user-locks.ts';

/** How often a lock that another gateway holds is polled. */
const LOCK_POLL_INTERVAL_MS = 50;
const RETRY_MS = 1000;

interface LockRecord {
  readonly gatewayId: string;
  /** The gateway's registration timestamp, in decimal. */
  readonly registeredTs: string;
  readonly connectionId: number;
}

function lockKey(name: string): Key {
  return keyOf(`mshoal:user-lock:${Buffer.from(name, 'utf8').toString('latin1')}`);
}

export interface ClusterLocksOptions {
  readonly env: Env;
  /** Its transactions commit within the gateway's lease only. */
  readonly storage: Storage;
  readonly lease: GatewayLease;
}

export class ClusterUserLocks implements UserLocks {
  readonly #options: ClusterLocksOptions;
  readonly #local: LocalUserLocks;
  #onLocksLost: ((connectionId: number) => void) | undefined;
  /** The locks whose record this gateway owns or is writing. */
  readonly #heldLockNames = new Set<string>();
  /** The locks for which the first connection in the local queue is competing. */
  readonly #pendingLockNames = new Set<string>();
  readonly #waits: UserLockWaits;

  constructor(options: ClusterLocksOptions) {
    this.#options = options;
    this.#local = new LocalUserLocks(options.env.timers);
    this.#waits = new UserLockWaits({ ...options, holderIn: (reader, name) => this.#readLockHolder(reader, name) });
    options.lease.onLeaseLost(() => this.#onLeaseLost());
  }

  async take(name: string, connectionId: number, timeoutMs: number, signal: AbortSignal): Promise<number> {
    try {
      return await this.#acquireLock(name, connectionId, timeoutMs, signal);
    } finally {
      await this.#waits.end(connectionId);
    }
  }

  /** The first connection in the local queue may still be waiting for another gateway. */
  locksOf(connectionId: number): ReturnType<UserLocks['locksOf']> {
    return this.#local
      .locksOf(connectionId)
      .map(({ name, isGranted }) => ({ name, isGranted: isGranted && !this.#pendingLockNames.has(name) }));
  }

  grantOf(name: string): number | undefined {
    return this.#local.grantOf(name);
  }

  knownHolder(): undefined {
    return undefined;
  }

  onLocksLost(lost: (connectionId: number) => void): void {
    this.#onLocksLost = lost;
  }

  /** A connection that holds no other lock cannot be part of a cycle, so its wait is not recorded. */
  async #beginWait(name: string, connectionId: number): Promise<void> {
    const holdsAnother = this.#local.namesOf(connectionId).some((held) => held !== name);
    if (holdsAnother) await this.#waits.begin(connectionId, name);
  }

  async #acquireLock(name: string, connectionId: number, timeoutMs: number, signal: AbortSignal): Promise<number> {
    const { env } = this.#options;
    const local = this.#local;
    const isOwn = local.holder(name) === connectionId;
    const deadlineMs = env.clock.monotonicMs() + timeoutMs;
    if (!local.tryAcquire(name, connectionId)) {
      if (timeoutMs === 0) return 0;
      await this.#beginWait(name, connectionId);
      if (signal.aborted) return 0;
      const isFirst = local.tryAcquire(name, connectionId) || (await local.wait(name, connectionId, timeoutMs, signal));
      if (!isFirst) return 0;
    }
    if (isOwn) return 1;
    this.#pendingLockNames.add(name);
    let isGranted = false;
    try {
      isGranted = await this.#acquireUntil(deadlineMs, name, connectionId, signal);
    } finally {
      this.#pendingLockNames.delete(name);
      if (!isGranted) local.release(name, connectionId);
    }
    return isGranted ? 1 : 0;
  }

  async #acquireUntil(deadlineMs: number, name: string, connectionId: number, signal: AbortSignal): Promise<boolean> {
    const { env } = this.#options;
    while (!(await this.#tryAcquire(name, connectionId))) {
      if (signal.aborted || env.clock.monotonicMs() >= deadlineMs) return false;
      await this.#beginWait(name, connectionId);
      await pause(env.timers, LOCK_POLL_INTERVAL_MS);
    }
    if (signal.aborted) await this.#releaseLock(name);
    return !signal.aborted;
  }

  /** Writes the lock record. Returns false if another gateway holds the lock. */
  async #tryAcquire(name: string, connectionId: number): Promise<boolean> {
    const { storage } = this.#options;
    const key = lockKey(name);
    if (this.#isHeldByOtherGateway(await storage.getLatest(key)) && (await this.holder(name)) !== null) {
      return false;
    }
    let isTaken = false;
    let registered: Ts | undefined;
    this.#heldLockNames.add(name);
    try {
      await inTransaction(storage, async (transaction) => {
        const { gatewayId, registeredTs } = this.#options.lease;
        registered = registeredTs;
        const stored = await transaction.get(key);
        isTaken = this.#isHeldByOtherGateway(stored) && (await this.#readLockHolder(transaction, name)) !== null;
        if (isTaken) return;
        const record: LockRecord = { gatewayId, registeredTs: `${registeredTs}`, connectionId };
        transaction.put(key, encodeRecord(record));
      });
    } catch (error) {
      this.#heldLockNames.delete(name);
      // The registration was lost meanwhile, so a record written under it is void.
      if (error instanceof TransactionError && error.kind === 'schema-changed') return false;
      throw error;
    }
    if (!isTaken && registered === this.#options.lease.registeredTs) return true;
    this.#heldLockNames.delete(name);
    return false;
  }

  #isHeldByOtherGateway(stored: Uint8Array | undefined): boolean {
    return stored !== undefined && decodeRecord<LockRecord>(stored).gatewayId !== this.#options.lease.gatewayId;
  }

  async holder(name: string): Promise<number | null> {
    const { storage } = this.#options;
    return this.#readLockHolder(storage.snapshot(await storage.currentTs()), name);
  }

  async #readLockHolder(reader: Reader, name: string): Promise<number | null> {
    const stored = await reader.get(lockKey(name));
    if (stored === undefined) return null;
    const { gatewayId, registeredTs, connectionId } = decodeRecord<LockRecord>(stored);
    if (gatewayId === this.#options.lease.gatewayId && !this.#heldLockNames.has(name)) return null;
    const gateway = await reader.get(gatewayKey(gatewayId));
    if (gateway === undefined || `${decodeGateway(gateway).registeredTs}` !== registeredTs) return null;
    return connectionId;
  }

  async release(name: string, connectionId: number): Promise<number | null> {
    const local = this.#local;
    if (local.holder(name) !== connectionId) return (await this.holder(name)) === null ? null : 0;
    if (local.count(name) === 1) await this.#releaseLock(name);
    return local.release(name, connectionId);
  }

  async releaseAll(connectionId: number): Promise<number> {
    const local = this.#local;
    let released = 0;
    for (const name of local.namesOf(connectionId)) {
      if (this.#pendingLockNames.has(name)) continue;
      await this.#releaseLock(name);
      for (let count = local.count(name); count > 0; count--) released += local.release(name, connectionId) ?? 0;
    }
    return released;
  }

  /** Deletes the lock record. A failure is retried in the background, because other connections may be waiting. */
  async #releaseLock(name: string): Promise<void> {
    if (!this.#heldLockNames.delete(name)) return;
    await this.#deleteLockRecord(name).catch(recoverWith(() => void this.#deleteLockRecordLater(name)));
  }

  async #deleteLockRecordLater(name: string): Promise<void> {
    const { env, lease } = this.#options;
    const { registeredTs } = lease;
    while (!this.#heldLockNames.has(name) && lease.registeredTs === registeredTs && lease.isRegistered) {
      await pause(env.timers, RETRY_MS);
      const isRemoved = await this.#deleteLockRecord(name).then(
        () => true,
        recoverWith(() => false),
      );
      if (isRemoved) return;
    }
  }

  async #deleteLockRecord(name: string): Promise<void> {
    const { storage, lease } = this.#options;
    await inTransaction(storage, async (transaction) => {
      const stored = await transaction.get(lockKey(name));
      if (stored === undefined || this.#heldLockNames.has(name)) return;
      if (decodeRecord<LockRecord>(stored).gatewayId === lease.gatewayId) transaction.delete(lockKey(name));
    });
  }

  #onLeaseLost(): boolean {
    const local = this.#local;
    const hadLocks = this.#heldLockNames.size > 0;
    for (const name of this.#heldLockNames) {
      const connectionId = local.holder(name);
      if (connectionId !== null) this.#onLocksLost?.(connectionId);
    }
    this.#heldLockNames.clear();
    return hadLocks;
  }
}
