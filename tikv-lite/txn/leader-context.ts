/** The parts of one region's transaction scheduler, and the state that they share. */

import type { KeyRange, Timers } from '../../base/index.ts';
import type { TimestampOracle } from '../../pd/index.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import type { MaxTs } from '../mvcc/max-ts.ts';
import type { RegionKv } from '../raftstore/region-kv.ts';
import { CommitReservations } from './commit-reservations.ts';
import type { ConcurrencyManager } from './concurrency-manager.ts';
import { Latches } from './latches.ts';
import { LeaderLocks } from './leader-locks.ts';
import { LeaderPrewrites } from './leader-prewrites.ts';
import { LeaderRangeLocks } from './leader-range-locks.ts';
import { LeaderWrites } from './leader-writes.ts';
import { LockCleanups } from './lock-cleanups.ts';
import { LockTable } from './lock-table.ts';
import { LockWaits } from './lock-waits.ts';
import { RangeLockTable } from './range-lock-table.ts';
import { RangeWatches } from './range-watches.ts';
import { RegionLifecycle } from './region-lifecycle.ts';

export interface TransactionRegionDependencies {
  readonly kv: RegionKv;
  readonly concurrency: ConcurrencyManager;
  readonly timers: Timers;
  readonly oracle: TimestampOracle;
  readonly locks?: LockTable | undefined;
  /** Those of the store. The default knows only this region. */
  readonly watches?: RangeWatches | undefined;
  /** Called when the region serves, or never will. */
  readonly settled?: (() => void) | undefined;
  /** False turns off all caches and shortcuts (see tikv-lite/README.md). The default is true. */
  readonly shortcuts?: boolean | undefined;
  /** The maximum number of requests that may wait for locks. */
  readonly maxLockWaits?: number | undefined;
}

export class LeaderContext {
  readonly kv: RegionKv;
  readonly concurrency: ConcurrencyManager;
  readonly maxTs: MaxTs;
  readonly timers: Timers;
  readonly oracle: TimestampOracle;
  readonly locks: LockTable;
  readonly rangeTable: RangeLockTable;
  readonly latches: Latches;
  readonly waits: LockWaits;
  readonly hasShortcuts: boolean;
  readonly watches: RangeWatches;
  readonly settled: (() => void) | undefined;
  // These are created before the fields above are set, so their constructors may only keep the context.
  readonly writes = new LeaderWrites(this);
  readonly prewrites = new LeaderPrewrites(this);
  readonly cleanups = new LockCleanups(this);
  readonly reservations = new CommitReservations(this);
  readonly pessimistic = new LeaderLocks(this);
  readonly rangeLocks = new LeaderRangeLocks(this);
  readonly lifecycle = new RegionLifecycle(this);
  /** The applied state, while the lock table matches it. Throws RegionError otherwise. */
  readonly read = (): KvReader => this.lifecycle.read();

  constructor({ kv, concurrency, timers, oracle, ...options }: TransactionRegionDependencies) {
    this.kv = kv;
    this.concurrency = concurrency;
    this.maxTs = concurrency.maxTs;
    this.timers = timers;
    this.oracle = oracle;
    this.locks = options.locks ?? new LockTable();
    this.rangeTable = new RangeLockTable(timers);
    this.latches = new Latches(() => concurrency.deferredCommits?.flush());
    this.waits = new LockWaits(timers, concurrency, options.maxLockWaits);
    this.hasShortcuts = options.shortcuts !== false;
    this.watches = options.watches ?? new RangeWatches(() => this);
    this.settled = options.settled;
  }

  get range(): KeyRange {
    return this.kv.regionRange;
  }
}
