/** `Storage` over the stores of a cluster: regions are found with the placement driver and called over the network. */

import { type Clock, PeriodicTask, type Random, type Timers, type Ts, type ValueOrPromise } from '../../base/index.ts';
import { type PdClient, PdError } from '../../pd/index.ts';
import type { StoreClient } from '../txn/kv-service.ts';
import { BackOff } from './back-off.ts';
import { ClientStorage } from './client-storage.ts';
import { ClusterOracle } from './cluster-oracle.ts';
import { GarbageBound } from './garbage-bound.ts';
import type { GcOptions } from './garbage-collector.ts';
import { NearStores } from './near-stores.ts';
import { ReaderBarrier } from './reader-barrier.ts';
import { RegionCache } from './region-cache.ts';

export interface ClusterStorageOptions {
  readonly pd: PdClient;
  readonly stores: StoreClient;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /** The stores are TiKV's own: TiKV computes, too, but not to the letter what MySQL does. */
  readonly isTikv?: boolean | undefined;
  /** With it this process collects garbage, beside any others that do, and protects its readers from them. */
  readonly gc?: GcOptions;
  readonly safePointTimes?: SafePointTimes;
  /** Where this process stands, as the label `zone` of stores says of them; for reads of the closest replicas. */
  readonly zone?: string | undefined;
}

/** How a gateway and whoever collects garbage keep out of each other's way; the same in all gateways of a cluster. */
export interface SafePointTimes {
  /** The placement driver is asked so often. */
  readonly pollMs: number;
  /** An answer is good for so long. */
  readonly leaseMs: number;
  /** From the refusal of reads to the removal of versions: longer than a lease and the longest call together. */
  readonly graceMs: number;
}

/** client-go asks every 10 s, too; the longest call takes a minute. */
const SAFE_POINT_TIMES: SafePointTimes = { pollMs: 10_000, leaseMs: 60_000, graceMs: 125_000 };

/** Opens at once; the first call finds the regions. `pd` and `stores` stay the caller's to close. */
export function openClusterStorage(options: ClusterStorageOptions): ClusterStorage {
  return new ClusterStorage(options);
}

export class ClusterStorage extends ClientStorage {
  readonly regions: RegionCache;
  readonly #pd: PdClient;
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #random: Random;
  readonly #garbage: GarbageBound;
  readonly #times: SafePointTimes;
  readonly #near: NearStores | undefined;
  readonly #polls: PeriodicTask;
  readonly #barrier: ReaderBarrier | undefined;
  #asking: Promise<void> | undefined;

  constructor(options: ClusterStorageOptions) {
    const { pd, clock, timers, random, gc, safePointTimes = SAFE_POINT_TIMES } = options;
    const near = options.zone === undefined ? undefined : new NearStores(pd, timers, options.zone);
    const regions = new RegionCache({ ...options, isNear: (storeId) => near?.has(storeId) === true });
    const oracle = new ClusterOracle(pd, timers, random);
    const garbage = new GarbageBound(clock);
    const authority = {
      advanceTxnSafePoint: (target: Ts) => pd.advanceTxnSafePoint(target),
      advanceGcSafePoint: (target: Ts) => pd.advanceGcSafePoint(target),
      gcSafePoint: async () => (await pd.getGcState()).gcSafePoint,
      graceMs: safePointTimes.graceMs,
    };
    super({
      router: regions,
      isTikv: options.isTikv,
      oracle,
      clock,
      timers,
      random,
      gc,
      authority,
      garbage,
      tellAlive: () => options.stores.tellAlive?.() === true,
    });
    this.regions = regions;
    this.#near = near;
    this.#pd = pd;
    this.#clock = clock;
    this.#timers = timers;
    this.#random = random;
    this.#garbage = garbage;
    this.#times = safePointTimes;
    const round = (): void => {
      this.#asking ??= this.#askSafePoint();
    };
    this.#polls = new PeriodicTask({ timers, intervalMs: safePointTimes.pollMs, round });
    this.#polls.start();
    if (gc === undefined) return;
    const name = `shoal-readers ${Buffer.from(random.bytes(8)).toString('hex')}`;
    const needed = (): Promise<Ts> => this.garbage.neededTs();
    this.#barrier = new ReaderBarrier({ pd, timers, name, intervalMs: gc.intervalMs, needed });
  }

  /** Nobody reads before the safe point is known: that is seen to here, where every transaction begins. */
  override currentTs(): ValueOrPromise<Ts> {
    const ts = super.currentTs();
    if (this.#garbage.isKnown) return ts;
    return Promise.all([ts, this.#untilSafePoint()]).then(([known]) => known);
  }

  /** As patient as with timestamps: another placement driver may be taking over. Rejects with TransactionError 'unavailable'. */
  async #untilSafePoint(): Promise<void> {
    const backOff = new BackOff({ timers: this.#timers, random: this.#random });
    for (;;) {
      this.#asking ??= this.#askSafePoint();
      await this.#asking;
      if (this.#garbage.isKnown) return;
      await backOff.wait('placement-driver', 'the safe point of garbage collection');
    }
  }

  override async close(): Promise<void> {
    this.#polls.close();
    this.#near?.close();
    await Promise.all([this.#barrier?.close(), super.close()]);
  }

  /** Without an answer everything stays as it is. */
  async #askSafePoint(): Promise<void> {
    const askedAtMs = this.#clock.monotonicMs();
    try {
      const { txnSafePoint } = await this.#pd.getGcState();
      this.#garbage.advance(txnSafePoint);
      this.#garbage.renew(askedAtMs + this.#times.leaseMs);
    } catch (error) {
      if (!(error instanceof PdError)) throw error;
    } finally {
      this.#asking = undefined;
    }
  }
}
