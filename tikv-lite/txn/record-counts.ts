/**
 * How many records tables have, exactly and as of a timestamp, without reading them: somebody who has counted a table tells, and
 * from then on every version that adds or removes a record passes here as it is applied.
 *
 * Only tables that somebody asked about are followed, and only by this leader: whatever makes it doubt its locks ends all counts.
 */

import { type Key, type KeyRange, LruCache, MIN_KEY, NO_TS, type Ts } from '../../base/index.ts';
import { rangeContains } from '../kv/key-tree.ts';
import type { Growth } from '../mvcc/changes.ts';
import type { RecordCount } from './region-service.ts';

/** Beyond, the one that was asked about longest ago is counted anew. */
const MAX_TABLES = 4096;
/** Commits of a table that a reader may lie behind. */
const MAX_RECENT = 64;

interface Tally {
  /** Records at the beginning; undefined until somebody tells. */
  base: number | undefined;
  /** Of all that was applied since. */
  growth: number;
  /** What was committed above it stands in `recent`. */
  horizon: Ts;
  readonly recent: { readonly commitTs: Ts; records: number }[];
  /** The newest timestamp at which somebody went to count. */
  countedAt: Ts;
}

export class RecordCounts {
  /** By the prefix of the records; those asked about last at the end. */
  readonly #tallies = new LruCache<Key, Tally>(MAX_TABLES);

  /**
   * No lock of the table may be committed at or below `ts`, and nothing newer than `newestTs` was written there so far. Undefined
   * for a time that lies too far back.
   */
  at(prefix: Key, ts: Ts, newestTs: Ts): RecordCount | undefined {
    const tally = this.#tallies.entries.get(prefix) ?? emptyTally(newestTs);
    if (ts < tally.horizon) return undefined;
    this.#tallies.set(prefix, tally);
    let { growth } = tally;
    for (const { commitTs, records } of tally.recent) if (commitTs > ts) growth -= records;
    if (tally.base !== undefined) return { kind: 'known', records: tally.base + growth };
    if (ts > tally.countedAt) tally.countedAt = ts;
    const tell = (records: number): void => {
      tally.base ??= records - growth;
    };
    return { kind: 'wanted', tell };
  }

  applied(growths: readonly Growth[]): void {
    for (const { prefix, commitTs, records } of growths) {
      const tally = this.#tallies.entries.get(prefix);
      if (tally === undefined) continue;
      // Nobody knows whether those who are counting have seen it.
      const isBelowCount = tally.base === undefined && commitTs <= tally.countedAt;
      if (records === undefined || isBelowCount) this.#tallies.delete(prefix);
      else grow(tally, commitTs, records);
    }
  }

  /** Of the tables that have keys in the range; of all without one. */
  forget(range: KeyRange = { start: MIN_KEY, end: undefined }): void {
    for (const prefix of this.#tallies.entries.keys()) {
      const beginsInside = rangeContains(range, prefix);
      if (beginsInside || range.start.startsWith(prefix)) this.#tallies.delete(prefix);
    }
  }
}

function emptyTally(horizon: Ts): Tally {
  return { base: undefined, growth: 0, horizon, recent: [], countedAt: NO_TS };
}

function grow(tally: Tally, commitTs: Ts, records: number): void {
  const { recent } = tally;
  tally.growth += records;
  const last = recent.at(-1);
  if (last?.commitTs === commitTs) last.records += records;
  else recent.push({ commitTs, records });
  if (recent.length <= MAX_RECENT) return;
  const oldest = recent.shift()!;
  if (oldest.commitTs > tally.horizon) tally.horizon = oldest.commitTs;
}
