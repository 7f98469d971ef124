/**
 * Keeps a gateway's copies of accounts, global variables and other settings current under the schema lease. A change
 * writes a new version, and waits until every gateway has loaded it or has been evicted. A gateway whose lease is in
 * doubt confirms it before it runs statements, and loads the settings again if it was evicted.
 */

import { type PeriodicTask, recoverWith, reportIfBug, type Timers, type Ts, withTimeout } from '../../../base/index.ts';
import { LOST_NOTICE_MS, noticeTriggeredTask, type Storage, type Transaction } from '../../../tikv-lite/index.ts';
import { encodeCounter, parseCounter } from '../../metadata/json-records.ts';
import { settingsVersionKey } from '../../metadata/meta-keys.ts';
import { inTransaction, type TransactionWriter } from '../../metadata/metadata-transaction.ts';
import { capabilitiesOf } from '../../metadata/storage-capabilities.ts';
import type { GatewayLease } from '../membership/gateway-lease.ts';
import type { GatewayRecord, SchemaRecords } from '../membership/gateway-records.ts';
import type { SchemaFollower, SettingsFollower } from '../membership/lease-followers.ts';
import type { Membership } from '../membership/membership.ts';
import type { SettingsSync } from './settings-sync.ts';

/** How often changes without a new version are polled for if there are no notices. */
const POLL_MS = 1000;
/** The last part of a lease is not relied on, because PD's time jumps ahead when its leader changes. */
const LEASE_MARGIN_MS = 4000;
/** After this time, statements that need no table run with the settings as last loaded, so that an outage can be examined. */
const MAX_COMMAND_DELAY_MS = 3000;

type SettingsVersions = Pick<SchemaRecords, 'accountsVersion' | 'settingsVersion'>;

export interface LeasedSettingsOptions {
  readonly timers: Timers;
  readonly storage: Storage;
  readonly membership: Membership;
  readonly lease: GatewayLease;
  readonly schema: Pick<SchemaFollower, 'version'>;
  /** Changes of accounts do not wait for a node without clients. */
  readonly hasClients: boolean;
}

export class LeasedSettings implements SettingsSync, SettingsFollower {
  /** The versions that the gateway's record acknowledges. Undefined before `start`. */
  #loaded: SettingsVersions | undefined;
  readonly #options: LeasedSettingsOptions;
  readonly #storage: Storage;
  readonly #lease: GatewayLease;
  readonly #membership: Membership;
  #polledSchemaVersion: number | undefined;
  #polled: SettingsVersions = { accountsVersion: '', settingsVersion: 0 };
  /** The registration under which the settings were loaded. */
  #loadedUnder: Ts | undefined;
  #loadAll: ((version: number) => Promise<void>) | undefined;
  #task: PeriodicTask | undefined;
  /** Loads run serially, and callers share the one that has not begun yet. */
  #lastLoad: Promise<void> = Promise.resolve();
  #nextLoad: Promise<void> | undefined;
  #commandDelay: Promise<unknown> | undefined;

  constructor(options: LeasedSettingsOptions) {
    this.#options = options;
    this.#storage = options.storage;
    this.#lease = options.lease;
    this.#membership = options.membership;
  }

