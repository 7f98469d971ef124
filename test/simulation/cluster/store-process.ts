/** One store of a simulated cluster: its machine, its restarts, and the state that checks can inspect. */

import {
  type Disk,
  DiskError,
  defined,
  isPromise,
  type Key,
  type KvPair,
  type PeerId,
  type Random,
  type RegionId,
  type StoreId,
} from '../../../base/index.ts';
import type { PdClient } from '../../../pd/index.ts';
import type { Entry } from '../../../raft/index.ts';
import type { FeedEvent } from '../../../tikv-lite/feed/region-feed.ts';
import {
  type KvEngine,
  openStoreNode,
  type RegionMessage,
  type Store,
  type StoreNode,
  type StoreTransport,
} from '../../../tikv-lite/index.ts';
import { FAMILIES, type Family, familyRange } from '../../../tikv-lite/mvcc/keys.ts';
import type { RaftLog } from '../../../tikv-lite/raftstore/log/raft-log.ts';
import { openRaftLog } from '../../../tikv-lite/raftstore/log/replay.ts';
import { Peer } from '../../../tikv-lite/raftstore/peer/peer.ts';
import type { SplitLimits } from '../../../tikv-lite/raftstore/split-checker.ts';
import type { PdWorker } from '../../../tikv-lite/server/pd-worker.ts';
import type { DeadlockClient } from '../../../tikv-lite/txn/deadlock-service.ts';
import type { KvService, OwnStore } from '../../../tikv-lite/txn/kv-service.ts';
import type { LeaderCheckClient } from '../../../tikv-lite/txn/leader-check.ts';
import { LockTable } from '../../../tikv-lite/txn/lock-table.ts';
import { TIKV_ADAPTER } from '../../tikv/imitation/adapter.ts';
import { CrashableEngine } from '../../tikv-lite/kv/crashable-engine.ts';
import { FaultEngine } from '../../tikv-lite/kv/fault-engine.ts';
import type { Fabric } from './fabric.ts';
import { hangingWith } from './hanging-engine.ts';
import type { Host } from './host.ts';
import type { ClusterMarks } from './marks.ts';
import type { PdProcesses } from './pd-processes.ts';
import { RemotePd } from './remote-pd.ts';
import { withSlowReads } from './slow-reads.ts';

const DIRECTORY = '/data';
const SEGMENT_BYTES = 1 << 18;

/** The parts of a store that a run may replace by faulty ones; the defaults are the production parts. */
export interface StoreComponents {
  disk(disk: Disk, random: Random): Disk;
  engine(engine: KvEngine, random: Random): KvEngine;
  log(log: RaftLog): RaftLog;
  lockTable(random: Random): LockTable;
  service(service: KvService, store: Store): KvService;
  /** Wraps the service for the gateway of the same node. */
  own(own: OwnStore): OwnStore;
  /** Filters or alters incoming Raft messages. */
  arriving(message: RegionMessage): RegionMessage | undefined;
  /** Wraps the store's PD client. */
  pd(pd: PdClient): PdClient;
  /** Filters or alters the events sent to CDC subscribers. */
  told(events: readonly FeedEvent[]): readonly FeedEvent[];
}

export const SOUND_STORE: StoreComponents = {
  disk: (disk) => disk,
  engine: (engine) => engine,
  log: (log) => log,
  lockTable: () => new LockTable(),
  service: (service) => service,
  own: (own) => own,
  arriving: (message) => message,
  pd: (pd) => pd,
  told: (events) => events,
};

export interface StoreProcessOptions {
  readonly host: Host;
  /** host:port */
  readonly address: string;
  readonly fabric: Fabric;
  readonly pd: PdProcesses;
  readonly cacheBytes: number;
  readonly readsSlowly: boolean;
  readonly splitLimits: Partial<SplitLimits>;
  readonly regionHeartbeatSeconds: number;
  readonly consistencyCheckSeconds: number;
  readonly keepsLogs: boolean;
  readonly isTikvOnly: boolean;
  readonly transport: StoreTransport;
  readonly marks: ClusterMarks;
  readonly deadlocks: DeadlockClient;
  readonly leaderChecks: LeaderCheckClient;
  readonly components: StoreComponents;
}

export interface StoreLife {
  readonly node: StoreNode;
  readonly store: Store;
  readonly log: RaftLog;
  readonly engine: FaultEngine;
  readonly worker: PdWorker;
  readonly kv: KvService;
  readonly own: OwnStore;
}

const NO_STORE = 0 as StoreId;

export class StoreProcess {
  readonly #options: StoreProcessOptions;
  readonly #memory = new CrashableEngine();
  #storeId = NO_STORE;
  #life: StoreLife | undefined;
  /** The current incarnation's store, also while it is stopping. */
  #opened: Store | undefined;
  /** The engine may hold the effects of entries up to here, although a start applies them again one after the other. */
  readonly #highestApplied = new Map<PeerId, number>();
  /**
   * The replicas that applied entries in this incarnation. Removed ones are included, because a power loss can bring
   * them back.
   */
  readonly #appliers = new Set<Peer>();

  constructor(options: StoreProcessOptions) {
    this.#options = options;
  }

  /** 0 until it has joined the cluster. */
  get storeId(): StoreId {
    return this.#storeId;
  }

  get host(): Host {
    return this.#options.host;
  }

  get address(): string {
    return this.#options.address;
  }

  get life(): StoreLife | undefined {
    return this.#life;
  }

