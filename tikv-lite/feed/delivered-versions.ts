/**
 * Remembers the versions above a range's resolved ts that the change feed has already delivered. When the subscriber
 * reconnects to the range, it uses them to skip duplicates. They usually cover a few milliseconds of writes, or one
 * region's part of a large transaction that is committing.
 */

import { type Key, NO_TS, type Ts } from '../../base/index.ts';
import type { CommittedChange } from './change-feed.ts';

export class DeliveredVersions {
  #keys: Key[] = [];
  #timestamps: Ts[] = [];
  #newestTs = NO_TS;

  get size(): number {
    return this.#keys.length;
  }

  add({ key, commitTs }: Pick<CommittedChange, 'key' | 'commitTs'>): void {
    this.#keys.push(key);
    this.#timestamps.push(commitTs);
    if (commitTs > this.#newestTs) this.#newestTs = commitTs;
  }

  /** Drops the versions at or below `resolvedTs`, which are never sent again. */
  pruneUpTo(resolvedTs: Ts): void {
    if (this.#keys.length === 0) return;
    if (this.#newestTs <= resolvedTs) {
      this.#keys = [];
      this.#timestamps = [];
      return;
    }
    const staying = this.#timestamps.map((ts) => ts > resolvedTs);
    this.#keys = this.#keys.filter((_, i) => staying[i]);
    this.#timestamps = this.#timestamps.filter((_, i) => staying[i]);
  }

  copyInto(other: DeliveredVersions, isWanted: (key: Key) => boolean = () => true): void {
    for (const [i, key] of this.#keys.entries())
      if (isWanted(key)) other.add({ key, commitTs: this.#timestamps[i] as Ts });
  }

  /** Returns the set of their `deduplicationKey`s. */
  deduplicationKeys(): Set<string> {
    return new Set(this.#keys.map((key, i) => deduplicationKey({ key, commitTs: this.#timestamps[i] as Ts })));
  }
}

export function deduplicationKey({ key, commitTs }: Pick<CommittedChange, 'key' | 'commitTs'>): string {
  return `${commitTs} ${key}`;
}
