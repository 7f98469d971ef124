/**
 * The entries that were applied here lately and committed something: whoever follows the store from a moment ago on needs
 * no scan. Leaders and followers apply the same entries, and the start of a store replays those since its last checkpoint,
 * so every replica has them. Bounded in bytes; the oldest go first.
 *
 * They are kept as the log had them, one object for each: keeping their operations alive would cost the writer more than all
 * the rest of the feed.
 */

import { type KeyRange, MAX_TS, NO_TS, type RegionId, type Ts } from '../../base/index.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { lastKeyOf } from '../leveldb/ascending-writes.ts';
import { tsFromHalves, tsHigh, tsLow } from '../mvcc/timestamp.ts';
import { commitHighOf, commitLowOf, isCommittedAfter } from '../mvcc/version.ts';
import { decodeCommand } from '../raftstore/command-codec.ts';
import { newRecordOf } from './committed-versions.ts';
import { MAX_RECENT_BYTES } from './limits.ts';
import type { KeptWrites } from './persisted-writes.ts';
import type { FeedRegistration } from './region-feed.ts';
import { WrittenSpans } from './written-spans.ts';

/** Entries that go and are looked up together. */
const BLOCK_BYTES = 128 << 10;
const ENTRY_OVERHEAD = 100;

interface Block {
  readonly entries: readonly Uint8Array[];
  readonly sizeBytes: number;
  /** Halves of the greatest commit_ts up to here. */
  readonly high: number;
  readonly low: number;
}

export class RecentWrites {
  readonly #maxBytes: number;
  readonly #blocks: Block[] = [];
  readonly #spans = new WrittenSpans();
  #sizeBytes = 0;
  /** The block that is being filled. */
  #entries: Uint8Array[] = [];
  #entriesBytes = 0;
  #high = 0;
  #low = 0;
  /** Nothing above it was applied before the first entry that came; MAX_TS while that is unknown. */
  #beganAt = MAX_TS;
  /** The greatest commit_ts among those that had to go. */
  #droppedTs = NO_TS;
  /** The same as `#beganAt` for regions whose data a snapshot replaced. */
  readonly #replacedAt = new Map<RegionId, Ts>();
  #isReplacedSinceAsking = false;

  constructor(maxBytes = MAX_RECENT_BYTES) {
    this.#maxBytes = maxBytes;
  }

  get sizeBytes(): number {
    return this.#sizeBytes + this.#entriesBytes;
  }

