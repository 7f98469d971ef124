/**
 * The safe_ts of each replica on this store: the timestamp up to which the replica may serve stale reads without
 * contacting the leader.
 *
 * The leader sends each safe_ts together with an applied index (a `ReadState`). The safe_ts takes effect once the
 * replica has applied the log up to that index, and only if the region's version is still the same.
 */

import { type KeyRange, NO_TS, rangesOverlap, type Ts } from '../../base/index.ts';
import type { RegionReplica } from '../raftstore/region-kv.ts';
import type { ReadState } from './leader-check.ts';

/** The limit on read states that wait for the applied index. Beyond it, the newest replaces the previous one. */
const MAX_PENDING_READ_STATES = 8;
/** More stale reads are expected for this many rounds after the last one, and after the start of the store. */
const ACTIVE_ROUNDS_AFTER_STALE_READ = 30;

interface SafeTsProgress {
  readonly version: number;
  safeTs: Ts;
  /** Ascending in both fields. */
  readonly waiting: ReadState[];
}

export class SafeTimestamps {
  readonly #progress = new WeakMap<RegionReplica, SafeTsProgress>();
  #roundsSinceRead = 0;

  /** True if this store has recently been asked for a stale read, so that safe timestamps should advance often. */
  get hasStaleReads(): boolean {
    return this.#roundsSinceRead < ACTIVE_ROUNDS_AFTER_STALE_READ;
  }

  noteStaleRead(): void {
    this.#roundsSinceRead = 0;
  }

  /** Called for each round of this store's `ResolvedTsWorker`. */
  noteRound(): void {
    this.#roundsSinceRead++;
  }

  /** Records a read state from a leader whose region version equals the replica's. */
  note(replica: RegionReplica, state: ReadState): void {
    const { version } = replica.epoch;
    let progress = this.#progress.get(replica);
    if (progress === undefined || progress.version !== version) {
      progress = { version, safeTs: NO_TS, waiting: [] };
      this.#progress.set(replica, progress);
    }
    const { waiting } = progress;
    const last = waiting.at(-1);
    if (state.safeTs <= (last?.safeTs ?? progress.safeTs) || state.appliedIndex < (last?.appliedIndex ?? 0)) return;
    if (waiting.length >= MAX_PENDING_READ_STATES) waiting.pop();
    waiting.push(state);
    this.safeTsOf(replica);
  }

  /** NO_TS while nothing is known. */
  safeTsOf(replica: RegionReplica): Ts {
    const progress = this.#progress.get(replica);
    if (progress === undefined || replica.isInstalling || progress.version !== replica.epoch.version) return NO_TS;
    const { appliedIndex } = replica;
    const { waiting } = progress;
    while (waiting[0] !== undefined && waiting[0].appliedIndex <= appliedIndex) {
      progress.safeTs = waiting.shift()!.safeTs;
    }
    return progress.safeTs;
  }

  /** Returns the smallest safe_ts of the replicas that overlap a range of region keys, or NO_TS if there are none. */
  minSafeTs(replicas: Iterable<RegionReplica>, range: KeyRange): Ts {
    let least: Ts | undefined;
    for (const replica of replicas) {
      if (!rangesOverlap(replica.region.range, range)) continue;
      const safeTs = this.safeTsOf(replica);
      if (least === undefined || safeTs < least) least = safeTs;
    }
    return least ?? NO_TS;
  }
}
