/**
 * The explicit locks of a cluster (see `explicit-locks.ts`). A gateway lists those of its sessions in its record, and
 * enforces locally those that the records of other gateways list.
 */

import { reportIfBug, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import type { GatewayLease } from '../membership/gateway-lease.ts';
import {
  type GatewayRecord,
  type LockRecord,
  lastDdlLockKey,
  SCHEMA_LEASE_MS,
  type SchemaRecords,
} from '../membership/gateway-records.ts';
import type { ExplicitLockFollower } from '../membership/lease-followers.ts';
import type { Membership } from '../membership/membership.ts';
import { locksLostError } from '../membership/registration.ts';
import { type ClusterWideLocks, type LocalLocks, requestLocalLocks } from './explicit-locks.ts';
import type { ExclusiveLockRequest } from './metadata-locks.ts';

export interface PublishedLocksOptions extends LocalLocks {
  readonly storage: Storage;
  readonly membership: Membership;
  readonly lease: GatewayLease;
}

export class PublishedLocks implements ClusterWideLocks, ExplicitLockFollower {
  readonly maxStallMs = 1.5 * SCHEMA_LEASE_MS;
  readonly #options: PublishedLocksOptions;
  #own: readonly LockRecord[] | undefined;
  /** The locks of other gateways as of the last poll, and the local requests for them by name. */
  #remote: readonly LockRecord[] = [];
  readonly #remoteRequests = new Map<string, ExclusiveLockRequest>();

  constructor(options: PublishedLocksOptions) {
    this.#options = options;
  }

  // The locks of this gateway.

  get own(): readonly LockRecord[] | undefined {
    return this.#own;
  }

  get hasOwn(): boolean {
    return this.#own !== undefined;
  }

  newLockAge(): ValueOrPromise<Ts> {
    return this.#options.storage.currentTs();
  }

  async publishLock(lock: LockRecord): Promise<void> {
    this.#own = [...(this.#own ?? []), lock];
    await this.#signalChange(lock.name);
    await this.#options.lease.poll();
  }

  /** If the other gateways cannot be notified now, a later poll does it. */
  async withdrawLock(name: string): Promise<void> {
    const { membership, lease } = this.#options;
    const left = this.#own?.filter((lock) => lock.name !== name);
    this.#own = left?.length === 0 ? undefined : left;
    if (membership.isClosed) return;
    await lease
      .poll()
      .then(() => this.#signalChange(`${name} ended`))
      .catch(reportIfBug);
  }

  /** Changes the key that gateways without change notices poll. */
  async #signalChange(value: string): Promise<void> {
    await inTransaction(this.#options.storage, (transaction) => transaction.put(lastDdlLockKey, Buffer.from(value)));
  }

  waitForLockAcknowledgements(name: string, untilMs: number, keepWaiting: () => void): Promise<void> {
    const isDone = ({ acknowledged }: GatewayRecord): boolean => acknowledged.includes(name);
    return this.#options.membership.waitForOtherGateways(isDone, untilMs, () => {
      if (this.#own?.some((lock) => lock.name === name) !== true) throw locksLostError();
      keepWaiting();
    });
  }

  onLeaseLost(lost: () => boolean): void {
    this.#options.lease.onLeaseLost(lost);
  }

  dropOwn(): void {
    this.#own = undefined;
  }

  // The locks of other gateways.

  get hasRemote(): boolean {
    return this.#remoteRequests.size > 0;
  }

  follow({ gateways }: SchemaRecords): void {
    const others = [...gateways.values()].filter(({ gatewayId }) => gatewayId !== this.#options.membership.gatewayId);
    this.#remote = others.flatMap(({ locks = [] }) => locks);
    for (const lock of this.#remote)
      if (!this.#remoteRequests.has(lock.name))
        this.#remoteRequests.set(lock.name, requestLocalLocks(this.#options, lock));
    this.releaseAll(new Set(this.#remote.map(({ name }) => name)));
  }

  hasOlderRival(lock: LockRecord): boolean {
    const excludes = ({ write = [] }: LockRecord, other: LockRecord): boolean =>
      write.some((id) => other.write?.includes(id) === true || other.read?.includes(id) === true);
    return this.#remote.some(
      (other) =>
        other.queuedTs === undefined && other.name < lock.name && (excludes(lock, other) || excludes(other, lock)),
    );
  }

  acknowledged(): readonly string[] {
    return [...this.#remoteRequests].filter(([, request]) => request.isGranted()).map(([name]) => name);
  }

  releaseAll(except: ReadonlySet<string> = new Set()): void {
    for (const [name, request] of this.#remoteRequests) {
      if (except.has(name)) continue;
      this.#remoteRequests.delete(name);
      request.release();
    }
  }
}
