/**
 * Saves a binlog checkpoint about once a second. The checkpoint records the commit timestamp up to which the binlog
 * files are complete and durable.
 */

import { PeriodicTask, physicalMsOf } from '../../base/index.ts';
import { type Checkpoint, writeCheckpoint } from './checkpoint.ts';
import { isDiskFull, type LogDirectory } from './listed-files.ts';
import { removeIndex, writeIndex } from './log-names.ts';

/** The operations that checkpointing needs from the binlog. */
export interface CheckpointedLog {
  /** Marks the current position as a checkpoint, if a restart could resume from it. */
  mark(): void;
  /** Syncs the binlog to disk. */
  sync(): Promise<void>;
  /** Returns the numbers of the files. */
  list(): readonly number[];
  /** Called after each round. */
  saved(): Promise<void>;
}

const INTERVAL_MS = 1000;
/** An idle binlog advances its checkpoint at this interval, because GC waits for the checkpoint. */
const IDLE_INTERVAL_MS = 30_000;

export class Checkpointer {
  readonly #options: LogDirectory;
  readonly #log: CheckpointedLog;
  readonly #periodicTask: PeriodicTask;
  #lastSavedCheckpoint: Checkpoint;
  #pendingCheckpoint: Checkpoint | undefined;
  #saving: Promise<void> | undefined;
  #indexedFileList = '';
  #lastWrite: Promise<void> = Promise.resolve();
  #isFailing = false;

  constructor(options: LogDirectory, saved: Checkpoint, log: CheckpointedLog) {
    this.#options = options;
    this.#lastSavedCheckpoint = saved;
    this.#log = log;
    this.#periodicTask = new PeriodicTask({
      timers: options.timers,
      intervalMs: INTERVAL_MS,
      round: () => this.save().then(() => log.saved()),
      failed: (error) => this.#logSaveFailure(error),
    });
  }

  /** The last durable checkpoint. */
  get saved(): Checkpoint {
    return this.#lastSavedCheckpoint;
  }

  /** True if the last marked checkpoint has been saved, so that a new one may be marked. */
  get canMark(): boolean {
    return this.#pendingCheckpoint === undefined;
  }

  start(): void {
    this.#periodicTask.start();
  }

  /** Stops the periodic task. `save` can still be called. */
  async close(): Promise<void> {
    this.#periodicTask.close();
    await this.#periodicTask.untilIdle();
  }

  /** Marks a checkpoint, which is saved once all events before it are on disk. */
  mark(checkpoint: Checkpoint): void {
    const { ts, file, position } = this.#lastSavedCheckpoint;
    const isIdle = checkpoint.file === file && checkpoint.position === position;
    if (isIdle && physicalMsOf(checkpoint.ts) < physicalMsOf(ts) + IDLE_INTERVAL_MS) return;
    this.#pendingCheckpoint = checkpoint;
  }

  save(): Promise<void> {
    this.#saving ??= this.#save().finally(() => {
      this.#saving = undefined;
    });
    return this.#saving;
  }

  /** Updates the index, if the list has changed. Without space for that, it removes the index until a later call. */
  writeIndex(): Promise<void> {
    const { disk, directory } = this.#options;
    return this.#inOrder(async () => {
      const numbers = this.#log.list();
      if (String(numbers) === this.#indexedFileList) return;
      try {
        await writeIndex(disk, directory, numbers);
        this.#indexedFileList = String(numbers);
      } catch (error) {
        if (!isDiskFull(error)) throw error;
        this.#indexedFileList = '';
        await removeIndex(disk, directory);
      }
    });
  }

  /** Saves a checkpoint whose events are durable, unless one in a later file is saved. */
  write(checkpoint: Checkpoint): Promise<void> {
    return this.#inOrder(async () => {
      if (checkpoint.file < this.#lastSavedCheckpoint.file) return;
      await writeCheckpoint(this.#options.disk, this.#options.directory, checkpoint);
      this.#lastSavedCheckpoint = checkpoint;
    });
  }

  /** An earlier index or checkpoint that landed last would name purged files, which the next start would take for lost. */
  #inOrder(write: () => Promise<void>): Promise<void> {
    this.#lastWrite = this.#lastWrite.then(write, write);
    return this.#lastWrite;
  }

  async #save(): Promise<void> {
    if (this.#pendingCheckpoint === undefined) this.#log.mark();
    const marked = this.#pendingCheckpoint;
    if (marked === undefined) return;
    await this.#log.sync();
    await this.writeIndex();
    await this.write(marked);
    this.#pendingCheckpoint = undefined;
    this.#isFailing = false;
  }

  /** Logs only the first of consecutive failures. */
  #logSaveFailure(error: unknown): void {
    if (!this.#isFailing)
      this.#options.logger.error({ err: error }, 'failed to save the binlog checkpoint; will retry');
    this.#isFailing = true;
  }
}
