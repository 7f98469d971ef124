/**
 * Runs one channel for one epoch. The receiver and the applier share a relay log, and each recovers from its failures
 * alone: the receiver connects again at the end of the log, and the applier starts again at the committed position.
 */

import { type Logger, recoverWith, withTimeout } from '../../../base/index.ts';
import { GtidSet, type SqlError, sqlErrors } from '../../../engine/index.ts';
import { hasReplicatedJob } from '../../schema/catalog/job-list.ts';
import { readProgress } from '../../schema/catalog/replica-progress.ts';
import type { SqlSessionFactory } from '../../session/dispatch/session-factory.ts';
import {
  type Channel,
  type ChannelError,
  type ChannelReport,
  editChannel,
  type StoredChannel,
  withNewFencingEpoch,
} from '../../session/replication/channels/channel-records.ts';
import { gtidsOf } from '../../session/replication/channels/channel-status.ts';
import { ReplicationFilter } from '../../session/replication/channels/replication-filter.ts';
import type { ServerContext } from '../../session/state/server-context.ts';
import type { ReplicaProgress } from '../../statement/replica-progress.ts';
import type { SourceTransaction, StreamDecoder } from '../../statement/source-stream.ts';
import { Applier } from './applier.ts';
import { ApplyFailure, isLockConflict, isTransient, sqlErrorOf } from './apply-failure.ts';
import { ChannelFilter } from './channel-filter.ts';
import { gtidText } from './channel-position.ts';
import { isDisplaced, isFatal, Receiver } from './receiver.ts';
import { RelayLog } from './relay-log.ts';

export interface RunningChannelOptions {
  readonly server: ServerContext;
  readonly sessions: SqlSessionFactory;
  readonly openDecoder: () => StreamDecoder;
  readonly logger: Logger | undefined;
  onApplied(channel: string, transactions: number): void;
  /** Called when the report or the channel's record has changed. */
  onChange(): void;
}

const RETRY_MS = 1000;
const JOB_POLL_MS = 200;
/** A timer cannot wait longer than 24 days, so long waits are taken in steps. */
const MAX_SLEEP_MS = 3_600_000;

export class RunningChannel {
  readonly epoch: string;
  /** Resolves when the run has ended. It never rejects. */
  readonly done: Promise<void>;
  readonly #options: RunningChannelOptions;
  readonly #channel: Channel;
  #isReceiving: boolean;
  #isStopped = false;
  #receiver: Receiver | undefined;
  #applier: Applier | undefined;
  #log: RelayLog | undefined;
  #logClosing: Promise<void> | undefined;
  readonly #sleepers = new Set<() => void>();
  #source = { serverId: 0, uuid: '' };
  /** The consecutive failures to connect, and the consecutive lock conflicts. */
  #failedConnectCount = 0;
  #lockConflictCount = 0;
  #wasDisplaced = false;
  #connectionError: ChannelError | undefined;
  #saveError: ChannelError | undefined;
  #retriedError: ChannelError | undefined;
  /** The transaction that is being retried, so that the lag grows meanwhile. */
  #retriedTransaction: ChannelReport['oldest'];

  constructor(options: RunningChannelOptions, { channel, progress }: StoredChannel) {
    this.#options = options;
    this.#channel = channel;
    this.#isReceiving = channel.receives;
    this.epoch = progress.epoch;
    this.done = this.#run();
  }

