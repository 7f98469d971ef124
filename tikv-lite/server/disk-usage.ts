/** Measures a store's disk for its heartbeats. A store whose disk has failed or hangs must still be able to report that. */

import { type Env, recoverWith, withTimeout } from '../../base/index.ts';

/** After this long, a heartbeat carries the previous measurement. */
const MEASUREMENT_TIMEOUT_MS = 1000;

export interface DiskSize {
  readonly availableBytes: number;
  /** Undefined if the disk does not report it. */
  readonly capacityBytes: number | undefined;
}

export class DiskUsage {
  readonly #env: Env;
  readonly #directory: string;
  #last: DiskSize | undefined;
  /** Only one measurement runs at a time, because each one that hangs occupies an I/O thread. */
  #running: Promise<DiskSize> | undefined;

  constructor(env: Env, directory: string) {
    this.#env = env;
    this.#directory = directory;
  }

  async current(): Promise<DiskSize> {
    const running = (this.#running ??= this.#measure());
    if (this.#last === undefined) return await running;
    return (await withTimeout(this.#env.timers, MEASUREMENT_TIMEOUT_MS, running)) ?? this.#last;
  }

  async #measure(): Promise<DiskSize> {
    const { disk } = this.#env;
    const availableBytes = await disk.freeBytes(this.#directory).catch(recoverWith(() => 0));
    const capacityBytes = await disk.totalBytes?.(this.#directory).catch(recoverWith(() => undefined));
    this.#running = undefined;
    return (this.#last = { availableBytes, capacityBytes });
  }
}
