/**
 * The CDC feed of a process in a simulated cluster. Its connections are streams: ordered and lossless until they break,
 * which each side detects on its own.
 */

import { feedOfCluster } from '../../../tikv-lite/feed/cluster-feed.ts';
import type { FeedEvent, FeedStream, FeedSubscriber } from '../../../tikv-lite/feed/region-feed.ts';
import type { ChangeFeed, ClusterStorage } from '../../../tikv-lite/index.ts';
import type { Host } from './host.ts';
import type { RemotePd } from './remote-pd.ts';
import type { StoreProcess } from './store-process.ts';
import type { ClusterWorld } from './world.ts';

const RESEND_MS = 40;
const PATIENCE_MS = 1500;
const SILENCE_MS = 400;
/** Small enough that prewrites spill to disk. */
const PENDING_BYTES = 1 << 13;

export function feedFor(
  cluster: ClusterWorld,
  host: Host,
  { pd, storage }: { readonly pd: RemotePd; readonly storage: ClusterStorage },
): ChangeFeed {
  return feedOfCluster({
    pd,
    timers: host.machine.timers,
    connect: (storeId, follower) => new Connection(cluster, host, cluster.store(storeId), follower),
    settleLocks: (range, upTo, isWanted) => storage.resolveLocks(range, upTo, isWanted),
    tikv: storage.isTikv
      ? { pendingBytes: PENDING_BYTES, hasLocks: (range, upTo) => storage.hasLocks(range, upTo) }
      : undefined,
  });
}

class Connection implements FeedStream, FeedSubscriber {
  readonly #cluster: ClusterWorld;
  readonly #host: Host;
  readonly #store: StoreProcess | undefined;
  readonly #life: number;
  readonly #follower: FeedSubscriber;
  readonly #stream: FeedStream | undefined;
  #isOpen = true;

  constructor(cluster: ClusterWorld, host: Host, store: StoreProcess | undefined, follower: FeedSubscriber) {
    this.#cluster = cluster;
    this.#host = host;
    this.#store = store;
    this.#life = store?.host.life ?? 0;
    this.#follower = follower;
    this.#stream = store?.life?.node.servedFeeds.connect(this);
    if (this.#stream === undefined) this.onStreamLost();
    else this.#watch();
  }

  register(request: Parameters<FeedStream['register']>[0]): void {
    this.#toStore((stream) => stream.register(request));
  }

  deregister(requestId: number): void {
    this.#toStore((stream) => stream.deregister(requestId));
  }

  requestResolvedTs(): void {
    this.#toStore((stream) => stream.requestResolvedTs());
  }

  notifyMinCommitTsPushed(transactions: Parameters<FeedStream['notifyMinCommitTsPushed']>[0]): void {
    this.#toStore((stream) => stream.notifyMinCommitTsPushed(transactions));
  }

  close(): void {
    this.#isOpen = false;
    if (this.#isSameLife) this.#stream?.close();
  }

  get #isSameLife(): boolean {
    return this.#store?.host.life === this.#life && this.#store.life !== undefined;
  }

  // The store's end.

  take(events: readonly FeedEvent[]): Promise<void> {
    const told = this.#store?.tell(events) ?? events;
    return new Promise((resolve) => {
      this.#send(this.#store?.host, this.#host, () => {
        Promise.resolve(this.#follower.take(told)).then(resolve, (error: unknown) => this.#cluster.fail(error));
      });
    });
  }

  onStreamLost(): void {
    if (!this.#isOpen) return;
    this.close();
    this.#host.machine.events.schedule(SILENCE_MS, () =>
      this.#follower.onStreamLost(new Error('the connection ended')),
    );
  }

  #watch(): void {
    this.#host.machine.events.schedule(SILENCE_MS, () => {
      if (!this.#isOpen) return;
      if (this.#isSameLife) this.#watch();
      else this.onStreamLost();
    });
  }

  #toStore(ask: (stream: FeedStream) => void): void {
    this.#send(this.#host, this.#store?.host, () => {
      if (this.#stream !== undefined && this.#isSameLife) ask(this.#stream);
    });
  }

  /** Sent again while the link is cut, for a while. */
  #send(from: Host | undefined, to: Host | undefined, arrive: () => void, waitedMs = 0): void {
    if (from === undefined || to === undefined) return;
    to.machine.events.schedule(waitedMs === 0 ? 1 : RESEND_MS, () => {
      if (!this.#isOpen) return;
      if (!this.#cluster.fabric.isCut(from, to)) arrive();
      else if (waitedMs > PATIENCE_MS) this.onStreamLost();
      else this.#send(from, to, arrive, waitedMs + RESEND_MS);
    });
  }
}
