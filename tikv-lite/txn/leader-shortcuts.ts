/** The `RegionShortcuts` that a region's leader offers to clients in its own process. */

import type { Key, KeyRange, KvPair, TableId, Ts } from '../../base/index.ts';
import { type FixedWidthPairs, recordRange } from '../../engine/index.ts';
import type { PackedPairs } from '../kv/packed-pairs.ts';
import { ingestFixedWidth } from '../mvcc/commands/ingest.ts';
import type { ReadTs } from '../mvcc/read.ts';
import type { LargeCommits } from './large-commits.ts';
import type { LeaderReads } from './leader-reads.ts';
import type { LeaderWrites } from './leader-writes.ts';
import type { LockTable } from './lock-table.ts';
import type { RegionLifecycle } from './region-lifecycle.ts';
import type { LargeCommitRequest, RecordCount, RegionShortcuts } from './region-service.ts';

export interface LeaderShortcutsParts {
  readonly lifecycle: RegionLifecycle;
  readonly locks: LockTable;
  readonly reads: LeaderReads;
  readonly writes: LeaderWrites;
  readonly large: LargeCommits;
}

export class LeaderShortcuts implements RegionShortcuts {
  readonly #parts: LeaderShortcutsParts;

  constructor(parts: LeaderShortcutsParts) {
    this.#parts = parts;
  }

  scanCached(ranges: readonly KeyRange[], at: ReadTs, limit: number): readonly KvPair[] | undefined {
    return this.#parts.reads.scanCached(ranges, at, limit);
  }

  packCached(ranges: readonly KeyRange[], at: ReadTs, limit: number): PackedPairs | undefined {
    return this.#parts.reads.packCached(ranges, at, limit);
  }

  getCached(keys: readonly Key[], at: ReadTs): readonly KvPair[] | undefined {
    return this.#parts.reads.getCached(keys, at);
  }

  scanPacked(
    range: KeyRange,
    at: ReadTs,
    limit: number,
    bypass: ReadonlySet<Ts> | undefined,
  ): ReturnType<RegionShortcuts['scanPacked']> {
    return this.#parts.reads.scanPacked(range, at, limit, bypass);
  }

  countRecords(table: TableId, { ts }: ReadTs): RecordCount | undefined {
    const range = recordRange(table);
    if (!this.#parts.lifecycle.isSynced || !this.#parts.reads.isSettled(range, ts)) return undefined;
    return this.#parts.writes.counts.at(range.start, ts, this.#parts.writes.newest.boundOf(range.start));
  }

  isLockedBy(key: Key, startTs: Ts, forUpdateTs: Ts): boolean {
    const lock = this.#parts.lifecycle.hasValidLocks ? this.#parts.locks.get(key) : undefined;
    return lock?.kind === 'pessimistic' && lock.startTs === startTs && lock.forUpdateTs === forUpdateTs;
  }

  ingestEven(pairs: FixedWidthPairs): Promise<boolean> {
    return this.#parts.writes.commandBetween(pairs.first, pairs.last, (reader) => ingestFixedWidth(reader, pairs));
  }

  commitLarge(request: LargeCommitRequest): Promise<Ts | undefined> {
    return this.#parts.large.commit(request);
  }
}
