/**
 * An in-memory store: one unreplicated region with no Raft log. Proposals are applied synchronously, unless they are first
 * written to a browser's storage. Everything above `RegionKv` (MVCC, locks, transactions, change feeds) is the same as in
 * any store.
 */

import {
  type Clock,
  defined,
  type KeyRange,
  NO_TS,
  type PairStore,
  type StoreId,
  type Timers,
  type Ts,
} from '../../base/index.ts';
import { PdError, type TimestampOracle, TimestampState } from '../../pd/index.ts';
import { type ClusterView, NO_STATISTICS, type RegionStatus } from '../client/cluster-view.ts';
import type { ChangeFeed } from '../feed/change-feed.ts';
import { RegionFeeds } from '../feed/region-feeds.ts';
import { feedOfStandaloneStore } from '../feed/standalone-feed.ts';
import type { KvReader, WriteOperation } from '../kv/kv-engine.ts';
import type { MemoryEngine } from '../kv/memory-engine.ts';
import { toKeyOperations } from '../kv/sorted-batch.ts';
import { encodeWrite } from '../raftstore/command-codec.ts';
import { singleReplicaRegion } from '../raftstore/open-store.ts';
import { INITIAL_INDEX, INITIAL_TERM } from '../raftstore/region.ts';
import type { RegionReplica } from '../raftstore/region-kv.ts';
import { RegionHost } from '../txn/region-host.ts';
import { readTimestampFloorMs, saveTimestampFloor } from './memory-copies.ts';
import { storeDescriptorOf } from './store-node.ts';
import { WriteThrough } from './write-through.ts';

export interface MemoryStoreOptions {
  /** The engine that holds the data. The store modifies it. */
  readonly engine: MemoryEngine;
  readonly clock: Clock;
  readonly timers: Timers;
  /** False turns off all caches and shortcuts (see tikv-lite/README.md). The default is true. */
  readonly shortcuts?: boolean | undefined;
  /** It must have the same contents as `engine`, and receives every change. Without it, the data ends with the process. */
  readonly durable?: PairStore | undefined;
  /** Delays writes, for tests. */
  readonly delay?: (() => Promise<void> | undefined) | undefined;
}

const STORE_ID = 1 as StoreId;
const REGION = singleReplicaRegion(STORE_ID);
const LOCAL_PEER = defined(REGION.peers[0], 'a region has a member');
const RESOLVED_PROMISE = Promise.resolve();

class MemoryRegion implements RegionReplica {
  readonly regionId = REGION.regionId;
  readonly region = REGION;
  readonly epoch = REGION.epoch;
  readonly regionRange = REGION.range;
  readonly peer = LOCAL_PEER;
  readonly leader = LOCAL_PEER;
  readonly isLeader = true;
  readonly hasLease = true;
  readonly term = INITIAL_TERM;
  readonly appliedIndex = INITIAL_INDEX;
  readonly lastApplied = { index: INITIAL_INDEX, term: INITIAL_TERM };
  readonly isInstalling = false;
  readonly isMerging = false;
  readonly installation = { count: 0 };
  /** Created for the first subscriber. */
  feeds: RegionFeeds | undefined;
  /** A timestamp above all commits that were applied while there were no feeds. */
  unobservedTs: Ts;
  readonly writeThrough: WriteThrough | undefined;
  readonly #engine: MemoryEngine;
  readonly #delay: MemoryStoreOptions['delay'];
  readonly #getTs: () => Ts;

  constructor({ engine, delay, durable }: MemoryStoreOptions, getTs: () => Ts) {
    this.#engine = engine;
    this.#delay = delay;
    this.#getTs = getTs;
    this.unobservedTs = getTs();
    this.writeThrough = durable && new WriteThrough(durable, this.regionId, getTs);
  }

  read(): KvReader {
    return this.#engine;
  }

  readApplied(): KvReader {
    return this.#engine;
  }

