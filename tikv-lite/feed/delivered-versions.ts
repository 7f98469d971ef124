/**
 * Remembers the versions above a range's resolved ts that the change feed has already delivered. When the subscriber
 * reconnects to the range, it uses them to skip duplicates. They usually cover a few milliseconds of writes, or one
 * region's part of a large transaction that is committing.
 */

import { type Key, NO_TS, type Ts } from '../../base/index.ts';
import { NO_KEY } from '../client/merged-keys.ts';
import { PackedKeys } from '../client/packed-keys.ts';
import type { CommittedChange } from './change-feed.ts';

/** If most of this many consecutive versions belong to one commit, its further keys are kept outside the heap. */
const MAX_UNPACKED_VERSIONS = 8192;

interface LargeCommit {
  readonly commitTs: Ts;
  /** The parts of a range that was split share this set. */
  readonly keys: PackedKeys;
}

export class DeliveredVersions {
  #keys: Key[] = [];
  #timestamps: Ts[] = [];
  /** The `deduplicationKey`s of the first `#indexedCount` versions. It is needed only while duplicates may arrive. */
  index: Set<string> | undefined;
  #indexedCount = 0;
  #largeCommits: readonly LargeCommit[] = [];

  /** Finds the versions of small commits only if they are indexed. */
  has(change: CommittedChange): boolean {
    return contains(this.index, this.#largeCommits, change);
  }

  /** Returns a function like `has` that outlasts the next `pruneUpTo`. */
  snapshot(): (change: CommittedChange) => boolean {
    const [index, largeCommits] = [this.index, this.#largeCommits];
    return (change) => contains(index, largeCommits, change);
  }

  add({ key, commitTs }: Pick<CommittedChange, 'key' | 'commitTs'>): void {
    for (const large of this.#largeCommits) {
      if (large.commitTs !== commitTs) continue;
      large.keys.add(key);
      return;
    }
    this.#keys.push(key);
    this.#timestamps.push(commitTs);
    if (this.#keys.length % MAX_UNPACKED_VERSIONS !== 0) return;
    const own = this.#timestamps.slice(-MAX_UNPACKED_VERSIONS).filter((ts) => ts === commitTs);
    if (2 * own.length > MAX_UNPACKED_VERSIONS)
      this.#largeCommits = [...this.#largeCommits, { commitTs, keys: new PackedKeys() }];
  }

  /** Returns the greatest commit_ts among the versions that `has` finds only through the index. */
  newestUnpackedTs(): Ts {
    return this.#timestamps.reduce((newest, ts) => (ts > newest ? ts : newest), NO_TS);
  }

  /** Drops the versions at or below `resolvedTs`, which are never sent again. */
  pruneUpTo(resolvedTs: Ts): void {
    if (this.#largeCommits.length > 0)
      this.#largeCommits = this.#largeCommits.filter(({ commitTs }) => commitTs > resolvedTs);
    if (this.#timestamps.every((ts) => ts > resolvedTs)) return;
    this.#keys = this.#keys.filter((_, i) => this.#timestamps[i]! > resolvedTs);
    this.#timestamps = this.#timestamps.filter((ts) => ts > resolvedTs);
    if (this.index === undefined) return;
    this.index = undefined;
    this.extendIndex();
  }

  copyInto(other: DeliveredVersions, isWanted: (key: Key) => boolean = () => true): void {
    other.#largeCommits = [...new Set([...other.#largeCommits, ...this.#largeCommits])];
    for (const [i, key] of this.#keys.entries())
      if (isWanted(key)) other.add({ key, commitTs: this.#timestamps[i] as Ts });
  }

  /** Adds up to `limit` further versions to the index, and returns whether it is complete. */
  extendIndex(limit = Infinity): boolean {
    if (this.#keys.length === 0) return true;
    if (this.index === undefined) this.#indexedCount = 0;
    this.index ??= new Set();
    const end = Math.min(this.#keys.length, this.#indexedCount + limit);
    for (let i = this.#indexedCount; i < end; i++)
      this.index.add(deduplicationKey({ key: this.#keys[i]!, commitTs: this.#timestamps[i]! }));
    this.#indexedCount = end;
    return end === this.#keys.length;
  }
}

function contains(
  index: ReadonlySet<string> | undefined,
  largeCommits: readonly LargeCommit[],
  change: CommittedChange,
): boolean {
  for (const { commitTs, keys } of largeCommits)
    if (commitTs === change.commitTs && keys.find(change.key) !== NO_KEY) return true;
  return index?.has(deduplicationKey(change)) === true;
}

function deduplicationKey({ key, commitTs }: Pick<CommittedChange, 'key' | 'commitTs'>): string {
  return `${commitTs} ${key}`;
}
