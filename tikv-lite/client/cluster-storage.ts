/** `Storage` over the stores of a cluster: regions are located through PD and called over the network. */

import { chain, type KeyRange, PeriodicTask, randomHex, type Ts, type ValueOrPromise } from '../../base/index.ts';
import { type PdClient, PdError } from '../../pd/index.ts';
import type { OwnStore } from '../txn/kv-service.ts';
import { ChangeNotices } from './change-notices.ts';
import { ClientStorage } from './client-storage.ts';
import { clusterOracle } from './cluster-oracle.ts';
import type { GcOptions } from './garbage-collector.ts';
import { COLOCATED_LOCK_TTL_MS, HeartBeats } from './heart-beats.ts';
import { LocalReads } from './local-reads/local-reads.ts';
import { rangesToScanForLocks } from './lock-scan-ranges.ts';
import { IntentAttacher } from './locks/intent-attacher.ts';
import { NodeStores } from './node-stores.ts';
import { OutageCauses } from './outage-causes.ts';
import { ReaderGcBarrier } from './reader-barrier.ts';
import { RegionCache, type RegionCacheOptions } from './region-cache.ts';
import { SafePointLease } from './safe-point-lease.ts';
import { SameZoneStores } from './same-zone-stores.ts';
import { hasPrewrittenLocks } from './settle-locks.ts';
import { TransactionError } from './storage.ts';
import { TikvStores } from './tikv-stores.ts';
import { shoalTraits } from './traits/shoal-traits.ts';
import { tikvTraits } from './traits/tikv-traits.ts';

export interface ClusterStorageOptions extends Omit<RegionCacheOptions, 'causes' | 'isNear'> {
  /** The store in this process, if it is a node. */
  readonly ownStore?: OwnStore | undefined;
  /** The stores are TiKV, which lacks Shoal's extensions. */
  readonly isTikv?: boolean | undefined;
  /** Transactions commit the order of their changes, which a binlog needs on TiKV (`order-records.ts`). */
  readonly recordsOrder?: boolean | undefined;
  /**
   * If set, this process runs garbage collection unless another one does, and protects its readers from it.
   */
  readonly gc?: GcOptions;
  readonly safePointTimes?: SafePointTimes;
  /** The zone of this process, matched against the `zone` label of stores for closest-replica reads. */
  readonly zone?: string | undefined;
}

/**
 * The timing of the safe point lease between gateways and the garbage collector. It must be the same on all gateways.
 */
export interface SafePointTimes {
  /** The interval at which PD is polled. */
  readonly pollMs: number;
  /** How long a response from PD stays valid. */
  readonly leaseMs: number;
  /** The delay between rejecting reads and removing versions. It exceeds the lease plus the longest call. */
  readonly graceMs: number;
}

/** client-go also polls every 10 s. The longest call takes a minute. */
export const SAFE_POINT_TIMES: SafePointTimes = { pollMs: 10_000, leaseMs: 60_000, graceMs: 125_000 };

/**
 * Returns immediately; the first request locates the regions. The caller remains responsible for closing `pd` and
 * `stores`.
 */
export function openClusterStorage(options: ClusterStorageOptions): ClusterStorage {
  return new ClusterStorage(options);
}

export class ClusterStorage extends ClientStorage {
  override readonly isTikv: boolean;
  readonly regions: RegionCache;
  readonly notices: ChangeNotices;
  readonly sequencer: PdClient | undefined;
  readonly #node: NodeStores | undefined;
  readonly #outageCauses: OutageCauses;
  readonly #pd: PdClient;
  readonly #safePointTimes: SafePointTimes;
  readonly #sameZoneStores: SameZoneStores | undefined;
  readonly #safePointPollTask: PeriodicTask;
  readonly #gcBarrier: ReaderGcBarrier | undefined;
  #safePointRequest: Promise<void> | undefined;

