/**
 * A buffer of the recently applied Raft entries that contain commits. A change feed subscriber that resumes from a
 * recent timestamp is served from it, without an incremental scan. The buffer is bounded in bytes, and the oldest
 * entries are dropped first.
 *
 * Every replica has this buffer, because leaders and followers apply the same entries, and a restart replays the
 * entries after the last checkpoint. Entries are kept in their encoded form, because keeping the decoded operations
 * would slow down writes more than the whole rest of the change feed does.
 */

import { type KeyRange, MAX_TS, maxOfTs, NO_TS, type RegionId, type Ts } from '../../base/index.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { lastKeyOf } from '../kv/sorted-batch.ts';
import { tsFromHalves, tsHigh, tsLow } from '../mvcc/timestamp.ts';
import { commitTsHighBits, commitTsLowBits, isCommittedAfter } from '../mvcc/version.ts';
import { decodeCommand } from '../raftstore/command-codec.ts';
import { newVersionRecordOf } from './committed-versions.ts';
import { MAX_RECENT_WRITES_BYTES } from './limits.ts';
import type { PersistedWrites } from './persisted-writes.ts';
import type { FeedRegistration } from './region-feed.ts';
import { WrittenSpans } from './written-spans.ts';

/** The size of a block, the unit in which entries are looked up and dropped. */
const BLOCK_BYTES = 128 << 10;
const ENTRY_OVERHEAD = 100;

type ScanRequest = Pick<FeedRegistration, 'regionId' | 'range' | 'after' | 'withoutIndexes'>;

interface LogEntryBlock {
  readonly entries: readonly Uint8Array[];
  readonly sizeBytes: number;
  /** The halves of the greatest commit_ts up to this block. */
  readonly high: number;
  readonly low: number;
}

export class RecentWrites {
  readonly #maxBytes: number;
  readonly #blocks: LogEntryBlock[] = [];
  readonly #writtenKeyRanges = new WrittenSpans();
  #sizeBytes = 0;
  /** The block that is being filled. */
  #entries: Uint8Array[] = [];
  #entriesBytes = 0;
  #newestTsHigh = 0;
  #newestTsLow = 0;
  /** An upper bound on the commits applied before the first entry, or MAX_TS while it is unknown. */
  #maxTsBeforeFirstEntry = MAX_TS;
  /** The greatest commit_ts among the dropped entries. */
  #maxEvictedCommitTs = NO_TS;
  /** The same as `#maxTsBeforeFirstEntry` for regions whose data a snapshot replaced. */
  readonly #replacedAt = new Map<RegionId, Ts>();
  #hasSnapshotSinceTsRequest = false;

  constructor(maxBytes = MAX_RECENT_WRITES_BYTES) {
    this.#maxBytes = maxBytes;
  }

