/**
 * A gateway's schema lease, as in F1 and TiDB, and the polls that renew it.
 *
 * The lease is a record with a timestamp up to which the gateway's transactions may commit without further checks
 * (`CommitTsUpperBound`). Each poll reads the records of all gateways, lets the services of `lease-followers.ts` act on
 * them, and only then renews the lease, together with what those services acknowledge.
 *
 * This is safe because a commit at or below `leaseUntil` precedes everything that happens after the lease. A commit
 * above it first renews the record. That fails if the gateway was evicted, and then `registration.ts` decides whether
 * its open transactions may still commit. Only PD timestamps are compared, never clocks. Eviction and renewal write the
 * same key, so only one of them can commit.
 */

import {
  composeTs,
  defined,
  type Env,
  type Logger,
  NEWEST_FEATURE_VERSION,
  NO_TS,
  PeriodicTask,
  pause,
  physicalMsOf,
  recoverWith,
  reportIfBug,
  type Ts,
} from '../../../base/index.ts';
import {
  type CommitTsUpperBound,
  LOST_NOTICE_MS,
  noticeTriggeredTask,
  type Storage,
  type Transaction,
  TransactionError,
} from '../../../tikv-lite/index.ts';
import { parseCounter } from '../../metadata/json-records.ts';
import { schemaVersionKey } from '../../metadata/meta-keys.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { putFeatureRecord, readFeatureRecord } from './feature-record.ts';
import {
  decodeGateway,
  encodeGateway,
  type GatewayRecord,
  gatewayKey,
  lastDdlLockKey,
  MAX_SERVER_ID,
  readSchemaRecords,
  SCHEMA_LEASE_MS,
  type SchemaRecords,
} from './gateway-records.ts';
import type { LeaseFollowers } from './lease-followers.ts';
import type { Membership } from './membership.ts';
import { GatewayRegistration, leaseRenewalError, locksLostError } from './registration.ts';

/** How often a gateway polls all coordination records while a change is in progress or there are no change notices. */
const POLL_MS = 200;
/**
 * For `FAST_POLL_WINDOW_MS` after a change, a gateway checks at this interval whether it has something to acknowledge. Without change
 * notices it also polls the schema version key and the claim key.
 */
const QUICK_POLL_MS = 20;
const FAST_POLL_WINDOW_MS = 10_000;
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

export interface GatewayLeaseOptions
  extends Pick<GatewayRecord, 'address' | 'firstThread' | 'holdsUpgrade' | 'sequencer'> {
  readonly env: Env;
  readonly storage: Storage;
  readonly membership: Membership;
  readonly hasClients: boolean;
  /** Reports expired leases. */
  readonly logger?: Logger | undefined;
}

export class GatewayLease {
  readonly gatewayId: string;
  readonly #options: GatewayLeaseOptions;
  readonly #env: Env;
  readonly #storage: Storage;
  readonly #membership: Membership;
  #startedFollowers: LeaseFollowers | undefined;
  #serverId = 0;
  readonly #leaseLostListeners: (() => boolean)[] = [];
  #registration: GatewayRegistration;
  /** This gateway's record as last written. */
  #ownRecord: GatewayRecord | undefined;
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
  /** Set if the last poll has failed because the stores have no space for the lease. */
  #diskFullError: TransactionError | undefined;

