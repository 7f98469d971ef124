/**
 * Remembers the versions above a range's resolved ts that the change feed has already delivered. When the subscriber
 * reconnects to the range, it uses them to skip duplicates. They usually cover a few milliseconds of writes, or one
 * region's part of a large transaction that is committing.
 */

import type { Key, Ts } from '../../base/index.ts';
import type { CommittedChange } from './change-feed.ts';

export class DeliveredVersions {
  #keys: Key[] = [];
  #timestamps: Ts[] = [];
  /** The `deduplicationKey`s of the first `#indexedCount` versions. It is needed only while duplicates may arrive. */
  index: Set<string> | undefined;
  #indexedCount = 0;

  add({ key, commitTs }: Pick<CommittedChange, 'key' | 'commitTs'>): void {
    this.#keys.push(key);
    this.#timestamps.push(commitTs);
  }

  /** Drops the versions at or below `resolvedTs`, which are never sent again. */
  pruneUpTo(resolvedTs: Ts): void {
    if (this.#timestamps.every((ts) => ts > resolvedTs)) return;
    this.#keys = this.#keys.filter((_, i) => this.#timestamps[i]! > resolvedTs);
    this.#timestamps = this.#timestamps.filter((ts) => ts > resolvedTs);
    if (this.index === undefined) return;
    this.index = undefined;
    this.extendIndex();
  }

  copyInto(other: DeliveredVersions, isWanted: (key: Key) => boolean = () => true): void {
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

export function deduplicationKey({ key, commitTs }: Pick<CommittedChange, 'key' | 'commitTs'>): string {
  return `${commitTs} ${key}`;
}
