/**
 * The binlog node: subscribes to the change feed (CDC), writes the binlog files and serves them. Failures, such as a
 * full disk, are logged and retried. They never affect the store or its writers.
 */

import {
  BASELINE_FEATURE_VERSION,
  messageOf,
  NEWEST_FEATURE_VERSION,
  NO_TS,
  PeriodicTask,
  pause,
  reportIfBug,
  type Ts,
  withResource,
  withTimeout,
} from '../base/index.ts';
import { SqlError, sqlErrors } from '../engine/index.ts';
import {
  BINLOG_HISTORY_LOST,
  type BinaryLog,
  type BinlogSettings,
  type BinlogStart,
  binlogSettingsKey,
  type DumpClient,
  type DumpRequest,
  decodeBinlogSettings,
  type LogFile,
  type LogPosition,
  type LogStatus,
  migrateRecords,
  type SecondaryBinlog,
  type ShowBinlogEventsRow,
} from '../sql/index.ts';
import { ChangesCollectedError, type FeedStall } from '../tikv-lite/index.ts';
import { rotateOldFiles } from './age-rotation.ts';
import type { LogFiles } from './files/log-files.ts';
import { IncompleteLog } from './files/recover-log.ts';
import { HistoryLostError } from './history-lost.ts';
import { startMetadataCleanup } from './note-cleanup.ts';
import { Pipeline, type PipelineOptions } from './pipeline.ts';
import { MAX_LAG_MS } from './serve/lag-watch.ts';
import { EMPTY_STATUS, type ServedLog } from './serve/served-log.ts';
import { CATCH_UP_TIMEOUT_MS, servePipeline } from './serve-pipeline.ts';
import { mayBeSecondaryLog, SecondaryBinlogs } from './side-logs.ts';
import { beginLog, readBinlogStart } from './start-record.ts';
import { copyLogFromPeer } from './take-over.ts';

export interface BinlogOptions extends PipelineOptions {
  /** The source UUID of the GTIDs that Shoal assigns. */
  readonly serverUuid: string;
  /** The default settings of a new binlog. */
  readonly settings: BinlogSettings;
  /** The active feature version of a single server. The default is the newest. */
  readonly featureVersion?: number | undefined;
  /** Set in a cluster, where an unsafe recovery forks the log and replaces `serverUuid`. */
  readonly forker?: LogForker | undefined;
}

/** See `fork/cluster-forker.ts`. */
export interface LogForker {
  /** The server UUID as of the last call of `prepare`. */
  readonly serverUuid: string | undefined;
  readonly isAskingPeers: boolean;
  /** Forks the log if a recovery requires it. It is called while the main log is closed. */
  prepare(options: BinlogOptions, closeSideLogs: () => Promise<void>): Promise<void>;
  close(): void;
}

interface RunningLog {
  readonly pipeline: Pipeline;
  readonly served: ServedLog;
  readonly start: BinlogStart;
}

const RETRY_MS = 2000;
/** The polling interval of requests that wait for the binlog to be reopened. */
const REOPEN_POLL_MS = 10;
/** The maximum time that server startup waits for the binlog to open. */
const OPEN_TIMEOUT_MS = 2000;

export class BinlogNode implements BinaryLog {
  readonly #options: BinlogOptions;
  readonly #runLoop: Promise<void>;
  /** The most recently opened pipeline. After it has ended, its files still report their last state. */
  #currentLog: RunningLog | undefined;
  /** Settles with the next attempt to open the log. */
  #opening: Promise<RunningLog>;
  /** Set when the changes needed to continue the binlog are no longer available. */
  #historyLostError: HistoryLostError | undefined;
  #hasLostHistory = false;
  /** True from the first attempt to copy the files of another node until the log is open or has stopped. */
  #isCopyingFromPeer = false;
  #cancelRetryPause: (() => void) | undefined;
  #isClosed = false;
  readonly #metadataCleanupTask: PeriodicTask;
  readonly #binlogResetPollTask: PeriodicTask;
  readonly #sideLogs: SecondaryBinlogs;
  readonly #retentions = new Set<{ readonly after: Ts }>();
  readonly #stopRotatingByAge: (() => void) | undefined;