  readIndex(): Promise<KvReader> {
    return Promise.resolve(this.#engine);
  }

  confirmLeadership(): undefined {}

  learnCommitted(): void {}

  untilApplied(): Promise<void> {
    return RESOLVED_PROMISE;
  }

  propose(operations: readonly WriteOperation[], onApplied?: () => void): Promise<void> {
    if (this.writeThrough !== undefined)
      return this.writeThrough.write(toKeyOperations(operations), () => this.#apply(operations, onApplied));
    const delay = this.#delay?.();
    if (delay !== undefined) return delay.then(() => this.#apply(operations, onApplied));
    this.#apply(operations, onApplied);
    return RESOLVED_PROMISE;
  }

  #apply(operations: readonly WriteOperation[], onApplied: (() => void) | undefined): void {
    this.#engine.apply(operations);
    onApplied?.();
    if (this.feeds === undefined) this.unobservedTs = this.#getTs();
    else this.feeds.applied(this.regionId, operations, encodeWrite(this.epoch.version, operations));
  }

  async destroyRange(range: KeyRange): Promise<void> {
    await this.writeThrough?.write([{ kind: 'delete-range', range }], () => undefined);
    return this.#engine.destroyRange(range);
  }
}

export class MemoryStore {
  readonly host: RegionHost;
  readonly oracle: TimestampOracle;
  readonly feed: ChangeFeed;
  readonly cluster: ClusterView;
  readonly #options: MemoryStoreOptions;
  readonly #region: MemoryRegion;

  constructor(options: MemoryStoreOptions) {
    const { clock, timers, engine, shortcuts } = options;
    if (shortcuts === false) engine.disableShortcuts();
    this.#options = options;
    const state = new TimestampState(readTimestampFloorMs(engine), clock.nowMs());
    state.markBoundPersisted(Number.MAX_SAFE_INTEGER);
    const getTs = (): Ts => defined(state.take(state.nowMs(clock)), 'in-memory timestamps are always available');
    this.oracle = { getTs };
    this.host = new RegionHost({ timers, clock, oracle: this.oracle, shortcuts });
    this.#region = new MemoryRegion(options, getTs);
    this.host.adoptLeaderRegions([this.#region]);
    this.cluster = singleStoreClusterView(clock);
    this.feed = feedOfStandaloneStore({
      store: { storeId: STORE_ID, regions: [this.#region] },
      host: this.host,
      feeds: { connect: (subscriber) => this.#feeds().connect(subscriber) },
      pd: { getTs, getGcState: async () => ({ gcSafePoint: NO_TS, txnSafePoint: NO_TS }) },
      timers,
    });
  }

  /** Returns a copy-on-write clone of the current data, for another store. */
  copy(): MemoryEngine {
    const copy = this.#options.engine.copy();
    saveTimestampFloor(copy, this.oracle.getTs() as Ts);
    return copy;
  }

  /** Ends all waits and feeds. */
  async close(): Promise<void> {
    this.#region.feeds?.close();
    this.host.close();
    await this.#region.writeThrough?.untilIdle();
    await this.#options.engine.close();
  }

  #feeds(): RegionFeeds {
    const region = this.#region;
    if (region.feeds === undefined) {
      const { engine, timers } = this.#options;
      region.feeds = new RegionFeeds({
        host: this.host,
        oracle: this.oracle,
        timers,
        observedAfter: region.unobservedTs,
      });
      region.feeds.start({ engine, region: () => region });
    }
    return region.feeds;
  }
}

/** A cluster of one region, which is never split. */
function singleStoreClusterView(clock: Clock): ClusterView {
  const region: RegionStatus = {
    region: REGION,
    leader: LOCAL_PEER,
    keys: REGION.range,
    statistics: NO_STATISTICS,
  };
  const store = { ...storeDescriptorOf({ clock }, { address: '' }), storeId: STORE_ID };
  return {
    regions: async () => [region],
    stores: async () => [{ store, report: undefined, condition: 'up' }],
    split: async () => ({ regionIds: [], newRegions: 0 }),
    scatter: async () => undefined,
    ask: async () => {
      throw new PdError('invalid-value', 'a database in memory has no placement driver');
    },
  };
}