  constructor(options: GatewayLeaseOptions) {
    const { env, storage, membership } = options;
    this.#options = options;
    this.#env = env;
    this.#storage = storage;
    this.#membership = membership;
    this.gatewayId = membership.gatewayId;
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

  get hasStarted(): boolean {
    return this.#startedFollowers !== undefined;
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
      if (this.#membership.isClosed || this.#env.clock.monotonicMs() > deadlineMs) throw this.#leaseRenewalError();
      const readTs = this.#diskFullError && (await this.#followers.schema.tsOfLoadedSchema());
      if (readTs !== undefined) return readTs;
      await this.poll(ts).catch(recoverWith(() => pause(this.#env.timers, RENEWAL_RETRY_MS)));
    }
    return undefined;
  }

  /** Registers and loads the schema. No statement may run until it resolves. */
  async start(followers: LeaseFollowers): Promise<void> {
    this.#startedFollowers = followers;
    await this.poll();
    this.#pollTask.start();
    this.#quickPollTask.start();
  }

  /** Stops polling, and deregisters this gateway. */
  close(): Promise<void> {
    return this.#membership.leave(async () => {
      this.#pollTask.close();
      this.#quickPollTask.close();
      await this.#lastPoll;
      this.#registration.isLost = true;
      this.#followers.claims.releaseAll();
      this.#followers.explicitLocks.releaseAll();
    });
  }

  get #followers(): LeaseFollowers {
    return defined(this.#startedFollowers, 'the lease has started');
  }

  async #extendLeaseForCommit(registration: GatewayRegistration, commitTs: Ts): Promise<void> {
    const deadlineMs = this.#env.clock.monotonicMs() + RENEWAL_WAIT_MS;
    while (!registration.allowsCommitAt(commitTs)) {
      if (this.#membership.isClosed) throw locksLostError();
      if (this.#env.clock.monotonicMs() > deadlineMs) throw this.#leaseRenewalError();
      await this.poll(commitTs).catch(recoverWith(() => pause(this.#env.timers, RENEWAL_RETRY_MS)));
      if (this.#diskFullError !== undefined) throw this.#diskFullError;
    }
  }

  #leaseRenewalError(): TransactionError {
    if (!this.#membership.isClosed)
      this.#options.logger?.warn(
        {},
        'failed to renew the schema lease; statements fail with error 8027 until PD and the stores respond',
      );
    return leaseRenewalError(this.#storage.outageCause?.());
  }

  // Polling.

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

  /** Polls at short intervals for a while, because changes come in bursts. */
  pollQuickly(): void {
    this.#fastPollUntilMs = this.#env.clock.monotonicMs() + FAST_POLL_WINDOW_MS;
    this.#quickPollTask.wake(QUICK_POLL_MS);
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
    const isSameSchema = Number(parseCounter(version)) === this.#followers.schema.version;
    if (isSameSchema && lastClaim === this.#lastDdlLockId && !this.#isRecordStale()) return;
    this.#lastDdlLockId = lastClaim;
    await this.poll();
  }

  async #pollNow(leaseBeyond: Ts = NO_TS): Promise<void> {
    if (this.#membership.isClosed) return;
    this.#idlePollMs = POLL_MS;
    const { ts, records } = await this.#membership.readLatestRecords();
    const own = records.gateways.get(this.gatewayId);
    if (own === undefined || own.registeredTs !== this.#registration.registeredTs) return this.#register();
    await this.#applyRecords(records);
    await this.#followers.claims.deleteStale(records);
    this.#followers.rpc.handleRequests(records.questions);
    await this.#membership.evictExpired(ts, records);
    const isLow = this.#membership.hasLeases && physicalMsOf(ts) > this.#leaseRenewalTimeMs(own.leaseUntil);
    if (isLow || leaseBeyond > own.leaseUntil || this.#isRecordStale()) await this.#renewLease();
    if (this.#hasPendingDdlOrRpc(records)) this.#pollTask.wake(POLL_MS);
    else this.#idlePollMs = Math.max(POLL_MS, this.#msUntilRenewalOrExpiry(ts, records));
  }

  /**
   * The order protects online DDL. A table that another gateway has changed is unlocked only after the new schema is
   * loaded, and the caller renews the lease only afterwards, so no statement writes it under the old definition.
   */
  async #applyRecords(records: SchemaRecords): Promise<void> {
    const { schema, settings, claims, explicitLocks } = this.#followers;
    settings.follow(records);
    if (records.schemaVersion !== schema.version || records.claims.length > 0) this.pollQuickly();
    if (records.schemaVersion !== schema.version) await schema.catchUp();
    claims.lockClaimed(records);
    explicitLocks.follow(records);
    claims.unlockUnclaimed(records);
    if (explicitLocks.hasRemote) this.pollQuickly();
  }

  /** Returns whether something may need this gateway's attention without a further notice. */
  #hasPendingDdlOrRpc({ claims, questions }: SchemaRecords): boolean {
    const hasOlderWrites = Object.keys(this.#ownRecord?.olderWrites ?? {}).length > 0;
    return (
      claims.length + questions.length > 0 ||
      this.#followers.explicitLocks.hasRemote ||
      hasOlderWrites ||
      !this.isRegistered
    );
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
    if (!this.#membership.hasLeases) return LOST_NOTICE_MS;
    let dueMs = this.#leaseRenewalTimeMs(this.#registration.allowedUntil);
    for (const { gatewayId, leaseUntil } of gateways.values())
      if (gatewayId !== this.gatewayId) dueMs = Math.min(dueMs, physicalMsOf(leaseUntil));
    return Math.ceil(dueMs - physicalMsOf(ts)) + TIMER_SLACK_MS;
  }

  // The gateway's own record.

  /** Starts a new registration, and decides what becomes of the transactions of the previous one. */
  async #register(): Promise<void> {
    const { claims, explicitLocks } = this.#followers;
    const former = this.#registration;
    former.isLost = true;
    if (claims.hasOwn || explicitLocks.hasOwn) former.outcome ??= locksLostError();
    this.#pollTask.wake(POLL_MS);
    if (claims.isChanging) return pause(this.#env.timers, RENEWAL_RETRY_MS);
    explicitLocks.dropOwn();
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
    const { records } = await this.#membership.readLatestRecords();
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
    const hasOlderWrites = Object.keys(this.#followers.schema.olderWrites()).length > 0;
    former.outcome ??= former.whyCannotContinue(records, hasOlderWrites) ?? this.#registration;
    const { outcome } = former;
    const next = outcome instanceof GatewayRegistration ? 'continue' : `fail: ${outcome.message}`;
    this.#options.logger?.warn(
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

  #acknowledgedLockIds(): string[] {
    const { claims, explicitLocks } = this.#followers;
    return [...claims.acknowledged(), ...explicitLocks.acknowledged()].sort();
  }

  #isRecordStale(): boolean {
    const { schema, settings, explicitLocks } = this.#followers;
    const written = this.#ownRecord;
    if (written === undefined || written.schemaVersion !== schema.version) return true;
    if (written.locks !== explicitLocks.own) return true;
    const { accountsVersion, settingsVersion } = settings.acknowledged();
    if (written.accountsVersion !== accountsVersion || written.settingsVersion !== settingsVersion) return true;
    if (JSON.stringify(written.olderWrites) !== JSON.stringify(schema.olderWrites())) return true;
    return written.acknowledged.join() !== this.#acknowledgedLockIds().join();
  }

  #buildGatewayRecord(registeredTs: Ts, nowTs: Ts): GatewayRecord {
    const { schema, settings, explicitLocks } = this.#followers;
    const { address, hasClients, firstThread, holdsUpgrade, sequencer } = this.#options;
    return {
      gatewayId: this.gatewayId,
      serverId: this.#serverId,
      address,
      hasClients: hasClients ? undefined : false,
      firstThread,
      registeredTs,
      leaseUntil: composeTs(physicalMsOf(nowTs) + SCHEMA_LEASE_MS, 0),
      schemaVersion: schema.version,
      ...settings.acknowledged(),
      acknowledged: this.#acknowledgedLockIds(),
      featureVersion: NEWEST_FEATURE_VERSION,
      holdsUpgrade: holdsUpgrade === true ? true : undefined,
      sequencer,
      olderWrites: schema.olderWrites(),
      locks: explicitLocks.own,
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
    this.#followers.settings.noteLeaseConfirmed();
  }
}
