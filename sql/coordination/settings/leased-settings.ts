/**
 * Keeps a gateway's copies of accounts, global variables and other settings current under the schema lease. A change
 * writes a new version, and waits until every gateway has loaded it or has been evicted. A gateway whose lease is in
 * doubt confirms it before it runs statements, and loads the settings again if it was evicted.
 */

import { type Env, type PeriodicTask, reportIfBug, type Ts, withTimeout } from '../../../base/index.ts';
import { LOST_NOTICE_MS, noticeTriggeredTask, type Storage, type Transaction } from '../../../tikv-lite/index.ts';
import { encodeCounter, parseCounter } from '../../metadata/json-records.ts';
import { settingsVersionKey } from '../../metadata/meta-keys.ts';
import { inTransaction, type TransactionWriter } from '../../metadata/metadata-transaction.ts';
import type { GatewayRecord, SchemaRecords } from '../membership/gateway-records.ts';
import type { SchemaSync } from '../schema-sync.ts';

/** How often changes without a new version, such as those of earlier releases, are polled for if there are no notices. */
const POLL_MS = 1000;
/** The last part of a lease is not relied on, because PD's time jumps ahead when its leader changes. */
export const LEASE_MARGIN_MS = 4000;
/** After this time, statements that need no table run with the settings as last loaded, so that an outage can be examined. */
const MAX_COMMAND_DELAY_MS = 3000;

type SettingsVersions = Pick<SchemaRecords, 'accountsVersion' | 'settingsVersion'>;

export class LeasedSettings {
  /** The versions that the gateway's record acknowledges. Undefined before `start`. */
  loaded: SettingsVersions | undefined;
  readonly #env: Env;
  readonly #storage: Storage;
  readonly #sync: SchemaSync;
  #polled: SettingsVersions = { accountsVersion: '', settingsVersion: 0 };
  /** The registration under which the settings were loaded. */
  #loadedUnder: Ts | undefined;
  #loadAll: ((version: number) => Promise<void>) | undefined;
  #task: PeriodicTask | undefined;
  /** Loads run serially, and callers share the one that has not begun yet. */
  #lastLoad: Promise<void> = Promise.resolve();
  #nextLoad: Promise<void> | undefined;
  #commandDelay: Promise<unknown> | undefined;

  constructor(env: Env, storage: Storage, sync: SchemaSync) {
    this.#env = env;
    this.#storage = storage;
    this.#sync = sync;
  }

  /** `loadAll` must read the newest settings. From here on, changes on other gateways wait for it. */
  async start(loadAll: (version: number) => Promise<void>): Promise<void> {
    this.#loadAll = loadAll;
    this.loaded = this.#polled;
    // The first poll writes the record. The second one finds the changes that did not wait for it.
    await this.#sync.poll();
    await this.#sync.poll();
    await this.#load();
    this.#task = noticeTriggeredTask({
      timers: this.#env.timers,
      notices: this.#storage.notices,
      topics: ['settings'],
      pollMs: POLL_MS,
      notifiedMs: () => LOST_NOTICE_MS,
      round: () => this.#load(),
    });
    this.#task.start();
    this.notePolled(this.#polled);
  }

  notePolled({ accountsVersion, settingsVersion }: SettingsVersions): void {
    this.#polled = { accountsVersion, settingsVersion };
    if (!this.#hasLoaded(this.#polled) || this.#loadedUnder !== this.#sync.registeredTs) this.#task?.wake();
  }

  #hasLoaded({ accountsVersion, settingsVersion }: SettingsVersions): boolean {
    return this.loaded?.accountsVersion === accountsVersion && this.loaded.settingsVersion === settingsVersion;
  }

  #load(): Promise<void> {
    this.#nextLoad ??= this.#lastLoad.then(async () => {
      this.#nextLoad = undefined;
      const [versions, { registeredTs }] = [this.#polled, this.#sync];
      await this.#loadAll?.(versions.settingsVersion);
      if (!this.#hasLoaded(versions)) this.#sync.pollSoon();
      this.loaded = versions;
      this.#loadedUnder = registeredTs;
    });
    this.#lastLoad = this.#nextLoad.catch(reportIfBug);
    return this.#nextLoad;
  }

  /**
   * Returns whether the settings are known, without a request, to include every completed change. Reads pass a margin of
   * 0, so that they continue without PD for as long as the schema lease allows.
   */
  areCurrent(marginMs = LEASE_MARGIN_MS): boolean {
    return this.#sync.isLeaseValid(marginMs) && this.#loadedUnder === this.#sync.registeredTs;
  }

  /** Resolves when the settings include every change that completed before the call. Rejects with TransactionError. */
  async confirm(): Promise<void> {
    // With full disks, reads continue without a lease.
    const hasLease = (await this.#sync.extendLease(await this.#storage.currentTs())) === undefined;
    if (!hasLease || this.#loadedUnder !== this.#sync.registeredTs) await this.#load();
  }

  /** Like `confirm`, but never rejects, and waits only at the beginning of an outage. */
  delayCommand(): Promise<unknown> | undefined {
    if (this.areCurrent()) return undefined;
    this.#commandDelay ??= withTimeout(
      this.#env.timers,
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
    if (!this.#sync.features.has('stored-globals')) return;
    const version = await this.announce(write);
    await this.#sync.poll();
    await this.#load();
    const hasLoaded = ({ settingsVersion = version }: GatewayRecord): boolean => settingsVersion >= version;
    await this.#sync.waitForOtherGateways(hasLoaded, Number.POSITIVE_INFINITY);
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
