/**
 * Makes LevelDB write its memtable to an SSTable. The only way to ask for that is a manual compaction, which reports no
 * errors, so the progress is read from the WAL files. A flush has these steps:
 *
 * 1. Batches are held back. LevelDB queues the request like a write, and drops it if it joins the group of another one.
 * 2. LevelDB starts a new WAL, and batches continue.
 * 3. LevelDB removes the old WAL, once the SSTable is durable. The flush is complete.
 * 4. The call returns when the running compaction has ended, which may be much later. It occupies a thread until then.
 */

import { type Disk, DiskError, suppressUnhandled, type Timers, withTimeout } from '../../base/index.ts';
import type { Database } from './level-io.ts';

export interface MemtableFlusherOptions {
  readonly directory: string;
  readonly disk: Pick<Disk, 'list' | 'remove' | 'replaceFile'>;
  readonly timers: Timers;
  /** With this many calls in LevelDB, a flush also waits for step 4. */
  readonly threads: number;
  /** Resolves when the batch that is in flight, if any, has ended. */
  readonly untilBatchEnds: () => Promise<void>;
  readonly resumeBatches: () => void;
}

/** A key below all column families. Compacting it touches no SSTable and only flushes the memtable. */
const BELOW_ALL_KEYS = Buffer.from([0]);
const MAX_POLL_MS = 100;

export class MemtableFlusher {
  readonly #options: MemtableFlusherOptions;
  readonly #calls = new Set<Promise<unknown>>();
  #holds = 0;

  constructor(options: MemtableFlusherOptions) {
    this.#options = options;
  }

  get holdsBatches(): boolean {
    return this.#holds > 0;
  }

  /** Returns the number of the WAL that LevelDB writes to. */
  async currentWal(): Promise<number> {
    const numbers = await this.#walNumbers();
    if (numbers.length === 0) throw new DiskError('EIO', `${this.#options.directory} has lost LevelDB's WAL`);
    return Math.max(...numbers);
  }

  /** Resolves when SSTables have the writes of this WAL and of all older ones. */
  async flush(database: Database, wal: number): Promise<void> {
    let call: Promise<true>;
    this.#holds++;
    try {
      await this.#options.untilBatchEnds();
      call = this.#request(database);
      await this.#poll(call, 1, (numbers) => numbers.some((number) => number > wal));
    } finally {
      this.#holds--;
      this.#options.resumeBatches();
    }
    if (this.#calls.size >= this.#options.threads) await call;
    if (await this.#poll(call, MAX_POLL_MS, (numbers) => numbers.every((number) => number > wal))) return;
    await this.#throwCause(database);
    throw new DiskError('EIO', `LevelDB could not write its memtable to disk: the WAL ${wal} still exists`);
  }

  async untilIdle(): Promise<void> {
    await Promise.allSettled(this.#calls);
  }

  #request(database: Database): Promise<true> {
    const call = database
      .compactRange(BELOW_ALL_KEYS, BELOW_ALL_KEYS)
      .then(() => true as const)
      .finally(() => this.#calls.delete(call));
    this.#calls.add(call);
    void suppressUnhandled(call);
    return call;
  }

  /** Returns false if the call has ended without reaching the state. */
  async #poll(call: Promise<true>, firstMs: number, isReached: (wals: readonly number[]) => boolean): Promise<boolean> {
    for (let delayMs = firstMs; ; delayMs = Math.min(MAX_POLL_MS, 2 * delayMs)) {
      const hasEnded = await withTimeout(this.#options.timers, delayMs, call);
      if (isReached(await this.#walNumbers())) return true;
      if (hasEnded === true) return false;
    }
  }

  /** LevelDB forgets why it could not create a WAL, and reports the error of an SSTable only to the next write. */
  async #throwCause(database: Database): Promise<void> {
    const { disk, directory } = this.#options;
    await disk.replaceFile(`${directory}/PROBE`, BELOW_ALL_KEYS);
    await disk.remove(`${directory}/PROBE`);
    const batch = database.newBatch();
    batch.delete(BELOW_ALL_KEYS);
    await batch.write({ sync: false });
  }

  async #walNumbers(): Promise<readonly number[]> {
    const names = await this.#options.disk.list(this.#options.directory);
    return names.filter((name) => /^\d+\.log$/.test(name)).map((name) => Number.parseInt(name, 10));
  }
}
