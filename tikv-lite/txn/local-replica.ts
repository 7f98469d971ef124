/**
 * Snapshot reads of a follower by the gateway of its node. They run the leader's code with an empty lock table, so the
 * caller must first check with `canServe` that a read index (`read-indexes.ts`) covers them.
 */

import { type KeyRange, rangesOverlap, type Timers, type Ts } from '../../base/index.ts';
import { runCoprocessor } from '../coprocessor/endpoint.ts';
import type { CoprocessorRequest } from '../coprocessor/request.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { MaxTs } from '../mvcc/max-ts.ts';
import type { RegionReplica } from '../raftstore/region-kv.ts';
import { Latches } from './latches.ts';
import { LeaderReads } from './leader-reads.ts';
import { LockTable } from './lock-table.ts';
import type { RegionReadIndex } from './read-indexes.ts';
import { epochNotMatch, ignoreRegionError } from './region-checks.ts';
import type { RegionService } from './region-service.ts';
import { type ScanRangesReply, type ScanRangesRequest, scanRanges } from './scan-ranges.ts';

export class LocalReplica extends LeaderReads {
  readonly #kv: RegionReplica;
  readonly #epochVersion: number;
  readonly #read: () => KvReader;
  /** The read index with the highest timestamp, and the highest one that was found to be applied. */
  #newest: RegionReadIndex | undefined;
  #applied: RegionReadIndex | undefined;

  constructor(kv: RegionReplica, timers: Timers) {
    const [{ version }, { count }] = [kv.epoch, kv.installation];
    const read = (): KvReader => {
      if (kv.epoch.version !== version || kv.installation.count !== count) throw epochNotMatch(kv);
      return kv.readApplied();
    };
    super({ kv, maxTs: new MaxTs(), locks: new LockTable(), latches: new Latches(), timers, read });
    this.#kv = kv;
    this.#epochVersion = version;
    this.#read = read;
  }

  /** After a split, a merge or a Raft snapshot, this stays false, and the caller opens the replica again. */
  get isReadable(): boolean {
    try {
      this.#read();
      return true;
    } catch (error) {
      return ignoreRegionError(error) ?? false;
    }
  }

  addReadIndex(index: RegionReadIndex): void {
    if (index.epochVersion !== this.#epochVersion || this.hasReadIndex(index.ts)) return;
    this.#useIfApplied(this.#newest);
    this.#newest = index;
    // The leader would send its commit index only with the next entry, or after a delay.
    if (index.applied.index > this.#kv.appliedIndex) this.#kv.learnCommitted(index.applied);
  }

  hasReadIndex(ts: Ts): boolean {
    return this.#newest !== undefined && this.#newest.ts >= ts;
  }

  hasAppliedUpTo(ts: Ts): boolean {
    this.#useIfApplied(this.#newest);
    return this.#applied !== undefined && this.#applied.ts >= ts;
  }

  /** Waits for the newest read index, and never rejects. Returns undefined if the entry has not even arrived. */
  untilApplied(): Promise<void> | undefined {
    const index = this.#newest;
    return index && this.#kv.untilApplied(index.applied)?.then(() => this.#useIfApplied(index), ignoreRegionError);
  }

  canServe(ts: Ts, ranges: () => readonly KeyRange[]): boolean {
    if (!this.hasAppliedUpTo(ts)) return false;
    const { locked } = this.#applied!;
    return locked.length === 0 || !ranges().some((range) => locked.some((other) => rangesOverlap(range, other)));
  }

  scanRanges(request: ScanRangesRequest): Promise<ScanRangesReply> {
    return scanRanges(this, request);
  }

  coprocessor(request: CoprocessorRequest): ReturnType<RegionService['coprocessor']> {
    return runCoprocessor(this, request);
  }

  #useIfApplied(index: RegionReadIndex | undefined): void {
    if (index === undefined || index === this.#applied || index.applied.index > this.#kv.appliedIndex) return;
    if (this.#applied === undefined || this.#applied.ts < index.ts) this.#applied = index;
  }
}
