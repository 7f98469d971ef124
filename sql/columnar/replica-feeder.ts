/**
 * Feeds the columnar replica of one table from the SQL server. It sends a snapshot of the table to the child process
 * that holds the replica, and then the committed changes from the CDC feed. After any error the replica is abandoned,
 * and a new one must be created.
 *
 * Each partition has a physical replica of its own, so that DDL on partitions loads only the new ones. These first get
 * their own subscription, which is merged into the table's once they have caught up.
 */

import {
  type Env,
  messageOf,
  type TableId,
  type TemporaryFiles,
  type Ts,
  withResource,
  yieldNow,
} from '../../base/index.ts';
import { physicalIds, recordRange, type TableInfo } from '../../engine/index.ts';
import { type ChangeFeed, leastResolvedTs, PACKED_PAIRS, type Scanner, type Storage } from '../../tikv-lite/index.ts';
import { encodedPairCount, encodePairs, encodeRows } from '../offload/pairs.ts';
import { INITIAL_LOAD_PAGE_ROWS, MIN_COLUMNAR_ROWS } from './limits.ts';
import { PhysicalReplica, type ReplicaChannel, TableReplicaGroup } from './physical-replica.ts';
import { encodeResolvedTsBroadcast, type ReplicaAck, type ReplicaSize } from './replica-frames.ts';
import { ReplicaSubscription } from './replica-subscription.ts';
import type { Shard } from './shard.ts';

export interface ReplicaFeederOptions {
  readonly env: Pick<Env, 'clock' | 'timers'>;
  readonly storage: Storage;
  readonly feed: ChangeFeed;
  readonly temporaryFiles: TemporaryFiles | undefined;
  /** The rows that the replica keeps. If absent, it keeps all. */
  readonly shard?: Shard | undefined;
  /** The replica process may restore the replica from disk. */
  readonly mayResume: boolean;
  /** Opens a channel to the replica process, with a number above all earlier ones. */
  connect(onAck: (ack: ReplicaAck) => void): ReplicaChannel;
  /** Called when `isReady` may have changed, unless the replica has ended. */
  changed?(): void;
  /** Called on failure. `readyMs` is how long the replica had been ready. */
  failed(reason: string, readyMs: number): void;
}

/** Returns whether the files of a physical table that leaves the replica are still needed. */
export type KeepFilesPredicate = (id: TableId) => boolean;

/** Physical replicas that are loading or catching up. */
interface InitialLoad {
  rows: number;
  done: Promise<void>;
}

export class ReplicaFeeder {
  #table: TableInfo;
  readonly #options: ReplicaFeederOptions;
  readonly #group: TableReplicaGroup;
  readonly #replicas = new Map<TableId, PhysicalReplica>();
  readonly #subscriptions = new Set<ReplicaSubscription>();
  readonly #loads = new Set<InitialLoad>();
  /** For commands that address several replicas. */
  #controlChannel: ReplicaChannel | undefined;
  #isEnded = false;
  #readySinceMs: number | undefined;
  /** The replica, or a partition of it, was restored from the files of an earlier process. */
  hasResumed = false;
  /** The number of rows read from snapshots. */
  loadedRows = 0;

  constructor(table: TableInfo, options: ReplicaFeederOptions) {
    this.#table = table;
    this.#options = options;
    this.#group = new TableReplicaGroup(options.connect, (reason) => this.fail(reason));
  }

  get table(): TableInfo {
    return this.#table;
  }

  /** The size that the replica process last reported. */
  get size(): ReplicaSize {
    return this.#group.size;
  }

