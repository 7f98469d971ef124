/**
 * Verifies the checksums of whole SSTables, so that damage is also found in blocks that are never read. All tables are
 * verified once a day, one at a time. `recovery/stored-files.ts` verifies the first ones at startup.
 */

import type { TimerHandle, Timers } from '../../../base/index.ts';
import type { LiveTables } from '../read/live-tables.ts';

/** The pause between two tables, each of which takes about 5 ms. */
const PAUSE_BETWEEN_SSTABLES_MS = 1_000;
const SCRUB_INTERVAL_MS = 24 * 3600 * 1000;

export class Scrub {
  readonly #tables: LiveTables;
  readonly #timers: Timers;
  readonly #onFailure: (error: unknown) => void;
  /** The tables that were verified in this round. */
  readonly #verifiedSstables = new Set<string>();
  #nextVerifyTimer: TimerHandle | undefined;
  #runningVerification: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(tables: LiveTables, timers: Timers, onFailure: (error: unknown) => void) {
    this.#tables = tables;
    this.#timers = timers;
    this.#onFailure = onFailure;
  }

  /** Starts the first round, which skips the tables that were verified at startup. */
  start(verified: readonly string[]): void {
    for (const name of verified) this.#verifiedSstables.add(name);
    this.#scheduleVerification(PAUSE_BETWEEN_SSTABLES_MS);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#nextVerifyTimer?.cancel();
    await this.#runningVerification;
  }

  #scheduleVerification(delayMs: number): void {
    if (this.#isClosed) return;
    this.#nextVerifyTimer = this.#timers.after(delayMs, () => {
      this.#runningVerification = this.#verifyNext();
    });
  }

  async #verifyNext(): Promise<void> {
    const version = this.#tables.current;
    const table = version.levels.flat().find(({ name }) => !this.#verifiedSstables.has(name));
    if (table === undefined) {
      this.#verifiedSstables.clear();
      this.#scheduleVerification(SCRUB_INTERVAL_MS);
      return;
    }
    this.#verifiedSstables.add(table.name);
    version.hold();
    await table.verify().catch(this.#onFailure);
    version.release();
    this.#scheduleVerification(PAUSE_BETWEEN_SSTABLES_MS);
  }
}