  constructor(options: ClusterStorageOptions) {
    const { pd, clock, timers, random, gc, isTikv = false, safePointTimes = SAFE_POINT_TIMES } = options;
    const near = options.zone === undefined ? undefined : new SameZoneStores(pd, timers, options.zone);
    const causes = new OutageCauses(clock, options.stores);
    const own = options.ownStore;
    const node = own && new NodeStores({ ...options, own });
    const stores = isTikv ? new TikvStores(options.stores) : (node ?? options.stores);
    const regions = new RegionCache({ ...options, stores, causes, isNear: (storeId) => near?.has(storeId) === true });
    const localReads = own && node && new LocalReads({ own, stores: node, leaders: regions, clock, timers });
    super({
      router: regions,
      intentAttacher: new IntentAttacher(regions, own),
      localReadRouter: localReads && ((ts) => localReads.routerAt(ts)),
      traits: isTikv ? tikvTraits(options.stores.tikvDialect) : shoalTraits({ kind: 'cluster' }),
      recordsOrder: options.recordsOrder === true,
      oracle: clusterOracle(pd, { timers, random }, causes),
      clock,
      timers,
      random,
      gc,
      authority: {
        pd,
        graceMs: safePointTimes.graceMs,
        rangesToScan: (safePoint) => rangesToScanForLocks(regions, safePoint, { asksStores: !isTikv }),
      },
      garbage: new SafePointLease(clock),
      heartBeats: new HeartBeats(
        timers,
        () => options.stores.sendKeepAlive?.() === true,
        node && COLOCATED_LOCK_TTL_MS,
      ),
    });
    this.isTikv = isTikv;
    this.regions = regions;
    this.notices = new ChangeNotices(pd, timers);
    this.sequencer = isTikv ? undefined : pd;
    this.#node = node;
    this.#outageCauses = causes;
    this.#sameZoneStores = near;
    this.#pd = pd;
    this.#safePointTimes = safePointTimes;
    const round = (): void => {
      this.#safePointRequest ??= this.#fetchSafePoint();
    };
    this.#safePointPollTask = new PeriodicTask({ timers, intervalMs: safePointTimes.pollMs, round });
    this.#safePointPollTask.start();
    if (gc === undefined) return;
    const name = `shoal-readers ${randomHex(random, 8)}`;
    const needed = (): Promise<Ts> => this.garbage.oldestRequiredTs();
    this.#gcBarrier = new ReaderGcBarrier({ pd, timers, name, intervalMs: gc.intervalMs, needed });
  }

  /** Also waits until the safe point is known, because every transaction begins here and must not read before that. */
  override currentTs(): ValueOrPromise<Ts> {
    // The lease may expire while the timestamp request waits for a new PD leader.
    return chain(super.currentTs(), (ts) =>
      this.context.garbage.isKnown ? ts : this.#waitForSafePoint().then(() => ts),
    );
  }

  /**
   * Retries as long as a timestamp request does, because another PD may be taking over. Rejects with TransactionError
   * 'unavailable'.
   */
  async #waitForSafePoint(): Promise<void> {
    const backOff = this.newBackOff();
    for (;;) {
      this.#safePointRequest ??= this.#fetchSafePoint();
      await this.#safePointRequest;
      if (this.context.garbage.isKnown) return;
      await backOff.wait('placement-driver', 'the safe point of garbage collection');
    }
  }

  /** On a node, the numbers of requests to its own store and to the others. */
  get storeRequestCounts(): Readonly<NodeStores['calls']> | undefined {
    return this.#node?.calls;
  }

  /** See `hasPrewrittenLocks`. */
  hasLocks(range: KeyRange, upTo: Ts): Promise<boolean> {
    return hasPrewrittenLocks(this.context, range, upTo);
  }

  outageCause(): string | undefined {
    return this.#outageCauses.current;
  }

  override async close(): Promise<void> {
    this.#safePointPollTask.close();
    this.#sameZoneStores?.close();
    await Promise.all([this.#gcBarrier?.close(), this.notices.close(), super.close()]);
    await this.#node?.close();
  }

  /** Fetches the safe point and renews its lease. If PD does not respond, nothing changes. */
  async #fetchSafePoint(): Promise<void> {
    const askedAtMs = this.context.clock.monotonicMs();
    try {
      const { txnSafePoint } = await this.#pd.getGcState();
      this.context.garbage.advance(txnSafePoint);
      this.context.garbage.renew(askedAtMs + this.#safePointTimes.leaseMs);
    } catch (error) {
      if (!(error instanceof PdError || error instanceof TransactionError)) throw error;
    } finally {
      this.#safePointRequest = undefined;
    }
  }
}
