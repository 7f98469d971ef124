/**
 * The feature version of a store. It learns the active one from PD and records it in its directory, so that older releases
 * refuse the directory from then on.
 */

import {
  BASELINE_FEATURE_VERSION,
  DiskError,
  type Env,
  type Logger,
  NEWEST_FEATURE_VERSION,
  PeriodicTask,
} from '../../base/index.ts';
import { type PdClient, PdError } from '../../pd/index.ts';
import { recordFeatureVersion } from '../raftstore/open-store.ts';

/** How often PD is asked during an upgrade. */
const POLL_MS = 2000;

interface StoreFeaturesOptions {
  readonly pd: Pick<PdClient, 'ask' | 'onReconnect'>;
  readonly directory: string;
  readonly logger?: Logger | undefined;
}

export class StoreFeatures {
  readonly #env: Env;
  readonly #options: StoreFeaturesOptions;
  readonly #versionPollTask: PeriodicTask;
  #version: number;
  /** Whether PD had the newest version at the last request. */
  #isPdAtNewestVersion = false;

  /** `storedVersion` is the version in the store's directory, if it has one. */
  constructor(env: Env, options: StoreFeaturesOptions, storedVersion = 0) {
    this.#env = env;
    this.#options = options;
    this.#version = storedVersion;
    this.#versionPollTask = new PeriodicTask({
      timers: env.timers,
      intervalMs: () => (this.#isPdAtNewestVersion ? Number.POSITIVE_INFINITY : POLL_MS),
      round: () => this.refresh(),
    });
  }

  get version(): number {
    return Math.max(this.#version, BASELINE_FEATURE_VERSION);
  }

  /** Call this once the store has registered. */
  async start(): Promise<void> {
    await this.refresh();
    this.#versionPollTask.start();
    this.#options.pd.onReconnect(() => {
      this.#isPdAtNewestVersion = false;
      this.#versionPollTask.wake(POLL_MS);
    });
  }

  async close(): Promise<void> {
    this.#versionPollTask.close();
    await this.#versionPollTask.untilIdle();
  }

  /** Adopts PD's version. If PD or the disk fails, the next poll tries again. */
  async refresh(): Promise<void> {
    const { pd, directory, logger } = this.#options;
    if (this.#versionPollTask.isClosed) return;
    try {
      const { activeVersion } = await pd.ask({ kind: 'features' });
      if (activeVersion > this.#version && !this.#versionPollTask.isClosed) {
        await recordFeatureVersion(this.#env.disk, directory, activeVersion);
        this.#version = activeVersion;
      } else if (activeVersion < this.#version) {
        // PD was rebuilt, or restored from a backup.
        await pd.ask({ kind: 'activate-features', version: this.#version });
      }
      this.#isPdAtNewestVersion = activeVersion >= NEWEST_FEATURE_VERSION;
    } catch (error) {
      if (error instanceof DiskError)
        logger?.warn({ err: error }, 'failed to record the feature version in the store directory; will retry');
      else if (!(error instanceof PdError)) throw error;
    }
  }
}