  get vectorIndexes(): ReplicaAck['vectorIndexes'] {
    return [...this.#replicas.values()].flatMap(({ vectorIndexes = [] }) => vectorIndexes);
  }

  /** The replica has caught up and is following new commits. Queries wait for new partitions that have few rows. */
  get isReady(): boolean {
    if (this.#isEnded || this.#readySinceMs === undefined) return false;
    for (const { rows } of this.#loads) if (rows > MIN_COLUMNAR_ROWS) return false;
    return true;
  }

  /** Never rejects. */
  async start(): Promise<void> {
    await this.#addReplicas(physicalIds(this.#table), this.#options.mayResume);
    if (this.#isEnded) return;
    this.#readySinceMs = this.#options.env.clock.monotonicMs();
    this.#options.changed?.();
  }

  #addReplicas(ids: readonly TableId[], mayResume: boolean): Promise<void> {
    const replicas = ids.map((id) => new PhysicalReplica(id, this.#group, this.#options.shard));
    for (const replica of replicas) this.#replicas.set(replica.id, replica);
    const load: InitialLoad = { rows: 0, done: Promise.resolve() };
    this.#loads.add(load);
    load.done = this.#load(replicas, load, mayResume)
      .catch((error: unknown) => this.fail(error))
      .then(() => {
        this.#loads.delete(load);
        if (load.rows > MIN_COLUMNAR_ROWS && !this.#isEnded) this.#options.changed?.();
      });
    return load.done;
  }

  async #load(replicas: readonly PhysicalReplica[], load: InitialLoad, mayResume: boolean): Promise<void> {
    const { storage } = this.#options;
    const resumed = new Set<PhysicalReplica>();
    for (const replica of mayResume ? replicas : []) if (await replica.resume(this.#table)) resumed.add(replica);
    this.hasResumed ||= resumed.size > 0;
    const baseTs = await storage.currentTs();
    const release = storage.snapshot(leastResolvedTs([...resumed, { resolvedTs: baseTs }])).hold();
    try {
      const snapshot = storage.snapshot(baseTs);
      for (const replica of replicas) {
        if (resumed.has(replica) || replica.isEnded) continue;
        replica.begin(this.#table, baseTs);
        const scanner = snapshot.scan(recordRange(replica.id), {});
        await withResource(scanner, () => this.#loadPages(replica, scanner, load));
      }
      const remaining = replicas.filter(({ isEnded }) => !isEnded);
      if (remaining.length === 0) return;
      const subscription = this.#subscribe(remaining);
      await this.#waitForResolvedTs(subscription, await storage.currentTs());
      subscription.hasCaughtUp = true;
    } finally {
      release();
    }
  }

  async #loadPages(replica: PhysicalReplica, scanner: Scanner, load: InitialLoad): Promise<void> {
    while (!replica.isEnded) {
      const packed = await scanner.nextPacked?.(PACKED_PAIRS);
      const page = packed === undefined ? encodePairs(await scanner.next(INITIAL_LOAD_PAGE_ROWS)) : encodeRows(packed);
      packed?.release?.();
      const count = encodedPairCount(page);
      if (count === 0) return;
      const wasReady = this.isReady;
      this.loadedRows += count;
      load.rows += count;
      if (wasReady && !this.isReady) this.#options.changed?.();
      replica.send('load', page);
      await this.#group.backpressure();
      await yieldNow(this.#options.env.timers);
    }
  }

  #subscribe(replicas: readonly PhysicalReplica[]): ReplicaSubscription {
    const { env, feed, temporaryFiles } = this.#options;
    const subscription = new ReplicaSubscription(replicas, {
      clock: env.clock,
      feed,
      temporaryFiles,
      group: this.#group,
      resolved: () => this.#mergeSubscriptions(),
      failed: (error) => this.fail(error),
    });
    this.#subscriptions.add(subscription);
    return subscription;
  }

  #unsubscribe(subscription: ReplicaSubscription): void {
    this.#subscriptions.delete(subscription);
    subscription.close();
  }

  /** Replaces the subscriptions that have no unresolved changes by one, so that no change is delivered twice. */
  #mergeSubscriptions(): void {
    if (this.#subscriptions.size < 2) return;
    const settled = [...this.#subscriptions].filter(({ isSettled }) => isSettled);
    if (settled.length < 2) return;
    for (const subscription of settled) {
      this.#broadcastResolvedTs(subscription.replicas.values(), subscription.resolvedTs);
      this.#unsubscribe(subscription);
    }
    this.#subscribe(settled.flatMap(({ replicas }) => [...replicas.values()])).hasCaughtUp = true;
  }

  /** Tells those of the replicas that do not know it yet that they have every commit up to `ts`. */
  #broadcastResolvedTs(replicas: Iterable<PhysicalReplica>, ts: Ts): void {
    const numbers: number[] = [];
    for (const replica of replicas) {
      if (replica.resolvedTs >= ts) continue;
      replica.resolvedTs = ts;
      numbers.push(replica.number);
    }
    if (numbers.length === 0) return;
    this.#controlChannel ??= this.#group.open();
    this.#controlChannel.send(encodeResolvedTsBroadcast(ts, numbers));
  }

  /** Applies a new table definition. Rows written under that definition arrive after this call. */
  updateSchema(table: TableInfo, keepsFiles: KeepFilesPredicate = () => false): void {
    if (table === this.#table || this.#isEnded) return;
    this.#table = table;
    const ids = new Set(physicalIds(table));
    for (const [id, replica] of this.#replicas) {
      if (ids.delete(id)) replica.updateSchema(table);
      else this.#remove(replica, keepsFiles(id));
    }
    if (ids.size > 0) void this.#addReplicas([...ids], false);
  }

  #remove(replica: PhysicalReplica, keepsFiles: boolean): void {
    replica.end(keepsFiles);
    this.#replicas.delete(replica.id);
    for (const subscription of this.#subscriptions) {
      subscription.replicas.delete(replica.id);
      if (subscription.replicas.size === 0) this.#unsubscribe(subscription);
    }
  }

  get reachedTs(): Ts | undefined {
    return this.#subscriptions.size === 0 ? undefined : leastResolvedTs([...this.#subscriptions]);
  }

  /** Resolves when every commit up to `ts` has been sent to the replica. Rejects if the replica has ended. */
  async untilCaughtUp(ts: Ts): Promise<void> {
    for (;;) {
      if (this.#isEnded) throw new Error('the columnar replica has ended');
      const waits = [
        ...[...this.#loads].map(({ done }) => done),
        ...[...this.#subscriptions].flatMap((each) =>
          each.resolvedTs < ts ? [this.#waitForResolvedTs(each, ts)] : [],
        ),
      ];
      if (waits.length === 0) break;
      await Promise.all(waits);
    }
    this.#broadcastResolvedTs(this.#replicas.values(), ts);
  }

  /** Also resolves if the subscription is closed first, because it was merged or its partitions were dropped. */
  async #waitForResolvedTs(subscription: ReplicaSubscription, ts: Ts): Promise<void> {
    try {
      await subscription.catchUpTo(ts);
    } catch (error) {
      if (this.#subscriptions.has(subscription)) throw error;
    }
  }

  fail(error: unknown): void {
    if (this.#isEnded) return;
    const nowMs = this.#options.env.clock.monotonicMs();
    const readyMs = nowMs - (this.#readySinceMs ?? nowMs);
    this.end();
    this.#options.failed(messageOf(error), readyMs);
  }

  /** Stops replication. */
  end(keepsFiles: KeepFilesPredicate = () => true): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    for (const subscription of this.#subscriptions) this.#unsubscribe(subscription);
    for (const replica of this.#replicas.values()) replica.end(keepsFiles(replica.id));
    this.#controlChannel?.close();
  }
}
