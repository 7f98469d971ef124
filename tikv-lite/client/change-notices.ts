/**
 * Change notices, which let processes wait for changes of shared records instead of polling them. A writer publishes a
 * topic through PD after its commit, and the tasks that follow the topic read the records again.
 *
 * Notices only shorten delays, and correctness never depends on them. One is lost if its writer dies right after the
 * commit, so every task still polls at a long interval. Tasks poll at their short interval while PD is unreachable or
 * has no notices (TiKV's PD).
 */

import { PeriodicTask, type Timers, type ValueOrPromise } from '../../base/index.ts';
import { type COLUMNAR_NODES_TOPIC, type NotificationCursor, type PdAdmin, PdError } from '../../pd/index.ts';

export type NoticeTopic =
  /** The schema version, table claims, explicit locks, and requests between gateways. */
  | 'schema'
  /** A gateway has registered or was removed. */
  | 'gateways'
  /** Accounts, binlog settings, resource groups and plan bindings. */
  | 'settings'
  | 'xa'
  /** The position and the GTID sets of the binlog. */
  | 'binlog'
  | typeof COLUMNAR_NODES_TOPIC;

/** The delay before a request is repeated if PD was unreachable, and if it rejected the request. */
const RETRY_MS = 500;
const REJECTED_RETRY_MS = 30_000;

interface Subscriber {
  readonly topics: readonly string[];
  notified(): void;
}

export class ChangeNotices {
  readonly #pd: PdAdmin;
  readonly #subscribers: Subscriber[] = [];
  readonly #longPolls: PeriodicTask;
  readonly #publishTask: PeriodicTask;
  readonly #unpublished = new Set<NoticeTopic>();
  /** Undefined unless the last long poll succeeded. */
  #cursor: NotificationCursor | undefined;

  constructor(pd: PdAdmin, timers: Timers) {
    this.#pd = pd;
    let pauseMs = 0;
    this.#longPolls = new PeriodicTask({
      timers,
      intervalMs: () => (this.#cursor === undefined ? pauseMs : 0),
      round: () => this.#longPoll(),
      failed: (error) => {
        pauseMs = isRejection(error) ? REJECTED_RETRY_MS : RETRY_MS;
        const wasLive = this.isLive;
        this.#cursor = undefined;
        if (wasLive) this.#notify(null);
      },
    });
    this.#publishTask = new PeriodicTask({
      timers,
      intervalMs: () => (this.#unpublished.size > 0 ? RETRY_MS : Number.POSITIVE_INFINITY),
      round: () => this.#publishAll(),
    });
    this.#publishTask.start();
  }

  /** True if changes are announced, so that tasks need not poll. */
  get isLive(): boolean {
    return this.#cursor !== undefined;
  }

  /** Announces a committed change in the background. Topics that are published close together share a request. */
  publish(topic: NoticeTopic): void {
    this.#unpublished.add(topic);
    this.#publishTask.wake();
  }

  /** Calls `notified` when one of the topics is published, when a notice may have been missed, and when `isLive` changes. */
  subscribe(topics: readonly NoticeTopic[], notified: () => void): void {
    if (this.#subscribers.push({ topics, notified }) === 1) this.#longPolls.start();
  }

  /** Makes one last attempt to publish what is pending, unless PD is known to be unreachable. */
  async close(): Promise<void> {
    this.#longPolls.close();
    this.#publishTask.close();
    if (this.#subscribers.length > 0 && this.#cursor === undefined) return;
    await this.#publishTask.untilIdle();
    await this.#publishAll();
  }

  async #longPoll(): Promise<void> {
    const { cursor, topics } = await this.#pd.ask({ kind: 'await-notices', after: this.#cursor });
    this.#cursor = cursor;
    this.#notify(topics);
  }

  /** Null stands for all topics. */
  #notify(published: readonly string[] | null): void {
    for (const { topics, notified } of this.#subscribers)
      if (published === null || topics.some((topic) => published.includes(topic))) notified();
  }

  async #publishAll(): Promise<void> {
    const topics = [...this.#unpublished];
    if (topics.length === 0) return;
    this.#unpublished.clear();
    try {
      await this.#pd.ask({ kind: 'publish-notices', topics });
    } catch (error) {
      if (!isRejection(error)) for (const topic of topics) this.#unpublished.add(topic);
    }
  }
}

function isRejection(error: unknown): boolean {
  return error instanceof PdError && error.kind !== 'unavailable';
}

export interface NotifiedTaskOptions {
  readonly timers: Timers;
  readonly notices: ChangeNotices | undefined;
  readonly topics: readonly NoticeTopic[];
  /** The interval without live notices, and after a failed round. */
  readonly pollMs: number;
  /** Returns the interval with live notices. A task that has work in progress returns `pollMs`. */
  readonly notifiedMs: () => number;
  /** The delay between a notice and the round, which limits how often a frequent topic runs it. The default is 0. */
  readonly delayMs?: number;
  readonly round: () => ValueOrPromise<void>;
  readonly failed?: (error: unknown) => void;
}

/** The usual interval of a task with live notices, which bounds the delay that a lost notice causes. */
export const LOST_NOTICE_MS = 15_000;

/** Returns a task that runs after a notice, and polls only if it cannot rely on notices. The caller starts it. */
export function noticeTriggeredTask(options: NotifiedTaskOptions): PeriodicTask {
  const { timers, notices, pollMs, notifiedMs, round } = options;
  const task: PeriodicTask = new PeriodicTask({
    timers,
    intervalMs: () => (notices?.isLive === true ? notifiedMs() : pollMs),
    round,
    failed: (error) => {
      options.failed?.(error);
      task.wake(pollMs);
    },
  });
  notices?.subscribe(options.topics, () => task.wake(options.delayMs));
  return task;
}
