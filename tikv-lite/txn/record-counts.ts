/**
 * Maintains exact row counts of tables, so that a count at a given timestamp needs no scan. The first reader counts the
 * rows by scanning and reports the result. From then on, every applied insert or delete updates the count.
 *
 * Only the region's current leader keeps counts, and only for tables whose count was requested. All counts are
 * discarded when the region reloads its lock table.
 */

import { type Key, type KeyRange, LruCache, MIN_KEY, NO_TS, type Ts } from '../../base/index.ts';
import { rangeContains } from '../kv/key-tree.ts';
import type { RecordCountDelta } from '../mvcc/changes.ts';
import type { RecordCount } from './region-service.ts';

/** Beyond this limit the least recently used table is evicted and must be counted again. */
const MAX_TABLES = 4096;
/** The number of recent commits kept per table, for readers at older timestamps. */
const MAX_RECENT_DELTAS = 64;

interface TableRowCount {
  /** The row count when tracking began. Undefined until a reader reports it. */
  base: number | undefined;
  /** The net change since then. */
  growth: number;
  /** All commits above this timestamp are in `recent`. */
  horizon: Ts;
  readonly recent: { readonly commitTs: Ts; records: number }[];
  /** The newest timestamp at which a reader started to count. */
  countedAt: Ts;
}

export class RecordCounts {
  /** Keyed by the record prefix of the table. */
  readonly #countsByTable = new LruCache<Key, TableRowCount>(MAX_TABLES);

  /**
   * Requires that no lock of the table can commit at or below `ts`, and that nothing newer than `newestTs` has been
   * written. Returns undefined if `ts` is too old.
   */
  countAt(prefix: Key, ts: Ts, newestTs: Ts): RecordCount | undefined {
    const tally = this.#countsByTable.entries.get(prefix) ?? emptyRowCount(newestTs);
    if (ts < tally.horizon) return undefined;
    this.#countsByTable.set(prefix, tally);
    let { growth } = tally;
    for (const { commitTs, records } of tally.recent) if (commitTs > ts) growth -= records;
    if (tally.base !== undefined) return { kind: 'known', records: tally.base + growth };
    if (ts > tally.countedAt) tally.countedAt = ts;
    const tell = (records: number): void => {
      tally.base ??= records - growth;
    };
    return { kind: 'wanted', tell };
  }

  applied(growths: readonly RecordCountDelta[]): void {
    for (const { prefix, commitTs, records } of growths) {
      const tally = this.#countsByTable.entries.get(prefix);
      if (tally === undefined) continue;
      // It is unknown whether the readers that are counting have seen this commit.
      const isBelowCount = tally.base === undefined && commitTs <= tally.countedAt;
      if (records === undefined || isBelowCount) this.#countsByTable.delete(prefix);
      else addCountDelta(tally, commitTs, records);
    }
  }

  /** Discards the counts of the tables that overlap the range, by default all. */
  forget(range: KeyRange = { start: MIN_KEY, end: undefined }): void {
    for (const prefix of this.#countsByTable.entries.keys()) {
      const beginsInside = rangeContains(range, prefix);
      if (beginsInside || range.start.startsWith(prefix)) this.#countsByTable.delete(prefix);
    }
  }
}

function emptyRowCount(horizon: Ts): TableRowCount {
  return { base: undefined, growth: 0, horizon, recent: [], countedAt: NO_TS };
}

function addCountDelta(tally: TableRowCount, commitTs: Ts, records: number): void {
  const { recent } = tally;
  tally.growth += records;
  const last = recent.at(-1);
  if (last?.commitTs === commitTs) last.records += records;
  else recent.push({ commitTs, records });
  if (recent.length <= MAX_RECENT_DELTAS) return;
  const oldest = recent.shift()!;
  if (oldest.commitTs > tally.horizon) tally.horizon = oldest.commitTs;
}
