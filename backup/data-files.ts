/** Writes the data files of a backup's plan, several at a time, and keeps those that an interrupted attempt has written. */

import {
  defined,
  type Key,
  type KeyRange,
  keyFromBytes,
  keyFromHex,
  keyToHex,
  pause,
  reportIfBug,
  Task,
  type Ts,
  withResource,
} from '../base/index.ts';
import { allTables, ScanProgress, selectObjectsByName } from '../sql/index.ts';
import { PACKED_PAIRS, type Snapshot } from '../tikv-lite/index.ts';
import { BlockReader, BlockWriter } from './block-file.ts';
import { type FileIndex, readBaseBackupBlocks, readIndex, writeIndex } from './block-index.ts';
import { type BackupDataFile, type BackupPlan, encodeRecord, folderOf, type PlannedRange, planName } from './layout.ts';
import { dataFileName, rangeOf, rangesWithin } from './plan.ts';
import type { BackupJob } from './take-backup.ts';
import { ignoreBackupError } from './target.ts';
import { WorkerPool } from './worker-pool.ts';

const GC_HOLD_RENEW_MS = 60_000;
const PROGRESS_INTERVAL_MS = 250;
/** The number of pairs to read between yields to the event loop. */
const KV_PAIRS_PER_PAGE = 256;
/** A file ends with the page that reaches this size. That is well below what an object store takes in equal parts. */
export const MAX_FILE_BYTES = 32 * 2 ** 30;

interface WrittenFile {
  readonly index: FileIndex;
  /** The part of the planned range that did not fit. */
  readonly rest?: PlannedRange | undefined;
}

export class DataFiles {
  readonly #job: BackupJob;
  #plan: BackupPlan;
  /** The key ranges that the backup contains. */
  readonly #contents: readonly KeyRange[];
  readonly #referencedBackupFolders = new Set<string>();
  readonly #snapshot: Snapshot;
  readonly #startedAtMs: number;
  readonly #workers = new WorkerPool();
  readonly #task: Task;
  readonly #progress: ScanProgress;
  #planWritten: Promise<void> = Promise.resolve();
  #gcHoldRenewedMs: number;
  #estimatedAtMs: number;
  #share = 0;
  #readBytes = 0;
  #storedBytes = 0;

  constructor(job: BackupJob, plan: BackupPlan, contents: readonly KeyRange[]) {
    this.#job = job;
    this.#plan = plan;
    this.#contents = contents;
    this.#snapshot = job.storage.snapshot(BigInt(plan.ts) as Ts, { checkInterrupted: job.checkInterrupted });
    this.#startedAtMs = job.clock.monotonicMs();
    this.#gcHoldRenewedMs = this.#startedAtMs;
    this.#estimatedAtMs = this.#startedAtMs;
    this.#task = new Task(job, { priority: 'low' });
    const { catalog, statistics } = job.sql.context.sharedPlanner;
    const { databases } = catalog.snapshot();
    const tables =
      plan.scope?.flatMap((name) => selectObjectsByName(databases, name)?.tables ?? []) ?? allTables(databases);
    this.#progress = new ScanProgress({ statistics, tables, reader: this.#snapshot, random: job.random });
  }