  /** From here on, changes on other gateways wait for `loadAll`. */
  async start(loadAll: (version: number) => Promise<void>): Promise<void> {
    this.#loadAll = loadAll;
    this.#loaded = this.#polled;
    // The first poll writes the record. The second one finds the changes that did not wait for it.
    await this.#lease.poll();
    await this.#lease.poll();
    await this.#load();
    this.#task = noticeTriggeredTask({
      timers: this.#options.timers,
      notices: this.#storage.notices,
      topics: ['settings'],
      pollMs: POLL_MS,
      notifiedMs: () => LOST_NOTICE_MS,
      round: () => this.#load(),
    });
    this.#task.start();
    this.#notePolled(this.#polled);
  }

  follow(records: SchemaRecords): void {
    this.#polledSchemaVersion = records.schemaVersion;
    this.#notePolled(records);
  }

  acknowledged(): Pick<GatewayRecord, 'accountsVersion' | 'settingsVersion'> {
    const { accountsVersion } = this.#loaded ?? this.#polled;
    return {
      accountsVersion: this.#options.hasClients ? accountsVersion : undefined,
      settingsVersion: this.#loaded?.settingsVersion,
    };
  }

  #notePolled({ accountsVersion, settingsVersion }: SettingsVersions): void {
    this.#polled = { accountsVersion, settingsVersion };
    if (!this.#hasLoaded(this.#polled) || this.#loadedUnder !== this.#lease.registeredTs) this.#task?.wake();
  }

  #hasLoaded({ accountsVersion, settingsVersion }: SettingsVersions): boolean {
    return this.#loaded?.accountsVersion === accountsVersion && this.#loaded.settingsVersion === settingsVersion;
  }

  #load(): Promise<void> {
    this.#nextLoad ??= this.#lastLoad.then(async () => {
      this.#nextLoad = undefined;
      const [versions, { registeredTs }] = [this.#polled, this.#lease];
      await this.#loadAll?.(versions.settingsVersion);
      if (!this.#hasLoaded(versions)) this.#lease.pollSoon();
      this.#loaded = versions;
      this.#loadedUnder = registeredTs;
    });
    this.#lastLoad = this.#nextLoad.catch(reportIfBug);
    return this.#nextLoad;
  }

  areCurrent(marginMs = LEASE_MARGIN_MS): boolean {
    return this.#lease.isLeaseValid(marginMs) && this.#loadedUnder === this.#lease.registeredTs;
  }

  async confirm(): Promise<void> {
    // With full disks, reads continue without a lease.
    const hasLease = (await this.#lease.extendLease(await this.#storage.currentTs())) === undefined;
    if (!hasLease || this.#loadedUnder !== this.#lease.registeredTs) await this.#load();
  }

  delayCommand(): Promise<unknown> | undefined {
    if (this.areCurrent()) return undefined;
    this.#commandDelay ??= withTimeout(
      this.#options.timers,
      MAX_COMMAND_DELAY_MS,
      this.confirm().then(() => this.noteLeaseConfirmed(), reportIfBug),
    );
    return this.#commandDelay;
  }

  noteLeaseConfirmed(): void {
    this.#commandDelay = undefined;
  }

  /** Commits `write` with a new version. Resolves when all gateways have loaded it, and all earlier changes. */
  async publish(write?: TransactionWriter): Promise<void> {
    const version = await this.announce(write);
    await this.#lease.poll();
    await this.#load();
    const hasLoaded = ({ settingsVersion = version }: GatewayRecord): boolean => settingsVersion >= version;
    await this.#membership.waitForOtherGateways(hasLoaded, Number.POSITIVE_INFINITY);
  }

  /** Like `publish`, but does not wait. Returns the new version. */
  async announce(write?: TransactionWriter): Promise<number> {
    const version = await inTransaction(this.#storage, async (transaction) => {
      await write?.(transaction);
      return raiseVersion(transaction);
    });
    this.#storage.notices?.publish('schema');
    return version;
  }

  /** A restore replaces the accounts as a part of a schema change. */
  leasedAccountsVersion(): string | undefined {
    if (!capabilitiesOf(this.#storage).leasesAccounts || !this.#lease.isLeaseValid(LEASE_MARGIN_MS)) return undefined;
    const isPolled = this.#polledSchemaVersion === this.#options.schema.version;
    return isPolled ? this.#polled.accountsVersion : undefined;
  }

  async untilAccountsLoaded(): Promise<void> {
    this.#storage.notices?.publish('schema');
    await this.#lease.poll().catch(recoverWith(() => (this.#polledSchemaVersion = undefined)));
    const knows = ({ accountsVersion }: GatewayRecord, newest: SchemaRecords): boolean =>
      accountsVersion === undefined || accountsVersion === newest.accountsVersion;
    await this.#membership.waitForOtherGateways(knows, Number.POSITIVE_INFINITY);
  }

  async close(): Promise<void> {
    this.#task?.close();
    await this.#lastLoad;
  }
}

async function raiseVersion(transaction: Transaction): Promise<number> {
  const version = parseCounter(await transaction.get(settingsVersionKey)) + 1n;
  transaction.put(settingsVersionKey, encodeCounter(version));
  return Number(version);
}
