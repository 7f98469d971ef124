/**
 * Avoids two long stalls that LevelDB's file handling causes:
 * - LevelDB deletes files while it holds the mutex that every write needs, and the OS takes a millisecond per megabyte
 *   to free them. This code holds the files open, so that LevelDB's deletion only removes the name. The space is freed
 *   later, when this code closes the file in the background.
 * - LevelDB syncs an SSTable only once, when it is complete, and a concurrent Raft log sync would have to wait for all
 *   that data. This code syncs SSTables incrementally while they are written.
 */

import { type Disk, DiskError, type DiskFile, PeriodicTask, reportIfBug, type Timers } from '../../base/index.ts';

export interface DeferredUnlinkOptions {
  readonly directory: string;
  readonly disk: Pick<Disk, 'list' | 'open'>;
  readonly timers: Timers;
  /** Only this many of the newest files are held. */
  readonly maxFiles: number;
  /** Called if a sync fails, because some systems report that only once. */
  readonly failed: (error: unknown) => void;
}

interface HeldFile {
  readonly file: DiskFile;
  syncedBytes: number;
}

const POLL_INTERVAL_MS = 150;
/** A large directory is listed less often, which keeps the cost at about 1% of a core. */
const POLL_MS_PER_FILE = 0.2;
/** The amount of writes after which a new table may be due. */
const START_POLLING_AFTER_BYTES = 4 << 20;
/** All files are closed after this many rounds without writes or file changes. */
const MAX_IDLE_POLLS = 20;
/** The newest tables to sync, which include a compaction's output and a concurrent memtable flush. */
const GROWING_TABLES = 3;
const MIN_BYTES_PER_SYNC = 1 << 20;

export class DeferredUnlink {
  readonly #options: DeferredUnlinkOptions;
  readonly #openFiles = new Map<string, HeldFile>();
  #periodicTask: PeriodicTask | undefined;
  #idlePolls = 0;
  #listedFiles = 0;
  /** The bytes written while it was asleep. */
  #writtenBytes = 0;

  constructor(options: DeferredUnlinkOptions) {
    this.#options = options;
  }

  written(bytes: number): void {
    this.#writtenBytes += bytes;
    if (this.#periodicTask !== undefined || this.#writtenBytes >= START_POLLING_AFTER_BYTES) this.wake();
  }

  /** LevelDB may be about to write tables. */
  wake(): void {
    this.#idlePolls = 0;
    this.#writtenBytes = 0;
    if (this.#periodicTask !== undefined) return;
    this.#periodicTask = new PeriodicTask({
      timers: this.#options.timers,
      intervalMs: () => Math.max(POLL_INTERVAL_MS, POLL_MS_PER_FILE * this.#listedFiles),
      round: () => this.#pollFiles(),
    });
    this.#periodicTask.start();
  }

  /** Closes all files, until it is woken again. */
  async sleep(): Promise<void> {
    const rounds = this.#periodicTask;
    rounds?.close();
    await rounds?.untilIdle();
    await this.#closeExcept([]);
    this.#periodicTask = undefined;
  }

  async #pollFiles(): Promise<void> {
    const isQuiet = ++this.#idlePolls > MAX_IDLE_POLLS;
    const names = isQuiet ? [] : await this.#newestFileNames();
    await this.#closeExcept(names);
    for (const name of names) if (!this.#openFiles.has(name)) await this.#keepOpen(name);
    for (const name of names.filter((each) => each.endsWith('.ldb')).slice(0, GROWING_TABLES)) await this.#sync(name);
    if (this.#idlePolls <= MAX_IDLE_POLLS) return;
    this.#periodicTask?.close();
    this.#periodicTask = undefined;
  }

  /** Lists the tables and WAL files, which share one number sequence, newest first. */
  async #newestFileNames(): Promise<readonly string[]> {
    const names = await this.#options.disk.list(this.#options.directory);
    this.#listedFiles = names.length;
    return names
      .filter((name) => /^\d+\.(ldb|log)$/.test(name))
      .sort((a, b) => Number.parseInt(b, 10) - Number.parseInt(a, 10))
      .slice(0, this.#options.maxFiles);
  }

  async #closeExcept(kept: readonly string[]): Promise<void> {
    for (const [name, { file }] of this.#openFiles) {
      if (kept.includes(name)) continue;
      this.#openFiles.delete(name);
      await file.close().catch(reportIfBug);
    }
  }

  async #keepOpen(name: string): Promise<void> {
    const { disk, directory } = this.#options;
    try {
      this.#openFiles.set(name, { file: await disk.open(`${directory}/${name}`, { create: false }), syncedBytes: 0 });
      this.#idlePolls = 0;
    } catch (error) {
      // It is gone already, or there is no file descriptor left: LevelDB does without.
      if (!(error instanceof DiskError)) throw error;
    }
  }

  async #sync(name: string): Promise<void> {
    const held = this.#openFiles.get(name);
    if (held === undefined) return;
    const size = await held.file.size();
    if (size - held.syncedBytes < MIN_BYTES_PER_SYNC) return;
    held.syncedBytes = size;
    this.#idlePolls = 0;
    await held.file.sync().catch(this.#options.failed);
  }
}