  /** Returns the files in key order. */
  async write(): Promise<readonly BackupDataFile[]> {
    const summaries = new Map<string, Omit<FileIndex, 'blocks'>>();
    const release = this.#snapshot.hold();
    try {
      await this.#workers.run(this.#plan.ranges, this.#job.concurrency, async (planned) => {
        for (let range: PlannedRange | undefined = planned; range !== undefined;) {
          const existing = await this.#existingFileIndex(range);
          const written: WrittenFile = existing === undefined ? await this.#writeFile(range) : { index: existing };
          const { blocks, ...summary } = written.index;
          summaries.set(range.file, summary);
          for (const { file } of blocks) this.#referencedBackupFolders.add(file.slice(0, file.lastIndexOf('/')));
          range = written.rest;
        }
      });
    } finally {
      release();
    }
    return this.#plan.ranges.map((range) => ({
      ...range,
      ...defined(summaries.get(range.file), 'each range has a file'),
    }));
  }

  /** The folders of earlier backups that store blocks of this one. */
  get referencedBackupFolders(): readonly string[] {
    return [...this.#referencedBackupFolders].filter((folder) => folder !== folderOf(this.#plan)).sort();
  }

  #nameOf({ file }: PlannedRange): string {
    return `${folderOf(this.#plan)}/${file}`;
  }

  /**
   * Returns the index of the file if an interrupted attempt has already written it. The file is verified, because it
   * may have been corrupted since.
   */
  async #existingFileIndex(range: PlannedRange): Promise<FileIndex | undefined> {
    const name = this.#nameOf(range);
    const reader = await this.#job.target.open(name);
    if (reader === undefined) return undefined;
    const index = await withResource(reader, async () => {
      const blocks = new BlockReader(reader, name);
      while ((await blocks.next()) !== undefined) await this.#throttle(0);
      const found = await readIndex(this.#job.target, name);
      return found?.checksum === blocks.summary.checksum ? found : undefined;
    }).catch(ignoreBackupError);
    if (index === undefined) return undefined;
    this.#storedBytes += index.bytes;
    const pairsPerByte = index.pairs / index.blocks.reduce((sum, { bytes }) => sum + bytes, 0);
    for (const { key, bytes } of index.blocks) this.#progress.add(keyFromHex(key), bytes * pairsPerByte, bytes);
    return index;
  }

  async #writeFile(range: PlannedRange): Promise<WrittenFile> {
    const { target, base, compressionLevel } = this.#job;
    const name = this.#nameOf(range);
    const baseBlocks = base && (await readBaseBackupBlocks(target, base, range));
    const writer = await target.create(name);
    const counted = {
      commit: () => writer.commit(),
      append: (bytes: Uint8Array) => {
        this.#storedBytes += bytes.length;
        return writer.append(bytes);
      },
    };
    try {
      const file = new BlockWriter(counted, name, baseBlocks, compressionLevel);
      let next: Key | undefined;
      for (const part of rangesWithin(rangeOf(range), this.#contents)) next ??= await this.#writeKeyRange(file, part);
      const rest = next === undefined ? undefined : await this.#splitPlannedRange(range, next);
      const index = await file.finish();
      await writeIndex(target, name, index);
      return { index, rest };
    } catch (error) {
      await writer.abandon().catch(reportIfBug);
      throw error;
    }
  }

  /**
   * Ends a file's range before `key`, and returns the new range after it. The plan is stored before the file is committed,
   * so that a resumed backup never takes the file for the whole of its former range.
   */
  async #splitPlannedRange(range: PlannedRange, key: Key): Promise<PlannedRange> {
    const { ranges } = this.#plan;
    const rest = { file: dataFileName(ranges.length), start: keyToHex(key), end: range.end };
    const split = ranges.flatMap((each) => (each.file === range.file ? [{ ...each, end: rest.start }, rest] : each));
    const plan = (this.#plan = { ...this.#plan, ranges: split });
    this.#planWritten = this.#planWritten.then(() =>
      this.#job.target.put(planName(folderOf(plan)), encodeRecord(plan)),
    );
    await this.#planWritten;
    return rest;
  }

  /** Returns the first key that was left out because the file is full. */
  async #writeKeyRange(file: BlockWriter, range: KeyRange): Promise<Key | undefined> {
    const scanner = this.#snapshot.scan(range, {});
    try {
      for (;;) {
        if (file.writtenBytes >= (this.#job.maxFileBytes ?? MAX_FILE_BYTES)) return (await scanner.next(1))[0]?.key;
        // Uncached data is returned in packed form only for large pages. Small pages would fill the cache and cost
        // three times as much.
        const packed = (await scanner.nextPacked?.(KV_PAIRS_PER_PAGE)) ?? (await scanner.nextPacked?.(PACKED_PAIRS));
        let first: Key | undefined;
        let count = packed?.count ?? 0;
        if (packed !== undefined && count > 0) {
          first = keyFromBytes(packed.bytes.subarray(packed.places[0], packed.places[1])) as Key;
          await file.addPackedRows(packed);
          packed.release?.();
        } else {
          const pairs = await scanner.next(KV_PAIRS_PER_PAGE);
          [first, count] = [pairs[0]?.key, pairs.length];
          if (first === undefined) return undefined;
          await file.addPairs(pairs);
        }
        const bytes = file.takeAddedByteCount();
        this.#progress.add(first, count, bytes);
        await this.#throttle(bytes);
      }
    } finally {
      scanner.close();
    }
  }

  /**
   * Reports progress, renews the GC hold and yields after each page. Sleeps if the backup is ahead of its rate limit.
   */
  async #throttle(bytes: number): Promise<void> {
    const { clock, timers, garbage, maxBytesPerSecond, checkInterrupted, progress } = this.#job;
    this.#readBytes += bytes;
    checkInterrupted();
    this.#workers.throwIfFailed();
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#estimatedAtMs >= PROGRESS_INTERVAL_MS) {
      this.#estimatedAtMs = nowMs;
      this.#share = await this.#progress.estimate();
    }
    progress(this.#storedBytes, this.#share);
    if (nowMs - this.#gcHoldRenewedMs > GC_HOLD_RENEW_MS) {
      this.#gcHoldRenewedMs = nowMs;
      await garbage.hold(this.#snapshot.ts);
    }
    const aheadMs = (this.#readBytes / maxBytesPerSecond) * 1000 - (nowMs - this.#startedAtMs);
    await (aheadMs >= 1 ? pause(timers, aheadMs) : this.#task.yield());
  }
}