  /** Adds an entry, the encoded form of `operations`. Returns false if it commits nothing. */
  add(entry: Uint8Array, operations: readonly WriteOperation[]): boolean {
    let hasCommits = false;
    for (const operation of operations) {
      const value = newVersionRecordOf(operation);
      if (value === undefined) continue;
      hasCommits = true;
      this.#writtenKeyRanges.note(operation.key, lastKeyOf(operation), value);
      if (!isCommittedAfter(value, this.#newestTsHigh, this.#newestTsLow)) continue;
      this.#newestTsHigh = commitTsHighBits(value);
      this.#newestTsLow = commitTsLowBits(value);
    }
    if (!hasCommits) return false;
    this.#writtenKeyRanges.noteBytes(entry.length);
    this.#entries.push(entry);
    this.#entriesBytes += entry.length + ENTRY_OVERHEAD;
    if (this.#entriesBytes >= Math.min(BLOCK_BYTES, this.#maxBytes / 4)) this.#closeBlock();
    return true;
  }

  #closeBlock(): void {
    const sizeBytes = this.#entriesBytes;
    this.#blocks.push({ entries: this.#entries, sizeBytes, high: this.#newestTsHigh, low: this.#newestTsLow });
    this.#entries = [];
    this.#entriesBytes = 0;
    this.#sizeBytes += sizeBytes;
    while (this.#sizeBytes > this.#maxBytes) {
      const oldest = this.#blocks.shift() as LogEntryBlock;
      this.#sizeBytes -= oldest.sizeBytes;
      this.#maxEvictedCommitTs = tsFromHalves(oldest.high, oldest.low);
    }
  }

  /** Must be called before PD is asked for the timestamp that is passed to `note`. */
  beforeTsRequest(): void {
    this.#hasSnapshotSinceTsRequest = false;
  }

  /** `freshTs` is above all commits that were missing from the buffer when it was requested. */
  note(freshTs: Ts): void {
    if (this.#maxTsBeforeFirstEntry === MAX_TS) {
      this.#maxTsBeforeFirstEntry = freshTs;
      this.#writtenKeyRanges.begin({ wholeAbove: freshTs, spans: [] });
    }
    if (this.#hasSnapshotSinceTsRequest) return;
    for (const [regionId, ts] of this.#replacedAt) {
      if (ts === MAX_TS) this.#replacedAt.set(regionId, freshTs);
      else if (ts <= this.#maxEvictedCommitTs) {
        this.#replacedAt.delete(regionId);
        this.#writtenKeyRanges.markUntrackedUpTo(ts);
      }
    }
  }

  /** Records that a snapshot replaced a region's data, whose commits are therefore not in the buffer. */
  onSnapshotApplied(regionId: RegionId): void {
    this.#replacedAt.set(regionId, MAX_TS);
    this.#hasSnapshotSinceTsRequest = true;
  }

  /** Records that `regionId` has taken over keys of `origin`. */
  inherit(regionId: RegionId, origin: RegionId): void {
    const ts = this.#replacedAt.get(origin) ?? NO_TS;
    if (ts > (this.#replacedAt.get(regionId) ?? NO_TS)) this.#replacedAt.set(regionId, ts);
  }

  /** Must be called before anything is added. */
  restore({ wholeAbove, entries, summary }: Omit<PersistedWrites, 'checkpoint'>): void {
    this.#writtenKeyRanges.begin(summary ?? { wholeAbove, spans: [] });
    this.#maxTsBeforeFirstEntry = wholeAbove;
    this.#newestTsHigh = tsHigh(wholeAbove);
    this.#newestTsLow = tsLow(wholeAbove);
    for (const entry of entries) {
      const command = decodeCommand(entry);
      if (command.kind === 'write') this.add(entry, command.operations);
    }
  }

  /**
   * Returns the state for `restore`, with at most `maxBytes` of the newest entries, or undefined while it is unknown.
   */
  toPersisted(maxBytes: number): Omit<PersistedWrites, 'checkpoint'> | undefined {
    if (this.#entries.length > 0) this.#closeBlock();
    const replacedTs = [...this.#replacedAt.values()].reduce(maxOfTs, NO_TS);
    let wholeAbove = maxOfTs(maxOfTs(this.#maxTsBeforeFirstEntry, this.#maxEvictedCommitTs), replacedTs);
    if (wholeAbove === MAX_TS) return undefined;
    let first = this.#blocks.length;
    for (let bytes = 0; first > 0; first--) {
      bytes += (this.#blocks[first - 1] as LogEntryBlock).sizeBytes;
      if (bytes > maxBytes) break;
    }
    const before = this.#blocks[first - 1];
    if (before !== undefined) wholeAbove = maxOfTs(wholeAbove, tsFromHalves(before.high, before.low));
    const { summary } = this.#writtenKeyRanges;
    return {
      wholeAbove,
      entries: this.#blocks.slice(first).flatMap(({ entries }) => entries),
      summary: { ...summary, wholeAbove: maxOfTs(summary.wholeAbove, replacedTs) },
    };
  }

  /** Returns the ranges to scan for a subscriber that the buffer cannot serve. */
  rangesToScan({ regionId, range, after, withoutIndexes }: ScanRequest): readonly KeyRange[] {
    if (!withoutIndexes || after < (this.#replacedAt.get(regionId) ?? NO_TS)) return [range];
    return this.#writtenKeyRanges.rangesWrittenAfter(range, after);
  }

  /** The blocks of entries that may hold commits of the region above `after`, or undefined if some are missing. */
  entriesSince(regionId: RegionId, after: Ts): readonly (readonly Uint8Array[])[] | undefined {
    if (after < this.#maxTsBeforeFirstEntry || after < this.#maxEvictedCommitTs) return undefined;
    if (after < (this.#replacedAt.get(regionId) ?? NO_TS)) return undefined;
    const high = tsHigh(after);
    const low = tsLow(after);
    const first = this.#blocks.findIndex((block) => block.high > high || (block.high === high && block.low > low));
    const blocks = first < 0 ? [] : this.#blocks.slice(first).map(({ entries }) => entries);
    return this.#entries.length === 0 ? blocks : [...blocks, [...this.#entries]];
  }
}
