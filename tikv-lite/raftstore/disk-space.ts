/**
 * Detects a full disk. Free space is checked periodically while proposals arrive or the store is in a cluster, and until
 * a full disk has space again and the engine has recovered.
 */

import { recoverWith } from '../../base/index.ts';
import { MAX_ENTRY_BYTES, MIN_FREE_DISK_BYTES, SPACE_CHECK_MS } from './limits.ts';
import type { StoreContext } from './store-context.ts';

export interface DiskSpaceHost {
  /** Bytes accepted into raft whose log write has not ended. */
  unwrittenBytes(): number;
  /** Called when the engine accepts writes again. */
  recovered(): void;
  failed(error: unknown): void;
}

export class DiskSpace {
  /** The free space at the last check. */
  freeBytes = Number.POSITIVE_INFINITY;
  readonly #store: StoreContext;
  readonly #host: DiskSpaceHost;
  #lowSpaceMessage: string | undefined;
  #isWatching = false;
  #isChecking = false;

  constructor(store: StoreContext, host: DiskSpaceHost) {
    this.#store = store;
    this.#host = host;
  }

  /** The reason why writes are rejected, or undefined. */
  get problem(): string | undefined {
    const { engine, log } = this.#store;
    const { state } = engine;
    if (this.#lowSpaceMessage !== undefined) return this.#lowSpaceMessage;
    if (state === 'refusing' || state === 'reopening') {
      const { code = 'ENOSPC', message = 'the engine refuses writes' } = engine.failure ?? {};
      // Gateways choose the SQL error by this text.
      return `${code === 'ENOSPC' ? 'the disk is full' : 'the engine has failed'}: ${message}`;
    }
    const { spareFailure } = log;
    return spareFailure !== undefined && log.availableBytes - this.#host.unwrittenBytes() < MAX_ENTRY_BYTES / 8
      ? spareFailure.message
      : undefined;
  }

  /** Schedules a check of the disk, and repeats it while there is a problem. */
  watch(): void {
    if (this.#isWatching || this.#store.isStopped()) return;
    this.#isWatching = true;
    this.#store.env.timers.after(SPACE_CHECK_MS, () => {
      this.#isWatching = false;
      this.checkNow();
    });
  }

  /** Starts a check, unless one is running. */
  checkNow(): void {
    if (this.#isChecking) return;
    this.#isChecking = true;
    this.#checkFreeSpace().then(
      () => {
        this.#isChecking = false;
        if (this.problem !== undefined) this.watch();
      },
      (error: unknown) => this.#host.failed(error),
    );
  }

  async #checkFreeSpace(): Promise<void> {
    if (this.#store.isStopped()) return;
    const { env, directory, engine, log } = this.#store;
    const free = await env.disk.freeBytes(directory).catch(recoverWith(() => Number.POSITIVE_INFINITY));
    this.freeBytes = free;
    // The engine still has to store what the Raft log holds, and an SSTable is written before its WAL is freed.
    const isLow = free < MIN_FREE_DISK_BYTES + log.usedBytes;
    this.#lowSpaceMessage = isLow ? `only ${free} bytes are free below ${directory}` : undefined;
    if (this.#lowSpaceMessage === undefined) {
      if (log.spareFailure !== undefined) log.prepareSpare();
      if (engine.state === 'refusing' && (await engine.recover())) this.#host.recovered();
    }
  }
}
