/**
 * Keeps a binlog node in the current history of its cluster. An unsafe recovery may lose transactions that consumers have
 * received, so it changes the server UUID. The node then stops writing, and forks the log before it continues.
 */

import { type Env, pause, reportIfBug, type Ts } from '../../base/index.ts';
import { SqlError } from '../../engine/index.ts';
import type { BinlogStart } from '../../sql/index.ts';
import type { ChangeFeed, FeedSubscription } from '../../tikv-lite/index.ts';
import type { BinlogOptions, LogForker } from '../binlog-node.ts';
import { readCheckpoint } from '../files/checkpoint.ts';
import { cutFilesAtFork } from '../files/fork-files.ts';
import { fileNumbers } from '../files/listed-files.ts';
import { ignoreDamage } from '../format/event-reader.ts';
import { HistoryForkedError } from '../pipeline.ts';
import { readBinlogStart } from '../start-record.ts';
import { copyLogFromPeer, type PeerBinlogNodes } from '../take-over.ts';
import { recordFork } from './record-fork.ts';

export interface History {
  readonly serverUuid: string;
  /** The recovery that started this history has replaced regions by empty ones. */
  readonly hasLostRegions: boolean;
}

export interface HistorySource {
  /** Returns undefined while a recovery is running or the cluster does not respond. */
  current(): Promise<History | undefined>;
  gcSafePoint(): Promise<Ts>;
}

/** How long a check of the history stays valid. The outage that precedes a recovery stalls the feed for longer. */
const CHECK_VALID_MS = 2000;
const RETRY_MS = 200;

export class ClusterForker implements LogForker {
  readonly #env: Pick<Env, 'clock' | 'timers'>;
  readonly #source: HistorySource;
  #isClosed = false;
  serverUuid: string | undefined;
  isAskingPeers = false;

  constructor(env: Pick<Env, 'clock' | 'timers'>, source: HistorySource) {
    this.#env = env;
    this.#source = source;
  }

  close(): void {
    this.#isClosed = true;
  }

  /** Returns a feed whose subscriptions end instead of passing on a resolved ts of a later history. */
  guard(feed: ChangeFeed): ChangeFeed {
    return { subscribe: (request) => this.#subscribe(feed, request) };
  }

  #subscribe(feed: ChangeFeed, request: Parameters<ChangeFeed['subscribe']>[0]): FeedSubscription {
    const { listener, failed } = request;
    const { clock } = this.#env;
    const { serverUuid } = this;
    let validUntilMs = Number.NEGATIVE_INFINITY;
    let newestTs = request.after;
    let isChecking = false;
    const check = async (ts: Ts): Promise<void> => {
      isChecking = true;
      const beganMs = clock.monotonicMs();
      if ((await this.#history()).serverUuid !== serverUuid) throw new HistoryForkedError();
      isChecking = false;
      validUntilMs = beganMs + CHECK_VALID_MS;
      listener.resolved(ts);
      if (newestTs > ts) resolved(newestTs);
    };
    const resolved = (ts: Ts): void => {
      newestTs = ts;
      if (clock.monotonicMs() < validUntilMs) listener.resolved(ts);
      else if (!isChecking) check(ts).catch((error: Error) => (this.#isClosed ? reportIfBug(error) : failed(error)));
    };
    return feed.subscribe({ ...request, listener: { changes: (changes) => listener.changes(changes), resolved } });
  }

  async #history(): Promise<History> {
    while (!this.#isClosed) {
      const history = await this.#source.current();
      if (history !== undefined) return history;
      await pause(this.#env.timers, RETRY_MS);
    }
    throw new Error('the binlog was closed');
  }

  async prepare(options: BinlogOptions, closeSideLogs: () => Promise<void>): Promise<void> {
    const { storage, env, directory } = options;
    const { serverUuid: uuid, hasLostRegions } = await this.#history();
    const readStart = async (): Promise<BinlogStart> => (await readBinlogStart(storage)).start;
    let start = await readStart();
    const needsFork = (): boolean => start.uuid !== uuid;
    if (uuid !== this.serverUuid || needsFork()) await closeSideLogs();
    this.serverUuid = uuid;
    if (needsFork() && (await readCheckpoint(env.disk, directory).catch(ignoreDamage)) === undefined) {
      // A node that has the files finds a later fork point. It responds once it has recorded that.
      await this.#askPeers(options, (peer) => peer.files());
      start = await readStart();
    }
    if (needsFork()) {
      const safePoint = hasLostRegions ? undefined : await this.#source.gcSafePoint();
      await recordFork(options, { start, uuid, safePoint });
      start = await readStart();
    }
    if (start.forks !== undefined) await this.#obtainSharedFiles(options, start);
  }

  /** The files before a fork cannot be generated from the store, but consumers may still need them. */
  async #obtainSharedFiles(options: BinlogOptions, start: BinlogStart): Promise<void> {
    const { env, directory } = options;
    const { after, settings = options.settings } = start;
    const own = { ...options, ...env, start, startTs: BigInt(after) as Ts, settings };
    await env.disk.makeDirectory(directory);
    await cutFilesAtFork(own);
    if ((await fileNumbers(own)).length > 0) return;
    await this.#askPeers(options, (peer) => copyLogFromPeer(own, peer));
  }

  /** Does nothing if no other node serves the binlog. */
  async #askPeers({ others }: BinlogOptions, ask: (peer: PeerBinlogNodes['log']) => Promise<unknown>): Promise<void> {
    if (others === undefined) return;
    this.isAskingPeers = true;
    try {
      await ask(others.log);
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
    } finally {
      this.isAskingPeers = false;
    }
  }
}