  /** Resolves once the store has registered with PD. Rejects with DiskError if the disk fails. */
  async boot(): Promise<void> {
    const { host, address, fabric, pd, cacheBytes, splitLimits, regionHeartbeatSeconds, transport } = this.#options;
    const { deadlocks, leaderChecks, keepsLogs, components } = this.#options;
    const marks = this.#options.marks.life();
    const { machine, random } = host;
    const engine = new FaultEngine(components.engine(this.#memory.open(), random));
    let log: RaftLog | undefined;
    const node = await openStoreNode(
      { ...machine, disk: components.disk(machine.disk, random) },
      {
        directory: DIRECTORY,
        pd: components.pd(new RemotePd(fabric, host, pd, pd.order)),
        transport,
        deadlocks,
        leaderChecks,
        address,
        adapter: this.#options.isTikvOnly ? TIKV_ADAPTER : undefined,
        segmentBytes: SEGMENT_BYTES,
        cacheBytes,
        splitLimits,
        regionHeartbeatSeconds,
        consistencyCheckSeconds: this.#options.consistencyCheckSeconds,
        openEngine: () =>
          Promise.resolve(hangingWith(machine.disk, this.#options.readsSlowly ? withSlowReads(engine, host) : engine)),
        openLog: async (options) => {
          const opened = marks.log(components.log(await openRaftLog(options)));
          if (!keepsLogs) opened.regionsInOldSegments = () => new Set(opened.regionIds);
          return (log = opened);
        },
        lockTable: () => components.lockTable(random),
        observers: [marks.observer, { applied: (regionId) => this.#noteApplier(regionId) }],
      },
    );
    if (log === undefined) throw new DiskError('EIO', 'the store came up without its log');
    const { store, worker } = node;
    this.#storeId = node.storeId;
    this.#opened = store;
    const own = this.#options.marks.own(components.own(node.own));
    this.#life = { node, store, log, engine, worker, own, kv: components.service(node.kv, store) };
    host.started();
    await node.registered;
  }

  /** Hands over and closes; the power is still to be cut. Rejects with DiskError when the disk fails meanwhile. */
  async stop(): Promise<void> {
    const life = this.running;
    await life.node.handOver();
    if (this.#life !== life) return;
    this.#life = undefined;
    await life.node.close();
  }

  #noteApplier(regionId: RegionId): void {
    const region = this.#opened?.region(regionId);
    if (region instanceof Peer) this.#appliers.add(region);
  }

  /** A power cut. */
  crash(): void {
    for (const { peerId, appliedIndex } of [...peersOf(this.#opened), ...this.#appliers]) {
      const highest = this.#highestApplied.get(peerId) ?? 0;
      this.#highestApplied.set(peerId, Math.max(highest, appliedIndex));
    }
    this.#appliers.clear();
    this.#life = undefined;
    this.#opened = undefined;
    const { host } = this.#options;
    host.ended();
    host.machine.crash();
    this.#memory.crash(host.random);
  }

  receive(messages: readonly RegionMessage[]): void {
    const { arriving } = this.#options.components;
    const heard: RegionMessage[] = [];
    for (const message of messages) {
      const arrived = arriving(message);
      if (arrived !== undefined) heard.push(arrived);
    }
    this.#life?.store.receive(heard);
  }

  tell(events: readonly FeedEvent[]): readonly FeedEvent[] {
    return this.#options.components.told(events);
  }

  async receiveSnapshot(header: RegionMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await this.running.store.receiveSnapshot(header, chunks);
  }

  /** The replicas that know their range. */
  get peers(): readonly Peer[] {
    return peersOf(this.#life?.store);
  }

  peer(regionId: RegionId): Peer | undefined {
    const region = this.#life?.store.region(regionId);
    return region instanceof Peer ? region : undefined;
  }

  /** The replica whose user keys hold `key`. */
  peerOf(key: Key): Peer | undefined {
    const region = this.#life?.store.regionOf(key);
    return region instanceof Peer ? region : undefined;
  }

  /** Whether the engine holds exactly what the replica applied. */
  isSettled(peer: Peer): boolean {
    return !peer.isInstalling && peer.appliedIndex >= (this.#highestApplied.get(peer.peerId) ?? 0);
  }

  termAt(regionId: RegionId, index: number): number | undefined {
    const log = this.#life?.log;
    return log?.hasRegion(regionId) === true ? log.region(regionId).termAt(index) : undefined;
  }

  /** Entries of a replica's log that it has not applied. */
  unapplied({ regionId, appliedIndex }: Peer): readonly Entry[] {
    const log = this.#life?.log.region(regionId);
    if (log === undefined || log.lastIndex <= appliedIndex) return [];
    return log.slice(Math.max(appliedIndex + 1, log.firstIndex), log.lastIndex + 1);
  }

  /** Everything a replica holds, as one string. */
  contents(peer: Peer): string {
    const parts: string[] = [];
    for (const family of FAMILIES) {
      for (const { key, value } of this.pairs(peer, family)) {
        parts.push(key, Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('latin1'));
      }
    }
    return parts.join('\n');
  }

  /** The records of one family that belong to a replica's range. */
  pairs(peer: Peer, family: Family): readonly KvPair[] {
    const pairs = this.running.engine.scan(familyRange(family, peer.regionRange), ENDLESS, false);
    if (isPromise(pairs)) throw new Error('the engine of a simulated store answers at once');
    return pairs;
  }

  /** The components that `boot` opened. */
  get running(): StoreLife {
    return defined(this.#life, `store ${this.storeId} runs`);
  }
}

function peersOf(store: Store | undefined): readonly Peer[] {
  return store?.regions.filter((region) => region instanceof Peer) ?? [];
}

const ENDLESS = Number.MAX_SAFE_INTEGER;
