/**
 * The incremental scan of the change feed, which reads all versions committed above a timestamp. The newest version of
 * a key comes from the data column family (`d`). Older versions and old values come from the history column family
 * (`h`). Both have the same key order, so one pass over each is enough.
 */

import {
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  MAX_TS,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import { rangeAfterPage } from '../kv/key-tree.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { effectiveLimit } from '../kv/page-size.ts';
import { DATA_FAMILY, familyRange, HISTORY_FAMILY, historyRange, plainUserKey } from '../mvcc/keys.ts';
import { tsHigh, tsLow } from '../mvcc/timestamp.ts';
import {
  commitTsOf,
  isCommittedAfter,
  isVersion,
  startTsOf,
  statementOrderOf,
  valueOfRecord,
} from '../mvcc/version.ts';
import type { CommittedChange } from './change-feed.ts';
import { MAX_BATCH_BYTES, MAX_BATCH_CHANGES, SCAN_PAGE_SIZE } from './limits.ts';

/** Yields the changes in batches, newest first within a key. An empty batch only shows progress. */
export async function* versionsCommittedAfter(
  view: KvReader,
  ranges: readonly KeyRange[],
  after: Ts,
): AsyncGenerator<readonly CommittedChange[], void> {
  for (const range of ranges) yield* versionsInRange(view, range, after);
}

async function* versionsInRange(
  view: KvReader,
  range: KeyRange,
  after: Ts,
): AsyncGenerator<readonly CommittedChange[], void> {
  const high = tsHigh(after);
  const low = tsLow(after);
  const history = new VersionHistoryCursor(view, familyRange(HISTORY_FAMILY, range));
  for (let rest: KeyRange | undefined = familyRange(DATA_FAMILY, range); rest !== undefined;) {
    let found: CommittedChange[] = [];
    let foundBytes = 0;
    const { page, limit } = await scanPage(view, rest);
    for (const { key: dataKey, value: newest } of page) {
      if (!isVersion(newest) || !isCommittedAfter(newest, high, low)) continue;
      const key = plainUserKey(dataKey);
      history.seek(key);
      for (let version: Uint8Array | undefined = newest; version !== undefined;) {
        const next = history.next();
        const older: Uint8Array | undefined = isPromise(next) ? await next : next;
        found.push(changeOf(key, version, older));
        foundBytes += version.length + (older?.length ?? 0);
        version = older !== undefined && isCommittedAfter(older, high, low) ? older : undefined;
        if (found.length < MAX_BATCH_CHANGES && foundBytes < MAX_BATCH_BYTES) continue;
        yield found;
        found = [];
        foundBytes = 0;
      }
    }
    rest = rangeAfterPage(rest, page, limit);
    yield found;
  }
}

/** A page with fewer than `limit` records is the last one. */
async function scanPage(view: KvReader, range: KeyRange): Promise<{ page: readonly KvPair[]; limit: number }> {
  const scanned = await view.scan(range, SCAN_PAGE_SIZE, false, MAX_BATCH_BYTES);
  const limit = effectiveLimit(scanned, SCAN_PAGE_SIZE, MAX_BATCH_BYTES);
  return { page: scanned.slice(0, limit), limit };
}

function changeOf(key: Key, version: Uint8Array, older: Uint8Array | undefined): CommittedChange {
  return {
    key,
    startTs: startTsOf(version),
    commitTs: commitTsOf(version),
    value: valueOfRecord(version),
    oldValue: valueOfRecord(older),
    order: statementOrderOf(version),
  };
}

/** The `h` records of keys that are asked for in ascending order. */
class VersionHistoryCursor {
  readonly #view: KvReader;
  #page: readonly KvPair[] = [];
  #pageOffset = 0;
  /** Whether the page is the last one. */
  #isLastPage = false;
  /** The history range of the current key. */
  #range: KeyRange;
  readonly #end: Key | undefined;

  constructor(view: KvReader, whole: KeyRange) {
    this.#view = view;
    this.#range = whole;
    this.#end = whole.end;
  }

  seek(key: Key): void {
    this.#range = historyRange(key, MAX_TS);
    while (this.#pageOffset < this.#page.length && (this.#page[this.#pageOffset] as KvPair).key < this.#range.start)
      this.#pageOffset++;
  }

  /** The versions of the key, the newest first; then undefined. */
  next(): ValueOrPromise<Uint8Array | undefined> {
    const pair = this.#page[this.#pageOffset];
    if (pair !== undefined) return this.#consumeIfInRange(pair);
    return this.#isLastPage ? undefined : this.#readNextPage();
  }

  async #readNextPage(): Promise<Uint8Array | undefined> {
    const last = this.#page.at(-1)?.key;
    const { start } = this.#range;
    const from = last !== undefined && last >= start ? (`${last}\0` as Key) : start;
    const { page, limit } = await scanPage(this.#view, { start: from, end: this.#end });
    this.#page = page;
    this.#pageOffset = 0;
    this.#isLastPage = page.length < limit;
    const pair = this.#page[0];
    return pair && this.#consumeIfInRange(pair);
  }

  #consumeIfInRange({ key, value }: KvPair): Uint8Array | undefined {
    if (this.#range.end !== undefined && key >= this.#range.end) return undefined;
    this.#pageOffset++;
    return value;
  }
}
