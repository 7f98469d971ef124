/**
 * The binlog pipeline. It connects four stages: the change feed (CDC), the reassembly of transactions, their
 * translation into binlog events, and the binlog files. It resumes after the last transaction in the files and runs
 * until a stage fails.
 */

import {
  type Env,
  ExpectedError,
  type Key,
  MIN_KEY,
  memoryShares,
  Task,
  type TemporaryFiles,
  type Ts,
} from '../base/index.ts';
import {
  type BinlogSettings,
  type BinlogStart,
  binlogBeginTs,
  binlogSettingsKey,
  binlogStartKey,
  databasesAt,
  decodeBinlogSettings,
  gatewayRecords,
  readInternedSettings,
  readRetainingSlots,
  recordUnloggedCommits,
} from '../sql/index.ts';
import {
  type ChangeFeed,
  ChangesCollectedError,
  type FeedSubscription,
  openClusterClock,
  type Storage,
  TransactionError,
} from '../tikv-lite/index.ts';
import { TransactionEmitter } from './emitter.ts';
import { LogFiles, type LogFilesOptions } from './files/log-files.ts';
import { installRebuiltFiles } from './files/rebuilt-files.ts';
import { FormatChange } from './format-change.ts';
import { HistoryLostError } from './history-lost.ts';
import { TransactionMerge } from './merge/transaction-merge.ts';
import type { PeerBinlogNodes } from './take-over.ts';
import { type SecondaryLogFormat, Translator } from './translate/translator.ts';

/** The name, sync UUID and form are set only for a side log; see `SecondaryBinlog`. */
export interface PipelineOptions
  extends Pick<LogFilesOptions, 'logger' | 'directory' | 'reserveBytes' | 'name' | 'syncUuid' | 'used'> {
  readonly env: Pick<Env, 'clock' | 'disk' | 'host' | 'timers'>;
  readonly storage: Storage;
  readonly feed: ChangeFeed;
  readonly temporaryFiles: TemporaryFiles;
  /** The memory limit for transactions that are waiting to be written. */
  readonly memoryBytes: number;
  readonly form?: SecondaryLogFormat | undefined;
  /** The other binlog nodes, from which this node can copy files after it has fallen too far behind. */
  readonly others?: PeerBinlogNodes | undefined;
  /** The files are only compared with others and never served, so they need no proof that they are complete. */
  readonly isForComparison?: boolean | undefined;
}

/** Ends a subscription to the change feed, because an unsafe recovery may have lost changes that it has delivered. */
export class HistoryForkedError extends ExpectedError {
  override readonly name = 'HistoryForkedError';

  constructor() {
    super('an unsafe recovery has started a new history');
  }
}

/** Opens the files of a pipeline. `settings` apply only to a new binlog. */
export async function openLogFiles(
  options: PipelineOptions & Pick<LogFilesOptions, 'beforeCreating'>,
  start: BinlogStart,
  settings: BinlogSettings,
): Promise<LogFiles> {
  const { env, storage } = options;
  await installRebuiltFiles({ ...options, ...env });
  return LogFiles.open({
    ...options,
    ...env,
    clusterClock: await openClusterClock(env.clock, storage),
    recentBytes: memoryShares(env.host).bufferBytes / 2,
    start,
    startTs: BigInt(start.after) as Ts,
    settings,
    reaches: (ts) => hasHistorySince(storage, ts),
    settingsAt: (ts) => readSettingsAt(storage, ts),
    // Only the main binlog has replication slots.
    slots: options.name === undefined ? () => readRetainingSlots(storage) : undefined,
  });
}

export class Pipeline {
  readonly files: LogFiles;
  /**
   * Resolves when the pipeline is closed or a new binlog starts. Rejects when writing fails, with HistoryLostError if the
   * history is lost.
   */
  readonly ended: Promise<void>;
  readonly #end: (error: unknown) => void;
  readonly #subscription: FeedSubscription;
  readonly #emitter: TransactionEmitter;

  #closed: Promise<void> | undefined;

  /** True once `close` has been called. Callers that still wait for the pipeline are rejected. */
  get isClosed(): boolean {
    return this.#closed !== undefined;
  }

