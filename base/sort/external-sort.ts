/**
 * A stable external merge sort. The caller sorts as many rows as fit in memory and adds them as a run, which is written
 * to a spill file. If there are too many runs to read at once, they are first merged into fewer, longer runs. The
 * result is a k-way merge of the remaining runs.
 */

import type { YieldPoint } from '../scheduler/task.ts';
import { SPILL_BLOCK_BYTES, type SpillBlock, type SpillFile, SpillReader } from '../spill/spill-file.ts';
import { chain } from '../value-or-promise.ts';
import { type BatchSource, type GatherRows, KWayMerge, type RowOrder, type Rows } from './k-way-merge.ts';

const MAX_FAN_IN = 64;
/** The rows per batch in an intermediate merge. */
const MERGE_BATCH_ROWS = 1024;

export interface ExternalSortOptions<B extends Rows, F extends SpillFile> {
  readonly order: RowOrder<B>;
  readonly gather: GatherRows<B>;
  /** Appends the rows to the file as one or more blocks, and pushes those to `blocks`. */
  write(file: F, batch: B, blocks: SpillBlock[]): void;
  decode(block: Uint8Array): B;
  createFile(): F;
  /**
   * Whether runs keep arriving while rows are read. Then each run has its own file, which is deleted once it has been read, and
   * large rows do not reduce the fan-in, because every compaction rewrites all unread rows. Otherwise all runs share one file.
   */
  readonly isContinuous: boolean;
  readonly yieldPoint?: YieldPoint;
}

/** A run whose rows arrive in order over time, possibly while other runs are added and read. */
export interface OpenRun<B> {
  /** Returns a promise while too much data waits for the disk. */
  append(batch: B): Promise<void> | undefined;
  /** Makes the run a part of the next merge. */
  finish(): void;
}

export class ExternalSort<B extends Rows, F extends SpillFile> {
  readonly #options: ExternalSortOptions<B, F>;
  readonly #files = new Set<F>();
  /** The runs that are not part of the merge yet, oldest first. */
  #runs: BatchSource<B>[] = [];
  #merge: KWayMerge<B>;
  #largestBlockBytes = SPILL_BLOCK_BYTES;

  constructor(options: ExternalSortOptions<B, F>) {
    this.#options = options;
    this.#merge = new KWayMerge(options.order);
  }

  /** Writes sorted rows to disk. No other method may be called until it has finished. */
  async addRun(rows: BatchSource<B>): Promise<void> {
    this.#runs.push(await this.#writeSortedRun(rows));
  }

  openRun(): OpenRun<B> {
    const file = this.#fileForRun();
    const blocks: SpillBlock[] = [];
    return {
      append: (batch) => {
        this.#options.write(file, batch, blocks);
        return file.whenWritten();
      },
      finish: () => void this.#runs.push(this.#readerOf(file, blocks)),
    };
  }

  /** Returns a loaded merge of all rows that have not been read yet. It replaces any merge that was returned earlier. */
  async merge(): Promise<KWayMerge<B>> {
    const { order, gather } = this.#options;
    if (this.#merge.width > 0 && this.#merge.width + this.#runs.length > this.#fanIn) {
      this.#runs.unshift(await this.#writeSortedRun(this.#merge.batches(gather, MERGE_BATCH_ROWS)));
    }
    while (this.#runs.length > this.#fanIn) {
      const [runs, fanIn] = [this.#runs.splice(0), this.#fanIn];
      for (let at = 0; at < runs.length; at += fanIn) {
        await this.addRun(new KWayMerge(order, runs.slice(at, at + fanIn)).batches(gather, MERGE_BATCH_ROWS));
      }
    }
    for (const run of this.#runs.splice(0)) this.#merge.add(run);
    await this.#merge.load();
    return this.#merge;
  }

  /** The memory for the blocks that the next merge reads at a time. */
  get mergeBytes(): number {
    return Math.min(this.#runs.length, this.#fanIn) * this.#largestBlockBytes;
  }

  /** Deletes all files. */
  async close(): Promise<void> {
    this.#runs = [];
    this.#merge = new KWayMerge(this.#options.order);
    await Promise.all([...this.#files].map(async (file) => this.#delete(file)));
  }

  /** A merge holds one block of each run, so runs with large blocks are merged fewer at a time. */
  get #fanIn(): number {
    if (this.#options.isContinuous) return MAX_FAN_IN;
    return Math.max(2, Math.floor((MAX_FAN_IN * SPILL_BLOCK_BYTES) / this.#largestBlockBytes));
  }

  #fileForRun(): F {
    const { isContinuous, createFile } = this.#options;
    const [shared] = isContinuous ? [] : this.#files;
    const file = shared ?? createFile();
    this.#files.add(file);
    return file;
  }

  async #writeSortedRun(rows: BatchSource<B>): Promise<BatchSource<B>> {
    const { write, yieldPoint } = this.#options;
    const file = this.#fileForRun();
    const blocks: SpillBlock[] = [];
    for (let batch = await rows.next(); batch !== null; batch = await rows.next()) {
      write(file, batch, blocks);
      await file.whenWritten();
      await yieldPoint?.();
    }
    return this.#readerOf(file, blocks);
  }

  #readerOf(file: F, blocks: readonly SpillBlock[]): BatchSource<B> {
    const { isContinuous, decode } = this.#options;
    for (const { memoryBytes } of blocks) this.#largestBlockBytes = Math.max(this.#largestBlockBytes, memoryBytes);
    const reader = new SpillReader(file, blocks);
    const end = () => (isContinuous ? this.#delete(file).then(() => null) : null);
    return { next: () => chain(reader.next(), (block) => (block === null ? end() : decode(block))) };
  }

  async #delete(file: F): Promise<void> {
    this.#files.delete(file);
    await file.close();
  }
}