  private constructor(options: BinlogOptions) {
    this.#options = options;
    this.#sideLogs = new SecondaryBinlogs(options);
    this.#opening = this.#open();
    this.#runLoop = this.#run();
    const { storage, env, logger } = options;
    this.#metadataCleanupTask = startMetadataCleanup(storage, env.timers, logger, () => this.neededAfter);
    const round = (): Promise<void> => this.#applyBinlogReset();
    this.#binlogResetPollTask = new PeriodicTask({ timers: env.timers, intervalMs: RETRY_MS, round });
    if (options.others !== undefined) this.#binlogResetPollTask.start();
    this.#stopRotatingByAge = storage.garbage?.afterRound(async () => {
      if (this.#currentLog !== undefined)
        await rotateOldFiles(
          storage,
          this.#pipelines.map(({ files }) => files),
        );
    });
  }

  /**
   * Opens the node. Every transaction committed from now on is written to the binlog. Rejects with IncompleteLog if its
   * files have lost events that can be neither regenerated nor copied from another node.
   */
  static async open(options: BinlogOptions): Promise<BinlogNode> {
    // In a cluster, the format is raised further once every binlog node is known to support it.
    const featureVersion =
      options.others === undefined ? (options.featureVersion ?? NEWEST_FEATURE_VERSION) : BASELINE_FEATURE_VERSION;
    await migrateRecords({ ...options, featureVersion });
    await beginLog(options, featureVersion);
    const node = new BinlogNode(options);
    const failure = node.#opening.then(
      () => undefined,
      (error: unknown) => (error instanceof IncompleteLog ? error : reportIfBug(error)),
    );
    const refusal = await withTimeout(options.env.timers, OPEN_TIMEOUT_MS, failure);
    if (refusal === undefined) return node;
    await node.close();
    throw refusal;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#stopRotatingByAge?.();
    this.#metadataCleanupTask.close();
    this.#binlogResetPollTask.close();
    await Promise.all([this.#metadataCleanupTask.untilIdle(), this.#binlogResetPollTask.untilIdle()]);
    this.#cancelRetryPause?.();
    this.#options.forker?.close();
    const running = await this.#opening.catch(reportIfBug);
    await running?.pipeline.close();
    await this.#runLoop;
    await this.#sideLogs.close();
  }

  /** GC must keep all changes committed after this timestamp. */
  get neededAfter(): Ts {
    let least = this.#sideLogs.neededAfter(this.#currentLog?.pipeline.files.neededAfter ?? NO_TS);
    for (const { after } of this.#retentions) if (after < least) least = after;
    return least;
  }

  /** Keeps `neededAfter` from advancing until the result is closed. */
  retainHistory(): { close(): void } {
    const retention = { after: this.neededAfter };
    this.#retentions.add(retention);
    return { close: () => void this.#retentions.delete(retention) };
  }

  /** The directory of the main log. */
  get directory(): string {
    return this.#options.directory;
  }

  get reserveBytes(): number | undefined {
    return this.#options.reserveBytes;
  }

  get #pipelines(): readonly Pipeline[] {
    return this.#currentLog === undefined ? [] : [this.#currentLog.pipeline, ...this.#sideLogs.pipelines];
  }

  /** The files of the main log and the side logs, as far as they are open. */
  get openLogs(): readonly LogFiles[] {
    return this.#pipelines.filter(({ isClosed }) => !isClosed).map(({ files }) => files);
  }

  /** Closes a log, which then opens again by itself. */
  async reopen(name: string): Promise<void> {
    await this.#pipelines.find(({ files }) => files.name === name)?.close();
  }

  /**
   * True if GC removed changes that the binlog needs and no other node has them. The binlog stays stopped until RESET
   * MASTER.
   */
  get hasLostHistory(): boolean {
    return this.#hasLostHistory;
  }

  /**
   * Like `hasLostHistory`, for a stream or the MariaDB binlog, which stays stopped until it is switched off and on
   * again.
   */
  get hasSideLogLostHistory(): boolean {
    return this.#sideLogs.haveLostHistory;
  }

  /** Returns why another node should be asked for this log or file, or undefined if this one can respond. */
  whyUnavailable(name: string): string | undefined {
    if (this.#isClosed) return 'it is stopping';
    if ((this.#isCopyingFromPeer && !this.#hasLostHistory) || this.#options.forker?.isAskingPeers === true)
      return 'it has yet to copy missing files from another binlog node';
    return this.#sideLogs.hasLostHistoryOf(name) ? `${name} is not being written` : undefined;
  }

  /** Every transaction committed at or before this timestamp is in the binlog. */
  get writtenUpTo(): Ts {
    return this.#currentLog?.pipeline.files.resumeAfter ?? NO_TS;
  }

  /** The reason why the change feed is not advancing, if any. */
  get feedStall(): FeedStall | undefined {
    return this.#currentLog?.pipeline.feedStall;
  }

  async #open(): Promise<RunningLog> {
    await this.#options.forker?.prepare(this.#options, () => this.#sideLogs.close());
    if (this.#historyLostError === undefined) {
      try {
        return await this.#openOnce();
      } catch (error) {
        if (error instanceof IncompleteLog) return this.#replaceFiles(error);
        if (!(error instanceof HistoryLostError)) throw error;
        this.#historyLostError = error;
      }
    }
    const lost = this.#historyLostError;
    if (!(await this.#copyLogFromPeer(lost, { isIncomplete: lost.hasOtherEvents })))
      throw this.#stopOnLostHistory(lost);
    this.#historyLostError = undefined;
    this.#hasLostHistory = false;
    return this.#openOnce();
  }

  /** Replaces incomplete files with those of another node. Rejects with `error` if no other node has them. */
  async #replaceFiles(error: IncompleteLog): Promise<RunningLog> {
    const { start } = await readBinlogStart(this.#options.storage);
    if (!(await this.#copyLogFromPeer({ message: error.problem, start }, { isIncomplete: true }))) throw error;
    return this.#openOnce();
  }

  /** Stops the binlog. Continuing would omit committed transactions, so only the operator may decide that. */
  #stopOnLostHistory({ message }: HistoryLostError): Error {
    const error = new Error(
      `${BINLOG_HISTORY_LOST} (${message}); run RESET MASTER, then give every consumer a new snapshot`,
    );
    if (!this.#hasLostHistory) this.#options.logger.error(`the binlog has stopped: ${error.message}`);
    this.#hasLostHistory = true;
    this.#isCopyingFromPeer = false;
    return error;
  }

  /**
   * Copies the missing files from another node. Returns false if no other node has the binlog. Rejects while a node
   * that may have it is unreachable.
   */
  async #copyLogFromPeer(
    { message, start }: Pick<HistoryLostError, 'message' | 'start'>,
    { isIncomplete = false } = {},
  ): Promise<boolean> {
    const { others, logger, storage } = this.#options;
    const record = await readBinlogStart(storage);
    // A new binlog was started in the meantime.
    if (record.start.after !== start.after) return true;
    if (others === undefined) return false;
    this.#isCopyingFromPeer = true;
    try {
      await copyLogFromPeer({ ...this.#options, ...this.#options.env, ...record, isIncomplete }, others.log);
      logger.warn(`${message}; copied the missing files from another binlog node`);
      return true;
    } catch (error) {
      if (!(error instanceof SqlError) || (await others.areExpected())) throw error;
      return false;
    }
  }

  async #openOnce(): Promise<RunningLog> {
    const { storage, settings } = this.#options;
    const { start } = await readBinlogStart(storage);
    const set = start.settings === undefined ? await storage.getLatest(binlogSettingsKey) : undefined;
    const first = start.settings ?? (set === undefined ? settings : decodeBinlogSettings(set));
    // A forked log replays the settings that were committed before its start record, and their side logs are abandoned.
    const isAbandoned = (side: SecondaryBinlog): boolean =>
      start.forks !== undefined && BigInt(side.start.after) < BigInt(start.after);
    const used = (set: BinlogSettings): void =>
      this.#sideLogs.applySettings(set.sides?.some(isAbandoned) ? first : set);
    const pipeline = await Pipeline.open({ ...this.#options, used }, start, first);
    used(pipeline.files.settings);
    const served = servePipeline(pipeline, this.#options, this.serverUuid);
    this.#currentLog = { pipeline, served, start };
    this.#isCopyingFromPeer = false;
    return this.#currentLog;
  }

  /** Reopens the pipeline whenever it ends. */
  async #run(): Promise<void> {
    while (!this.#isClosed) {
      try {
        const { pipeline } = await this.#opening;
        await withResource(pipeline, () => pipeline.ended);
      } catch (error) {
        if (this.#isClosed) return;
        // Every node that joins late is outrun. The next attempt logs whether it could copy the files or has to stop.
        if (error instanceof HistoryLostError) this.#historyLostError = error;
        else if (!this.#hasLostHistory)
          this.#options.logger.error({ err: error }, 'failed to write the binlog; will retry');
        await this.#pauseBeforeRetry();
      }
      if (!this.#isClosed) this.#opening = this.#open();
    }
  }

  /** A pipeline learns of RESET MASTER through its change feed. If that is held up, the pipeline has to be ended here. */
  async #applyBinlogReset(): Promise<void> {
    const running = this.#currentLog;
    if (running?.pipeline.feedStall === undefined) return;
    const { start } = await readBinlogStart(this.#options.storage);
    if (start.after !== running.start.after) await running.pipeline.close();
  }

  #pauseBeforeRetry(): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#options.env.timers.after(RETRY_MS, resolve);
      this.#cancelRetryPause = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  async #servedLog(limitMs = CATCH_UP_TIMEOUT_MS): Promise<ServedLog> {
    try {
      const running = await withTimeout(this.#options.env.timers, limitMs, this.#opening);
      if (running === undefined) throw new Error('the binlog is still being opened');
      return running.served;
    } catch (error) {
      const reason = messageOf(error);
      throw sqlErrors.binlogLoggingImpossible(`the binlog is not being written: ${reason}`);
    }
  }

  /** Runs a request. If the current binlog ends in the meantime, the request is retried on its successor. */
  async #withMainLog<T>(question: (served: ServedLog) => Promise<T>): Promise<T> {
    const opening = this.#opening;
    const served = await this.#servedLog();
    try {
      return await question(served);
    } catch (error) {
      const { pipeline } = await opening;
      const isOver = pipeline.isClosed || error instanceof ChangesCollectedError;
      if (!isOver || this.#isClosed) throw error;
      await pipeline.ended.catch(reportIfBug);
      while (this.#opening === opening && !this.#isClosed) await pause(this.#options.env.timers, REOPEN_POLL_MS);
      return this.#withMainLog(question);
    }
  }

  // ---- the BinaryLog interface
  // ----------------------------------------------------------------------------------------

  get serverUuid(): string {
    return this.#options.forker?.serverUuid ?? this.#options.serverUuid;
  }

  get written(): LogStatus {
    return this.#currentLog?.served.written ?? EMPTY_STATUS;
  }

  async status(at?: Ts, log = ''): Promise<LogStatus> {
    // The main binlog applies the settings, which may have removed or restarted the side log.
    if (mayBeSecondaryLog(log)) await this.#withMainLog((served) => served.status());
    return this.#withNamedLog(log, (served) => served.status(at));
  }

  /** Runs a request on the named side log, or else on the main binlog. */
  async #withNamedLog<T>(name: string, question: (served: ServedLog) => Promise<T>): Promise<T> {
    const side = await this.#sideLog(name);
    if (side === undefined) return this.#withMainLog(question);
    try {
      return await question(side);
    } catch (error) {
      if (!(error instanceof ChangesCollectedError) || this.#options.others === undefined) throw error;
      // The side log is reopened with the files of another node.
      return question((await this.#sideLog(name)) ?? side);
    }
  }

  /**
   * Returns the side log with this name, after the main binlog has caught up with the settings that define the side
   * logs.
   */
  async #sideLog(name: string): Promise<ServedLog | undefined> {
    const known = this.#sideLogs.of(name);
    if (known !== undefined || !mayBeSecondaryLog(name)) return known;
    await this.#withMainLog((served) => served.status());
    return this.#sideLogs.of(name);
  }

  files(log = '', options?: { readonly mayLag: boolean }): Promise<readonly LogFile[]> {
    return this.#withNamedLog(log, (served) => served.files(log, options));
  }

  async *events(from: Partial<LogPosition>): AsyncIterable<ShowBinlogEventsRow> {
    yield* ((await this.#sideLog(from.file ?? '')) ?? (await this.#servedLog())).events(from);
  }

  purge(until: { readonly file: string } | { readonly beforeMs: number }): Promise<void> {
    return this.#withNamedLog('file' in until ? until.file : '', (served) => served.purge(until));
  }

  async dump(request: DumpRequest, client: DumpClient): Promise<void> {
    const limitMs = request.onLag === 'fail' ? MAX_LAG_MS : CATCH_UP_TIMEOUT_MS;
    return ((await this.#sideLog(request.file)) ?? (await this.#servedLog(limitMs))).dump(request, client);
  }
}

/** Returns the timestamp after which GC must keep versions for the binlog. Until its node is open, GC must keep all. */
export function gcLimitOf(node: BinlogNode | undefined): Ts | undefined {
  return node?.hasLostHistory === true ? undefined : (node?.neededAfter ?? NO_TS);
}