  /** `entry` is the encoded form of `operations`. False when it commits nothing. */
  add(entry: Uint8Array, operations: readonly WriteOperation[]): boolean {
    let hasCommits = false;
    for (const operation of operations) {
      const value = newRecordOf(operation);
      if (value === undefined) continue;
      hasCommits = true;
      this.#spans.note(operation.key, lastKeyOf(operation), value);
      if (!isCommittedAfter(value, this.#high, this.#low)) continue;
      this.#high = commitHighOf(value);
      this.#low = commitLowOf(value);
    }
    if (!hasCommits) return false;
    this.#spans.noteBytes(entry.length);
    this.#entries.push(entry);
    this.#entriesBytes += entry.length + ENTRY_OVERHEAD;
    if (this.#entriesBytes >= Math.min(BLOCK_BYTES, this.#maxBytes / 4)) this.#closeBlock();
    return true;
  }

  #closeBlock(): void {
    const sizeBytes = this.#entriesBytes;
    this.#blocks.push({ entries: this.#entries, sizeBytes, high: this.#high, low: this.#low });
    this.#entries = [];
    this.#entriesBytes = 0;
    this.#sizeBytes += sizeBytes;
    while (this.#sizeBytes > this.#maxBytes) {
      const oldest = this.#blocks.shift() as Block;
      this.#sizeBytes -= oldest.sizeBytes;
      this.#droppedTs = tsFromHalves(oldest.high, oldest.low);
    }
  }

  /** To be called before the placement driver is asked for the timestamp that goes to `note`. */
  asking(): void {
    this.#isReplacedSinceAsking = false;
  }

  /** `freshTs` is above everything that was missing here when it was asked for. */
  note(freshTs: Ts): void {
    if (this.#beganAt === MAX_TS) {
      this.#beganAt = freshTs;
      this.#spans.begin({ wholeAbove: freshTs, spans: [] });
    }
    if (this.#isReplacedSinceAsking) return;
    for (const [regionId, ts] of this.#replacedAt) {
      if (ts === MAX_TS) this.#replacedAt.set(regionId, freshTs);
      else if (ts <= this.#droppedTs) {
        this.#replacedAt.delete(regionId);
        this.#spans.missed(ts);
      }
    }
  }

  /** The data of a region was replaced by a snapshot: what it brought never came by here. */
  replaced(regionId: RegionId): void {
    this.#replacedAt.set(regionId, MAX_TS);
    this.#isReplacedSinceAsking = true;
  }

  /** `regionId` has keys of `origin` now. */
  inherit(regionId: RegionId, origin: RegionId): void {
    const ts = this.#replacedAt.get(origin) ?? NO_TS;
    if (ts > (this.#replacedAt.get(regionId) ?? NO_TS)) this.#replacedAt.set(regionId, ts);
  }

  /** Before anything is added. */
  restore({ wholeAbove, entries, summary }: Omit<KeptWrites, 'checkpoint'>): void {
    this.#spans.begin(summary ?? { wholeAbove, spans: [] });
    this.#beganAt = wholeAbove;
    this.#high = tsHigh(wholeAbove);
    this.#low = tsLow(wholeAbove);
    for (const entry of entries) {
      const command = decodeCommand(entry);
      if (command.kind === 'write') this.add(entry, command.operations);
    }
  }

  /** What `restore` needs of the state now, with the newest entries as far as `maxBytes` allows; undefined while unknown. */
  keep(maxBytes: number): Omit<KeptWrites, 'checkpoint'> | undefined {
    if (this.#entries.length > 0) this.#closeBlock();
    const replacedTs = [...this.#replacedAt.values()].reduce(greater, NO_TS);
    let wholeAbove = greater(greater(this.#beganAt, this.#droppedTs), replacedTs);
    if (wholeAbove === MAX_TS) return undefined;
    let first = this.#blocks.length;
    for (let bytes = 0; first > 0; first--) {
      bytes += (this.#blocks[first - 1] as Block).sizeBytes;
      if (bytes > maxBytes) break;
    }
    const before = this.#blocks[first - 1];
    if (before !== undefined) wholeAbove = greater(wholeAbove, tsFromHalves(before.high, before.low));
    const { summary } = this.#spans;
    return {
      wholeAbove,
      entries: this.#blocks.slice(first).flatMap(({ entries }) => entries),
      summary: { ...summary, wholeAbove: greater(summary.wholeAbove, replacedTs) },
    };
  }

  /** What has to be scanned for a follower of whom entries are missing. */
  rangesFor({
    regionId,
    range,
    after,
    withoutIndexes,
  }: Pick<FeedRegistration, 'regionId' | 'range' | 'after' | 'withoutIndexes'>): readonly KeyRange[] {
    if (!withoutIndexes || after < (this.#replacedAt.get(regionId) ?? NO_TS)) return [range];
    return this.#spans.partsOf(range, after);
  }

  /** All entries that may hold something of the region committed above `after`; undefined when some are missing. */
  since(regionId: RegionId, after: Ts): readonly Uint8Array[] | undefined {
    if (after < this.#beganAt || after < this.#droppedTs) return undefined;
    if (after < (this.#replacedAt.get(regionId) ?? NO_TS)) return undefined;
    const high = tsHigh(after);
    const low = tsLow(after);
    const first = this.#blocks.findIndex((block) => block.high > high || (block.high === high && block.low > low));
    const blocks = first < 0 ? [] : this.#blocks.slice(first);
    return [...blocks.flatMap(({ entries }) => entries), ...this.#entries];
  }
}

function greater(a: Ts, b: Ts): Ts {
  return a > b ? a : b;
}
