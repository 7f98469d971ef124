/**
 * Runs the replication channels that this server owns. A started channel belongs to the gateway that holds its
 * lease (`job-lease.ts`), and another one claims it when that has ended.
 */

import { PeriodicTask, reportIfBug } from '../../../base/index.ts';
import { LOST_NOTICE_MS, noticeTriggeredTask } from '../../../tikv-lite/index.ts';
import { encodeRecord } from '../../metadata/json-records.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import {
  type ChannelReport,
  editChannel,
  leaseOf,
  readChannels,
  reportKey,
  type StoredChannel,
} from '../../session/replication/channels/channel-records.ts';
import { type ChannelStatus, type LocalChannels, statusOf } from '../../session/replication/channels/channel-status.ts';
import { RunningChannel, type RunningChannelOptions } from './channel-run.ts';

const POLL_MS = 1000;

export class ChannelRunner implements LocalChannels {
  /** The number of transactions that each channel has applied on this server. */
  readonly applied = new Map<string, number>();
  readonly #options: RunningChannelOptions;
  readonly #catalog: Catalog;
  readonly #pollTask: PeriodicTask;
  readonly #runningChannels = new Map<string, RunningChannel>();
  /** Runs that were stopped and may still be finishing a DDL statement. */
  readonly #stoppingChannels = new Set<RunningChannel>();
  /** The last report that was written for each channel. */
  readonly #lastPublishedReports = new Map<string, string>();
  #channels: readonly StoredChannel[] = [];
  #lastReconciliation: Promise<unknown> = Promise.resolve();

  constructor(catalog: Catalog, options: Omit<RunningChannelOptions, 'onApplied' | 'onChange'>) {
    this.#catalog = catalog;
    this.#options = {
      ...options,
      onApplied: (name, count) => void this.applied.set(name, (this.applied.get(name) ?? 0) + count),
      onChange: () => this.#pollTask.wake(),
    };
    const isActive = (): boolean => this.#channels.some(({ channel }) => channel.receives || channel.applies);
    const [timers, round] = [options.server.env.timers, (): Promise<void> => this.#queueReconciliation()];
    this.#pollTask =
      catalog.isShared || catalog.storage.notices !== undefined
        ? noticeTriggeredTask({
            ...{ timers, round, notices: catalog.storage.notices, topics: ['settings', 'gateways'], pollMs: POLL_MS },
            notifiedMs: () => (isActive() ? POLL_MS : LOST_NOTICE_MS),
          })
        : new PeriodicTask({
            ...{ timers, round, failed: () => this.#pollTask.wake(POLL_MS) },
            intervalMs: () => (isActive() ? POLL_MS : Number.POSITIVE_INFINITY),
          });
  }

  start(): void {
    this.#pollTask.startNow();
  }

  async refresh(): Promise<void> {
    this.#pollTask.wake(POLL_MS);
    await this.#queueReconciliation();
  }

  reportOf(channel: string): ChannelReport | undefined {
    return this.#runningChannels.get(channel)?.report;
  }

  /** The channels as of the last round, except those that run on another gateway. */
  get statuses(): readonly ChannelStatus[] {
    const nowMs = this.#options.server.env.clock.nowMs();
    return this.#channels
      .filter(({ channel }) => this.#runningChannels.has(channel.name) || !(channel.receives || channel.applies))
      .map((stored) => statusOf(stored, this.reportOf(stored.channel.name), nowMs));
  }

  /** The channels stay started, so another gateway or the next start resumes them. */
  async close(): Promise<void> {
    this.#pollTask.close();
    await this.#lastReconciliation;
    const runs = [...this.#runningChannels.values(), ...this.#stoppingChannels];
    for (const run of runs) run.stop({ isShutdown: true });
    await Promise.all(runs.map(({ done }) => done));
  }

  /** Rounds run one at a time, whether a timer or a statement asks for them. */
  #queueReconciliation(): Promise<void> {
    const round = this.#lastReconciliation.then(() =>
      this.#pollTask.isClosed ? undefined : this.#reconcileChannels(),
    );
    this.#lastReconciliation = round.catch(reportIfBug);
    return round;
  }

  async #reconcileChannels(): Promise<void> {
    const { storage } = this.#catalog;
    const stored = await readChannels(storage.snapshot(await storage.currentTs()));
    for (const [name, run] of this.#runningChannels) {
      const found = stored.find(({ channel }) => channel.name === name);
      if (found?.progress.epoch !== run.epoch) await this.#stopChannel(name, run);
      else if (!found.channel.receives) run.stopReceiving();
    }
    const current: StoredChannel[] = [];
    for (const each of stored) current.push((await this.#acquireChannel(each)) ?? each);
    this.#channels = current;
    for (const name of this.applied.keys())
      if (!stored.some(({ channel }) => channel.name === name)) this.applied.delete(name);
    for (const [name, run] of this.#runningChannels) await this.#publishReport(name, run.report);
  }

  /** Resolves when the next run can find what this one has received. */
  #stopChannel(name: string, run: RunningChannel): Promise<void> {
    this.#runningChannels.delete(name);
    this.#lastPublishedReports.delete(name);
    this.#stoppingChannels.add(run);
    run.stop({ isShutdown: false });
    void run.done.then(() => this.#stoppingChannels.delete(run));
    return run.closeLog();
  }

  /** Starts a channel here if it should run and no live gateway runs it. Returns its new records. */
  async #acquireChannel(found: StoredChannel): Promise<StoredChannel | undefined> {
    const { storage, leases } = this.#catalog;
    const { name, receives, applies } = found.channel;
    if (!(receives || applies) || this.#runningChannels.has(name)) return undefined;
    // Locking the records would delay the applier of a live holder, so first look without locks.
    if ((await inTransaction(storage, (transaction) => leases.acquire(transaction, leaseOf(found)))) === undefined)
      return undefined;
    const claimed = await editChannel(storage, name, async (stored, transaction) => {
      if (stored?.progress.epoch !== found.progress.epoch) return undefined;
      const lease = await leases.acquire(transaction, leaseOf(stored));
      return (
        lease && {
          channel: { ...stored.channel, owner: lease.owner },
          progress: { ...stored.progress, epoch: lease.epoch },
        }
      );
    });
    if (claimed === undefined || claimed === null) return undefined;
    this.#runningChannels.set(name, new RunningChannel(this.#options, claimed));
    return claimed;
  }

  /** A single server reads its reports from memory, so it stores only what outlasts a run: the source's identity. */
  async #publishReport(name: string, current: ChannelReport): Promise<void> {
    const { storage, isShared } = this.#catalog;
    const { sourceId, sourceUuid } = current;
    if (!isShared && sourceId === 0) return;
    const value = encodeRecord(
      isShared ? current : { epoch: '', isConnected: false, sourceId, sourceUuid, receivedGtids: '', queuedBytes: 0 },
    );
    if (this.#lastPublishedReports.get(name) === value.toString()) return;
    await inTransaction(storage, (transaction) => void transaction.put(reportKey(name), value));
    this.#lastPublishedReports.set(name, value.toString());
  }
}
