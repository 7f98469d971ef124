/**
 * The last step of a rolling upgrade: a gateway raises the active feature version once every process of the cluster
 * supports a newer one and no gateway holds the upgrade.
 *
 * It raises the version in PD first, which from then on refuses older stores and PD members, and then in the KV store,
 * which does the same for the other processes. If it dies in between, the next gateway finishes the step, even one that
 * holds the upgrade, because the cluster can no longer be rolled back.
 */

import {
  commonVersion,
  type Env,
  type Logger,
  NEWEST_FEATURE_VERSION,
  PeriodicTask,
  type ProcessVersion,
} from '../../../base/index.ts';
import { type FeatureVersionResponse, type PdAdmin, PdError } from '../../../pd/index.ts';
import { type Storage, TransactionError } from '../../../tikv-lite/index.ts';
import { commitMetadata } from '../../metadata/metadata-transaction.ts';
import {
  gatewayVersions,
  putFeatureRecord,
  readActiveVersion,
  readFeatureRecord,
  refuseNewerCluster,
} from './feature-record.ts';
import { readSchemaRecords } from './gateway-records.ts';

const POLL_MS = 2000;

export interface FeatureUpgradeOptions {
  readonly env: Env;
  readonly storage: Storage;
  /** Undefined on TiKV. */
  readonly pd: PdAdmin | undefined;
  readonly binlogVersions?: (() => Promise<readonly ProcessVersion[]>) | undefined;
  readonly logger?: Logger | undefined;
}

/** A PD member that is down counts as supporting the active version, because it cannot return without it. */
function storageVersions(answer: FeatureVersionResponse | undefined): readonly ProcessVersion[] {
  return answer?.processes.map((one) => ({ ...one, version: Math.max(one.version, answer.activeVersion) })) ?? [];
}

export class FeatureUpgrade {
  readonly #options: FeatureUpgradeOptions;
  readonly #pollTask: PeriodicTask;
  #upgradeBlockers: readonly string[] = [];

  constructor(options: FeatureUpgradeOptions) {
    this.#options = options;
    this.#pollTask = new PeriodicTask({ timers: options.env.timers, intervalMs: POLL_MS, round: () => this.#poll() });
  }

  /** What keeps the newest version from being activated, as of the last poll. */
  get upgradeBlockers(): readonly string[] {
    return this.#upgradeBlockers;
  }

  /** Makes the first attempt. Call it once the gateway has registered. Rejects with ConfigError if PD is too new. */
  async start(): Promise<void> {
    await this.#poll();
    this.#pollTask.start();
  }

  async close(): Promise<void> {
    this.#pollTask.close();
    await this.#pollTask.untilIdle();
  }

  async #poll(): Promise<void> {
    try {
      if ((await this.#advanceFeatureVersion()) < NEWEST_FEATURE_VERSION) return;
      this.#upgradeBlockers = [];
      this.#pollTask.close();
    } catch (error) {
      if (!(error instanceof PdError || error instanceof TransactionError)) throw error;
      this.#options.logger?.warn({ err: error }, 'failed to check whether the upgrade can be finished; will retry');
    }
  }

  /** Returns the active version. */
  async #advanceFeatureVersion(): Promise<number> {
    const { storage, pd, binlogVersions } = this.#options;
    const { version, gateways } = await readActiveVersion(storage);
    if (version >= NEWEST_FEATURE_VERSION) return version;
    const below = await pd?.ask({ kind: 'features' });
    refuseNewerCluster(below?.activeVersion);
    const processes = [...gatewayVersions(gateways), ...storageVersions(below), ...((await binlogVersions?.()) ?? [])];
    const holders = gateways.filter(({ holdsUpgrade }) => holdsUpgrade === true);
    const limit = holders.length === 0 ? NEWEST_FEATURE_VERSION : (below?.activeVersion ?? version);
    const target = Math.min(limit, commonVersion(processes));
    if (target > version) return this.#activateVersion(target, version);
    this.#reportUpgradeBlockers([
      ...processes.filter((one) => one.version < NEWEST_FEATURE_VERSION).map(({ process }) => process),
      ...holders.map(({ address }) => `--hold-upgrade on gateway ${address}`),
    ]);
    return version;
  }

  /** Returns `target`, or `former` if an older process has joined in the meantime. */
  async #activateVersion(target: number, former: number): Promise<number> {
    const { storage, pd, logger } = this.#options;
    const below = await pd?.ask({ kind: 'activate-features', version: target });
    if (below !== undefined && below.activeVersion < target) return former;
    const { commitTs } = await commitMetadata(storage, async (transaction) => {
      const record = await readFeatureRecord(transaction);
      const { gateways } = await readSchemaRecords(transaction);
      if (record.version < target && commonVersion(gatewayVersions(gateways.values())) >= target)
        putFeatureRecord(transaction, { ...record, version: target });
    });
    if (commitTs === undefined) return former;
    storage.notices?.publish('gateways');
    logger?.info({ featureVersion: target }, 'activated a feature version; earlier releases can no longer join');
    return target;
  }

  #reportUpgradeBlockers(waitsFor: readonly string[]): void {
    if (waitsFor.join() === this.#upgradeBlockers.join()) return;
    this.#upgradeBlockers = waitsFor;
    this.#options.logger?.info({ waitsFor }, 'the upgrade is not finished; the features of this release stay off');
  }
}
