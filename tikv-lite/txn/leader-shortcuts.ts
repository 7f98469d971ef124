/** The `RegionFastPaths` that a region's leader offers to clients in its own process. */

import type { Key, KeyRange, KvPair, TableId, Ts } from '../../base/index.ts';
import { type FixedWidthPairs, recordRange } from '../../engine/index.ts';
import type { PackedPairs } from '../kv/packed-pairs.ts';
import { ingestFixedWidth } from '../mvcc/commands/ingest.ts';
import type { ReadTs } from '../mvcc/read.ts';
import type { LargeCommits } from './large-commits.ts';
import type { LeaderReads } from './leader-reads.ts';
import type { WriteContext } from './leader-writes.ts';
import type { RegionLifecycle } from './region-lifecycle.ts';
import type { LargeCommitRequest, RecordCount, RegionFastPaths } from './region-service.ts';

export interface LeaderFastPathsDependencies extends WriteContext {
  readonly lifecycle: RegionLifecycle;
  readonly reads: LeaderReads;
  readonly large: LargeCommits;
}

export class LeaderFastPaths implements RegionFastPaths {
  readonly #dependencies: LeaderFastPathsDependencies;

  constructor(parts: LeaderFastPathsDependencies) {
    this.#dependencies = parts;
  }

  scanCached(ranges: readonly KeyRange[], at: ReadTs, limit: number): readonly KvPair[] | undefined {
    return this.#dependencies.reads.scanCached(ranges, at, limit);
  }

  packCached(ranges: readonly KeyRange[], at: ReadTs, limit: number): PackedPairs | undefined {
    return this.#dependencies.reads.packCached(ranges, at, limit);
  }

  getCached(keys: readonly Key[], at: ReadTs): readonly KvPair[] | undefined {
    return this.#dependencies.reads.getCached(keys, at);
  }

  scanPacked(
    range: KeyRange,
    at: ReadTs,
    limit: number,
    bypass: ReadonlySet<Ts> | undefined,
  ): ReturnType<RegionFastPaths['scanPacked']> {
    return this.#dependencies.reads.scanPacked(range, at, limit, bypass);
  }

  countRecords(table: TableId, { ts }: ReadTs): RecordCount | undefined {
    const range = recordRange(table);
    if (!this.#dependencies.lifecycle.isSynced || !this.#dependencies.reads.isSettled(range, ts)) return undefined;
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
