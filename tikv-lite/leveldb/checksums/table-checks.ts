/**
 * Scrubbing: verifies the checksums of whole SSTables, so that corruption is also found in blocks that are never read.
 * All tables are verified once a day, one at a time. `recovery/stored-files.ts` verifies the first ones at startup.
 */

import { type Disk, DiskError, type TimerHandle, type Timers, yieldNow } from '../../../base/index.ts';
import { DamagedTableError, damageOf } from '../sstable/sstable.ts';

/** The pause between two tables, each of which takes about 20 ms. */
const BETWEEN_TABLES_MS = 1_000;
const BETWEEN_ROUNDS_MS = 24 * 3600 * 1000;

export interface TableChecksOptions {
  readonly directory: string;
  readonly disk: Pick<Disk, 'open'>;
  readonly timers: Timers;
  /** Returns the file names of the live tables, or undefined while LevelDB is not open. */
  readonly tables: () => readonly string[] | undefined;
  /** Called at most once, with the file and what is wrong with it. */
  readonly onDamage: (error: DamagedTableError) => void;
}

export class TableChecks {
  readonly #options: TableChecksOptions;
  /** The tables verified in this round. */
  readonly #seen = new Set<string>();
  #next: TimerHandle | undefined;
  #step: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(options: TableChecksOptions) {
    this.#options = options;
  }

  /** Starts the first round, which skips the tables that were verified at startup. */
  start(verified: readonly string[]): void {
    for (const name of verified) this.#seen.add(name);
    this.#later(BETWEEN_TABLES_MS);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#next?.cancel();
    await this.#step;
  }

  #later(delayMs: number): void {
    if (this.#isClosed) return;
    this.#next = this.#options.timers.after(delayMs, () => {
      this.#step = this.#goOn();
    });
  }

  async #goOn(): Promise<void> {
    const tables = this.#options.tables();
    const name = tables?.find((each) => !this.#seen.has(each));
    if (tables !== undefined && name === undefined) {
      this.#seen.clear();
      this.#later(BETWEEN_ROUNDS_MS);
      return;
    }
    const problem = name === undefined ? undefined : await this.#look(name);
    if (problem === undefined) this.#later(BETWEEN_TABLES_MS);
    else this.#options.onDamage(problem);
  }

  async #look(name: string): Promise<DamagedTableError | undefined> {
    const path = `${this.#options.directory}/${name}`;
    this.#seen.add(name);
    try {
      const table = await this.#read(path);
      const blocks = damageOf(table);
      for (let step = blocks.next(); ; step = blocks.next()) {
        if (step.done !== true) await yieldNow(this.#options.timers);
        else if (step.value === undefined || this.#isClosed) return undefined;
        else return new DamagedTableError(step.value, name);
      }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      // Compaction has replaced it meanwhile, or there is no file descriptor left. The read verifier covers both cases.
      return undefined;
    }
  }

  async #read(path: string): Promise<Uint8Array> {
    const file = await this.#options.disk.open(path, { create: false, isReadOnly: true });
    try {
      return await file.read(0, await file.size());
    } finally {
      await file.close();
    }
  }
}
