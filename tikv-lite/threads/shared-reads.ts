/**
 * Snapshot reads on another thread than the store's. They run the leader's code with an empty lock table, so the caller must
 * first check with `canRead` that no lock concerns them. See README.md for why that is enough.
 */

import { type KeyRange, MAX_TS, MIN_KEY, NO_TS, type Timers, type Ts } from '../../base/index.ts';
import { MaxTs } from '../mvcc/max-ts.ts';
import type { RegionKv } from '../raftstore/region-kv.ts';
import { Latches } from '../txn/latches.ts';
import { LeaderReads } from '../txn/leader-reads.ts';
import { LockTable } from '../txn/lock-table.ts';
import type { SharedEngine } from './shared-engine.ts';

/** The store has all regions, so their bounds do not matter. */
const WHOLE_STORE = { regionRange: { start: MIN_KEY }, epoch: { version: 0 } };

export class SharedReads extends LeaderReads {
  readonly #engine: SharedEngine;
  readonly #sharedMaxTs: BigUint64Array;
  /** A timestamp that the shared one is known to have reached. */
  #reachedTs: bigint = NO_TS;

  constructor(engine: SharedEngine, sharedMaxTs: BigUint64Array, timers: Timers, noteRead?: RegionKv['noteRead']) {
    const read = (): SharedEngine => engine;
    const kv = { ...WHOLE_STORE, noteRead } as RegionKv;
    super({ kv, maxTs: new MaxTs(), locks: new LockTable(), latches: new Latches(), timers, read });
    this.#engine = engine;
    this.#sharedMaxTs = sharedMaxTs;
  }

  /** MAX_TS stands for the newest version, which a running prewrite does not concern, because it is not acknowledged. */
  canRead(ts: Ts, ranges: readonly KeyRange[]): boolean {
    const isLatest = ts === MAX_TS;
    if (!isLatest) this.#raiseMaxTs(ts);
    if (!this.#engine.catchUp()) return false;
    const { follower } = this.#engine;
    for (const range of ranges)
      if (follower.mayBeLocked(range) || (!isLatest && follower.mayCommitIn(range, ts))) return false;
    return true;
  }

  #raiseMaxTs(ts: Ts): void {
    while (this.#reachedTs < ts) {
      const found = Atomics.load(this.#sharedMaxTs, 0);
      if (found >= ts) this.#reachedTs = found;
      else if (Atomics.compareExchange(this.#sharedMaxTs, 0, found, ts) === found) this.#reachedTs = ts;
    }
  }
}
