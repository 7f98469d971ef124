/** The `RegionFastPaths` that a region's leader offers to clients in its own process. */

import type { Key, TableId, Ts } from '../../base/index.ts';
import { type FixedWidthPairs, recordRange } from '../../engine/index.ts';
import { ingestFixedWidth } from '../mvcc/commands/ingest.ts';
import type { ReadTs } from '../mvcc/read.ts';
import type { LargeCommits } from './large-commits.ts';
import { LeaderReads } from './leader-reads.ts';
import type { WriteContext } from './leader-writes.ts';
import type { RegionLifecycle } from './region-lifecycle.ts';
import type { LargeCommitRequest, RecordCount, RegionFastPaths } from './region-service.ts';

export interface LeaderFastPathsDependencies extends WriteContext {
  readonly lifecycle: RegionLifecycle;
  readonly large: LargeCommits;
}

/** The reads among them come from `LeaderReads`. */
export class LeaderFastPaths extends LeaderReads implements RegionFastPaths {
  readonly #dependencies: LeaderFastPathsDependencies;

  constructor(parts: LeaderFastPathsDependencies) {
    super(parts);
    this.#dependencies = parts;
  }

  countRecords(table: TableId, { ts }: ReadTs): RecordCount | undefined {
    const range = recordRange(table);
    if (!this.#dependencies.lifecycle.isSynced || !this.isSettled(range, ts)) return undefined;
    return this.#dependencies.writes.counts.at(range.start, ts, this.#dependencies.writes.newest.boundOf(range.start));
  }

  isLockedBy(key: Key, startTs: Ts, forUpdateTs: Ts): boolean {
    const lock = this.#dependencies.lifecycle.hasValidLocks ? this.#dependencies.locks.get(key) : undefined;
    return lock?.kind === 'pessimistic' && lock.startTs === startTs && lock.forUpdateTs === forUpdateTs;
  }

  ingestEven(pairs: FixedWidthPairs): Promise<boolean> {
    return this.#dependencies.writes.commandBetween(pairs.first, pairs.last, (reader) =>
      ingestFixedWidth(reader, pairs),
    );
  }

  commitLarge(request: LargeCommitRequest): Promise<Ts | undefined> {
    return this.#dependencies.large.commit(request);
  }
}
