/** Checks the health of a cluster store once a second. It finds out whether PD responds, and lets the store judge itself. */

import { isPromise, PeriodicTask, reportIfBug, type Timers } from '../../base/index.ts';
import type { PdClient } from '../../pd/index.ts';
import { MAX_SLOW_SCORE } from '../raftstore/slow-score.ts';
import type { Store } from '../raftstore/store.ts';

export interface HealthMonitorOptions {
  readonly store: Pick<Store, 'health' | 'checkHealth'>;
  readonly pd: Pick<PdClient, 'getTs' | 'ask'>;
  readonly timers: Timers;
}

const INTERVAL_MS = 1000;

export class HealthMonitor {
  readonly #options: HealthMonitorOptions;
  readonly #periodicTask: PeriodicTask;
  #isAskingForTs = false;
  /** Whether PD has returned a timestamp since the last round. */
  #isPdReachable = true;
  #isAskingForSettings = false;
  #detectsSlowDisk = true;

  constructor(options: HealthMonitorOptions) {
    this.#options = options;
    this.#periodicTask = new PeriodicTask({
      timers: options.timers,
      intervalMs: INTERVAL_MS,
      round: () => this.#checkHealth(),
    });
    this.#periodicTask.start();
  }

  close(): void {
    this.#periodicTask.close();
  }

  #checkHealth(): void {
    const { store } = this.#options;
    if (store.health.needsProbe || !this.#detectsSlowDisk) void this.#fetchSettings();
    store.checkHealth({ hasPd: this.#isPdReachable, judgesDisk: this.#detectsSlowDisk });
    this.#isPdReachable = false;
    void this.#probePdTimestamp();
  }

  /** A timestamp is what a new leader needs from PD before it can serve. */
  async #probePdTimestamp(): Promise<void> {
    if (this.#isAskingForTs) return;
    this.#isAskingForTs = true;
    try {
      const ts = this.#options.pd.getTs();
      if (isPromise(ts)) await ts;
      this.#isPdReachable = true;
    } catch (error) {
      reportIfBug(error);
    } finally {
      this.#isAskingForTs = false;
    }
  }

  /** A `slow-store-score` that no store can reach turns off the eviction of slow stores. */
  async #fetchSettings(): Promise<void> {
    if (this.#isAskingForSettings) return;
    this.#isAskingForSettings = true;
    const settings = await this.#options.pd.ask({ kind: 'settings' }).catch(reportIfBug);
    this.#isAskingForSettings = false;
    if (settings) this.#detectsSlowDisk = !(Number(settings['slow-store-score']) > MAX_SLOW_SCORE);
  }
}