  get report(): ChannelReport {
    const [receiver, log] = [this.#receiver, this.#log];
    const source = receiver?.source ?? this.#source;
    return {
      epoch: this.epoch,
      isConnected: receiver?.isConnected === true,
      sourceId: source.serverId,
      sourceUuid: source.uuid,
      received: log?.received,
      receivedGtids: log?.gtids.toString() ?? '',
      queuedBytes: log?.bytes ?? 0,
      isFull: log?.isFull,
      oldest: this.#oldestUnappliedTransaction(),
      connectionError: this.#connectionError ?? this.#saveError,
      retriedError: this.#retriedError,
    };
  }

  #oldestUnappliedTransaction(): ChannelReport['oldest'] {
    const transaction = this.#applier?.applying ?? this.#log?.oldestTransaction;
    if (transaction === undefined) return this.#retriedTransaction;
    const committedMs = Math.round(transaction.seconds * 1000 + (this.#log?.source?.clockOffsetMs ?? 0));
    return { gtid: gtidText(transaction) ?? 'ANONYMOUS', committedMs };
  }

  /** Disconnects. The applier goes on with what has been received. */
  stopReceiving(): void {
    this.#isReceiving = false;
    this.#receiver?.close();
  }

  /** As in MySQL, DDL that has begun its work completes. At shutdown it is interrupted, and resumed later. */
  stop({ isShutdown }: { readonly isShutdown: boolean }): void {
    const applier = this.#applier;
    this.#isStopped = true;
    this.stopReceiving();
    applier?.stop();
    void this.closeLog();
    if (isShutdown) applier?.interruptStatement();
    else if (applier?.applying !== undefined) void this.#interruptUnlessBusy(applier);
  }

  /** Resolves when what was received is saved for the next run. It never rejects. */
  async closeLog(): Promise<void> {
    this.#receiver?.close();
    this.#logClosing ??= this.#log?.close();
    for (const wake of this.#sleepers) wake();
    await this.#logClosing;
  }

  /** A statement without a job may be waiting for a lock. It is fenced, so it could not commit anyway. */
  async #interruptUnlessBusy(applier: Applier): Promise<void> {
    const isAtWork = await hasReplicatedJob(this.#options.server.storage, this.#channel.name).catch(
      recoverWith(() => true),
    );
    if (!isAtWork) applier.interruptStatement();
  }

  async #sleep(delayMs: number): Promise<void> {
    if (this.#isStopped || this.#logClosing !== undefined) return;
    let wake = (): void => undefined;
    const woken = new Promise<void>((resolve) => {
      wake = resolve;
    });
    this.#sleepers.add(wake);
    await withTimeout(this.#options.server.env.timers, Math.min(delayMs, MAX_SLEEP_MS), woken);
    this.#sleepers.delete(wake);
  }

  async #run(): Promise<void> {
    while (!this.#isStopped && (this.#isReceiving || this.#channel.applies)) await this.#attempt(() => this.#runLog());
  }

  /** Returns the result of `work`, or undefined after it has handled a failure. */
  async #attempt<T>(work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      // If the failure cannot be recorded, the next attempt meets it again.
      if (!this.#isStopped) await this.#applierFailed(error).catch(recoverWith(() => this.#sleep(RETRY_MS)));
      return undefined;
    }
  }

  /** Returns the committed position, or undefined if the run has ended. */
  async #settledProgress(): Promise<ReplicaProgress | undefined> {
    const [{ storage }, { name }] = [this.#options.server, this.#channel];
    // DDL of an earlier applier moves the position if it succeeds, so its outcome must be known first.
    while (!this.#isStopped && (await hasReplicatedJob(storage, name))) await this.#sleep(JOB_POLL_MS);
    const progress = await readProgress(storage.snapshot(await storage.currentTs()), name);
    if (progress?.epoch !== this.epoch) this.stop({ isShutdown: false });
    return this.#isStopped ? undefined : progress;
  }

  async #executedGtids({ gtids }: ReplicaProgress): Promise<GtidSet> {
    return ((await this.#options.server.binlog?.status())?.executed ?? GtidSet.empty).union(gtidsOf(gtids));
  }

  async #runLog(): Promise<void> {
    const { server, openDecoder } = this.#options;
    const progress = await this.#settledProgress();
    if (progress === undefined) return;
    const onSave = (failure: SqlError | undefined): void => this.#onSave(failure);
    const log = new RelayLog({ server, channel: this.#channel.name, decoder: openDecoder(), onSave }, progress);
    await log.open(progress);
    if (this.#isStopped) return log.close();
    this.#log = log;
    const receiving = (async () => {
      while (this.#isReceiving && this.#logClosing === undefined)
        await this.#attempt(() => this.#receive(log, progress));
    })();
    if (!this.#channel.applies) await receiving;
    else while (!this.#isStopped && (await this.#attempt(() => this.#apply(log))) !== 'ended');
    await Promise.all([this.closeLog(), receiving]);
    [this.#log, this.#logClosing] = [undefined, undefined];
  }

  /** Receives on one connection. Whatever was applied after `opened` is among the log's GTIDs. */
  async #receive(log: RelayLog, opened: ReplicaProgress): Promise<void> {
    const { server, openDecoder } = this.#options;
    const { source } = this.#channel;
    const from =
      source.SOURCE_AUTO_POSITION === 1 ? (await this.#executedGtids(opened)).union(log.gtids) : log.received;
    if (!this.#isReceiving || this.#logClosing !== undefined) return;
    const decoder = openDecoder();
    const receiver = new Receiver(server, source, decoder, log);
    this.#receiver = receiver;
    const failure = await receiver.run(from, () => this.#onConnected(decoder));
    this.#source = receiver.source ?? this.#source;
    if (failure !== undefined) await this.#receiverFailed(failure, receiver.hasReceived);
  }

  /** Applies until the run stops, or until the log must be opened again because it lacks the next transaction. */
  async #apply(log: RelayLog): Promise<'ended'> {
    const { server, sessions } = this.#options;
    const channel = this.#channel;
    const progress = await this.#settledProgress();
    if (progress === undefined || !log.rewind(progress)) return 'ended';
    const executed = await this.#executedGtids(progress);
    if (this.#isStopped) return 'ended';
    const warn = (message: string): void => this.#options.logger?.warn(this.#logFields, message);
    const delayMs = channel.source.SOURCE_DELAY * 1000;
    const remainingMs = ({ seconds }: SourceTransaction): number =>
      seconds * 1000 + delayMs + (log.source?.clockOffsetMs ?? 0) - server.env.clock.nowMs();
    const applier = new Applier({
      ...{ server, sessions, progress, executed, warn },
      channel: channel.name,
      isRestore: false,
      input: { queue: log, decoder: log.decoder },
      filter: new ChannelFilter(new ReplicationFilter(channel.filter), warn),
      until: channel.until,
      ignoredServerIds: [server.globals.number('server_id'), ...channel.source.IGNORE_SERVER_IDS],
      delay: delayMs === 0 ? undefined : { remainingMs, sleep: (ms) => this.#sleep(ms) },
      onCommit: (transactions) => this.#onCommitted(transactions),
    });
    this.#applier = applier;
    // An error that concerned no transaction, such as an unreachable binlog, has passed.
    if (this.#retriedTransaction === undefined) this.#retriedError = undefined;
    try {
      if ((await applier.run()) === 'until') await this.#stopApplier(undefined);
      return 'ended';
    } finally {
      this.#retriedTransaction = applier.applying === undefined ? undefined : this.#oldestUnappliedTransaction();
      this.#applier = undefined;
    }
  }

  #onSave(failure: SqlError | undefined): void {
    // A save is interrupted if the run is fenced, which the next reconciliation finds out.
    if (failure?.errno === sqlErrors.queryInterrupted().errno) return;
    if (failure !== undefined && this.#saveError === undefined) {
      const fields = { ...this.#logFields, errno: failure.errno };
      this.#options.logger?.warn(fields, 'failed to write the relay log; will retry');
    }
    this.#saveError = failure && this.#channelError(failure.errno, `Relay log write failure: ${failure.message}`);
  }

  #onConnected({ defaults }: StreamDecoder): void {
    this.#failedConnectCount = 0;
    this.#connectionError = undefined;
    // An error from before the connection, such as an unreachable binlog, has passed.
    if (this.#retriedTransaction === undefined) this.#retriedError = undefined;
    this.#options.logger?.info(this.#logFields, 'connected to the replication source');
    if (defaults.systemTimeZone === undefined) {
      this.#options.logger?.warn(
        this.#logFields,
        "failed to identify the source's system time zone; replicated DDL and index expressions use this server's, until the global time_zone names the source's",
      );
    }
    this.#options.onChange();
  }

  #onCommitted(transactions: number): void {
    if (transactions > 0) this.#lockConflictCount = 0;
    [this.#retriedError, this.#retriedTransaction] = [undefined, undefined];
    this.#options.onApplied(this.#channel.name, transactions);
  }

  get #logFields(): { readonly channel: string; readonly source: string } {
    const { name, source } = this.#channel;
    return { channel: name, source: `${source.SOURCE_HOST}:${source.SOURCE_PORT}` };
  }

  #channelError(errno: number, message: string, gtid?: string): ChannelError {
    return { errno, message, gtid, atMs: this.#options.server.env.clock.nowMs() };
  }

  async #receiverFailed(failure: SqlError, wasConnected: boolean): Promise<void> {
    const { SOURCE_USER: user, SOURCE_RETRY_COUNT: limit, SOURCE_CONNECT_RETRY: seconds } = this.#channel.source;
    const { logger } = this.#options;
    const fields = { ...this.#logFields, errno: failure.errno, reason: failure.message };
    // The previous run may have requested its dump after this one, before it learned that it was fenced. That happens
    // only once, while another replica with the same identity displaces this one again.
    const mayBePreviousRun = isDisplaced(failure) && !this.#wasDisplaced;
    this.#wasDisplaced ||= mayBePreviousRun;
    if ((wasConnected && !isFatal(failure)) || mayBePreviousRun) {
      logger?.warn(fields, 'lost the connection to the replication source; will reconnect');
      return this.#sleep(RETRY_MS);
    }
    const message = isFatal(failure)
      ? failure.message
      : `Error connecting to source '${user}@${this.#logFields.source}'. This was attempt ${++this.#failedConnectCount}/${limit}, with a delay of ${seconds} seconds between attempts. Message: ${failure.message}`;
    const error = this.#channelError(failure.errno, message);
    if (isFatal(failure) || (limit > 0 && this.#failedConnectCount >= limit)) {
      logger?.error(fields, 'failed to read from the replication source; the receiver stops until START REPLICA');
      await this.#editStoredChannel((stored) => ({
        ...stored,
        channel: { ...stored.channel, receives: false, receiverError: error },
      }));
      return this.stopReceiving();
    }
    logger?.warn(fields, 'failed to connect to the replication source; will retry');
    this.#connectionError = error;
    this.#options.onChange();
    await this.#sleep(Math.max(1, seconds) * 1000);
  }

  async #applierFailed(failure: unknown): Promise<void> {
    const { server, logger } = this.#options;
    const reason = sqlErrorOf(failure);
    const isOfTransaction = failure instanceof ApplyFailure;
    const error = isOfTransaction
      ? this.#channelError(reason.errno, failure.message, failure.gtid)
      : this.#channelError(reason.errno, reason.message);
    // The message may quote data, so it is not logged.
    const fields = { ...this.#logFields, errno: error.errno, gtid: error.gtid };
    const isInterrupted = reason.errno === sqlErrors.queryInterrupted().errno;
    const isExhausted =
      isLockConflict(reason) && ++this.#lockConflictCount > server.globals.number('replica_transaction_retries');
    if (isOfTransaction && !isInterrupted && (!isTransient(reason) || isExhausted)) {
      if (!(await this.#stopApplier(error))) return;
      logger?.error(fields, 'failed to apply a replicated transaction; the applier stops, see SHOW REPLICA STATUS');
      return;
    }
    // An applier that was fenced is interrupted. The next attempt finds that out and ends the run.
    if (!isInterrupted) {
      logger?.warn(fields, 'failed to apply replicated transactions; will retry');
      this.#retriedError = error;
    }
    await this.#sleep(RETRY_MS);
  }

  /** Returns false if the channel has been stopped or taken over already. */
  async #stopApplier(applierError: ChannelError | undefined): Promise<boolean> {
    // The next run may begin on another gateway, and must find the transaction at which this one stops.
    await this.#log?.saveNow();
    const isOwn = await this.#editStoredChannel(({ channel, progress }, transaction) =>
      withNewFencingEpoch({ channel: { ...channel, applies: false, applierError }, progress }, transaction),
    );
    this.stop({ isShutdown: false });
    return isOwn;
  }

  async #editStoredChannel(
    edit: (...stored: Parameters<typeof withNewFencingEpoch>) => StoredChannel,
  ): Promise<boolean> {
    const edited = await editChannel(this.#options.server.storage, this.#channel.name, (stored, transaction) =>
      stored?.progress.epoch === this.epoch ? edit(stored, transaction) : undefined,
    );
    this.#options.onChange();
    return edited !== undefined;
  }
}
