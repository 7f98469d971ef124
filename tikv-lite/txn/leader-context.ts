/** The state that all parts of one region's transaction scheduler share. `TransactionRegion` creates it. */

import type { Timers } from '../../base/index.ts';
import type { TimestampOracle } from '../../pd/index.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import type { MaxTs } from '../mvcc/max-ts.ts';
import type { RegionKv } from '../raftstore/region-kv.ts';
import type { ConcurrencyManager } from './concurrency-manager.ts';
import type { Latches } from './latches.ts';
import type { LockTable } from './lock-table.ts';
import type { LockWaits } from './lock-waits.ts';
import type { RangeLockTable } from './range-lock-table.ts';

export interface LeaderContext {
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
  /** The applied state, while the lock table matches it. Throws RegionError otherwise. */
  readonly read: () => KvReader;
}
