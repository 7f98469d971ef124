/**
 * Removes old binlog files, one request at a time. It also works on a disk without a free byte, where the log can neither
 * write its events nor save a checkpoint. A restart needs the file of the saved checkpoint, so before that file goes, the
 * purger saves the first checkpoint of a later one. A reserve file holds the space for that.
 */

import { defined, pause, reportIfBug } from '../../base/index.ts';
import type { Checkpoint } from './checkpoint.ts';
import type { Checkpointer } from './checkpointer.ts';
import { isDiskFull, type ListedFile } from './listed-files.ts';
import { logName } from './log-names.ts';
import type { LogTail, LogTailOptions } from './log-tail.ts';

/** What purging needs from the binlog. */
export interface PurgedLog {
  /** The list from which the purger removes the files. */
  readonly files: ListedFile[];
  readonly tail: LogTail;
  readonly checkpoints: Checkpointer;
  /** Marks the current position as a checkpoint, if a restart could resume from it. */
  mark(): void;
  /** Returns the first file that a replication slot needs, or `wanted` if that is earlier. */
  firstRetainedFile(wanted: number): Promise<number>;
  /** Returns the numbers of the files that are being read. */
  filesInUse(): readonly number[];
  forget(file: number): void;
}

const RESERVE_NAME = 'reserve';
const RESERVE_BYTES = 128 << 10;
const POLL_MS = 20;

export class Purger {
  readonly #options: LogTailOptions;
  readonly #log: PurgedLog;
  /** The first checkpoints of the files after that of the saved checkpoint, oldest first. */
  #firstCheckpoints: Checkpoint[] = [];
  #lastRequest: Promise<unknown> = Promise.resolve();
  #hasReserve = false;
  #isClosed = false;

  constructor(options: LogTailOptions, log: PurgedLog) {
    this.#options = options;
    this.#log = log;
  }

  /** Returns whether `addCheckpoint` should be called for this file, which is the current one. */
  needsCheckpointIn(file: number): boolean {
    return file > Math.max(this.#firstCheckpoints.at(-1)?.file ?? 0, this.#log.checkpoints.saved.file);
  }

  addCheckpoint(checkpoint: Checkpoint): void {
    const { file: saved } = this.#log.checkpoints.saved;
    while ((this.#firstCheckpoints[0]?.file ?? Number.POSITIVE_INFINITY) <= saved) this.#firstCheckpoints.shift();
    this.#firstCheckpoints.push(checkpoint);
  }

  /** Creates the reserve file if it is missing and there is space. */
  async ensureReserve(): Promise<void> {
    const { disk, directory, reserveBytes = 0 } = this.#options;
    if (this.#hasReserve || reserveBytes === 0) return;
    if (!(await disk.list(directory)).includes(RESERVE_NAME)) {
      if ((await disk.freeBytes(directory)) < reserveBytes) return;
      await disk.replaceFile(`${directory}/${RESERVE_NAME}`, new Uint8Array(RESERVE_BYTES));
    }
    this.#hasReserve = true;
  }

  /** Removes the files before `number`, except those that are being read or that a replication slot still needs. */
  async purge(number: number): Promise<void> {
    const { checkpoints, tail } = this.#log;
    const hasCheckpoint = (): boolean => checkpoints.saved.file >= number;
    let isFull = tail.isFull;
    while (!hasCheckpoint() && !isFull && !this.#isClosed) {
      this.#log.mark();
      const saved = checkpoints.save().catch((error: unknown) => {
        if (!isDiskFull(error)) throw error;
        isFull = true;
      });
      await Promise.all([Promise.race([saved, tail.untilFull()]), pause(this.#options.timers, POLL_MS)]);
      isFull ||= tail.isFull;
    }
    await this.purgeSaved(number);
    if (!hasCheckpoint()) await this.#inOrder(() => this.#removeUnsaved(number));
  }

  /** Like `purge`, but keeps the file of the saved checkpoint. */
  purgeSaved(number: number): Promise<void> {
    return this.#inOrder(async () => {
      const wanted = await this.#firstRetainedFile(Math.min(number, this.#log.checkpoints.saved.file));
      const gone = this.#unlist(Math.min(wanted, ...this.#log.filesInUse()));
      if (gone.length === 0) return;
      await this.#log.checkpoints.writeIndex();
      await this.#remove(gone);
    });
  }

  /** Resolves when no request touches the directory any more, which a new log may then use. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#lastRequest;
  }

  async #removeUnsaved(number: number): Promise<void> {
    const { disk, directory } = this.#options;
    const { files, tail, checkpoints } = this.#log;
    const wanted = Math.min(await this.#firstRetainedFile(number), ...this.#log.filesInUse());
    const checkpoint = this.#firstCheckpoints.findLast(({ file }) => file <= wanted);
    const gone = this.#unlist(checkpoint?.file ?? 0);
    if (checkpoint === undefined || gone.length === 0) return;
    try {
      this.#hasReserve = false;
      await disk.remove(`${directory}/${RESERVE_NAME}`);
      await checkpoints.writeIndex();
      if (checkpoints.saved.file < checkpoint.file) {
        await tail.syncPrefix(checkpoint.file, checkpoint.position);
        await checkpoints.write(checkpoint);
      }
    } catch (error) {
      files.unshift(...gone);
      throw error;
    }
    await tail.abandonFilesBefore(checkpoint.file);
    await this.#remove(gone);
  }

  async #firstRetainedFile(wanted: number): Promise<number> {
    const first = defined(this.#log.files[0], 'a binlog must have at least one file');
    return first.number >= wanted ? wanted : this.#log.firstRetainedFile(wanted);
  }

  #unlist(first: number): readonly ListedFile[] {
    const { files } = this.#log;
    return files.splice(0, files.filter(({ number }) => number < first).length);
  }

  async #remove(gone: readonly ListedFile[]): Promise<void> {
    const { disk, directory } = this.#options;
    for (const { number } of gone) {
      this.#log.forget(number);
      await disk.remove(`${directory}/${logName(number)}`);
    }
    await this.#log.checkpoints.writeIndex();
  }

  #inOrder(request: () => Promise<void>): Promise<void> {
    const done = this.#lastRequest.then(() => {
      if (this.#isClosed) throw new Error('the binlog was closed');
      return request();
    });
    this.#lastRequest = done.catch(reportIfBug);
    return done;
  }
}