  private constructor(files: LogFiles, start: BinlogStart, translator: Translator, options: PipelineOptions) {
    const { env, temporaryFiles, memoryBytes, feed } = options;
    this.files = files;
    let end: (error: unknown) => void = () => undefined;
    this.ended = new Promise((resolve, reject) => {
      end = (error) => {
        if (error === undefined || error instanceof HistoryForkedError) resolve();
        else
          reject(
            error instanceof ChangesCollectedError
              ? new HistoryLostError(files.resumeAfter, start, error.message)
              : error,
          );
      };
    });
    this.#end = end;
    const merge = new TransactionMerge({ files: temporaryFiles, maxBytes: memoryBytes });
    const recordUnlogged =
      options.name === undefined
        ? (first: Ts, last: Ts) => recordUnloggedCommits(options.storage, first, last)
        : undefined;
    const formatChange =
      options.isForComparison === true
        ? undefined
        : new FormatChange({ ...options, timers: env.timers, files, isClosed: () => this.isClosed });
    this.#emitter = new TransactionEmitter({
      ...env,
      start,
      merge,
      translator,
      files,
      formatChange,
      recordUnlogged,
      ended: end,
    });
    this.#subscription = feed.subscribe({
      // Lease renewals are left out. Each change makes all stores advance their resolved ts, also for idle regions.
      ranges: [{ start: MIN_KEY, end: gatewayRecords.start }, { start: gatewayRecords.end as Key }],
      after: files.resumeAfter,
      withoutIndexes: true,
      temporaryFiles,
      listener: this.#emitter,
      failed: end,
    });
  }

  /** Opens the pipeline. `settings` apply only to a new binlog. Throws HistoryLostError. */
  static async open(options: PipelineOptions, start: BinlogStart, settings: BinlogSettings): Promise<Pipeline> {
    const { env, storage } = options;
    const requireHistory = async (after: Ts, isHeld: boolean): Promise<void> => {
      if (options.isForComparison !== true && (await storage.garbage?.keepsChangesAfter(after, { isHeld })) === false)
        throw new HistoryLostError(after, start, 'garbage collection may have removed later changes');
    };
    const beforeCreating = (): Promise<void> => requireHistory(binlogBeginTs(start), false);
    const files = await openLogFiles({ ...options, beforeCreating }, start, settings);
    try {
      await requireHistory(files.resumeAfter, true);
      const databases = await databasesAt(storage, env.timers, files.resumeAfter);
      if (databases === undefined)
        throw new HistoryLostError(files.resumeAfter, start, 'the schema at that time was garbage collected');
      const translator = new Translator({
        ...options,
        databases: databases.values(),
        sessionKinds: await readInternedSettings(storage.snapshot(await storage.currentTs())),
        settings: files.settings,
        task: new Task(env),
        host: env.host,
      });
      return new Pipeline(files, start, translator, options);
    } catch (error) {
      await files.close();
      throw error;
    }
  }

  get feedStall(): FeedSubscription['holdUp'] {
    return this.#subscription.holdUp;
  }

  /** Resolves when every transaction committed up to `ts` is in the files. Rejects if the pipeline is closed first. */
  async catchUpTo(ts: Ts): Promise<void> {
    await this.#subscription.waitForResolvedTs(ts);
    await this.files.waitForCommitTs(ts);
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    this.#end(undefined);
    this.#subscription.close();
    this.files.stopWaitingForSpace();
    await this.#emitter.close();
    await this.files.close();
  }
}

/**
 * Returns undefined if there were none, or if they have been garbage collected. The read skips the safe point check, which
 * after a long downtime refuses versions that GC has kept for the binlog.
 */
async function readSettingsAt(storage: Storage, ts: Ts): Promise<BinlogSettings | undefined> {
  const record = await storage.snapshot(ts, { isWaitedFor: true }).get(binlogSettingsKey);
  return record && decodeBinlogSettings(record);
}

/** Returns whether the store still has every change after `ts`. */
async function hasHistorySince(storage: Storage, ts: Ts): Promise<boolean> {
  try {
    await storage.snapshot(ts).get(binlogStartKey);
    return (await storage.garbage?.keepsChangesAfter(ts)) !== false;
  } catch (error) {
    if (error instanceof TransactionError && error.kind === 'snapshot-too-old') return false;
    throw error;
  }
}
