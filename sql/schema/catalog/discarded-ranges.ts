/**
 * Deferred deletion of the key ranges of dropped tables and indexes, like TiDB's delete-range queue. The dropping
 * transaction records the range, and it is destroyed once the GC safe point passes that commit. The record is deleted
 * last, so a crash only delays the work.
 */

import {
  earlierTs,
  type Key,
  type KeyRange,
  keyFromHex,
  keyToHex,
  physicalMsOf,
  reportIfBug,
  type Ts,
} from '../../../base/index.ts';
import type { Storage, Transaction } from '../../../tikv-lite/index.ts';
import { SCHEMA_LEASE_MS } from '../../coordination/membership/gateway-records.ts';
import { decodeRecord, encodeRecord } from '../../metadata/json-records.ts';
import { discardedRangeKey, discardedRanges } from '../../metadata/meta-keys.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { pagesOf } from '../../metadata/range-scans.ts';
import { capabilitiesOf } from '../../metadata/storage-capabilities.ts';
import { expireRecycled } from './recycle-bin.ts';
import { isLockedByXa } from './xa-records.ts';

/** A gateway learns of a schema change within its lease, so a reader of the old range may begin that much after the commit. */
const STALE_SCHEMA_GRACE_MS = 2 * SCHEMA_LEASE_MS;
const SCAN_PAGE_SIZE = 64;

interface DiscardedRangeJson {
  readonly start: string;
  readonly end: string | null;
  /** Earlier versions of Shoal use this time to decide when to destroy the range. */
  readonly atMs: number;
}

export function recordDiscarded(transaction: Transaction, id: number, range: KeyRange): void {
  const record: DiscardedRangeJson = {
    start: keyToHex(range.start),
    end: range.end === undefined ? null : keyToHex(range.end),
    atMs: physicalMsOf(transaction.startTs),
  };
  transaction.put(discardedRangeKey(id), encodeRecord(record));
}

/**
 * Destroys ranges that a failed statement has written and that nothing reads. On TiKV, that is not safe while requests for
 * them may be under way (see `Storage.destroyRange`). It then returns false, and the caller must discard the ranges.
 */
export async function destroyImmediately(storage: Storage, ranges: readonly KeyRange[]): Promise<boolean> {
  if (!capabilitiesOf(storage).destroysBusyRanges) return false;
  for (const range of ranges) await storage.destroyRange(range);
  return true;
}

export class DiscardedRanges {
  readonly #storage: Storage;
  readonly #unregister: (() => void) | undefined;
  #runningCollection: Promise<unknown> | undefined;
  #isClosed = false;

  constructor(storage: Storage) {
    this.#storage = storage;
    // After a failure the record remains, so the next GC round retries.
    this.#unregister = storage.garbage?.afterRound(async (safePoint) => {
      const collecting = this.collect(earlierTs(safePoint, STALE_SCHEMA_GRACE_MS));
      this.#runningCollection = collecting.catch(reportIfBug);
      await collecting;
    });
  }

  /** Destroys the ranges that were discarded at or before `upTo`, or all of them without it. */
  async collect(upTo?: Ts): Promise<void> {
    // FLASHBACK deletes the records of the ranges that it takes back. The scan begins only when that is no longer possible.
    if (upTo !== undefined) await expireRecycled(this.#storage, upTo);
    const now = await this.#storage.currentTs();
    const scanner = this.#storage.snapshot(now).scan(discardedRanges, {});
    // A record is written only once, so a read below the safe point still shows whether it was committed by then.
    const past = this.#storage.snapshot(upTo ?? now, { isWaitedFor: true });
    for await (const page of pagesOf(scanner, SCAN_PAGE_SIZE)) {
      for (const [key, value] of await past.batchGet(page.map((pair) => pair.key))) {
        if (this.#isClosed) return;
        await this.#destroyRange(key, decodeRecord<DiscardedRangeJson>(value));
      }
    }
  }

  async #destroyRange(key: Key, { start, end }: DiscardedRangeJson): Promise<void> {
    const range = { start: keyFromHex(start), ...(end === null ? {} : { end: keyFromHex(end) }) };
    // DROP INDEX does not wait for writers, and an entry of the index may be the primary lock of a prepared transaction.
    if (await isLockedByXa(this.#storage, range)) return;
    await this.#storage.destroyRange(range);
    await inTransaction(this.#storage, (transaction) => transaction.delete(key));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#unregister?.();
    await this.#runningCollection;
  }
}
