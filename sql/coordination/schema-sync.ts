/**
 * Coordinates schema changes among SQL gateways, with a schema lease as in F1 and TiDB and metadata locks that span
 * gateways.
 *
 * Each gateway holds a lease: a record with a timestamp up to which its transactions may commit without further checks
 * (`CommitTsUpperBound`). DDL that needs exclusive access claims its tables, and waits until every gateway acknowledges that
 * it has no writers on them and blocks new ones. Every schema change then waits until all gateways have loaded the new
 * version. An unresponsive gateway is waited for until its lease expires, and is then evicted.
 *
 * This is safe because a commit at or below `leaseUntil` precedes everything that happens after the lease. A commit
 * above it first renews the record. That fails if the gateway was evicted, and then `registration.ts` decides whether
 * its open transactions may still commit. Only PD timestamps are compared, never clocks. Eviction and renewal write the same key, so only one
 * of them can commit.
 */

import {
  composeTs,
  type Env,
  type Logger,
  NEWEST_FEATURE_VERSION,
  NO_TS,
  PeriodicTask,
  pause,
  physicalMsOf,
  randomHex,
  recoverWith,
  reportIfBug,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import {
  type CommitTsUpperBound,
  noticeTriggeredTask,
  type Storage,
  type Transaction,
  TransactionError,
} from '../../tikv-lite/index.ts';
import { encodeRecord, parseCounter, readRecord } from '../metadata/json-records.ts';
import { schemaVersionKey } from '../metadata/meta-keys.ts';
import { inTransaction } from '../metadata/metadata-transaction.ts';
import { capabilitiesOf } from '../metadata/storage-capabilities.ts';
import type { SequencerLink } from './ids/sequencer-link.ts';
import type { ClusterWideLocks, LocalLocks } from './locks/explicit-locks.ts';
import { type ExclusiveLockRequest, isLockTimeout, type TableWait } from './locks/metadata-locks.ts';
import { RemoteLocks } from './locks/remote-locks.ts';
import { putFeatureRecord, readFeatureRecord } from './membership/feature-record.ts';
import { ClusterGatewayFeatures } from './membership/gateway-features.ts';
import {
  type DdlLockRecord,
  ddlLockKey,
  decodeGateway,
  encodeGateway,
  type GatewayRecord,
  gatewayKey,
  type LockRecord,
  lastDdlLockKey,
  MAX_SERVER_ID,
  readSchemaRecords,
  SCHEMA_LEASE_MS,
  type SchemaRecords,
} from './membership/gateway-records.ts';
import { deleteGatewayRpcs, GatewayRpc } from './membership/gateway-rpc.ts';
import { GatewayRegistration, leaseRenewalError, locksLostError } from './membership/registration.ts';
import { LEASE_MARGIN_MS, LeasedSettings } from './settings/leased-settings.ts';

/** How often a gateway polls all coordination records while a change is in progress or there are no change notices. */
const POLL_MS = 200;
/**
 * For `FAST_POLL_WINDOW_MS` after a change, a gateway checks at this interval whether it has something to acknowledge. Without change
 * notices it also polls the schema version key and the claim key.
 */
const QUICK_POLL_MS = 20;
const FAST_POLL_WINDOW_MS = 10_000;
/** How often a waiting schema change polls for acknowledgements. */
const ACKNOWLEDGEMENT_POLL_MS = 10;
/** The initial and maximum time for which waiting DDL blocks new writers in one attempt. */
const FIRST_LOCK_ATTEMPT_MS = 250;
const MAX_LOCK_ATTEMPT_MS = 1000;
const LEASE_RENEWAL_THRESHOLD_MS = (SCHEMA_LEASE_MS * 2) / 3;
/**
 * A gateway that has begun no transaction since its last renewal renews at the multiples of this interval. Idle gateways
 * thus write together, and share the Raft messages and disk syncs.
 */
const IDLE_LEASE_RENEWAL_MS = SCHEMA_LEASE_MS / 2;
/** A poll for a lease starts this much later than it is due, so that it does not find the lease just short of due. */
const TIMER_SLACK_MS = 10;
/** How long a commit beyond the lease waits for its renewal. */
const RENEWAL_WAIT_MS = 20_000;
const RENEWAL_RETRY_MS = 100;
/** How long a schema change keeps waiting while the gateway records cannot be read. */
const MAX_OUTAGE_WAIT_MS = 60_000;
const RESPONSE_TIMEOUT_MS = 3000;
/** This is longer than the schema lease, after which a dead gateway is evicted. */
const MAX_RESPONSE_WAIT_MS = 30_000;

/** The catalog of this gateway. */
interface SchemaSyncHost extends LocalLocks {
  snapshot(): { readonly version: number };
  reload(): Promise<unknown>;
  dropCachedIdRanges(tableId: number): void;
}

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

const NO_LOCKS: readonly LockRecord[] = [];

export class SchemaSync implements ClusterWideLocks {
  readonly gatewayId: string;
  readonly rpc: GatewayRpc;
  readonly settings: LeasedSettings;
  /** Reports expired leases. */
  logger: Logger | undefined;
  readonly features = new ClusterGatewayFeatures(() => this.gateways());
  /** Asks all gateways to keep the active feature version. Set it before `start`. */
  holdsUpgrade = false;
  /** Its endpoint is published in the registration. Set it before the catalog opens. */
  sequencerLink: SequencerLink | undefined;
  readonly #address: string;
  readonly #hasClients: boolean;
  #serverId = 0;
  readonly #leaseLostListeners: (() => boolean)[] = [];
  readonly #storage: Storage;
  readonly #env: Env;
  #host: SchemaSyncHost | undefined;
  #registration: GatewayRegistration;
  /** By claim id and table. */
  readonly #remoteDdlLocks = new Map<string, RemoteDdlLock>();
  /** The explicit locks of this gateway's sessions. `#otherGatewayLocks` has those of other gateways. */
  #locks = NO_LOCKS;
  readonly #otherGatewayLocks = new RemoteLocks();
  /** This gateway's record as last written. */
  #ownRecord: GatewayRecord | undefined;
  /** The versions at the last poll. That of the accounts stays undefined without clients. */
  #accountsVersion: string | undefined;
  #polledSchemaVersion: number | undefined;
  #lastPoll: Promise<void> = Promise.resolve();
  readonly #pollTask: PeriodicTask;
  readonly #quickPollTask: PeriodicTask;
  /** Schema changes come in bursts, so polling is faster until this time. */
  #fastPollUntilMs = Number.NEGATIVE_INFINITY;
  /** The value of the claim key at the last poll. */
  #lastDdlLockId: string | undefined;
  /** The time until the next poll if no notice arrives. */
  #idlePollMs = POLL_MS;
  /** No transaction has begun since the lease was renewed. */
  #isIdle = false;
  #isClosed = false;
  /** Set if the last poll has failed because the stores have no space for the lease. */
  #diskFullError: TransactionError | undefined;
  #ddlLockCounter = 0;
  /** This gateway's active and pending claims. Any other stored claim of this gateway is stale and is deleted. */
  readonly #ownDdlLockIds = new Set<string>();
  /** The claims that had `mustYield` at the last poll. */
  #yieldingClaimIds: readonly string[] = [];
  /**
   * The number of changes running under claims. Re-registration waits for them, because it does not carry their claims
   * over.
   */
  #runningChangeCount = 0;

  /** `address` is the host:port that clients connect to, or a name for a node without clients. */
  constructor(env: Env, storage: Storage, address = '', hasClients = true) {
    this.#env = env;
    this.#storage = storage;
    this.#address = address;
    this.#hasClients = hasClients;
    if (hasClients) this.#accountsVersion = '';
    this.gatewayId = randomHex(env.random, 8);
    this.rpc = new GatewayRpc(env, storage, this.gatewayId);
    this.settings = new LeasedSettings(env, storage, this);
    // Nothing may commit before `start` has registered the gateway.
    this.#registration = new GatewayRegistration(NO_TS, (of, commitTs) => this.#extendLeaseForCommit(of, commitTs));
    this.#registration.isLost = true;
    this.#registration.outcome = locksLostError();
    // If the cluster is unreachable, the lease expires and commits beyond it wait.
    this.#pollTask = noticeTriggeredTask({
      timers: env.timers,
      notices: storage.notices,
      topics: ['schema', 'gateways'],
      pollMs: POLL_MS,
      notifiedMs: () => this.#idlePollMs,
      round: () => this.poll(),
    });
    this.#quickPollTask = new PeriodicTask({
      timers: env.timers,
      intervalMs: () => (env.clock.monotonicMs() < this.#fastPollUntilMs ? QUICK_POLL_MS : Number.POSITIVE_INFINITY),
      round: () => this.#quickPoll(),
    });
  }

  /** The commit bound for transactions that begin now. */
  get commitBound(): CommitTsUpperBound {
    if (this.#isIdle) this.#pollTask.wake(POLL_MS);
    this.#isIdle = false;
    return this.#registration;
  }

  /** From 1 to 2047, and unique among the cluster's gateways. */
  get serverId(): number {
    return this.#serverId;
  }

  /** Identifies the current registration, in records that are valid only as long as it is. */
  get registeredTs(): Ts {
    return this.#registration.registeredTs;
  }

  /** Whether this gateway believes that it is registered. False after `close`. */
  get isRegistered(): boolean {
    return !this.#registration.isLost;
  }

  /**
   * Registers a callback for when this gateway finds that it was evicted and so has lost its cluster-wide locks.
   * It returns whether it held any, in which case no open transaction may commit.
   */
  onLeaseLost(lost: () => boolean): void {
    this.#leaseLostListeners.push(lost);
  }

  /** Returns the registered gateways, including this one. */
  async gateways(): Promise<readonly GatewayRecord[]> {
    const { records } = await this.#readLatestRecords();
    return [...records.gateways.values()];
  }

  /** Returns whether the local schema is valid for reads at `ts`. */
  leaseCovers(ts: Ts): boolean {
    return !this.#registration.isLost && ts <= this.#registration.allowedUntil;
  }

  /** Returns whether the local schema is valid for reads of the latest data that have finished by now. */
  isLeaseValid(marginMs = 0): boolean {
    return !this.#registration.isLost && this.#env.clock.monotonicMs() < this.#registration.runsUntilMs - marginMs;
  }

  /**
   * Extends the lease past `ts`, or rejects with 'unavailable'. After an eviction, it registers again and loads the
   * current schema. While the disk is full, it instead returns a new timestamp at which the local schema is valid for reads.
   */
  async extendLease(ts: Ts): Promise<Ts | undefined> {
    const deadlineMs = this.#env.clock.monotonicMs() + RENEWAL_WAIT_MS;
    while (!this.leaseCovers(ts)) {
      if (this.#isClosed || this.#env.clock.monotonicMs() > deadlineMs) throw this.#leaseRenewalError();
      const readTs = this.#diskFullError && (await this.#tsOfLoadedSchema());
      if (readTs !== undefined) return readTs;
      await this.poll(ts).catch(recoverWith(() => pause(this.#env.timers, RENEWAL_RETRY_MS)));
    }
    return undefined;
  }

  /** Returns a new timestamp if the schema is unchanged at it. Otherwise it loads the new schema. */
  async #tsOfLoadedSchema(): Promise<Ts | undefined> {
    const ts = await this.#storage.currentTs();
    const version = Number(parseCounter(await this.#storage.snapshot(ts).get(schemaVersionKey)));
    if (version === this.#requireCatalog().snapshot().version) return ts;
    await this.#requireCatalog().reload();
    return undefined;
  }

  /** Registers and loads the schema. No statement may run until it resolves. */
  async start(host: SchemaSyncHost): Promise<void> {
    this.#host = host;
    await this.poll();
    this.#pollTask.start();
    this.#quickPollTask.start();
  }

  /** Checks two keys cheaply, and runs a full poll at once if anything has changed. */
  async #quickPoll(): Promise<void> {
    if (this.#storage.notices?.isLive === true) {
      if (this.#isRecordStale()) await this.poll();
      return;
    }
    const [version, claimValue] = await Promise.all([
      this.#storage.getLatest(schemaVersionKey),
      this.#storage.getLatest(lastDdlLockKey),
    ]);
    const lastClaim = claimValue && Buffer.from(claimValue).toString();
    const isSameSchema = Number(parseCounter(version)) === this.#requireCatalog().snapshot().version;
    if (isSameSchema && lastClaim === this.#lastDdlLockId && !this.#isRecordStale()) return;
    this.#lastDdlLockId = lastClaim;
    await this.poll();
  }

  /**
   * Runs `change` while no transaction on any gateway writes the tables. While it waits, it blocks new writers only for
   * short periods, unless a LOCK TABLES lock blocks them anyway.
   */
  async withExclusiveLocks<T>(tableIds: readonly number[], wait: TableWait, change: () => Promise<T>): Promise<T> {
    if (tableIds.length === 0) return change();
    const { clock, timers } = this.#env;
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

  async #withDdlLock<T>(tableIds: readonly number[], wait: DdlLockWaitOptions, change: () => Promise<T>): Promise<T> {
    const claimId = `${this.gatewayId}:${++this.#ddlLockCounter}`;
    const registration = this.#registration;
    this.#ownDdlLockIds.add(claimId);
    try {
      await this.#acquireDdlLock(tableIds, claimId, wait);
    } catch (error) {
      this.#ownDdlLockIds.delete(claimId);
      throw error;
    }
    this.#runningChangeCount++;
    const { metadataLocks } = this.#requireCatalog();
    const requests = [...new Set(tableIds)].map((tableId) => metadataLocks.requestExclusive(tableId, wait.own));
    try {
      if (registration !== this.#registration) throw locksLostError();
      wait.onQueued?.();
      const { clock } = this.#env;
      // Stepping back right after an unlock would let the queued writers pass, so even a stalled gateway is waited for.
      const extraMs = (await this.#waitForTableLocks(tableIds, claimId, wait)) ? SCHEMA_LEASE_MS : 0;
      const untilMs = Math.min(wait.deadlineMs, clock.monotonicMs() + wait.holdMs + extraMs);
      const areGranted = (): boolean => requests.every((request) => request.isGranted());
      await metadataLocks.waitUntil(areGranted, untilMs, () => this.#checkClaim(claimId, wait));
      const wants = ({ acknowledged }: GatewayRecord): boolean => acknowledged.includes(claimId);
      await this.waitForOtherGateways(wants, untilMs, wait.checkInterrupted);
      return await change();
    } finally {
      // The poll finds the tickets of other gateways, which go before the writers that wait here.
      this.#runningChangeCount--;
      if (metadataLocks.hasWaitingWriters(tableIds)) await this.poll().catch(reportIfBug);
      for (const request of requests) request.release();
      this.#ownDdlLockIds.delete(claimId);
      // If this fails, a later poll deletes the claim.
      await this.#releaseDdlLock(tableIds, claimId).catch(reportIfBug);
    }
  }

  /** Waits for the LOCK TABLES locks that the tables have now, and returns whether there were any. */
  async #waitForTableLocks(tableIds: readonly number[], claimId: string, wait: DdlLockWaitOptions): Promise<boolean> {
    const { metadataLocks } = this.#requireCatalog();
    const ahead = metadataLocks.tableLocksOn(tableIds, wait.own);
    const areReleased = (): boolean =>
      !metadataLocks.tableLocksOn(tableIds, wait.own).some((name) => ahead.includes(name));
    await metadataLocks.waitUntil(areReleased, wait.deadlineMs, () => this.#checkClaim(claimId, wait));
    return ahead.length > 0;
  }

  /** Throws 1205 if this attempt must end and withdraw its claim. */
  #checkClaim(claimId: string, { checkInterrupted }: TableWait): void {
    checkInterrupted?.();
    if (!this.isRegistered || this.#yieldingClaimIds.includes(claimId)) throw sqlErrors.lockWaitTimeout();
  }

  async publishLock(lock: LockRecord): Promise<void> {
    this.#locks = [...this.#locks, lock];
    await inTransaction(this.#storage, (transaction) => transaction.put(lastDdlLockKey, Buffer.from(lock.name)));
    await this.poll();
  }

  /** Withdraws a lock. If the other gateways cannot be notified now, a later poll does it. */
  async withdrawLock(name: string): Promise<void> {
    const left = this.#locks.filter((lock) => lock.name !== name);
    this.#locks = left.length === 0 ? NO_LOCKS : left;
    if (this.#isClosed) return;
    await this.poll()
      .then(() =>
        inTransaction(this.#storage, (transaction) => transaction.put(lastDdlLockKey, Buffer.from(`${name} ended`))),
      )
      .catch(reportIfBug);
  }

  hasOlderRival(lock: LockRecord): boolean {
    return this.#otherGatewayLocks.hasOlderRival(lock);
  }

  /** Resolves when all other gateways have acknowledged this one. Rejects with 1205 on timeout. */
  waitForLockAcknowledgements(name: string, untilMs: number, keepWaiting: () => void): Promise<void> {
    const isDone = ({ acknowledged }: GatewayRecord): boolean => acknowledged.includes(name);
    return this.waitForOtherGateways(isDone, untilMs, () => {
      if (!this.#locks.some((lock) => lock.name === name)) throw locksLostError();
      keepWaiting();
    });
  }

  /**
   * Resolves when every gateway has loaded `version` or later and has no open transaction that wrote the table under an
   * older version. `keepWaiting` is called periodically and can abort the wait by throwing.
   */
  untilOldWritersEnd(tableId: number, version: number, keepWaiting: () => ValueOrPromise<void>): Promise<void> {
    const isDone = ({ schemaVersion, olderWrites }: GatewayRecord): boolean =>
      schemaVersion >= version && (olderWrites?.[tableId] ?? version) >= version;
    return this.waitForOtherGateways(isDone, Number.POSITIVE_INFINITY, keepWaiting);
  }

  /** Resolves when every gateway works with `version` or a later one, or has lost its lease. */
  untilVersionLoaded(version: number): Promise<void> {
    this.#pollQuickly();
    this.#storage.notices?.publish('schema');
    return this.waitForOtherGateways(({ schemaVersion }) => schemaVersion >= version, Number.POSITIVE_INFINITY);
  }

  /** See `AccountsLease`. A restore replaces the accounts as a part of a schema change. */
  leasedAccountsVersion(): string | undefined {
    if (!capabilitiesOf(this.#storage).leasesAccounts || !this.isLeaseValid(LEASE_MARGIN_MS)) return undefined;
    const isPolled = this.#polledSchemaVersion === this.#requireCatalog().snapshot().version;
    return isPolled && this.features.has('leased-accounts') ? this.#accountsVersion : undefined;
  }

  async untilAccountsLoaded(): Promise<void> {
    this.#storage.notices?.publish('schema');
    await this.poll().catch(recoverWith(() => (this.#polledSchemaVersion = undefined)));
    const knows = ({ accountsVersion }: GatewayRecord, newest: SchemaRecords): boolean =>
      accountsVersion === undefined || accountsVersion === newest.accountsVersion;
    await this.waitForOtherGateways(knows, Number.POSITIVE_INFINITY);
  }

  /** Deregisters this gateway. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#pollTask.close();
    this.#quickPollTask.close();
    await this.#lastPoll;
    this.#registration.isLost = true;
    for (const key of [...this.#remoteDdlLocks.keys()]) this.#releaseRemoteDdlLock(key);
    this.#otherGatewayLocks.releaseAll();
    // If this fails, other gateways wait until the lease expires.
    await this.#removeGateway(this.gatewayId, { onlyExpired: false }).catch(reportIfBug);
  }

  // ---- the lease ------------------------------------------------------------------------------------------------------

  async #extendLeaseForCommit(registration: GatewayRegistration, commitTs: Ts): Promise<void> {
    const deadlineMs = this.#env.clock.monotonicMs() + RENEWAL_WAIT_MS;
    while (!registration.allowsCommitAt(commitTs)) {
      if (this.#isClosed) throw locksLostError();
      if (this.#env.clock.monotonicMs() > deadlineMs) throw this.#leaseRenewalError();
      await this.poll(commitTs).catch(recoverWith(() => pause(this.#env.timers, RENEWAL_RETRY_MS)));
      if (this.#diskFullError !== undefined) throw this.#diskFullError;
    }
  }

  #leaseRenewalError(): TransactionError {
    if (!this.#isClosed)
      this.logger?.warn(
        {},
        'failed to renew the schema lease; statements fail with error 8027 until PD and the stores respond',
      );
    return leaseRenewalError(this.#storage.outageCause?.());
  }

  /** Polls the records of other gateways and updates this gateway's own. Polls run serially. */
  poll(leaseBeyond?: Ts): Promise<void> {
    const polled = this.#lastPoll.then(() => this.#pollNow(leaseBeyond));
    this.#lastPoll = polled.then(
      () => {
        this.#diskFullError = undefined;
      },
      (error: unknown) => {
        reportIfBug(error);
        this.#diskFullError = error instanceof TransactionError && error.kind === 'disk-full' ? error : undefined;
        this.#pollTask.wake(POLL_MS);
      },
    );
    return polled;
  }

  pollSoon(): void {
    this.#pollTask.wake();
  }

  async #pollNow(leaseBeyond: Ts = NO_TS): Promise<void> {
    if (this.#isClosed) return;
    this.#idlePollMs = POLL_MS;
    const { ts, records } = await this.#readLatestRecords();
    const own = records.gateways.get(this.gatewayId);
    if (own === undefined || own.registeredTs !== this.#registration.registeredTs) return this.#register();
    await this.#applyRecords(records);
    for (const { gatewayId, claimId, tableId } of records.claims)
      if (gatewayId === this.gatewayId && !this.#ownDdlLockIds.has(claimId))
        await this.#releaseDdlLock([tableId], claimId);
    this.rpc.handleRequests(records.questions);
    await this.#removeExpired(ts, records);
    const isLow = physicalMsOf(ts) > this.#leaseRenewalTimeMs(own.leaseUntil);
    if (isLow || leaseBeyond > own.leaseUntil || this.#isRecordStale()) await this.#renewLease();
    if (this.#hasPendingDdlOrRpc(records)) this.#pollTask.wake(POLL_MS);
    else this.#idlePollMs = Math.max(POLL_MS, this.#msUntilRenewalOrExpiry(ts, records));
  }

  /** Returns whether something may need this gateway's attention without a further notice. */
  #hasPendingDdlOrRpc({ claims, questions }: SchemaRecords): boolean {
    const hasOlderWrites = Object.keys(this.#ownRecord?.olderWrites ?? {}).length > 0;
    return claims.length + questions.length + this.#otherGatewayLocks.size > 0 || hasOlderWrites || !this.isRegistered;
  }

  /** Returns the physical time after which a lease is renewed. */
  #leaseRenewalTimeMs(leaseUntil: Ts): number {
    const endMs = physicalMsOf(leaseUntil);
    return this.#isIdle
      ? endMs - (endMs % IDLE_LEASE_RENEWAL_MS) - IDLE_LEASE_RENEWAL_MS
      : endMs - LEASE_RENEWAL_THRESHOLD_MS;
  }

  /** Returns the time from `ts` until this gateway's lease is due for renewal or that of another one expires. */
  #msUntilRenewalOrExpiry(ts: Ts, { gateways }: SchemaRecords): number {
    let dueMs = this.#leaseRenewalTimeMs(this.#registration.allowedUntil);
    for (const { gatewayId, leaseUntil } of gateways.values())
      if (gatewayId !== this.gatewayId) dueMs = Math.min(dueMs, physicalMsOf(leaseUntil));
    return Math.ceil(dueMs - physicalMsOf(ts)) + TIMER_SLACK_MS;
  }

  /** Starts a new registration, and decides what becomes of the transactions of the previous one. */
  async #register(): Promise<void> {
    const former = this.#registration;
    former.isLost = true;
    if (this.#ownDdlLockIds.size > 0 || this.#locks !== NO_LOCKS) former.outcome ??= locksLostError();
    this.#pollTask.wake(POLL_MS);
    if (this.#runningChangeCount > 0) return pause(this.#env.timers, RENEWAL_RETRY_MS);
    this.#locks = NO_LOCKS;
    const askedMs = this.#env.clock.monotonicMs();
    const ts = await this.#storage.currentTs();
    const registration = new GatewayRegistration(ts, (of, commitTs) => this.#extendLeaseForCommit(of, commitTs));
    let record = this.#buildGatewayRecord(ts, ts);
    await inTransaction(this.#storage, async (transaction) => {
      await this.#takeServerId(transaction);
      record = this.#buildGatewayRecord(ts, ts);
      transaction.put(gatewayKey(this.gatewayId), encodeGateway(record));
    });
    this.#ownRecord = record;
    this.#storage.notices?.publish('gateways');
    const { records } = await this.#readLatestRecords();
    await this.#applyRecords(records);
    registration.allowedUntil = record.leaseUntil;
    registration.runsUntilMs = askedMs + SCHEMA_LEASE_MS;
    registration.schemaVersion = record.schemaVersion;
    this.#registration = registration;
    if (former.registeredTs !== NO_TS) this.#takeOverRegistration(former, records);
    await this.#renewLease();
  }

  #takeOverRegistration(former: GatewayRegistration, records: SchemaRecords): void {
    for (const lost of this.#leaseLostListeners) if (lost()) former.outcome ??= locksLostError();
    const hasOlderWrites = Object.keys(this.#requireCatalog().metadataLocks.staleSchemaVersionsByTable()).length > 0;
    former.outcome ??= former.whyCannotContinue(records, hasOlderWrites) ?? this.#registration;
    const { outcome } = former;
    const next = outcome instanceof GatewayRegistration ? 'continue' : `fail: ${outcome.message}`;
    this.logger?.warn(
      { expiredMs: physicalMsOf(this.registeredTs) - physicalMsOf(former.allowedUntil) },
      `the schema lease expired because this gateway was overloaded, paused or disconnected; it is renewed, and open transactions ${next}`,
    );
  }

  /**
   * Keeps the previous server id if it is still free. Writing the record makes concurrent registrations conflict. Throws
   * ConfigError if the cluster is newer than this release.
   */
  async #takeServerId(transaction: Transaction): Promise<void> {
    const { gateways } = await readSchemaRecords(transaction);
    const taken = new Set([...gateways.values()].map(({ serverId }) => serverId));
    const features = await readFeatureRecord(transaction);
    let last = features.lastServerId;
    for (let tries = 0; this.#serverId === 0 || (taken.has(this.#serverId) && tries < MAX_SERVER_ID); tries++) {
      last = (last % MAX_SERVER_ID) + 1;
      this.#serverId = last;
    }
    putFeatureRecord(transaction, { ...features, lastServerId: last });
  }

  /** Loads a newer schema if there is one, then locks newly claimed tables and unlocks those no longer claimed. */
  async #applyRecords(records: SchemaRecords): Promise<void> {
    const host = this.#requireCatalog();
    if (this.#accountsVersion !== undefined) this.#accountsVersion = records.accountsVersion;
    this.#polledSchemaVersion = records.schemaVersion;
    this.settings.notePolled(records);
    if (records.schemaVersion !== host.snapshot().version || records.claims.length > 0) this.#pollQuickly();
    if (records.schemaVersion !== host.snapshot().version) await host.reload();
    this.#yieldingClaimIds = records.claims.filter(({ mustYield }) => mustYield).map(({ claimId }) => claimId);
    const claimed = new Set<string>();
    for (const { claimId, tableId, gatewayId, own } of records.claims) {
      const key = `${claimId}/${tableId}`;
      claimed.add(key);
      if (gatewayId !== this.gatewayId && !this.#remoteDdlLocks.has(key))
        this.#remoteDdlLocks.set(key, { claimId, tableId, lock: host.metadataLocks.requestExclusive(tableId, own) });
    }
    this.#otherGatewayLocks.reconcile(
      [...records.gateways.values()].filter(({ gatewayId }) => gatewayId !== this.gatewayId),
      host,
    );
    for (const key of [...this.#remoteDdlLocks.keys()]) if (!claimed.has(key)) this.#releaseRemoteDdlLock(key);
    if (this.#otherGatewayLocks.size > 0) this.#pollQuickly();
  }

  #pollQuickly(): void {
    this.#fastPollUntilMs = this.#env.clock.monotonicMs() + FAST_POLL_WINDOW_MS;
    this.#quickPollTask.wake(QUICK_POLL_MS);
  }

  #releaseRemoteDdlLock(key: string): void {
    const claim = this.#remoteDdlLocks.get(key);
    this.#remoteDdlLocks.delete(key);
    if (claim === undefined) return;
    this.#requireCatalog().dropCachedIdRanges(claim.tableId);
    claim.lock.release();
  }

  #acknowledgedLockIds(): string[] {
    const claims = [...this.#remoteDdlLocks.values()];
    const granted = new Set(claims.map(({ claimId }) => claimId));
    for (const { claimId, lock } of claims) if (!lock.isGranted()) granted.delete(claimId);
    return [...granted, ...this.#otherGatewayLocks.grantedLockNames()].sort();
  }

  #isRecordStale(): boolean {
    const written = this.#ownRecord;
    if (written === undefined || written.schemaVersion !== this.#requireCatalog().snapshot().version) return true;
    if ((written.locks ?? NO_LOCKS) !== this.#locks) return true;
    const { accountsVersion, settingsVersion } = this.#loadedVersions();
    if (written.accountsVersion !== accountsVersion || written.settingsVersion !== settingsVersion) return true;
    if (
      JSON.stringify(written.olderWrites) !==
      JSON.stringify(this.#requireCatalog().metadataLocks.staleSchemaVersionsByTable())
    )
      return true;
    return written.acknowledged.join() !== this.#acknowledgedLockIds().join();
  }

  #loadedVersions(): Pick<GatewayRecord, 'accountsVersion' | 'settingsVersion'> {
    const { accountsVersion = this.#accountsVersion, settingsVersion } = this.settings.loaded ?? {};
    return { accountsVersion: this.#accountsVersion === undefined ? undefined : accountsVersion, settingsVersion };
  }

  #buildGatewayRecord(registeredTs: Ts, nowTs: Ts): GatewayRecord {
    return {
      gatewayId: this.gatewayId,
      serverId: this.#serverId,
      address: this.#address,
      hasClients: this.#hasClients ? undefined : false,
      registeredTs,
      leaseUntil: composeTs(physicalMsOf(nowTs) + SCHEMA_LEASE_MS, 0),
      schemaVersion: this.#requireCatalog().snapshot().version,
      ...this.#loadedVersions(),
      acknowledged: this.#acknowledgedLockIds(),
      featureVersion: NEWEST_FEATURE_VERSION,
      holdsUpgrade: this.holdsUpgrade ? true : undefined,
      sequencer: this.sequencerLink?.endpoint,
      olderWrites: this.#requireCatalog().metadataLocks.staleSchemaVersionsByTable(),
      locks: this.#locks === NO_LOCKS ? undefined : this.#locks,
    };
  }

  /** Renews this gateway's record, or registers again if it was evicted. */
  async #renewLease(): Promise<void> {
    const registration = this.#registration;

    const renewedMs = this.#env.clock.monotonicMs();
    const record = await inTransaction(this.#storage, async (transaction) => {
      const stored = await transaction.get(gatewayKey(this.gatewayId));
      if (stored === undefined || decodeGateway(stored).registeredTs !== registration.registeredTs) return undefined;
      const renewed = this.#buildGatewayRecord(registration.registeredTs, transaction.startTs);
      transaction.put(gatewayKey(this.gatewayId), encodeGateway(renewed));
      return renewed;
    });
    if (record === undefined) return this.#register();
    if (record.locks !== this.#ownRecord?.locks) this.#storage.notices?.publish('schema');
    this.#ownRecord = record;
    this.#isIdle = true;
    registration.allowedUntil = record.leaseUntil;
    registration.schemaVersion = record.schemaVersion;
    registration.runsUntilMs = renewedMs + SCHEMA_LEASE_MS;
    this.settings.noteLeaseConfirmed();
  }

  // ---- other gateways ----

  /** Repeats a request about AUTO_INCREMENT values until the gateway responds. Returns undefined if it has left the cluster. */
  async askUntilEvicted(to: string, request: unknown): Promise<readonly string[] | undefined> {
    const deadlineMs = this.#env.clock.monotonicMs() + MAX_RESPONSE_WAIT_MS;
    for (;;) {
      const gateway = (await this.gateways()).find(({ gatewayId }) => gatewayId === to);
      if (gateway === undefined) return undefined;
      if (this.#env.clock.monotonicMs() >= deadlineMs)
        throw new TransactionError('unavailable', `gateway ${gateway.address} did not release an AUTO_INCREMENT value`);
      const response = await this.rpc.sendRequest(to, request, RESPONSE_TIMEOUT_MS);
      if (Array.isArray(response)) return response;
    }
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
    for (;;) {
      await keepWaiting?.();
      try {
        if (await this.#areOthersReady(isReady)) return;
        seenMs = clock.monotonicMs();
      } catch (error) {
        const isTransient = error instanceof TransactionError && !this.#isClosed;
        if (!isTransient || clock.monotonicMs() - seenMs > MAX_OUTAGE_WAIT_MS) throw error;
      }
      if (clock.monotonicMs() >= deadlineMs) throw sqlErrors.lockWaitTimeout();
      await pause(timers, ACKNOWLEDGEMENT_POLL_MS);
    }
  }

  /** Evicts gateways with expired leases before it reports that the rest are ready. */
  async #areOthersReady(isReady: (gateway: GatewayRecord, records: SchemaRecords) => boolean): Promise<boolean> {
    for (;;) {
      const { ts, records } = await this.#readLatestRecords();
      await this.#removeExpired(ts, records);
      const others = [...records.gateways.values()].filter(({ gatewayId }) => gatewayId !== this.gatewayId);
      if (!others.every((gateway) => gateway.leaseUntil < ts || isReady(gateway, records))) return false;
      if (others.every((gateway) => gateway.leaseUntil >= ts)) return true;
    }
  }

  async #removeExpired(ts: Ts, { gateways, claims }: SchemaRecords): Promise<void> {
    const gone = new Set<string>();
    for (const { gatewayId } of claims) if (!gateways.has(gatewayId)) gone.add(gatewayId);
    for (const { gatewayId, leaseUntil } of gateways.values()) if (leaseUntil < ts) gone.add(gatewayId);
    gone.delete(this.gatewayId);
    for (const gatewayId of gone) await this.#removeGateway(gatewayId, { onlyExpired: true });
  }

  async #removeGateway(gatewayId: string, { onlyExpired }: { readonly onlyExpired: boolean }): Promise<void> {
    await inTransaction(this.#storage, async (transaction) => {
      const key = gatewayKey(gatewayId);
      const stored = await transaction.get(key);
      if (onlyExpired && stored !== undefined && decodeGateway(stored).leaseUntil >= transaction.startTs) return;
      transaction.delete(key);
      const { claims, questions } = await readSchemaRecords(transaction);
      for (const claim of claims) if (claim.gatewayId === gatewayId) transaction.delete(ddlLockKey(claim.tableId));
      await deleteGatewayRpcs(transaction, gatewayId, questions);
    });
    this.#storage.notices?.publish('gateways');
  }

  /** Writes the claims for all tables atomically, once no other change has claimed any of them. */
  async #acquireDdlLock(
    tableIds: readonly number[],
    claimId: string,
    { deadlineMs, own, checkInterrupted, onQueued }: DdlLockWaitOptions,
  ): Promise<void> {
    for (;;) {
      checkInterrupted?.();
      const isTaken = await inTransaction(this.#storage, async (transaction) => {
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
            encodeRecord<DdlLockRecord>({ tableId, claimId, gatewayId: this.gatewayId, own }),
          );
        transaction.put(lastDdlLockKey, Buffer.from(claimId));
        return false;
      });
      if (!isTaken) return this.#storage.notices?.publish('schema');
      onQueued?.();
      if (this.#env.clock.monotonicMs() >= deadlineMs) throw sqlErrors.lockWaitTimeout();
      await pause(this.#env.timers, ACKNOWLEDGEMENT_POLL_MS);
    }
  }

  async #releaseDdlLock(tableIds: readonly number[], claimId: string): Promise<void> {
    await inTransaction(this.#storage, async (transaction) => {
      const { claims } = await readSchemaRecords(transaction);
      for (const claim of claims)
        if (claim.claimId === claimId && tableIds.includes(claim.tableId))
          transaction.delete(ddlLockKey(claim.tableId));
      transaction.put(lastDdlLockKey, Buffer.from(`${claimId} ended`));
    });
    this.#storage.notices?.publish('schema');
  }

  // ---- helpers ----

  async #readLatestRecords(): Promise<{ readonly ts: Ts; readonly records: SchemaRecords }> {
    const ts = await this.#storage.currentTs();
    const reader = this.#storage.snapshot(ts);
    const records = await readSchemaRecords(reader);
    await this.features.refresh(reader, records.gateways.values());
    return { ts, records };
  }

  #requireCatalog(): SchemaSyncHost {
    if (this.#host === undefined) throw new Error('the schema is not loaded yet');
    return this.#host;
  }
}
