/** The part of the `Storage` implementation that is common to a single process and a cluster. */

import {
  type Clock,
  InterruptibleWaits,
  isPromise,
  type Key,
  type KeyRange,
  messageOf,
  type Timers,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { TimestampOracle } from '../../pd/index.ts';
import type { CoprocessorAbilities } from '../coprocessor/pushable.ts';
import type { LockedRead } from '../mvcc/read.ts';
import type { PushedTransaction } from '../txn/pushed-transactions.ts';
import { ActiveReads } from './active-reads.ts';
import { BackOff } from './back-off.ts';
import { IngestedBulkWrite, TransactionalBulkWrite } from './bulk-write.ts';
import { BackgroundWork, type ClientContext, contextForReads, type PushdownCounts } from './client-context.ts';
import { ClusterTime } from './cluster-time.ts';
import { destroyRange } from './destroy-range.ts';
import { GarbageCollector, type GcOptions, type SafePointAuthority } from './garbage-collector.ts';
import { HeartBeats } from './heart-beats.ts';
import { LockResolver } from './lock-resolver.ts';
import { ClientPreparedTransactions } from './prepared-transactions.ts';
import type { RegionRouter } from './region-router.ts';
import { RetryBudget } from './retry-budget.ts';
import { SafePointLease } from './safe-point-lease.ts';
import { type ShouldContinue, scanAndResolveLocksIn } from './settle-locks.ts';
import { getLatestWithRetries, SnapshotReader } from './snapshot.ts';
import {
  type BulkWrite,
  type BulkWriteOptions,
  type PreparedTransactions,
  type ReadOptions,
  type Snapshot,
  type Storage,
  type Transaction,
  TransactionError,
  type TransactionOptions,
} from './storage.ts';
import type { TransactionContext, TransactionTraits } from './traits/transaction-traits.ts';
import { ClientTransaction } from './transaction.ts';

/** What is left out of the context has the default for a single process. */
export interface ClientDependencies extends Partial<ClientContext> {
  readonly router: RegionRouter;
  readonly traits: TransactionTraits;
  readonly oracle: TimestampOracle;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Without it nothing is collected until `collectGarbage` is called. */
  readonly gc?: GcOptions | undefined;
  readonly authority?: SafePointAuthority | undefined;
}

export class ClientStorage implements Storage {
  protected readonly context: TransactionContext;
  readonly isTikv: boolean = false;
  readonly garbage: GarbageCollector;
  readonly prepared: PreparedTransactions;
  #isClosed = false;

  constructor({ gc, authority, ...given }: ClientDependencies) {
    const { clock, timers } = given;
    this.context = {
      pushdown: { evaluated: 0, fallback: 0 },
      recordsOrder: false,
      resolver: new LockResolver(given),
      background: new BackgroundWork(),
      time: new ClusterTime(clock),
      heartBeats: new HeartBeats(timers),
      garbage: new SafePointLease(),
      active: new ActiveReads(),
      retries: new RetryBudget(clock),
      waits: new InterruptibleWaits(timers),
      ...given,
    };
    this.garbage = new GarbageCollector(this.context, this, gc, authority);
    this.prepared = new ClientPreparedTransactions(this.context);
  }

  newBackOff(): BackOff {
    return new BackOff(this.context);
  }

  get pushesDown(): boolean {
    return !this.context.traits.isInProcess;
  }

  get coprocessor(): CoprocessorAbilities | undefined {
    return this.context.traits.coprocessor;
  }

  get pushdownCounts(): Readonly<PushdownCounts> {
    return this.context.pushdown;
  }

  get time(): ClusterTime {
    return this.context.time;
  }

  currentTs(): ValueOrPromise<Ts> {
    const askedMs = this.context.clock.monotonicMs();
    const ts = this.context.oracle.getTs();
    if (!isPromise(ts)) return this.#observe(ts, askedMs);
    return ts.then((issued) => this.#observe(issued, askedMs), throwTimestampFailure);
  }

  #observe(ts: Ts, askedMs: number): Ts {
    return this.context.time.observe(ts, this.context.oracle.majorityTimeMs?.(), askedMs);
  }

  snapshot(ts: Ts, reads?: ReadOptions): Snapshot {
    return new SnapshotReader(contextForReads(this.context, ts, reads), ts, reads?.checkInterrupted);
  }

  begin(startTs: Ts, options: TransactionOptions): Transaction {
    if (this.#isClosed) throw new TransactionError('unavailable', 'the storage is closed');
    return new ClientTransaction(this.context, startTs, options);
  }

  beginBulkWrite(ts: Ts, options: BulkWriteOptions = {}): BulkWrite {
    if (!this.context.traits.ingests) return new TransactionalBulkWrite(this, ts, options);
    return new IngestedBulkWrite(this.context, ts, options.commitBound);
  }

  getLatest(key: Key, check?: () => void): ValueOrPromise<Uint8Array | undefined> {
    const region = this.context.router.locate(key);
    if (isPromise(region)) return getLatestWithRetries(this.context, key, undefined, check);
    let value: ValueOrPromise<Uint8Array | undefined | LockedRead>;
    try {
      value = region.getLatest(key);
    } catch (error) {
      return getLatestWithRetries(this.context, key, { region, error }, check);
    }
    if (value === undefined || value instanceof Uint8Array) return value;
    return getLatestWithRetries(this.context, key, { region, value }, check);
  }

  destroyRange(range: KeyRange): Promise<void> {
    return destroyRange(this.context, range);
  }

  /**
   * Resolves the locks of finished or dead transactions that started at or below `upTo`, in the regions that are
   * reachable now. Returns the live transactions, each with the timestamp above which it will commit.
   */
  resolveLocks(range: KeyRange, upTo: Ts, isWanted?: ShouldContinue): Promise<readonly PushedTransaction[]> {
    return scanAndResolveLocksIn(this.context, range, upTo, isWanted);
  }

  /**
   * Runs one round of garbage collection up to `safePoint`, and returns the number of records that this process
   * removed.
   */
  collectGarbage(safePoint: Ts): Promise<number> {
    return this.garbage.collect(safePoint);
  }

  /** Reads below this timestamp are rejected. */
  get safePoint(): Ts {
    return this.context.garbage.safePoint;
  }

  /** The number of open transactions and held snapshots. */
  get activeReads(): number {
    return this.context.active.size;
  }

  /** Waits for background work to finish. Open transactions fail or are left as they are. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.context.heartBeats.close();
    await this.garbage.close();
    await this.context.background.drain();
  }
}

/** Reports a failure of the timestamp oracle as 'unavailable', so that the caller may retry later. */
function throwTimestampFailure(error: unknown): never {
  if (error instanceof TransactionError) throw error;
  throw new TransactionError('unavailable', `failed to get a timestamp: ${messageOf(error)}`);
}
